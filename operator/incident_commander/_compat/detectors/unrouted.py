"""An external probe fails because no Ingress serves its host and path any more."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta
from urllib.parse import SplitResult, urlsplit

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import get_tool_name, last_edit
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

_MAX_EDIT_AGE = timedelta(days=1)
_URL_LABELS = ("instance", "target", "url")
"""Alert labels in which exporters put the probed URL."""
_CONFIDENCE = 84


def find_unrouted_urls(case: Case) -> Iterator[Finding]:
    """Yield a finding per alert about an unserved URL, if exactly one recently edited Ingress may have served it."""
    ingresses = [(ingress, _list_hosts(ingress)) for ingress in case.evidence.list_objects(kinds.INGRESS)]
    for alert in case.alerts:
        probed = next(
            (url for label in _URL_LABELS if (url := _parse_url(alert.labels.get(label, ""))) is not None), None
        )
        if probed is None or not any(probed.hostname in hosts for _, hosts in ingresses):
            continue  # not a host of this cluster
        if any(_serves_url(ingress, probed) for ingress, _ in ingresses):
            continue
        changed = [
            ingress
            for ingress, hosts in ingresses
            if probed.hostname not in hosts and _is_recently_edited(case, ingress)
        ]
        if len(changed) == 1:
            yield _build_finding(changed[0], probed)


def _parse_url(text: str) -> SplitResult | None:
    try:
        url = urlsplit(text)
    except ValueError:
        return None
    return url if url.scheme in ("http", "https") and url.hostname else None


def _list_hosts(ingress: Object) -> list[str]:
    return [fields.text(rule, "host") for rule in fields.items(ingress, "spec", "rules")]


def _serves_url(ingress: Object, url: SplitResult) -> bool:
    """Return True if the Ingress matches the URL's host and path. Regex paths are assumed to match."""
    for rule in fields.items(ingress, "spec", "rules"):
        host = fields.text(rule, "host")
        if host not in ("", url.hostname) and not (host.startswith("*.") and str(url.hostname).endswith(host[1:])):
            continue
        for path in fields.items(rule, "http", "paths"):
            prefix = fields.text(path, "path") or "/"
            if (url.path or "/").startswith(prefix.rstrip("/") or "/") or not prefix.replace("/", "").isalnum():
                return True
    return bool(fields.mapping(ingress, "spec", "defaultBackend"))


def _is_recently_edited(case: Case, ingress: Object) -> bool:
    edit, created_at = last_edit(ingress), fields.created(ingress)
    return (
        edit is not None
        and case.now - edit.at < _MAX_EDIT_AGE
        and created_at is not None
        and edit.at - created_at > timedelta(minutes=1)
    )


def _build_finding(ingress: Object, url: SplitResult) -> Finding:
    """Build the finding for a URL that no Ingress serves."""
    name, edit = fields.name(ingress), last_edit(ingress)
    hosts = ", ".join(_list_hosts(ingress)) or "no host"
    edit_note = f", since {get_tool_name(edit.author)} changed it at {edit.at:%H:%M} UTC" if edit is not None else ""
    return build_object_finding(
        Cause.GATEWAY_MISROUTED,
        ingress,
        confidence=_CONFIDENCE,
        summary=f"no Ingress serves {url.geturl()}: {name} serves {hosts}{edit_note}",
        evidence=[
            citing.cite_object(ingress, "spec.rules"),
            *([citing.cite_object(ingress, "metadata.managedFields")] if edit is not None else []),
        ],
        facts={
            "route": url.geturl(),
            "remedy": (
                f"If Ingress {name} served this URL before, restore host {url.hostname} in its rules. Otherwise "
                "create an Ingress for the URL."
            ),
        },
    )
