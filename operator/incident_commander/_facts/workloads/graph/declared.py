"""The dependencies that ServiceProfiles declare. A profile speaks only for the workloads of its own namespace."""

from collections.abc import Iterable, Iterator
from functools import partial

from pydantic import ValidationError

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.cache import cached_per_version
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander._facts.workloads.calls import parse_service_host
from incident_commander._facts.workloads.graph.edges import Edge, EdgeKind, EdgeSource
from incident_commander._facts.workloads.graph.inventory import Inventory
from incident_commander.api import kinds
from incident_commander.api.service_profile import DeclaredDependency, ServiceProfile, select_profile

_STORE = "Store"


def find_declared_edges(inventory: Inventory) -> Iterator[Edge]:
    """Yield an edge from each selected workload to each of its profiles' dependencies."""
    stored = inventory.topology.list_objects(kinds.SERVICE_PROFILE)
    profiles = [(obj, profile) for obj in stored if (profile := _parse_profile(obj)) is not None]
    for workload in inventory.workloads if profiles else ():
        lineage = inventory.topology.chain(workload)  # A CronJob's profile applies to its Jobs.
        subjects = [(build_target_ref(obj), fields.strings(obj, "metadata", "labels")) for obj in lineage]
        for obj, profile in profiles:
            if any(select_profile(ref, labels, [profile]) for ref, labels in subjects):
                for n, dependency in enumerate(profile.spec.dependencies or ()):
                    yield from _build_edges(inventory, workload, dependency, obj, f"spec.dependencies[{n}].name")


def list_declared_names(profiles: Iterable[Object]) -> set[str]:
    """Return the names of all Services and workloads that the profiles declare as called."""
    parsed = filter(None, map(_parse_profile, profiles))
    declared = (dependency for profile in parsed for dependency in profile.spec.dependencies or ())
    return {d.name.partition(".")[0] if d.kind == "Service" else d.name for d in declared if d.kind != _STORE}


def _build_edges(
    inventory: Inventory, workload: Object, dependency: DeclaredDependency, profile: Object, path: str
) -> Iterator[Edge]:
    namespace, origin = fields.namespace(workload), reference(inventory.topology.top(workload))
    cite, local = partial(citing.cite_object, profile, path), f"{dependency.kind}/{namespace}/{dependency.name}"
    if dependency.kind == _STORE:
        yield Edge(reference(workload), local, EdgeKind.SHARES_STORE, EdgeSource.PROFILE, cite)
        return
    if dependency.kind != kinds.SERVICE.kind:
        yield from [Edge(origin, local, EdgeKind.CALLS, EdgeSource.PROFILE, cite)] if local != origin else []
        return
    other, name = parse_service_host(dependency.name, namespace)
    # Another tenant's Service stays a name, even if it was read: a declaration is no consent of its owner.
    if other == namespace and (service := inventory.services.get((other, name))):
        calls = inventory.iter_calls(origin, service, EdgeSource.PROFILE, cite)
        yield from (edge for edge in calls if edge.target != origin)
    elif name:
        yield Edge(origin, f"Service/{other}/{name}", EdgeKind.CALLS, EdgeSource.PROFILE, cite)


@cached_per_version
def _parse_profile(obj: Object) -> ServiceProfile | None:
    """Return a profile's selection and dependencies; None if it has none, or if the API server would reject them."""
    spec = fields.mapping(obj, "spec")
    if not spec.get("dependencies"):
        return None
    relevant = {key: spec[key] for key in ("targets", "selector", "dependencies") if key in spec}
    metadata = {"namespace": fields.namespace(obj), "name": fields.name(obj)}
    try:
        return ServiceProfile.model_validate({"metadata": metadata, "spec": relevant})
    except ValidationError:
        return None
