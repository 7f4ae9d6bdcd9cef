"""Doctor's options, and helpers for reading the operator's configuration."""

from collections.abc import Awaitable, Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from incident_commander._adapters.kubernetes.service_proxy import NO_SELECTOR
from incident_commander._adapters.prometheus.access import PrometheusAccess
from incident_commander._cli.checks.facts import Facts, Unread
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander.api import kinds
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.presets import Preset
from incident_commander.errors import ClusterError, IncidentCommanderError


@dataclass(frozen=True, slots=True)
class DoctorOptions:
    """The command-line options of ``doctor``."""

    namespace: str = OPERATOR_NAMESPACE
    gateway_url: str = ""
    prometheus_url: str | None = None
    alertmanager_url: str | None = None
    token: str | None = None
    access: PrometheusAccess | None = None
    """The caller's Prometheus credentials, if set in the environment."""
    image: str = ""
    values_file: Path | None = None
    workload_namespace: str | None = None
    """The namespace to preview; empty for none. With None, it may turn out to be ``namespace``."""
    environment_prometheus_url: str | None = None
    """Applies only before installation, so that it cannot hide a missing or wrong URL in the operator."""
    preset: Preset | None = None


async def read[Result](call: Callable[[], Awaitable[Result]]) -> Result | Unread:
    """Return the call's result, or ``Unread`` with the error."""
    try:
        return await call()
    except IncidentCommanderError as error:
        return Unread(str(error) or type(error).__name__, error.reason if isinstance(error, ClusterError) else "")


def advise_on_unreachable(failure: Unread, option: str, default: str) -> str:
    """Return the advice for an unreachable server. A Service without a selector supports no port-forward either."""
    if failure.reason != NO_SELECTOR:
        return default
    return (
        f"pods may still reach it. To check it from here, pass {option} http://HOST:PORT with the address from the "
        "Service's EndpointSlice or externalName"
    )


def find_env_value(deployments: Sequence[Object] | Unread, setting: str) -> str | None:
    """Return the first value of an environment variable in the operator's Deployments."""
    return next((value for _, value in iter_env_values(deployments, setting)), None)


def find_polled_url(facts: Facts) -> str:
    """Return the first Alertmanager that the gateway polls, or an empty string."""
    urls = find_env_value(facts.list_objects(kinds.DEPLOYMENT), "INCIDENT_COMMANDER_ALERT_POLLING_URL") or ""
    return urls.partition(",")[0].strip()


def iter_env_values(deployments: Sequence[Object] | Unread, setting: str) -> Iterator[tuple[dict[str, Any], str]]:
    """Yield each pod spec that sets an environment variable, with the value."""
    for deployment in () if isinstance(deployments, Unread) else deployments:
        pod = fields.mapping(deployment, "spec", "template", "spec")
        for container in fields.items(pod, "containers"):
            for variable in fields.items(container, "env"):
                if variable.get("name") == setting and variable.get("value"):
                    yield pod, str(variable["value"])
