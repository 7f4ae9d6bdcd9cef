"""Find the errors with which a failing container worked long before it failed.

The log alone shows this, so it also holds for a paste, and for a pod whose restarts hide when the failure began.
"""

from collections.abc import Iterator, Sequence

from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.failure.messages import is_suspect
from incident_agents._diagnosis.symptoms.log_errors import is_in_force, is_permanent
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import pods
from incident_commander._facts.logs.errors import is_served_request, is_success
from incident_commander._facts.logs.rates import Occurrences, Trend, mask_variables
from incident_commander._facts.logs.transcript import IndexedLog, LineGroup
from incident_commander._facts.workloads.config_state import readiness_changed_at
from incident_commander._facts.workloads.pod_history import has_lost_readiness

_MIN_SURVIVED_SECONDS = 1800
_MAX_LEAD_SECONDS = 600
"""An error that is logged this close to the failure must be seen to keep its earlier rate."""


def list_survived_errors(case: Case, workload: Workload) -> Iterator[tuple[IndexedLog, LineGroup]]:
    """Yield the lines of these errors, also in the logs of containers that are ready again.

    They remain in the log of another failed run: an error may be harmless while running, and fatal at startup.
    """
    survived: set[str] = set()
    for pod in case.list_unhealthy_pods(workload):
        for log in (case.listen(log) for log in case.logs(pod) if log.lines):
            for key, groups in _find_survived(case, pod, log).items():
                survived.add(key)
                yield from ((log, group) for group in groups)
    for pod in workload.ready if survived else ():
        for log in (case.listen(log) for log in case.logs(pod) if not log.previous):
            yield from ((log, group) for group in log.remarks if mask_variables(group.line) in survived)


def _find_survived(case: Case, pod: Object, log: IndexedLog) -> dict[str, list[LineGroup]]:
    """Return, by message, the errors after which one run kept reporting successes, and that did not rise since."""
    failed_at, start = _date_failure(case, pod, log), _get_time(log, 0)
    if failed_at is None or failed_at - start < _MIN_SURVIVED_SECONDS:
        return {}
    successes = (g for g in log.remarks if is_served_request(g.line) or is_success(g.line))
    worked_until = min(failed_at, max((_get_time(log, group.last) for group in successes), default=start))
    errors = (group for group in log.remarks if is_suspect(case, log, group.line))
    return {
        key: groups
        for key, groups in group_by(errors, lambda group: mask_variables(group.line)).items()
        if _is_unrelated(log, groups, worked_until, failed_at)
        and not (is_permanent(groups[-1]) or is_in_force(case, log, groups))
    }


def _is_unrelated(log: IndexedLog, groups: Sequence[LineGroup], worked_until: float, failed_at: float) -> bool:
    if worked_until - _get_time(log, min(group.indexes[0] for group in groups)) < _MIN_SURVIVED_SECONDS:
        return False
    times, onset = sorted(_get_time(log, n) for group in groups for n in group.indexes), failed_at - _MAX_LEAD_SECONDS
    is_chronic = len(times) > 2 and Occurrences(times, [(times[0], 0)]).assess_trend(onset) is Trend.CHRONIC
    # An error that outlasts the successes by long may be the reason after all.
    return times[-1] < min(onset, worked_until) or (is_chronic and worked_until >= onset)


def _date_failure(case: Case, pod: Object, log: IndexedLog) -> float | None:
    """Return when the log's run exited or lost readiness, on the scale of ``_get_time``. None if that is unknown."""
    container = pods.container(pod, log.log.container)
    if container is None:
        return None
    if log.log.previous or (not container.running and container.termination()):
        return 0.0
    lost_at = readiness_changed_at(pod) if has_lost_readiness(pod, container) else None
    return (lost_at - case.now).total_seconds() if lost_at else None


def _get_time(log: IndexedLog, index: int) -> float:
    """Return a line's time in seconds relative to the end of its log, which needs no time zone."""
    return -log.get_time_after(index).total_seconds()
