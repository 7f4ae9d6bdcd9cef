"""An error is linked to a change if it names an edited setting of more than one word."""

import pytest

from incident_agents._diagnosis.attribution import setting_names
from incident_commander._facts.changes.differences import diff_values
from tests.unit.facts.releases.test_paths import ChangeKind, change


def container(**fields):
    return {"containers": [{"name": "web", **fields}]}


def variable(value):
    return container(env=[{"name": "QUEUE_DEPTH", "value": value}])


@pytest.mark.parametrize(
    ("old", "new", "error", "name"),
    [
        (variable("9"), variable("5"), "queue depth exceeded", "QUEUE_DEPTH"),
        (variable("9"), variable("5"), "QUEUE_DEPTH_LIMIT exceeded", ""),
        (container(args=["--max-body=9"]), container(args=["--max-body=5"]), "above maxBody", "max-body"),
        (
            {"data": {"a.ini": "x\npool_size = 9"}},
            {"data": {"a.ini": "x\npool_size = 5"}},
            "pool_size hit",
            "pool_size",
        ),
        ({"data": {"a.ini": "x\npool_size = 9"}}, {"data": {"a.ini": "y\npool_size = 9"}}, "pool_size in a.ini", ""),
        ({"data": {"PORT": "80"}}, {"data": {"PORT": "81"}}, "port closed", ""),
    ],
)
def test_named_setting(monkeypatch, old, new, error, name):
    monkeypatch.setattr(setting_names, "list_differences", lambda _: list(diff_values(old, new)))
    assert setting_names.find_named_setting(change(ChangeKind.CONFIG, 0), error) == name
