"""Whether Prometheus can show that a workload's Secrets are unchanged, which every automatic write needs."""

from collections.abc import Sequence
from datetime import datetime
from functools import partial

from incident_commander._cli.checks.facts import Unread
from incident_commander._cli.checks.inputs import read
from incident_commander._cli.checks.prometheus import PrometheusReader
from incident_commander._core.ports import Query, Series
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import get_sources
from incident_commander._facts.metrics.secret_versions import SECRET_VERSION_METRIC, list_changed_secrets
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.planning.approval.secret_edits import format_secrets
from incident_commander.api import kinds
from incident_commander.errors import MetricsUnavailable

_ASKS = "so a fix that starts pods will ask"


class CachedMetrics:
    """The instant queries of ``Metrics``. ``failure`` tells a failed query from one without data."""

    def __init__(self, prometheus: PrometheusReader) -> None:
        self._prometheus = prometheus
        self.failure: Unread | None = None
        self._results: dict[tuple[str, datetime], list[Series]] = {}

    async def query(self, query: Query, at: datetime) -> list[Series]:
        """Run an instant query. Raises ``MetricsUnavailable``, as does every query after a failed one."""
        if (key := (query.promql, at)) not in self._results:
            if self.failure:
                raise MetricsUnavailable(self.failure.message)
            result = await read(partial(self._prometheus.read_series, *key))
            if isinstance(result, Unread):
                self.failure = result
                raise MetricsUnavailable(result.message)
            self._results[key] = result
        return self._results[key]

    async def query_range(self, query: Query, start: datetime, end: datetime, step_seconds: int) -> list[Series]:
        """Raise ``MetricsUnavailable``, because the preview reads no ranges."""
        raise MetricsUnavailable(f"{query.name} needs a range query")


def list_untracked_secrets(situation: Situation) -> list[str]:
    """Return the Secrets that the workload reads, except those that the change journals show to be older."""
    since, edits = _get_last_rollout(situation), situation.secret_edits
    names = (name for kind, name in get_sources(situation.target) if kind == kinds.SECRET)
    return sorted(name for name in names if not (since and name in edits and edits[name] <= since))


async def explain_secret_gap(metrics: CachedMetrics, situation: Situation, names: Sequence[str], now: datetime) -> str:
    """Return why these Secrets keep fixes from being automatic, or an empty string."""
    namespace, since = fields.namespace(situation.target), _get_last_rollout(situation) or now
    if await list_changed_secrets(metrics, namespace, names, now, now, now) is None:
        return (
            f"it reads Secrets and Prometheus lacks {SECRET_VERSION_METRIC}, {_ASKS}; "
            "enable the collector secrets of kube-state-metrics, and do not drop that metric"
        )
    changed = await list_changed_secrets(metrics, namespace, names, since, now, now)
    if changed is None:
        return (
            f"it reads Secrets and the history of {SECRET_VERSION_METRIC} does not reach back to its last rollout, "
            f"{_ASKS} unless a pod has started since; restart it, or retain that metric for longer"
        )
    if changed:
        return f"{format_secrets(changed)} has changed since its last rollout, {_ASKS}; restart it to load the change"
    return ""


def _get_last_rollout(situation: Situation) -> datetime | None:
    return next((revision.since for revision in situation.revision_history.revisions), None)
