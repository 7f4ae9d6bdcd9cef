"""List each workload's distinct error messages, with the times at which its pods logged them."""

import operator
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.metrics.subjects import get_subject_resolver
from incident_agents._diagnosis.symptoms.known_errors import KnownError, match_known_error, prefilter_known_errors
from incident_agents._diagnosis.symptoms.log_errors import is_in_force, is_permanent
from incident_agents._diagnosis.symptoms.membership import list_standalone_messages
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs import Level, match_failure
from incident_commander._facts.logs.addresses import parse_hosts
from incident_commander._facts.logs.errors import get_severity, reports_failure
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.rates import MessageHistory, Occurrences, mask_variables
from incident_commander._facts.logs.transcript import IndexedLog, LineGroup
from incident_commander.api import kinds

_STARTUP, _BURST = timedelta(seconds=15), timedelta(seconds=4)
_MIN_SHARED_WORDS, _MAX_COMPARED = 0.75, 20
EXCEPTION = re.compile(r"[a-z](?:Error|Exception)\b|^Traceback ")


@dataclass(frozen=True, slots=True)
class Message:
    """One error message of a container, over all pods of its workload."""

    workload: Workload
    key: str
    """The text without times, numbers and identifiers."""
    groups: Mapping[IndexedLog, Sequence[LineGroup]]
    seen: Occurrences
    variants: Occurrences
    """The occurrences of all messages that differ from it in a few words, such as the name of a user or item."""
    recurs: bool
    """A pod logged it on separate occasions."""
    is_from_startup: bool
    """Each pod logged it only once, as its container started."""

    @property
    def line(self) -> str:
        """An example."""
        return next(iter(self.groups.values()))[-1].line


@cached_per_case
def list_messages(case: Case, workload: Workload) -> Iterator[Message]:
    """Yield the workload's dated error messages. A paste is a selection, so its lines have no rates."""
    for container in () if case.evidence.pasted else sorted({log.log.container for log in case.listen_to(workload)}):
        history = build_history(case, workload, container)
        examples = {key: next(iter(by_log.items())) for key, by_log in history.messages.items()}
        errors = {
            key: groups[0].line for key, (log, groups) in examples.items() if is_suspect(case, log, groups[0].line)
        }
        for similar in _group_variants(errors):
            variants = history.count(*similar)
            for key in similar:
                if (seen := history.count(key) if len(similar) > 1 else variants).times:
                    groups = history.messages[key]
                    periods = list(_iter_periods(groups))
                    recurs = any(last - first > _BURST for _, first, last in periods)
                    is_early = all(
                        (start := find_start(case, log)) and last - start <= _STARTUP for log, _, last in periods
                    )
                    yield Message(
                        workload,
                        key,
                        groups,
                        seen,
                        variants if variants.times else seen,
                        recurs,
                        is_early and not recurs,
                    )


def _iter_periods(by_log: Mapping[IndexedLog, Sequence[LineGroup]]) -> Iterator[tuple[IndexedLog, datetime, datetime]]:
    """Yield each log with the message's first and last time in it."""
    for log, groups in by_log.items():
        first, last = log.get_timestamp(min(g.indexes[0] for g in groups)), log.get_timestamp(groups[-1].last)
        if first and last:
            yield log, first, last


@cached_per_case
def find_start(case: Case, log: IndexedLog) -> datetime | None:
    """Return the time of a log's first line, or None if the start of its container was not read."""
    pod = case.find(kinds.POD, log.log.namespace, log.log.pod)
    container = pods.container(pod, log.log.container) if pod is not None and not log.log.previous else None
    started = fields.moment(container.status, "state", "running", "startedAt") if container else None
    return None if started and log.started_at and log.started_at - started > _STARTUP else log.started_at


def names_dependency(case: Case, message: Message) -> bool:
    """Return True if the message names a host in its workload's own namespace."""
    namespace = message.workload.namespace
    return any(
        fields.namespace(case.service_at(address, namespace) or {}) == namespace or f".{namespace}.svc" in address.host
        for address in parse_hosts(message.line)
    )


def _group_variants(lines: Mapping[str, str]) -> list[list[str]]:
    """Group the keys of the messages that have the same length, and mostly the same word in each position."""
    by_length: dict[int, list[tuple[list[str], list[str]]]] = {}
    for key, line in lines.items():
        words = re.findall(r"[\w-]+", mask_variables(extract_message(line)))
        groups = by_length.setdefault(len(words), [])
        for example, keys in groups[-_MAX_COMPARED:]:
            if sum(map(operator.eq, words, example, strict=False)) >= _MIN_SHARED_WORDS * len(words):
                keys.append(key)
                break
        else:
            groups.append((words, [key]))
    return [keys for groups in by_length.values() for _, keys in groups]


def is_state(case: Case, message: Message) -> bool:
    """Return True for a lasting state, which is logged only once and so has no rate."""
    standalone = {line for _, line in list_standalone_messages(case, message.workload)}
    return any(
        groups[-1].line in standalone or is_in_force(case, log, groups) or is_permanent(groups[-1])
        for log, groups in message.groups.items()
    )


@cached_per_case
def build_history(case: Case, workload: Workload, container: str) -> MessageHistory:
    """Pool a container's logs over the workload's pods, with the samples from before the onset."""
    resolve = get_subject_resolver(case).resolve_workload
    current, past = list[IndexedLog](), list[IndexedLog]()
    for pod in workload.active_pods:
        state = pods.container(pod, container)
        is_running = state is None or state.running or (pods.is_ready(pod) and not state.init)
        for log in reversed([log for log in case.logs(pod, container) if log.lines and not log.sampled]):
            (current if is_running and not log.previous else past).append(case.listen(log))
    samples = (log for log in case.evidence.baseline_logs if log.container == container and log.lines)
    past += [case.listen(log) for log in samples if resolve(log.namespace, log.pod) == workload.ref]
    return MessageHistory(current, past, case.evidence.captured_at)


def is_suspect(case: Case, log: IndexedLog, line: str) -> bool:
    """Return True for a line that an analyser may take for a failure."""
    if get_severity(line) >= Level.WARN or reports_failure(line) or match_failure(line) or EXCEPTION.search(line):
        return True
    return match_signature(case, log, line) is not None


def match_signature(case: Case, log: IndexedLog, line: str) -> KnownError | None:
    """Return the known error that a line of the log reports."""
    candidates = case.memoize(("known errors", log), lambda: prefilter_known_errors(log.substring_index))
    match = match_known_error(candidates, line)
    return match.error if match else None
