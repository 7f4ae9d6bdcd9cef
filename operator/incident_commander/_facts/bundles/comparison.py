"""Read the parts of a bundle that serve for comparison: traces, and log windows from before the onset."""

import json
import re
from collections.abc import Iterator, Sequence

from incident_commander._core.ports import LogRef, Span
from incident_commander._core.ports.garbage import pause_collection
from incident_commander._facts.bundles.folder import BundleFileError, Folder
from incident_commander._facts.bundles.layout import BASELINE, TRACES
from incident_commander._facts.collect.baselines import search_window
from incident_commander._facts.collect.log_reader import parse_log
from incident_commander._facts.collect.scope import RECORDED_LIMITS
from incident_commander._facts.logs.search import list_error_phrases
from incident_commander._facts.snapshot.evidence import Log
from incident_commander._facts.snapshot.spans import MAX_SPANS, parse_otlp, redact_spans
from incident_commander._facts.text.decoding import decode_log, decode_output

_MAX_WINDOW_LENGTH = RECORDED_LIMITS.log_bytes // 2
"""The rest of a longer baseline is only searched."""


@pause_collection()
def read_spans(folder: Folder, findings: list[str]) -> tuple[Span, ...]:
    """Read the OTLP files in ``traces/``, and add their problems to ``findings``."""
    spans: list[Span] = []
    for path in folder.files(TRACES):
        invalid = 0
        try:
            for parsed, skipped in map(parse_otlp, _iter_documents(decode_output(folder.read(path)))):
                spans += parsed
                invalid += skipped
        except BundleFileError as error:
            findings.append(str(error))
        except (ValueError, RecursionError) as error:
            findings.append(f"{path}: {error}")
        if invalid:
            findings.append(f"{path}: {invalid} spans lack a valid ID, time or service.name")
        if len(spans) > MAX_SPANS:
            findings.append(f"{TRACES}/: files after {path} were not read (limit of {MAX_SPANS:,} spans)")
            break
    return tuple(redact_spans(spans))


def _iter_documents(text: str) -> Iterator[object]:
    """Yield one JSON document, or one per line as the Collector's file exporter writes them."""
    try:
        yield json.loads(text)
    except json.JSONDecodeError as error:
        if error.msg != "Extra data":
            raise
        yield from map(json.loads, filter(str.strip, text.split("\n")))


def read_baseline_logs(folder: Folder, findings: list[str]) -> Iterator[Log]:
    """Yield the logs in ``baseline/NAMESPACE/POD/CONTAINER.log``, and add their problems to ``findings``."""
    for ref, text in _iter_baselines(folder, findings):
        window = text[:_MAX_WINDOW_LENGTH].rpartition("\n")[0] if len(text) > _MAX_WINDOW_LENGTH else text
        yield parse_log(ref, window, RECORDED_LIMITS.log_lines)


def search_baseline_logs(folder: Folder, tails: Sequence[Log]) -> Iterator[Log]:
    """Yield the errors of the tails from the parts that ``read_baseline_logs`` leaves out."""
    for ref, text in _iter_baselines(folder, []):
        if len(text) > _MAX_WINDOW_LENGTH:
            own = (log for log in tails if (log.namespace, log.container) == (ref.namespace, ref.container))
            yield from search_window(ref, text, _MAX_WINDOW_LENGTH, list_error_phrases(own))


def _iter_baselines(folder: Folder, findings: list[str]) -> Iterator[tuple[LogRef, str]]:
    for path in folder.files(BASELINE, depth=3):
        _, namespace, pod, container = re.sub(r"(?i)\.log$", "", path).split("/")
        try:
            yield LogRef(namespace, pod, container), decode_log(folder.read(path))
        except BundleFileError as error:
            findings.append(str(error))
