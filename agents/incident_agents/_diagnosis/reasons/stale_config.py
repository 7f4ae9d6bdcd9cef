"""Decide whether configuration that the pods have not loaded explains their failure, or is merely staged."""

import re
from dataclasses import replace
from itertools import pairwise

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.changes.writes import list_edit_times
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.versions import list_versions
from incident_commander._facts.logs import Level
from incident_commander._facts.logs.errors import get_severity
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.transcript import RECENCY_CURRENT
from incident_commander._facts.redaction.trim import applied_data
from incident_commander._facts.snapshot.evidence import Log
from incident_commander._facts.workloads.config_state import has_started_since
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import CitationKind

_RELATED_KEYS = {
    Cause.DATABASE_CREDENTIALS_INVALID: re.compile(r"pass|pwd|login|user|credential|token", re.IGNORECASE),
    Cause.TLS_CERTIFICATE_INVALID: re.compile(r"cert|crt|pem|tls|ssl|trust", re.IGNORECASE),
}
"""Errors that name a kind of setting but not its key, and the keys that hold such a setting."""
_DISTINCTIVE = re.compile(r"[A-Za-z0-9]+(?:[._-][A-Za-z0-9]+)+")
"""Names such as ``DB_HOST`` or ``db.example.com``. A plain word or number can appear in any error."""
_MAX_QUOTE_LENGTH = 160


def confirm_stale_config(case: Case, finding: Finding) -> Finding:
    """Add ``staleConfigError`` if an error points to the edit, which lets a restart activate it without approval."""
    workload, source = case.by_ref.get(str(finding.object)), finding.facts.get("changedSinceStart", "")
    kind, _, name = source.partition("/")
    if workload is None or kind not in ("ConfigMap", "Secret"):
        return finding
    error = finding.facts.get("staleConfigError") or _find_error(case, workload, finding, kind, name)
    if is_refuted_by_ready_pods(workload) or (
        error and kind == "ConfigMap" and _has_earlier_edit(case, workload, name)
    ):
        dropped = "staleConfigError" if error else "changedSinceStart"
        return replace(finding, facts={fact: value for fact, value in finding.facts.items() if fact != dropped})
    if not error:
        return finding
    return replace(finding, facts={**finding.facts, "staleConfigError": extract_message(error, _MAX_QUOTE_LENGTH)})


def is_refuted_by_ready_pods(workload: Workload) -> bool:
    """Return True if only some of the pods that share the old configuration are unready."""
    return 0 < len(workload.ready) < len(workload.active_pods)


def find_error_naming_edit(case: Case, workload: Workload, config_map: str) -> tuple[Log, str] | None:
    """Return a current error that names an edited key of the ConfigMap, or a value that the edit removed."""
    names: set[str] = set()
    for key, (old, new) in _diff_last_edit(case, workload, config_map).items():
        names |= {*_DISTINCTIVE.findall(key), *(set(_DISTINCTIVE.findall(old)) - set(_DISTINCTIVE.findall(new)))}
    for parsed in case.listen_to(workload):
        for group in reversed(parsed.remarks):
            if (
                parsed.recency(group.last) >= RECENCY_CURRENT
                and get_severity(group.line) >= Level.WARN
                and not names.isdisjoint(_DISTINCTIVE.findall(group.line))
            ):
                return parsed.log, group.line
    return None


def _has_earlier_edit(case: Case, workload: Workload, name: str) -> bool:
    """Return True if other keys were already staged before the ConfigMap's last edit."""
    config_map = case.find(kinds.CONFIG_MAP, workload.namespace, name) or {}
    versions = list_versions(case.evidence.versions, kinds.CONFIG_MAP, workload.namespace, name)
    earlier = list_edit_times(config_map, workload.object, versions)[1:]
    return any(not has_started_since(pod, at) for at in earlier for pod in workload.active_pods)


def _find_error(case: Case, workload: Workload, finding: Finding, kind: str, name: str) -> str:
    """Return the log line that ties the finding to the changed ConfigMap or Secret, or an empty string."""
    related = _RELATED_KEYS.get(finding.cause)
    if related and (kind == "Secret" or any(map(related.search, _diff_last_edit(case, workload, name)))):
        return next((cited.value for cited in finding.evidence if cited.kind is CitationKind.LOG), "")
    named = find_error_naming_edit(case, workload, name) if kind == "ConfigMap" else None
    return named[1] if named is not None else ""


def _diff_last_edit(case: Case, workload: Workload, name: str) -> dict[str, tuple[str, str]]:
    """Return the old and new value of each key in the ConfigMap's last edit. Without history, return every key."""
    config_map = case.find(kinds.CONFIG_MAP, workload.namespace, name) or {}
    versions = list_versions(case.evidence.versions, kinds.CONFIG_MAP, workload.namespace, name)
    current = fields.strings(config_map, "data")
    journal = [fields.strings(version.content, "data") for version in versions if version.content is not None]
    pairs = (*pairwise(journal), (current, applied_data(config_map)))
    new, old = next((pair for pair in pairs if pair[0] != pair[1]), (current, {}))
    return {key: (old.get(key, ""), new.get(key, "")) for key in old | new if old.get(key) != new.get(key)}
