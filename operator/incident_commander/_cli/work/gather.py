"""Access to Prometheus, Alertmanager and trace stores for CLI commands."""

import os
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace
from typing import Any
from urllib.parse import urlsplit

import typer

from incident_commander._adapters.prometheus.alertmanager import active_alerts
from incident_commander._facts.intake.alert_list import read_alerts
from incident_commander.api.incident import Alert
from incident_commander.errors import Unavailable
lazy from incident_agents._investigation.scope import Sources
lazy from incident_commander._adapters.prometheus.metrics import PrometheusMetrics
lazy from incident_commander._adapters.traces import build_traces
lazy from incident_commander._core.ports import Cluster, Traces
lazy from incident_commander._core.ports.log_store import LogStore
lazy from incident_commander._processes.runtime.log_store import load_log_store
lazy from incident_commander.settings import PREFIX, Settings


@dataclass(frozen=True, slots=True)
class Addresses:
    """The optional Prometheus, Alertmanager and trace store URLs."""

    prometheus: str | None = None
    alertmanager: str | None = None
    jaeger: str | None = None
    tempo: str | None = None

    @classmethod
    def from_options(
        cls,
        context: typer.Context,
        prometheus: str | None,
        alertmanager: str | None,
        jaeger: str | None = None,
        tempo: str | None = None,
    ) -> Addresses:
        """Validate the URL options. Raises ``BadParameter`` naming the option or environment variable."""
        validate_url(context, "prometheus_url", prometheus)
        validate_url(context, "alertmanager_url", alertmanager)
        validate_url(context, "jaeger_url", jaeger)
        validate_url(context, "tempo_url", tempo)
        if jaeger and tempo:
            raise typer.BadParameter("only one trace store can be used", param_hint="--jaeger-url and --tempo-url")
        return cls(prometheus, alertmanager, jaeger, tempo)

    def describe_sources(self) -> str:
        """List the data sources for a progress message."""
        others = [name for name, url in (("Prometheus", self.prometheus), ("Alertmanager", self.alertmanager)) if url]
        return " and ".join(["the API server", *others])


def validate_url(context: typer.Context, name: str, url: str | None) -> None:
    """Raise ``BadParameter`` if the option ``name`` is set to anything but an HTTP(S) URL."""
    if url and not _is_http_url(url):
        source = context.get_parameter_source(name)
        of_environment = source is not None and source.name == "ENVIRONMENT"
        hint = f"INCIDENT_COMMANDER_{name.upper()}" if of_environment else f"--{name.replace('_', '-')}"
        raise typer.BadParameter(f"{url!r} is not a valid URL; expected for example http://host:9090", param_hint=hint)


def _is_http_url(url: str) -> bool:
    try:
        parts = urlsplit(url)
        return parts.scheme in ("http", "https") and bool(parts.hostname) and parts.port != 0
    except ValueError:
        return False


@asynccontextmanager
async def open_traces(addresses: Addresses) -> AsyncIterator[Traces | None]:
    """Yield a trace store client, or None if no URL is set."""
    settings = Settings.from_environment(os.environ if addresses.jaeger or addresses.tempo else {})
    traces = build_traces(replace(settings, jaeger_url=addresses.jaeger, tempo_url=addresses.tempo))
    try:
        yield traces
    finally:
        if traces is not None:
            await traces.close()


@asynccontextmanager
async def open_prometheus(addresses: Addresses) -> AsyncIterator[PrometheusMetrics | None]:
    """Yield a Prometheus client, or None if no URL is set."""
    url = addresses.prometheus
    metrics = PrometheusMetrics.of(Settings.from_environment(os.environ), url) if url else None
    try:
        yield metrics
    finally:
        if metrics is not None:
            await metrics.close()


@asynccontextmanager
async def open_sources(cluster: Cluster, addresses: Addresses, operator_namespace: str) -> AsyncIterator[Sources]:
    """Yield the cluster with the configured metrics, log and trace stores."""
    async with open_prometheus(addresses) as metrics, open_traces(addresses) as traces:
        yield Sources(cluster, metrics, find_log_store(), operator_namespace, traces)


def find_log_store() -> LogStore | None:
    """Return the log store that the environment names, if any."""
    return load_log_store(Settings.from_environment(os.environ))


@dataclass(frozen=True, slots=True)
class ActiveAlerts:
    """Active alerts, raw (``response``) and parsed. ``response`` is None if they were not fetched."""

    response: list[dict[str, Any]] | None
    alerts: tuple[Alert, ...]
    gaps: tuple[str, ...] = ()


async def fetch_alerts(addresses: Addresses, *namespaces: str) -> ActiveAlerts:
    """Fetch the active alerts that are in these namespaces or have none. Failures are returned as gaps."""
    if not addresses.alertmanager:
        return ActiveAlerts(None, (), ("alerts: no Alertmanager is configured",))
    try:
        alerts = await active_alerts(addresses.alertmanager, os.environ.get(f"{PREFIX}PROMETHEUS_SIGV4_REGION"))
    except Unavailable as error:
        return ActiveAlerts(None, (), (f"alerts: {error}",))
    relevant = [alert for alert in alerts if _get_namespace(alert) in (None, *namespaces)]
    return ActiveAlerts(relevant, tuple(read_alerts(relevant)))


def _get_namespace(alert: Mapping[str, Any]) -> str | None:
    labels = alert.get("labels")
    namespace = labels.get("namespace") if isinstance(labels, dict) else None
    return namespace if isinstance(namespace, str) else None
