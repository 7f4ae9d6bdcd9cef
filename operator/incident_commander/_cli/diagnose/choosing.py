"""Select the most relevant timeline entries when not all fit. Pure."""

from bisect import bisect
from collections.abc import Collection, Sequence
from datetime import datetime, timedelta

from incident_commander._facts.changes.timeline import Change
from incident_commander.api.statement import CitationKind

_SYMPTOM_WINDOW = timedelta(minutes=10)
"""A change this close to a symptom may have caused it."""


def without_alerts(changes: Sequence[Change]) -> list[Change]:
    """Drop alerts, which have their own section and would crowd out other entries."""
    return [c for c in changes if c.evidence is None or c.evidence.kind is not CitationKind.ALERT]


def select_changes(changes: Sequence[Change], refs: Collection[str], limit: int) -> list[Change]:
    """Select up to ``limit`` entries in order, preferring those on the ``refs`` objects or close to a symptom."""
    related = {id(c) for c in changes if _is_related(c, refs)}
    symptoms = [c for c in changes if c.symptom]
    times = sorted(c.at for c in [c for c in symptoms if id(c) in related] or symptoms)

    def rank(change: Change) -> tuple[int, timedelta, float]:
        distance, is_related = _distance_to_nearest(change.at, times), id(change) in related
        return 2 - is_related - (distance <= _SYMPTOM_WINDOW), distance, -change.at.timestamp()

    ranked = sorted(changes, key=rank)
    ranked_symptoms, ranked_changes = [c for c in ranked if c.symptom], [c for c in ranked if not c.symptom]
    top_changes = ranked_changes[: limit - min(len(ranked_symptoms), limit * 3 // 8)]
    shown = {id(c) for c in (*top_changes, *ranked_symptoms[: limit - len(top_changes)])}
    return [c for c in changes if id(c) in shown]


def _is_related(change: Change, refs: Collection[str]) -> bool:
    """Return True if the change is to one of the objects, or to a pod or Service named after one."""
    _, _, name = change.ref.partition("/")
    return any(f"{name}-".startswith(f"{ref.partition('/')[2]}-") for ref in refs)


def _distance_to_nearest(at: datetime, times: Sequence[datetime]) -> timedelta:
    """Return the distance from ``at`` to the nearest of the sorted times."""
    index = bisect(times, at)
    return min((abs(at - other) for other in times[max(index - 1, 0) : index + 1]), default=timedelta.max)
