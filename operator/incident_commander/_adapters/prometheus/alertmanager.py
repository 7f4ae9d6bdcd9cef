"""Reading of active alerts and silences from the Alertmanager API."""

from typing import Any

lazy from yarl import URL

from incident_commander._facts.kube import fields
from incident_commander.errors import ConfigurationError
lazy from incident_commander._adapters.prometheus.alertmanager_api import open_session, request


async def active_alerts(url: str, sigv4_region: str | None = None) -> list[dict[str, Any]]:
    """Fetch the active alerts, excluding silenced and inhibited ones.

    With ``sigv4_region``, the request is signed if the URL belongs to an Amazon Managed Prometheus workspace.
    Raises ``ConfigurationError`` for an invalid URL and ``Unavailable`` for other failures.
    """
    return await _get_alerts(url, sigv4_region, suppressed=False)


async def fetch_alert_states(url: str, sigv4_region: str | None = None) -> dict[str, bool]:
    """Return whether each firing alert is silenced, by fingerprint. Raises like ``active_alerts``."""
    alerts = await _get_alerts(url, sigv4_region, suppressed=True)
    return {fields.text(a, "fingerprint"): bool(fields.mapping(a, "status").get("silencedBy")) for a in alerts}


async def fetch_silences(url: str, sigv4_region: str | None = None) -> list[dict[str, Any]]:
    """Fetch all silences, including pending and expired ones. Raises like ``active_alerts``."""
    return await _get_list(url, sigv4_region, "silences", {})


async def _get_alerts(url: str, sigv4_region: str | None, *, suppressed: bool) -> list[dict[str, Any]]:
    include = str(suppressed).lower()
    return await _get_list(url, sigv4_region, "alerts", {"active": "true", "silenced": include, "inhibited": include})


async def _get_list(url: str, sigv4_region: str | None, resource: str, query: dict[str, str]) -> list[dict[str, Any]]:
    base = URL(url)
    if base.scheme not in ("http", "https") or not base.host:
        raise ConfigurationError(f"{url!r} is not an Alertmanager URL such as http://alertmanager:9093")
    async with open_session() as session:
        entries = (await request(session, base, sigv4_region, resource, list(query.items()))).parse_list()
    return [entry for entry in entries if isinstance(entry, dict)]
