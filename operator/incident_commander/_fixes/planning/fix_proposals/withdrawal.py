"""The rule that an author cannot withdraw a revert. The coordinator reports it, and the executor enforces it."""

from contextlib import suppress

from incident_commander._core.ports import Cluster
from incident_commander._facts.collect.situation import read_situation
from incident_commander._fixes.planning.approval.writes import find_source
from incident_commander._fixes.planning.replacement.undo import has_rolled_back
from incident_commander.api.incident import Attempt
from incident_commander.api.plan import Plan
from incident_commander.errors import NotFound

REVERT_NEEDS_APPROVER = "it reverted a release or an edit, which only an approver may bring back"


async def is_applied_revert(cluster: Cluster, plan: Plan | None, attempt: Attempt | None) -> bool:
    """Return True if the applied fix restored earlier values: by its action, or with an equivalent patch."""
    if plan is None or attempt is None or plan.digest != attempt.plan_digest or not attempt.has_drift:
        return False
    if any(map(find_source, plan.steps)):
        return True
    for step in (step for step in plan.steps if step.changes_pod_template):
        with suppress(NotFound):
            if has_rolled_back(plan, await read_situation(cluster, step.target, with_callers=False)):
                return True
    return False
