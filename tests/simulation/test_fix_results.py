"""The result of a revert confirms or refutes its change, and a failed revert is not repeated."""

from dataclasses import replace

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander._facts.collect.gatherer import gather
from incident_commander._fixes.journal.memory import Memory
from incident_commander._reporting.history.memory import build_pattern
from incident_commander._reporting.summary import summarise
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.fix_proposal import FixVerdict
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.meta import format_time
from incident_commander.api.names import ANNOTATION_ALLOWED_SINCE
from incident_commander.api.statement import Certainty
from incident_rehearsal._demo.applications import Application
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from tests.simulation.test_deliberate_edits import merge
from tests.simulation.test_fix_proposals import Shop, set_mode
from tests.simulation.test_last_working_state import (
    ROLLBACK,
    build_site_with_secret,
    describe,
    edit_secret,
    extend_simulator,  # noqa: F401
    list_writes,
)

WEB = {"kind": "Deployment", "name": "web"}
ROLL_BACK, RESTART = ({"target": WEB, "action": action} for action in ("RollbackRollout", "RestartRollout"))


class TwoSeverities(RequestMonitoring):
    def build_rules(self):
        errors = next(super().build_rules())
        yield replace(errors, severity="warning")
        yield replace(errors, alert="StillFailing", for_seconds=900, severity="critical")


class VendorShop(Shop):
    """Every request fails while ``fails`` holds for a pod. A Critical alert joins after 15 minutes."""

    def __init__(self, monitoring=None):
        self.fails = lambda _: False
        super().__init__()
        Traffic(self.world, monitoring or TwoSeverities())
        Application(self.world, "shop", "edge", Behaviour(requests_per_second={"web": 20}), replicas=1, port=None)

    def _run(self, context):
        lines = ("Applying orders.0042_split_address... OK",) if context.env["MODE"] == "upgrade" else ()
        return Behaviour(start_lines=lines, error_ratio=float(self.fails(context)), has_steady_cpu=True)

    @property
    def incident(self):
        return max(self.system.incidents(), key=lambda incident: incident.metadata.creation_timestamp)

    def patch(self, kind, name="web", **patch):
        self.world.api.change(kind, "shop", name, lambda old: merge(old, patch), manager="kubectl-patch")

    def release(self, mode="new", **fields):
        (container,) = self.world.api.get(kinds.DEPLOYMENT, "shop", "web")["spec"]["template"]["spec"]["containers"]
        containers = [container | fields | {"env": [{"name": "MODE", "value": mode}]}]
        self.patch(kinds.DEPLOYMENT, spec={"template": {"spec": {"containers": containers}}})

    def fail(self, fails=lambda _: True):
        self.fails = fails
        self.world.kubelet.reconsider(self.web.repository)

    async def reach(self, *phases):
        stored = self.world.api.store.scan
        await self.until(lambda: any(i.get("status", {}).get("phase") in phases for i in stored(kinds.INCIDENT)))
        return self.incident.status

    async def fail_during_release(self, mode="new", fails=lambda _: True):
        await self.wait(400)
        self.release(mode)
        await self.wait(20)
        self.fail(fails)
        return await self.reach(Phase.AWAITING_APPROVAL, Phase.ESCALATED)

    async def approve(self):
        assert self.incident.status.phase is Phase.AWAITING_APPROVAL, describe(self.incident.status)
        self.decide("Approve")
        return await self.reach(Phase.ESCALATED, Phase.RESOLVED)


def list_certain(status, certainty):
    return [h.cause for h in status.hypotheses if h.explanation and h.explanation.certainty is certainty]


def assert_refuted(incident):
    status = incident.status
    assert (status.phase, status.cause) == (Phase.ESCALATED, Cause.UNKNOWN), describe(status)
    assert list_certain(status, Certainty.REFUTED) == [Cause.HARMFUL_CHANGE], describe(status)
    assert "the failure continued" in summarise(incident).cause
    text = f"{summarise(incident)} {status.message} {[h.facts for h in status.hypotheses]}"
    assert "incident revert" not in text, text
    assert "rollout undo" not in text


async def test_useless_rollback_refutes_the_release_also_for_a_successor():
    shop = VendorShop()
    await shop.fail_during_release()
    await shop.approve()
    first = shop.incident
    assert_refuted(first)
    assert build_pattern(first).cause == Cause.UNKNOWN
    await shop.wait(600)
    successor = shop.incident
    assert (successor.key != first.key, successor.status.related) == (True, None)
    assert [revert.applied_at for revert in successor.status.failed_reverts] == [
        first.status.execution.attempts[0].started_at
    ]
    assert_refuted(successor)


async def test_undone_revert_is_refused_as_another_action_until_a_user_allows_it():
    shop = VendorShop()
    await shop.fail_during_release()
    assert (await shop.apply(set_mode("fast"))).verdict is FixVerdict.UNDONE
    assert_refuted(shop.incident)
    await shop.wait(800)
    assert len(shop.incident.spec.alerts) == 2
    assert_refuted(shop.incident)
    shop.submit(ROLL_BACK, name="again")
    assert (await shop.finish("again")).reason == "RevertDidNotHelp"

    shop.fail(lambda pod: pod.env["MODE"] == "new")  # The vendor is back, but the release has a fault too.
    annotations = {ANNOTATION_ALLOWED_SINCE: format_time(shop.world.clock.now())}
    shop.patch(kinds.DEPLOYMENT, metadata={"annotations": annotations})
    assert (await shop.apply(ROLL_BACK, name="allowed")).verdict is FixVerdict.REMEDIATED
    status = shop.incident.status
    assert list_certain(status, Certainty.CONFIRMED) == [Cause.HARMFUL_CHANGE], describe(status)
    assert list_certain(status, Certainty.REFUTED) == []


@pytest.mark.parametrize(
    ("seconds", "is_proxy", "is_measured"), [(120, False, True), (240, True, True), (2, False, False)]
)
async def test_users_own_revert_is_ruled_out_only_if_it_was_measured(seconds, is_proxy, is_measured):
    shop = await VendorShop(TwoSeverities(for_seconds=480, is_proxy=is_proxy)).wait(400)
    for step, pause in ((shop.release, 20), (shop.fail, 120), (lambda: shop.release("fast"), seconds)):
        step()
        await shop.wait(pause)
    shop.release()
    status = await shop.reach(Phase.AWAITING_APPROVAL, Phase.ESCALATED)
    assert any("revertCommand" in h.facts for h in status.hypotheses) is not is_measured, describe(status)
    assert any("revertResult" in h.facts for h in status.hypotheses) is is_measured, describe(status)


async def test_diagnose_advises_no_revision_that_failed_too():
    shop = await VendorShop(TwoSeverities(for_seconds=900).with_known_names()).wait(600)
    for step, pause in ((shop.release, 20), (shop.fail, 90), (lambda: shop.release("fast"), 120), (shop.release, 60)):
        step()
        await shop.wait(pause)
    cluster, clock = shop.world.cluster(), shop.world.clock
    history = Memory(cluster, clock.now, "incident-commander")
    evidence = await gather(
        None, cluster=cluster, metrics=shop.world.metrics(), clock=clock, namespace="shop", history=history
    )
    facts = {name for hypothesis in diagnose(evidence, None, clock.now()).hypotheses for name in hypothesis.facts}
    assert facts & {"revertResult", "revertCommand", "servedRevision"} == {"revertResult"}


class CrashingShop(VendorShop):
    _run = Shop._run


@pytest.mark.parametrize("has_old_image", [True, False])
async def test_rollback_of_crashing_pods_refutes_the_release_only_if_the_old_image_ran(has_old_image):
    shop = CrashingShop()
    shop.patch(kinds.DEPLOYMENT, spec={"strategy": {"type": "Recreate", "rollingUpdate": None}})
    await shop.wait(700)
    shop.release("fast", image=f"{shop.web.repository}:1.1")
    await shop.reach(Phase.AWAITING_APPROVAL)
    shop.has_fault = has_old_image
    if not has_old_image:
        image, _ = shop.world.registry.pull(f"{shop.web.repository}:1.1")
        shop.world.registry.publish(replace(image, tags=frozenset({"1.1"})))
    await shop.approve()
    refuted = list_certain(shop.incident.status, Certainty.REFUTED)
    assert refuted == [Cause.CRASH_AFTER_ROLLOUT] * has_old_image, describe(shop.incident.status)
    assert ("Refuted: the change to Deployment/web" in summarise(shop.incident).cause) is has_old_image


async def test_later_failure_may_get_the_same_revert():
    shop = VendorShop()
    await shop.fail_during_release()
    assert (await shop.apply(set_mode("fast"))).verdict is FixVerdict.UNDONE
    shop.fail(lambda _: False)
    await shop.wait(480)
    shop.fail(lambda pod: pod.env["MODE"] == "new")
    await shop.wait(300)
    await shop.propose(ROLL_BACK, name="later")


async def test_next_suspect_is_offered_after_a_useless_rollback():
    shop = await VendorShop().wait(400)
    shop.fails = lambda pod: pod.env["MODE"] == "new"
    shop.release()
    await shop.wait(15)
    shop.patch(kinds.SERVICE, spec={"sessionAffinity": "ClientIP"})
    status = await shop.reach(Phase.AWAITING_APPROVAL)
    assert list_writes(status) == ["RevertChange Service/web"], describe(status)
    shop.decide("Approve")
    await shop.reach(Phase.VERIFYING)
    status = await shop.reach(Phase.AWAITING_APPROVAL)
    assert list_writes(status) == ["RollbackRollout Deployment/web"], describe(status)
    status = await shop.approve()
    assert (status.outcome, status.hypotheses[0].explanation.reason) == (Outcome.REMEDIATED, "RevertVerified")


async def test_release_that_migrated_data_stays_suspected():
    shop = VendorShop()
    await shop.fail_during_release("upgrade")
    await shop.apply(set_mode("fast"))
    status = (await shop.wait(60)).incident.status
    assert (status.cause, status.hypotheses[0].explanation.reason) == (Cause.HARMFUL_CHANGE, "LastingDamage"), describe(
        status
    )
    assert (status.phase, list_certain(status, Certainty.REFUTED)) == (Phase.ESCALATED, []), describe(status)


async def test_revert_that_was_overwritten_at_once_refutes_nothing():
    shop = VendorShop()
    await shop.fail_during_release(fails=lambda pod: pod.env["MODE"] == "new")
    shop.decide("Approve")
    await shop.reach(Phase.VERIFYING)
    shop.release()
    status = await shop.reach(Phase.ESCALATED)
    assert (status.cause, status.failed_reverts) == (Cause.HARMFUL_CHANGE, None), describe(status)


async def test_verified_rollback_confirms_the_release():
    shop = VendorShop()
    await shop.fail_during_release(fails=lambda pod: pod.env["MODE"] == "new")
    status = await shop.approve()
    assert (status.outcome, status.hypotheses[0].explanation.reason) == (Outcome.REMEDIATED, "RevertVerified")


@pytest.mark.parametrize(
    ("step", "is_revert"), [(ROLL_BACK, True), (set_mode("fast"), True), (set_mode("safe"), False), (RESTART, False)]
)
async def test_verified_proposal_confirms_an_unsuspected_change_only_if_it_reverts_it(step, is_revert):
    shop = await VendorShop().wait(100)
    shop.release()
    await shop.wait(800)
    running = {pod["metadata"]["name"] for pod in shop.world.api.store.scan(kinds.POD, "shop")}
    shop.fail(lambda pod: pod.pod["metadata"]["name"] in running or (is_revert and pod.env["MODE"] == "new"))
    assert (await shop.reach(Phase.ESCALATED, Phase.AWAITING_APPROVAL)).cause == Cause.UNKNOWN
    assert (await shop.apply(step)).verdict is FixVerdict.REMEDIATED
    status, pattern = shop.incident.status, build_pattern(shop.incident)
    assert list_certain(status, Certainty.CONFIRMED) == [Cause.HARMFUL_CHANGE] * is_revert, describe(status)
    assert bool(pattern.is_confirmed) is is_revert
    assert (pattern.cause == Cause.HARMFUL_CHANGE, "fast → new" in pattern.says) == (is_revert, is_revert)


@pytest.mark.parametrize("data", [{"BACKEND": "none"}, {"POOL": "0"}], ids=["failed requests", "crash"])
async def test_secret_is_named_instead_of_the_release_that_loaded_it(data):
    site = build_site_with_secret()
    status = await site.run(lambda s: s.patch(kinds.SECRET, data=data), lambda s: s.release(args=["-v"]), pause=60)
    assert (status.phase, status.execution.attempts) == (Phase.ESCALATED, []), describe(status)
    summary = summarise(site.incident)
    assert "Secret/api" in summary.next, summary
    assert ("incident revert" in str(summary), "rollout undo" in str(summary)) == (False, False), summary


async def test_release_with_its_own_fault_is_rolled_back_despite_an_edited_secret():
    status = await build_site_with_secret().run(edit_secret("2"), lambda s: s.release(command=["sevre"]), pause=60)
    assert list_writes(status) == [ROLLBACK], describe(status)


async def test_a_rollback_that_did_not_do_what_it_showed_refutes_nothing():
    shop = VendorShop()
    await shop.fail_during_release()
    shop.decide("Approve")
    plan = (await shop.reach(Phase.VERIFYING)).plan
    note = {"by": "kim", "at": format_time(shop.world.clock.now()), "text": "failed", "incompletePlan": plan.digest}
    metadata = shop.incident.metadata
    shop.world.edit(
        kinds.INCIDENT, metadata.namespace, metadata.name, spec=shop.incident.spec.to_json() | {"notes": [note]}
    )
    status = await shop.reach(Phase.ESCALATED)
    assert (status.cause, status.failed_reverts) == (Cause.HARMFUL_CHANGE, None), describe(status)
