"""Measure the workloads whose steps may be a fix's own, and attribute those steps."""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime

from incident_commander._core.ports import Cluster, Metrics
from incident_commander._core.tables.attribution.facts import Link
from incident_commander._core.tables.verdict.facts import Attribution
from incident_commander._facts.collect.service import read_service
from incident_commander._facts.metrics.service.comparison import Trend
from incident_commander._facts.metrics.service.history import ServiceHistory, WorkloadHistory
from incident_commander._facts.metrics.symptoms.gather import measure_symptoms
from incident_commander._facts.metrics.symptoms.symptom import Symptom
from incident_commander._facts.metrics.symptoms.tenancy import Tenant
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander._fixes.verification.credit.demand import (
    describe_lost_demand,
    has_grown,
    measure_alert_traffic,
    measure_traffic,
)
from incident_commander._fixes.verification.credit.doubts import Doubt
from incident_commander._fixes.verification.credit.load import Load
from incident_commander._fixes.verification.credit.steps import (
    ServiceStep,
    locate_backlog_steps,
    locate_breakdown,
    locate_joint_failure,
    locate_pod_steps,
    locate_request_steps,
    locate_symptom_steps,
)
from incident_commander._fixes.verification.credit.timeline import Timeline
from incident_commander._fixes.verification.observation import Owners
from incident_commander._fixes.verification.service.baseline import UndonePeriods
from incident_commander._fixes.verification.service.harm import LOOKBACK, Change, describe_new_harm
from incident_commander._processes.coordinator.served import list_uncounted_alerts
from incident_commander._processes.coordinator.verification.timeline import Surroundings
from incident_commander.api.effect import MAX_MEASURED_CALLERS
from incident_commander.api.incident import Attempt, Incident


@dataclass(slots=True)
class Effects:
    """The steps in the workloads that judge a fix, and the doubts that their requests raise."""

    steps: list[ServiceStep] = field(default_factory=list)
    doubts: list[Doubt] = field(default_factory=list)
    uncounted_harm: str = ""
    """Lasting harm to a neighbour that only its pods or its alerts' series show."""
    symptoms: list[Symptom] = field(default_factory=list)
    """The alerts' series of callers whose requests are not counted."""
    has_lost_demand: bool = False


async def select_affected(
    cluster: Cluster,
    metrics: Metrics,
    tenant: Tenant,
    surroundings: Surroundings,
    history: ServiceHistory,
    change: Change,
    subject: str,
    undone: UndonePeriods,
) -> tuple[ServiceHistory, Effects]:
    """Return the workloads that judge the fix, and its effects. Raises ``ClusterError`` or ``MetricsUnavailable``.

    A caller that another change has harmed is left to its own alerts, unless it is the plan's ``subject``. A neighbour
    that the fix's load has harmed is measured like a caller.
    """
    timeline, now, written_at = surroundings.timeline, history.now, change.began_at

    async def locate(workload: WorkloadHistory, *, with_alerts: bool = not timeline.is_diagnosed) -> Effects:
        ref = str(workload.pods.workload)
        if workload.series or not with_alerts:
            doubts = timeline.list_demand_doubts(ref, measure_traffic(workload, written_at, now))
            return Effects(list(locate_request_steps(workload, written_at, now)), doubts)
        alerts = await list_uncounted_alerts(metrics, tenant, ServiceHistory(now, workload))
        symptoms, _ = await measure_symptoms(metrics, alerts, tenant, now, split=False)
        symptoms = list(map(undone.cut_symptom, symptoms))
        return replace(
            _locate_in_alerts(timeline, ref, symptoms, now),
            uncounted_harm=describe_new_harm(symptoms, change, now),
            symptoms=symptoms,
        )

    own = await locate(history.target)
    effects, affected = Effects([*own.steps], [*own.doubts]), list[WorkloadHistory]()
    if not timeline.may_change_demand and (loss := describe_lost_demand(history.target, change, now)):
        effects.has_lost_demand = True
        effects.doubts.append(Doubt(str(history.target.pods.workload), Trend.BETTER, loss))
    for caller in history.callers:
        located = await locate(caller)
        owners = {timeline.attribute_step(step).attribution for step in located.steps if step.trend is Trend.WORSE}
        if owners != {Attribution.OTHER} or str(caller.pods.workload) == subject:
            effects.steps += located.steps
            effects.doubts += [*located.doubts, *_doubt_foreign_caller(history.target, own, caller)]
            effects.symptoms += located.symptoms if owners == {Attribution.THIS_FIX} else ()
            affected.append(caller)
    for neighbour in await _read_neighbours(cluster, metrics, surroundings, history):
        if harm := _find_harm(surroundings, neighbour, await locate(neighbour, with_alerts=True), now):
            effects.steps += harm.steps
            effects.doubts += harm.doubts
            effects.uncounted_harm = effects.uncounted_harm or harm.uncounted_harm
            affected.insert(0, neighbour)
    return replace(history, callers=affected[:MAX_MEASURED_CALLERS]), effects


def _doubt_foreign_caller(target: WorkloadHistory, own: Effects, caller: WorkloadHistory) -> list[Doubt]:
    """Doubt that a fix which helped its target harmed a caller whose own changes and dependencies are not compared."""
    ref = caller.pods.workload
    if ref.namespace == target.pods.workload.namespace or {step.trend for step in own.steps} != {Trend.BETTER}:
        return []
    return [Doubt(str(ref), Trend.WORSE, "a caller in another namespace got worse, which may have a cause of its own")]


def find_owners(
    surroundings: Surroundings,
    incident: Incident,
    attempt: Attempt,
    effects: Effects,
    symptoms: Sequence[Symptom],
    now: datetime,
) -> Owners:
    """Attribute the steps in requests and pods. The alerts' series are less exact, so they are the fallback."""
    timeline, record = surroundings.timeline.add_doubts(effects.doubts), incident.status.verification
    workload, written_at = timeline.fix.main_edit.object, timeline.fix.at
    if not effects.steps:
        effects = _locate_in_alerts(timeline, str(incident.spec.target_ref or workload), symptoms, now)
        timeline = timeline.add_doubts(effects.doubts)
    steps = effects.steps or locate_backlog_steps(str(workload), symptoms, written_at)
    pod_steps = locate_pod_steps(
        str(workload),
        surroundings.list_pods(workload),
        written_at,
        record.well_since if record else None,
        were_failing=attempt.before is not None and not attempt.before.is_healthy,
    )
    is_known_state = timeline.is_diagnosed and timeline.load <= Load.RESTORED
    if is_known_state and (joint := locate_joint_failure(str(workload), surroundings.list_pods(workload))):
        message = "pods of different ages lost readiness at the same moment, which suggests a cause outside them"
        timeline = timeline.add_doubts([Doubt(str(workload), Trend.WORSE, message, start=joint.onset[0])])
        pod_steps = iter([joint, *(step for step in pod_steps if step.trend is Trend.BETTER)])
    return timeline.find_owners(str(workload), [*steps, *pod_steps], now)


def _locate_in_alerts(timeline: Timeline, workload: str, symptoms: Sequence[Symptom], now: datetime) -> Effects:
    traffic = (measure_alert_traffic(symptom, timeline.fix.at) for symptom in symptoms)
    doubts = [doubt for periods in traffic for doubt in timeline.list_demand_doubts(workload, periods)]
    return Effects(list(locate_symptom_steps(workload, symptoms, timeline.fix.at, now)), doubts)


def _find_harm(
    surroundings: Surroundings, neighbour: WorkloadHistory, located: Effects, now: datetime
) -> Effects | None:
    """Return the neighbour's failure if the fix's load fits it best."""
    timeline, ref = surroundings.timeline.add_doubts(located.doubts), neighbour.pods.workload
    steps, harm, written_at = located.steps, located.uncounted_harm, timeline.fix.at
    if timeline.load is Load.ADDED:
        if breakdown := locate_breakdown(str(ref), surroundings.list_pods(ref), written_at, now):
            steps, harm = [*steps, breakdown], "most pods have failed since the fix"
    elif str(ref) in timeline.dependencies and not has_grown(measure_traffic(neighbour, written_at, now), written_at):
        return None
    worse = (step for step in steps if step.trend is Trend.WORSE)
    own = [step for step in worse if timeline.attribute_step(step, Link.NEIGHBOUR).attribution is Attribution.THIS_FIX]
    message = f"{ref.short_ref} got worse, although the fix only restored an earlier state"
    doubts = [Doubt(str(ref), Trend.WORSE, message)] if timeline.load is Load.RESTORED else []
    return Effects(own, doubts, harm and f"{ref.short_ref}: {harm}") if own else None


async def _read_neighbours(
    cluster: Cluster, metrics: Metrics, surroundings: Surroundings, history: ServiceHistory
) -> list[WorkloadHistory]:
    timeline = surroundings.timeline
    wanted = set(timeline.list_neighbours()).difference(str(caller.pods.workload) for caller in history.callers)
    refs = [build_target_ref(obj) for obj in surroundings.topology.workloads if reference(obj) in wanted]
    if not refs:
        return []
    at, target = timeline.fix.at, history.target.pods.workload
    read = await read_service(
        cluster, metrics, target, at - LOOKBACK, history.now, dependants=refs, with_callers=False, changed_at=at
    )
    return list(read.callers) if read else []
