"""The path to a change in another namespace of the group. Only its Services and the change itself are known."""

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.suspect_path.ends import PathEnd
from incident_agents._diagnosis.suspect_path.route import Step, find_route
from incident_commander._core.tables.attribution.facts import Content
from incident_commander._facts.changes.edits import ChangeKind
from incident_commander._facts.workloads.shared_changes import SharedChange
from incident_commander.api.suspect_path import PathEdge, PathEdgeKind, PathHealth

_WORKLOAD_CHANGES = (ChangeKind.RELEASE, ChangeKind.WORKLOAD, ChangeKind.SCALING)


def find_shared_route(case: Case, start: str, shared: SharedChange) -> list[Step]:
    """Return the steps to the first called Service, through the further ones, and to the changed object."""
    first, *further = _list_called_refs(shared)
    route = find_route(case, start, PathEnd(_list_services(shared)[0], frozenset({shared.caller})))
    route[-1] = Step(route[-1].edge, first)
    route += (Step(PathEdge(kind=PathEdgeKind.CALLS), ref) for ref in further)
    changed = str(shared.change.main_edit.object)
    return route if route[-1].ref == changed else [*route, Step(PathEdge(kind=PathEdgeKind.AFFECTED_BY), changed)]


def assess_shared_health(shared: SharedChange, ref: str) -> PathHealth | None:
    """Return the health of the changed dependency if it is down. Ready endpoints do not show that it is healthy."""
    if not shared.is_down or ref != _list_called_refs(shared)[-1]:
        return None
    is_scaled_to_zero = shared.content is Content.STOP and shared.change.kind is ChangeKind.SCALING
    return PathHealth.SCALED_TO_ZERO if is_scaled_to_zero else PathHealth.UNHEALTHY


def _list_called_refs(shared: SharedChange) -> list[str]:
    """Return the called Services. If the last one's backend was changed, that workload replaces it."""
    services, edit = _list_services(shared), shared.change.main_edit
    return [*services[:-1], str(edit.object)] if edit.kind in _WORKLOAD_CHANGES else services


def _list_services(shared: SharedChange) -> list[str]:
    return [f"Service/{namespace}/{name}" for namespace, name in shared.route]
