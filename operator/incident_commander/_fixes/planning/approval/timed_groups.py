"""Recognise the revert of several workloads whose changes only their time joins. Pure."""

from incident_commander._facts.kube.authors import get_tool_name, last_edit
from incident_commander._facts.workloads.applications import find_application
from incident_commander._fixes.planning.approval.writes import Write, find_source
from incident_commander._fixes.planning.deployments import is_added, is_workload


def explain_timed_group(write: Write) -> str | None:
    """State that no deployment tool's metadata ties the step's workload to the others that the plan reverts."""
    grouped = [step for step in write.plan.steps if is_workload(step.target) and (find_source(step) or is_added(step))]
    if all(step.name != write.step.name for step in grouped):
        return None
    others = {str(step.target) for step in grouped} - {str(write.step.target)}
    if not others and not is_added(write.step):
        return None
    author = edit.author if (edit := last_edit(write.situation.target)) else ""
    application = find_application(write.situation.target, author)
    if application is not None and application.is_deployed_by(author):
        return None
    return f"only their time shows that the changes by {get_tool_name(author)} to several workloads belong together"
