"""Record what the verdict on a revert proves. Pure."""

from incident_commander._core.tables.cause.facts import FixResult
from incident_commander._core.tables.verdict.facts import Attribution, Change, Effect, Evidence, OutageState
from incident_commander._fixes.actions.restore.span import is_retry
from incident_commander._fixes.planning.approval.writes import find_source
from incident_commander._fixes.planning.failed_reverts import digest_fields, list_editing_steps
from incident_commander._fixes.planning.replacement.downgrades import MIGRATION_FACTS, omit_lost_log
from incident_commander._fixes.verification.observation import WORKLOAD_HEALTHY, Observation
from incident_commander._processes.coordinator.results.hypotheses import (
    build_change_hypothesis,
    describe_change,
    find_tested,
    record_confirmed,
    record_failed,
)
from incident_commander._processes.coordinator.transition import Draft
from incident_commander._processes.coordinator.view import View
from incident_commander._reporting.formatting.writes import get_written_object
from incident_commander.api.certainty import RESTARTED_DATASTORE, is_likely
from incident_commander.api.incident import Attempt, CheckResult, Verification
from incident_commander.api.plan import Plan
from incident_commander.api.reverts import MAX_FAILED_REVERTS, FailedRevert


def record_revert_result(view: View, draft: Draft, verification: Verification, state: OutageState) -> None:
    """Confirm or refute the reverted change. Any other fix, such as a restart, can hide any cause and proves none."""
    status = view.incident.status
    plan, attempt = status.plan, next(reversed(status.execution.attempts), None)
    if plan is None or attempt is None or not status.hypotheses or not (view.reverted_edits or is_revert_plan(plan)):
        return
    edits = view.reverted_edits or ()
    result = _assess_result(verification, state, attempt, view.observation or Observation(()))
    tested = find_tested(status.hypotheses, plan, edits) or build_change_hypothesis(plan, edits)
    if result is FixResult.RECOVERED and tested is not None and RESTARTED_DATASTORE not in tested.facts:
        record_confirmed(draft, tested)
    is_incomplete = any(note.incomplete_plan == plan.digest for note in view.incident.spec.notes or ())
    if result is not FixResult.UNCHANGED or is_incomplete:
        return
    objects = [str(get_written_object(step)) for step in list_editing_steps(plan)]
    related = (h for h in status.hypotheses if h is tested or str(h.object) in objects)
    may_have_migrated = any(fact in omit_lost_log(h.facts) for h in related for fact in MIGRATION_FACTS)
    # If the earlier state now works worse than a likely cause, that change may have altered what it relied on.
    is_incompatible = state.effect is Effect.WORSE and tested is not None and is_likely(tested)
    revert = FailedRevert(
        change=describe_change(tested, plan),
        objects=objects,
        field_digests=digest_fields(plan),
        applied_at=attempt.started_at,
        measured_at=view.now,
        is_still_suspected=may_have_migrated or is_incompatible,
    )
    draft.set(failed_reverts=[*(status.failed_reverts or ()), revert][-MAX_FAILED_REVERTS:])
    record_failed(draft, tested, revert)


def is_revert_plan(plan: Plan) -> bool:
    """Return True if every step that edits an object restores an earlier state."""
    steps = [step for step in list_editing_steps(plan) if not is_retry(step)]
    return bool(steps) and all(step.delegation or find_source(step) for step in steps)


def _assess_result(verification: Verification, state: OutageState, attempt: Attempt, seen: Observation) -> FixResult:
    if state.attribution in Attribution.DOUBTFUL | Attribution.OTHER or state.evidence is Evidence.NOTHING_FAILED:
        return FixResult.UNTESTED
    if verification.result is CheckResult.PASS:
        return FixResult.RECOVERED
    has_failed = verification.result is CheckResult.FAIL and verification.effect is not None
    if not (has_failed and state.change is Change.IN_EFFECT and _have_pods_run(attempt, seen)):
        return FixResult.UNTESTED
    return FixResult.UNCHANGED if state.effect in Effect.UNCHANGED | Effect.WORSE else FixResult.UNTESTED


def _have_pods_run(attempt: Attempt, seen: Observation) -> bool:
    """Return False if the restored pods have a failure of their own, such as an image that no longer exists."""
    if seen.result(WORKLOAD_HEALTHY) is not CheckResult.FAIL:
        return True
    before, after = attempt.before, seen.state
    return before is not None and after is not None and bool(before.failure) and before.failure == after.failure
