"""Refuse to stop a workload unless request metrics would show how the remaining backends take its traffic."""

from collections.abc import Mapping
from datetime import datetime, timedelta

from incident_commander._core.ports import Cluster, Metrics
from incident_commander._facts.collect.service import read_service
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.patch.effects import stops_workload
from incident_commander.api.plan import Plan
from incident_commander.errors import MetricsUnavailable, Refusal, Unavailable

_LOOKBACK = timedelta(minutes=5)


async def require_measured_backends(
    cluster: Cluster, metrics: Metrics | None, plan: Plan, situations: Mapping[str, Situation], now: datetime
) -> None:
    """Raise ``Refusal`` (``HidesSymptom``) if a remaining backend has no request metrics, or the plan stops it too."""
    stopped = [step.target for step in plan.steps if stops_workload(step)]
    for ref in (build_target_ref(peer) for target in stopped for peer in situations[str(target)].other_backends):
        if str(ref) in map(str, stopped):
            raise Refusal("HidesSymptom", f"the fix also stops {ref.short_ref}, which would have to take the traffic")
        try:
            history = await read_service(cluster, metrics, ref, now - _LOOKBACK, now, with_callers=False)
        except MetricsUnavailable as error:
            raise Unavailable(f"the requests of {ref.short_ref} could not be read: {error}") from error
        if history is None or not history.target.series:
            message = f"{ref.short_ref} has no request metrics, so no measurement could show that it takes the traffic"
            raise Refusal("HidesSymptom", message)
