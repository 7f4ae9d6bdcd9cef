"""The scorecard's count of outages that needed no page."""

from collections import defaultdict
from collections.abc import Sequence

from incident_commander._reporting.history.outages import list_members, merge_outages
from incident_commander._reporting.history.record import Record
from incident_commander._reporting.scorecard.paging import Paging
from incident_commander._reporting.scorecard.score import FixResult
from incident_commander._reporting.views.base import View

_PRECEDENCE = (Paging.PAGED, None, Paging.AVOIDABLE, Paging.NOT_PAGED)
"""The first of these that one of an outage's Incidents has is the outage's."""


class OutageScore(View):
    """The outages of one namespace. `withoutPage`, `avoidable`, `paged` and `unknown` add up to `total`."""

    total: int
    without_page: int
    """Outages that ended without a page."""
    without_page_fixed: int
    """Of those, the outages in which the operator applied a fix."""
    without_page_undone: int
    """Of those, the outages whose fix a user undid."""
    avoidable: int
    """Outages that paged only for a fix which the preset auto would have applied."""
    avoidable_rejected: int
    """Of those, the outages whose fix a user rejected."""
    avoidable_undone: int
    """Of those, the outages whose fix a user approved and then undid."""
    paged: int
    """Outages that would also have paged under the preset auto."""
    unknown: int
    """Outages whose records do not show this, such as those of earlier releases."""


def count_outages(records: Sequence[Record]) -> OutageScore | None:
    """Count linked Incidents once, and an effect of another namespace's outage not at all. Return None for none."""
    failures = [
        r for r in records if r.paging is not Paging.NO_OUTAGE and (r.paging or (r.alerts and not r.prediction))
    ]
    groups: dict[Paging | None, list[list[Record]]] = defaultdict(list)
    for members in map(list_members, merge_outages(failures)):
        if not all(record.root and record.paging is Paging.NOT_PAGED for record in members):
            groups[min(map(_get_paging, members), key=_PRECEDENCE.index)].append(members)
    if not groups:
        return None
    silent, avoidable = groups[Paging.NOT_PAGED], groups[Paging.AVOIDABLE]
    return OutageScore(
        total=sum(map(len, groups.values())),
        without_page=len(silent),
        without_page_fixed=sum(any(record.changed for record in members) for members in silent),
        without_page_undone=_count_result(silent, FixResult.UNDONE),
        avoidable=len(avoidable),
        avoidable_rejected=_count_result(avoidable, FixResult.REJECTED),
        avoidable_undone=_count_result(avoidable, FixResult.UNDONE),
        paged=len(groups[Paging.PAGED]),
        unknown=len(groups[None]),
    )


def _get_paging(record: Record) -> Paging | None:
    """Return None for an outage without a page that is not known to have ended, unless a user undid its fix."""
    has_ended = record.over is not None or record.undone
    return record.paging if has_ended or record.paging is not Paging.NOT_PAGED else None


def _count_result(outages: Sequence[Sequence[Record]], result: FixResult) -> int:
    return sum(any(fix.result is result for r in members if r.score for fix in r.score.fixes) for members in outages)
