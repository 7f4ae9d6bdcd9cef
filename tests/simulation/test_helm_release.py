"""The outcome of a rollback names the Helm release, but only if the release caused the fault."""

import copy
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from incident_agents._voters.verification.agent import VerificationAgent
from incident_commander._core.ports import Object
from incident_commander._processes.notifier.messages import build_notice
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import FIX_PROPOSAL
from incident_commander.api.incident import Outcome
from incident_commander.api.policy import Mode
from incident_commander.api.statement import Decision
from incident_rehearsal._simulator.scenarios.catalogue import SCENARIOS
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation.test_fix_previews import PUBLIC_KEY, decode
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
    marks = [event for event in world.api.store.scan(kinds.EVENT) if event["reason"] == "PatchedOutsideHelm"]
    assert [mark["involvedObject"]["uid"] for mark in marks] == ([target["metadata"]["uid"]] if release else [])
    assert all(f"`helm rollback shop -n {incident.metadata.namespace}`" in mark["message"] for mark in marks)


async def preview_leftovers(store: Store, name: str) -> str:
    spec = {"author": "bot", "reason": "a guess", "steps": [set_variable("ok")], "previewKey": PUBLIC_KEY}
    store.world.apply(FIX_PROPOSAL, "shop", {"metadata": {"name": name}, "spec": spec})
    await store.wait(3)
    return decode(store.world.api.get(FIX_PROPOSAL, "shop", name)["status"]["preview"]).steps[0].leftovers or ""


async def test_preview_and_verdict_name_a_variable_that_helm_3_would_keep(monkeypatch: pytest.MonkeyPatch) -> None:
    def annotate(deployment: Object) -> Object:
        deployment = copy.deepcopy(deployment)
        deployment["metadata"].setdefault("annotations", {})["meta.helm.sh/release-name"] = "shop"
        return deployment

    store = Store("errors")
    store.world.api.change(kinds.DEPLOYMENT, "shop", "api", annotate, manager="helm")
    await store.wait(600)
    assert "keeps containers[api].env[MODE]" in await preview_leftovers(store, "accepted")
    with monkeypatch.context() as refusing:
        ballot = SimpleNamespace(decision=Decision.REJECT, reason="DryRunFailed", message="denied")
        refusing.setattr(VerificationAgent, "vote", AsyncMock(return_value=ballot))
        assert await preview_leftovers(store, "refused") == ""
    await store.propose(set_variable("ok"))

    assert "keeps containers[api].env[MODE]" in store.status.message
    assert store.status.message.endswith(""""env":[{"name":"MODE","$patch":"delete"}]}]}}}}'`""")
