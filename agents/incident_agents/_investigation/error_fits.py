"""The engine's judgement of each logged error, for the lines that the tools read."""

from incident_agents._diagnosis.failure.fit import list_fits
from incident_agents._investigation.assessment import ErrorKey, identify_error
from incident_agents._investigation.scope import Scope
from incident_commander._core.tables.cause.facts import Fit


def index_fits(scope: Scope) -> dict[ErrorKey, Fit]:
    """Return whether each error belongs to the failure. That holds for every pod of its workload."""
    workloads = [workload for workload in scope.case.workloads if scope.includes(workload.ref)]
    refs = [workload.ref for workload in workloads]
    fits: dict[ErrorKey, Fit] = {}
    for message, fit in (pair for workload in workloads for pair in list_fits(scope.case, workload)):
        for log, groups in message.groups.items():
            key = identify_error(f"{log.log.pod}/{log.log.container}", scope.scrubber.scrub(groups[-1].line), refs)
            if fit is not Fit.BACKGROUND or key not in fits:  # A chronic error must not hide a new one with its key.
                fits[key] = fit
    return fits
