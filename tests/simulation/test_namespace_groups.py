"""Within a namespace group, a dependency's change is a suspect, and its owners are offered the revert."""

from collections.abc import Callable, Sequence
from typing import Any

import pytest

from incident_commander._processes.gateway.alerts.receiver import Receiver
from incident_commander._processes.gateway.metrics import GatewayMetrics
from incident_commander._processes.gateway.settings import GatewaySettings
from incident_commander._reporting.views.detail import build_detail
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.forwarding import FORWARDED_TO
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.policy import Detection, Mode
from incident_rehearsal._simulator.behaviour import Behaviour, Context, Image
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation.test_common_cause import Inbox

pytestmark = pytest.mark.slow

BANK_MARKER, SHOP_MARKER = "31337", "27182"
"""Numbers, because redaction lets them through: only the separation of namespaces can keep them private."""


def run_ledger(context: Context) -> Behaviour:
    return Behaviour(
        breaks_callers=context.tag == "renamed" or context.env.get("SCHEMA") == BANK_MARKER,
        error_ratio=0.5 * (context.tag == "broken"),
        delay_seconds=2.0 if context.tag == "slow" else 0.0,
        periodic_log=f"ERROR account {BANK_MARKER} is overdrawn",
    )


def run_incompatible_ledger(context: Context) -> Behaviour:
    return run_ledger(context) if context.tag == "slow" else Behaviour(breaks_callers=True)


class Estate:
    """``shop/web`` calls ``bank/ledger``, directly or through ``pay/gate``. Only ``shop`` has alert rules."""

    def __init__(
        self,
        groups: Sequence[Sequence[str]] = (("shop", "pay", "bank"),),
        *,
        has_two_hops: bool = False,
        uses_config_map: bool = False,
        alerting: Sequence[str] = ("shop",),
        **policy: Any,
    ) -> None:
        self.world = world = World(1, rules=())
        self.inbox = Inbox()
        declared = [{"name": f"g{n}", "namespaces": list(members)} for n, members in enumerate(groups)]
        policies = [build_policy(Mode.AUTO, namespaceGroups=declared or None, **policy)]
        self.system = system = RehearsedSystem(world, policies=policies, destinations={"chat": self.inbox})
        world.add_node("node-1")
        for name in ("shop", "pay", "bank"):
            world.add_namespace(name, managed=True, rollback="safe")

        async def receive(payload: dict[str, Any]) -> None:
            if alerts := [alert for alert in payload["alerts"] if alert["labels"]["namespace"] in alerting]:
                await system.receive(payload | {"alerts": alerts})

        system.engine.receiver = receive
        Traffic(world, RequestMonitoring(counter="http_requests_total", histogram="http_request_duration_seconds"))
        world.set_config("bank", "ledger", {"SCHEMA": "1"})
        self.ledger = Service(
            world, "bank", "ledger", run_ledger, ("1", "renamed", "slow", "broken", "2"), 1, config="ledger"
        )
        self.ledger.deploy()
        host = "ledger.bank.svc"
        if has_two_hops:
            self._deploy_caller("pay", "gate", host, uses_config_map=False)
            host = "gate.pay.svc"
        self.web = self._deploy_caller("shop", "web", host, uses_config_map=uses_config_map)
        Service(world, "shop", "edge", lambda _: Behaviour(requests_per_second={"web": 10}), ("1",), 1).deploy()
        cluster = world.cluster(service_account("gateway"))
        self._forwarder = Receiver(cluster, world.clock, GatewaySettings(), GatewayMetrics()).forwarder

    def _deploy_caller(self, namespace: str, name: str, host: str, *, uses_config_map: bool) -> Service:
        settings = {"LEDGER_URL": f"http://app:hunter2@{host}:80/api", "BATCH": SHOP_MARKER}
        if uses_config_map:
            self.world.set_config(namespace, name, settings)

        def run(context: Context) -> Behaviour:
            log = f"INFO basket {SHOP_MARKER}"
            return Behaviour(upstreams=(host,), error_ratio=0.5 * (context.tag == "broken"), periodic_log=log)

        source: dict[str, Any] = {"config": name} if uses_config_map else {"env": settings}
        service = Service(self.world, namespace, name, run, ("1", "2", "broken"), 1, **source)
        service.deploy()
        return service

    async def warm_up(self) -> Estate:
        await self.system.engine.run(seconds=1200)
        return self

    async def run(self, seconds: int, until: Callable[[], object] = lambda: False) -> None:
        for _ in range(seconds // 5):
            await self.system.engine.run(seconds=5)
            await self._forwarder.reconcile()
            if until():
                return

    def get(self, namespace: str) -> Incident:
        (incident,) = self.system.incidents(namespace)
        return incident

    def is_in(self, namespace: str, phase: Phase) -> bool:
        return any(incident.status.phase is phase for incident in self.system.incidents(namespace))

    def read_pages(self, namespace: str) -> str:
        return "\n".join(str(notice) for notice in self.inbox.notices if notice.namespace == namespace)

    async def wait_for_offer(self) -> Incident:
        await self.run(480, lambda: self.is_in("bank", Phase.AWAITING_APPROVAL) or self.is_in("bank", Phase.ESCALATED))
        states = [
            f"{h.cause} {h.confidence}: {h.summary}" for i in self.system.incidents() for h in i.status.hypotheses
        ]
        assert self.is_in("bank", Phase.AWAITING_APPROVAL), "\n".join(states)
        return self.get("bank")

    def approve(self) -> None:
        incident = self.get("bank").to_json()
        request = {k: v for k, v in incident["status"]["approval"].items() if k in ("planDigest", "permissions")}
        spec = incident["spec"] | {"approval": {"decision": "Approve", "approver": "ann", **request}}
        self.world.edit(kinds.INCIDENT, "bank", incident["metadata"]["name"], spec=spec)

    def assert_private(self) -> None:
        for namespace, marker in (("shop", BANK_MARKER), ("bank", SHOP_MARKER)):
            for incident in self.system.incidents(namespace):
                shown = f"{incident.spec} {incident.status} {self.read_pages(namespace)}"
                assert f" {marker}" not in shown.replace("'", " ").replace('"', " ").replace("=", " ")
                assert "hunter2" not in shown


def edit_spec(estate: Estate, kind: kinds.Kind, **changes: Any) -> None:
    estate.world.edit(kind, "bank", "ledger", spec=estate.world.api.get(kind, "bank", "ledger")["spec"] | changes)


def edit_config(estate: Estate) -> None:
    estate.world.set_config("bank", "ledger", {"SCHEMA": BANK_MARKER})
    template = estate.world.api.get(kinds.DEPLOYMENT, "bank", "ledger")["spec"]["template"]
    restart = {"kubectl.kubernetes.io/restartedAt": estate.world.clock.now().isoformat()}
    edit_spec(
        estate, kinds.DEPLOYMENT, template=template | {"metadata": template["metadata"] | {"annotations": restart}}
    )


async def test_a_renamed_field_is_rolled_back_after_its_owners_approve() -> None:
    estate = await Estate().warm_up()
    estate.ledger.roll_out(tag="renamed")

    offer = await estate.wait_for_offer()
    await estate.run(30)

    caller = estate.get("shop")
    assert caller.status.phase is Phase.ESCALATED
    assert caller.metadata.annotations[FORWARDED_TO] == offer.key
    assert "Deployment/ledger in namespace bank was released (revision 2)" in estate.read_pages("shop")
    assert [(node.namespace, node.name, node.relation) for node in build_detail(caller).path or ()] == [
        ("", "web", "calls"),
        ("bank", "ledger", ""),
    ]
    assert "never automatic" in offer.status.plan.approval_reason
    assert "a caller in namespace shop" in estate.read_pages("bank")
    assert not estate.get("bank").status.execution.attempts

    estate.approve()
    await estate.run(900, lambda: estate.is_in("shop", Phase.CLOSED))

    assert estate.get("bank").status.outcome is Outcome.REMEDIATED, estate.get("bank").status.message
    assert estate.get("shop").status.outcome is Outcome.SELF_HEALED
    estate.assert_private()


@pytest.mark.parametrize(
    ("change", "options", "expected"),
    [
        (lambda e: e.ledger.roll_out(env={"SCHEMA": BANK_MARKER}), {"uses_config_map": True}, "was released"),
        (edit_config, {}, "ConfigMap/ledger in namespace bank was edited"),
        (lambda e: edit_spec(e, kinds.DEPLOYMENT, replicas=0), {}, "was scaled to zero"),
        (lambda e: edit_spec(e, kinds.SERVICE, selector={"app": BANK_MARKER}), {}, "Service/ledger in namespace bank"),
        (lambda e: e.ledger.roll_out(tag="slow"), {}, "was released"),
        (lambda e: e.ledger.roll_out(tag="renamed"), {"has_two_hops": True}, "through Service gate in namespace pay"),
    ],
    ids=["environment", "config-map", "scale-to-zero", "service", "slow", "two-hops"],
)
async def test_other_changes_are_offered(change: Callable[[Estate], None], options: Any, expected: str) -> None:
    estate = await Estate(**options).warm_up()
    change(estate)

    offer = await estate.wait_for_offer()

    assert expected in estate.read_pages("shop")
    assert "never automatic" in offer.status.plan.approval_reason
    assert {step.target.name for step in offer.status.plan.steps} == {"ledger"}
    estate.assert_private()


async def test_release_analysis_sees_a_caller_in_the_group() -> None:
    estate = await Estate(alerting=(), detection=Detection.WATCH).warm_up()
    released_at = estate.world.clock.now()
    estate.ledger.roll_out(tag="renamed")

    offer = await estate.wait_for_offer()
    assert (offer.metadata.creation_timestamp - released_at).total_seconds() <= 120
    estate.approve()
    await estate.run(900, lambda: estate.is_in("shop", Phase.CLOSED))

    status = estate.get("bank").status
    assert status.outcome is Outcome.REMEDIATED, status.message
    assert [caller.name for caller in status.verification.after.callers] == ["Deployment/web in namespace shop"]
    assert estate.is_in("shop", Phase.CLOSED)
    estate.assert_private()


async def test_a_dependency_with_its_own_alert_keeps_its_automatic_rollback() -> None:
    estate = await Estate(alerting=("shop", "bank")).warm_up()
    estate.ledger.roll_out(tag="broken")

    await estate.run(480, lambda: estate.is_in("bank", Phase.VERIFYING))
    await estate.run(60)

    assert estate.get("bank").status.approval is None
    assert estate.get("bank").status.execution.attempts
    assert not estate.get("shop").status.execution.attempts
    assert "unlikely to help" not in estate.read_pages("shop")


@pytest.mark.parametrize("groups", [[("shop", "bank")], []], ids=["grouped", "separate"])
async def test_only_a_caller_in_the_group_can_fail_a_fix(groups: Any) -> None:
    estate = await Estate(groups, alerting=("bank",)).warm_up()
    estate.ledger.roll_out(tag="slow")
    await estate.system.engine.run(seconds=45)
    incompatible = Image(estate.ledger.repository, frozenset({"1", "slow"}), run_incompatible_ledger)
    estate.world.registry.publish(incompatible)

    await estate.run(1200, lambda: any(i.status.phase.terminal for i in estate.system.incidents("bank")))

    status = estate.get("bank").status
    assert status.outcome is (Outcome.INCONCLUSIVE if groups else Outcome.REMEDIATED), status.message
    assert [attempt.outcome for attempt in status.execution.attempts] == ["Applied"]
    assert ("Deployment/web in namespace shop" in str(status)) is bool(groups)
    estate.assert_private()


async def test_a_caller_that_turns_unready_reaches_the_dependencys_owners() -> None:
    estate = Estate(alerting=(), detection=Detection.WATCH)

    def is_ledger_up() -> bool:
        return bool(estate.world.api.get(kinds.DEPLOYMENT, "bank", "ledger")["spec"]["replicas"])

    probed = Behaviour(upstreams=("ledger.bank.svc",), accepts_probes=is_ledger_up)
    estate.world.registry.publish(Image(estate.web.repository, frozenset({"1"}), lambda _: probed))
    await estate.warm_up()
    edit_spec(estate, kinds.DEPLOYMENT, replicas=0)

    await estate.wait_for_offer()

    assert "Deployment/ledger in namespace bank was scaled to zero" in estate.read_pages("shop")
    estate.approve()
    await estate.run(900, lambda: estate.get("bank").status.phase.terminal)
    assert estate.get("bank").status.outcome is Outcome.REMEDIATED, estate.get("bank").status.message


async def test_the_callers_own_release_is_a_rival() -> None:
    estate = await Estate().warm_up()
    estate.ledger.roll_out(tag="renamed")
    estate.web.roll_out(tag="2")

    offer = await estate.wait_for_offer()

    caller = estate.get("shop")
    assert caller.status.phase is Phase.AWAITING_APPROVAL, caller.status.message
    assert "Deployment/ledger in namespace bank was released" in caller.status.plan.approval_reason
    assert "which was changed too" in offer.status.plan.approval_reason


async def test_an_earlier_harmless_release_of_the_dependency_delays_no_rollback() -> None:
    estate = await Estate().warm_up()
    estate.ledger.roll_out(tag="2")
    await estate.system.engine.run(seconds=300)
    estate.web.roll_out(tag="broken")

    await estate.run(480, lambda: estate.is_in("shop", Phase.VERIFYING))

    assert estate.is_in("shop", Phase.VERIFYING), estate.get("shop").status.message
    assert not estate.system.incidents("bank")


@pytest.mark.parametrize(
    ("groups", "has_two_hops"),
    [((), False), ((("shop", "pay"), ("pay", "bank")), True)],
    ids=["none", "not-transitive"],
)
async def test_nothing_is_revealed_outside_a_group(groups: Any, has_two_hops: bool) -> None:
    estate = await Estate(groups, has_two_hops=has_two_hops).warm_up()
    estate.ledger.roll_out(tag="renamed", env={"SCHEMA": BANK_MARKER})

    await estate.run(480, lambda: estate.is_in("shop", Phase.ESCALATED))
    await estate.run(30)

    caller, pages = estate.get("shop"), estate.read_pages("shop")
    assert caller.status.cause != Cause.HARMFUL_CHANGE
    assert "Deployment/ledger" not in f"{caller} {pages}"
    assert ("ledger.bank, which could not be inspected" in pages) is not has_two_hops
    assert not estate.system.incidents("bank")
    estate.assert_private()
