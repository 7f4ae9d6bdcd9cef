"""Alerts that are copied to the namespace of a failing dependency, and the consent that this needs."""

from collections.abc import Iterable, Mapping
from typing import Any

from incident_commander.api.incident import Alert
from incident_commander.api.names import GROUP, LABEL_MANAGED

FORWARD_ALERTS_TO = f"{GROUP}/forward-alerts-to"
"""On a Namespace: the namespaces that may receive its alerts and read its series, comma-separated, or ``*``."""
ACCEPT_ALERTS_FROM = f"{GROUP}/accept-alerts-from"
"""On a Namespace: the namespaces whose alerts may open Incidents in it, comma-separated, or ``*``."""
FORWARDED_FROM = f"{GROUP}/forwarded-from"
"""On a copied alert: the caller's Incident as ``namespace/name``."""
FORWARDED_IN_GROUP = f"{GROUP}/forwarded-in-group"
"""On an alert that was copied within a namespace group: ``true``, or ``CALLER_CHANGED``."""
CALLER_CHANGED = "caller-changed"
"""A change of the caller is suspected too."""
FORWARDED_TO = f"{GROUP}/forwarded-to"
"""On the caller's Incident: the dependency's Incident as ``namespace/name``."""
LABEL_REPORTED_BY_CALLER = f"{GROUP}/reported-by-caller"
"""On an Incident without alerts: it was opened because calls from another namespace to its Service fail."""
REMOTE_SERVICE_FACT = "remoteService"
"""In a hypothesis: the Service to forward the alerts to, as ``namespace/name``."""


class Consent:
    """The forwarding annotations of a cluster's Namespaces, and each namespace's fellow group members."""

    def __init__(
        self, objects: Iterable[Mapping[str, Any]], groups: Mapping[str, frozenset[str]] | None = None
    ) -> None:
        self.groups = groups or {}
        namespaces = [obj["metadata"] for obj in objects if obj.get("kind") == "Namespace"]
        self.managed = {m["name"] for m in namespaces if (m.get("labels") or {}).get(LABEL_MANAGED) == "true"}
        self.callers, self.callees = (
            {
                metadata["name"]: {name.strip() for name in str(value).split(",")}
                for metadata in namespaces
                if (value := (metadata.get("annotations") or {}).get(annotation))
            }
            for annotation in (FORWARD_ALERTS_TO, ACCEPT_ALERTS_FROM)
        )
        for namespace, members in self.groups.items():
            for member in members - {namespace}:
                for first, second in ((namespace, member), (member, namespace)):
                    self.callers.setdefault(first, set()).add(second)
                    self.callees.setdefault(second, set()).add(first)

    def allows_report(self, caller: str, callee: str) -> bool:
        """Return True if no alert is forwarded, but both namespaces are opted in, so that the callee is checked."""
        return caller != callee and {caller, callee} <= self.managed and not self.allows(caller, callee)

    def allows(self, caller: str, callee: str) -> bool:
        """Return True if both namespaces agree that the caller's alerts are forwarded to the callee."""
        is_sent = not {callee, "*"}.isdisjoint(self.callers.get(caller, ()))
        return caller != callee and is_sent and not {caller, "*"}.isdisjoint(self.callees.get(callee, ()))


def get_origin_namespace(alert: Alert) -> str:
    """Return the namespace that an alert claims to be forwarded from, or an empty string."""
    return alert.annotations.get(FORWARDED_FROM, "").partition("/")[0]


def find_group_copy(alerts: Iterable[Alert]) -> Alert | None:
    """Return an alert that a caller in the namespace group forwarded."""
    return next((alert for alert in alerts if FORWARDED_IN_GROUP in alert.annotations), None)


def describe_caller_report(copy: Alert) -> str:
    """State why an alert from the namespace group does not prove a fault of the dependency."""
    rival = ", which was changed too" if copy.annotations.get(FORWARDED_IN_GROUP) == CALLER_CHANGED else ""
    return f"the failure is only reported by a caller in namespace {get_origin_namespace(copy)}{rival}"


def list_own_alerts(alerts: Iterable[Alert]) -> list[Alert]:
    """Return the alerts that were not forwarded. A forwarded alert's labels name the caller's audience."""
    return [alert for alert in alerts if FORWARDED_FROM not in alert.annotations]
