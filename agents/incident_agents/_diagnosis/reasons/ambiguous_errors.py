"""Name the possible causes of an ambiguous error, and the command that tells them apart."""

import shlex
import tomllib
from dataclasses import replace
from pathlib import Path

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import MAX_UNCONFIRMED_CONFIDENCE
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.symptoms.known_errors import ROUTINE_ERRORS, match_known_error, match_product_error
from incident_commander._core.ports.recording import UNNAMED
from incident_commander._facts.kube import pods
from incident_commander._facts.logs.system_errors import parse_system_error
from incident_commander.api import kinds
from incident_commander.api.cited_fields import CitedField
from incident_commander.api.statement import Citation, CitationKind
from incident_commander.api.stored_text import CONFIRMATION_SEPARATOR

_ENTRIES = tomllib.loads(Path(__file__).with_suffix(".toml").read_text(encoding="utf-8"))
_MAX_SUMMARY_LENGTH = 1000


def add_possible_causes(case: Case, finding: Finding) -> Finding:
    """Extend an unconfirmed finding that rests on an ambiguous error. A finding with a suspect has its cause."""
    finding = replace(
        finding, summary=_hide_separator(finding.summary), explanation=_hide_separator(finding.explanation)
    )
    if (
        finding.confidence > MAX_UNCONFIRMED_CONFIDENCE
        or finding.depends_on
        or finding.explained_by
        or "dependency" in finding.facts
    ):
        return finding
    quotes = (
        c for c in finding.evidence[:3] if c.kind is CitationKind.LOG or c.has_field(CitedField.TERMINATION_MESSAGE)
    )
    quote = next(quotes, None)
    if quote is None or match_product_error(quote.value):
        return finding
    error, known = parse_system_error(quote.value), match_known_error(ROUTINE_ERRORS, quote.value)
    known = known if known and finding.has_remedy(known.advice["remedy"]) else None
    keys = (f"{error.errno} {error.family}", error.errno) if error else (known.error.name,) if known else ()
    entry = next((_ENTRIES[key] for key in keys if key in _ENTRIES), None)
    if entry is None:
        return finding
    runner = _build_exec_command(case, quote, finding.facts.get("container", ""))
    check = entry["check"].format(exec=runner, object=shlex.quote(error.object if error and error.object else "PATH"))
    causes = f"possible causes: {', or '.join(entry['causes'])}"
    noted = finding.add_note(f"{causes}{CONFIRMATION_SEPARATOR}{check}", sentence=causes)
    return replace(noted, check_command=check) if len(noted.summary) <= _MAX_SUMMARY_LENGTH else finding


def _hide_separator(text: str) -> str:
    """Keep a quoted log line from imitating the separator, after which readers expect a command."""
    return text.replace(CONFIRMATION_SEPARATOR, CONFIRMATION_SEPARATOR.replace(";", ","))


def _build_exec_command(case: Case, quote: Citation, default_container: str) -> str:
    """Return the start of a command that runs in the cited container, or in a copy if it has exited."""
    namespace, name, container = quote.source.namespace, quote.source.name, quote.source.container or default_container
    pod = case.find(kinds.POD, namespace, name)
    status = pods.container(pod, container) if pod else None
    if status is None or name == UNNAMED:
        return "kubectl exec POD --"
    has_exited = not status.running and (status.waiting or status.termination())
    verb = ("debug", "-it", f"--copy-to={name}-debug") if has_exited else ("exec",)
    return shlex.join(
        ("kubectl", *verb, name, "-n", namespace, "-c", "CONTAINER" if container == UNNAMED else container, "--")
    )
