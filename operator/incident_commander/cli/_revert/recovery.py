"""Measure whether the affected workloads recovered after a revert."""

from __future__ import annotations

import asyncio
import enum
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander.api import kinds
from incident_commander.api._effect import ServiceMeasure
from incident_commander.api.incident import AlertStatus
from incident_commander.api.meta import TargetRef
from incident_commander.cli.render.text import styled
from incident_commander.cli.work.session import CommandContext, create_console
from incident_commander.errors import ClusterError, MetricsUnavailable
from incident_commander.evidence._service.comparison import Aspect, Comparison, Trend, compare_service
from incident_commander.evidence._service.gather import read_service
from incident_commander.evidence.kube import fields
from incident_commander.ports import Metrics, Object

_POLL_SECONDS = 10
_PERIOD, _USUAL_PERIOD, _MAX_LOOKBACK = timedelta(minutes=1), timedelta(minutes=10), timedelta(hours=6)


class Result(enum.StrEnum):
    """The state of the service after the revert."""

    RECOVERED = "Recovered"
    NOT_RECOVERED = "Not recovered"
    WORSE = "Worse"
    INCONCLUSIVE = "Inconclusive"


@dataclass(frozen=True, slots=True)
class Baseline:
    """A workload's service before the reverted change and before the revert. None if it did not exist."""

    workload: TargetRef
    usual: ServiceMeasure | None = None
    before: ServiceMeasure | None = None


def is_firing(incident: Object) -> bool:
    """Return True if an Incident has a firing alert, and the operator has not seen it end."""
    alerts, problem = fields.items(incident, "spec", "alerts"), fields.mapping(incident, "status", "problem")
    return any(alert.get("status") == AlertStatus.FIRING for alert in alerts) and not problem.get("healthySince")


def judge_recovery(
    services: Sequence[tuple[Baseline, ServiceMeasure]], incidents: Sequence[Object]
) -> tuple[Result, str]:
    """Judge the present measures. Pods that were ready all along are no evidence of a recovery."""
    effect = Comparison([d for b, now in services if b.before for d in compare_service(b.before, now).differences])
    remainder = Comparison([d for b, now in services if b.usual for d in compare_service(b.usual, now).differences])
    if effect.select(Trend.WORSE):
        return Result.WORSE, effect.message
    for _, now in services:
        if (pods := now.target.pods) and (pods.failure or pods.updated_serving < pods.desired):
            return Result.NOT_RECOVERED, f"{now.target.name} has {pods.updated_serving} of {pods.desired} pods serving"
    if remainder.select(Trend.WORSE):
        return Result.NOT_RECOVERED, remainder.message
    if effect.select(Trend.UNKNOWN):
        return Result.INCONCLUSIVE, effect.message
    improved = {difference.aspect for difference in effect.select(Trend.BETTER)}
    firing = [fields.name(incident) for incident in incidents if is_firing(incident)]
    if firing and not (improved - {Aspect.PODS} and remainder.differences):
        return Result.INCONCLUSIVE, f"no measured pod is failing, but an alert of Incident {firing[0]} still fires"
    if improved or incidents:
        return Result.RECOVERED, effect.message if improved else "the alerts ended, and no measured pod is failing"
    if returned := [now.target.name for baseline, now in services if baseline.before is None]:
        return Result.RECOVERED, f"{returned[0]} exists again, and its pods serve"
    return Result.INCONCLUSIVE, "no measurement improved or became worse"


async def read_baseline(
    ctx: CommandContext, metrics: Metrics | None, workload: TargetRef, changed_at: datetime
) -> Baseline:
    """Measure a workload before the write. Raises ``ClusterError`` or ``MetricsUnavailable``."""
    now = ctx.now()
    start = max(changed_at - _USUAL_PERIOD, now - _MAX_LOOKBACK)
    if (history := await read_service(ctx.cluster, metrics, workload, start, now)) is None:
        return Baseline(workload)
    return Baseline(workload, history.measure(start, changed_at), history.measure(now - _PERIOD, now))


async def wait_for_recovery(
    ctx: CommandContext,
    metrics: Metrics | None,
    baselines: Sequence[Baseline],
    incidents: Sequence[Object],
    max_wait: timedelta,
) -> tuple[Result, str]:
    """Poll until a recovery has lasted a minute, a deterioration has outlasted a rollout's dip, or time is up."""
    written_at = since = ctx.now()
    previous, progress = None, create_console(stderr=True)
    while True:
        await asyncio.sleep(min(_POLL_SECONDS, max_wait.total_seconds()))
        now, services = ctx.now(), []
        try:
            for baseline in baselines:
                start = now - 3 * _PERIOD
                history = await read_service(ctx.cluster, metrics, baseline.workload, start, now, changed_at=written_at)
                services += [(baseline, history.measure(max(written_at, now - _PERIOD), now))] if history else []
            current = [await ctx.cluster.get(kinds.INCIDENT, fields.namespace(i), fields.name(i)) for i in incidents]
            result, message = judge_recovery(services, current)
        except (ClusterError, MetricsUnavailable) as error:
            result, message = Result.INCONCLUSIVE, str(error)
        if result is not previous:
            previous, since = result, now
            progress.print(styled(f"Waiting: {message}"), soft_wrap=True)
        needed = {Result.RECOVERED: _PERIOD, Result.WORSE: 2 * _PERIOD}.get(result, max_wait)
        if now - since >= needed:
            return result, message
        if now - written_at >= max_wait and result is not Result.RECOVERED:
            return result, message
