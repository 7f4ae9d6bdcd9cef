"""The state of a delivery in sentences, for the pull request, the CLI, the console and notifications. Pure."""

from incident_commander.api.effect import FixEffect
from incident_commander.api.gitops import PlannedChange, PullRequestState
from incident_commander.api.incident import Attempt, CheckResult, Incident, StepOutcome


def describe_patch(incident: Incident, attempt: Attempt) -> tuple[str, str]:
    """Return what became of the cluster patch, and the reason as untrusted text."""
    if not attempt.is_mitigation:
        return "The cluster was not patched", attempt.patch_problem or ""
    check = incident.status.verification
    result, detail = (check.result, check.message) if check and check.attempt_id == attempt.id else (None, "")
    if attempt.outcome is StepOutcome.INTENDED:
        return "The cluster is about to be patched", attempt.message
    if attempt.outcome is StepOutcome.UNDONE:
        return "The cluster was patched, but the patch was undone", detail if result is CheckResult.FAIL else ""
    if not attempt.has_drift:
        return "The cluster could not be patched", attempt.message
    if attempt.outcome is not StepOutcome.APPLIED:
        return "The patch is incomplete or could not be undone", attempt.message
    if result is CheckResult.PASS:
        return "The cluster is already patched, and verification passed", ""
    verdict = "is running" if result is None else "failed" if result is CheckResult.FAIL else "was inconclusive"
    return f"The cluster is already patched; verification {verdict}", detail if result else ""


def is_undone_as_harmful(incident: Incident, attempt: Attempt) -> bool:
    """Return True if the attempt's patch was undone after verification found that it made the service worse."""
    check = incident.status.verification
    is_worse = check is not None and check.attempt_id == attempt.id and check.effect is FixEffect.WORSE
    return is_worse and attempt.outcome is StepOutcome.UNDONE


def get_change(incident: Incident, attempt: Attempt) -> PlannedChange | None:
    """Return the attempt's repository change, unless a newer plan has replaced it."""
    plan = incident.status.plan
    return plan.repository_change if plan and plan.digest == attempt.plan_digest else None


def describe_git_task(incident: Incident, *, is_brief: bool = False) -> str:
    """Return what a user must still do so that git has a mitigation's fix, or an empty string."""
    attempt = next(iter(incident.status.execution.attempts[-1:]), None)
    if attempt is None or not attempt.is_mitigation or is_undone_as_harmful(incident, attempt):
        return ""
    request, change = attempt.pull_request, get_change(incident, attempt)
    manual = change.manual_sync if change else None
    state = request.state if request else None
    if request and state is PullRequestState.OPEN:
        task = "merge the pull request" if is_brief else f"review and merge {request.url}"
    elif request and state is PullRequestState.MERGED:
        return f"sync {manual} manually" if manual and request.syncing_since else ""
    elif attempt.request_problem:
        task = (
            "commit the fix"
            if is_brief
            else f"commit the fix, or wait for the pull request ({attempt.request_problem})"
        )
    elif attempt.has_drift and (attempt.active_pause or manual) and state is not PullRequestState.WITHDRAWN:
        command = f"kubectl incident proposal {incident.metadata.name} -n {incident.metadata.namespace}"
        task = "commit the fix" if is_brief else f"commit the fix (`{command}` prints it)"
    else:
        return ""
    if manual is None:
        return task
    risk = ", because an earlier sync redeploys the fault" if attempt.has_drift and not is_brief else ""
    return f"{task} and only then sync {manual} manually{risk}"
