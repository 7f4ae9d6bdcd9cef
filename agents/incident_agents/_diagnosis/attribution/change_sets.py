"""Relate a change to the change set that it came with, and to the other workloads of its application."""

from collections.abc import Iterator

from incident_agents._diagnosis.attribution.candidates import list_timeline
from incident_agents._diagnosis.attribution.failures import find_breakdown_after
from incident_agents._diagnosis.attribution.outages import list_dependants, measure_workloads
from incident_agents._diagnosis.attribution.suspect import Observation
from incident_agents._diagnosis.case import Case, cached_per_case
from incident_commander._core.tables.attribution.facts import Link
from incident_commander._facts.changes.change_sets import Basis, ChangeSet, Siblings, list_change_sets
from incident_commander._facts.changes.edits import ObjectEdit
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.applications import Application
from incident_commander._fixes.planning.change_steps import CHANGE_SET, FAILING_WORKLOADS, encode_list
from incident_commander.api.plan import MAX_STEPS

DEPLOYED_TOGETHER = "several objects were deployed together"
APPLIED_TOGETHER = "several objects were applied together, and only their times show that they belong together"


@cached_per_case
def list_recent_sets(case: Case) -> list[ChangeSet]:
    """Return the change sets of the timeline, oldest first."""
    return list_change_sets(list_timeline(case))


def find_basis(case: Case, change: Change, other: Change | None = None) -> Basis | None:
    """Return what joins the change's set, or None if it has none or ``other`` belongs to another."""
    number = _find_number(case, change)
    if number is None or (other is not None and _find_number(case, other) != number):
        return None
    return _get_basis(case, number)


def list_deployed_with(case: Case, change: Change) -> frozenset[str]:
    """Return the workloads that any part of the change's set affected directly, and their callers."""
    return frozenset() if (number := _find_number(case, change)) is None else _list_reached(case, number)


def list_siblings(case: Case, change: Change) -> frozenset[str]:
    """Return the workloads of the applications that the changed objects belong to."""
    return frozenset[str]().union(*(_list_members(case, each) for each in _list_applications(change)))


def iter_sibling_links(case: Case, change: Change, path: frozenset[str]) -> Iterator[Observation]:
    """Yield a link to a failing workload of the same application. Its dependencies may be configured in a Secret."""
    for application in _list_applications(change):
        for ref in sorted(_list_members(case, application) & path):
            yield Link.NEIGHBOUR, f"only the timing and {application}, which {ref} also belongs to, link them"


def describe_change_set(case: Case, change: Change) -> dict[str, str]:
    """Return the facts that name the change's set and the workloads that began to fail with it.

    There are none if a client without ownership metadata made only this change.
    """
    if (number := _find_number(case, change)) is None:
        return {}
    change_set = list_recent_sets(case)[number]
    if change_set.application is None and len(change_set.changes) == 1 and not list_siblings(case, change):
        return {}
    related = (_list_reached(case, number) | list_siblings(case, Change(change_set.edits))) & case.by_ref.keys()
    degraded, _ = measure_workloads(case, change_set.at)
    failing = (ref for ref in related if ref in degraded or find_breakdown_after(case, case.by_ref[ref], change_set.at))
    names = sorted(case.by_ref[ref].short_ref for ref in failing)[:MAX_STEPS]
    return {CHANGE_SET: str(change_set), **encode_list(FAILING_WORKLOADS, names)}


def _find_number(case: Case, change: Change) -> int | None:
    """Return the index of the change's set. An inferred edit or a CronJob's run is in none."""
    numbers = _index_edits(case)
    return next((numbers[key] for edit in change.edits if (key := _identify_edit(edit)) in numbers), None)


def _identify_edit(edit: ObjectEdit) -> tuple[object, ...]:
    """Return a key that survives the redating of a candidate's effects."""
    return str(edit.object), edit.at, edit.author


def _list_applications(change: Change) -> list[Application]:
    """Return the edited applications. A new object is linked only by what it uses, and a fix by its verification."""
    edits = () if change.is_own else (edit for edit in change.edits if edit.verb != "created")
    return list(dict.fromkeys(edit.application for edit in edits if edit.application))


@cached_per_case
def _index_edits(case: Case) -> dict[tuple[object, ...], int]:
    return {_identify_edit(edit): number for number, each in enumerate(list_recent_sets(case)) for edit in each.edits}


@cached_per_case
def _index_siblings(case: Case) -> Siblings:
    return Siblings(case.evidence.objects)


@cached_per_case
def _list_members(case: Case, application: Application) -> frozenset[str]:
    return frozenset(
        ref for ref in map(reference, _index_siblings(case).list_members(application)) if ref in case.by_ref
    )


@cached_per_case
def _get_basis(case: Case, number: int) -> Basis:
    return list_recent_sets(case)[number].basis


@cached_per_case
def _list_reached(case: Case, number: int) -> frozenset[str]:
    whole = Change(list_recent_sets(case)[number].edits)
    return list_dependants(case, whole.workloads | whole.callers)
