"""Links that users wrote: an alert's query, runbook and dashboard, and a deployment's pipeline. Pure."""

import re

from incident_commander._facts.redaction.outbound import redact
from incident_commander.api.incident import Incident

_MAX_LINKS = 6
_WEB_URL = re.compile(r"https?://(?:[A-Za-z0-9_.-]+|\[[0-9A-Fa-f:]+\])(?::[0-9]{1,5})?(?:[/?#][!-~]*)?")
"""Users control these URLs, so other schemes, user information and non-ASCII hosts are not links."""


def list_alert_links(incident: Incident) -> list[tuple[str, str]]:
    """Return one label and URL per alert name and kind of link. A URL that contains a credential is omitted."""
    links: dict[str, str] = {}
    has_several = len({alert.name for alert in incident.spec.alerts}) > 1
    for alert in incident.spec.alerts:
        notes = alert.annotations
        for kind, url in (
            ("query", alert.generator_url),
            ("runbook", notes.get("runbook_url") or notes.get("runbook", "")),
            ("dashboard", notes.get("dashboard_url") or notes.get("dashboard", "")),
        ):
            if _is_link(url):
                links.setdefault(f"{alert.name if has_several else 'Alert'} {kind}", url)
    return list(links.items())[:_MAX_LINKS]


def split_link(text: str) -> tuple[str, str]:
    """Return the text without its last word if that is a link, and the link or an empty string."""
    rest, _, last = text.strip().rpartition(" ")
    return (rest.rstrip(" ,:"), last) if _is_link(last) else (text, "")


def _is_link(url: str) -> bool:
    return _WEB_URL.fullmatch(url) is not None and "[REDACTED" not in redact(url)
