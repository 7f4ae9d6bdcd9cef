"""The guards and policy fields that kept fixes from running, as recorded in Incidents."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace

from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.policy import Mode
from incident_commander.guards._blockers import SOURCES, Blocker, describe_approval, describe_blocker
from incident_commander.guards.chain import TEMPORARY_REASONS
from incident_rehearsal.campaign.model import Block, Miss

_POLICY_FIELD = re.compile(r"spec\.(?:limits\.\w+|networkPolicies)")


def list_blocks(incident: Incident) -> Iterator[Block]:
    """Yield what blocked or delayed each of an Incident's fixes, and mark what decided the result."""
    status = incident.status
    is_fixed = status.outcome is Outcome.REMEDIATED and status.execution.attempts
    # The alternatives to a fix that worked were not needed.
    rejected, own = [] if is_fixed else list(_list_rejections(incident)), list(_list_plan_blocks(incident))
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


def _list_plan_blocks(incident: Incident) -> Iterator[Block]:
    """Yield what held up the chosen plan, with the most decisive last."""
    status, plan = incident.status, incident.status.plan
    planned = plan.runbook if plan and not plan.only_asks else ""
    deferrals = [entry.message for entry in status.timeline if entry.reason == "HeldUp"]
    events = [(reason, text) for text in deferrals for reason, (_, field) in SOURCES.items() if field and field in text]
    events += [(entry.reason, entry.message) for entry in status.timeline]
    events += [(guard.reason, guard.message) for guard in status.execution.guards if not guard.allowed]
    if planned and status.mode == Mode.OBSERVE:
        events.append(("ObserveMode" if status.policy else "NoPolicy", "plans are recommended, not executed"))
    for reason, message in events:
        if source := SOURCES.get(reason):
            yield _build_block(incident, source, planned, describe_blocker(reason, message))
    is_unanswered = status.phase is Phase.AWAITING_APPROVAL or "ApprovalExpired" in dict(events)
    if plan and plan.approval_reason and status.mode == Mode.AUTO and is_unanswered:
        yield _build_block(incident, ("approval", ""), planned, describe_approval(plan.approval_reason))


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
