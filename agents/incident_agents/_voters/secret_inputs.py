"""Check that the pods which a plan starts load the Secrets with which their state served."""

from collections.abc import Mapping
from datetime import datetime

from incident_commander._core.consensus.autonomy.record import add_evidence, format_name
from incident_commander._core.ports import Metrics
from incident_commander._core.tables.autonomy.rules import Condition
from incident_commander._facts.metrics.secret_versions import SECRET_VERSION_METRIC, list_changed_secrets
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.planning.approval.secret_edits import format_secrets, list_secret_loads
from incident_commander._fixes.planning.approval.writes import list_writes
from incident_commander.api.plan import Plan


async def check_secrets(
    metrics: Metrics | None, plan: Plan, situations: Mapping[str, Situation], now: datetime
) -> Plan:
    """Return the plan, as one that needs approval if a Secret has changed or Prometheus cannot tell."""
    autonomy = plan.autonomy
    if autonomy is None or any(concern.code == format_name(Condition.CHANGED_SECRET) for concern in autonomy.concerns):
        return plan
    unknown: list[str] = []
    for load in list_secret_loads(list_writes(plan, situations)):
        changed = load.since and await list_changed_secrets(
            metrics, load.namespace, load.names, load.since, load.until, now
        )
        if changed:
            message = f"{format_secrets(changed)} has changed since these pods last served, and new pods would load it"
            return add_evidence(plan, Condition.CHANGED_SECRET, message)
        unknown += load.names if changed is None else ()
    if unknown and (not plan.needs_approval or plan.lacks_only_declaration):
        message = f"{format_secrets(unknown)} may have changed: Prometheus lacks its history ({SECRET_VERSION_METRIC})"
        return add_evidence(plan, Condition.UNKNOWN_SECRET, message)
    return plan
