"""Opsgenie: an alert for each Incident, with what happens next as its notes.

https://docs.opsgenie.com/docs/alert-api has the fields and their limits. Atlassian ends Opsgenie in April 2027; its
successor in Jira takes the same requests (``jira.py``).
"""

from __future__ import annotations

import asyncio
import json
import re
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import replace
from functools import partial

import aiohttp
import structlog
from yarl import URL

from incident_commander.adapters.destinations.content import Stage, content, line
from incident_commander.adapters.destinations.http import MAX_RECEIPT_BYTES, TIMEOUT_SECONDS, Poster, Request, api_call
from incident_commander.adapters.http_body import body_of
from incident_commander.adapters.options import address, secret
from incident_commander.errors import NotDelivered
from incident_commander.ports import Driver, Notice, Options

_LONGEST_MESSAGE = 130
_LONGEST_DESCRIPTION = 15_000
_LONGEST_ENTITY = 512
_LONGEST_TAG = 50
_PRIORITIES = {"Critical": "P1", "Warning": "P3"}
_STEPS = {Stage.TAKEN: "acknowledge", Stage.CHANGE: "notes", Stage.OVER: "close"}
_POLL_SECONDS = 0.4
_CONFIRM_SECONDS = 2.0
"""Short, because other pages may be queued behind this one."""

_log = structlog.get_logger("incident_commander.notifier")


def alerts(name: str, key_of: str, url: str, url_for: str) -> Driver[Poster]:
    """A service that takes Opsgenie's alerts at ``url``."""
    settings = {"apiKeyFile": f"a file that holds {key_of}", "url": f"the API's address; {url_for}"}

    def access(options: Options) -> tuple[URL, str]:
        return address(options.get("url", url)), secret(options, "apiKeyFile")

    return Driver(name, settings, lambda options: Poster(options, _requests(access)), access)


def _requests(
    access: Callable[[Options], tuple[URL, str]],
) -> Callable[[Options, Notice, str, bool], Iterator[Request]]:
    def requests(options: Options, notice: Notice, key: str, follows: bool) -> Iterator[Request]:
        url, api_key = access(options)
        said = content(notice)
        text = said.text(_LONGEST_DESCRIPTION, _tagless)
        alias = (notice.uid or key).replace("/", "-")
        alert = url / "v2/alerts" / alias

        def call(to: URL, **body: object) -> Request:
            return api_call(to, {"source": "Incident Commander", **body}, Authorization=f"GenieKey {api_key}")

        if said.stage is Stage.CALL:
            create = call(
                url / "v2/alerts",
                message=line(_tagless(said.verdict), _LONGEST_MESSAGE),
                alias=alias,
                description=text,
                entity=line(notice.target, _LONGEST_ENTITY),
                priority=_PRIORITIES.get(notice.severity, "P5"),
                tags=[line(tag, _LONGEST_TAG) for tag in (notice.namespace, notice.cause, notice.alert) if tag],
            )
            seconds = TIMEOUT_SECONDS if notice.test or notice.event == "Test" else _CONFIRM_SECONDS
            yield replace(create, confirm=partial(_confirm_creation, seconds))
        if said.stage is not Stage.CALL or follows:
            # An open alert keeps the text that it was made with.
            step = _STEPS.get(said.stage, "notes")
            yield call((alert / step).with_query(identifierType="alias"), note=text)

    return requests


async def _confirm_creation(seconds: float, request: Request, receipt: bytes) -> None:
    """Poll the request's status, and raise ``NotDelivered`` if the alert was not created.

    An unknown status is not a failure: the key may lack read access, or a relay may not offer the endpoint.
    """
    with suppress(aiohttp.ClientError, OSError, ValueError, KeyError, TypeError):
        url = request.address / "requests" / json.loads(receipt)["requestId"]
        async with asyncio.timeout(seconds), aiohttp.ClientSession(headers=request.headers) as session:
            while True:
                async with session.get(url, proxy=request.proxy, allow_redirects=False) as response:
                    if response.status != 404:  # 404 until the request has been processed
                        result = json.loads(await body_of(response, MAX_RECEIPT_BYTES))["data"]
                        break
                await asyncio.sleep(_POLL_SECONDS)
        if result["isSuccess" if "isSuccess" in result else "success"]:
            return
        raise NotDelivered(f"{url.host} did not create the alert: {line(str(result.get('status')))}", final=True)
    _log.warning("An alert was accepted, but its creation could not be confirmed", host=request.address.host)


def _tagless(text: str) -> str:
    """Both show HTML: what would begin a tag gets another sign."""
    return re.sub(r"<(?=[a-zA-Z/!?])", "\N{SINGLE LEFT-POINTING ANGLE QUOTATION MARK}", text)


DRIVER = alerts(
    "opsgenie",
    "the key of an API integration",
    "https://api.opsgenie.com",
    "https://api.eu.opsgenie.com in the EU",
)
