import json

import pytest

from bench.automatic_writes import compare, record_seed

AUTOMATIC = {"change": "RollbackRollout: Deployment shop/cart", "atSeconds": 900, "approved": False}
APPROVED = AUTOMATIC | {"approved": True}


def store(directory, writes, trial="a"):
    directory.mkdir()
    (directory / "7.json").write_text(json.dumps({"trial": trial, "families": ["deadlock"], "writes": writes}))
    return directory


@pytest.mark.parametrize(
    ("old", "new", "gained", "lost"),
    [
        ([AUTOMATIC], [AUTOMATIC | {"atSeconds": 910}], 0, 0),
        ([APPROVED], [AUTOMATIC], 1, 0),
        ([], [AUTOMATIC], 1, 0),
        ([AUTOMATIC], [AUTOMATIC, AUTOMATIC], 1, 0),
        ([AUTOMATIC], [APPROVED], 0, 1),
        ([], [APPROVED], 0, 0),
    ],
)
def test_only_an_added_automatic_write_fails(tmp_path, capsys, old, new, gained, lost):
    assert compare(store(tmp_path / "old", old), store(tmp_path / "new", new)) == gained
    assert {f"Became automatic: {gained}", f"No longer automatic: {lost}"} <= set(capsys.readouterr().out.splitlines())


def test_records_of_different_trials_fail(tmp_path):
    assert compare(store(tmp_path / "old", []), store(tmp_path / "new", [], trial="b")) == 1


def test_a_record_names_the_action_and_its_object():
    (write,) = record_seed(1)["writes"]
    assert write["change"].startswith("RollbackRollout: Deployment billing/payments")
    assert not write["approved"]
