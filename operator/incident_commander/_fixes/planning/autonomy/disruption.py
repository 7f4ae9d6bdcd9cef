"""Measure how a plan affects the pods that serve successfully. Pure."""

from incident_commander._core.tables.autonomy.facts import Disruption, Harm
from incident_commander._facts.kube import pods
from incident_commander._fixes.planning.approval.derivation import Derivation
from incident_commander._fixes.planning.approval.replacement import list_shortfalls
from incident_commander._fixes.planning.approval.writes import list_writes
from incident_commander._fixes.planning.autonomy.harm import measure_harm
from incident_commander._fixes.planning.replacement.availability import Shortfall


def measure_disruption(derivation: Derivation, harm: Harm) -> Disruption:
    """Return whether the plan replaces a serving pod. The rule TooFewPods adds whether enough others remain."""
    writes = list_writes(derivation.plan, derivation.situations)
    serving = (w for w in writes if not (harm is Harm.DOWN and str(w.step.target) == str(derivation.plan.object)))
    stops_pod = any(pods.is_ready(pod) for write in serving for pod in write.impact.replaced_pods)
    return Disruption.ROLLING if stops_pod else Disruption.NONE


def explain_shortfalls(derivation: Derivation) -> str:
    """Describe every limit on ready pods that the plan may violate. A workload that is down has no floor to keep."""
    shortfalls, plan = _list(derivation), derivation.plan
    is_down = not (plan.fix_proposal or plan.is_symptom_only) and measure_harm(derivation) is Harm.DOWN
    if is_down and all(shortfall.is_floor_of(plan.object) for shortfall in shortfalls):
        return ""
    return "; ".join(dict.fromkeys(shortfall.message for shortfall in shortfalls))


def summarize_shortfalls(derivation: Derivation) -> str:
    """Describe the first of those limits without naming a policy's field."""
    return next(shortfall.brief or shortfall.message for shortfall in _list(derivation))


def _list(derivation: Derivation) -> list[Shortfall]:
    return list_shortfalls(derivation.plan, derivation.situations, derivation.policy)
