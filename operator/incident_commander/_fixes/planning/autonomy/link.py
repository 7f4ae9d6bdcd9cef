"""Measure how a plan is tied to the failure, before the approval rules add their doubts. Pure."""

from datetime import timedelta

from incident_commander._core.ports import Object
from incident_commander._core.tables.autonomy.facts import Consent, Harm, Intent, Link
from incident_commander._facts.kube import pods
from incident_commander._facts.workloads.pod_history import may_have_served
from incident_commander._fixes.planning.approval.derivation import Derivation
from incident_commander._fixes.planning.approval.proof import has_measured_harm
from incident_commander._fixes.planning.autonomy.harm import get_request_harm, is_harm_measured
from incident_commander._fixes.planning.change_steps import CHANGE_FIT, ChangeFit
from incident_commander._fixes.planning.replacement.order import list_active_pods
from incident_commander.api.causes import Cause
from incident_commander.api.forwarding import LABEL_REPORTED_BY_CALLER
from incident_commander.api.plan import POD_REPLACEMENTS, Verb

_RECENT_RESTART = timedelta(minutes=10)
"""The kubelet considers a crash loop over once a container has run this long."""
_BY_FIT: dict[str, Link | Intent] = {
    ChangeFit.FITTING: Link.FITTING,
    ChangeFit.TIMING: Link.TIMING,
    ChangeFit.REFUSALS: Intent.PROTECTIVE,
}


def measure_link(derivation: Derivation) -> Link:
    """Return the link that the diagnosis alone gives the plan."""
    plan, hypothesis = derivation.plan, derivation.hypothesis
    if plan.fix_proposal or plan.is_symptom_only:
        return Link.TIMING
    if has_measured_harm(hypothesis):
        return Link.PROVEN
    only_restarts = all(step.action in POD_REPLACEMENTS for step in plan.steps if step.verb is not Verb.NONE)
    if not only_restarts or plan.cause is not Cause.APP_NOT_ANSWERING or "changedSinceStart" in hypothesis.facts:
        return Link.FITTING
    members = _list_pods(derivation)
    if any(map(pods.is_ready, members)):
        return Link.FITTING  # The other replicas have the same template and dependencies.
    has_survived = all(pods.count_restarts_since(pod, plan.issued_at - _RECENT_RESTART) for pod in members)
    return Link.REFUTED if members and has_survived else Link.TIMING


def weigh_missing_proof(derivation: Derivation) -> Link | Intent | Consent:
    """Weigh an unproven fix. Link `Fitting`, `Timing` or `Shared`, as the diagnosis compares the change with the
    failure; Intent `Protective` for client errors; Consent `Required` if only another namespace reports it.
    """
    if LABEL_REPORTED_BY_CALLER in derivation.incident.metadata.labels:
        return Consent.REQUIRED
    if "unproven" in derivation.hypothesis.facts:
        return Link.TIMING if derivation.plan.cause is Cause.CONSUMER_STALLED else Link.SHARED
    return _BY_FIT.get(derivation.hypothesis.facts.get(CHANGE_FIT, ""), Link.SHARED)


def weigh_user_edit(derivation: Derivation) -> Link | Consent:
    """Weigh a valid edit. Link `Fitting` if it exhausts a resource or its pods have never worked, else `Timing`;
    Consent `Required` if only an alert shows the harm.
    """
    if not is_harm_measured(derivation):
        return Consent.REQUIRED
    return Link.FITTING if derivation.plan.cause.record.resource or _fails_from_start(derivation) else Link.TIMING


def weigh_low_confidence(derivation: Derivation) -> Link:
    """Weigh a diagnosis below its threshold. Link `Fitting` if the pods have never worked, else `Timing`."""
    return Link.FITTING if _fails_from_start(derivation) else Link.TIMING


def weigh_worker_fix(derivation: Derivation) -> Link:
    """Weigh a fix for a queue. Link `Fitting` if nothing is consumed, else `Timing`: the worker may only batch."""
    return Link.FITTING if get_request_harm(derivation) is Harm.DOWN else Link.TIMING


def _fails_from_start(derivation: Derivation) -> bool:
    unready = [pod for pod in _list_pods(derivation) if not pods.is_ready(pod)]
    return bool(unready) and not any(map(may_have_served, unready))


def _list_pods(derivation: Derivation) -> list[Object]:
    return list_active_pods(derivation.workload) if derivation.workload else []
