"""Whether Secrets have changed, from kube-state-metrics. Its version counts every write, and shows no content."""

import asyncio
from collections.abc import Collection
from datetime import datetime, timedelta

from incident_commander._core.ports import Metrics, Query
from incident_commander.errors import MetricsUnavailable

SECRET_VERSION_METRIC = "kube_secret_metadata_resource_version"
SCRAPE_LAG = timedelta(minutes=1)
"""A Secret that was written just before a pod started reaches Prometheus within this time."""


async def list_changed_secrets(
    metrics: Metrics | None, namespace: str, names: Collection[str], since: datetime, until: datetime, now: datetime
) -> list[str] | None:
    """Return the Secrets that differ from when pods started at ``since``, or None if Prometheus cannot tell.

    ``until`` is when those pods' state ended. No write from then on counts as one that they loaded.
    """
    if metrics is None:
        return None
    then = max(since, min(since + SCRAPE_LAG, until))
    try:
        before, after = await asyncio.gather(*(_read_versions(metrics, namespace, names, at) for at in (then, now)))
    except MetricsUnavailable:
        return None
    return sorted(name for name in names if before.get(name) != after.get(name)) if before and after else None


async def _read_versions(metrics: Metrics, namespace: str, names: Collection[str], at: datetime) -> dict[str, float]:
    """Return the versions by name. The count has an empty name, and tells a missing Secret from a missing exporter."""
    selector, pattern = f'namespace="{namespace}"', "|".join(name.replace(".", "[.]") for name in sorted(names))
    promql = (
        f'max by (secret) ({SECRET_VERSION_METRIC}{{{selector},secret=~"{pattern}"}})'
        f" or count({SECRET_VERSION_METRIC}{{{selector}}})"
    )
    series = await metrics.query(Query("secret_versions", promql), at)
    return {one.labels.get("secret", ""): one.points[-1][1] for one in series}
