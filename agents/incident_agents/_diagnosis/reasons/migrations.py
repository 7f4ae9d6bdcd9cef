"""Detect releases that migrated data. The previous revision may be unable to read that data, or may corrupt it."""

import re
from collections.abc import Collection, Iterator
from dataclasses import replace
from datetime import timedelta
from itertools import chain

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.reasons.migration_mentions import find_data_change
from incident_agents._diagnosis.reasons.migration_runs import (
    belongs_to_release,
    find_lost_migration_log,
    find_release_upgrade,
    get_release_time,
    list_release_pods,
    list_skipped_releases,
)
from incident_agents._diagnosis.symptoms.known_errors import ALL
from incident_agents._diagnosis.symptoms.log_matches import find_last_match
from incident_agents._diagnosis.topology.calls import build_call_graph
from incident_agents._diagnosis.topology.stores import detect_datastore
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.migrators import list_migrators
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.logs.matcher import Phrases, filter_lines_containing
from incident_commander._facts.logs.times import find_time
from incident_commander._facts.redaction.trim import iter_annotations
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import JobPod, Log
from incident_commander._facts.workloads.first_starts import LogGap, Upgrade
from incident_commander._fixes.planning.change_steps import LAST_WORKING_STATE
from incident_commander._fixes.planning.replacement.downgrades import (
    FIRST_LOG_LOST,
    MIGRATION_FACTS,
    merge_migration_facts,
    omit_lost_log,
)
from incident_commander.api.causes.facts import KNOWN
from incident_commander.api.statement import Citation

_DONE = Phrases((*get_phrases("Migrated"), *get_phrases("NoWayBack")))
_BEGUN, _NOT_DONE = get_phrases("MigrationBegun"), get_phrases("NotMigrated")
_MIGRATION_MENTION = re.compile(r"(?<!without )\b(?:migrations?|schema changes?)\b", re.IGNORECASE)
_DATA_TERM = re.compile(
    r"\b(?:db|data(?:base)?s?|schemas?|tables?|columns?|keys|ids|storage|format|\w*sql|postgres|migrations? v?\d+)\b",
    re.IGNORECASE,
)
_TECHNOLOGY_SWITCH = re.compile(r"\bmigration (?:to|from)\b", re.IGNORECASE)
"""A mention such as "migration to structured logging" is about code, unless it also has a ``_DATA_TERM``."""
_SCHEMA_ERRORS = tuple(error.phrases for error in ALL if error.name in ("TableMissing", "ColumnMissing"))
_MAX_LEAD_TIME = timedelta(minutes=30)
"""How long before a release its migration may have run."""
ROLL_FORWARD_REMEDY = "Fix the error in the newest revision and roll forward."
_AVOID = "a rollback, until you have confirmed that the previous revision works with the migrated data"
_MAX_QUOTE_LENGTH, _MAX_FOLLOWING_LINES = 160, 100
_CODE_CHANGES = frozenset({"image", "command", "args", "volumes", "other"})


def flag_migration(case: Case, finding: Finding) -> Finding:
    """Add ``migrated`` and roll-forward advice if the release migrated data, or ``migrationUnknown`` if it may have."""
    workload = case.by_ref.get(str(finding.object))
    if workload is None or not (
        workload.recent_rollout or finding.advises_rollback or "servedRevision" in finding.facts
    ):
        return finding
    if LAST_WORKING_STATE in finding.facts and "migrated" not in finding.facts:
        return finding  # Its revert may leave the pod template alone.
    citation = _find_migration(case, workload)
    if citation is None:
        facts = merge_migration_facts(finding.facts, _describe_doubt(case, workload))
        return replace(finding, facts=facts) if facts != finding.facts else finding
    excerpt = extract_message(citation.value, _MAX_QUOTE_LENGTH)
    facts = {"migrated": excerpt, **finding.facts, "avoid": _AVOID}
    if finding.advises_rollback:
        facts["remedy"] = ROLL_FORWARD_REMEDY
    if "servedRevision" in facts and "remedy" in KNOWN[finding.cause]:
        facts.setdefault("remedy", facts.get("lasting", ROLL_FORWARD_REMEDY))
    finding = finding.add_note(f"that revision ran a data migration: {excerpt}")
    return replace(finding, evidence=(citation, *finding.evidence), facts=facts)


def add_way_back(case: Case, finding: Finding) -> Finding:
    """Add the migration facts to a finding that advises nothing, because a user or a model may propose a rollback."""
    workload = case.by_ref.get(str(finding.object))
    if workload is None or not workload.recent_rollout:
        return finding
    return replace(finding, facts=merge_migration_facts(finding.facts, describe_way_back(case, workload)))


def describe_migration(case: Case, workload: Workload) -> dict[str, str]:
    """Return the fact ``migrated`` or ``migrationUnknown`` if there is a sign of a migration. A lost log is none."""
    return {
        name: text for name, text in omit_lost_log(describe_way_back(case, workload)).items() if name in MIGRATION_FACTS
    }


def describe_way_back(case: Case, workload: Workload, upgraded: Collection[str] = ()) -> dict[str, str]:
    """Return the ``MIGRATION_FACTS`` for a return to an earlier pod template.

    ``upgraded`` names containers with a new image, in case the workload's revisions do not show that.
    """
    if not workload.revisions:
        return {}
    if citation := _find_migration(case, workload):
        return {"migrated": extract_message(citation.value, _MAX_QUOTE_LENGTH)}
    return _describe_doubt(case, workload, upgraded)


def list_migration_signs(log: Log) -> list[Log]:
    """Reduce a log to the lines for which it would be reported as a migration or a doubt, each as a log of its own."""
    done, begun = (
        next((line for line in reversed(filter_lines_containing(log.lines, phrases.texts)) if phrases.match(line)), "")
        for phrases in (_DONE, _BEGUN)
    )
    lines = (done, begun if begun and not _has_migrated_nothing(log, begun) else "", find_data_change(log.lines))
    return [replace(log, lines=(line,), numbers=(), times=()) for line in dict.fromkeys(lines) if line]


def _describe_doubt(case: Case, workload: Workload, upgraded: Collection[str] = ()) -> dict[str, str]:
    """Return the facts that explain why a migration cannot be ruled out although none was found."""
    upgrade = find_release_upgrade(case, workload, upgraded)
    mention = upgrade and case.memoize(("mention", workload.ref, *upgraded), lambda: _quote_mention(case, upgrade))
    if doubt := mention or _explain_doubt(case, workload):
        return {"migrationUnknown": doubt}
    if gap := upgrade and _find_log_gap(case, upgrade):
        return {"migrationUnknown": gap.message} | ({FIRST_LOG_LOST: gap.message} if gap.is_lost else {})
    return {}


def _quote_mention(case: Case, upgrade: Upgrade) -> str:
    """Quote a line in which a new image mentions a change of data, preferring its first start."""
    for pod in upgrade.pods:
        for log in (*_list_first_logs(case, pod), *(case.unfiltered or case).logs(pod)):
            if log.container in upgrade.containers and (line := find_data_change(log.lines)):
                return f"container {log.container} logged: {extract_message(line, _MAX_QUOTE_LENGTH)}"
    return ""


def _find_log_gap(case: Case, upgrade: Upgrade) -> LogGap | None:
    """Return why the logs rule nothing out. An agent that requests no logs leaves that to the log readers."""
    evidence = (case.unfiltered or case).evidence
    if not evidence.logs and not evidence.has_unread_logs:
        return None
    starts = upgrade.list_unrecorded(evidence.recorded_runs)
    gaps = (upgrade.loss, *(start.find_gap(evidence.logs, evidence.first_logs) for start in starts))
    return min(filter(None, gaps), key=lambda gap: gap.is_lost, default=None)


def _list_first_logs(case: Case, pod: Object) -> list[Log]:
    place, uid = (fields.namespace(pod), fields.name(pod)), fields.text(pod, "metadata", "uid")
    records = filter(None, (case.evidence.recorded_runs.get((uid, c.name)) for c in pods.containers(pod)))
    heads = (log for log in case.evidence.first_logs if (log.namespace, log.pod) == place)
    return [*(sign for record in records for sign in record.signs), *heads]


def _search_logs(case: Case, pod: Object, phrases: Phrases) -> tuple[Log, str] | None:
    """Return the last matching line of the pod's log tails, or else of its first start."""
    candidates = (
        (log, line)
        for log in _list_first_logs(case, pod)
        for line in reversed(filter_lines_containing(log.lines, phrases.texts))
    )
    return find_last_match(case, pod, None, phrases) or next((c for c in candidates if phrases.match(c[1])), None)


@cached_per_case
def _find_migration(case: Case, workload: Workload) -> Citation | None:
    """Find evidence of a migration in the workload's logs or annotations, a Job, or a dependency."""
    started = workload.history.has_started() is not False or bool(list_skipped_releases(workload))
    citations = chain(
        _search_pod_logs(case, workload),
        _search_schema_errors(case, workload) if started else (),
        _search_annotations(workload, has_started=started),
        (citation for citation, is_own in _search_related_logs(case, workload) if is_own),
    )
    return next(citations, None)


@cached_per_case
def _explain_doubt(case: Case, workload: Workload) -> str:
    """Return a sign of a migration other than a mention by the new image, or an empty string."""
    if container := find_lost_migration_log(case, workload, case.evidence.recorded_runs):
        return f"container {container} runs a migration tool, and the log of its first start is unavailable"
    if any(_search_related_logs(case, workload)):
        return "a Job that may belong to this release ran a migration"
    if doubt := next(_iter_job_doubts(case, workload), ""):
        return doubt
    return "pods of the previous revision log schema errors" if any(_search_schema_errors(case, workload)) else ""


def _search_schema_errors(case: Case, workload: Workload) -> Iterator[Citation]:
    """Cite missing tables and columns that older pods have logged since the release. A rollback restores that code."""
    released, since = list_release_pods(workload), get_release_time(workload)
    for pod in (pod for pod in workload.pods if pod not in released):
        for log, line in filter(None, (find_last_match(case, pod, None, phrases) for phrases in _SCHEMA_ERRORS)):
            # Log timestamps may be in any time zone, so only the distance between two of them is reliable.
            at, end = find_time(line.encode()), find_time(log.lines[-1].encode())
            if at is None or end is None or end - at <= case.now - since:
                yield citing.cite_log(log, line)


def _search_pod_logs(case: Case, workload: Workload) -> Iterator[Citation]:
    """Cite migration lines from the newest pods. Lines that older pods also log are per-pod setup and are ignored."""
    entries = [(pod, entry) for pod in workload.pods if (entry := _find_migration_line(case, pod)) is not None]
    # After a restart of a failed release, its pods are in an older revision.
    failed = [pod for pod in list_release_pods(workload) if workload.recent_release and not pods.is_ready(pod)]
    new = [entry for pod, entry in entries if workload.only_newest([pod]) or pod in failed]
    old = {_extract_phrase(entry[1]) for _, entry in entries if entry not in new}
    return (citing.cite_log(*entry) for entry in new if _extract_phrase(entry[1]) not in old)


def _search_annotations(workload: Workload, *, has_started: bool) -> Iterator[Citation]:
    """Cite annotations that report a migration. A change cause need only mention one, once the release has run."""
    sources = (workload.object, *(revision.source for revision in list_skipped_releases(workload)))
    for source, (path, key, note) in ((obj, entry) for obj in sources for entry in iter_annotations(obj)):
        announced = key.endswith("/change-cause") and _MIGRATION_MENTION.search(note) and not _NOT_DONE.search(note)
        is_about_data = _DATA_TERM.search(note) or not _TECHNOLOGY_SWITCH.search(note)
        if (announced and is_about_data and has_started) or _DONE.search(note):
            yield citing.cite_entry(source, key, note, path)


@cached_per_case
def _list_job_pods(case: Case, workload: Workload) -> list[tuple[Object, bool]]:
    """Return the recent completed or recorded pods that may be this release's, and whether each is known to be."""
    since = get_release_time(workload) - _MAX_LEAD_TIME
    others = (pod for other in case.workloads if other is not workload for pod in other.pods)
    completed = (JobPod(pod, is_hook=False) for pod in others if pods.phase(pod) == "Succeeded")
    recorded = filter(None, (record.job_pod for record in case.evidence.recorded_runs.values()))
    owned = (
        (job.pod, belongs_to_release(case, job.pod, workload, is_hook=job.is_hook))
        for job in (*completed, *recorded)
        if fields.namespace(job.pod) == workload.namespace and (fields.created(job.pod) or since) > since
    )
    return [(pod, bool(is_own)) for pod, is_own in owned if is_own is not False]


def _search_related_logs(case: Case, workload: Workload) -> Iterator[tuple[Citation, bool]]:
    """Cite recent migrations by Jobs and dependencies, and whether each is known to be this release's."""
    for pod, is_own in _list_job_pods(case, workload):
        if entry := _find_migration_line(case, pod):
            yield citing.cite_log(*entry), is_own
    dependencies, since = build_call_graph(case)[workload.ref], get_release_time(workload) - _MAX_LEAD_TIME
    for other in (w for w in case.workloads if w.namespace == workload.namespace and w is not workload):
        # A service that was itself released logs its own migrations, whereas a database logs those of its clients.
        if other.ref in dependencies and (not other.recent_release or detect_datastore(other)):
            for entry in filter(None, (_find_migration_line(case, pod) for pod in other.pods)):
                if (find_time(entry[1].encode()) or since) > since:
                    yield citing.cite_log(*entry), True


def _iter_job_doubts(case: Case, workload: Workload) -> Iterator[str]:
    """Describe the Jobs that mention a change of data, and the migration tools that ran without a known result."""
    job_pods = [pod for pod, _ in _list_job_pods(case, workload)]
    for pod in job_pods:
        for line in filter(None, (find_data_change(log.lines) for log in _list_first_logs(case, pod))):
            yield f"pod {fields.name(pod)} logged: {extract_message(line, _MAX_QUOTE_LENGTH)}"
    migrators = [(pod, container) for pod in job_pods for container in list_migrators(pod)]
    for pod in list_release_pods(workload):
        migrators += [(pod, c) for c in list_migrators(pod) if _CODE_CHANGES & {*workload.changed(c.name)}]
    for pod, container in migrators:
        for line in (log.lines[-1] for log in case.logs(pod, container.name) if log.lines):
            if not _NOT_DONE.search(line):
                quote = extract_message(line, _MAX_QUOTE_LENGTH)
                yield f"container {container.name} of pod {fields.name(pod)} runs a migration tool, and logged: {quote}"


def _find_migration_line(case: Case, pod: Object) -> tuple[Log, str] | None:
    """Return the log line that shows a completed migration, or else a started one that is not reported as void."""
    if (done := _search_logs(case, pod, _DONE)) is not None:
        return done
    begun = _search_logs(case, pod, _BEGUN)
    return None if begun is None or _has_migrated_nothing(*begun) else begun


def _has_migrated_nothing(log: Log, start_line: str) -> bool:
    return any(map(_NOT_DONE.search, log.lines[log.lines.index(start_line) :][:_MAX_FOLLOWING_LINES]))


def _extract_phrase(line: str) -> str:
    """Return the part of a log line that reports a migration, so that lines from different pods can be compared."""
    match = _DONE.search(line) or _BEGUN.search(line)
    return match[0] if match is not None else line
