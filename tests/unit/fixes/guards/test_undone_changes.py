"""A change that took a fix back names the person who wanted it so."""

from dataclasses import replace
from datetime import timedelta

import pytest

from incident_commander._core.ports import Version
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._fixes.guards.undone_changes import attribute_undos
from incident_commander.api.incident import StepOutcome
from incident_commander.api.kinds import DEPLOYMENT
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from tests.unit.fixes.guards.scene import NOW, past

UNDONE = replace(past(StepOutcome.UNDONE, minutes_ago=10), undone_by="ann")


def written(minutes_ago: float, by: str = FIELD_MANAGER_EXECUTOR, name: str = "web") -> Version:
    at = NOW - timedelta(minutes=minutes_ago)
    return Version(DEPLOYMENT, "shop", name, uid="u", at=at, by=by, content={}, digest="d")


def test_the_undo_and_not_the_fix_is_for_a_person() -> None:
    undo, fix = attribute_undos([written(9.99), written(10.2)], [UNDONE])
    assert ObjectChange(undo, None).summary == "reverted for ann by Incident Commander"
    assert ObjectChange(fix, None).summary == "changed by Incident Commander"


@pytest.mark.parametrize(
    "other",
    [written(10, "kubectl-edit"), written(10, name="api"), written(11)],
    ids=["by another", "elsewhere", "before"],
)
def test_nothing_else_is(other: Version) -> None:
    assert attribute_undos([other], [UNDONE]) == [other]


def test_an_undo_that_nobody_asked_for_names_nobody() -> None:
    assert attribute_undos([written(10)], [replace(UNDONE, undone_by="")]) == [written(10)]


def test_who_only_took_a_field_away_is_known_by_the_time() -> None:
    (undo,) = attribute_undos([written(10, by="")], [UNDONE])
    assert (undo.by, undo.undone_for) == (FIELD_MANAGER_EXECUTOR, "ann")
