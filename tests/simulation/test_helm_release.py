"""The outcome of a rollback names the Helm release, but only if the release caused the fault."""

from __future__ import annotations

import copy

import pytest

from incident_commander.api import kinds
from incident_commander.api.incident import Outcome
from incident_commander.api.policy import Mode
from incident_commander.notifier.messages import build_notice
from incident_commander.ports import Object
from incident_rehearsal.scenarios.catalogue import SCENARIOS
from incident_rehearsal.system import RehearsedSystem, build_policy
from incident_rehearsal.world import World
from tests.simulation.test_proposed_fix_verdicts import Store, set_variable


@pytest.mark.parametrize(("author", "release"), [("helm", "shop"), ("kubectl-set", None)])
async def test_outcome_names_the_outdated_release(author: str, release: str | None) -> None:
    def annotate(deployment: Object) -> Object:
        deployment = copy.deepcopy(deployment)
        deployment["metadata"].setdefault("annotations", {})["meta.helm.sh/release-name"] = "shop"
        for entry in deployment["metadata"].get("managedFields", []):
            if entry["manager"] == "helm":
                entry["manager"] = author
        return deployment

    world = World(1)
    system = RehearsedSystem(world, policies=[build_policy(Mode.AUTO)])
    SCENARIOS["bad-image"].prepare(world)
    (target,) = world.api.store.scan(kinds.DEPLOYMENT)
    await system.engine.run(seconds=3600, until=lambda: len(list(world.api.store.scan(kinds.REPLICA_SET))) > 1)
    world.api.change(kinds.DEPLOYMENT, target["metadata"]["namespace"], target["metadata"]["name"], annotate)
    await system.engine.run(seconds=3600, until=lambda: bool(system.incidents()) and system.settled())

    (incident,) = system.incidents()
    assert incident.status.outcome is Outcome.REMEDIATED
    assert incident.status.execution.attempts[-1].steps[0].helm_release == release
    assert ("Helm release shop" in incident.status.message) is bool(release)
    ended = next(entry for entry in incident.status.timeline if entry.outcome is Outcome.REMEDIATED)
    notice = build_notice(incident, ended.serial, "Ended", world.clock.now())
    assert ("Helm release shop" in notice.wanted) is bool(release)


async def test_the_verdict_names_a_variable_that_helm_3_would_keep() -> None:
    def annotate(deployment: Object) -> Object:
        deployment = copy.deepcopy(deployment)
        deployment["metadata"].setdefault("annotations", {})["meta.helm.sh/release-name"] = "shop"
        return deployment

    store = Store("errors")
    store.world.api.change(kinds.DEPLOYMENT, "shop", "api", annotate, manager="helm")
    await store.wait(600)
    await store.propose(set_variable("ok"))

    assert "keeps containers[api].env[MODE]" in store.status.message
    assert store.status.message.endswith(""""env":[{"name":"MODE","$patch":"delete"}]}]}}}}'`""")
