"""Atomic writing of redacted bundles. Existing paths are never overwritten."""

import json
import os
import re
import shutil
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from pathlib import Path
from typing import Any

from incident_commander._core.ports import LogRef, Object, Series, Span, Version
from incident_commander._facts.bundles.layout import (
    ALERTS,
    BASELINE,
    CHANGES,
    EXTRA,
    LOGS,
    MANIFEST,
    METRICS,
    TRACES,
    VERSION,
    log_path,
    objects_path,
)
from incident_commander._facts.bundles.recorder import RecordingCluster, RecordingMetrics
from incident_commander._facts.kube.credentials import KEY_SUMMARY, describe_secret_keys
from incident_commander._facts.kube.versions import to_json
from incident_commander._facts.logs.stamps import split_stamp
from incident_commander._facts.redaction.configuration import redact_configuration
from incident_commander._facts.redaction.objects import redact_object, redact_value
from incident_commander._facts.redaction.redactor import Redactor, redact_document
from incident_commander._facts.snapshot.spans import format_otlp, redact_spans
from incident_commander.api.kinds import SECRET, Kind
from incident_commander.api.meta import TargetRef, format_time
from incident_commander.errors import BundleError

_NAME = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.:-]{0,252}")
"""Names that are safe as file names."""


@dataclass(frozen=True, slots=True)
class Record:
    """The captured data. ``gaps`` lists failed reads. ``alerts`` is None if Alertmanager was not queried."""

    captured_at: datetime
    namespaces: Sequence[str]
    source: str
    target: TargetRef | None = None
    objects: Mapping[Kind, Sequence[Object]] = field(default_factory=dict)
    logs: Mapping[LogRef, str] = field(default_factory=dict)
    series: Mapping[str, Sequence[Series]] = field(default_factory=dict)
    alerts: Sequence[Mapping[str, Any]] | None = None
    notes: Mapping[str, str] = field(default_factory=dict)
    versions: Sequence[Version] = ()
    gaps: Sequence[str] = ()
    partial: Sequence[str] = ()
    """The resources whose lists may be incomplete."""
    baseline_logs: Mapping[LogRef, str] = field(default_factory=dict)
    spans: Sequence[Span] = ()


def build_record(cluster: RecordingCluster, metrics: RecordingMetrics | None, **about: Any) -> Record:
    """Build a Record from the recorders. ``about`` supplies the remaining fields."""
    return Record(
        objects=dict(cluster.iter_responses()),
        logs=cluster.logs_read,
        baseline_logs=cluster.baselines_read,
        series=metrics.responses if metrics is not None else {},
        **about,
    )


def write_bundle(directory: Path, record: Record, redactor: Redactor) -> None:
    """Write ``record`` as the new folder ``directory``.

    Raises ``BundleError`` if the path exists or writing fails, leaving no partial output.
    """
    if os.path.lexists(directory):
        raise BundleError(f"{directory}: already exists")
    parent = directory.parent
    if not parent.is_dir():
        raise BundleError(f"{parent}: there is no such folder")
    try:
        partial = Path(tempfile.mkdtemp(prefix=f".{directory.name}.", dir=parent))
    except OSError as error:
        raise BundleError(f"{parent}: {error.strerror}") from error
    try:
        _write_contents(partial, record, redactor)
        if os.path.lexists(directory):
            raise BundleError(f"{directory}: was created by another process during the capture")
        partial.rename(directory)
    except OSError as error:
        raise BundleError(f"{directory}: {error.strerror}") from error
    finally:
        shutil.rmtree(partial, ignore_errors=True)


def _write_contents(root: Path, record: Record, redactor: Redactor) -> None:
    for kind, objects in record.objects.items():
        items = [_export_object(kind, obj, redactor) for obj in objects]
        _write(root, objects_path(kind), {"apiVersion": "v1", "kind": "List", "items": items})
    for folder, logs in (LOGS, record.logs), (BASELINE, record.baseline_logs):
        for source, text in logs.items():
            if all(map(_NAME.fullmatch, (source.namespace, source.pod, source.container))):
                _write(root, log_path(source, folder), _redact_log(text, redactor))
    if record.spans:
        _write(root, f"{TRACES}/spans.json", json.dumps(format_otlp(redact_spans(record.spans)), separators=(",", ":")))
    for name, series in record.series.items():
        if _NAME.fullmatch(name):
            _write(root, f"{METRICS}/{name}.json", _build_prometheus_response(series, redactor))
    if record.alerts is not None:
        _write(root, ALERTS, [redact_value(dict(alert), redactor) for alert in record.alerts])
    if record.versions:
        # Redact again, because the rules may have changed since the versions were stored.
        _write(root, CHANGES, [_export_version(version, redactor) for version in record.versions])
    for name, text in record.notes.items():
        if _NAME.fullmatch(name):
            _write(root, f"{EXTRA}/{name}.txt", redact_document(text, redactor))
    # The manifest is written last and marks the bundle as complete.
    _write(root, MANIFEST, _build_manifest(record, redactor))


def _export_object(kind: Kind, obj: Object, redactor: Redactor) -> Object:
    return redact_object(kind, obj, redactor) | ({KEY_SUMMARY: describe_secret_keys(obj)} if kind == SECRET else {})


def _export_version(version: Version, redactor: Redactor) -> Object:
    exported: Object = redact_value(to_json(version), redactor)
    if "content" in exported:
        exported["content"] = redact_configuration(version.kind, exported["content"], redactor)
    return exported


def _redact_log(text: str, redactor: Redactor) -> str:
    """Redact a log without its kubelet timestamps, which would hide the start of each line from the patterns."""
    stamp = ""

    def iter_lines() -> Iterator[str]:
        nonlocal stamp  # the redactor drops some lines, so track the one that it is reading
        for line in text.split("\n"):
            stamp, rest = split_stamp(line)
            yield rest

    return "\n".join(stamp + line for line in redactor.lines(iter_lines()))


def _build_manifest(record: Record, redactor: Redactor) -> dict[str, Any]:
    manifest: dict[str, Any] = {
        "version": VERSION,
        "capturedAt": format_time(record.captured_at),
        "namespaces": list(record.namespaces),
        "source": record.source,
        "gaps": [redactor.text(gap) for gap in record.gaps],
    }
    if record.partial:
        manifest["partial"] = list(record.partial)
    if record.target is not None:
        target = record.target
        manifest["target"] = {"apiVersion": target.api_version, "kind": target.kind, "name": target.name}
        if target.namespace:
            manifest["target"]["namespace"] = target.namespace
        if target.uid:
            manifest["target"]["uid"] = target.uid
    return manifest


def _build_prometheus_response(series: Sequence[Series], redactor: Redactor) -> dict[str, Any]:
    result = [
        {
            "metric": {key: redactor.text(text) for key, text in item.labels.items()},
            "values": [[at, repr(value)] for at, value in item.points],
        }
        for item in series
    ]
    return {"status": "success", "data": {"resultType": "matrix", "result": result}}


def _write(root: Path, path: str, content: Any) -> None:
    """Write a bundle file: a string as text, any other value as JSON."""
    file = root / path
    file.parent.mkdir(parents=True, exist_ok=True)
    text = content if isinstance(content, str) else json.dumps(content, indent=1, ensure_ascii=False)
    file.write_text(text if text.endswith("\n") else f"{text}\n", encoding="utf-8", errors="backslashreplace")
