"""Microsoft Teams: an Adaptive Card posted through a workflow webhook.

https://learn.microsoft.com/microsoftteams/platform/webhooks-and-connectors/how-to/connectors-using says what workflows
take, and https://adaptivecards.io/explorer the elements. Only text runs are used: Teams reads no Markdown in them.
"""

import re
from collections.abc import Iterator
from typing import Any

from yarl import URL

from incident_commander._adapters.destinations.content import Content, Tone, build_content
from incident_commander._adapters.destinations.http import Poster, Request, api_call
from incident_commander._adapters.options import parse_address, read_secret
from incident_commander._core.ports import Driver, Notice, Options
from incident_commander.errors import ConfigurationError

_SETTINGS = {"urlFile": "a file containing the workflow's URL"}
_STYLES = {Tone.URGENT: "attention", Tone.PRESSING: "warning", Tone.CALM: "accent", Tone.GOOD: "good"}


def _load_url(options: Options) -> URL:
    url = parse_address(read_secret(options, "urlFile"), "urlFile")
    if (url.host or "").endswith("webhook.office.com"):
        raise ConfigurationError("urlFile names an Office connector, which Microsoft has retired: create a workflow")
    return url


def _build_requests(options: Options, notice: Notice, key: str, _: bool) -> Iterator[Request]:
    """Yield the request that posts a notification to Microsoft Teams as an Adaptive Card."""
    card = {
        "$schema": "http://adaptivecards.io/schemas/adaptive-card.json",
        "type": "AdaptiveCard",
        "version": "1.4",
        "msteams": {"width": "Full"},
        **_build_card(notice),
    }
    attachment = {"contentType": "application/vnd.microsoft.card.adaptive", "contentUrl": None, "content": card}
    yield api_call(_load_url(options), {"type": "message", "attachments": [attachment]})


def _build_card(notice: Notice) -> dict[str, Any]:
    notification = build_content(notice)
    verdict = _build_block([_build_run(notification.verdict, weight="Bolder", size="Medium")])
    body = [
        {"type": "Container", "style": _STYLES[notification.tone], "bleed": True, "items": [verdict]},
        *_build_fact_blocks(notification),
        *(
            [_build_block([_build_run(notification.footer, isSubtle=True, size="Small")])]
            if notification.footer
            else []
        ),
        *(
            _build_block([_build_run(command, fontType="Monospace", size="Small")], spacing="Small")
            for command in notification.commands
        ),
    ]
    links = [{"type": "Action.OpenUrl", "title": name, "url": href} for name, href in notification.links]
    return {"body": body, "actions": links}


def _build_fact_blocks(notification: Content) -> Iterator[dict[str, Any]]:
    for line in notification.message.splitlines():
        yield _build_block([_build_run(line)])
    if notification.next_step:
        yield _build_block([_build_run(notification.next_step, weight="Bolder")], spacing="Small")
    for name, text in notification.facts:
        font = {"fontType": "Monospace"} if name == "Change" else {}
        yield _build_block(
            [*([_build_run(f"{name}: ", weight="Bolder")] if name else []), _build_run(text, **font)], spacing="Small"
        )


def _build_block(runs: list[dict[str, Any]], **style: str) -> dict[str, Any]:
    return {"type": "RichTextBlock", "inlines": runs, **style}


def _build_run(text: str, **style: str | bool) -> dict[str, Any]:
    """Build an Adaptive Card TextRun, escaping the DATE and TIME functions so that text stays literal."""
    # Date templates such as {{DATE(…)}} are the only markup that Teams parses in a text run.
    return {"type": "TextRun", "text": re.sub(r"\{\{(?=(DATE|TIME)\()", "{ {", text), **style}


DRIVER: Driver[Poster] = Driver("teams", _SETTINGS, lambda options: Poster(options, _build_requests), _load_url)
