"""Grade a measured outage and an unproven change for the autonomy table."""

from incident_agents._diagnosis.attribution.caveats import iter_change_caveats, iter_refusals
from incident_agents._diagnosis.attribution.failures import Breakdown
from incident_agents._diagnosis.attribution.outages import Outage
from incident_agents._diagnosis.attribution.pod_facts import has_served_before
from incident_agents._diagnosis.attribution.suspect import Suspect
from incident_agents._diagnosis.attribution.traffic import is_traffic_known
from incident_agents._diagnosis.case import Case
from incident_commander._core.tables.attribution import facts
from incident_commander._core.tables.attribution.table import POINTS
from incident_commander._core.tables.autonomy.facts import Harm
from incident_commander._facts.metrics.service.comparison import MIN_ERROR_INCREASE, MIN_SLOWDOWN_MILLISECONDS
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from incident_commander._facts.metrics.workers.health import QueueState
from incident_commander._fixes.planning.change_steps import ChangeFit

_PARTLY_WORKING_RATIO = 0.5
_UNRIVALLED = facts.Alternative.NONE | facts.Alternative.EFFECT


def grade_outage(outage: Outage, subject: str) -> Harm | None:
    """Return the harm to the subject's users, or None if the series does not show how requests are served."""
    symptom, step = outage.symptom, outage.step
    if not symptom.quantity.is_service_level:
        return None
    if subject == outage.workload.ref and _list_total_failures(outage):
        return Harm.DOWN
    increase = abs((symptom.level.value if symptom.level else step.after) - step.before)
    is_mild = (symptom.quantity is Quantity.ERROR_RATIO and increase < MIN_ERROR_INCREASE) or (
        symptom.quantity is Quantity.LATENCY and 1000 * increase < MIN_SLOWDOWN_MILLISECONDS
    )
    has_slowed = symptom.quantity is Quantity.ERROR_RATIO and any(map(_is_much_slower, outage.on_path))
    return Harm.MILD if is_mild and not has_slowed else Harm.SERIOUS


def assess_change_fit(case: Case, suspect: Suspect) -> ChangeFit | None:
    """Return how well an unproven change fits, or None if anything else may explain the failure."""
    observed, failure, change = suspect.facts, suspect.failure, suspect.change
    is_sole = observed.reach is facts.Reach.FITS and observed.alternative in _UNRIVALLED and not change.is_own
    if not is_sole or observed.link not in POINTS | facts.Link.PATH or observed.timing is not facts.Timing.AT_ONSET:
        return None
    if isinstance(failure, Breakdown):
        return ChangeFit.FITTING if has_served_before(failure, change) else None
    if not isinstance(failure, Outage) or observed.harm not in facts.Harm.REQUESTS | facts.Harm.DOUBTFUL:
        return None
    refusals, total = set(iter_refusals(failure, change)), _list_total_failures(failure)
    refusing = total or [s for s in (failure.symptom, *(r.symptom for r in failure.stepped)) if s.is_refusal]
    if refusals and not all(s.is_refusal and not s.may_be_denial for s in refusing):
        return ChangeFit.REFUSALS
    is_counted = (total or is_traffic_known(failure)) and failure.forwarded is None
    if not is_counted or set(iter_change_caveats(case, failure, change)) - refusals:
        return None
    return ChangeFit.FITTING


def _list_total_failures(outage: Outage) -> list[Symptom]:
    """Return the workload's failing probes, or else its series, if nothing that they measure succeeds."""
    own = [reading.symptom for reading in outage.stepped if reading.subject == outage.workload.ref]
    if probes := [s for s in own if s.quantity is Quantity.AVAILABILITY and s.is_total_failure]:
        return probes
    symptom = outage.symptom
    if symptom.queue:
        return [symptom] if symptom.queue.state is QueueState.STALLED else []
    # The alert may cover only one route. A refused request is no server error, so their ratio says nothing about it.
    others = (r.symptom for r in outage.compared if r.subject == outage.workload.ref and r.symptom.traffic)
    ratios = (s.level.value if s.level else s.points[-1][1] for s in others if s.quantity is Quantity.ERROR_RATIO)
    is_partial = not symptom.is_refusal and any(ratio < _PARTLY_WORKING_RATIO for ratio in ratios)
    return [symptom] if symptom.is_total_since_onset and not is_partial else []


def _is_much_slower(symptom: Symptom) -> bool:
    step = symptom.step
    is_latency = symptom.quantity is Quantity.LATENCY and step is not None
    return is_latency and step is not None and 1000 * (step.after - step.before) >= MIN_SLOWDOWN_MILLISECONDS
