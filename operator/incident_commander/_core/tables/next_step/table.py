"""The table of next steps, the only place that chooses one. To change it, correct a row here or a fact."""

from enum import Enum

from incident_commander._core.tables.next_step.facts import Diagnosis, Fix, FollowUp, Revert, Runbook, Stage
from incident_commander._core.tables.row import Row


class NextStep(Enum):
    """Each row's reason."""

    REMOVE_OBSTACLE = "No plan can be applied, so neither waiting nor approving helps."
    WAIT = "The operator is still working, and the outage has not paged."
    AWAIT_RESULT = "A fix is applied and is being verified."
    KEEP_LOOKING = "The fix may not help, so it does not replace the open page's advice."
    CONSIDER = "The harm is mild, so the plan is only offered."
    DECIDE = "A plan needs approval."
    FULFIL_REQUEST = "A pull request, a GitOps pause or a claim blocks the fix."
    REVERT_MANUALLY = "The operator could not undo its own change."
    FOLLOW_UP = "A fix works, but must be lifted or made permanent."
    NOTHING = "The Incident has finished."
    FIX_REAL_CAUSE = "A user has corrected the diagnosis, so its advice and its plan do not apply."
    SEE_RELATED = "Another Incident has found the cause."
    CHECK_DEPENDENCY = "Several workloads fail together, so their own changes are only second suspects."
    APPLY_PLAN = "The agents agreed on a plan that the operator may not apply."
    FIX_OTHERWISE = "A user declined the fix, so it is not advised again."
    FOLLOW_RUNBOOK = "A Runbook has its own instructions."
    FIX_REMAINDER = "A diagnosis after the fix has found what remains."
    CONFIRM_RECOVERY = "The fix seems to work, but that is not verified."
    REVERT_CAUSE = "A recorded change is the cause, and one command reverts it."
    REVERT_NEXT_SUSPECT = "Reverting the first suspect did not help."
    EXAMINE_HARM = "The fix made the service worse, and the diagnosis would advise it again."
    FIX_CAUSE = "The diagnosis has advice that has not been tried."
    LOOK_FURTHER = "The fix for the diagnosed cause did not end the outage."
    INSPECT = "No cause is known."


NEXT_STEP_TABLE: tuple[Row[NextStep, None], ...] = (
    Row(NextStep.REMOVE_OBSTACLE, None, Stage.BLOCKED),
    Row(NextStep.WAIT, None, Stage.WORKING),
    Row(NextStep.AWAIT_RESULT, None, Stage.VERIFYING),
    Row(NextStep.KEEP_LOOKING, None, Stage.TRYING),
    Row(NextStep.CONSIDER, None, Stage.OFFER),
    Row(NextStep.DECIDE, None, Stage.APPROVAL),
    Row(NextStep.FULFIL_REQUEST, None, Stage.REQUEST),
    Row(NextStep.REVERT_MANUALLY, None, Stage.UNDO_FAILED),
    Row(NextStep.FOLLOW_UP, None, Stage.FINISHED, FollowUp.DUE),
    Row(NextStep.NOTHING, None, Stage.FINISHED | Stage.CLOSED),
    Row(NextStep.FIX_REAL_CAUSE, None, Diagnosis.CORRECTED),
    Row(NextStep.SEE_RELATED, None, Diagnosis.RELATED),
    Row(NextStep.CHECK_DEPENDENCY, None, Stage.SHARED_CAUSE),
    Row(NextStep.APPLY_PLAN, None, Stage.UNAPPLIED),
    Row(NextStep.FIX_OTHERWISE, None, Stage.DECLINED),
    Row(NextStep.FOLLOW_RUNBOOK, None, Runbook.ADVISES),
    Row(NextStep.FIX_REMAINDER, None, Fix.INCOMPLETE),
    Row(NextStep.CONFIRM_RECOVERY, None, Fix.HELPED),
    Row(NextStep.REVERT_CAUSE, None, Revert.CAUSE),
    Row(NextStep.REVERT_NEXT_SUSPECT, None, Revert.NEXT_SUSPECT, ~Fix.NONE),
    Row(NextStep.EXAMINE_HARM, None, Fix.HARMED),
    Row(NextStep.FIX_CAUSE, None, Diagnosis.SUSPECT, Fix.NONE | Fix.GUESSED),
    Row(NextStep.LOOK_FURTHER, None, Diagnosis.SUSPECT),
    Row(NextStep.INSPECT, None),
)
