"""Check the addresses and node ports of a Service that is created again. A dry run misses a taken cluster IP."""

import copy
from collections.abc import Iterator, Sequence
from dataclasses import replace

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions.restore.compute import Obstacle, Restore, RestoreRefused, drop_fields


def release_taken_ports(restore: Restore, services: Sequence[Object]) -> Restore:
    """Return the creation without the automatic node ports that one of ``services`` has taken since.

    Raises ``RestoreRefused`` if the manifest set a taken value, because it could not be applied to the result.
    """
    holders = {value: service for service in services for _, value in _iter_allocations(service)}
    manifest = copy.deepcopy(restore.result or {})
    taken = {path: value for path, value in _iter_allocations(manifest) if value in holders}
    for path, value in taken.items():
        if path in restore.pinned:
            message = f"{reference(holders[value])} now uses {value}; free it, or change the manifest that sets it"
            raise RestoreRefused(Obstacle.CHANGED_SINCE, message, [path])
    drop_fields(manifest, list(taken))
    return replace(restore, result=manifest, skipped=[*restore.skipped, *taken])


def _iter_allocations(service: Object) -> Iterator[tuple[str, object]]:
    """Yield each cluster IP and node port with the JSON Pointer of its field."""
    spec = fields.mapping(service, "spec")
    values = [
        *((f"/spec/{key}", spec.get(key)) for key in ("clusterIP", "healthCheckNodePort")),
        *(("/spec/clusterIPs", address) for address in fields.get_strings(spec, "clusterIPs")),
        *((f"/spec/ports/{n}/nodePort", port.get("nodePort")) for n, port in enumerate(fields.items(spec, "ports"))),
    ]
    return ((path, value) for path, value in values if value and value != "None")
