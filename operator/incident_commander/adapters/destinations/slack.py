"""The setting ``NOTIFY_FORMAT=Slack``, which stays as it is. Other webhooks of Slack are in ``slack_webhook.py``."""

from __future__ import annotations

from incident_commander.adapters.destinations.content import commands, meaning
from incident_commander.adapters.destinations.http import Poster
from incident_commander.adapters.destinations.webhook import SETTINGS, check, webhook
from incident_commander.api.meta import format_time
from incident_commander.ports import Driver, Notice


def slack_body(notice: Notice) -> dict[str, str]:
    """``text`` alone: every compatible receiver shows it."""
    about = [f"{notice.namespace}/{notice.name}"] if notice.name else []
    title, _ = meaning(notice)
    lines = [
        " · ".join([f"*{title}*", notice.severity, *about, *filter(None, [notice.target, notice.cluster])]),
        notice.message,
        *(() if notice.name else notice.evidence),  # a digest names its Incidents
        f"Alert: {notice.alert}" if notice.alert else "",
        f"Cause: {notice.cause}" if notice.cause else "",
        f"Plan: {notice.plan}" if notice.plan else "",
        f"Blast radius: {notice.blast_radius}" if notice.blast_radius else "",
        f"Decide until {format_time(notice.act_by)}; after that nothing is done." if notice.act_by else "",
    ]
    said = "\n".join(_plain(line) for line in lines if line)
    typed = "\n".join(_plain(command) for command in commands(notice))
    return {"text": f"{said[:3000]}\n```{typed}```" if typed else said[:3000]}


DRIVER: Driver[Poster] = Driver("slack", SETTINGS, lambda options: webhook(options, slack_body, by_proxy=True), check)


def _plain(text: str) -> str:
    """Text of others must not mention channels or make links: ``<!channel>``, ``<https://…|see here>``."""
    return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;").replace("`", "'")
