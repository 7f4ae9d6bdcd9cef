"""Read usage series from Prometheus or from a file."""

import os
import re
from collections.abc import Sequence
from contextlib import closing
from dataclasses import dataclass, field
from pathlib import Path

from incident_commander._adapters.prometheus.access import PrometheusAccess
from incident_commander._adapters.prometheus.bulk import BulkPrometheus, parse_matrix
from incident_commander._cli.forecast.table import parse_table
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.progress import show_progress
from incident_commander._cli.work.session import create_console
from incident_commander._facts.forecasting.catalogue import Resource
from incident_commander._facts.forecasting.usage import LabelledPoints, Usage, join_limits
from incident_commander._facts.forecasting.workloads import belongs_to_containers, build_restarts_resource
from incident_commander._facts.text.decoding import decode_output, decode_text
from incident_commander.errors import MetricsUnavailable, QueryRefused
from incident_commander.settings import Settings

_STEPS_SECONDS = (15, 30, 60, 120, 300, 900, 3600, 10800)
"""Each divides a day, so that earlier days line up."""
_MAX_POINTS = 4032
_RECENT_SECONDS = 3600
_MAX_TIMESTAMP = 1e11
_MAX_CSV_MIB = 32
_JSON_START = re.compile(r"\s*(?:\{|\[\s*[][{])")


@dataclass(slots=True)
class Dataset:
    """The series to forecast. ``recent`` repeats their last hour at a finer step; ``absent`` resources have none."""

    scope: str
    now: float
    series: list[Usage] = field(default_factory=list)
    recent: list[Usage] = field(default_factory=list)
    absent: list[str] = field(default_factory=list)
    restarts: list[Usage] = field(default_factory=list)
    """The restart counters of the containers that have series."""


def read_file(path: Path, limit: float | str) -> Dataset:
    """Read a saved range query response or a CSV export. Its latest sample is taken as the present."""
    try:
        series = join_limits(Resource("file", "", limit), _parse_file(path.read_bytes()), ())
        if any(abs(usage.points[:, 0]).max() > _MAX_TIMESTAMP for usage in series):
            raise ValueError("timestamps must be Unix seconds")
    except UnicodeError as error:
        advice = 'pass uncompressed CSV or JSON in UTF-8; in Excel, save as "CSV UTF-8"'
        raise CommandError(f"read {path}", str(error), advice, ExitCode.USAGE) from error
    except (OSError, ValueError) as error:
        advice = "pass CSV with a time column, or an uncompressed JSON response of Prometheus's /api/v1/query_range"
        raise CommandError(f"read {path}", str(error), advice, ExitCode.USAGE) from error
    return Dataset(str(path), max((float(usage.points[-1, 0]) for usage in series), default=0), series)


def _parse_file(content: bytes) -> Sequence[LabelledPoints]:
    if _JSON_START.match(decode_output(content[:1024])):
        return parse_matrix(content)
    if len(content) > _MAX_CSV_MIB * 2**20:
        raise ValueError(f"CSV is limited to {_MAX_CSV_MIB} MiB; export fewer series or use a longer step")
    return parse_table(decode_text(content))


def read_prometheus(
    url: str | None,
    resources: list[Resource],
    namespace: str | None,
    *,
    now: int,
    history_seconds: int,
    timeout_seconds: int,
    with_recent: bool,
) -> Dataset:
    """Query each resource. Any failure raises ``CommandError``, because a partial list would look healthy."""
    if not url:
        advice = "pass --prometheus-url, for example http://localhost:9090 after `kubectl port-forward`"
        raise CommandError("forecast", "no Prometheus URL is set", advice, ExitCode.USAGE)
    settings = Settings.from_environment(os.environ)
    labels = settings.cluster_labels if settings.prometheus_shared else None
    client = BulkPrometheus(url, PrometheusAccess.of(settings), labels=labels, timeout_seconds=timeout_seconds)
    dataset = Dataset(f"namespace {namespace}" if namespace else "the cluster", now)
    with closing(client), show_progress(create_console(stderr=True), "querying Prometheus"):
        for resource in resources:
            seconds = _RECENT_SECONDS if resource.deadline else history_seconds
            series = _query_resource(client, resource, namespace, now, seconds)
            dataset.series += series
            if not series:
                dataset.absent.append(resource.name)
            elif with_recent and _choose_step(seconds) > _choose_step(_RECENT_SECONDS):
                dataset.recent += _query_resource(client, resource, namespace, now, _RECENT_SECONDS)
            if series and with_recent and belongs_to_containers(resource):
                counters = build_restarts_resource(resource)
                for period in (seconds, _RECENT_SECONDS):
                    dataset.restarts += _query_resource(client, counters, namespace, now, period)
    return dataset


def _choose_step(seconds: int) -> int:
    """Choose a range query step that covers ``seconds`` of history within the point limit."""
    return next(step for step in _STEPS_SECONDS if seconds <= step * _MAX_POINTS)


def _query_resource(
    client: BulkPrometheus, resource: Resource, namespace: str | None, now: int, seconds: int
) -> list[Usage]:
    step = _choose_step(seconds)
    start = now - seconds // step * step
    operation = f"read the {resource.name} series from Prometheus"
    try:
        usages = client.query_range(resource.build_usage_query(namespace), start, now, step)
        limit_query = resource.build_limit_query(namespace)
        limits = client.query_range(limit_query, start, now, step) if usages and limit_query else []
    except QueryRefused as error:
        raise CommandError(operation, str(error), "correct the PromQL in --query or --limit", ExitCode.USAGE) from error
    except MetricsUnavailable as error:
        advice = "check --prometheus-url; if Prometheus is slow, raise --timeout or narrow --history or --resource"
        raise CommandError(operation, str(error), advice, ExitCode.CLUSTER) from error
    return join_limits(resource, usages, limits)
