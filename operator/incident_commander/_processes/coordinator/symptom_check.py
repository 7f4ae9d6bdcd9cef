"""Measure the series behind an Incident's alerts, and the service of its workload, during verification."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime, timedelta

from incident_commander._core.ports import Cluster, Metrics, Object
from incident_commander._facts.collect.service import read_service
from incident_commander._facts.collect.situation import read_situation
from incident_commander._facts.kube.namespace_groups import read_group_namespaces
from incident_commander._facts.metrics.service.comparison import Trend
from incident_commander._facts.metrics.service.history import ServiceHistory
from incident_commander._facts.metrics.service.pods import MEASURED_KINDS
from incident_commander._facts.metrics.symptoms.gather import measure_pending_symptoms, measure_symptoms
from incident_commander._facts.metrics.symptoms.reader import SYMPTOM_QUERY
from incident_commander._facts.metrics.symptoms.recovery import Course
from incident_commander._facts.metrics.symptoms.regressions import measure_forwarded_regressions, measure_regressions
from incident_commander._facts.metrics.symptoms.symptom import Symptom
from incident_commander._facts.metrics.symptoms.tenancy import ADDRESSED_KINDS, Tenant
from incident_commander._facts.metrics.workers.gather import replace_gauges
from incident_commander._fixes.actions.patch.effects import is_stopped_by
from incident_commander._fixes.planning.change_steps import LAST_WORKING_STATE, MEASURED_HARM
from incident_commander._fixes.verification.credit.doubts import Doubt
from incident_commander._fixes.verification.credit.load import blocks_flood
from incident_commander._fixes.verification.delivery import estimate_delivery, estimate_rollout
from incident_commander._fixes.verification.observation import NewFailure, Observation
from incident_commander._fixes.verification.outage.signals import adds_capacity
from incident_commander._fixes.verification.service.baseline import UndonePeriods
from incident_commander._fixes.verification.service.harm import (
    LOOKBACK,
    Change,
    ServiceReason,
    add_uncounted_harm,
    build_service_check,
    check_service,
    describe_new_harm,
    describe_past_harm,
    measure_before,
    measure_latest,
)
from incident_commander._fixes.verification.service.jobs import check_runs
from incident_commander._fixes.verification.service.queues import excuse_slowdowns
from incident_commander._fixes.verification.service.served import (
    build_unknown_check,
    check_served,
    has_failure_outlasted,
    is_outage_lasting,
)
from incident_commander._fixes.verification.symptom import (
    FixTimes,
    SymptomVerdict,
    build_check,
    discount_earlier_recoveries,
    find_new_failure,
    is_outweighed,
    judge_symptoms,
    judge_thresholds,
)
from incident_commander._processes.coordinator.served import list_firing_alerts, read_signals, read_undone_periods
from incident_commander._processes.coordinator.verification.credit import Effects, select_affected
from incident_commander._processes.coordinator.verification.handover import Handover, follow_handover
from incident_commander._processes.coordinator.verification.timeline import Surroundings, get_write_time
from incident_commander.api import kinds
from incident_commander.api.detection import are_all_detected, is_regression
from incident_commander.api.forwarding import find_group_copy
from incident_commander.api.incident import Attempt, Check, Incident
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ACTION_TRAITS, Plan
from incident_commander.errors import Forbidden, MetricsUnavailable, NotFound, QueryRefused

_MAY_STOP_WORK = {name for name, traits in ACTION_TRAITS.items() if traits.may_stop_work}
_MAX_OUTAGE_HISTORY = timedelta(hours=1)
"""A longer range is read at a step that leaves too few samples from after the fix."""


async def observe_service(
    cluster: Cluster,
    metrics: Metrics | None,
    incident: Incident,
    attempt: Attempt,
    health: Check | None,
    surroundings: Surroundings | None,
    handover: Handover | None,
    now: datetime,
    *,
    is_catching_up: bool = False,
) -> tuple[Observation, Effects]:
    """Compare the requests of the fix's workload and its callers with those before the fix. Raises ``ClusterError``.

    ``health`` is the target's own check, which has the runs of a Job. Also returns the steps in the requests.
    """
    plan, verification = incident.status.plan, incident.status.verification
    if plan is None or verification is None:
        return Observation(()), Effects()
    if surroundings is None:
        return Observation((_check_runs(incident, plan, attempt, health),) if plan.is_proposed_fix else ()), Effects()
    workloads, began_at = list_workloads(incident, plan, attempt), get_write_time(attempt, verification)
    effects = Effects()
    observation, problem, is_blind = Observation(()), "Prometheus no longer has their series", False
    undone = await read_undone_periods(cluster, incident, attempt)
    start = began_at - LOOKBACK - undone.duration
    times = await _read_times(cluster, plan, attempt, is_overtaken=False)
    delivered_at = times.delivered_at and max(times.delivered_at, began_at)
    try:
        history = await read_service(
            cluster, metrics, workloads[0], start, now, dependants=workloads[1:], changed_at=began_at, with_group=True
        )
        if handover and history:
            history = await follow_handover(cluster, metrics, handover, history, began_at)
        elif plan.is_proposed_fix and history and not history.target.series:  # Failing pods export no metrics.
            current = await read_service(cluster, metrics, workloads[0], began_at, now, with_callers=False)
            history = replace(history, target=replace(history.target, series=current.target.series if current else ()))
        is_scale_up = history is not None and adds_capacity(attempt.before, history.target.pods, attempt.steps)
        change = Change(began_at, delivered_at, attempt.before, is_scale_up, times.rolled_out_at)
        if history and metrics:
            tenant, history = await read_tenant(cluster, incident), undone.cut_history(history)
            history, effects = await select_affected(
                cluster, metrics, tenant, surroundings, history, change, str(plan.object), undone
            )
            history = excuse_slowdowns(history, change) if is_catching_up else history
            change = replace(change, has_lost_demand=effects.has_lost_demand or blocks_flood(plan))
    except MetricsUnavailable as error:
        history, problem, is_blind = None, str(error), not isinstance(error, QueryRefused)
    served = (build_unknown_check(f"requests cannot be counted: {problem}"),) if plan.is_proposed_fix else ()
    if history is not None:
        written = {step.target.short_ref for step in plan.steps}  # The fix's own rollouts are no later releases.
        callers = [replace(c, released_at=None) if c.name in written else c for c in history.callers]
        effects.doubts += _list_costs(plan, surroundings, history, change)
        # Only a rollout shows when the fix took effect. Other changes keep their whole window.
        is_down = any(step.changes_pod_template for step in plan.steps) and is_outage_lasting(
            history, change, {plan.object.short_ref}
        )
        unsettled = replace(change, delivered_at=times.effective_at and max(times.effective_at, began_at))
        subjects = {ref.short_ref for ref in (plan.object, incident.spec.target_ref, *workloads[:1]) if ref}
        observation = Observation(
            (),
            is_down,
            service_before=measure_before(history, change),
            service=measure_latest(history),
            has_outage_outlasted_fix=has_failure_outlasted(history, unsettled, subjects),
        )
        if served or is_down:
            served = (await _observe_served(cluster, metrics, incident, plan, history, change),)
        counted = check_service(replace(history, callers=callers), change)
        harm = effects.uncounted_harm or await _weigh_callers(
            cluster, metrics, incident, effects.symptoms, change, undone, now
        )
        if check := add_uncounted_harm(counted, change, harm):
            return replace(observation, checks=(check, *served)), effects
    if is_blind or (verification.before and any(counts.requests for counts in verification.before.target.requests)):
        unknown = build_service_check(ServiceReason.UNKNOWN, f"requests cannot be counted: {problem}")
        return Observation((unknown, *served)), effects
    return replace(observation, checks=served), effects


def _list_costs(plan: Plan, surroundings: Surroundings, history: ServiceHistory, change: Change) -> list[Doubt]:
    """Doubt a recovery that followed an outage of the fix's own making, unless its approver accepted that."""
    workload = str(history.target.pods.workload)
    is_accepted = plan.blast_radius is not None and plan.blast_radius.min_ready_pods is not None
    is_explained = any(d.workload == workload and d.trend is Trend.WORSE for d in surroundings.timeline.doubts)
    harm = "" if is_accepted or is_explained else describe_past_harm(history, change)
    return [Doubt(workload, Trend.BETTER, harm)] if harm else []


async def _weigh_callers(
    cluster: Cluster,
    metrics: Metrics | None,
    incident: Incident,
    callers: list[Symptom],
    change: Change,
    undone: UndonePeriods,
    now: datetime,
) -> str:
    """Describe harm in the callers' alerts that is measured to exceed the gain in the Incident's own alerts."""
    if metrics is None or not describe_new_harm(callers, change, now):
        return ""
    try:
        tenant = await read_tenant(cluster, incident)
        own, _ = await measure_symptoms(metrics, incident.spec.alerts, tenant, now, split=False)
    except MetricsUnavailable:
        return ""
    gains = [undone.cut_symptom(symptom) for symptom in own if symptom.quantity.is_service_level]
    losses = [loss for loss in callers if not any(is_outweighed(loss, gain, change.began_at) for gain in gains)]
    harm = describe_new_harm(losses, change, now) if gains else ""
    return harm and f"at a caller, {harm}"


def _check_runs(incident: Incident, plan: Plan, attempt: Attempt, health: Check | None) -> Check:
    may_stop_work = any(step.action in _MAY_STOP_WORK for step in plan.steps)
    was_alerting = bool(list_firing_alerts(incident, attempt))
    return check_runs(health, plan.object.short_ref, was_alerting=was_alerting, may_stop_work=may_stop_work)


async def _observe_served(
    cluster: Cluster,
    metrics: Metrics | None,
    incident: Incident,
    plan: Plan,
    history: ServiceHistory,
    change: Change,
) -> Check:
    try:
        if metrics is None:
            raise MetricsUnavailable("no Prometheus is configured")
        tenant = await read_tenant(cluster, incident)
        signals = await read_signals(cluster, metrics, tenant, incident, plan, history, change)
    except MetricsUnavailable as error:
        return build_unknown_check(f"requests cannot be counted: {error}")
    return check_served(history, change, signals)


def list_workloads(incident: Incident, plan: Plan, attempt: Attempt) -> list[TargetRef]:
    """Return the fix's workload, followed by the others that it affects in the Incident's namespace."""
    affected = (
        TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=entry.namespace, name=entry.name)
        for entry in (plan.blast_radius.dependants if plan.blast_radius else None) or ()
        if (kind := kinds.find_kind_by_name(entry.kind))
    )
    others = (incident.spec.target_ref, *(step.target for step in plan.steps), *affected)
    local = [
        ref for ref in others if ref and ref.kind in MEASURED_KINDS and ref.namespace == incident.metadata.namespace
    ]
    local = [ref for ref in local if not is_stopped_by(plan, ref)]
    return [attempt.before.workload, *local] if attempt.before else local


async def observe_symptoms(
    cluster: Cluster,
    metrics: Metrics | None,
    incident: Incident,
    attempt: Attempt,
    now: datetime,
    *,
    is_overtaken: bool,
    queues: Sequence[Symptom] = (),
) -> tuple[SymptomVerdict | None, NewFailure | None, list[Symptom]]:
    """Judge the attempt on the alerts' series, look in them for a failure that began after it, and return them.

    There is no verdict if only the alerts' state can judge the attempt.
    ``is_overtaken`` means that another client has overwritten the fix. Raises ``ClusterError``.
    """
    plan, alerts = incident.status.plan, incident.spec.alerts
    if plan is None or not alerts or (are_all_detected(alerts) and not any(map(is_regression, alerts))):
        return None, None, []
    new_failure = None
    problem = "it has no data, or has not returned to its baseline"
    try:
        if metrics is None:
            raise MetricsUnavailable("no Prometheus is configured")
        tenant = await read_tenant(cluster, incident)
        earliest = attempt.started_at - _MAX_OUTAGE_HISTORY
        recent = [alert.model_copy(update={"starts_at": max(alert.starts_at, earliest)}) for alert in alerts]
        symptoms, _ = await measure_symptoms(
            metrics, recent if plan.is_proposed_fix else alerts, tenant, now, split=False
        )
        measured = [alert for alert in alerts if any(s.fingerprint == alert.fingerprint for s in symptoms)]
        pending = await measure_pending_symptoms(metrics, measured, incident.spec.target_ref, tenant, now)
        symptoms += [s for s in pending if s.step and s.step.first_bad_at > (attempt.finished_at or now).timestamp()]
        symptoms += await measure_regressions(cluster, metrics, alerts, tenant.namespace, now)
        if find_group_copy(alerts):
            symptoms += await measure_forwarded_regressions(cluster, metrics, alerts, tenant.callers, now)
        symptoms = replace_gauges(symptoms, queues)
    except MetricsUnavailable as error:
        symptoms, problem = [], str(error)
    if symptoms:
        times = await _read_times(cluster, plan, attempt, is_overtaken)
        symptoms = list(map((await read_undone_periods(cluster, incident, attempt)).cut_symptom, symptoms))
        new_failure = find_new_failure(symptoms, alerts, times, now)
        verdict = judge_symptoms(symptoms, plan.verification, times, now)
        if plan.is_proposed_fix:
            verdict = discount_earlier_recoveries(verdict, symptoms, plan.verification, times, now)
            verdict = judge_thresholds(verdict, symptoms, times, now)
        if verdict:
            return verdict, new_failure, symptoms
    proven = (h for h in incident.status.hypotheses if h.cause is plan.cause and h.facts.get(MEASURED_HARM))
    if any(LAST_WORKING_STATE not in h.facts or any(c.path == SYMPTOM_QUERY for c in h.evidence) for h in proven):
        message = f"the series that showed the harm does not confirm a recovery: {problem}"
        return SymptomVerdict(build_check(Course.UNKNOWN, message)), new_failure, symptoms
    return None, new_failure, symptoms


async def read_tenant(cluster: Cluster, incident: Incident) -> Tenant:
    target = incident.spec.target_ref
    namespace = (target.namespace if target else None) or incident.metadata.namespace or ""
    addressed: list[Object] = []
    for kind in ADDRESSED_KINDS:
        with suppress(NotFound, Forbidden):  # The Gateway API is optional.
            addressed += await cluster.list(kind, namespace)
    namespaces: list[Object] = []
    with suppress(Forbidden):
        namespaces = await cluster.list(kinds.NAMESPACE)
    return Tenant.of(namespace, addressed, namespaces, await read_group_namespaces(cluster, namespace))


async def _read_times(cluster: Cluster, plan: Plan, attempt: Attempt, is_overtaken: bool) -> FixTimes:
    written_at = attempt.finished_at or attempt.started_at
    settled_at = written_at + timedelta(seconds=plan.verification.settle_seconds)
    try:
        situations = [
            await read_situation(cluster, step.target, with_callers=False)
            for step in plan.steps
            if step.changes_pod_template
        ]
    except NotFound:
        return FixTimes(written_at, settled_at, None)
    if is_overtaken:
        return FixTimes(written_at, settled_at, None)
    delivered_at = estimate_delivery(attempt, situations, settled_at)
    effective_at = (
        estimate_rollout(situations, written_at) if situations else estimate_delivery(attempt, (), written_at)
    )
    rolled_out_at = effective_at if len(situations) == len(plan.steps) else None
    return FixTimes(written_at, settled_at, delivered_at, rolled_out_at, effective_at)
