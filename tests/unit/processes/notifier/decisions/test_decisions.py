"""A press is written as the person who pressed; who may not is told so, and an Event names them."""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

import pytest

from incident_commander import errors
from incident_commander._core.ports import Press
from incident_commander._processes.notifier.decisions.decisions import Decisions
from incident_commander._processes.notifier.sample import DIGEST
from incident_commander.api import kinds
from incident_commander.errors import ConfigurationError
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.world import World

CLAIM = Press("slack", "T1/U1", "ann", "Claim", "shop", "web", "")
PEOPLE = {("slack", "T1/U1"): "ann@example.com"}


class Desk:
    """An Incident, and somebody's presses."""

    def __init__(self, people: Mapping[tuple[str, str], str] = PEOPLE) -> None:
        self.world = World(1)
        self.world.add_namespace("shop")
        self.world.apply(kinds.INCIDENT, "shop", {"metadata": {"name": "web"}, "spec": {}})
        own = self.world.cluster(service_account("coordinator"))
        self.people = people
        self.decisions = Decisions(own, self.world.cluster, lambda: self.people, self.world.clock)

    @property
    def claim(self) -> Any:
        return self.world.api.get(kinds.INCIDENT, "shop", "web")["spec"].get("claim")

    def events(self) -> list[str]:
        return [event["message"] for event in self.world.api.store.scan(kinds.EVENT, "shop")]

    def writers(self) -> list[str]:
        return [e.call.user for e in self.world.audit.writes() if e.call.resource == kinds.INCIDENT.resource]


async def test_it_is_the_person_who_writes_and_once_only() -> None:
    desk = Desk()
    assert "ann@example.com claimed" in await desk.decisions.handle_press(CLAIM)
    assert "you already claimed" in await desk.decisions.handle_press(CLAIM)
    assert desk.claim["by"] == "ann@example.com"
    assert desk.writers() == ["ann@example.com"]
    assert desk.events() == []


@pytest.mark.parametrize(("people", "said"), [(PEOPLE, "user is ann@example.com"), ({}, "can add T1/U1")])
async def test_a_button_of_a_test_decides_nothing_and_says_who_pressed(
    people: Mapping[tuple[str, str], str], said: str
) -> None:
    desk = Desk(people)
    told = await desk.decisions.handle_press(replace(CLAIM, plan_digest=DIGEST))
    assert told.startswith("This was a test: the button works, and nothing was recorded.")
    assert said in told
    assert (desk.claim, desk.writers(), desk.events()) == (None, [], [])


async def test_who_is_in_no_table_is_told_and_named_in_one_event() -> None:
    desk = Desk({})
    for _ in range(2):
        assert "An administrator can add T1/U1 to notifications.people" in await desk.decisions.handle_press(CLAIM)
    assert desk.claim is None
    assert desk.events() == ["ann (T1/U1) pressed Claim in slack: T1/U1 is not listed in notifications.people"]


@pytest.mark.parametrize(
    ("refusal", "said"),
    [
        (errors.Forbidden('User "ann@example.com" cannot patch resource "incidents"'), "incident-approver"),
        (errors.Forbidden('coordinator" cannot impersonate resource "users"'), "permission to impersonate"),
        (errors.Unavailable("no answer"), "press again"),
    ],
)
async def test_a_no_of_the_cluster_is_passed_on(refusal: errors.ClusterError, said: str) -> None:
    desk = Desk()
    desk.world.faults.inject(lambda: refusal, user="ann@example.com")
    assert said in await desk.decisions.handle_press(CLAIM)
    assert len(desk.events()) == isinstance(refusal, errors.Forbidden)


async def test_a_user_without_access_does_not_learn_who_claimed() -> None:
    desk = Desk({**PEOPLE, ("slack", "T1/U2"): "bob"})
    await desk.decisions.handle_press(CLAIM)
    desk.world.faults.inject(lambda: errors.Forbidden("denied"), user="bob", times=None)
    for decision in ("Claim", "Release", "Approve"):
        response = await desk.decisions.handle_press(replace(CLAIM, person="T1/U2", decision=decision))
        assert "bob lacks permission" in response
        assert "ann@example.com" not in response


async def test_a_change_in_between_has_it_looked_at_anew() -> None:
    desk = Desk()
    desk.world.faults.inject(lambda: errors.Conflict("changed"), user="ann@example.com", times=2)
    assert "Recorded" in await desk.decisions.handle_press(CLAIM)
    desk.world.faults.inject(lambda: errors.Conflict("changed"), user="ann@example.com", times=None)
    snooze = Press("slack", "T1/U1", "ann", "Snooze", "shop", "web", "")
    assert "keeps changing" in await desk.decisions.handle_press(snooze)


async def test_press_outlasts_a_burst_of_write_conflicts() -> None:
    desk = Desk()
    desk.world.faults.inject(lambda: errors.Conflict("changed"), user="ann@example.com", times=10)
    await desk.decisions.handle_press(CLAIM)
    assert desk.claim is not None


async def test_of_an_incident_that_is_gone_a_stranger_learns_nothing() -> None:
    gone = Press("slack", "T1/U1", "ann", "Claim", "shop", "gone", "")
    assert await Desk().decisions.handle_press(gone) == "This Incident no longer exists."
    assert "notifications.people" in await Desk({}).decisions.handle_press(gone)


async def test_without_a_table_that_can_be_used_nobody_decides() -> None:
    desk = Desk()

    def broken() -> Mapping[tuple[str, str], str]:
        raise ConfigurationError("entry 1: user is ''")

    desk.decisions._people = broken
    assert "cannot be used" in await desk.decisions.handle_press(CLAIM)
    assert desk.claim is None


@pytest.mark.parametrize("name", ["web", "only-in-west"])
async def test_press_for_another_cluster_changes_nothing(name: str) -> None:
    desk = Desk()
    response = await desk.decisions.handle_press(replace(CLAIM, name=name, uid="other", cluster="cluster=west"))
    assert "cluster=west" in response
    assert desk.writers() == []
    await desk.decisions.handle_press(
        replace(CLAIM, uid=desk.world.api.get(kinds.INCIDENT, "shop", "web")["metadata"]["uid"])
    )
    assert desk.claim["by"] == "ann@example.com"
