"""Tell a slow start from a failed one, for an Incident about pods that take unusually long to become ready."""

import re
from collections.abc import Iterator

from incident_agents._diagnosis.analysers.scheduling.scale_ups import find_scale_up
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.symptoms.exit_reason import exit_reason
from incident_agents._diagnosis.symptoms.log_highlights import COMPLAINT, is_harmless_warning, rank_log_lines
from incident_agents._diagnosis.symptoms.progress import find_progress_line
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.failures import match_failure
from incident_commander._facts.logs.levels import is_exception_line
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.snapshot.evidence import Log
from incident_commander.api.causes import Cause
from incident_commander.api.detection import is_only_stalled_start
from incident_commander.api.start import MIN_LOOP_RESTARTS, START_STATE, StartState
from incident_commander.api.statement import MAX_FACTS, Hypothesis

_TASKS, _UNAVAILABLE = get_phrases("Migrating", "LongStart", "SeriesReplayed"), get_phrases("Unavailable")
_FINISHED = re.compile(r"\b(?:done|finished|completed?|succe\w+|up to date)\b", re.IGNORECASE)
_WARNING = re.compile(r"\bwarn(?:ing)?\b|\[W\]", re.IGNORECASE)
_VARIABLE = re.compile(r"\w*\d\w*")
_WAITING = re.compile(r"\b(?:wait\w*|yet|(?:not |un)(?:ready|available|reachable)|retry\w*|schema)\b|connect", re.I)
_TAIL_LINES, _MAX_SILENCE_SECONDS = 3, 30
_EXIT_TAIL_LINES, _MAX_EXCERPT_LENGTH = 100, 200
_PRECEDENCE = (StartState.PROGRESSING, StartState.FAILING, StartState.RESTARTING)


def add_start_state(case: Case, top: Hypothesis) -> Hypothesis:
    """Record the state of the target's new pods. One that makes progress is enough, as the others may wait for it."""
    if case.incident is None or not is_only_stalled_start(case.incident.spec.alerts):
        return top
    unready = [pod for pod in case.target_pods if not (pods.is_ready(pod) or pods.is_terminating(pod))]
    states = {state for pod in unready for state in _iter_states(case, pod)}
    if top.cause is Cause.WORK_IN_PROGRESS:
        states.add(StartState.PROGRESSING)
    elif top.cause is Cause.PROBE_MISCONFIGURED and top.facts.get("problem") != "Timing":
        states.add(StartState.FAILING)
    if exits := {_assess_exit(case, pod, c.name) for pod in unready for c in pods.containers(pod) if _is_looping(c)}:
        states = exits | (states - {StartState.FAILING})  # Any other error may be a dependency's.
    state = next((state for state in _PRECEDENCE if state in states), StartState.SILENT)
    facts = {**dict(list(top.facts.items())[: MAX_FACTS - 1]), START_STATE: state.value}
    return top.model_copy(update={"facts": facts})


def _iter_states(case: Case, pod: Object) -> Iterator[StartState]:
    if fields.condition(pod, "PodScheduled").get("reason") == "Unschedulable":
        scale_up = find_scale_up(case, pod)
        yield StartState.PROGRESSING if scale_up and not scale_up.reason else StartState.FAILING
    running = [container for container in pods.containers(pod) if container.running and not container.ready]
    if not running and len(case.events(pod, "Pulling")) > len(case.events(pod, "Pulled", "Failed")):
        yield StartState.PROGRESSING
    if not running and any("not found" in fields.text(e, "message") for e in case.events(pod, "FailedMount")):
        yield StartState.FAILING
    for container in running:
        errors = {line for _, line in rank_log_lines(case, pod, container.name, at_least=COMPLAINT) if _is_error(line)}
        for log in (log for log in case.logs(pod, container.name) if log.lines and not log.previous):
            yield _assess_log(case, log, errors)


def _is_looping(container: pods.Container) -> bool:
    """Return True if a container keeps exiting. An init container may do so on purpose, until its check passes."""
    return not (container.init or container.ready) and container.restarts >= MIN_LOOP_RESTARTS


def _assess_exit(case: Case, pod: Object, container: str) -> StartState:
    """Treat a known local error or an unhandled exception as a failure, unless the log also points at a dependency."""
    reason = exit_reason(case, pod, container, _MAX_EXCERPT_LENGTH)
    if reason is None:
        return StartState.RESTARTING
    quote = reason.citation.value
    lines = [quote, *(line for log in case.logs(pod, container) for line in log.lines[-_EXIT_TAIL_LINES:])]
    is_local = reason.settled or is_exception_line(quote.encode("utf-8", "replace"))
    return StartState.FAILING if is_local and not any(map(_may_concern_dependency, lines)) else StartState.RESTARTING


def _may_concern_dependency(line: str) -> bool:
    failure = match_failure(line)
    return bool((failure and failure.kind.remote) or _TASKS.match(line) or _WAITING.search(line))


def _assess_log(case: Case, log: Log, errors: set[str]) -> StartState:
    """Judge a log by its last new messages. A line that only repeats an earlier one shows no progress."""
    if find_progress_line(log.lines):
        return StartState.PROGRESSING
    first_seen: dict[str, int] = {}
    for index, line in enumerate(log.lines):
        first_seen.setdefault(_VARIABLE.sub("", line), index)
    latest = list(first_seen.values())[-_TAIL_LINES:]
    for index in reversed(latest):
        if log.lines[index] in errors:
            return StartState.FAILING
        is_recent = bool(log.times) and case.now.timestamp() - log.times[index] <= _MAX_SILENCE_SECONDS
        if is_recent or (_TASKS.match(log.lines[index]) and not _FINISHED.search(log.lines[index])):
            return StartState.PROGRESSING
    return StartState.SILENT


def _is_error(line: str) -> bool:
    return not (_UNAVAILABLE.match(line) or _WARNING.search(line) or is_harmless_warning(line))
