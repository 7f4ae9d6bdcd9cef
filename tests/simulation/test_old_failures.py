"""Fixes for faults that are 15 minutes old: pods are in back-off and progress deadlines have passed."""

import copy
from typing import Any

import pytest

from incident_commander._core.ports import Object
from incident_commander._fixes.guards.gather import TargetContext, read_target_context
from incident_commander._processes.user_requests.preflight import check_guards, check_targets
from incident_commander._processes.user_requests.rules import get_pending_plan
from incident_commander.api import kinds
from incident_commander.api.incident import IncidentStatus, Outcome, Phase, StepOutcome
from incident_commander.api.plan import ActionName, Plan
from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.invariants import InvariantMonitor
from incident_rehearsal._simulator.behaviour import MIB, Behaviour, Context, Exit, Image, Program
from incident_rehearsal._simulator.objects import is_ready
from incident_rehearsal._simulator.prometheus.stock import STOCK_RULES
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation.test_what_happens_while_measuring import edit, first_end, until

NO_DELETION = [action for action in ActionName if action is not ActionName.DELETE_POD]
GOOD, TYPO = {"nginx.conf": "worker_processes 2;\n"}, {"nginx.conf": "worker_procesess 2;\n"}


def crash(line: str) -> Behaviour:
    return Behaviour(exit_after=1.0, exit=Exit(1, (line,)))


def nginx(context: Context) -> Behaviour:
    error = 'nginx: [emerg] unknown directive "worker_procesess" in /etc/nginx/nginx.conf:1'
    return crash(error) if context.files == TYPO else Behaviour()


class Shop:
    def __init__(self, program: Program, kind: kinds.Kind = kinds.DEPLOYMENT, replicas: int = 1, **policy: Any) -> None:
        self.world, self.kind = World(1, rules=STOCK_RULES, target_labels=True), kind
        self.system = RehearsedSystem(self.world, policies=[build_policy(policy.pop("mode", Mode.AUTO), **policy)])
        self.monitor = InvariantMonitor(self.system, ())
        self.world.add_namespace("shop", managed=True, rollback="safe")
        self.world.add_node("node", cpu="32", memory="64Gi")
        self.world.kubectl_apply(kinds.CONFIG_MAP, "shop", {"metadata": {"name": "web"}, "data": GOOD})
        self.web = Service(self.world, "shop", "web", program, ("1", "2"), replicas)
        self.world.registry.publish(Image(self.web.repository, frozenset(self.web.tags), program))
        body = self.web.build_deployment()
        spec = body["spec"]["template"]["spec"]
        spec["volumes"] = [{"name": "config", "configMap": {"name": "web"}}]
        spec["containers"][0]["volumeMounts"] = [{"name": "config", "mountPath": "/etc/nginx"}]
        if kind is kinds.STATEFUL_SET:
            del body["spec"]["strategy"]
        self.world.apply(kind, "shop", body)

    def pods(self) -> list[Object]:
        return list(self.world.api.store.scan(kinds.POD, "shop"))

    async def break_config(self) -> None:
        await self.system.engine.run(seconds=900)
        self.world.api.change(kinds.CONFIG_MAP, "shop", "web", lambda old: old | {"data": TYPO}, manager="kubectl-edit")
        restart = {"kubectl.kubernetes.io/restartedAt": "now"}
        edit(
            self.world, self.kind, "shop", "web", lambda spec: spec["template"]["metadata"].update(annotations=restart)
        )

    async def release(self, tag: str) -> None:
        await self.system.engine.run(seconds=900)
        image = f"{self.web.repository}:{tag}"
        edit(self.world, self.kind, "shop", "web", lambda s: s["template"]["spec"]["containers"][0].update(image=image))

    async def finish(self) -> IncidentStatus:
        await until(self.system, Phase.VERIFYING)
        status = (await first_end(self.system)).status
        assert self.monitor.finish() == []
        return status


def list_applied(status: IncidentStatus) -> list[str]:
    return [s.action for a in status.execution.attempts for s in a.steps if s.outcome is StepOutcome.APPLIED]


@pytest.mark.parametrize(
    ("policy", "applied"), [({}, ["RevertChange", "DeletePod"]), ({"actions": NO_DELETION}, ["RevertChange"])]
)
async def test_reverted_config_is_verified_despite_a_stale_deadline(policy: Object, applied: list[str]) -> None:
    shop = Shop(nginx, **policy)
    await shop.break_config()
    status = await shop.finish()
    assert (status.outcome, list_applied(status)) == (Outcome.REMEDIATED, applied), status.message


async def test_pod_in_back_off_does_not_fail_the_fix() -> None:
    shop = Shop(nginx, actions=NO_DELETION, verification={"windowSeconds": 5, "settleSeconds": 0, "pollSeconds": 5})
    await shop.break_config()
    status = await shop.finish()
    assert status.outcome is Outcome.INCONCLUSIVE
    assert "have not started with the change" in status.message


async def test_typo_is_not_restored_when_the_fix_fails() -> None:
    has_started: list[bool] = []

    def program(context: Context) -> Behaviour:
        has_started.append(True)
        return crash("disk error") if has_started[1:] and context.files == GOOD else nginx(context)

    shop = Shop(program)
    await shop.break_config()
    status = await shop.finish()
    assert (status.phase, "would restore an invalid value" in status.message) == (Phase.ESCALATED, True), status.message
    assert shop.world.api.get(kinds.CONFIG_MAP, "shop", "web")["data"] == GOOD


async def test_rollback_unblocks_a_stateful_set() -> None:
    shop = Shop(nginx, kinds.STATEFUL_SET, replicas=3)
    await shop.release("missing")
    status = await shop.finish()
    assert (status.outcome, list_applied(status)) == (Outcome.REMEDIATED, ["RollbackRollout", "DeletePod"])


@pytest.mark.parametrize(
    ("kind", "needed_mib"), [(kinds.STATEFUL_SET, 280), (kinds.STATEFUL_SET, 9000), (kinds.DEPLOYMENT, 9000)]
)
async def test_a_raised_limit_reaches_the_pod_and_stays_even_if_it_is_not_enough(
    kind: kinds.Kind, needed_mib: int
) -> None:
    usage = [100]
    shop = Shop(lambda _: Behaviour(memory_bytes=usage[0] * MIB), kind)
    await shop.system.engine.run(seconds=900)
    usage[0] = needed_mib
    shop.world.api.delete(kinds.POD, "shop", shop.pods()[0]["metadata"]["name"])
    status = await shop.finish()
    await shop.system.engine.run(seconds=60)
    pod = max(shop.pods(), key=lambda pod: pod["metadata"]["creationTimestamp"])
    has_old_limit = pod["spec"]["containers"][0]["resources"]["limits"]["memory"] == "256Mi"
    expected = (Outcome.REMEDIATED, True, False) if needed_mib == 280 else (Outcome.ESCALATED, False, False)
    assert (status.outcome, is_ready(pod), has_old_limit) == expected, status.message


@pytest.mark.parametrize("is_routine", [True, False])
async def test_rollback_is_not_remediated_while_old_pods_log_new_errors(is_routine: bool) -> None:
    error = "ERROR could not render the cart"
    started = ("GET /cart 200",) * (0 if is_routine else 80)
    serving = Behaviour(start_lines=started, periodic_log=error, periodic_log_seconds=30)
    shop = Shop(lambda context: serving if context.tag == "1" else crash("KeyError: 'TAX'"))
    await shop.release("2")
    status = await shop.finish()
    assert list_applied(status) == ["RollbackRollout"]
    assert status.outcome is (Outcome.REMEDIATED if is_routine else Outcome.ESCALATED), status.message
    assert ("could not render the cart" in status.message) is not is_routine


@pytest.mark.parametrize("lag_seconds", [10, 3600])
async def test_pod_is_not_deleted_before_the_controller_sees_the_fix(
    lag_seconds: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    shop, first_read = Shop(nginx, kinds.STATEFUL_SET), []

    async def read_lagging(*args: Any, **options: Any) -> TargetContext:
        context = copy.deepcopy(await read_target_context(*args, **options))
        for owner in context.situation.related.get(kinds.STATEFUL_SET.resource, ()):
            first_read.append(shop.world.clock.now())
            if (first_read[-1] - first_read[0]).total_seconds() < lag_seconds:
                owner["status"]["observedGeneration"] = 2
        return context

    monkeypatch.setattr("incident_commander._processes.executor.check.read_target_context", read_lagging)
    await shop.release("missing")
    await until(shop.system, Phase.VERIFYING)
    _, deletion = shop.system.incidents()[0].status.execution.attempts[0].steps
    assert deletion.outcome is (StepOutcome.APPLIED if lag_seconds == 10 else StepOutcome.NO_OP)
    assert deletion.finished_at is not None
    assert (deletion.finished_at - first_read[0]).total_seconds() >= 10


async def delete_planned_pods(shop: Shop) -> Plan:
    await until(shop.system, Phase.AWAITING_APPROVAL)
    plan = shop.system.incidents()[0].status.plan
    assert plan is not None
    for step in plan.steps[1:]:
        shop.world.api.delete(kinds.POD, "shop", step.target.name)
    return plan


async def approve(shop: Shop) -> None:
    (incident,), cluster = shop.system.incidents(), shop.world.cluster()
    plan = get_pending_plan(incident, None, shop.world.clock.now())
    await check_targets(cluster, plan)
    await check_guards(cluster, incident, plan, "incident-commander", shop.world.clock.now())
    approval = {"planDigest": plan.digest, "decision": "Approve", "approver": "ann"}
    edit(shop.world, kinds.INCIDENT, "shop", incident.metadata.name, lambda spec: spec.update(approval=approval))


async def test_approved_fix_runs_although_its_stuck_pod_is_gone() -> None:
    shop = Shop(nginx, mode=Mode.APPROVE)
    await shop.break_config()
    await delete_planned_pods(shop)
    await shop.system.engine.run(seconds=10)
    await approve(shop)
    await until(shop.system, Phase.VERIFYING)
    assert list_applied(shop.system.incidents()[0].status) == ["RevertChange"]


@pytest.mark.parametrize("kind", [kinds.DEPLOYMENT, kinds.STATEFUL_SET], ids=["config", "release"])
async def test_waiting_plan_is_replaced_when_the_successor_of_its_stuck_pod_fails(kind: kinds.Kind) -> None:
    shop = Shop(nginx, kind, mode=Mode.APPROVE)
    await (shop.break_config() if kind is kinds.DEPLOYMENT else shop.release("missing"))
    plan = await delete_planned_pods(shop)
    await shop.system.engine.run(seconds=120)
    await approve(shop)
    status = await shop.finish()
    assert (status.outcome, list_applied(status)) == (Outcome.REMEDIATED, [plan.steps[0].action, "DeletePod"])
    assert status.consensus.round == 3  # The third repeats the vote after the late approval.
