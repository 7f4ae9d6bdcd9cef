"""Whether a write without a plan, such as a user's revert or an undo, crosses a deployment marked ``never``. Pure."""

from collections.abc import Iterable, Sequence
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._core.tables.autonomy.way_back_facts import Declaration
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.workloads.declarations import list_barriers, list_crossed_barriers, resolve_declaration
from incident_commander._facts.workloads.dependants import find_dependants
from incident_commander._facts.workloads.revisions import RevisionHistory
from incident_commander.api.blast_radius import Dependency
from incident_commander.api.names import ANNOTATION_ROLLBACK


def list_concerned_workloads(target: Object, objects: Objects) -> Sequence[Object]:
    """Return the written workload, or the workloads that read, are scaled by or stand behind the written object."""
    if fields.mapping(target, "spec", "template") or fields.mapping(target, "spec", "jobTemplate"):
        return [target]
    return [d.workload for d in find_dependants(target, objects) if d.dependency is not Dependency.CLIENT]


def has_barrier(objects: Iterable[Object]) -> bool:
    """Return True if one of these objects, such as revisions or recorded versions, is marked ``never``."""
    return Declaration.NEVER in list_barriers(objects)


def is_return_forbidden(history: RevisionHistory, namespace: Object | None, destination: Object | None = None) -> bool:
    """Return True if the workload is marked ``never``, or was with a pod template that came after ``destination``."""
    crossed = list_crossed_barriers(history, destination) if destination else []
    return Declaration.NEVER in (resolve_declaration(history.workload, namespace), *crossed)


def has_barrier_since(history: RevisionHistory, namespace: Object | None, since: datetime) -> bool:
    """Return True if a release that is marked ``never`` was rolled out at that time or later."""
    later = [release for release in history.releases if release.since and release.since >= since]
    earlier = next((release.template for release in history.releases[len(later) :]), None)
    is_marked = has_barrier(obj for release in later for obj in (release.source, release.template))
    return bool(later) and (is_marked or is_return_forbidden(history, namespace, earlier))


def describe_barrier(obj: Object) -> str:
    """Name the object whose deployment a write would go back across."""
    name = f"{fields.text(obj, 'kind')}/{fields.name(obj)}"
    return f"it would go back across a deployment of {name} that is marked {ANNOTATION_ROLLBACK}: never"
