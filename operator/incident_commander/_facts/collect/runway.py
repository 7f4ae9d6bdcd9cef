"""Measure the time left for the series of a predicted Incident. Each component queries Prometheus itself."""

import json
from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import datetime, timedelta

from incident_commander._core.ports import Clock, Cluster, Metrics, Object
from incident_commander._facts.collect.gatherer import poll_target
from incident_commander._facts.forecasting.catalogue import Resource, find_resource, load_catalogue
from incident_commander._facts.forecasting.result import Reason
from incident_commander._facts.forecasting.runway import RESIZE_COOLDOWN_SECONDS, Runway, SeriesRunway
from incident_commander._facts.forecasting.workloads import belongs_to_containers, build_pattern, narrow_to_workloads
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.mounts import get_sources
from incident_commander._facts.kube.owners import find, list_pods
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.kube.pod_limits import find_pod_limit
from incident_commander._facts.promql.selectors import inject_label_matchers
from incident_commander._facts.workloads.health import assess_workload_health
from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.api.prediction import PredictedSeries
from incident_commander.errors import MetricsUnavailable
lazy from incident_commander._facts.forecasting.comparison import compare_with_workload, needs_comparison
lazy from incident_commander._facts.forecasting.usage import apply_limit, forecast_resource
lazy from incident_commander._facts.promql.workload_history import (
    LAST_DAYS,
    LAST_HOUR,
    query_usages,
    read_workload_history,
)

_HISTORY_HORIZONS = 12
_MIN_HISTORY_STEP_SECONDS, _MAX_HISTORY_STEP_SECONDS = 60, 1400
_HORIZON_MARGIN = 1.5
"""Confirms a warning that the sender raised right at the horizon, from slightly different samples."""


async def read_runway(
    cluster: Cluster, metrics: Metrics | None, clock: Clock, incident: Incident, operator_namespace: str | None = None
) -> Runway | None:
    """Forecast the series in ``spec.prediction``, or return None if the Incident has none.

    Series without a namespace, such as node disks, are visible only to Incidents in ``operator_namespace``.
    The custom queries of any other Incident read only its own namespace.
    """
    spec, target, now = incident.spec.prediction, incident.spec.target_ref, clock.now()
    if spec is None:
        return None
    resource = _resolve_resource(spec)
    runway = Runway(spec.resource, now, max(spec.horizon_seconds, resource.min_horizon_seconds if resource else 0))
    if resource is None:
        known = ", ".join(entry.name for entry in load_catalogue())
        return replace(runway, gap=f"spec.prediction.resource must be one of {known}")
    if metrics is None:
        return replace(runway, gap="no Prometheus is configured")
    namespace = (target.namespace if target else None) or incident.metadata.namespace or ""
    selector = {key: [value] for key, value in spec.labels.items() if spec.usage or key in resource.labels}
    names: list[str] = []
    members: list[Object] = []
    if target is not None:
        evidence = await poll_target(cluster, clock, target, namespace)
        names, capacity = _inspect_target(incident, resource, evidence.objects)
        healthy = assess_workload_health(target, evidence.objects).healthy
        runway = replace(runway, healthy=healthy, measures_target=bool(names), claim_bytes=capacity)
        members = [pod for pod in evidence.list_objects(kinds.POD) if fields.name(pod) in names]
        if names and resource.name == "served-certificate":
            runway = replace(runway, renewed=await _is_certificate_renewed(metrics, members, runway))
        if resource.kind == "Pod" and not names:
            return replace(runway, gap=f"{target.short_ref} has no running pods")
    if names:
        selector[resource.labels[0]] = names
    if spec.usage is None:
        selector["namespace"] = [namespace, ""] if namespace == operator_namespace and not names else [namespace]
    try:
        if spec.usage is not None and incident.metadata.namespace != operator_namespace:
            resource = _confine_queries(resource, incident.metadata.namespace or namespace)
        series = await _forecast_series(metrics, resource, selector, runway, members)
    except MetricsUnavailable as error:
        return replace(runway, gap=f"Prometheus could not be queried: {error}")
    missing = sorted(set(names) - {entry.name.partition("/")[0] for entry in series})
    gap = (
        f"Prometheus has no recent samples of {', '.join(missing[:3]) or 'the series'}" if missing or not series else ""
    )
    return replace(runway, series=mark_oom_kills(series, members, now), unit=resource.unit, gap=gap)


def mark_oom_kills(
    series: Sequence[SeriesRunway], members: Sequence[Object], now: datetime
) -> tuple[SeriesRunway, ...]:
    """Set ``oom_killed`` from the pods' statuses.

    A limit can be raised in place, so only kills within the period that ``resized`` covers are considered.
    """
    since = now - timedelta(seconds=RESIZE_COOLDOWN_SECONDS)
    limits = {entry.name: entry.limit for entry in series if not entry.resized}
    kills = {
        (container.name, limit)
        for pod in members
        for container in pods.containers(pod)
        if fields.text(container.status, "lastState", "terminated", "reason") == "OOMKilled"
        and (fields.moment(container.status, "lastState", "terminated", "finishedAt") or since) > since
        and (limit := limits.get(f"{fields.name(pod)}/{container.name}"))
    }
    return tuple(replace(entry, oom_killed=(entry.name.partition("/")[2], entry.limit) in kills) for entry in series)


async def _is_certificate_renewed(metrics: Metrics, members: Sequence[Object], runway: Runway) -> bool:
    """Return True if the pods read exactly one cert-manager Secret, and its certificate is far from expiry.

    Voters cannot read Secrets or Certificates, so the Secret must have its Certificate's name.
    """
    secrets = sorted({name for pod in members for kind, name in get_sources(pod) if kind == kinds.SECRET})
    selector = {"namespace": [fields.namespace(members[0])], "name": secrets}
    resource = next(entry for entry in load_catalogue() if entry.name == "certificate")
    try:
        issued = await _forecast_series(metrics, resource, selector, runway)
    except MetricsUnavailable:
        return False
    return len(issued) == 1 and replace(runway, series=issued).has_passed


def _resolve_resource(spec: PredictedSeries) -> Resource | None:
    if spec.usage is None:
        return find_resource(spec.resource)
    try:
        return Resource(spec.resource, spec.usage, float(spec.limit or ""))
    except ValueError:
        return Resource(spec.resource, spec.usage, spec.limit, deadline=spec.limit is None)


def _inspect_target(incident: Incident, resource: Resource, objects: Objects) -> tuple[list[str], float]:
    """Return the object names that tie a series to the target, and the target's storage capacity.

    The names replace the sender's label, so that one object's growth cannot justify a change to another.
    """
    target = incident.spec.target_ref
    kind = kinds.find_kind(target.api_version, target.kind) if target else None
    obj = find(objects, kind, target.namespace, target.name) if target and kind and kind.namespaced else None
    if target is None or obj is None:
        return [], 0.0
    if resource.kind == target.kind:
        return [target.name], float(fields.quantity(obj, "status", "capacity", "storage") or 0)
    members = list_pods(obj, objects) if resource.kind == "Pod" else []
    live = (
        pod for pod in members if not pods.is_finished(pod) and not fields.text(pod, "metadata", "deletionTimestamp")
    )
    return sorted(map(fields.name, live)), 0.0


def _narrow_queries(resource: Resource, selector: Mapping[str, Sequence[str]]) -> Resource:
    """Restrict the catalogue's queries to the namespace and objects."""
    keys = [key for key in ("namespace", resource.labels[0]) if key in selector]
    return resource.narrow(",".join(f"{key}=~{json.dumps(build_pattern(selector[key]))}" for key in keys))


def _confine_queries(resource: Resource, namespace: str) -> Resource:
    """Restrict every selector of a user's queries to the namespace. Raises ``QueryRefused``."""

    def confine(promql: str) -> str:
        # Expand $scope first: inside a string, its quotes would change the expression after it was confined.
        return inject_label_matchers(
            promql.replace("$scope", f"namespace={json.dumps(namespace)}"), {"namespace": namespace}
        )

    limit = confine(resource.limit) if isinstance(resource.limit, str) else resource.limit
    return replace(resource, usage=confine(resource.usage), limit=limit)


async def _forecast_series(
    metrics: Metrics,
    resource: Resource,
    selector: Mapping[str, Sequence[str]],
    runway: Runway,
    members: Sequence[Object] = (),
) -> tuple[SeriesRunway, ...]:
    """Forecast the selected series. A built-in resource's queries are narrowed to them, or to their whole workload.

    ``members`` are the target's pods.
    """
    now, horizon = runway.at.timestamp(), runway.horizon_seconds
    by_name = {fields.name(pod): pod for pod in members}
    narrowed, min_step = _narrow_queries(resource, selector) if resource.labels else resource, _MIN_HISTORY_STEP_SECONDS
    if reads_workload := bool(members) and belongs_to_containers(resource):
        labels = ({"namespace": fields.namespace(pod), "pod": name} for name, pod in by_name.items())
        narrowed, min_step = narrow_to_workloads(resource, labels), LAST_DAYS.step_seconds
    step = min(max(int(horizon * _HISTORY_HORIZONS / LAST_DAYS.steps), min_step), _MAX_HISTORY_STEP_SECONDS)
    coarse = await query_usages(metrics, narrowed, now, LAST_DAYS._replace(step_seconds=step))
    recents = await query_usages(metrics, narrowed, now, LAST_HOUR)
    histories, known = {usage.name: usage for usage in coarse}, [*coarse, *recents] if reads_workload else []
    recents = [u for u in recents if all(u.labels.get(key, "") in values for key, values in selector.items())]
    horizon, series, workloads = horizon * _HORIZON_MARGIN, [], None
    if resource.limit_option:
        specs = ((u, by_name.get(u.labels.get("pod", ""), {})) for u in recents)
        recents = [apply_limit(u, find_pod_limit(resource, pod, u.labels.get("container", ""))) for u, pod in specs]
    for recent in recents:
        history = recent if resource.deadline else histories.get(recent.name, recent)
        limits = history.limits[history.points[:, 0] >= now - RESIZE_COOLDOWN_SECONDS]
        history = replace(history, limits=recent.limits[-1:].repeat(len(history.limits)))
        prediction = forecast_resource(history, now=now, horizon_seconds=horizon, recent=recent)
        if belongs_to_containers(resource) and needs_comparison(prediction):
            selected = [usage.labels for usage in recents]
            workloads = workloads or await read_workload_history(metrics, resource, selected, now, known)
            prediction = compare_with_workload(prediction, history, recent, workloads, now=now, horizon_seconds=horizon)
        if prediction.reason not in (Reason.STALE, Reason.NO_LIMIT):
            lowest = float(min(history.points[:, 1].min(), recent.points[:, 1].min()))
            resized = bool((limits < 0.99 * (recent.limit or 0)).any())
            name = recent.name if resource.labels else "/".join(values[0] for values in selector.values())
            samples = tuple(recent.points[:, 1].tolist())
            entry = SeriesRunway(name, prediction, recent.current, recent.limit, lowest, resized, samples)
            lifetimes = workloads.list_lifetimes(recent, recent.limit) if workloads and recent.limit else ()
            series.append(replace(entry, is_collected=resource.collected, labels=recent.labels, lifetimes=lifetimes))
    return tuple(series)
