"""Harmful ordinary edits are reverted automatically. Other edits are kept, or overridden only after approval."""

from typing import Any

import pytest

from incident_commander._core.ports import Object
from incident_commander.api import kinds
from incident_commander.api.incident import IncidentStatus, Outcome, Phase
from incident_commander.api.kinds import Kind
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.behaviour import MIB, Behaviour, Context, Exit, Program
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World

SETTINGS = {"CURRENCY": "EUR", "DB_HOST": "old.db.example", "DATASET_MB": "100", "LAYOUT": "rows"}


def application(context: Context) -> Behaviour:
    errors = {
        "EURO": "ValueError: no table for EURO",
        "down.db.example": "FATAL invalid DB_HOST down.db.example",
        "columns": "AssertionError",
    }
    if lines := tuple(errors[value] for value in context.env.values() if value in errors):
        return Behaviour(start_lines=("starting",), exit_after=1.0, exit=Exit(1, lines))
    return Behaviour(start_lines=("starting",), memory_bytes=int(context.env["DATASET_MB"]) * MIB, ready_after=3.0)


def merge(old: Object, patch: Object) -> Object:
    return old | {key: merge(old.get(key, {}), new) if isinstance(new, dict) else new for key, new in patch.items()}


class Shop:
    def __init__(
        self, *, applied: bool = False, program: Program = application, rollback: str = "safe", **spec: Any
    ) -> None:
        self.world = World(1)
        self.system = RehearsedSystem(self.world, policies=[build_policy(Mode.AUTO, **spec)])
        self.world.add_namespace("shop", managed=True, rollback=rollback)
        self.world.add_node("node", cpu="32", memory="64Gi")
        create = self.world.kubectl_apply if applied else self.world.apply
        create(kinds.CONFIG_MAP, "shop", {"metadata": {"name": "web"}, "data": SETTINGS})
        self.web = Service(self.world, "shop", "web", program, ("1.0", "1.1"), 2, config="web")
        self.web.deploy()

    @property
    def data(self) -> Object:
        return dict(self.world.api.get(kinds.CONFIG_MAP, "shop", "web")["data"])

    def patch(self, kind: Kind, manager: str, name: str = "web", **patch: Any) -> None:
        self.world.api.change(kind, "shop", name, lambda old: merge(old, patch), manager=manager)

    def annotate_template(self, manager: str, key: str) -> None:
        annotations = {key: self.world.clock.now().isoformat()}
        self.patch(kinds.DEPLOYMENT, manager, spec={"template": {"metadata": {"annotations": annotations}}})

    async def edit(self, after: float = 900, **data: str) -> None:
        await self.system.engine.run(seconds=after)
        self.patch(kinds.CONFIG_MAP, "kubectl-patch", data=data)
        self.annotate_template("kubectl-rollout", "kubectl.kubernetes.io/restartedAt")

    async def upgrade(self, tag: str, **data: str) -> None:
        for kind in (kinds.CONFIG_MAP, kinds.DEPLOYMENT):
            self.patch(kind, "helm", metadata={"annotations": {"meta.helm.sh/release-name": "store"}})
        await self.system.engine.run(seconds=900)
        self.patch(kinds.CONFIG_MAP, "helm", data=data)
        self.web.roll_out(tag=tag)
        self.annotate_template("helm", "checksum/config")

    async def settle(self) -> IncidentStatus:
        def is_waiting() -> bool:
            incidents = self.world.api.store.scan(kinds.INCIDENT)
            return any(incident.get("status", {}).get("phase") == Phase.AWAITING_APPROVAL for incident in incidents)

        await self.system.engine.run(seconds=2400, until=lambda: self.system.settled() or is_waiting())
        return self.system.incidents()[0].status

    async def expect_fix(self, runbook: str) -> None:
        status = await self.settle()
        assert status.outcome is Outcome.REMEDIATED, f"{status.cause}: {status.message}"
        assert [attempt.runbook for attempt in status.execution.attempts] == [runbook]
        assert not any(agent.get("status", {}).get("quarantine") for agent in self.world.api.store.scan(kinds.AGENT))

    async def expect_approval_request(self) -> str:
        status = await self.settle()
        assert status.phase is Phase.AWAITING_APPROVAL, f"{status.cause}: {status.message}"
        assert not status.execution.attempts
        assert status.plan is not None
        assert status.plan.approval_reason
        return status.plan.approval_reason


async def test_typo_in_a_new_config_map_is_reverted() -> None:
    shop = Shop()
    await shop.edit(after=90, CURRENCY="EURO")
    await shop.expect_fix("revert-configuration-and-restart")
    assert shop.data == SETTINGS


@pytest.mark.parametrize("seconds_between", [120, 900])
async def test_revert_keeps_an_older_edit_by_the_same_field_manager(seconds_between: int) -> None:
    shop = Shop(applied=True)
    await shop.edit(DB_HOST="new.db.example")
    await shop.edit(after=seconds_between, CURRENCY="EURO")
    await shop.expect_fix("revert-configuration-and-restart")
    assert shop.data == SETTINGS | {"DB_HOST": "new.db.example"}


@pytest.mark.parametrize("source", ["ConfigMap", "Helm"])
async def test_larger_data_set_gets_more_memory(source: str) -> None:
    shop = Shop(rollback="")
    await (shop.upgrade("1.0", DATASET_MB="300") if source == "Helm" else shop.edit(DATASET_MB="300"))
    await shop.expect_fix("raise-memory-limit")


async def test_a_variable_whose_data_set_never_fitted_is_rolled_back_by_proof() -> None:
    shop = Shop(rollback="")
    shop.web.roll_out(env={"DATASET_MB": "100"})
    await shop.system.engine.run(seconds=900)
    shop.web.roll_out(env={"DATASET_MB": "300"})
    await shop.expect_fix("rollback-misconfigured-release")
    assert (await shop.settle()).plan.autonomy.proof == "NeverServed"


async def test_ordinary_edit_that_crashes_the_application_is_reverted() -> None:
    shop = Shop()
    await shop.edit(LAYOUT="columns")
    await shop.expect_fix("revert-configuration-and-restart")
    assert shop.data == SETTINGS


async def test_database_address_is_reverted_only_after_approval() -> None:
    shop = Shop()
    await shop.edit(DB_HOST="down.db.example")
    await shop.expect_approval_request()
    await shop.system.engine.run(seconds=800)
    assert shop.data["DB_HOST"] == "down.db.example"
    (incident,) = shop.system.incidents()
    approval = {"planDigest": incident.status.consensus.plan_digest, "decision": "Approve", "approver": "ada"}
    shop.world.edit(
        kinds.INCIDENT, "shop", incident.metadata.name, spec=incident.spec.to_json() | {"approval": approval}
    )
    await shop.system.engine.run(seconds=30)
    await shop.expect_fix("revert-configuration-and-restart")


async def test_lowered_memory_limit_that_never_worked_is_rolled_back() -> None:
    shop = Shop()
    await shop.system.engine.run(seconds=900)
    shop.web.memory_mib = 80
    shop.web.roll_out()
    await shop.expect_fix("rollback-misconfigured-release")


@pytest.mark.parametrize("strategy", ["Recreate", "RollingUpdate"])
@pytest.mark.parametrize(
    ("tag", "runbook"), [("1.0", "revert-configuration-and-restart"), ("1.1", "rollback-helm-upgrade")]
)
async def test_crashing_helm_upgrade_is_undone_with_its_config_map(tag: str, runbook: str, strategy: str) -> None:
    shop = Shop()
    shop.patch(kinds.DEPLOYMENT, "helm", spec={"strategy": {"type": strategy}})
    await shop.upgrade(tag, LAYOUT="columns")
    await shop.expect_fix(runbook)
    assert shop.data == SETTINGS


async def test_helm_upgrade_to_a_new_endpoint_needs_approval() -> None:
    shop = Shop()
    await shop.upgrade("1.0", DB_HOST="down.db.example")
    assert "moved a database address" in await shop.expect_approval_request()


async def test_stopped_workload_stays_stopped() -> None:
    stopped = False

    def caller(_: Context) -> Behaviour:
        line = "ERROR dial tcp ledger:80: connect: connection refused" if stopped else "GET / 200"
        return Behaviour(accepts_probes=lambda: not stopped, periodic_log=line, periodic_log_seconds=5.0)

    shop = Shop(program=caller)
    shop.web.roll_out(env={"LEDGER_URL": "http://ledger:80"})
    Service(shop.world, "shop", "ledger", lambda _: Behaviour(), ("1.0",), 2).deploy()
    await shop.system.engine.run(seconds=900)
    shop.patch(kinds.DEPLOYMENT, "kubectl-annotate", "ledger", metadata={"annotations": {"ticket": "SEC-7"}})
    await shop.system.engine.run(seconds=700)
    shop.patch(kinds.DEPLOYMENT, "kubectl", "ledger", spec={"replicas": 0})
    stopped = True
    shop.world.kubelet.reconsider(shop.web.repository)
    assert "ledger" in await shop.expect_approval_request()
