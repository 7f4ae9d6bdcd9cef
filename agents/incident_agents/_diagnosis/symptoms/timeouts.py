"""Ongoing client timeouts, grouped by Service."""

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.topology.stores import Callers, group_errors_by_service
from incident_commander._core.ports import Object
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.logs.transcript import RECENCY_CURRENT

_TIMEOUT, _IDLE = get_phrases("Timeout"), get_phrases("UpgradedConnectionIdle")
_MIN_ERRORS = 3


@cached_per_case
def find_timeouts_by_service(case: Case) -> dict[str, tuple[Object, Callers]]:
    """Map Service references to the Service and its clients with ongoing timeouts."""
    ongoing = {
        ref: (service, _filter_ongoing(callers))
        for ref, (service, callers) in group_errors_by_service(case, _TIMEOUT).items()
    }
    return {ref: (service, callers) for ref, (service, callers) in ongoing.items() if callers}


def _filter_ongoing(callers: Callers) -> Callers:
    return {
        ref: (workload, errors)
        for ref, (workload, errors) in callers.items()
        if not all(map(_IDLE.match, (c.line for c in errors)))
        and len(errors) >= _MIN_ERRORS
        and max(c.at for c in errors) >= RECENCY_CURRENT
    }
