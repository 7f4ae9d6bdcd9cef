"""Hide the errors that do not belong to the failure from the analysers."""

from dataclasses import replace

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.failure.fit import list_fits
from incident_agents._diagnosis.failure.requests import count_failed_requests, is_working
from incident_agents._diagnosis.failure.survived import list_survived_errors
from incident_agents._diagnosis.failure.timing import find_onset
from incident_commander._core.tables.cause.facts import Fit
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs import Level
from incident_commander._facts.logs.errors import get_severity, is_error
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.transcript import IndexedLog, LineGroup
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log
from incident_commander.api import kinds

_MAX_QUOTE_LENGTH = 120
_FIRST_SIGNAL_EXIT_CODE = 128


def exclude_background(case: Case) -> Case:
    """Return a case without the background errors. Closing it also closes the given case.

    Searches skip them in a healthy pod's log. A failing pod's last lines are read directly, so there they are removed.
    """
    excluded: dict[IndexedLog, list[LineGroup]] = {}
    for message, fit in (pair for workload in case.workloads for pair in list_fits(case, workload)):
        for log, groups in message.groups.items() if fit is Fit.BACKGROUND else ():
            excluded.setdefault(log, []).extend(groups)
    for log, group in (pair for workload in case.workloads for pair in list_survived_errors(case, workload)):
        if group not in excluded.setdefault(log, []):
            excluded[log].append(group)
    if not excluded:
        return case
    indexed = {id(log): case.listen(log) for log in (*case.evidence.logs, *case.evidence.baseline_logs)}
    indexed |= {id(log.log): log.exclude(groups) for log, groups in excluded.items()}
    logs = tuple(_strip_failing_log(case, indexed[id(log)]) for log in case.evidence.logs)
    return replace(case, evidence=replace(case.evidence, logs=logs), indexed_logs=indexed, unfiltered=case)


def _strip_failing_log(case: Case, view: IndexedLog) -> Log:
    """Remove the ignored lines from a failing pod's log, except the last line of a process that chose to exit."""
    log = view.log
    pod = case.find(kinds.POD, log.namespace, log.pod)
    if not view.ignored or pod is None or not case.is_unhealthy(pod):
        return log
    keep = [n not in view.ignored for n in range(len(log.lines))]
    container = pods.container(pod, log.container)
    if container and (log.previous or not container.running) and (termination := container.termination()):
        keep[-1] |= (
            get_severity(log.lines[-1]) is not Level.WARN
            and (fields.integer(termination[1], "exitCode") or 0) < _FIRST_SIGNAL_EXIT_CODE
        )
    return log.select(keep)


def describe_chronic_error(case: Case) -> str:
    """Return a summary clause on the chronic errors in scope. It quotes one only if that may be the failure itself."""
    in_scope = (w for w in case.workloads if case.indexed_logs and case.is_in_scope(w.ref, w.namespace))
    errors = [
        (w, log.log, group) for w in in_scope for log in case.listen_to(w) for group in log.excluded if group.count > 1
    ]
    if not errors:
        return ""
    workload, log, group = max(errors, key=lambda error: (bool(is_error(error[2].line)), error[2].count))
    if find_onset(case) or is_working(case, workload) or count_failed_requests(case, workload):
        return f"; {workload.ref} logs chronic errors at their usual rate"
    quote = extract_message(citing.cite_log(log, group.line).value, _MAX_QUOTE_LENGTH)
    return f"; {workload.ref} logs a chronic error at its usual rate ({quote})"
