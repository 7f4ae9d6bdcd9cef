"""The timeline of changes, as the analysers use it."""

from collections.abc import Iterator
from datetime import timedelta

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.changes.edits import ChangeKind, EditReader, ObjectEdit

LOOKBACK = timedelta(days=2)
"""Gradual resource exhaustion can take this long to show."""
_POD_CHANGES = (ChangeKind.RELEASE, ChangeKind.CONFIG, ChangeKind.SECRET)


def list_pod_edits(case: Case, workload: Workload) -> list[ObjectEdit]:
    """Return the workload's releases and the edits of its configuration, oldest first. A restart is not a change."""
    return [edit for edit in _read_edits(case) if workload.ref in edit.workloads and edit.kind in _POD_CHANGES]


@cached_per_case
def _read_edits(case: Case) -> Iterator[ObjectEdit]:
    yield from EditReader(case.evidence, (case.symptom_at or case.now) - LOOKBACK).read()
