"""Slack incoming webhooks, which Mattermost, Rocket.Chat and many relays also accept."""

import re

from incident_commander._adapters.destinations.content import build_content
from incident_commander._adapters.destinations.http import Poster
from incident_commander._adapters.destinations.webhook import SETTINGS, build_webhook, check
from incident_commander._core.ports import Driver, Notice

_MAX_TEXT_LENGTH = 3500
"""Mattermost truncates at 4000 characters with older database schemas."""
_MARKUP = re.compile(r"(?<!\w)[*_~@]+(?=\w)|^#+|`")
"""Characters that start bold text, a mention, a heading or code."""
_FULL_WIDTH_OFFSET = 0xFEE0
"""Offset from an ASCII character to its full-width lookalike, which is not markup."""


def build_body(notice: Notice) -> dict[str, str]:
    """Build a payload with only ``text``, which every Slack-compatible receiver displays."""
    notification = build_content(notice)
    command_lines = "\n".join(notification.commands)
    text = notification.text(_MAX_TEXT_LENGTH, _escape_markup, has_code=True)
    verdict, _, rest = text.removesuffix(command_lines).strip().partition("\n")
    # Markdown treats text on the opening fence's line as a language name and hides it.
    return {"text": "\n".join(filter(None, [f"*{verdict}*", rest, command_lines and f"```\n{command_lines}\n```"]))}


def _escape_markup(text: str) -> str:
    wide = _MARKUP.sub(lambda match: "".join(chr(ord(char) + _FULL_WIDTH_OFFSET) for char in match[0]), text)
    return wide.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;").replace("](", "] (")


DRIVER: Driver[Poster] = Driver(
    "slack", SETTINGS, lambda options: build_webhook(options, build_body, by_proxy=True), check
)
