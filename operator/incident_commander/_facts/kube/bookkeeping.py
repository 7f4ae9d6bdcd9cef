"""Recognise the operator's own Events and state ConfigMaps, which are neither evidence nor user changes."""

import re

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander.api.kinds import CONFIG_MAP, EVENT, Kind
from incident_commander.api.names import EVENT_COMPONENT

_STATE_CONFIG_MAPS = re.compile(
    r"incident-commander-(?:attempts|circuit-breaker|model-costs|(?:changes|imported|record)-.+)"
)


def is_own(kind: Kind, obj: Object) -> bool:
    """Return True for an Event or state ConfigMap of the operator. Remediation targets are not included."""
    if kind == EVENT:
        component = fields.text(obj, "reportingComponent") or fields.text(obj, "source", "component")
        return component == EVENT_COMPONENT
    return is_store(kind, fields.name(obj))


def is_store(kind: Kind, name: str) -> bool:
    """Return True if the kind and name identify one of the operator's state ConfigMaps."""
    return kind == CONFIG_MAP and _STATE_CONFIG_MAPS.fullmatch(name) is not None
