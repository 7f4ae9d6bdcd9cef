"""Datadog's event stream: one event per notification, aggregated by Incident.

https://docs.datadoghq.com/api/latest/events/post-an-event/ has the fields and their limits.
"""

import re
from collections.abc import Iterator

from yarl import URL

from incident_commander._adapters.destinations.content import Tone, build_content, sanitise_line
from incident_commander._adapters.destinations.http import Poster, Request, api_call
from incident_commander._adapters.options import parse_address, read_secret
from incident_commander._core.ports import Driver, Notice, Options

_MAX_TITLE_LENGTH = 100
_MAX_TEXT_LENGTH = 4000
_MAX_TAG_LENGTH = 200
_SETTINGS = {
    "apiKeyFile": "a file containing an API key",
    "url": "the API URL of your Datadog site, for example https://api.datadoghq.eu",
}
_TYPES = {Tone.URGENT: "error", Tone.PRESSING: "warning", Tone.CALM: "info", Tone.GOOD: "success"}


def _load_config(options: Options) -> tuple[URL, str]:
    return parse_address(options.get("url", "https://api.datadoghq.com")), read_secret(options, "apiKeyFile")


def _build_requests(options: Options, notice: Notice, key: str, _: bool) -> Iterator[Request]:
    """Yield the request that posts a notification to the Datadog Events API."""
    url, api_key = _load_config(options)
    notification = build_content(notice)
    tags = {"kube_namespace": notice.namespace, "incident": notice.name, "alert": notice.alert, "cause": notice.cause}
    event = {
        "title": sanitise_line(_escape_markup(notification.verdict), _MAX_TITLE_LENGTH),
        "text": notification.text(_MAX_TEXT_LENGTH, _escape_markup),
        "date_happened": int(notice.at.timestamp()),
        "aggregation_key": notice.uid or key,
        "alert_type": _TYPES[notification.tone],
        "source_type_name": "kubernetes",
        "tags": [sanitise_line(f"{name}:{value}", _MAX_TAG_LENGTH) for name, value in tags.items() if value],
    }
    yield api_call(url / "api/v1/events", event, DD_API_KEY=api_key)


def _escape_markup(text: str) -> str:
    """Replace ``%%%`` (starts Markdown) and a leading ``@`` (a mention) with full-width lookalikes.

    An ``@`` inside a word, as in an image digest, is not a mention and is left unchanged.
    """
    return re.sub(
        r"(?<!\w)@(?=\w)", "\N{FULLWIDTH COMMERCIAL AT}", text.replace("%%%", "\N{FULLWIDTH PERCENT SIGN}" * 3)
    )


DRIVER: Driver[Poster] = Driver("datadog", _SETTINGS, lambda options: Poster(options, _build_requests), _load_config)
