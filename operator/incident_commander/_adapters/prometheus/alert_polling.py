"""Read the alert list of every Alertmanager replica. Source: prometheus/alertmanager, api/v2/api.go."""

import asyncio
import json
import re
import socket
from collections.abc import Collection, Sequence
from functools import partial
from typing import Any

import aiohttp
from aiohttp.abc import AbstractResolver, ResolveResult
from yarl import URL

from incident_commander._adapters.options import parse_address
from incident_commander._adapters.prometheus.alertmanager_api import Response, open_session, request
from incident_commander._adapters.proxy import environment_proxy
from incident_commander._facts.intake.naming import short_hash
from incident_commander._facts.intake.polling import ListedAlert, ListedState, Listing, Poll
from incident_commander._facts.intake.times import read_time
from incident_commander._facts.kube import fields
from incident_commander.errors import Unavailable

_MAX_ADDRESSES = 8
_DNS_TIMEOUT_SECONDS = 5.0
_FINGERPRINT = re.compile(r"[0-9A-Za-z]{1,64}")


class AlertmanagerReplicas:
    """The replicas behind comma-separated URLs. Alertmanager itself evaluates the matchers, one per line."""

    def __init__(self, urls: str, matchers: str = "", sigv4_region: str | None = None, setting: str = "url") -> None:
        self._urls = [parse_address(url.strip(), setting) for url in urls.split(",")]
        self._filters = [("filter", line.strip()) for line in matchers.splitlines() if line.strip()]
        self._region = sigv4_region
        self.source = short_hash(",".join(sorted(f"{u.host}:{u.port}{u.path.rstrip('/')}" for u in self._urls)))
        """Identifies the Alertmanager regardless of credentials and matchers."""

    async def poll(self, extra_names: Collection[str] = ()) -> Poll:
        """List the matching alerts, and those with one of ``extra_names`` as unmatched."""
        return _merge(await asyncio.gather(*(self._poll_url(url, extra_names) for url in self._urls)))

    async def _poll_url(self, url: URL, extra_names: Collection[str]) -> Poll:
        """Read each address of the first IP family that responds. A headless Service has one per replica."""
        if environment_proxy(url):
            return await self._poll_address(url, None, extra_names)
        try:
            async with asyncio.timeout(_DNS_TIMEOUT_SECONDS):
                addresses = await aiohttp.ThreadedResolver().resolve(url.host or "", url.port or 0, socket.AF_UNSPEC)
        except OSError as error:
            return Poll((), [f"{url.host}: DNS lookup failed: {error!r}"])
        poll = Poll((), [f"{url.host} has no address"])
        for family in dict.fromkeys(address["family"] for address in addresses):
            chosen = [address for address in addresses if address["family"] == family][:_MAX_ADDRESSES]
            poll = _merge(await asyncio.gather(*(self._poll_address(url, a, extra_names) for a in chosen)))
            if poll.listings:
                break
        return poll

    async def _poll_address(self, url: URL, address: ResolveResult | None, extra_names: Collection[str]) -> Poll:
        """Use one new connection, so that a Service sends these requests to one replica and the next poll to any."""
        listing = None
        try:
            async with open_session(_FixedResolver(address) if address else None) as session:
                get = partial(request, session, url, self._region, follow=False)
                # A proxy may expose only the alerts. No resolution is then confirmed.
                status = fields.mapping((await get("status", ())).parse())
                state = ListedState.UNDECIDED if fields.text(status, "cluster", "status") == "settling" else None
                response = await get("alerts", self._filters)
                alerts = await asyncio.to_thread(_parse_alerts, response, state)
                listing = Listing(read_time(status.get("uptime")), response.sent_at, alerts)
                if self._filters and extra_names:
                    pattern = "|".join(sorted(re.sub(r"[^0-9A-Za-z_]", ".", name) for name in extra_names))
                    response = await get("alerts", [("filter", f'alertname=~"{pattern}"')])
                    unmatched = await asyncio.to_thread(_parse_alerts, response, ListedState.UNMATCHED)
                    listing = Listing(listing.started_at, response.sent_at, unmatched | alerts, has_unmatched=True)
        except Unavailable as error:
            return Poll([listing] if listing else [], [f"{error} (at {address['host']})" if address else str(error)])
        return Poll([listing])


class _FixedResolver(AbstractResolver):
    """Connects to one address, while the Host header and certificate verification keep the URL's name."""

    def __init__(self, address: ResolveResult) -> None:
        self._address = address

    async def resolve(
        self, host: str, port: int = 0, family: socket.AddressFamily = socket.AF_INET
    ) -> list[ResolveResult]:
        return [self._address]

    async def close(self) -> None:
        """Do nothing: the resolver holds no resources."""


def _merge(polls: Sequence[Poll]) -> Poll:
    return Poll([listing for poll in polls for listing in poll.listings], [e for poll in polls for e in poll.errors])


def _parse_alerts(response: Response, state: ListedState | None) -> dict[str, ListedAlert]:
    """Index the entries. Raises ``Unavailable`` for a malformed one, because skipping it would resolve its alert."""
    alerts = {}
    for entry in map(fields.mapping, response.parse_list()):
        fingerprint = fields.text(entry, "fingerprint")
        starts_at, ends_at = fields.moment(entry, "startsAt"), fields.moment(entry, "endsAt")
        if not _FINGERPRINT.fullmatch(fingerprint) or starts_at is None or ends_at is None:
            raise Unavailable(
                "an alert lacks its fingerprint, startsAt or endsAt; check that the URL is Alertmanager's"
            )
        body = json.dumps([entry | {"status": "firing"}]).encode()
        alerts[fingerprint] = ListedAlert(
            state or _get_state(fields.mapping(entry, "status")), starts_at, ends_at, body
        )
    return alerts


def _get_state(status: dict[str, Any]) -> ListedState:
    if status.get("state") == "suppressed" or any(map(status.get, ("silencedBy", "inhibitedBy", "mutedBy"))):
        return ListedState.SUPPRESSED
    return ListedState.ACTIVE if status.get("state") == "active" else ListedState.UNDECIDED
