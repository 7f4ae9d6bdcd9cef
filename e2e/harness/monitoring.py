"""Queries Prometheus and configures Alertmanager's routes."""

import json
import math
import shutil
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path

import aiohttp
import yaml

from e2e.cluster.parts import layout
from e2e.harness.api import Json
from e2e.harness.cluster import MONITORING
from e2e.harness.commands import run
from e2e.harness.waiting import Failure, NotYet, Teller, wait_for
from incident_commander.api.names import OPERATOR_NAMESPACE

_TIMEOUT = aiohttp.ClientTimeout(total=10)


@dataclass(frozen=True)
class Monitoring:
    """The monitoring stack. ``private`` holds credentials; ``reload`` switches to a configuration directory."""

    private: Path
    reload: Callable[[Path], Awaitable[None]]
    prometheus: str
    alertmanager: str

    async def alerts(self, namespace: str, nodes: Sequence[str] = ()) -> list[str]:
        """Return the pending and firing alerts for a namespace and nodes."""
        found = await self._ask("alerts")
        return [
            f"{alert['labels']['alertname']} {alert['state']}"
            for alert in found["data"]["alerts"]
            if alert["labels"].get("namespace") == namespace or alert["labels"].get("node") in nodes
        ]

    async def has_series(self, query: str) -> bool:
        """Return True if an instant query has a result."""
        return bool((await self._ask("query", query=query))["data"]["result"])

    async def read_value(self, query: str) -> float | None:
        """Return the first value of an instant query, or None if it has none or is NaN."""
        values = (float(series["value"][1]) for series in (await self._ask("query", query=query))["data"]["result"])
        return next((value for value in values if not math.isnan(value)), None)

    @asynccontextmanager
    async def silence(self, **labels: str) -> AsyncIterator[None]:
        """Silence the alerts with these labels while the block runs."""
        now = datetime.now(UTC)
        body = {
            "matchers": [{"name": name, "value": value, "isRegex": False} for name, value in labels.items()],
            "startsAt": now.isoformat(),
            "endsAt": (now + timedelta(hours=1)).isoformat(),
            "createdBy": "e2e",
            "comment": "End-to-end scenario",
        }
        async with aiohttp.ClientSession(timeout=_TIMEOUT, raise_for_status=True) as session:
            async with session.post(f"{self.alertmanager}/api/v2/silences", json=body) as response:
                silence = (await response.json())["silenceID"]
            try:
                yield
            finally:
                (await session.delete(f"{self.alertmanager}/api/v2/silence/{silence}")).release()

    async def ready(self, say: Teller) -> None:
        """Wait until Prometheus scrapes kube-state-metrics and the kubelet."""

        async def scraped() -> None:
            found = await self._ask("query", query="sum by (job) (up)")
            up = {s["metric"].get("job", ""): float(s["value"][1]) for s in found["data"]["result"]}
            if not up.get("kube-state-metrics") or not up.get("kubelet"):
                raise NotYet(f"scrape targets that are up: {up or 'none'}")

        await wait_for("Prometheus to scrape kube-state-metrics and the kubelet", scraped, seconds=60, say=say)

    async def _ask(self, what: str, **query: str) -> Json:
        url = f"{self.prometheus}/api/v1/{what}"
        try:
            async with aiohttp.ClientSession(timeout=_TIMEOUT) as session, session.get(url, params=query) as answer:
                found: Json = await answer.json()
                return found
        except (aiohttp.ClientError, TimeoutError) as error:
            raise Failure(f"{url}: {error or type(error).__name__}") from error

    async def send_to_gateway(
        self, gateway: str, token: str, namespaces: Sequence[str], nodes: Sequence[str], scraped: Sequence[str]
    ) -> None:
        """Point Alertmanager at the gateway: the suite's rules, and a route for these namespaces and nodes only.

        ``scraped``: addresses (host:port) of the operator's processes, for Prometheus.
        """
        folder = self.private / "monitoring"
        folder.mkdir(mode=0o700, exist_ok=True)
        shutil.copytree(MONITORING / "prometheus-rules", folder / "prometheus-rules", dirs_exist_ok=True)
        targets = folder / "scrape-targets"
        targets.mkdir(exist_ok=True)
        own = [{"targets": list(scraped), "labels": {"namespace": OPERATOR_NAMESPACE}}]
        (targets / "operator.json").write_text(json.dumps(own))
        secret = folder / "gateway-token"
        secret.touch(mode=0o600)
        secret.write_text(token)
        (folder / "alertmanager.yml").write_text(yaml.safe_dump(configuration(gateway, secret, namespaces, nodes)))
        await self.reload(folder)

    async def send_to_nobody(self) -> None:
        """Remove the gateway route before its token and directory are deleted."""
        await self.reload(MONITORING)


def of_local_cluster(private: Path) -> Monitoring:
    """Return the local cluster's monitoring stack."""

    async def reload(folder: Path) -> None:
        await run(str(layout.HERE / "reload"), "--monitoring-config", str(folder))

    return Monitoring(private, reload, layout.PROMETHEUS_URL, layout.ALERTMANAGER_URL)


def configuration(gateway: str, secret: Path, namespaces: Sequence[str], nodes: Sequence[str]) -> Json:
    """Build an alertmanager.yml that routes alerts to the gateway."""
    if not namespaces:
        raise Failure("no namespaces to send alerts of")
    routes = [("namespace", namespaces), ("node", nodes)]
    return {
        "route": {
            "receiver": "nobody",
            "routes": [
                {
                    "receiver": "incident-commander",
                    "matchers": [f'{label}=~"{"|".join(values)}"'],
                    "group_by": ["alertname", label],
                    "group_wait": "1s",
                    "group_interval": "3s",
                    "repeat_interval": "4h",
                }
                for label, values in routes
                if values
            ],
        },
        "receivers": [
            {"name": "nobody"},
            {
                "name": "incident-commander",
                "webhook_configs": [
                    {
                        "url": f"{gateway}/api/v1/alerts",
                        "send_resolved": True,
                        "http_config": {"authorization": {"credentials_file": str(secret)}},
                    }
                ],
            },
        ],
    }
