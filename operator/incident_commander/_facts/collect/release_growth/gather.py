"""Read what a comparison of two releases needs beyond the forecast's own history."""

from collections.abc import Sequence
from datetime import UTC, datetime

from incident_commander._core.ports import Clock, Cluster, Metrics
from incident_commander._facts.collect.gatherer import poll_target
from incident_commander._facts.collect.release_growth import ReleaseGrowth
from incident_commander._facts.collect.release_growth.curves import build_curve
from incident_commander._facts.collect.release_growth.lifetimes import Releases, add_samples, split_by_release
from incident_commander._facts.collect.release_growth.load import Period, compare_load
from incident_commander._facts.forecasting.catalogue import Resource, find_resource
from incident_commander._facts.forecasting.history import clean_points
from incident_commander._facts.forecasting.lifetimes import Lifetime
from incident_commander._facts.forecasting.result import Precedent, Status
from incident_commander._facts.forecasting.revision_growth import doubt_release, get_age
from incident_commander._facts.forecasting.runway import Runway, SeriesRunway
from incident_commander._facts.forecasting.workloads import identify_workload, narrow_to_workloads
from incident_commander._facts.workloads.revisions import RevisionHistory
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef
from incident_commander.api.revision_curves import RevisionComparison
from incident_commander.errors import MetricsUnavailable

_FINE_STEP_SECONDS, _FINE_SECONDS = 15, 3600
"""The forecast's history has this step for its last hour."""
_REFINED_AFTER_SECONDS = 1800


async def compare_with_previous(
    cluster: Cluster, metrics: Metrics, clock: Clock, target: TargetRef, runway: Runway, series: SeriesRunway
) -> ReleaseGrowth | None:
    """Compare the container at risk with the previous release. Return None if its revision is unknown."""
    evidence = await poll_target(cluster, clock, target, target.namespace or "")
    kind = kinds.find_kind(target.api_version, target.kind)
    workload = evidence.find(kind, target.namespace, target.name) if kind else None
    history = RevisionHistory(workload or {}, evidence.objects)
    resource = find_resource(runway.resource)
    if resource is None or not history.releases or not series.limit:
        return None
    now, pod = runway.at.timestamp(), series.labels.get("pod", "")
    lifetimes = series.lifetimes
    if split_by_release(lifetimes, history).previous and history.released_at:
        lifetimes = await _refine(metrics, resource, series, history.released_at.timestamp(), now)
    releases = split_by_release(lifetimes, history)
    own = [lifetime for lifetime in releases.new if lifetime.pod == pod]
    if not own:
        return None
    current, number = own[-1], history.releases[0].number
    subject = max([current, *(each for each in own if each.has_grown_to_death)], key=get_age)
    curves = [build_curve(current, number, series.limit, now)]
    curves += [] if subject is current else [build_curve(subject, number, series.limit, now)]
    is_suspected, message, previous = False, "", history.releases[1].number if history.releases[1:] else 0
    if releases.previous:
        until = max(get_age(subject), get_age(current) + series.exhausted_at - now, 1.0)
        curves.append(
            build_curve(max(releases.previous, key=get_age), previous, series.limit, now, previous_until=until)
        )
        doubt = doubt_release(subject, *releases, is_stepped=resource.collected)
        doubt = doubt or _doubt_urgency(runway, series)
        is_suspected, finding = (False, doubt) if doubt else await _judge_load(metrics, target, subject, releases)
        message = (
            f"revision {number} grows and revision {previous} did not; {finding}"
            if is_suspected
            else f"revision {number} is not suspected: {finding}"
        )
    level = series.prediction.level if series.prediction.precedent is Precedent.CRASHED else None
    comparison = RevisionComparison(
        curves=curves,
        exhaustion_permille=round(1000 * min(max(level or series.limit, series.current) / series.limit, 1)),
        is_release_suspected=is_suspected,
        message=message[:256],
    )
    return ReleaseGrowth(comparison, _estimate_restart_gain(series, current) if resource.restart else None, previous)


def _doubt_urgency(runway: Runway, series: SeriesRunway) -> str:
    if series.prediction.status is not Status.WARNING:
        return "the forecast is not a warning"
    return "" if runway.healthy else "the target is not healthy"


async def _judge_load(metrics: Metrics, target: TargetRef, subject: Lifetime, releases: Releases) -> tuple[bool, str]:
    """Return whether the load was similar while one revision was flat and the other grew, and the evidence."""
    longest = max(releases.previous, key=get_age)
    before = Period(longest.end - min(get_age(longest), get_age(subject)) / 2, longest.end, releases.previous)
    after = Period(subject.end - get_age(subject) / 2, subject.end, releases.new)
    try:
        return await compare_load(metrics, target, before, after)
    except MetricsUnavailable:
        return False, "the load could not be queried"


async def _refine(
    metrics: Metrics, resource: Resource, series: SeriesRunway, released_at: float, now: float
) -> Sequence[Lifetime]:
    """Add fine samples from around an older release. A short-lived revision has too few coarse ones."""
    if now - released_at < _REFINED_AFTER_SECONDS:
        return series.lifetimes
    query = narrow_to_workloads(resource, [series.labels]).build_usage_query(None)
    span = (released_at - _FINE_SECONDS, min(now, released_at + _FINE_SECONDS))
    start, end = (datetime.fromtimestamp(at - at % _FINE_STEP_SECONDS, UTC) for at in span)
    try:
        results = await metrics.query_range(query, start, end, _FINE_STEP_SECONDS)
    except MetricsUnavailable:
        return series.lifetimes
    workload = identify_workload(resource, series.labels)
    own = (result for result in results if identify_workload(resource, result.labels) == workload)
    return add_samples(series.lifetimes, {result.labels.get("pod", ""): clean_points(result.points) for result in own})


def _estimate_restart_gain(series: SeriesRunway, current: Lifetime) -> int | None:
    """Return the time until a new container is back at the present usage: its age, or less if it grew late."""
    growth = series.prediction.growth_per_second
    if not growth or growth < 0:
        return None
    return round(min(get_age(current), (series.current - float(current.points[:, 1].min())) / growth)) or None
