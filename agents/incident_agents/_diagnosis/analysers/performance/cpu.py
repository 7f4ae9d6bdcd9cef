"""The kernel throttles a container at its CPU limit."""

from collections.abc import Iterator
from decimal import Decimal
from math import ceil

from incident_agents._diagnosis.absence import is_fully_listed
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.metrics.containers import read_container_metric
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.metrics.movements import list_metric_changes
from incident_agents._diagnosis.metrics.slow_workloads import find_slow_throttled_workloads, find_slow_workloads
from incident_agents._diagnosis.reasons.limit_origins import attribute_to_autoscaler, find_limit_origin
from incident_agents._diagnosis.symptoms.failure_rate import find_failure_path
from incident_agents._diagnosis.topology.calls import build_call_graph, transitive_callers
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.metrics.series import Points, detect_change, get_recent_median, inline
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.quantity import format_cpu

QUESTION = Question(
    topic="CPU",
    causes={Cause.CPU_THROTTLED},
    needs=Needs(measures=(Measure.THROTTLING,)),
)

_RECENT_POINTS = 8
_MIN_THROTTLED_RATIO = 0.25
"""The threshold of the Kubernetes mixin's CPUThrottlingHigh alert."""
_SEVERE_THROTTLED_RATIO = 0.75
_NEAR_LIMIT_RATIO = 0.7
"""Usage as a fraction of the limit. A container that is only throttled in bursts averages less."""
_CPU_LIMIT_PATH = ("resources", "limits", "cpu")


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for the most throttled container of the target or of a slow dependency.

    Other workloads are considered only if there is no target or calls to them fail. They must be slow, have had their
    limit lowered by a rollout, or be using all of it, because occasional throttling is normal for small sidecars.
    """
    throttling = read_container_metric(case, "container_cpu_throttled_ratio")
    if throttling is None:
        return
    untargeted = case.evidence.target is None
    # Batch jobs are not latency-sensitive and are expected to use their whole limit.
    serving = (w for w in case.workloads if w.kind not in ("Job", "CronJob"))
    other_pods = {
        fields.name(p): p for w in serving if untargeted or w.ref in find_failure_path(case) for p in w.active_pods
    }
    target_pods = {fields.name(p): p for p in case.target_pods}
    slow_refs = find_slow_throttled_workloads(list_metric_changes(case))
    slow_dependencies = {
        ref
        for ref in slow_refs
        if untargeted or transitive_callers(build_call_graph(case), ref) & (case.target_refs | case.near_refs)
    }
    slow_pods = {
        fields.name(p): p
        for ref in sorted(slow_dependencies & case.by_ref.keys())
        for p in case.by_ref[ref].active_pods
    }
    by_name = slow_pods | other_pods | target_pods
    lowered_pods = {fields.name(p) for p in _find_pods_with_lowered_limit(case)}
    worst: tuple[float, Object, str, Points] | None = None
    for series in throttling.series:
        pod = by_name.get(series.labels.get("pod", ""))
        ratio = get_recent_median(series.points, case.now.timestamp(), _RECENT_POINTS)
        if pod is None or ratio is None or len(series.points) < 3:
            continue
        starved = ratio >= _SEVERE_THROTTLED_RATIO and _is_near_limit(case, pod, series.labels.get("container", ""))
        if not starved and fields.name(pod) not in lowered_pods | slow_pods.keys() | target_pods.keys():
            continue
        if ratio >= _MIN_THROTTLED_RATIO and (worst is None or ratio > worst[0]):
            worst = ratio, pod, series.labels.get("container", ""), series.points
    if worst is None:
        return
    ratio, pod, name, points = worst
    workload, container = case.workload_of(pod), pods.container(pod, name)
    limit = fields.quantity(container.spec, *_CPU_LIMIT_PATH) if container is not None else None
    if workload is None or container is None or not limit:
        return
    usage = _recent_cpu_usage(case, fields.name(pod), name)
    near = _is_near_limit(case, pod, name)
    hinted = workload.ref in slow_refs or any(
        word in a.name.lower() for a in case.alerts for word in ("throttl", "cpu", "latency")
    )
    previous_limit = _previous_limit(workload, name)
    was_lowered = previous_limit is not None and previous_limit > limit
    # Bursty but healthy workloads are throttled too, so the ratio alone shows no harm.
    may_be_bursts = ratio < 0.5
    confidence = estimate(
        Basis.INTERPRETED,
        near,
        hinted,
        ratio >= 0.75,
        timing=was_lowered,
        alternatives=int(may_be_bursts),
        gaps=1 + may_be_bursts,
    )
    previous_text = (
        f"was {format_cpu(previous_limit)}" if previous_limit and previous_limit.is_finite() else "was not set"
    )
    limit_note = f", which {previous_text} before the last rollout" if previous_limit and previous_limit > limit else ""
    set_by = find_limit_origin(case, workload, pod, container, "cpu") if not limit_note else None
    limit_note = f", {set_by.description}" if set_by is not None else limit_note
    autoscaled = set_by is not None and set_by.autoscaler is not None
    change = detect_change(points)
    since = f", {change.describe()}" if change is not None and change.increased else ""
    sparkline = inline(points, at=change.at if change is not None else None)
    evidence = [citing.cite_metric(throttling.query, f"throttled {ratio:.0%} of the time ({name}){since} {sparkline}")]
    usage_metric = read_container_metric(case, "container_cpu_usage")
    if usage_metric is not None and usage is not None:
        evidence.append(citing.cite_metric(usage_metric.query, f"{usage:.3f} cores ({name})"))
    evidence.append(citing.cite_object(pod, f"{container.spec_path}.resources.limits.cpu"))
    evidence += set_by.citations if set_by is not None else ()
    remedy = set_by.remedy if set_by is not None else ""
    finding = build_workload_finding(
        Cause.CPU_THROTTLED,
        workload,
        [pod],
        name,
        confidence=confidence,
        summary=f"container {name} is throttled {ratio:.0%} of the time at its CPU limit of {format_cpu(limit)}"
        f"{limit_note}",
        evidence=evidence,
        facts={
            "cpuLimit": format_cpu(limit),
            "suggestedCPULimit": format_cpu(limit * _increase_factor(ratio)) if not autoscaled else "",
            "throttledRatio": f"{ratio:.2f}",
            "remedy": remedy,
            **_suggest_replicas(case, workload, name, _increase_factor(ratio)),
        },
        affected=transitive_callers(build_call_graph(case), workload.ref)
        & find_slow_workloads(list_metric_changes(case)).keys()
        if workload.ref in slow_refs
        else (),
    )
    yield attribute_to_autoscaler(finding, set_by)


def _is_near_limit(case: Case, pod: Object, name: str) -> bool:
    """Return True if the container's CPU usage is close to its limit."""
    container = pods.container(pod, name)
    limit = fields.quantity(container.spec, *_CPU_LIMIT_PATH) if container is not None else None
    usage = _recent_cpu_usage(case, fields.name(pod), name) if limit else None
    return limit is not None and usage is not None and usage >= _NEAR_LIMIT_RATIO * float(limit)


def _find_pods_with_lowered_limit(case: Case) -> list[Object]:
    """Return the pods in which a recent rollout lowered a container's CPU limit."""
    return [
        pod
        for workload in case.workloads
        if workload.recent_rollout
        for pod in workload.active_pods
        if workload.only_newest([pod])
        and any(
            (before := _previous_limit(workload, fields.text(spec, "name"))) is not None
            and before > (fields.quantity(spec, *_CPU_LIMIT_PATH) or before)
            for spec in fields.items(pod, "spec", "containers")
        )
    ]


def _previous_limit(workload: Workload, container: str) -> Decimal | None:
    """Return the CPU limit before a recent rollout (infinity if unset), or None without such a rollout."""
    before = workload.previous_container(container) if workload.recent_rollout else {}
    return fields.quantity(before, *_CPU_LIMIT_PATH) or Decimal("Infinity") if before else None


def _suggest_replicas(case: Case, workload: Workload, container: str, factor: Decimal) -> dict[str, str]:
    """Return facts suggesting a replica count that adds as much capacity as the higher limit would.

    This requires a Deployment without an autoscaler whose replicas are all ready and throttled. Otherwise load is not
    balanced and a new replica would not help. It does not apply if a release lowered the limit, or with the
    ``Recreate`` strategy, which implies that instances must not run concurrently.
    """
    throttling = read_container_metric(case, "container_cpu_throttled_ratio")
    desired = fields.integer(workload.object, "spec", "replicas")
    if throttling is None or workload.kind != "Deployment" or not desired or len(workload.pods) != desired:
        return {}
    limit_changed = workload.recent_release and "resources" in workload.changed(container)
    if limit_changed or fields.text(workload.object, "spec", "strategy", "type") == "Recreate":
        return {}
    if not is_fully_listed(case.evidence, kinds.HORIZONTAL_POD_AUTOSCALER) or case.topology.autoscalers(
        workload.object
    ):
        return {}
    ratios = {
        series.labels.get("pod"): get_recent_median(series.points, case.now.timestamp(), _RECENT_POINTS)
        for series in throttling.series
        if series.labels.get("container") == container
    }
    if any(
        not pods.is_ready(pod) or (ratios.get(fields.name(pod)) or 0) < _MIN_THROTTLED_RATIO for pod in workload.pods
    ):
        return {}
    return {"replicas": str(desired), "suggestedReplicas": str(ceil(desired * factor))}


def _increase_factor(ratio: float) -> Decimal:
    """Return the factor to raise the limit by. The heavier the throttling, the more usage understates demand."""
    if ratio > 0.8:
        return Decimal(3)
    return Decimal(2) if ratio > 0.5 else Decimal("1.5")


def _recent_cpu_usage(case: Case, pod: str, container: str) -> float | None:
    measured = read_container_metric(case, "container_cpu_usage")
    for series in measured.series if measured is not None else ():
        if (series.labels.get("pod"), series.labels.get("container")) == (pod, container):
            return get_recent_median(series.points, case.now.timestamp(), _RECENT_POINTS)
    return None
