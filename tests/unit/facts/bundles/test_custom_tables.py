"""Rows about custom resources."""

import pytest

from incident_commander._facts.bundles.pasted.custom_tables import infer_status


@pytest.mark.parametrize(
    ("row", "condition"),
    [
        (
            {"READY": "False", "STATUS": "SecretSyncedError"},
            {"type": "Ready", "status": "False", "reason": "SecretSyncedError", "message": ""},
        ),
        (
            {"READY": "False", "STATUS": "build failed: no such file"},
            {"type": "Ready", "status": "False", "reason": "", "message": "build failed: no such file"},
        ),
        (
            {"PROGRAMMED": "False", "AGE": "3d"},
            {"type": "Programmed", "status": "False", "reason": "PROGRAMMED is False", "message": ""},
        ),
    ],
)
def test_columns_that_hold_or_not_are_conditions(row: dict[str, str], condition: dict[str, str]) -> None:
    assert infer_status(row)["conditions"] == [condition]


def test_a_state_comes_with_its_reason() -> None:
    assert infer_status({"STATE": "pending", "REASON": "404", "READY": "2"}) == {"phase": "pending", "reason": "404"}


def test_what_shows_no_state_has_none() -> None:
    assert infer_status({"NAME": "lan", "AUTO ASSIGN": "true", "AGE": "2h"}) == {}


def test_argo_cd_has_two() -> None:
    row = {"SYNC STATUS": "OutOfSync", "HEALTH STATUS": "Degraded"}
    assert infer_status(row) == {"sync": {"status": "OutOfSync"}, "health": {"status": "Degraded"}}
