"""Opsgenie: one alert per outage, with updates added as notes.

https://docs.opsgenie.com/docs/alert-api has the fields and their limits. Atlassian ends Opsgenie in April 2027; its
successor in Jira takes the same requests (``jira.py``).
"""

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

from incident_commander._adapters.destinations.content import Stage, build_content, sanitise_line
from incident_commander._adapters.destinations.http import (
    MAX_RECEIPT_BYTES,
    TIMEOUT_SECONDS,
    Pager,
    Poster,
    Request,
    api_call,
)
from incident_commander._adapters.http_body import read_body
from incident_commander._adapters.options import parse_address, read_secret
from incident_commander._adapters.sessions import open_session
from incident_commander._core.ports import Driver, Notice, Options
from incident_commander.errors import NotDelivered

_MAX_MESSAGE_LENGTH = 130
_MAX_DESCRIPTION_LENGTH = 15_000
_MAX_ENTITY_LENGTH = 512
_MAX_TAG_LENGTH = 50
_PRIORITIES = {"Critical": "P1", "Warning": "P3"}
_STEPS = {Stage.TAKEN: "acknowledge", Stage.CHANGE: "notes", Stage.OVER: "close"}
_POLL_SECONDS = 0.4
_CONFIRM_SECONDS = 2.0
"""Short, because other pages may be queued behind this one."""

_log = structlog.get_logger(__name__)


def build_alert_driver(name: str, key_of: str, url: str, url_for: str) -> Driver[Poster]:
    """Build the driver for a service that implements the Opsgenie Alert API at ``url``."""
    settings = {"apiKeyFile": f"a file containing {key_of}", "url": f"the API URL; {url_for}"}

    def access(options: Options) -> tuple[URL, str]:
        return parse_address(options.get("url", url)), read_secret(options, "apiKeyFile")

    return Driver(name, settings, lambda options: Pager(options, _make_request_builder(access)), access)


def _make_request_builder(
    access: Callable[[Options], tuple[URL, str]],
) -> Callable[[Options, Notice, str, bool], Iterator[Request]]:
    def requests(options: Options, notice: Notice, key: str, follows: bool) -> Iterator[Request]:
        url, api_key = access(options)
        notification = build_content(notice)
        text = notification.text(_MAX_DESCRIPTION_LENGTH, _escape_tags)
        alias = (notice.uid or key).replace("/", "-")
        alert = url / "v2/alerts" / alias

        def call(to: URL, **body: object) -> Request:
            return api_call(to, {"source": "Incident Commander", **body}, Authorization=f"GenieKey {api_key}")

        if notification.stage is Stage.CALL:
            create = call(
                url / "v2/alerts",
                message=sanitise_line(_escape_tags(notification.verdict), _MAX_MESSAGE_LENGTH),
                alias=alias,
                description=text,
                entity=sanitise_line(notice.target, _MAX_ENTITY_LENGTH),
                priority=_PRIORITIES.get(notice.severity, "P5"),
                tags=[
                    sanitise_line(tag, _MAX_TAG_LENGTH) for tag in (notice.namespace, notice.cause, notice.alert) if tag
                ],
            )
            seconds = TIMEOUT_SECONDS if notice.test or notice.event == "Test" else _CONFIRM_SECONDS
            yield replace(create, confirm=partial(_confirm_creation, seconds))
        if notification.stage is not Stage.CALL or follows:
            # Creating an open alert again does not update its text, so add a note.
            step = _STEPS.get(notification.stage, "notes")
            yield call((alert / step).with_query(identifierType="alias"), note=text)
        if notice.new_failure:
            yield call((alert / "unacknowledge").with_query(identifierType="alias"), note="The failure has changed.")

    return requests


async def _confirm_creation(seconds: float, request: Request, receipt: bytes) -> None:
    """Poll the request's status, and raise ``NotDelivered`` if the alert was not created.

    An unknown status is not a failure: the key may lack read access, or a relay may not offer the endpoint.
    """
    with suppress(aiohttp.ClientError, OSError, ValueError, KeyError, TypeError):
        url = request.address / "requests" / json.loads(receipt)["requestId"]
        timeout = aiohttp.ClientTimeout(total=seconds)
        async with asyncio.timeout(seconds), open_session(timeout, headers=request.headers) as session:
            while True:
                async with session.get(url, proxy=request.proxy, allow_redirects=False) as response:
                    if response.status != 404:  # 404 until the request has been processed
                        result = json.loads(await read_body(response, MAX_RECEIPT_BYTES))["data"]
                        break
                await asyncio.sleep(_POLL_SECONDS)
        if result["isSuccess" if "isSuccess" in result else "success"]:
            return
        raise NotDelivered(
            f"{url.host} did not create the alert: {sanitise_line(str(result.get('status')))}", final=True
        )
    _log.warning("An alert was accepted, but its creation could not be confirmed", host=request.address.host)


def _escape_tags(text: str) -> str:
    """Replace ``<`` at the start of a tag with a lookalike, because Opsgenie and Jira render HTML."""
    return re.sub(r"<(?=[a-zA-Z/!?])", "\N{SINGLE LEFT-POINTING ANGLE QUOTATION MARK}", text)


DRIVER = build_alert_driver(
    "opsgenie",
    "the key of an API integration",
    "https://api.opsgenie.com",
    "https://api.eu.opsgenie.com in the EU",
)
