"""A fix that helped is not taken back for what else befalls its workload, and none is proven by having no pods."""

import copy
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Any

import pytest

from incident_commander.api import kinds
from incident_commander.api.incident import Incident, Outcome, Phase, StepOutcome
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.behaviour import Behaviour, Context, Exit
from incident_rehearsal._simulator.objects import dig, kube_time
from incident_rehearsal._simulator.scenarios.catalogue import SCENARIOS
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation.run import approve_requests

CRASH = Exit(1, ("Traceback (most recent call last):", "KeyError: 'TAX'"))


async def until(system: RehearsedSystem, phase: Phase) -> None:
    def reached() -> bool:
        return any(dig(one, "status", "phase") == phase for one in system.world.api.store.scan(kinds.INCIDENT))

    assert await system.engine.run(seconds=3600, until=reached)


async def first_end(system: RehearsedSystem) -> Incident:
    """Of the Incident that is being measured."""
    (name,) = [one.metadata.name for one in system.incidents() if one.status.phase is Phase.VERIFYING]

    def ended() -> bool:
        (stored,) = [one for one in system.world.api.store.scan(kinds.INCIDENT) if one["metadata"]["name"] == name]
        return Phase(stored["status"]["phase"]).terminal

    assert await system.engine.run(seconds=3600, until=ended)
    return next(one for one in system.incidents() if one.metadata.name == name)


def edit(world: World, kind: kinds.Kind, namespace: str | None, name: str, change: Callable[[Any], object]) -> None:
    """As ``kubectl edit`` does."""

    def changed(old: Any) -> Any:
        new = copy.deepcopy(old)
        change(new["spec"])
        return new

    world.api.change(kind, namespace, name, changed, manager="kubectl-edit")


class Shop:
    """Release 2 crashes, and was rolled back a moment ago."""

    def __init__(self, start_seconds: float = 30.0, **service: Any) -> None:
        self.world, self.doomed = World(5), set[str]()
        self.system = RehearsedSystem(self.world, policies=[build_policy(Mode.AUTO)])

        def program(context: Context) -> Behaviour:
            if context.tag == "2" or context.env.get("BROKEN"):
                return Behaviour(exit_after=1.0, exit=CRASH)
            pod = context.pod["metadata"]["name"]
            return Behaviour(ready_after=start_seconds, failing=lambda: self._fails(pod))

        self.service = replace(Service.generate(self.world, program, **service), tags=("1", "2"))

    def _fails(self, pod: str) -> Exit | None:
        if pod not in self.doomed:
            return None
        self.doomed.remove(pod)
        return Exit(1, ("connection reset by peer",))

    async def rolled_back(self) -> Shop:
        self.service.deploy()
        await self.system.engine.run(seconds=900)
        self.service.roll_out(tag="2")
        await until(self.system, Phase.VERIFYING)
        return self

    def edit(self, change: Callable[[Any], object]) -> None:
        edit(self.world, kinds.DEPLOYMENT, self.service.namespace, self.service.name, change)

    def pod(self) -> Any:
        return next(iter(self.world.api.store.scan(kinds.POD, self.service.namespace)))

    def scale_up(self) -> None:
        self.edit(lambda spec: spec.update(replicas=6))

    def delete_pod(self) -> None:
        self.world.api.delete(kinds.POD, self.service.namespace, self.pod()["metadata"]["name"])

    def restart(self) -> None:
        now = {"kubectl.kubernetes.io/restartedAt": kube_time(self.world.clock.now())}
        self.edit(lambda spec: spec["template"]["metadata"].update(annotations=now))

    def end_a_container(self) -> None:
        self.doomed.add(self.pod()["metadata"]["name"])

    def lose_node(self) -> None:
        self.world.lose_node(self.pod()["spec"]["nodeName"])

    def reboot_node(self) -> None:
        node = self.pod()["spec"]["nodeName"]
        for pod, container in list(self.world.kubelet.running()):
            if pod["spec"]["nodeName"] == node:
                self.world.clock.after(60, partial(container.terminate, 255, "Unknown"))
        self.world.lose_node(node)
        self.world.clock.after(60, partial(self.world.regain_node, node))

    def scale_beyond_room(self) -> None:
        for node in [*self.world.api.store.scan(kinds.NODE)]:
            edit(self.world, kinds.NODE, None, node["metadata"]["name"], lambda spec: spec.update(unschedulable=True))
        self.scale_up()

    def release_badly(self) -> None:
        broken = [{"name": "BROKEN", "value": "1"}]
        self.edit(lambda spec: spec["template"]["spec"]["containers"][0].update(env=broken))

    def scale_to_zero(self) -> None:
        self.edit(lambda spec: spec.update(replicas=0))


@pytest.mark.parametrize(
    ("befalls", "after", "outcome", "words"),
    [
        (Shop.scale_up, 585, Outcome.REMEDIATED, "6 of 6"),
        (Shop.delete_pod, 590, Outcome.REMEDIATED, "4 of 4"),
        (Shop.restart, 590, Outcome.REMEDIATED, "4 of 4"),
        (Shop.end_a_container, 240, Outcome.REMEDIATED, "4 of 4"),
        (Shop.lose_node, 400, Outcome.REMEDIATED, "4 of 4"),
        (Shop.reboot_node, 240, Outcome.REMEDIATED, "4 of 4"),
        (Shop.scale_beyond_room, 200, Outcome.INCONCLUSIVE, "was scaled (from 4 to 6 replicas)"),
        (Shop.release_badly, 200, Outcome.REMEDIATED, "the newest revision changed env"),
        (Shop.scale_to_zero, 20, Outcome.INCONCLUSIVE, "scaled to zero"),
    ],
    ids=lambda value: getattr(value, "__name__", ""),
)
async def test_a_rollback_that_helped_stays_whatever_else_happens(
    befalls: Callable[[Shop], None], after: int, outcome: Outcome, words: str
) -> None:
    shop = await Shop(strategy="Recreate").rolled_back()
    await shop.system.engine.run(seconds=after)
    befalls(shop)
    status = (await first_end(shop.system)).status
    applied = [StepOutcome.APPLIED] * (2 if befalls is Shop.release_badly else 1)  # A bad release gets its own fix.
    assert [attempt.outcome for attempt in status.execution.attempts] == applied, status.message
    assert (status.outcome, words in status.message) == (outcome, True), status.message
    assert (status.phase is Phase.CLOSED) is (befalls is Shop.scale_to_zero)


async def test_a_restart_is_not_undone_into_settings_that_a_person_has_broken_again() -> None:
    world = World(5)
    system = RehearsedSystem(world, policies=[build_policy(Mode.AUTO)])
    stage = SCENARIOS["broken-edit"].prepare(world)
    await until(system, Phase.VERIFYING)
    await system.engine.run(seconds=100)
    restarted = stage.template()
    world.set_config(stage.namespace, "settings", {"CURRENCY": "EURO", "REGION": "west"})
    status = (await first_end(system)).status
    assert stage.template() == restarted
    assert (status.phase, "new pods may fail" in status.message) == (Phase.ESCALATED, True)


async def test_a_node_that_a_person_uncordons_is_not_cordoned_by_the_next_plan() -> None:
    world = World(3)
    system = RehearsedSystem(world, policies=[build_policy(Mode.AUTO)])
    SCENARIOS["node-pressure"].prepare(world)
    approve_requests(system)
    await until(system, Phase.VERIFYING)
    (node,) = [one["metadata"]["name"] for one in world.api.store.scan(kinds.NODE) if dig(one, "spec", "unschedulable")]
    edit(world, kinds.NODE, None, node, lambda spec: spec.pop("unschedulable"))
    status = (await first_end(system)).status
    assert not dig(world.api.get(kinds.NODE, None, node), "spec", "unschedulable")
    assert status.message.startswith("another client reverted the change"), status.message
    assert "UndoneByPerson" in {plan.reason for plan in status.rejected_plans or ()}


async def test_who_has_taken_an_incident_over_is_not_overruled_by_the_next_one() -> None:
    shop = await Shop().rolled_back()
    (incident,) = shop.system.incidents()
    claim = {"by": "ann", "at": kube_time(shop.world.clock.now())}
    shop.world.edit(
        kinds.INCIDENT,
        incident.metadata.namespace,
        incident.metadata.name,
        spec=incident.spec.to_json() | {"claim": claim},
    )
    # A release during verification would stay in the claimed Incident, so that one has to escalate first.
    shop.service.roll_out(tag="2")
    await until(shop.system, Phase.ESCALATED)
    shop.service.roll_out(tag="1")
    await shop.system.engine.run(seconds=100)
    shop.edit(lambda spec: spec["template"]["spec"]["containers"][0].update(image=f"{shop.service.repository}:none"))
    await shop.system.engine.run(seconds=1200)
    (other,) = [one for one in shop.system.incidents() if one.status.cause == "ImageNotFound"]
    assert other.spec.claim is None
    assert not other.status.execution.attempts
    assert "ann has claimed" in other.status.message


@pytest.mark.parametrize("paused", [True, False])
async def test_an_undo_that_cannot_reach_the_pods_says_so(paused: bool) -> None:
    world = World(5)
    system = RehearsedSystem(world, policies=[build_policy(Mode.AUTO)])
    stage = SCENARIOS["harmful-fix"].prepare(world)
    await until(system, Phase.VERIFYING)
    await system.engine.run(seconds=20)
    edit(world, stage.kind, stage.namespace, stage.name, lambda spec: spec.update(paused=paused))
    (undone,) = [entry.message for entry in (await first_end(system)).status.timeline if entry.reason == "Undone"]
    assert ("is paused, so no change would reach its pods" in undone) is paused
