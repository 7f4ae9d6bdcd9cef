"""The same fix for the same revision does not run a third time within a week."""

from datetime import timedelta

from incident_commander._core.consensus.canonical import compute_digest
from incident_commander._facts.kube import fields
from incident_commander._fixes.guards.guard import GuardInput, GuardVerdict, PastAttempt, allow, deny
from incident_commander._fixes.guards.past_attempts import (
    has_unknown_job_result,
    is_of_earlier_revision,
    last_activity_time,
    list_other_attempts,
    target_uids,
    touches,
)
from incident_commander._fixes.guards.permission import (
    allowed_since,
    covers,
    format_allow_command,
    is_allowed_again,
    same_object,
)
from incident_commander._fixes.planning.replacement.order import find_restored_revision
from incident_commander.api.incident import StepOutcome
from incident_commander.api.jobs import JOB_RESULT_UNKNOWN
from incident_commander.api.plan import POD_REPLACEMENTS, Plan
from incident_commander.api.reasons import Reason

_CLOCK_TOLERANCE = timedelta(seconds=5)
MAX_RUNS = 2
WINDOW = timedelta(days=7)
"""Long enough to catch nightly recurrences, yet short enough to allow a fix that last ran months ago."""


def check_loop(inputs: GuardInput) -> GuardVerdict:
    """Deny a fix that has already run twice on this revision in seven days, with any outcome except Refused.

    The annotation ``incidentcommander.io/allowed-since`` on the target resets the count.

    Runs match by Runbook and alert fingerprint, or by Runbook and target, because replacement pods have new
    fingerprints. A new release resets the count, because it may have a different fault.

    Proposed fixes match by their writes, and a change that had no alert and did no harm is not a run. One FixProposal
    never runs twice, and no Runbook rolls back to the revision of one that was undone.

    After a Job with an unknown result, only that annotation allows another custom fix.
    """
    if inputs.step.is_custom_fix and (unknown := _find_unknown_result(inputs)):
        summary = f"the result of runbook {unknown.attempt.runbook} in {unknown.incident} is unknown"
        advice = f"check what it changed, then run {format_allow_command(inputs.step.target)}"
        return deny(JOB_RESULT_UNKNOWN, f"{summary}; {advice}", summary=summary)
    since = inputs.now - WINDOW
    recent = [
        p
        for p in list_other_attempts(inputs)
        if p.attempt.outcome is not StepOutcome.REFUSED and p.attempt.started_at > since
    ]
    proposed = inputs.plan.fix_proposal
    if proposed and any(p.attempt.fix_proposal and p.attempt.fix_proposal.uid == proposed.uid for p in recent):
        return deny("AlreadyHandled", f"FixProposal {proposed.name} has been applied already; submit a new one")
    if not proposed and (undone := _find_undone_proposal(inputs, recent)):
        message = f"the rollback would restore FixProposal {undone}, which was undone; investigate the cause manually"
        return deny("LoopDetected", message)
    runs = [p for p in recent if _is_same_fix(inputs, p) and not is_allowed_again(inputs, p)]
    if len(runs) < MAX_RUNS:
        return allow("NoLoop", f"run {len(runs) + 1} of {MAX_RUNS}")
    incidents = ", ".join(sorted({p.incident for p in runs})[:3])
    fix = "the same change" if proposed else f"runbook {inputs.plan.runbook}"
    return deny(
        "LoopDetected",
        f"the problem keeps recurring: {fix} ran {len(runs)} times for this alert or target "
        f"in {WINDOW.days} days ({incidents}); investigate the root cause manually",
    )


def compute_write_digest(plan: Plan) -> str:
    """Identify a plan's writes, ignoring their order, the time of a restart and the names of replaced pods."""
    writes = set()
    for step in (step for step in plan.steps if not step.replaces_stuck_pod):
        target = plan.object if step.target.kind == "Pod" else step.target
        operations = () if step.action in POD_REPLACEMENTS else step.operations
        values = {f"{target}{o.path}={o.value}" for o in operations if "restartedAt" not in f"{o.path}{o.value}"}
        if step.job or (step.delegation and step.delegation.revert):  # Only the parameters say what these write.
            values = {f"{target}{sorted(step.parameters.items())}"}
        writes |= values or {str(target)}
    return compute_digest(sorted(writes)).removeprefix("sha256:")[:16]


def _find_undone_proposal(inputs: GuardInput, recent: list[PastAttempt]) -> str:
    """Name the undone FixProposal that created the revision to which the step rolls back, or return an empty string."""
    for attempt in (past.attempt for past in recent if past.attempt.effective_outcome is StepOutcome.UNDONE):
        if attempt.fix_proposal and inputs.situation and touches(attempt, target_uids(inputs)):
            revision = find_restored_revision(inputs.step, inputs.situation)
            created = fields.created(revision.source) if revision else None
            if (
                created
                and attempt.started_at - _CLOCK_TOLERANCE <= created < last_activity_time(attempt) - _CLOCK_TOLERANCE
            ):
                return attempt.fix_proposal.name
    return ""


def _find_unknown_result(inputs: GuardInput) -> PastAttempt | None:
    """Return an unreviewed attempt with an unknown result, on this target or by this Runbook in its namespace."""
    target = inputs.step.target
    for past in filter(has_unknown_job_result, list_other_attempts(inputs)):
        is_related = any(
            same_object(step.target, target)
            or (past.attempt.runbook, step.target.namespace) == (inputs.plan.runbook, target.namespace)
            for step in past.attempt.steps
        )
        if is_related and not covers(allowed_since(inputs, target), last_activity_time(past.attempt)):
            return past
    return None


def _is_same_fix(inputs: GuardInput, past: PastAttempt) -> bool:
    """Return True if a past attempt ran the same Runbook for the same revision or alert (see ``check_loop``)."""
    if past.attempt.runbook != inputs.plan.runbook:
        return False
    if inputs.plan.fix_proposal:
        attempt = past.attempt
        has_failed = attempt.outcome is not StepOutcome.APPLIED or attempt.reason == Reason.NOT_TAKEN_BACK
        is_run = (has_failed or bool(attempt.fingerprints)) and not is_of_earlier_revision(past, inputs.target)
        return is_run and attempt.write_digest == compute_write_digest(inputs.plan)
    if touches(past.attempt, target_uids(inputs)):
        return not is_of_earlier_revision(past, inputs.target)
    return any(alert.fingerprint in past.attempt.fingerprints for alert in inputs.incident.spec.alerts)
