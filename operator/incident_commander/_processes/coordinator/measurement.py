"""One verification poll: workload health, the measured symptom, alert state and the plan's PromQL checks."""

import math
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime, timedelta

from incident_commander._core.ports import ChangeHistory, Clock, Cluster, Metrics, Object
from incident_commander._facts.collect.gatherer import poll_target
from incident_commander._facts.collect.runway import read_runway
from incident_commander._facts.collect.service import read_state
from incident_commander._facts.forecasting.runway import Runway
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.owners import find, list_pods
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.metrics.service.pods import MEASURED_KINDS
from incident_commander._facts.metrics.symptoms.recovery import Course, is_improving
from incident_commander._facts.metrics.symptoms.symptom import Symptom
from incident_commander._facts.promql import queries
from incident_commander._facts.promql.lookback import measure_alert_lookback, measure_lookback
from incident_commander._facts.text.phrases import format_count
from incident_commander._facts.workloads.config_state import has_started_since
from incident_commander._facts.workloads.dependants import WORKLOAD_KINDS
from incident_commander._facts.workloads.health import WorkloadHealth, assess_workload_health
from incident_commander._facts.workloads.health.course import RolloutProgress, assess_rollout_progress
from incident_commander._facts.workloads.health.crashing import (
    MAX_RECORDING_DELAY,
    describe_blocked_rollout,
    describe_persistent_failures,
)
from incident_commander._facts.workloads.health.resizing import unfinished_resize
from incident_commander._fixes.actions.authorship import find_reverting_manager
from incident_commander._fixes.actions.delegated.progress import Progress, read_progress
from incident_commander._fixes.actions.send import fetch_object
from incident_commander._fixes.actions.write import is_done, is_undone, written_address
from incident_commander._fixes.planning.deployments import list_reverted_workloads
from incident_commander._fixes.planning.prevention import is_preventive
from incident_commander._fixes.planning.preventive_revert import is_preventive_revert
from incident_commander._fixes.verification.bystanders import BYSTANDERS_HEALTHY, check_bystanders
from incident_commander._fixes.verification.cause import is_cause_check_requested
from incident_commander._fixes.verification.delivery import (
    describe_untested_readers,
    is_awaiting_first_pod,
    is_fix_untested,
    list_untested_readers,
)
from incident_commander._fixes.verification.growth_stopped import check_growth_stopped
from incident_commander._fixes.verification.new_outage import find_relapse, has_lasting_outage
from incident_commander._fixes.verification.observation import (
    CHANGE_IN_PLACE,
    WORKLOAD_HEALTHY,
    Observation,
    check_promql,
)
from incident_commander._fixes.verification.outage.signals import Signal, read_checks
from incident_commander._fixes.verification.reverted import check_reverted
from incident_commander._fixes.verification.runway import check_runway
from incident_commander._fixes.verification.service.jobs import has_completed_run, is_earlier_job_failure
from incident_commander._fixes.verification.service.queues import is_catching_up, require_consumption
from incident_commander._fixes.verification.service.served import USERS_SERVED, add_new_outage, check_residual_errors
from incident_commander._fixes.verification.symptom import is_measurement_due
from incident_commander._processes.coordinator.alerts import check_alerts_resolved, check_successor_alerts
from incident_commander._processes.coordinator.fix_proposals.siblings import confirm_served
from incident_commander._processes.coordinator.phases.recovery import may_heal
from incident_commander._processes.coordinator.symptom_check import list_workloads, observe_service, observe_symptoms
from incident_commander._processes.coordinator.verification.credit import Effects, find_owners
from incident_commander._processes.coordinator.verification.handover import Handover, find_handover
from incident_commander._processes.coordinator.verification.queues import (
    check_worker_failure,
    list_diagnosed_queues,
    read_queues,
)
from incident_commander._processes.coordinator.verification.timeline import get_write_time, read_surroundings
from incident_commander._reporting.formatting.plans import describe_manual_undo
from incident_commander._reporting.formatting.writes import get_written_object
from incident_commander._reporting.history.attempts import find_overtaken_step, is_revert
from incident_commander.api import kinds
from incident_commander.api.gitops import Delivery, PullRequestState
from incident_commander.api.incident import (
    Alert,
    AlertStatus,
    Attempt,
    Check,
    CheckResult,
    Incident,
    StepOutcome,
    StepRecord,
)
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import PromQLCheck, Verb, VerificationPlan
from incident_commander.errors import ClusterError, MetricsUnavailable, Refusal

_TREND_LOOKBACK, _TREND_STEP_SECONDS = timedelta(minutes=2), 15
_RECENT_EXIT = timedelta(minutes=2)
_EDIT_DELAY = timedelta(seconds=30)
"""How long an edit that overwrote the fix, and that starts no rollout, gets to make the target healthy."""
_PERSISTENT_VERBS = frozenset({Verb.PATCH, Verb.CREATE, Verb.DELETE, Verb.DELEGATE})
"""Verbs whose effect can be checked later."""


async def observe(
    cluster: Cluster,
    metrics: Metrics | None,
    clock: Clock,
    incident: Incident,
    plan: VerificationPlan,
    target: TargetRef | None,
    since: datetime | None,
    attempt: Attempt | None = None,
    history: ChangeHistory | None = None,
) -> Observation:
    """Run the plan's checks and confirm that ``attempt`` is still applied. A failed read is Inconclusive.

    Alert and PromQL checks cannot decide the window that began at ``since`` before it ends. Until then, they run only
    as evidence of recovery.
    """
    observation = await _check_change_in_place(cluster, attempt, history) if attempt is not None else Observation(())
    window = timedelta(seconds=plan.window_seconds)
    handover = await find_handover(cluster, history, attempt) if attempt is not None else None
    target = handover.successor if handover and str(target) == str(handover.abandoned) else target
    if plan.workload_healthy and target is not None:
        namespace = incident.metadata.namespace or ""
        evidence = await poll_target(cluster, clock, target, target.namespace or namespace)
        observation = _add_health_check(observation, target, evidence.objects, since, window, clock.now())
        is_stalled = observation.progress in (RolloutProgress.FAILING, RolloutProgress.WAITING)
        if since is not None and is_stalled and observation.result(WORKLOAD_HEALTHY) is CheckResult.FAIL:
            kind = kinds.find_kind_by_name(target.kind) if target.kind in MEASURED_KINDS else None
            workload = find(evidence.objects, kind, target.namespace, target.name) if kind else None
            members = list_pods(workload, evidence.objects) if workload else []
            has_edit_failed = clock.now() - (observation.edited_at or clock.now()) >= _EDIT_DELAY
            has_edit_failed &= observation.progress is RolloutProgress.FAILING
            if has_edit_failed or has_lasting_outage(incident.spec.alerts, members, since, clock.now()):
                observation = replace(observation, failed_permanently=True)
            observation = replace(observation, relapsed_at=find_relapse(members, since, clock.now()))
        if attempt is not None and is_stalled and is_fix_untested(attempt, plan, target, evidence.objects):
            observation = replace(observation, progress=RolloutProgress.UNTESTED, failed_permanently=False)
    if (
        attempt is not None
        and since is not None
        and (bystanders := await _observe_bystanders(cluster, incident, attempt, since, clock.now()))
    ):
        failed = observation.failed_permanently or bystanders.result is CheckResult.FAIL
        observation = replace(observation, checks=(*observation.checks, bystanders), failed_permanently=failed)
    alerts = incident.spec.alerts
    is_concluding = observation.failed_permanently or is_cause_check_requested(incident.status.verification)
    is_due = since is not None and (is_concluding or is_measurement_due(plan, clock.now() - since))
    if attempt is not None and is_due:
        observation, alerts = await _add_measurements(
            cluster, metrics, history, clock, incident, attempt, handover, observation
        )
    if since is None or clock.now() >= since + window:
        ready_at = incident.status.verification.well_since if incident.status.verification else None
        checks = [*observation.checks, *await _run_metric_checks(metrics, clock, plan, target, since, alerts, ready_at)]
        checks += await check_worker_failure(cluster, metrics, incident, clock.now()) if attempt is None else []
        checks += await check_successor_alerts(metrics, incident, clock.now()) if may_heal(incident) else []
        if attempt is not None and incident.status.plan is not None and is_preventive(incident, incident.status.plan):
            runway = await read_runway(cluster, metrics, clock, incident)
            checks.insert(0, _check_prevention(incident, runway, attempt))
        observation = replace(observation, checks=tuple(checks), alert_lookback=measure_alert_lookback(alerts))
        observation = replace(observation, untested_readers=await _observe_readers(cluster, incident, attempt, since))
    elif not observation.failed_permanently:
        if not observation.is_complete:
            return observation
        return replace(
            observation, previews=tuple(await _run_metric_checks(metrics, clock, plan, target, since, alerts))
        )
    if attempt is not None and attempt.before is not None and observation.failing:
        state = await read_state(cluster, attempt.before.workload, clock.now(), attempt.started_at)
        observation = replace(observation, state=state)
    return observation


def _check_prevention(incident: Incident, runway: Runway | None, attempt: Attempt) -> Check:
    if is_preventive_revert(incident.status.plan):
        return check_growth_stopped(incident.status.forecast, runway)
    return check_runway(incident.status.forecast, runway, get_write_time(attempt, incident.status.verification))


async def _add_measurements(
    cluster: Cluster,
    metrics: Metrics | None,
    history: ChangeHistory | None,
    clock: Clock,
    incident: Incident,
    attempt: Attempt,
    handover: Handover | None,
    observation: Observation,
) -> tuple[Observation, list[Alert]]:
    """Add the checks of the service and the symptom. Also return the alerts that their series do not outdate."""
    alerts, plan, record, now = incident.spec.alerts, incident.status.plan, incident.status.verification, clock.now()
    is_overtaken, service, surroundings = bool(observation.changed_since), Observation(()), None
    effects = Effects()
    symptoms: list[Symptom] = []
    written_at = get_write_time(attempt, record)
    health = next((check for check in observation.checks if check.name == WORKLOAD_HEALTHY), None)
    if has_completed_run(health):
        alerts = [alert for alert in alerts if not is_earlier_job_failure(alert, written_at)]
    started_at = (record and record.started_at) or attempt.started_at
    is_final = plan is not None and (now - started_at).total_seconds() >= plan.verification.window_seconds
    queues = [] if observation.scaled_to_zero else await read_queues(cluster, metrics, incident, now, is_final=is_final)
    if not (is_overtaken or observation.scaled_to_zero or CHANGE_IN_PLACE in observation.failing):
        if plan and record and (workloads := list_workloads(incident, plan, attempt)):
            surroundings = await read_surroundings(cluster, history, clock, workloads[0], plan, attempt, record)
        service, effects = await observe_service(
            cluster,
            metrics,
            incident,
            attempt,
            health,
            surroundings,
            handover,
            now,
            is_catching_up=is_catching_up(queues),
        )
    checks = service.checks
    has_failed = observation.failed_permanently or service.failed_permanently or Signal.HARM in read_checks(checks)
    symptom = None
    if plan is not None and plan.verification.alert_resolved:
        symptom, failure, symptoms = await observe_symptoms(
            cluster, metrics, incident, attempt, now, is_overtaken=is_overtaken, queues=queues
        )
        observation = replace(observation, new_failure=failure)
        if failure and failure.is_outage and WORKLOAD_HEALTHY in observation.failing:
            checks = add_new_outage(checks, failure.message)
    # Counted requests replace the alerts' series if those have lost their traffic to a new backend or to a lull.
    if effects.has_lost_demand or (handover and Signal.REQUESTS_BETTER in read_checks(checks)):
        alerts = [alert for alert in alerts if alert.status is AlertStatus.FIRING]
        symptom = None if symptom and symptom.check.reason == Course.UNKNOWN else symptom
    if not observation.scaled_to_zero:
        symptom = require_consumption(symptom, queues, list_diagnosed_queues(incident), written_at)
    if symptom:
        checks, has_failed = (symptom.check, *checks), has_failed or symptom.is_decisive
        outdated = {alert.name for alert in alerts if alert.fingerprint in symptom.outdated_alerts}
        alerts = [alert for alert in alerts if alert.name not in outdated]
    if surroundings:
        observation = replace(observation, owners=find_owners(surroundings, incident, attempt, effects, symptoms, now))
    served = next((check for check in checks if check.name == USERS_SERVED), None)
    is_passing = not (observation.failing or Observation(checks).failing)
    if served and is_passing:
        unconnected = surroundings.timeline.list_unconnected() if surroundings else []
        confirmed = await confirm_served(cluster, metrics, incident, attempt, served, now, unconnected)
        checks = tuple(confirmed if check is served else check for check in checks)
    elif is_passing and service.service and (doubt := check_residual_errors(service.service)):
        checks = (*checks, doubt)
    measured = replace(observation, service_before=service.service_before, service=service.service, is_complete=True)
    has_outlasted = service.has_outage_outlasted_fix or bool(symptom and symptom.has_outlasted_fix)
    measured = replace(measured, has_outage_outlasted_fix=has_outlasted)
    return replace(measured, checks=(*checks, *observation.checks), failed_permanently=has_failed), alerts


async def observe_undo(cluster: Cluster, incident: Incident, now: datetime) -> Observation | None:
    """Read the workload's state once the last attempt is undone, if it recorded one to compare with."""
    for attempt in incident.status.execution.attempts[-1:]:
        if attempt.outcome is StepOutcome.UNDONE and attempt.before is not None:
            return Observation((), state=await read_state(cluster, attempt.before.workload, now, attempt.finished_at))
    return None


async def _run_metric_checks(
    metrics: Metrics | None,
    clock: Clock,
    plan: VerificationPlan,
    target: TargetRef | None,
    since: datetime | None,
    alerts: Sequence[Alert],
    ready_at: datetime | None = None,
) -> list[Check]:
    """Check the alerts and the plan's queries. ``ready_at`` is when the pods became healthy with the fix."""
    checks: list[Check] = []
    if plan.alert_resolved and alerts:
        checks.append(await check_alerts_resolved(metrics, alerts, target, clock.now()))
    for check in plan.promql:
        try:
            if metrics is None:
                raise MetricsUnavailable("no Prometheus is configured")
            series = await metrics.query(queries.expression(check.name, check.query), clock.now())
            result = check_promql(check, [s.points[-1][1] for s in series if s.points])
            if result.result is CheckResult.FAIL and since and clock.now() - since < measure_lookback(check.query):
                result = check_promql(check, None, f"{result.message}, but the query's range begins before the fix")
            is_final = since and clock.now() >= since + timedelta(seconds=plan.window_seconds)
            if (
                result.result is CheckResult.FAIL
                and since
                and is_final
                and await _is_improving(metrics, check, since, ready_at or since, clock.now())
            ):
                result = result.model_copy(
                    update={"reason": Course.BETTER.value, "message": f"{result.message}, but improving"}
                )
            checks.append(result)
        except MetricsUnavailable as error:
            checks.append(check_promql(check, None, str(error)))
    return checks


async def _is_improving(
    metrics: Metrics, check: PromQLCheck, since: datetime, ready_at: datetime, now: datetime
) -> bool:
    """Return True if a series of a failed check is closer to passing than it would be without the fix."""
    query, fixed_at = queries.expression(check.name, check.query), since.timestamp()
    for series in await metrics.query_range(query, since - _TREND_LOOKBACK, now, _TREND_STEP_SECONDS):
        points = [(at, value) for at, value in series.points if math.isfinite(value)]
        before = [point for point in points if point[0] <= fixed_at]
        if before and check_promql(check, [before[-1][1]]).result is CheckResult.FAIL:
            after, sign = points[len(before) :], 1 if before[-1][1] >= float(check.threshold) else -1
            # The fix may take a while to show, so the second half of the window counts, or its part with ready pods.
            half, is_backlog = after[len(after) // 2 :], not measure_lookback(check.query)
            periods = (half, [point for point in half if point[0] >= ready_at.timestamp() - _TREND_STEP_SECONDS])
            if any(is_improving(before, period, sign, is_backlog=is_backlog) for period in periods):
                return True
    return False


async def _observe_readers(
    cluster: Cluster, incident: Incident, attempt: Attempt | None, since: datetime | None
) -> str:
    """Describe the workloads that have not started with a proposed fix's ConfigMap data, if any."""
    plan = incident.status.plan
    steps = [step for step in plan.steps if step.target.kind == "ConfigMap"] if plan and plan.is_proposed_fix else []
    if not steps or attempt is None or since is None:
        return ""
    try:
        objects = {kind.resource: await cluster.list(kind, steps[0].target.namespace) for kind in WORKLOAD_KINDS}
    except ClusterError as error:
        return f"the ConfigMap's readers could not be listed: {error}"
    is_synced = attempt.delivery is Delivery.PULL_REQUEST
    written_at = since - MAX_RECORDING_DELAY if is_synced else attempt.started_at.replace(microsecond=0)
    return describe_untested_readers([r for step in steps for r in list_untested_readers(step, objects, written_at)])


async def _observe_bystanders(
    cluster: Cluster, incident: Incident, attempt: Attempt, since: datetime, now: datetime
) -> Check | None:
    """Check the plan's dependants and reverted workloads, other than the Incident's target. None if there are none."""
    plan, target = incident.status.plan, incident.spec.target_ref
    if plan is None or (radius := plan.blast_radius) is None:
        return None
    target_key = (target.namespace, target.short_ref) if target is not None else None
    bystanders = [entry for entry in radius.dependants or () if (entry.namespace, str(entry)) != target_key]
    reverted = [ref for ref in list_reverted_workloads(plan) if str(ref) != str(target)]
    if not (bystanders or reverted):
        return None
    objects: dict[str, list[Object]] = {}
    try:
        for namespace in sorted({*(e.namespace for e in bystanders), *(ref.namespace or "" for ref in reverted)}):
            for kind in (*WORKLOAD_KINDS, kinds.CONTROLLER_REVISION):
                objects.setdefault(kind.resource, []).extend(await cluster.list(kind, namespace))
    except ClusterError as error:
        message = f"dependants could not be read: {error}"
        return Check(name=BYSTANDERS_HEALTHY, result=CheckResult.INCONCLUSIVE, message=message[:1024])
    dependants = check_bystanders(
        bystanders,
        objects,
        since,
        now,
        omitted=radius.omitted_dependants or 0,
        intended_at=attempt.started_at,
        was_serving=attempt.before is not None and attempt.before.is_healthy,
    )
    if not reverted:
        return dependants
    # A pod that restarted before the last minutes may have failed only until its dependency had recovered.
    return check_reverted(reverted, objects, max(since, now - _RECENT_EXIT), dependants if bystanders else None)


def _add_health_check(
    observation: Observation,
    target: TargetRef,
    objects: Objects,
    since: datetime | None,
    window: timedelta,
    now: datetime,
) -> Observation:
    """Add the workload health check to an observation. A container exit fails the check for one window."""
    health = assess_workload_health(target, objects, since=since)
    kind = kinds.find_kind(target.api_version, target.kind)
    obj = find(objects, kind, target.namespace, target.name) if kind is not None else None
    if since is not None and obj is not None:
        if health.restarts and now - window > since:
            health = assess_workload_health(target, objects, since=now - window)
        blocked = describe_blocked_rollout(obj, objects, since, now)
        if crashes := blocked or describe_persistent_failures(obj, objects, since, now):
            health = replace(health, healthy=False, failed=True, message=crashes)
        trend = RolloutProgress.BLOCKED if blocked else assess_rollout_progress(health, obj, objects, since, now)
        started = any(
            pods.is_ready(pod) and has_started_since(pod, since - MAX_RECORDING_DELAY)
            for pod in list_pods(obj, objects)
        )
        observation = replace(
            observation,
            progress=trend,
            has_new_ready_pod=started,
            is_starting=is_awaiting_first_pod(list_pods(obj, objects)),
        )
    return replace(
        observation,
        checks=(*observation.checks, health_check(health)),
        failed_permanently=observation.failed_permanently or health.failed,
        scaled_to_zero=bool(health.healthy) and fields.integer(obj or {}, "spec", "replicas") == 0,
    )


async def _check_change_in_place(
    cluster: Cluster, attempt: Attempt, history: ChangeHistory | None = None
) -> Observation:
    """Check that the attempt's changes took effect and that no other client has reverted or overwritten them."""
    if (overtaken := find_overtaken_step(attempt)) is not None:
        message = f"another client changed {overtaken.target} during the revert"
        return replace(_build_change_observation(CheckResult.INCONCLUSIVE, message), changed_since=message)
    written = [s for s in attempt.steps if s.verb in _PERSISTENT_VERBS and s.outcome is StepOutcome.APPLIED]
    written = [step for step in written if not step.is_trigger]
    # Deleting a finished Job does not revert its work.
    results = [
        await (_check_delegated(cluster, history, s) if s.delegation else _check_step_in_place(cluster, attempt, s))
        for s in written
        if not s.job
    ]
    problems = [result for result in results if result is not None]
    if not problems:
        message = f"{format_count(len(written), 'change')} still in place"
        return _build_change_observation(CheckResult.PASS, message) if written else Observation(())
    # A fix forward applies the deployment's other edits again. That reverts no fix if it leaves no step in place.
    overwritten = [problem for problem in problems if problem.changed_since]
    observation = overwritten[0] if overwritten and len(problems) == len(results) else problems[0]
    if len(problems) == len(results) and all(problem.is_reverted for problem in problems):
        observation = replace(observation, failed_permanently=True)
    # Undoing what remains of a revert would apply the suspected change again.
    if observation.changed_since and not attempt.is_in_git and not all(map(is_revert, written)):
        with suppress(ClusterError, Refusal):
            live = [(step, await fetch_object(cluster, written_address(step))) for step in written]
            observation = replace(observation, manual_undo=describe_manual_undo(live))
    return observation


async def _check_step_in_place(cluster: Cluster, attempt: Attempt, step: StepRecord) -> Observation | None:
    """Return the check of a step that is not known to be in place, otherwise None."""
    is_merged = attempt.pull_request is not None and attempt.pull_request.state is PullRequestState.MERGED
    try:
        current = await fetch_object(cluster, written_address(step))
        applied = is_done(step, current)
        if (attempt.delivery is Delivery.PULL_REQUEST or is_merged) and step.verb is Verb.PATCH:
            applied = is_undone(step, current) is None  # Git decides the exact values, and reviewers may amend them.
    except (ClusterError, Refusal) as error:
        return _build_change_observation(CheckResult.INCONCLUSIVE, f"{step.target} could not be read: {error}")
    if not applied:
        patched = current if step.verb is Verb.PATCH else None
        writer = find_reverting_manager(step, patched) if patched else None
        if attempt.pause and attempt.pause.revision:  # Even one that has the fault again is no failure of the fix.
            message = f"git revision {attempt.pause.revision[:7]} changed {step.target} after {step.action}"
        elif patched is None or is_undone(step, patched) is not None:
            return _build_revert_observation(f"{writer or 'another client'} reverted {step.action} on {step.target}")
        else:
            message = f"{writer or 'another client'} changed {step.target} after {step.action}"
        starts_rollout = any(operation.path.startswith("/spec/template") for operation in step.operations)
        return replace(
            _build_change_observation(CheckResult.INCONCLUSIVE, message),
            changed_since=message,
            edited_at=fields.parse_moment(writer.time) if writer and not starts_rollout else None,
        )
    if step.subresource == "resize" and current is not None and (resize := unfinished_resize(current)) is not None:
        message = f"{step.target} was not resized: {resize.message}"
        return _build_change_observation(CheckResult.FAIL, message, resize.refused)
    return None


async def _check_delegated(cluster: Cluster, history: ChangeHistory | None, step: StepRecord) -> Observation | None:
    """Return the check of an approver's write that is not known to be in place, otherwise None."""
    written = get_written_object(step)
    try:
        progress = await read_progress(cluster, history, step)
    except ClusterError as error:
        return _build_change_observation(CheckResult.INCONCLUSIVE, f"{written} could not be read: {error}")
    changed = f"another client changed {written} after {step.action}"
    problems = {
        Progress.IN_EFFECT: _build_revert_observation(f"another client reverted {step.action} on {written}"),
        Progress.OVERWRITTEN: replace(
            _build_change_observation(CheckResult.INCONCLUSIVE, changed), changed_since=changed
        ),
        Progress.UNKNOWN: _build_change_observation(
            CheckResult.INCONCLUSIVE, f"the change journals do not show the current state of {written}"
        ),
    }
    return problems.get(progress)


def _build_change_observation(result: CheckResult, message: str, permanent: bool = False) -> Observation:
    return Observation((Check(name=CHANGE_IN_PLACE, result=result, message=message[:1024]),), permanent)


def _build_revert_observation(message: str) -> Observation:
    return replace(_build_change_observation(CheckResult.FAIL, message), is_reverted=True)


def health_check(health: WorkloadHealth) -> Check:
    """Convert a workload's health to the WorkloadHealthy check."""
    result = {True: CheckResult.PASS, False: CheckResult.FAIL, None: CheckResult.INCONCLUSIVE}[health.healthy]
    return Check(name=WORKLOAD_HEALTHY, result=result, reason=health.reason, message=health.message[:1024])
