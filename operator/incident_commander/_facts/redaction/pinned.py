"""Tell the addresses and ports that a Service's manifest sets from those that the API server allocated. Pure."""

import json
from collections.abc import Iterator

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.managed_fields import owned_paths
from incident_commander._facts.redaction.trim import read_last_applied


def list_pinned_fields(service: Object) -> tuple[str, ...]:
    """Return the JSON Pointers of the allocatable fields that a client set. No manager owns an allocated value."""
    owned = {path for entry in fields.items(service, "metadata", "managedFields") for path in owned_paths(entry)}
    spec, applied = fields.mapping(service, "spec"), fields.mapping(read_last_applied(service), "spec")

    def iter_pinned() -> Iterator[str]:
        for key in ("clusterIP", "clusterIPs", "healthCheckNodePort"):
            if spec.get(key) and (("f:spec", f"f:{key}") in owned or applied.get(key) == spec[key]):
                yield f"/spec/{key}"
        applied_ports = [port.get("nodePort") for port in fields.items(applied, "ports")]
        for index, port in enumerate(fields.items(spec, "ports")):
            item = json.dumps({"port": port.get("port"), "protocol": port.get("protocol")}, separators=(",", ":"))
            is_owned = ("f:spec", "f:ports", f"k:{item}", "f:nodePort") in owned
            if port.get("nodePort") and (is_owned or port["nodePort"] in applied_ports):
                yield f"/spec/ports/{index}/nodePort"

    return tuple(iter_pinned())
