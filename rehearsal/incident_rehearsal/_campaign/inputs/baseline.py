"""A run without faults or the operator, which finds the user's workloads that do not work in the simulator."""

from dataclasses import replace

from incident_commander._facts.redaction.outbound import redact
from incident_commander.api import kinds
from incident_rehearsal._campaign.inputs.loading import LoadedInputs
from incident_rehearsal._campaign.manifests import SERVER_KINDS, describe_workload
from incident_rehearsal._campaign.site import TICK_SECONDS, Site
from incident_rehearsal._campaign.workload import KINDS, Workload
from incident_rehearsal._simulator.objects import name_of, namespace_of

UNHEALTHY = "Workloads that are unhealthy before any fault"
_MAX_STARTUP_SECONDS = 600


def exclude_unhealthy(loaded: LoadedInputs) -> LoadedInputs:
    """Move workloads that never become healthy to ``not_simulated``. Their trials would all count as missed fixes."""
    objects = loaded.inputs.workloads
    specs = [describe_workload(obj, objects) for obj in objects if obj["kind"] in SERVER_KINDS]
    if not specs:
        return loaded
    site = Site(0, specs, objects)
    site.world.prometheus.exporters.clear()
    unhealthy = list(site.workloads.values())
    while unhealthy and site.world.clock.elapsed() < _MAX_STARTUP_SECONDS:
        site.world.clock.advance(TICK_SECONDS)
        unhealthy = [workload for workload in unhealthy if not workload.is_healthy()]
    if not unhealthy:
        return loaded
    excluded = {(w.spec.kind, w.spec.namespace, w.spec.name) for w in unhealthy}
    remaining = tuple(obj for obj in objects if (obj["kind"], namespace_of(obj), name_of(obj)) not in excluded)
    warning = f"{len(unhealthy)} of {len(specs)} workloads are unhealthy before any fault; see Not simulated."
    return replace(
        loaded,
        inputs=replace(loaded.inputs, workloads=remaining),
        warnings=(*loaded.warnings, warning),
        not_simulated={**loaded.not_simulated, UNHEALTHY: [_describe_failure(site, w) for w in unhealthy]},
    )


def _describe_failure(site: Site, workload: Workload) -> str:
    """Name the workload with its serving pods and a Warning event, if it has one."""
    spec, store = workload.spec, site.world.api.store
    details = f"serving pods: {workload.count_serving()}"
    for event in store.scan(kinds.EVENT, spec.namespace):
        ref = event["involvedObject"]
        obj = store.get(KINDS[ref["kind"]], spec.namespace, ref["name"])
        if event["type"] == "Warning" and obj and site.find_owner(obj) is workload:
            details += f"; {redact(event['message'])}"
            break
    return f"{spec.kind} {spec.key} ({details})"
