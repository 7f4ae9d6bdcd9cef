"""Detect releases that migrated data. The previous revision may be unable to read that data, or may corrupt it."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime, timedelta
from itertools import chain

from incident_agents.diagnosis.case import Case, cached_per_case
from incident_agents.diagnosis.finding import Finding
from incident_agents.diagnosis.symptoms.log_matches import find_last_match
from incident_agents.diagnosis.topology.calls import build_call_graph
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.causes.facts import KNOWN
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.evidence import Log
from incident_commander.evidence.logs.gist import extract_message
from incident_commander.evidence.logs.lexicon import get_phrases
from incident_commander.evidence.logs.matcher import Phrases
from incident_commander.evidence.logs.times import find_time
from incident_commander.evidence.migrators import list_migrators
from incident_commander.evidence.revisions import is_in_newest_revision
from incident_commander.evidence.trim import iter_annotations
from incident_commander.ports import Object

_DONE = Phrases((*get_phrases("Migrated"), *get_phrases("NoWayBack")))
_BEGUN, _NOT_DONE = get_phrases("MigrationBegun"), get_phrases("NotMigrated")
_MIGRATION_MENTION = re.compile(r"(?<!without )\b(?:migrations?|schema changes?)\b", re.IGNORECASE)
_MAX_LEAD_TIME = timedelta(minutes=30)
"""How long before a release its migration may have run."""
_ROLL_FORWARD_REMEDY = "Fix the error in the newest revision and roll forward."
_AVOID = "a rollback, until you have confirmed that the previous revision works with the migrated data"
_MAX_QUOTE_LENGTH, _MAX_FOLLOWING_LINES = 160, 100
_CODE_CHANGES = frozenset({"image", "command", "args", "volumes", "other"})


def flag_migration(case: Case, finding: Finding) -> Finding:
    """Add the ``migrated`` fact and roll-forward advice if the newest revision came with a data migration."""
    workload = case.by_ref.get(str(finding.object))
    citation = _find_migration(case, workload) if workload is not None and workload.recent_rollout else None
    if citation is None:
        return finding
    excerpt = extract_message(citation.value, _MAX_QUOTE_LENGTH)
    facts = {"migrated": excerpt, **finding.facts, "avoid": _AVOID}
    if finding.advises_rollback:
        facts["remedy"] = _ROLL_FORWARD_REMEDY
    if "servedRevision" in facts and "remedy" in KNOWN[finding.cause]:
        facts.setdefault("remedy", facts.get("lasting", _ROLL_FORWARD_REMEDY))
    summary = f"{finding.summary}; that revision ran a data migration: {excerpt}"
    return replace(finding, summary=summary, evidence=(citation, *finding.evidence), facts=facts)


@cached_per_case
def _find_migration(case: Case, workload: Workload) -> Citation | None:
    """Find evidence of a migration in the workload's logs or annotations, a completed pod, or a dependency."""
    since = (workload.revisions[0].since or case.now) - _MAX_LEAD_TIME
    citations = chain(
        _search_pod_logs(case, workload), _search_annotations(workload), _search_related_logs(case, workload, since)
    )
    return next(citations, None)


def _search_pod_logs(case: Case, workload: Workload) -> Iterator[Citation]:
    """Cite migration lines from the newest pods. Lines that older pods also log are per-pod setup and are ignored."""
    entries = [
        (pod, entry) for pod in workload.pods if (entry := _find_migration_line(case, workload, pod)) is not None
    ]
    new = [entry for pod, entry in entries if is_in_newest_revision(pod, workload.object, workload.revisions)]
    old = {_extract_phrase(entry[1]) for _, entry in entries if entry not in new}
    return (citing.cite_log(*entry) for entry in new if _extract_phrase(entry[1]) not in old)


def _search_annotations(workload: Workload) -> Iterator[Citation]:
    """Cite annotations that report a migration. In ``kubernetes.io/change-cause``, a mention is enough."""
    for path, key, note in iter_annotations(workload.object):
        announced = key.endswith("/change-cause") and _MIGRATION_MENTION.search(note) and not _NOT_DONE.search(note)
        if announced or _DONE.search(note):
            yield citing.cite_entry(workload.object, key, note, path)


def _search_related_logs(case: Case, workload: Workload, since: datetime) -> Iterator[Citation]:
    """Cite migrations logged after ``since`` by the namespace's completed pods or the workload's dependencies."""
    dependencies = build_call_graph(case)[workload.ref]
    for other in (w for w in case.workloads if w.namespace == workload.namespace and w is not workload):
        for pod in other.pods:
            completed_recently = pods.phase(pod) == "Succeeded" and (fields.created(pod) or since) > since
            entry = _find_migration_line(case, None, pod) if completed_recently or other.ref in dependencies else None
            if entry is not None and (completed_recently or (find_time(entry[1].encode()) or since) > since):
                yield citing.cite_log(*entry)


def _find_migration_line(case: Case, workload: Workload | None, pod: Object) -> tuple[Log, str] | None:
    """Return the log line that shows a completed migration.

    Fall back to a migration's start or a changed migration container's last line, unless the log then reports that
    nothing was migrated.
    """
    if (done := find_last_match(case, pod, None, _DONE)) is not None:
        return done
    containers = [
        c.name for c in list_migrators(pod) if workload is None or _CODE_CHANGES & {*workload.changed(c.name)}
    ]
    last_lines = ((log, log.lines[-1]) for name in containers for log in case.logs(pod, name) if log.lines)
    begun = find_last_match(case, pod, None, _BEGUN) or next(last_lines, None)
    if begun is None:
        return None
    log, line = begun
    return None if any(map(_NOT_DONE.search, log.lines[log.lines.index(line) :][:_MAX_FOLLOWING_LINES])) else begun


def _extract_phrase(line: str) -> str:
    """Return the part of a log line that reports a migration, so that lines from different pods can be compared."""
    match = _DONE.search(line) or _BEGUN.search(line)
    return match[0] if match is not None else line
