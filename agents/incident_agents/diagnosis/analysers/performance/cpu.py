"""The kernel throttles a container at its CPU limit."""

from __future__ import annotations

from collections.abc import Iterator
from decimal import Decimal
from math import ceil

from incident_agents.diagnosis.absence import all_read
from incident_agents.diagnosis.analysers.performance.go_threads import too_many
from incident_agents.diagnosis.analysers.performance.suspects import slow_and_throttled, slow_ones
from incident_agents.diagnosis.analysers.running.limit_origins import at_setter, origin
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_workload
from incident_agents.diagnosis.metrics.containers import of_containers
from incident_agents.diagnosis.metrics.measures import Measure
from incident_agents.diagnosis.metrics.movements import movements
from incident_agents.diagnosis.symptoms.failure_rate import called_in_vain
from incident_agents.diagnosis.topology.calls import above, calls
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.quantity import format_cpu
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.series import Points, changes, inline, latest
from incident_commander.ports import Object

QUESTION = Question(
    topic="CPU",
    causes={Cause.CPU_THROTTLED},
    needs=Needs(measures=(Measure.THROTTLING,)),
)

_RECENT_POINTS = 8
_NOTABLE = 0.25
"""As the CPUThrottlingHigh alert of the Kubernetes mixin."""
_MOSTLY = 0.75
_NEAR = 0.7
"""Of its limit: a container that is held back now and then uses less on average."""
_SURE = 92
_LIMIT = ("resources", "limits", "cpu")


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for the container that is throttled most: of the target, or of somebody slow whom it calls.

    Without a target, and below one that suffers, of what is slow, what a rollout has given less CPU, and what uses all
    of the little that it has: many a small helper is throttled now and then all its life.
    """
    measured = of_containers(case, "container_cpu_throttled_ratio")
    if measured is None:
        return
    everywhere = case.evidence.target is None
    # Nobody waits for a batch job: it may well use all that it is given.
    serving = (w for w in case.workloads if w.kind not in ("Job", "CronJob"))
    beside = {fields.name(p): p for w in serving if everywhere or w.ref in called_in_vain(case) for p in w.living}
    own = {fields.name(p): p for p in case.target_pods}
    late = slow_and_throttled(movements(case))
    awaited = {ref for ref in late if everywhere or above(calls(case), ref) & (case.target_refs | case.near_refs)}
    slow = {fields.name(p): p for ref in sorted(awaited & case.by_ref.keys()) for p in case.by_ref[ref].living}
    by_name = slow | beside | own
    with_less = {fields.name(p) for p in _with_less(case)}
    worst: tuple[float, Object, str, Points] | None = None
    for series in measured.series:
        pod = by_name.get(series.labels.get("pod", ""))
        ratio = latest(series.points, case.now.timestamp(), _RECENT_POINTS)
        if pod is None or ratio is None or len(series.points) < 3:
            continue
        starves = ratio >= _MOSTLY and _is_near(case, pod, series.labels.get("container", ""))
        if not starves and fields.name(pod) not in with_less | slow.keys() | own.keys():
            continue
        if ratio >= _NOTABLE and (worst is None or ratio > worst[0]):
            worst = ratio, pod, series.labels.get("container", ""), series.points
    if worst is None:
        return
    ratio, pod, name, points = worst
    workload, container = case.workload_of(pod), pods.container(pod, name)
    limit = fields.quantity(container.spec, *_LIMIT) if container is not None else None
    if workload is None or container is None or not limit:
        return
    usage = _usage(case, fields.name(pod), name)
    near = _is_near(case, pod, name)
    hinted = workload.ref in late or any(
        word in a.name.lower() for a in case.alerts for word in ("throttl", "cpu", "latency")
    )
    before = _limit_before(workload, name)
    confidence = (62 if ratio >= 0.5 else 42) + (12 if near else 0) + (8 if hinted else 0) + (5 if ratio >= 0.75 else 0)
    confidence = min(_SURE, confidence + (8 if before is not None and before > limit else 0))
    was = f"was {format_cpu(before)}" if before and before.is_finite() else "it did not have"
    lowered = f", which {was} before the last rollout" if before and before > limit else ""
    set_by = origin(case, workload, pod, container, "cpu") if not lowered else None
    lowered = f", {set_by.words}" if set_by is not None else lowered
    again = set_by is not None and set_by.autoscaler is not None
    change = changes(points)
    since = f", {change.words()}" if change is not None and change.up else ""
    drawn = inline(points, at=change.at if change is not None else None)
    evidence = [citing.of_metric(measured.query, f"{ratio:.2f} of periods throttled ({name}){since} {drawn}")]
    used = of_containers(case, "container_cpu_usage")
    if used is not None and usage is not None:
        evidence.append(citing.of_metric(used.query, f"{usage:.3f} cores ({name})"))
    evidence.append(citing.of_object(pod, f"{container.spec_path}.resources.limits.cpu"))
    evidence += set_by.cited if set_by is not None else ()
    remedy, threads = set_by.remedy if set_by is not None else "", too_many(case, pod, container, limit)
    if threads is not None:
        evidence.append(threads.cited)
        remedy = remedy or ("" if lowered else threads.remedy)
    finding = of_workload(
        Cause.CPU_THROTTLED,
        workload,
        [pod],
        name,
        confidence=confidence,
        summary=f"container {name} is throttled in {ratio:.0%} of its periods at its CPU limit of {format_cpu(limit)}"
        f"{lowered}{threads.words if threads is not None else ''}",
        evidence=evidence,
        facts={
            "cpuLimit": format_cpu(limit),
            "suggestedCPULimit": format_cpu(limit * _factor(ratio)) if not again else "",
            "throttledRatio": f"{ratio:.2f}",
            "remedy": remedy,
            **_more_replicas(case, workload, name, _factor(ratio)),
        },
        about=above(calls(case), workload.ref) & slow_ones(movements(case)).keys() if workload.ref in late else (),
    )
    yield at_setter(finding, set_by)


def _is_near(case: Case, pod: Object, name: str) -> bool:
    """Whether a container uses about all the CPU that it may."""
    container = pods.container(pod, name)
    limit = fields.quantity(container.spec, *_LIMIT) if container is not None else None
    usage = _usage(case, fields.name(pod), name) if limit else None
    return limit is not None and usage is not None and usage >= _NEAR * float(limit)


def _with_less(case: Case) -> list[Object]:
    """Pods of which a container got a lower limit with the newest revision, not long ago."""
    return [
        pod
        for workload in case.workloads
        if workload.recent_rollout
        for pod in workload.living
        if workload.only_newest([pod])
        and any(
            (before := _limit_before(workload, fields.text(spec, "name"))) is not None
            and before > (fields.quantity(spec, *_LIMIT) or before)
            for spec in fields.items(pod, "spec", "containers")
        )
    ]


def _limit_before(workload: Workload, container: str) -> Decimal | None:
    """What the revision before the newest one allowed, where the newest came not long ago. No limit is infinite."""
    before = workload.previous_container(container) if workload.recent_rollout else {}
    return fields.quantity(before, *_LIMIT) or Decimal("Infinity") if before else None


def _more_replicas(case: Case, workload: Workload, container: str, factor: Decimal) -> dict[str, str]:
    """How many would share the load as a higher limit would carry it.

    Only of a Deployment that nothing else scales, all of whose replicas are ready and throttled: where one is not, load
    is not shared, and another replica would not take any. Not where a release has cut the limit, and not of one that
    is never to run beside itself (``Recreate``).
    """
    measured = of_containers(case, "container_cpu_throttled_ratio")
    desired = fields.integer(workload.object, "spec", "replicas")
    if measured is None or workload.kind != "Deployment" or not desired or len(workload.pods) != desired:
        return {}
    cut = workload.recent_release and "resources" in workload.changed(container)
    if cut or fields.text(workload.object, "spec", "strategy", "type") == "Recreate":
        return {}
    if not all_read(case.evidence, kinds.HORIZONTAL_POD_AUTOSCALER) or case.topology.autoscalers(workload.object):
        return {}
    ratios = {
        series.labels.get("pod"): latest(series.points, case.now.timestamp(), _RECENT_POINTS)
        for series in measured.series
        if series.labels.get("container") == container
    }
    if any(not pods.ready(pod) or (ratios.get(fields.name(pod)) or 0) < _NOTABLE for pod in workload.pods):
        return {}
    return {"replicas": str(desired), "suggestedReplicas": str(ceil(desired * factor))}


def _factor(ratio: float) -> Decimal:
    """How much more to allow. The more periods are cut short, the less the use tells of what is wanted."""
    if ratio > 0.8:
        return Decimal(3)
    return Decimal(2) if ratio > 0.5 else Decimal("1.5")


def _usage(case: Case, pod: str, container: str) -> float | None:
    measured = of_containers(case, "container_cpu_usage")
    for series in measured.series if measured is not None else ():
        if (series.labels.get("pod"), series.labels.get("container")) == (pod, container):
            return latest(series.points, case.now.timestamp(), _RECENT_POINTS)
    return None
