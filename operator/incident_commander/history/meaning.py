"""What was found by its words, ordered by what it means, too, as an embedding model has it. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from itertools import islice

from incident_commander.api.explanation import MOST_COMPARED
from incident_commander.api.pattern import Pattern
from incident_commander.evidence.texts import near
from incident_commander.history.audience import may_recall
from incident_commander.ports import Similar

_WEIGHT = 0.15
"""Beside the share of common words. From 0.08 to 0.5 ``bench/remembered.py`` finds nearly the same."""


def comparable(to: Pattern, past: Sequence[Pattern]) -> list[Pattern]:
    """It, and the texts before it that are worth a model's look, the nearest by their words first."""
    before = near(to.text, [one for one in past if may_recall(one, to)])
    found = sorted(before, key=lambda one: one.share, reverse=True)
    return [to, *islice((one.pattern for one in found), MOST_COMPARED)]


def ordered(found: Iterable[Similar], likenesses: Mapping[str, int]) -> list[Similar]:
    """Those that were compared change places with each other; the others keep theirs. By UID, in percent."""
    found = [*found]
    moved = [one for one in found if one.pattern.uid in likenesses]
    again = iter(sorted(moved, key=lambda one: one.share + _WEIGHT * likenesses[one.pattern.uid] / 100, reverse=True))
    return [next(again) if one.pattern.uid in likenesses else one for one in found]
