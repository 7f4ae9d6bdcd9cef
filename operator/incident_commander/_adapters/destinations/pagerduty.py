"""PagerDuty's Events API v2: one alert per outage, and a change event for each fix or undo.

https://developer.pagerduty.com/docs/events-api-v2-overview has the fields, their limits and the responses.
"""

from collections.abc import Iterator
from typing import Any

from yarl import URL

from incident_commander._adapters.destinations.content import Content, Stage, build_content, sanitise_line
from incident_commander._adapters.destinations.http import Pager, Poster, Request, api_call
from incident_commander._adapters.options import parse_address, read_secret
from incident_commander._core.ports import Driver, Notice, Options
from incident_commander.api.meta import format_time

_MAX_SUMMARY_LENGTH = 1024
_SETTINGS = {
    "routingKeyFile": "a file containing the integration key of a service (Events API v2)",
    "url": "the API URL; https://events.eu.pagerduty.com in the EU",
}
_ACTIONS = {Stage.CALL: "trigger", Stage.TAKEN: "acknowledge", Stage.OVER: "resolve"}


def _load_config(options: Options) -> tuple[URL, str]:
    return parse_address(options.get("url", "https://events.pagerduty.com")), read_secret(options, "routingKeyFile")


def _requests(options: Options, notice: Notice, key: str, _: bool) -> Iterator[Request]:
    """Yield the PagerDuty Events API v2 request for a notification: a change event or an alert event."""
    url, routing_key = _load_config(options)
    notification = build_content(notice)
    payload = {
        "summary": sanitise_line(notification.verdict, _MAX_SUMMARY_LENGTH),
        "source": sanitise_line("/".join(filter(None, [notice.namespace, notice.target or notice.name]))),
        "timestamp": format_time(notice.at),
        "custom_details": _build_details(notification),
    }
    links = [{"href": href, "text": text} for text, href in notification.links]
    if notification.stage is Stage.CHANGE:
        yield api_call(url / "v2/change/enqueue", {"routing_key": routing_key, "payload": payload, "links": links})
        return
    event: dict[str, Any] = {
        "routing_key": routing_key,
        "event_action": _ACTIONS[notification.stage],
        "dedup_key": notice.uid or key,
        "payload": {
            **payload,
            "severity": notice.severity.lower() or "info",
            "component": sanitise_line(notice.target),
            "group": notice.namespace,
            "class": sanitise_line(notice.cause or notice.alert),
        },
        "links": links,
        "client": "Incident Commander",
    }
    if notice.new_failure:
        # A trigger for an open alert is only logged: https://support.pagerduty.com/main/docs/event-management
        yield api_call(url / "v2/enqueue", event | {"event_action": "resolve"})
    yield api_call(url / "v2/enqueue", event)


def _build_details(notification: Content) -> dict[str, str]:
    """Build ``custom_details``, which PagerDuty shows as a table on the alert's page."""
    details = {"Verdict": notification.message, "Wanted": notification.next_step}
    for name, text in notification.facts:
        kind = name or "Incidents"
        details[kind] = "\n".join(filter(None, [details.get(kind), text]))
    details |= {"Incident": notification.footer, "Commands": "\n".join(notification.commands)}
    return {name: text for name, text in details.items() if text}


DRIVER: Driver[Poster] = Driver("pagerduty", _SETTINGS, lambda options: Pager(options, _requests), _load_config)
