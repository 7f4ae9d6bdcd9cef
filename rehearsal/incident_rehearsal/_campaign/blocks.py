"""The guards and policy fields that kept fixes from running, as recorded in Incidents."""

import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace

from incident_commander._fixes.actions.ownership import get_ownership
from incident_commander._fixes.guards.blockers import (
    SOURCES,
    Blocker,
    describe_approval,
    describe_blocker,
    describe_owning_operator,
)
from incident_commander._fixes.guards.chain import TEMPORARY_REASONS
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason
from incident_rehearsal._campaign.model import Block, Miss
from incident_rehearsal._campaign.workload import KINDS
from incident_rehearsal._simulator.store import Store

_POLICY_FIELD = re.compile(r"spec\.(?:limits\.\w+|networkPolicies)")


def list_blocks(incident: Incident, store: Store | None = None) -> Iterator[Block]:
    """Yield what blocked or delayed each of an Incident's fixes, and mark what decided the result.

    With ``store``, an operator that owns the target is reported too.
    """
    status = incident.status
    is_fixed = status.outcome is Outcome.REMEDIATED and status.execution.attempts
    # The alternatives to a fix that worked were not needed.
    rejected, own = [] if is_fixed else list(_list_rejections(incident)), list(_list_plan_blocks(incident, store))
    lasting = [block for block in own if not status.execution.attempts or block.reason not in TEMPORARY_REASONS]
    # The policy is checked first, so a disallowed Runbook might not have fitted anyway.
    specific = [block for block in rejected if block.reason != "ActionNotAllowed"]
    deciding = [] if is_fixed else lasting[-1:] or specific[:1] or rejected
    for block in dict.fromkeys((*deciding, *rejected, *own)):
        yield replace(block, deciding=block in deciding)


def _list_rejections(incident: Incident) -> Iterator[Block]:
    for rejected in incident.status.rejected_plans or ():
        limit = _POLICY_FIELD.search(rejected.message)
        if source := SOURCES.get(rejected.reason, ("policy", limit[0]) if limit else None):
            yield _build_block(incident, source, rejected.runbook, describe_blocker(rejected.reason, rejected.message))


def _list_plan_blocks(incident: Incident, store: Store | None) -> Iterator[Block]:
    """Yield what held up the chosen plan, with the most decisive last."""
    status, plan = incident.status, incident.status.plan
    planned = plan.runbook if plan and not plan.only_asks else ""
    deferrals = [entry.message for entry in status.timeline if entry.reason == "HeldUp"]
    events = [(reason, text) for text in deferrals for reason, (_, field) in SOURCES.items() if field and field in text]
    events += [(entry.reason, entry.message) for entry in status.timeline]
    events += [(guard.reason, guard.message) for guard in status.execution.guards if not guard.allowed]
    if planned and status.mode == Mode.OBSERVE:
        events.append(("ObserveMode" if status.policy else "NoPolicy", "plans are recommended, not executed"))
    owned = _find_owning_operator(incident, store) if store is not None else None
    for reason, message in events:
        is_proposal = reason == Reason.GITOPS_PROPOSAL
        if (source := SOURCES.get(reason)) and not (is_proposal and owned):
            text = (plan.proposal_reason if is_proposal and plan else "") or message
            yield _build_block(incident, source, planned, describe_blocker(reason, text))
    if owned:
        yield _build_block(incident, ("gitops", ""), planned, owned)
    is_unanswered = status.phase is Phase.AWAITING_APPROVAL or "ApprovalExpired" in dict(events)
    if plan and plan.needs_approval and status.mode == Mode.AUTO and is_unanswered:
        yield _build_block(incident, ("approval", ""), planned, describe_approval(plan))


def _find_owning_operator(incident: Incident, store: Store) -> Blocker | None:
    """Describe the operator that made the fix a proposal, or an escalation about its custom resource."""
    if (plan := incident.status.plan) is None or not (plan.proposal_only or plan.only_asks):
        return None
    ref = next((s.target for s in plan.steps if s.action is ActionName.GITOPS_PROPOSAL), incident.spec.target_ref)
    if ref is None or ref.kind not in KINDS or not (target := store.get(KINDS[ref.kind], ref.namespace, ref.name)):
        return None
    owner = get_ownership(target)
    if not plan.proposal_only and (plan.object.kind, plan.object.name) != (owner.controller, owner.name):
        return None
    related = {kind.resource: list(store.scan(kind, ref.namespace)) for kind in KINDS.values()}
    return describe_owning_operator(target, related)


def _build_block(incident: Incident, source: tuple[str, str], runbook: str, blocker: Blocker) -> Block:
    guard, field = source
    message = f"{blocker.message} → {blocker.advice}" if blocker.advice else blocker.message
    return Block(guard, blocker.reason, incident.status.policy, field, runbook, message=message)


def explain_miss(incidents: Sequence[Incident], unfixed: Collection[str]) -> Miss:
    """Explain a missed fix by the last Incident about one of the ``unfixed`` services, or else by the last of all."""
    if not incidents:
        return Miss("NoIncident", "no alert opened an Incident")
    own = [i for i in incidents if (ref := i.spec.target_ref) and f"{ref.namespace}/{ref.name}" in unfixed]
    incident = max(own or incidents, key=lambda entry: str(entry.metadata.creation_timestamp))
    status = incident.status
    reasons = {block.reason for block in list_blocks(incident) if block.deciding}
    if not reasons and not status.execution.attempts and (status.plan is None or status.plan.only_asks):
        reasons = {plan.reason for plan in status.rejected_plans or ()}
    ending = next((entry.reason for entry in reversed(status.timeline) if entry.phase), str(status.phase))
    details = (status.plan.approval_reason if status.plan and not status.execution.attempts else "") or status.message
    return Miss(", ".join(sorted(reasons)) or ending, f"diagnosis {status.cause or 'missing'}: {details}")
