"""Measure whether the affected workloads recovered after a revert."""

import asyncio
import enum
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta

from incident_commander._cli.render.text import styled
from incident_commander._cli.work.session import CommandContext, create_console
from incident_commander._core.ports import Metrics, Object
from incident_commander._core.tables.row import find_row
from incident_commander._core.tables.verdict.facts import Basis, Effect, Evidence, Window
from incident_commander._core.tables.verdict.table import VERDICT_TABLE, Decision
from incident_commander._facts.collect.service import read_service
from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.service.history import ServiceHistory
from incident_commander._fixes.verification.observation import Observation, alert_check
from incident_commander._fixes.verification.outage.assess import Fix, assess, get_crash_soak
from incident_commander._fixes.verification.outage.follow_up import Findings
from incident_commander._fixes.verification.outage.wording import explain_verdict
from incident_commander._fixes.verification.service.baseline import measure_usual
from incident_commander._fixes.verification.service.harm import LOOKBACK, Change
from incident_commander._fixes.verification.service.revert import observe_revert
from incident_commander.api import kinds
from incident_commander.api.effect import ServiceMeasure, WorkloadState
from incident_commander.api.incident import AlertStatus
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import VerificationPlan
from incident_commander.api.stored_text import strip_check_names
from incident_commander.errors import ClusterError, MetricsUnavailable

_POLL_SECONDS = 10
_MIN_RECOVERY, _MAX_LOOKBACK = timedelta(minutes=1), timedelta(hours=6)
_PLAN = VerificationPlan()


class Result(enum.StrEnum):
    """The state of the service after the revert, worst first."""

    WORSE = "Worse"
    NOT_RECOVERED = "Not recovered"
    INCONCLUSIVE = "Inconclusive"
    RECOVERED = "Recovered"


@dataclass(frozen=True, slots=True)
class Baseline:
    """A workload's service before the outage, and its pods before the revert. None if it did not exist."""

    workload: TargetRef
    usual: ServiceMeasure | None = None
    pods: WorkloadState | None = None


@dataclass(frozen=True, slots=True)
class Report:
    """The verdict if the wait ended now. ``is_final`` means that waiting cannot change it."""

    result: Result
    message: str
    is_final: bool = False


def is_firing(incident: Object) -> bool:
    """Return True if an Incident has a firing alert, and the operator has not seen it end."""
    alerts, problem = fields.items(incident, "spec", "alerts"), fields.mapping(incident, "status", "problem")
    return any(alert.get("status") == AlertStatus.FIRING for alert in alerts) and not problem.get("healthySince")


def report_revert(polls: Sequence[tuple[Change, Observation]], firing: Mapping[str, str], now: datetime) -> Report:
    """Look up each workload in the verdict table, and return the worst result. ``firing`` has Incidents' targets."""
    fixes = [(Fix(_PLAN, change.began_at, change.pods_before, basis=Basis.UNDIAGNOSED), seen) for change, seen in polls]
    recovered = {
        seen.service.target.name: assess(seen, fix, now).state.evidence is Evidence.MEASURED
        for fix, seen in fixes
        if seen.service
    }
    # An alert lags behind its target's requests. Any workload may speak for a target such as a Service.
    unexplained = [name for name, target in firing.items() if not recovered.get(target, any(recovered.values()))]
    alerts = [alert_check(True, f"an alert of Incident {name} still fires") for name in unexplained[:1]]
    reports = []
    for fix, seen in fixes:
        observation = replace(seen, checks=(*seen.checks, *alerts))
        state = assess(observation, fix, now).state
        row, early = (find_row(VERDICT_TABLE, replace(state, window=window)) for window in (Window.OVER, Window.OPEN))
        if row.decision is Decision.PASS:
            if state.evidence is not Evidence.NOTHING_FAILED:
                reports.append(Report(Result.RECOVERED, seen.checks[0].message))
            continue
        failure = Result.WORSE if state.effect is Effect.WORSE else Result.NOT_RECOVERED
        message = strip_check_names(explain_verdict(row.rule, observation, Findings()), observation.checks)
        result = failure if row.decision is Decision.FAIL else Result.INCONCLUSIVE
        reports.append(Report(result, message, early.decision is not Decision.WAIT))
    unmeasured = Report(Result.INCONCLUSIVE, "no measurement improved or became worse")
    return min(reports, key=lambda report: list(Result).index(report.result), default=unmeasured)


async def read_baseline(
    ctx: CommandContext, metrics: Metrics | None, workload: TargetRef, changed_at: datetime, incidents: Sequence[Object]
) -> Baseline:
    """Measure a workload before the write. Raises ``ClusterError`` or ``MetricsUnavailable``."""
    now, alerts = ctx.now(), (alert for incident in incidents for alert in fields.items(incident, "spec", "alerts"))
    onset = min(changed_at, *(fields.moment(alert, "startsAt") or changed_at for alert in alerts), now)
    start = max(onset - LOOKBACK, now - _MAX_LOOKBACK)
    if (history := await read_service(ctx.cluster, metrics, workload, start, now)) is None:
        return Baseline(workload)
    return Baseline(workload, measure_usual(history, onset), history.target.pods)


async def wait_for_recovery(
    ctx: CommandContext,
    metrics: Metrics | None,
    baselines: Sequence[Baseline],
    incidents: Sequence[Object],
    max_wait: timedelta,
) -> tuple[Result, str]:
    """Poll until a recovery has lasted, the verdict is final, or time is up."""
    written_at = since = ctx.now()
    previous, progress, rolled_out = None, create_console(stderr=True), dict[str, datetime]()
    soak = max([_MIN_RECOVERY, *(get_crash_soak(baseline.pods) for baseline in baselines)])

    def observe(baseline: Baseline, history: ServiceHistory) -> tuple[Change, Observation]:
        if 0 < history.target.pods.serving == history.target.pods.updated_serving:
            rolled_out.setdefault(str(baseline.workload), history.now)
        change = Change(written_at, rolled_out.get(str(baseline.workload)), baseline.pods)
        return change, observe_revert(history, change, baseline.usual, was_alerting=bool(incidents))

    while True:
        await asyncio.sleep(min(_POLL_SECONDS, max_wait.total_seconds()))
        now, polls = ctx.now(), []
        try:
            for baseline in baselines:
                start = written_at - LOOKBACK
                history = await read_service(ctx.cluster, metrics, baseline.workload, start, now, changed_at=written_at)
                polls += [observe(baseline, history)] if history else []
            current = [await ctx.cluster.get(kinds.INCIDENT, fields.namespace(i), fields.name(i)) for i in incidents]
            report = report_revert(
                polls, {fields.name(i): fields.text(i, "status", "target") for i in filter(is_firing, current)}, now
            )
        except (ClusterError, MetricsUnavailable) as error:
            report = Report(Result.INCONCLUSIVE, str(error))
        if report.result is not previous:
            previous, since = report.result, now
            progress.print(styled(f"Waiting: {report.message}"), soft_wrap=True)
        is_recovered = report.result is Result.RECOVERED
        if report.is_final or (now - since >= soak if is_recovered else now - written_at >= max_wait):
            return report.result, report.message
        if now - written_at >= max_wait and now - since >= _MIN_RECOVERY:
            doubt = f"pods ran between crashes before, so only {soak.total_seconds():.0f} s without one show a recovery"
            return Result.INCONCLUSIVE, f"{report.message}, but {doubt}"
