"""Limits that all pods of a node share, and who uses them up."""

from typing import Any

import pytest

from incident_commander._core.ports import Series
from incident_commander._facts.snapshot.evidence import Note
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import NOW, ended, log
from tests.unit.agents.diagnosis.shop import shop

FORK = "runtime: failed to create new OS thread (have 9 already; errno=11)"
ZOMBIES = Note(
    "ps-node-a", ("$ ps -eo stat,comm | sort | uniq -c", "  31000 Z    chrome <defunct>", "     11 Ss   pause")
)


def counted(name: str, pod: str, value: float) -> Series:
    return Series({"__name__": name, "namespace": "shop", "pod": pod}, ((NOW.timestamp(), value),))


def verdict(*sick: str, **more: Any) -> Hypothesis:
    made = shop()
    for name in sick:
        made.pods[name]["spec"]["nodeName"] = "node-a"
        made.restarts(name, lastState=ended(2, "Error"))
        made.logs.append(log(made.pods[name], FORK, container=name, previous=True))
    return made.diagnose(**more).hypotheses[0]


@pytest.mark.parametrize("notes", [(), (ZOMBIES,)])
def test_whoever_has_most_processes_of_a_node_is_to_blame_and_not_who_gets_none(notes: tuple[Note, ...]) -> None:
    rows = [counted("container_processes", f"{name}-6d4b75cb6d-abcde", n) for name, n in (("web", 12), ("db", 31010))]
    top = verdict("web", series={"container_processes": rows}, notes=notes)
    assert (top.cause, str(top.object)) == (Cause.RESOURCE_LIMIT_REACHED, "Deployment/shop/db")
    assert "has no process IDs left" in top.summary
    assert ("reaps" in top.facts["remedy"]) is bool(notes)


def test_dead_processes_that_nobody_is_known_for_are_a_matter_of_the_node() -> None:
    top = verdict("web", notes=(ZOMBIES,))
    assert str(top.object) == "Node/node-a"
    assert "31000 zombie processes of chrome" in top.summary


def test_two_on_one_node_that_get_none_point_to_the_node_and_one_alone_to_itself() -> None:
    assert str(verdict("web", "orders").object) == "Node/node-a"
    assert str(verdict("web").object) == "Deployment/shop/web"
