"""The fixed layout of ``NOTIFY_FORMAT=Slack``. Destinations of type ``slack`` use ``slack_webhook.py``."""

from incident_commander._adapters.destinations.content import (
    classify_notice,
    escape_around_commands,
    list_commands,
    list_escalation_lines,
    list_option_facts,
    list_proposal_facts,
)
from incident_commander._adapters.destinations.http import Poster
from incident_commander._adapters.destinations.webhook import SETTINGS, build_webhook, check
from incident_commander._core.ports import Driver, Notice
from incident_commander.api.meta import format_time


def slack_body(notice: Notice) -> dict[str, str]:
    """Build a payload with only ``text``, which every Slack-compatible receiver displays."""
    incident = [f"{notice.namespace}/{notice.name}"] if notice.name else []
    title, _ = classify_notice(notice)
    summary = notice.summary or notice.escalation
    lines = [
        " · ".join([f"*{title}*", notice.severity, *incident, *filter(None, [notice.target, notice.cluster])]),
        *(list_escalation_lines(summary) if summary else [notice.message]),
        notice.wanted if notice.diff_omitted and not summary else "",
        *(f"{label}: {text}" for label, text in (*list_proposal_facts(notice), *list_option_facts(notice))),
        *(() if notice.name else notice.evidence),  # a digest names its Incidents
        f"Alert: {notice.alert}" if notice.alert else "",
        f"Cause: {notice.cause}" if notice.cause and not summary else "",
        f"Plan: {notice.plan}" if notice.plan else "",
        f"Blast radius: {notice.blast_radius}" if notice.blast_radius else "",
        f"Approve or reject by {format_time(notice.act_by)}, or the plan expires."
        if notice.act_by and not (notice.diff_omitted or summary)
        else "",
    ]
    text = "\n".join(
        escape_around_commands(line, _escape_markup)
        if summary and line.startswith(("Next: ", "Also: "))
        else _escape_markup(line)
        for line in filter(None, lines)
    )
    command_lines = "\n".join(_escape_markup(command) for command in list_commands(notice))
    return {"text": f"{text[:3000]}\n```{command_lines}```" if command_lines else text[:3000]}


DRIVER: Driver[Poster] = Driver(
    "slack", SETTINGS, lambda options: build_webhook(options, slack_body, by_proxy=True), check
)


def _escape_markup(text: str) -> str:
    """Escape untrusted text so that it cannot mention a channel (``<!channel>``) or create a link."""
    return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;").replace("`", "'")
