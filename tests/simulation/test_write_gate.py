"""A second event during or after a fix never leads to a write that makes the service worse."""

import pytest

from incident_commander._processes.executor.clearance import Clearance
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.behaviour import UNPUBLISHED_TAG, Behaviour
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.objects import is_ready
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation import test_gitops as gitops
from tests.simulation import test_what_happens_while_measuring as measuring
from tests.simulation.test_old_failures import Shop, crash
from tests.simulation.test_what_happens_while_measuring import first_end, until


async def test_rollback_stays_when_extra_replicas_have_no_room():
    shop = await measuring.Shop(strategy="Recreate").rolled_back()
    await shop.system.engine.run(seconds=70)
    shop.scale_beyond_room()
    status = (await first_end(shop.system)).status
    assert (status.phase, status.execution.attempts[0].outcome) == (Phase.ESCALATED, "Applied"), status.message
    assert "wait for a node" in status.message
    assert sum(map(is_ready, shop.world.api.store.scan(kinds.POD))) == shop.service.replicas


@pytest.mark.parametrize("has_state", [True, False], ids=["recorded", "stored-by-an-older-version"])
async def test_rollback_outlasts_an_outage_of_the_database(has_state, monkeypatch):
    async def omit_state(*_):
        return None

    def program(context):
        if context.tag == "2":
            return crash("KeyError: 'TAX'")
        return Behaviour() if is_database_up else crash("could not connect to server")

    if not has_state:
        monkeypatch.setattr(Clearance, "_read_state", omit_state)
    is_database_up = True
    shop = Shop(program, kinds.STATEFUL_SET, detection="Watch")
    await shop.release("2")
    is_database_up = False
    status = await shop.finish()
    assert (status.phase, status.execution.attempts[0].reason) == (Phase.ESCALATED, "NotTakenBack")
    is_database_up = True
    assert await shop.system.engine.run(seconds=300, until=lambda: any(map(is_ready, shop.pods())))


async def test_serving_pods_whose_config_map_is_gone_are_not_replaced():
    cores = 0.1
    shop = Shop(lambda _: Behaviour(cpu_cores=cores, has_steady_cpu=True), kinds.STATEFUL_SET, replicas=3)
    await shop.system.engine.run(seconds=120)
    cores = 1.0
    shop.world.kubelet.reconsider(shop.web.repository)
    shop.world.api.delete(kinds.CONFIG_MAP, "shop", "web")
    await until(shop.system, Phase.ESCALATED)
    status = shop.system.incidents()[0].status
    assert ("CannotStart" in [plan.reason for plan in status.rejected_plans], status.execution.attempts) == (True, [])


def test_release_that_still_reads_the_broken_config_keeps_the_pause():
    shop = gitops.Shop("Mitigate", "config-typo", gitops.FLUX).reach(Phase.RESOLVED)
    shop.release("web")
    shop.run(120)
    assert (shop.paused, shop.web.is_healthy(), shop.attempt.pull_request.state) == (True, True, "Open")


def test_fix_forward_that_fails_is_escalated():
    shop = gitops.Shop("Mitigate").reach(Phase.RESOLVED)
    name, manifest = shop.incident.metadata.name, shop.git.read(shop.web.read())
    shop.world.api.delete(kinds.REMEDIATION_POLICY, None, shop.incident.status.policy)  # No second fix.
    manifest["spec"]["template"]["spec"]["containers"][0]["image"] = f"registry.example/shop/hotfix:{UNPUBLISHED_TAG}"
    shop.git.release(manifest)
    shop.run(180)
    status = shop.world.api.get(kinds.INCIDENT, "shop", name)["status"]
    assert (status["phase"], "since the pause ended" in status["message"]) == (Phase.ESCALATED, True)
    assert any("since the pause ended" in str(notice) for notice in shop.pager.notices)


async def roll_back_errors(*, helps, window):
    """Release a version whose Ready pods fail requests, and return the system once its rollback is judged."""

    def program(context):
        return Behaviour(error_ratio=0.8 if context.tag == "2" or (is_released and not helps) else 0)

    world, is_released = World(1, rules=()), False
    system = RehearsedSystem(world, policies=[build_policy(Mode.AUTO, verification={"windowSeconds": 300})])
    world.add_namespace("shop", managed=True, rollback="safe")
    world.add_node("node")
    Traffic(world, RequestMonitoring(window=window))
    web = Service(world, "shop", "web", program, ("1", "2"), 2)
    web.deploy()
    Service(world, "shop", "edge", lambda _: Behaviour(requests_per_second={"web": 10}), ("1",), 1).deploy()
    await system.engine.run(seconds=900)
    is_released = True
    web.roll_out(tag="2")
    await until(system, Phase.VERIFYING)
    await first_end(system)
    return system


async def test_recovered_symptom_passes_while_a_long_range_alert_still_fires():
    system = await roll_back_errors(helps=True, window="1h")
    assert system.world.alertmanager.active()
    await system.engine.run(seconds=320)
    assert [(i.status.outcome, "the error ratio is 0%" in i.status.message) for i in system.incidents()] == [
        (Outcome.REMEDIATED, True)
    ], [i.status.message for i in system.incidents()]


async def test_unchanged_symptom_is_escalated_within_the_window():
    status = (await roll_back_errors(helps=False, window="1m")).incidents()[0].status
    assert (status.phase, status.outcome) == (Phase.ESCALATED, Outcome.ESCALATED), status.message
    assert status.finished_at < status.verification.deadline
    assert "the error ratio is 80%" in status.message
