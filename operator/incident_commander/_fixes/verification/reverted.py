"""Check that every workload which a plan reverted beside the Incident's target has recovered. Pure."""

from collections.abc import Sequence
from datetime import datetime

from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.workloads.health import assess_workload_health
from incident_commander._fixes.verification.bystanders import BYSTANDERS_HEALTHY
from incident_commander.api.incident import Check, CheckResult
from incident_commander.api.meta import TargetRef


def check_reverted(workloads: Sequence[TargetRef], objects: Objects, since: datetime, others: Check | None) -> Check:
    """Combine the workloads' health with the check of the plan's dependants.

    An unhealthy one prevents a Pass, but is no Fail: an undo would break the workloads that have recovered.
    """
    states = ((ref, assess_workload_health(ref, objects, since=since)) for ref in workloads)
    problems = [f"{ref.short_ref} has not recovered: {health.message}" for ref, health in states if not health.healthy]
    result = CheckResult.INCONCLUSIVE if problems else CheckResult.PASS
    messages = problems or [f"the other reverted workloads are healthy ({len(workloads)} checked)"]
    if others is not None:
        result = result if others.result is CheckResult.PASS else others.result
        messages.insert(0 if others.result is CheckResult.FAIL else len(messages), others.message)
    return Check(name=BYSTANDERS_HEALTHY, result=result, message="; ".join(messages)[:1024])
