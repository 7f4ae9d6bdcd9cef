"""Link an Incident to another one that deals with the same deployment or suspected change. Pure."""

import re
from collections.abc import Iterator, Sequence

from incident_commander._core.tables.hold.facts import Kind, Scope, Stage
from incident_commander._facts.intake.cascade import Effect
from incident_commander._facts.workloads import dependencies
from incident_commander._fixes.planning.approval.onset import is_revert
from incident_commander._fixes.planning.approval.writes import find_source
from incident_commander._fixes.planning.change_steps import CHANGE_SET, SUSPECTED_CHANGE, decode_failing
from incident_commander._fixes.planning.failed_reverts import is_refuted
from incident_commander._processes.coordinator.relations.failure import Audience, summarise_failure
from incident_commander._processes.coordinator.relations.hold import Link
from incident_commander._processes.coordinator.relations.intent import PLANNING_PHASES, Intent
from incident_commander._processes.coordinator.relations.roots import build_member, classify_peer
from incident_commander._processes.coordinator.relations.writes import includes_writes
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.plan import Plan, Verb
from incident_commander.api.statement import Hypothesis

_MIN_CONFIDENCE = 50
"""A change is suspected from this confidence, and only listed below it."""


def iter_deployment_links(intent: Intent, others: Sequence[Incident], audience: Audience) -> Iterator[Link]:
    """Yield the ongoing Incidents whose plan or page covers this target's part of a deployment, or its suspect."""
    incident, member = intent.incident, build_member(intent.incident)
    if member is None or intent.stage is not Stage.NEW:
        return
    for other in others:
        root = build_member(other)
        if root is None or root.target == member.target or not _leads(other):
            continue
        reason = _explain_revert(other, member.target, intent.plan) or _explain_blame(other, intent, member.target)
        reason = reason or _explain_new_diagnosis(other, incident)
        kind = Kind.SAME_DEPLOYMENT if reason else Kind.SAME_SUSPECT
        if reason := reason or _explain_suspect(other, intent):
            peer = summarise_failure(other, audience)
            state = classify_peer(peer, summarise_failure(incident, audience), intent.view.now)
            step = dependencies.Link(member.target, root.target, dependencies.Relation.FAILS_WITH, reason)
            yield Link(kind, Scope.NAMESPACE, state, peer, Effect(member, root, (step,)))


def _leads(other: Incident) -> bool:
    """Return True if the Incident has a plan of its own or has paged, so that it cannot be waiting for this one."""
    status = other.status
    return bool(status.consensus.round) if status.phase in PLANNING_PHASES else status.phase is not Phase.PENDING


def _explain_revert(other: Incident, target: str, plan: Plan | None) -> str:
    """State that the other Incident reverts its own target and this one, in the way that ``plan`` would."""
    theirs = other.status.plan
    reverted = {str(step.target) for step in theirs.steps if find_source(step)} if theirs else set()
    if not {target, str(other.spec.target_ref)} <= reverted:
        return ""
    own = [step for step in plan.steps if str(step.target) == target and find_source(step)] if plan else []
    is_same = not (plan and own) or includes_writes(theirs, plan.model_copy(update={"steps": own}))
    return "one plan reverts both" if is_same else ""


def _explain_blame(other: Incident, intent: Intent, target: str) -> str:
    """Name the change set to which the other Incident attributes this failure, if ``intent`` would revert no more."""
    theirs, own, their_plan = _find_suspect(other), _find_suspect(intent.incident), other.status.plan
    is_acted_on = Cause.HARMFUL_CHANGE in (other.status.cause, their_plan and their_plan.cause)
    if theirs is None or not is_acted_on:
        return ""
    is_same = own.facts[CHANGE_SET] == theirs.facts[CHANGE_SET] if own else target in decode_failing(theirs)
    is_covered = intent.plan is None or (
        is_revert(intent.plan) and _list_written(intent.plan) <= _list_written(their_plan)
    )
    return theirs.facts[CHANGE_SET] if is_same and is_covered else ""


def _explain_suspect(other: Incident, intent: Intent) -> str:
    """Name the other Incident's suspect if this one suspects it too or is about that Job, and has no other fix."""
    theirs, target = _get_suspected_change(other), intent.incident.spec.target_ref
    is_pursued = not other.status.phase.terminal and includes_writes(other.status.plan, intent.plan)
    if not theirs or target is None or not (intent.plan is None or is_pursued):
        return ""
    pattern = {"Job": re.escape(target.name), "CronJob": rf"{re.escape(target.name)}-\d+"}.get(target.kind)
    is_its_job = pattern is not None and re.match(rf"Job/{pattern} ", theirs) is not None
    # The suspect explains the first outage. The other Incident's page does not report a later one of this target.
    failure = intent.incident.status.failure
    is_shared = theirs == _get_suspected_change(intent.incident) and not (failure and failure.outage_changed_at)
    return f"suspected change: {theirs}" if is_its_job or is_shared else ""


def _get_suspected_change(incident: Incident) -> str:
    """Return the change that the Incident's page reports as its cause, or an empty string."""
    likely = (h for h in incident.status.hypotheses[:1] if h.confidence >= _MIN_CONFIDENCE and not is_refuted(h))
    return next((hypothesis.facts.get(SUSPECTED_CHANGE, "") for hypothesis in likely), "")


def _explain_new_diagnosis(other: Incident, incident: Incident) -> str:
    """Keep the link to the awaited Incident while it has set its plan aside to diagnose its failure again."""
    awaited, own = incident.status.cascade, _find_suspect(incident)
    is_diagnosing = other.status.phase is Phase.DIAGNOSING and not other.status.hypotheses
    is_awaited = awaited is not None and awaited.incident == other.key
    return own.facts[CHANGE_SET] if own and is_diagnosing and is_awaited else ""


def _find_suspect(incident: Incident) -> Hypothesis | None:
    suspected = (h for h in incident.status.hypotheses if h.confidence >= _MIN_CONFIDENCE and not is_refuted(h))
    return next((hypothesis for hypothesis in suspected if CHANGE_SET in hypothesis.facts), None)


def _list_written(plan: Plan | None) -> set[str]:
    steps = plan.steps if plan else ()
    return {str(step.target) for step in steps if step.verb is not Verb.NONE and not step.replaces_stuck_pod}
