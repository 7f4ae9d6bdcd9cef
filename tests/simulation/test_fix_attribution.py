"""A fix gets credit or blame only for the steps in the service that are its own."""

from dataclasses import replace

import pytest

from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.scenarios.scenario import Service
from tests.simulation import test_service_measure
from tests.simulation.test_proposed_fix_verdicts import USELESS, Store, patch, set_variable
from tests.simulation.test_what_happens_while_measuring import edit

METRICS = {"known metrics": RequestMonitoring().with_known_names(), "own metrics": RequestMonitoring()}
with_any_metrics = pytest.mark.parametrize("monitoring", METRICS.values(), ids=METRICS)


def steer(world, name, **values):
    """Set fields of a workload's behaviour every five seconds. Each value is a function of the pod."""

    def apply():
        for pod, process in world.kubelet.running():
            if process.name == name:
                process.behaviour = replace(process.behaviour, **{key: read(pod) for key, read in values.items()})

    world.clock.every(5, apply)


def after_write(store, seconds, act):
    """Act once, this long after the verification has begun."""
    pending = [act]

    def watch(event):
        if event.kind is kinds.INCIDENT and event.object.get("status", {}).get("phase") == Phase.VERIFYING and pending:
            store.world.clock.after(seconds, pending.pop())

    store.world.api.store.watch(watch)


def count_replicas(store, name):
    return store.world.api.get(kinds.DEPLOYMENT, "shop", name)["spec"]["replicas"]


class SharedDatabase(Store):
    """The workloads ``api`` and ``mailer`` use one database, and neither calls the other."""

    def __init__(self, monitoring):
        address = {"DATABASE": "db:5432"}
        super().__init__("ok", monitoring=monitoring, env=address)
        Service(self.world, "shop", "db", lambda _: Behaviour(), ("1",), 1, port=5432).deploy()
        Service(self.world, "shop", "mailer", lambda _: Behaviour(), ("1",), 1, env=address, port=None).deploy()


@with_any_metrics
async def test_a_scale_up_that_starves_a_neighbour_is_undone(monitoring):
    store = SharedDatabase(monitoring)
    steer(store.world, "api", error_ratio=lambda _: 0.9 * (count_replicas(store, "mailer") > 2))
    status = await store.propose(patch("Deployment", "mailer", spec={"replicas": 4}))
    assert (status.verdict, status.effect, count_replicas(store, "mailer")) == ("Undone", "Worse", 1), status.message


async def test_a_neighbour_that_fails_minutes_later_does_not_judge_the_fix():
    store = SharedDatabase(None)
    after_write(store, 120, lambda: setattr(store, "errors", 0.9))
    steer(store.world, "api", error_ratio=lambda _: getattr(store, "errors", 0.0))
    status = await store.propose(
        patch("Deployment", "mailer", spec={"template": {"metadata": {"annotations": {"a": "b"}}}})
    )
    assert status.verdict == "NoHarm", status.message


@with_any_metrics
async def test_an_edit_that_breaks_the_service_during_a_harmless_fix_is_diagnosed(monitoring):
    volume = {"volumes": [{"name": "limits", "configMap": {"name": "limits"}}]}
    mount = {"volumeMounts": [{"name": "limits", "mountPath": "/etc/limits"}]}
    store = Store("ok", monitoring=monitoring)
    store.world.set_config("shop", "limits", {"QUEUE": "100"})
    edit(store.world, kinds.DEPLOYMENT, "shop", "api", lambda spec: spec["template"]["spec"].update(volume))
    edit(
        store.world,
        kinds.DEPLOYMENT,
        "shop",
        "api",
        lambda spec: spec["template"]["spec"]["containers"][0].update(mount),
    )
    after_write(store, 100, lambda: store.world.set_config("shop", "limits", {"QUEUE": "1"}))

    def read_errors(_):
        return 0.6 * (store.world.api.get(kinds.CONFIG_MAP, "shop", "limits")["data"]["QUEUE"] == "1")

    steer(store.world, "api", error_ratio=read_errors)
    status = await store.propose(USELESS)
    assert (status.verdict, "ConfigMap/limits was edited" in status.message) == ("Unverified", True), status.message
    await store.wait(180)
    plans = [i.status.plan for i in store.system.incidents() if i.status.phase is Phase.AWAITING_APPROVAL]
    assert [plan.steps[0].target.short_ref for plan in plans] == ["ConfigMap/limits"]


async def test_a_failure_that_outlasts_the_undo_is_diagnosed():
    store = Store("ok")
    after_write(store, 5, lambda: setattr(store, "errors", 0.6))
    steer(store.world, "api", error_ratio=lambda _: getattr(store, "errors", 0.0))
    assert (await store.propose(USELESS)).verdict == "Undone"
    await store.wait(720)
    assert any(incident.status.hypotheses for incident in store.system.incidents())


@with_any_metrics
@pytest.mark.parametrize("is_repaired", [True, False])
async def test_a_recovery_is_credited_to_the_change_that_began_it(monitoring, is_repaired):
    """Either the owner of ``api``'s backend releases a repair, or the fix works and that release is harmless."""
    store = Store("flaky", monitoring=monitoring, env={"STOCK": "stock:80"})
    stock = Service(store.world, "shop", "stock", lambda _: Behaviour(), ("1", "2"), 1)
    stock.deploy()
    after_write(store, 80, lambda: stock.roll_out(tag="2"))
    if is_repaired:
        steer(
            store.world,
            "api",
            error_ratio=lambda _: 0.3 * (":1'" in str(store.world.api.get(kinds.DEPLOYMENT, "shop", "stock")["spec"])),
        )
    status = await store.propose(USELESS if is_repaired else set_variable("ok"))
    assert status.verdict == ("Unverified" if is_repaired else "Remediated"), status.message
    assert ("has recovered, but" in status.message and "Deployment/stock was released" in status.message) == is_repaired


@pytest.mark.parametrize("seconds", [0, 75])
async def test_a_rollback_in_mid_rollout_is_not_blamed_for_a_slow_vendor(seconds):
    store = test_service_measure.Store()
    world, vendor = store.world, {"delay": 0.0}
    spec = world.api.get(kinds.DEPLOYMENT, "shop", "api")["spec"]
    strategy = {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 1, "maxUnavailable": 0}}
    world.edit(kinds.DEPLOYMENT, "shop", "api", spec=spec | {"minReadySeconds": 500, "strategy": strategy})
    after_write(store, seconds, lambda: vendor.update(delay=2.0))
    steer(world, "api", delay_seconds=lambda pod: vendor["delay"] + (1.0 if ":2'" in str(pod["spec"]) else 0.02))
    await store.wait(600)
    store.api.roll_out(tag="2")
    await store.until(lambda: store.tag == "1", 450)
    status = await store.await_page(900)
    await store.wait(60)
    assert (store.tag, "did not begin when the fix took effect" in status.message) == ("1", True), status.message
