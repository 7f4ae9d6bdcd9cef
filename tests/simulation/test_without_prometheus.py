"""A bare chart has no Prometheus and no Alertmanager. The detector and the pods alone must carry a fix."""

import pytest

from incident_commander.api.incident import Outcome
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.presets import Preset, build_policy
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem
from incident_rehearsal._simulator.world import World

SETTLE_SECONDS = 660


async def release_missing_tag(monkeypatch, presets, **options):
    monkeypatch.setattr(World, "metrics", lambda *_: None)
    for watch in ("release_watch.ReleaseWatch", "queue_watch.QueueWatch", "changes.watch.ChangeWatch"):
        monkeypatch.setattr(f"incident_commander._processes.scanner.detection.{watch}.reconcile", skip)
    world = World(7, rules=())
    policies = [RemediationPolicy.model_validate(build_policy(preset, "shop", ["shop"])) for preset in presets]
    system = RehearsedSystem(world, policies=policies, reverts_objects=True, fix_proposals=True)
    world.add_namespace("shop", managed=True, rollback="safe")
    world.add_node("node-1", cpu="32", memory="64Gi")
    web = Service(world, "shop", "web", lambda _: Behaviour(start_lines=("listening",)), ("1",), 2, **options)
    web.deploy()
    await system.engine.run(seconds=SETTLE_SECONDS)
    web.roll_out(tag="2")
    await system.engine.run(seconds=1800, until=lambda: any(i.status.phase.terminal for i in system.incidents()))
    (incident,) = system.incidents()
    return incident.status


async def skip(*_):
    """The detector starts no watch that needs Prometheus."""


@pytest.mark.parametrize("options", [{}, {"strategy": "Recreate"}])
async def test_a_minimal_policy_rolls_back_a_missing_tag(monkeypatch, options):
    status = await release_missing_tag(monkeypatch, [Preset.AUTO], **options)
    assert (status.cause, status.outcome) == ("ImageNotFound", Outcome.REMEDIATED), status.message
    assert [step.action for step in status.plan.steps] == ["RollbackRollout"]


async def test_without_a_policy_the_rollback_is_recommended(monkeypatch):
    status = await release_missing_tag(monkeypatch, [])
    assert (status.cause, status.outcome) == ("ImageNotFound", Outcome.RECOMMENDED), status.message
    assert not status.execution.attempts
