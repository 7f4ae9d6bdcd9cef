"""A rejected change to the target, or a proposer's repeated failures, make later plans need approval. Pure."""

from collections.abc import Mapping, Sequence
from datetime import datetime

from incident_commander._core.consensus.autonomy.record import add_evidence
from incident_commander._core.ports import Object
from incident_commander._core.tables.autonomy.rules import LateRule
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.revisions import list_revisions, list_skipped_revisions
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.guards.guard import PastAttempt
from incident_commander._fixes.guards.loop import WINDOW
from incident_commander._fixes.guards.past_attempts import has_failed, is_of_earlier_revision
from incident_commander._fixes.guards.permission import covers, same_object
from incident_commander._fixes.planning.replacement.order import find_restored_revision
from incident_commander.api.incident import StepOutcome
from incident_commander.api.names import ANNOTATION_ALLOWED_SINCE
from incident_commander.api.plan import Plan, Step, Verb

_MIN_FAILURES, _RECENT_FIXES = 3, 5


def explain_rejection(
    plan: Plan, step: Step, situation: Situation, history: Sequence[PastAttempt], now: datetime
) -> str | None:
    """Describe a rejection that still applies to the step, or its proposer's failures, or return None.

    It covers every action, because a user who rejects a restart does not expect a resize or a pod deletion instead.
    It ends with a new release, except for a rollback past the revision that the user chose to keep. It also ends
    with the ``allowed-since`` annotation or after a week. Rejecting a proposed fix affects a Runbook's plan only if
    that has the same action.
    """
    for past in history:
        rejected_at = past.attempt.started_at
        if not past.rejected_by or step.verb is Verb.NONE or now - rejected_at >= WINDOW:
            continue
        for rejected in past.attempt.steps:
            if past.attempt.fix_proposal and not plan.fix_proposal and rejected.action is not step.action:
                continue
            if not any(same_object(rejected.target, ref) for ref in (step.target, plan.object)):
                continue
            related = (obj for objects in situation.related.values() for obj in objects)
            owner = next((obj for obj in related if fields.text(obj, "metadata", "uid") == rejected.target.uid), None)
            if not _is_lifted(past, owner or situation.target, step, situation):
                return (
                    f"{past.rejected_by} rejected a change to {rejected.target} in Incident {past.incident} "
                    f"at {rejected_at:%Y-%m-%d %H:%M} UTC"
                )
    if plan.fix_proposal and not plan.needs_approval:
        return _explain_failing_proposer(plan.fix_proposal.author, history, now)
    return None


def _explain_failing_proposer(author: str, history: Sequence[PastAttempt], now: datetime) -> str | None:
    """Describe an author's repeated failures. This is a proposer's circuit breaker, which leaves Runbooks running."""
    results = sorted(
        (past.attempt.started_at, has_failed(past))
        for past in history
        if past.attempt.fix_proposal
        and past.attempt.fix_proposal.author == author
        and now - past.attempt.started_at < WINDOW
        and (has_failed(past) or past.attempt.outcome is StepOutcome.APPLIED)
    )
    if sum(is_failed for _, is_failed in results[-_RECENT_FIXES:]) < _MIN_FAILURES:
        return None
    return f"at least {_MIN_FAILURES} recent fixes by {author} failed or were undone"


def apply_rejections(
    plan: Plan, situations: Mapping[str, Situation], history: Sequence[PastAttempt], now: datetime
) -> Plan:
    """Return the plan, marked as needing approval if a rejection applies to one of its steps."""
    for step in plan.steps:
        situation = situations.get(str(step.target))
        if situation is not None and (rejection := explain_rejection(plan, step, situation, history, now)):
            return add_evidence(plan, LateRule.EARLIER_REJECTION, rejection)
    return plan


def _is_lifted(past: PastAttempt, target: Object, step: Step, situation: Situation) -> bool:
    rejected_at = past.attempt.started_at
    if covers(fields.text(target, "metadata", "annotations", ANNOTATION_ALLOWED_SINCE), rejected_at):
        return True
    if restored := find_restored_revision(step, situation):
        skipped = list_skipped_revisions(list_revisions(situation.target, situation.related), restored)
        if any(revision.since is None or revision.since <= rejected_at for revision in skipped):
            return False
    return bool(past.revision) and is_of_earlier_revision(past, target)
