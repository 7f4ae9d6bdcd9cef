"""An address from outside that a probe asks in vain: no Ingress has its host and path any more."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta
from urllib.parse import SplitResult, urlsplit

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_object
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields
from incident_commander.evidence.authors import last_edit, tool
from incident_commander.ports import Object

_NEW = timedelta(days=1)
_LABELS = ("instance", "target", "url")
"""Under which exporters name what they probe."""
_SURE = 84


def unrouted(case: Case) -> Iterator[Finding]:
    """One finding for each alert about an address that the only Ingress changed lately may have served."""
    known = [(ingress, _hosts(ingress)) for ingress in case.evidence.of(kinds.INGRESS)]
    for alert in case.alerts:
        asked = next((url for label in _LABELS if (url := _url(alert.labels.get(label, ""))) is not None), None)
        if asked is None or not any(asked.hostname in hosts for _, hosts in known):
            continue  # none of this cluster's
        if any(_serves(ingress, asked) for ingress, _ in known):
            continue
        changed = [ingress for ingress, hosts in known if asked.hostname not in hosts and _edited(case, ingress)]
        if len(changed) == 1:
            yield _finding(changed[0], asked)


def _url(text: str) -> SplitResult | None:
    try:
        found = urlsplit(text)
    except ValueError:
        return None
    return found if found.scheme in ("http", "https") and found.hostname else None


def _hosts(ingress: Object) -> list[str]:
    return [fields.text(rule, "host") for rule in fields.items(ingress, "spec", "rules")]


def _serves(ingress: Object, asked: SplitResult) -> bool:
    """By host and path; expressions of a path are taken to fit."""
    for rule in fields.items(ingress, "spec", "rules"):
        host = fields.text(rule, "host")
        if host not in ("", asked.hostname) and not (host.startswith("*.") and str(asked.hostname).endswith(host[1:])):
            continue
        for path in fields.items(rule, "http", "paths"):
            written = fields.text(path, "path") or "/"
            if (asked.path or "/").startswith(written.rstrip("/") or "/") or not written.replace("/", "").isalnum():
                return True
    return bool(fields.mapping(ingress, "spec", "defaultBackend"))


def _edited(case: Case, ingress: Object) -> bool:
    edit, made = last_edit(ingress), fields.created(ingress)
    return edit is not None and case.now - edit.at < _NEW and made is not None and edit.at - made > timedelta(minutes=1)


def _finding(ingress: Object, asked: SplitResult) -> Finding:
    name, edit = fields.name(ingress), last_edit(ingress)
    hosts = ", ".join(_hosts(ingress)) or "no host"
    by = f", since {tool(edit.by)} changed it at {edit.at:%H:%M} UTC" if edit is not None else ""
    return of_object(
        Cause.GATEWAY_MISROUTED,
        ingress,
        confidence=_SURE,
        summary=f"no Ingress serves {asked.geturl()}: {name} is for {hosts}{by}",
        evidence=[
            citing.of_object(ingress, "spec.rules"),
            *([citing.of_object(ingress, "metadata.managedFields")] if edit is not None else []),
        ],
        facts={
            "route": asked.geturl(),
            "remedy": f"If Ingress {name} served it before, put host {asked.hostname} back into its rules; else give "
            "that address an Ingress.",
        },
    )
