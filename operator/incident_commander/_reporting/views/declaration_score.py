"""The scorecard's count of the pages that the declaration ``safe`` would have saved."""

from collections import defaultdict
from collections.abc import Sequence

from incident_commander._reporting.history.record import Record
from incident_commander._reporting.scorecard.score import FixResult, UndeclaredRollback
from incident_commander._reporting.views.base import View


class DeclarationScore(View):
    """The rollbacks of one workload that lacked only `incidentcommander.io/rollback: safe`."""

    workload: str
    """`Kind/name`. A rollback of several workloads counts for each."""
    rollbacks: int
    pages_saved: int
    """Rollbacks whose request was their Incident's only page, and that mode Auto would have applied instead."""
    rejected: int
    undone: int
    """Rollbacks that a user approved and then undid."""
    failed: int
    """Rollbacks that a user approved, and that failed verification."""


def count_undeclared(records: Sequence[Record]) -> list[DeclarationScore]:
    """Return one row for each workload, most saved pages first."""
    groups: dict[str, list[UndeclaredRollback]] = defaultdict(list)
    for rollback in filter(None, (record.score.undeclared for record in records if record.score)):
        for workload in rollback.workloads:
            groups[workload].append(rollback)
    rows = [
        DeclarationScore(
            workload=workload,
            rollbacks=len(rollbacks),
            pages_saved=sum(rollback.saves_page for rollback in rollbacks),
            rejected=sum(rollback.result is FixResult.REJECTED for rollback in rollbacks),
            undone=sum(rollback.result is FixResult.UNDONE for rollback in rollbacks),
            failed=sum(rollback.result is FixResult.FAILED_VERIFICATION for rollback in rollbacks),
        )
        for workload, rollbacks in groups.items()
    ]
    return sorted(rows, key=lambda row: (-row.pages_saved, row.workload))
