"""Differences between a rendered manifest and its live object that a deployment would not remove."""

import copy
import json
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import pod_spec
from incident_commander._fixes.actions.fields import same
from incident_commander._fixes.actions.patch.defaults import apply_defaults

_PLACEHOLDERS = (
    *("/metadata/annotations", "/metadata/labels", "/metadata/namespace", "/metadata/finalizers"),
    *("/spec/clusterIP", "/ports/nodePort", "/spec/healthCheckNodePort"),
)
"""Templates leave these null or empty for the API server or another client to fill in."""
_AUTOPILOT_ADJUSTMENT = "autopilot.gke.io/resource-adjustment"


def omit_placeholders(value: Any, path: str = "") -> Any:
    """Return a manifest without the empty fields that would otherwise delete what other clients have set."""
    if isinstance(value, list):
        return [omit_placeholders(item, path) for item in value]
    if not isinstance(value, dict):
        return value
    return {
        key: omit_placeholders(child, f"{path}/{key}")
        for key, child in value.items()
        if child not in (None, "", 0) or not f"{path}/{key}".endswith(_PLACEHOLDERS)
    }


def adopt_adjusted_resources(manifest: Object, live: Object) -> Object:
    """Replace each container's resources with the live ones, if GKE Autopilot recorded that as its adjustment."""
    try:
        adjustment = json.loads(fields.text(live, "metadata", "annotations", _AUTOPILOT_ADJUSTMENT))
    except ValueError, RecursionError:
        return manifest
    manifest = copy.deepcopy(manifest)
    for key in ("containers", "initContainers"):
        requested, adjusted = (
            {fields.text(item, "name"): _get_amounts(item) for item in fields.items(adjustment, side, key)}
            for side in ("input", "output")
        )
        running = {item["name"]: fields.mapping(item, "resources") for item in fields.items(pod_spec(live), key)}
        for container in fields.items(pod_spec(manifest), key):
            name, wanted = fields.text(container, "name"), _get_amounts(container.get("resources"))
            is_in_place = name in running and same("/resources", adjusted.get(name), _get_amounts(running[name]))
            if is_in_place and same("/resources", requested.get(name), wanted):
                container["resources"] = running[name]
    return manifest


def _get_amounts(resources: Any) -> Any:
    return apply_defaults({key: fields.mapping(resources, key) for key in ("limits", "requests")}, "/resources")
