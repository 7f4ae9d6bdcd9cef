"""Links in notifications. They come only from the settings, never from alert text. Pure."""

import re
from collections.abc import Mapping
from urllib.parse import quote

from incident_commander.api.incident import Incident

PLACEHOLDERS = ("namespace", "name", "kind", "target", "alert", "runbook")
"""The placeholders allowed in a URL template."""
_PLACEHOLDER = re.compile(r"\{(\w+)\}")


def expand_links(incident: Incident, addresses: Mapping[str, str]) -> tuple[tuple[str, str], ...]:
    """Expand the URL templates into pairs of name and URL, skipping any with a placeholder that has no value."""
    status = incident.status
    kind, _, target = status.target.partition("/")
    values = {
        "namespace": incident.metadata.namespace or "",
        "name": incident.metadata.name,
        "kind": kind,
        "target": target,
        "alert": status.alert,
        "runbook": status.plan.runbook if status.plan is not None else "",
    }
    return tuple(
        (name, _PLACEHOLDER.sub(lambda field: quote(values.get(field[1], ""), safe=""), address))
        for name, address in addresses.items()
        if all(values.get(field) for field in _PLACEHOLDER.findall(address))
    )


def find_unknown_placeholders(address: str) -> list[str]:
    """Return the unknown placeholders in a URL template."""
    return [name for name in _PLACEHOLDER.findall(address) if name not in PLACEHOLDERS]
