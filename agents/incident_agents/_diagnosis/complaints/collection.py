"""Collect error messages from logs, conditions, Warning events and the output of other tools."""

import enum
import re
from collections.abc import Iterator
from dataclasses import dataclass, replace

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.custom_resources.status_problems import find_status_problems
from incident_agents._diagnosis.symptoms.freshness import is_event_resolved, is_kubelet_startup_warning
from incident_agents._diagnosis.symptoms.log_highlights import is_shell_trace, is_uninformative, is_wrapper_error
from incident_agents._diagnosis.symptoms.platform_failures import CONTAINER_ENDED
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.logs import Level
from incident_commander._facts.logs.errors import get_severity
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.rates import RecentHistory, Trend
from incident_commander._facts.logs.transcript import LineGroup
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._facts.redaction.structured import truncate_middle
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Note, build_target_ref, reference
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import GROUP
from incident_commander.api.statement import Citation

_ERROR_KEYWORDS = (
    *("warn", "err", "fail", "fatal", "crit", "panic", "emerg", "severe", "exception", "abort", "denied", "forbidden"),
    *("refus", "reject", "not ", "n't ", "cannot", "unable", "invalid", "unknown", "missing", "already", "requir"),
    *("exceed", "exhaust", "limit", "full", "too ", "no longer", "deprecated", "outdated", "unsupported", "incompatib"),
    *("mismatch", "conflict", "expired", "skipping", "ignoring", "no such", "unexpected", "waiting for", "must "),
    "never",
)
"""Lower-case substrings that mark a line as a possible error."""
_KLOG = re.compile(r"[EWF]\d{4} ")
_MIN_WORDS, _MAX_MESSAGE_LENGTH = 3, 300
_MAX_MESSAGES_PER_LOG, _MAX_MESSAGES = 40, 1500
_MAX_CONDITIONS_PER_OBJECT = 3
_MAX_NOTE_LINES = 400
"""The limit for each file of tool output."""


class Source(enum.StrEnum):
    """Where a message was found."""

    LOG = "log"
    CONDITION = "condition"
    EVENT = "event"
    NOTE = "note"


@dataclass(frozen=True, slots=True)
class Complaint:
    """An error message. ``subject`` is the object that logged it, or that it describes."""

    message: str
    source: Source
    citation: Citation
    subject: TargetRef | None
    refs: frozenset[str]
    """The object, its workload, and all pods that logged the same message."""
    level: Level = Level.UNKNOWN
    count: int = 1
    recency: float = 1.0
    """How recently it last occurred, from 0 (long ago) to 1 (now)."""
    before: float = 0.0
    """Occurrences per hour before the last 30 minutes."""
    now: float = 0.0
    """Occurrences per hour in the last 30 minutes."""
    trend: Trend | None = None
    """The result of the test on counts, if the message was collected from a log."""


@cached_per_case
def collect_error_messages(case: Case) -> Iterator[Complaint]:
    """Yield all error messages in the evidence, merging similar ones from pods of the same workload."""
    merged: dict[tuple[str, str], Complaint] = {}
    for complaint in (
        *_collect_from_logs(case),
        *_collect_from_conditions(case),
        *_collect_from_events(case),
        *_collect_from_notes(case),
    ):
        key = str(complaint.subject), _VARIABLE_PARTS.sub("", complaint.message)[:120]
        existing = merged.get(key)
        if existing is None and len(merged) < _MAX_MESSAGES:
            merged[key] = complaint
        elif existing is not None:
            later = max(existing, complaint, key=lambda item: item.recency)
            merged[key] = replace(later, count=existing.count + complaint.count, refs=existing.refs | complaint.refs)
    yield from merged.values()


_VARIABLE_PARTS = re.compile(r"[\d\s]|\b[0-9a-f]{8,}\b|(?<=-)[a-z0-9]{5}\b")


def _collect_from_logs(case: Case) -> Iterator[Complaint]:
    """Yield each container log's distinct possible errors, keeping the most severe and frequent ones."""
    for log in case.evidence.logs:
        pod = case.find(kinds.POD, log.namespace, log.pod)
        workload = case.workload_of(pod) if pod is not None else None
        about = workload.target if workload is not None else build_target_ref(pod) if pod is not None else None
        refs = {f"Pod/{log.namespace}/{log.pod}"} | ({workload.ref} if workload is not None else set())
        parsed = case.listen(log)
        groups = [group for group in parsed.iter_containing(_ERROR_KEYWORDS) if _is_informative(group)]
        groups += [group for group in parsed.remarks if _KLOG.match(group.line) and group not in groups]
        groups.sort(key=lambda group: (-get_severity(group.line), -group.count))
        history = RecentHistory([parsed] if groups else [])
        for group in groups[:_MAX_MESSAGES_PER_LOG]:
            before, now = history.measure_rates([(parsed, group)])
            yield Complaint(
                message=extract_message(group.line, _MAX_MESSAGE_LENGTH),
                source=Source.LOG,
                citation=citing.cite_log(log, group.line),
                subject=about,
                refs=frozenset(refs),
                level=get_severity(group.line),
                count=group.count,
                recency=parsed.recency(group.last),
                before=before,
                now=now,
                trend=history.assess_trend([(parsed, group)]),
            )


def _is_informative(remark: LineGroup) -> bool:
    """Return False for very short lines, shell traces, and shutdown or failed-start messages that give no reason."""
    line = remark.line
    return (
        not (is_uninformative(line) or is_wrapper_error(line) or is_shell_trace(line))
        and len(line.split()) >= _MIN_WORDS
    )


def _collect_from_conditions(case: Case) -> Iterator[Complaint]:
    """Yield the problems in objects' status. Work in progress is included only if its message is a known error."""
    for resource, objects in case.evidence.objects.items():
        if resource in _SKIPPED_RESOURCES or resource.endswith(f".{GROUP}"):
            continue
        for obj in objects:
            for remark in find_status_problems(obj)[:_MAX_CONDITIONS_PER_OBJECT]:
                if remark.message and (not remark.in_progress or remark.is_known_error):
                    yield _build_object_warning(
                        obj, remark.message, Source.CONDITION, citing.cite_object(obj, remark.path)
                    )


_SKIPPED_RESOURCES = frozenset({kinds.POD.resource, kinds.EVENT.resource, kinds.REPLICA_SET.resource})
"""Kinds whose conditions duplicate other sources or are handled separately."""


def _collect_from_events(case: Case) -> Iterator[Complaint]:
    """Yield recent, unresolved Warning events, attributed to the involved object's top-level controller.

    Events about this operator's resources, kubelet startup and probes of exited containers are skipped as noise.
    """
    for event in case.evidence.list_objects(kinds.EVENT):
        involved = fields.mapping(event, "involvedObject")
        is_operator_event = fields.text(involved, "apiVersion").startswith(f"{GROUP}/")
        if (
            event.get("type") != "Warning"
            or is_kubelet_startup_warning(case, event)
            or is_operator_event
            or not case.is_fresh(event)
        ):
            continue
        kind, namespace, name = (fields.text(involved, key) for key in ("kind", "namespace", "name"))
        known_kind = kinds.find_kind_by_name(kind)
        obj = case.find(known_kind, namespace, name) if known_kind is not None else None
        message = truncate_middle(clean_line(fields.text(event, "message")), _MAX_MESSAGE_LENGTH)
        if CONTAINER_ENDED.search(message) or is_event_resolved(case, event):
            continue
        count = fields.integer(event, "count") or fields.integer(event, "series", "count") or 1
        if obj is None:
            ref = "/".join(filter(None, (kind, namespace, name)))
            yield Complaint(message, Source.EVENT, citing.cite_event(event), None, frozenset({ref}), Level.WARN, count)
        else:
            yield replace(
                _build_object_warning(case.topology.top(obj), message, Source.EVENT, citing.cite_event(event)),
                count=count,
            )


def _build_object_warning(obj: Object, message: str, source: Source, citation: Citation) -> Complaint:
    return Complaint(message, source, citation, build_target_ref(obj), frozenset({reference(obj)}), Level.WARN)


def _collect_from_notes(case: Case) -> Iterator[Complaint]:
    """Yield possible error lines from the saved output of other tools, such as a node's journal."""
    for note in case.evidence.notes:
        for line in note.lines[:_MAX_NOTE_LINES]:
            low = line.lower()
            if (
                len(line.split()) >= _MIN_WORDS
                and any(stem in low for stem in _ERROR_KEYWORDS)
                and not line.startswith(_NON_MESSAGE_PREFIXES)
            ):
                node = _find_node(case, note, line)
                about = build_target_ref(node) if node is not None else None
                refs = frozenset({reference(node)}) if node is not None else frozenset[str]()
                level = get_severity(line)
                yield Complaint(
                    extract_message(line, _MAX_MESSAGE_LENGTH),
                    Source.NOTE,
                    citing.cite_note(note, line),
                    about,
                    refs,
                    level,
                )


_NON_MESSAGE_PREFIXES = ("$", "#", "|", "+", "\u276f", ">")
"""Prefixes of shell prompts, comments and table rows."""


def _find_node(case: Case, note: Note, line: str) -> Object | None:
    """Return the node named in the journal line's prefix or in the file name."""
    for node in case.evidence.list_objects(kinds.NODE):
        name = fields.name(node)
        if name in note.name or f" {name} " in line[:80]:
            return node
    return None
