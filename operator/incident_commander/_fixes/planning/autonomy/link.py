"""Measure how a plan is tied to the failure, before the approval rules add their doubts. Pure."""

from datetime import timedelta

from incident_commander._core.ports import Object
from incident_commander._core.tables.autonomy.facts import Link
from incident_commander._facts.kube import pods
from incident_commander._fixes.planning.approval.derivation import Derivation
from incident_commander._fixes.planning.approval.proof import has_measured_harm
from incident_commander._fixes.planning.replacement.order import list_active_pods
from incident_commander.api.causes import Cause
from incident_commander.api.plan import POD_REPLACEMENTS, Verb

_RECENT_RESTART = timedelta(minutes=10)
"""The kubelet considers a crash loop over once a container has run this long."""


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


def _list_pods(derivation: Derivation) -> list[Object]:
    return list_active_pods(derivation.workload) if derivation.workload else []
