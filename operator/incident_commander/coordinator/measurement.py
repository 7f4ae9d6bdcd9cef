"""Measure once: workload health, the alert itself, and the plan's PromQL."""

from __future__ import annotations

from dataclasses import replace
from datetime import datetime, timedelta

from incident_commander.actions.authorship import changed_back_by, last_writer
from incident_commander.actions.send import look
from incident_commander.actions.write import is_done, is_undone, shows
from incident_commander.api import kinds
from incident_commander.api.incident import Attempt, Check, CheckResult, Incident, StepOutcome
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import Verb, VerificationPlan
from incident_commander.coordinator.alerts import alerts_over
from incident_commander.errors import ClusterError, MetricsUnavailable, Refusal
from incident_commander.evidence import fields, pods, queries
from incident_commander.evidence.config_state import has_started_since
from incident_commander.evidence.dependants import WORKLOAD_KINDS
from incident_commander.evidence.gatherer import gather
from incident_commander.evidence.health import WorkloadHealth, workload_health
from incident_commander.evidence.health.course import Course, course
from incident_commander.evidence.health.crashing import RECORDED, held_up, keeps_failing
from incident_commander.evidence.health.resizing import unfinished_resize
from incident_commander.evidence.owners import Objects, find, pods_of
from incident_commander.evidence.revisions import revisions
from incident_commander.evidence.scope import polling
from incident_commander.ports import Clock, Cluster, Metrics, Object
from incident_commander.verification.bystanders import BYSTANDERS_HEALTHY, check_bystanders
from incident_commander.verification.observation import (
    CHANGE_IN_PLACE,
    WORKLOAD_HEALTHY,
    Observation,
    promql_check,
)

_STANDS = frozenset({Verb.PATCH, Verb.CREATE, Verb.DELETE})
"""What a step of these verbs did stays to be seen."""


async def observe(
    cluster: Cluster,
    metrics: Metrics | None,
    clock: Clock,
    incident: Incident,
    plan: VerificationPlan,
    target: TargetRef | None,
    since: datetime | None,
    attempt: Attempt | None = None,
) -> Observation:
    """All checks that the plan asks for, and that ``attempt`` still stands; what cannot be read is Inconclusive.

    Before the window that began at ``since`` is over, only health: nothing else can decide anything by then.
    """
    seen = await _in_place(cluster, attempt) if attempt is not None else Observation(())
    window = timedelta(seconds=plan.window_seconds)
    if plan.workload_healthy and target is not None:
        namespace = incident.metadata.namespace or ""
        evidence = await gather(
            target,
            cluster=cluster,
            metrics=None,
            clock=clock,
            namespace=target.namespace or namespace,
            scope=polling(target),
        )
        seen = _with_health(seen, target, evidence.objects, since, window, clock.now())
    if (
        attempt is not None
        and since is not None
        and (bystanders := await _observe_bystanders(cluster, incident, since, clock.now()))
    ):
        failed = seen.failed_for_good or bystanders.result is CheckResult.FAIL
        seen = replace(seen, checks=(*seen.checks, bystanders), failed_for_good=failed)
    if since is not None and clock.now() < since + window:
        return seen
    checks = list(seen.checks)
    if plan.alert_resolved and incident.spec.alerts:
        checks.append(await alerts_over(metrics, incident.spec.alerts, target, clock.now()))
    for check in plan.promql:
        try:
            if metrics is None:
                raise MetricsUnavailable("no Prometheus is configured")
            series = await metrics.query(queries.expression(check.name, check.query), clock.now())
            checks.append(promql_check(check, [s.points[-1][1] for s in series if s.points]))
        except MetricsUnavailable as error:
            checks.append(promql_check(check, None, str(error)))
    return replace(seen, checks=tuple(checks))


async def _observe_bystanders(cluster: Cluster, incident: Incident, since: datetime, now: datetime) -> Check | None:
    """Check the plan's dependants other than the Incident's own target; return None if there are none."""
    plan, target = incident.status.plan, incident.spec.target_ref
    if plan is None or (radius := plan.blast_radius) is None:
        return None
    own = (target.namespace, target.short) if target is not None else None
    bystanders = [entry for entry in radius.dependants or () if (entry.namespace, str(entry)) != own]
    if not bystanders:
        return None
    objects: dict[str, list[Object]] = {}
    try:
        for namespace in sorted({entry.namespace for entry in bystanders}):
            for kind in (*WORKLOAD_KINDS, kinds.CONTROLLER_REVISION):
                objects.setdefault(kind.resource, []).extend(await cluster.list(kind, namespace))
    except ClusterError as error:
        message = f"dependants could not be read: {error}"
        return Check(name=BYSTANDERS_HEALTHY, result=CheckResult.INCONCLUSIVE, message=message[:1024])
    return check_bystanders(bystanders, objects, since, now, omitted=radius.omitted_dependants or 0)


def _with_health(
    seen: Observation, target: TargetRef, objects: Objects, since: datetime | None, window: timedelta, now: datetime
) -> Observation:
    """The end of a container counts against a workload for one window."""
    health = workload_health(target, objects, since=since)
    kind = kinds.kind_of(target.api_version, target.kind)
    obj = find(objects, kind, target.namespace, target.name) if kind is not None else None
    if since is not None and obj is not None:
        if health.restarts and now - window > since:
            health = workload_health(target, objects, since=now - window)
        blocked = held_up(obj, objects, since, now)
        if crashes := blocked or keeps_failing(obj, objects, since, now):
            health = replace(health, healthy=False, failed=True, message=crashes)
        heading = Course.BLOCKED if blocked else course(health, obj, objects, since, now)
        started = any(pods.ready(pod) and has_started_since(pod, since - RECORDED) for pod in pods_of(obj, objects))
        seen = replace(seen, course=heading, released_by=_released_by(obj, objects, since), has_new_ready_pod=started)
    return replace(
        seen,
        checks=(*seen.checks, health_check(health)),
        failed_for_good=seen.failed_for_good or health.failed,
        scaled_to_zero=bool(health.healthy) and fields.integer(obj or {}, "spec", "replicas") == 0,
    )


def _released_by(obj: Object, objects: Objects, since: datetime) -> str:
    """Both must be later: a manager's time is that of whatever it wrote last, and our own revision may come late."""
    _, writer = last_writer(obj, ["/spec/template"])
    written = fields.parse_moment(writer.time) if writer is not None else None
    made = next((fields.created(newest.source) for newest in revisions(obj, objects)), None)
    return str(writer) if written and made and since < written and since + RECORDED < made else ""


async def _in_place(cluster: Cluster, attempt: Attempt) -> Observation:
    """Whether what was written is still there (another controller may have reverted it) and has taken effect."""
    written = [s for s in attempt.steps if s.verb in _STANDS and s.outcome is StepOutcome.APPLIED]
    for step in written:
        try:
            found = await look(cluster, shows(step))
            stands = is_done(step, found)
        except (ClusterError, Refusal) as error:
            return _changed(CheckResult.INCONCLUSIVE, f"{step.target} could not be read: {error}")
        if not stands and step.verb is Verb.PATCH and found is not None and is_undone(step, found) is None:
            who = f"{changed_back_by(step, found) or 'somebody'} changed {step.target} after {step.action}"
            return replace(_changed(CheckResult.INCONCLUSIVE, who), changed_since=who)
        if not stands:
            return _changed(CheckResult.FAIL, f"somebody reverted {step.action} on {step.target}")
        if step.subresource == "resize" and found is not None and (left := unfinished_resize(found)) is not None:
            return _changed(CheckResult.FAIL, f"{step.target} was not resized: {left.message}", left.refused)
    return _changed(CheckResult.PASS, f"{len(written)} change(s) still in place") if written else Observation(())


def _changed(result: CheckResult, message: str, for_good: bool = False) -> Observation:
    return Observation((Check(name=CHANGE_IN_PLACE, result=result, message=message[:1024]),), for_good)


def health_check(health: WorkloadHealth) -> Check:
    """The health check of a workload."""
    result = {True: CheckResult.PASS, False: CheckResult.FAIL, None: CheckResult.INCONCLUSIVE}[health.healthy]
    return Check(
        name=WORKLOAD_HEALTHY, result=result, reason=health.reason, message=f"{health.reason}: {health.message}"[:1024]
    )
