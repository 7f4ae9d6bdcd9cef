"""A FixProposal's life cycle, with all operator processes."""

import json
from collections.abc import Callable
from typing import Any

import pytest

from incident_commander._processes.coordinator.fix_proposals import controller
from incident_commander._processes.coordinator.fix_proposals.transitions import withdraw_fix
from incident_commander._processes.user_requests.rules import Action, DecisionRequest, evaluate_decision
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import FIX_PROPOSAL, FixPhase, FixProposal, FixProposalStatus, FixVerdict
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.meta import format_time
from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.invariants.paging import Pager
from incident_rehearsal._campaign.invariants.writes import list_foreign_writes
from incident_rehearsal._demo.applications import Application
from incident_rehearsal._simulator.behaviour import Behaviour, Context, Exit
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.faults import Crash, Fault
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.prometheus.rules import DEFAULT_RULES, Rule
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.unit.processes.notifier.story import policy as notification

CRASH = Exit(1, ("giving up",))
RATE = 'sum by (namespace, pod) (rate(http_requests_total{{code=~"{}"}}[1m]))'
LADDER = {"notify": [{"destination": "pager"}], "escalation": [{"after": "10m", "destinations": ["lead"]}]}


def set_mode(value: str) -> dict[str, Any]:
    pod = {"containers": [{"name": "web", "env": [{"name": "MODE", "value": value}]}]}
    return {"target": {"kind": "Deployment", "name": "web"}, "patch": json.dumps({"spec": {"template": {"spec": pod}}})}


class Shop:
    """One workload. It crashes with MODE=broken or tag 1.1, and during the fault unless MODE=safe."""

    rules, tags = DEFAULT_RULES, ("1.0", "1.1")

    def __init__(self, mode: Mode = Mode.APPROVE) -> None:
        self.world, self.pager, self.lead, self.has_fault = World(1, rules=self.rules), Pager(), Pager(), False
        self.system = RehearsedSystem(
            self.world,
            policies=[build_policy(mode, release_grace_seconds=0)],
            destinations={"pager": self.pager, "lead": self.lead},
            notify=[notification("ladder", **LADDER)],
            fix_proposals=True,
        )
        self.world.add_node("node")
        self.world.add_namespace("shop", managed=True, rollback="safe")
        self.world.set_config("shop", "settings", {"COLOUR": "red"})
        self.web = Service(self.world, "shop", "web", self._run, self.tags, 2, env={"MODE": "fast"}, config="settings")
        self.web.deploy()

    def _run(self, context: Context) -> Behaviour:
        def fail() -> Exit | None:
            is_hit = self.has_fault and context.env["MODE"] != "safe"
            return CRASH if is_hit or context.env["MODE"] == "broken" or context.tag == "1.1" else None

        return Behaviour(exit_after=1.0, exit=CRASH) if fail() else Behaviour(failing=fail)

    @property
    def incident(self) -> Incident:
        (incident,) = self.system.incidents()
        return incident

    @property
    def mode(self) -> str:
        pod = self.world.api.get(kinds.DEPLOYMENT, "shop", "web")["spec"]["template"]["spec"]
        return pod["containers"][0]["env"][0]["value"]

    def status(self, name: str = "fix") -> FixProposalStatus:
        return FixProposal.model_validate(self.world.api.get(FIX_PROPOSAL, "shop", name)).status

    async def wait(self, seconds: float) -> Shop:
        await self.system.engine.run(seconds=seconds)
        return self

    async def until(self, condition: Callable[[], object]) -> None:
        is_met = await self.system.engine.run(seconds=1800, until=lambda: bool(condition()))
        assert is_met, [(e.reason, e.message) for i in self.system.incidents() for e in i.status.timeline]

    async def escalate(self) -> Shop:
        await self.wait(600)
        self.has_fault = True
        await self.until(self.system.settled)
        assert self.incident.status.phase is Phase.ESCALATED
        return await self.wait(5)

    def submit(self, *steps: dict[str, Any], name: str = "fix", **spec: Any) -> None:
        spec = {"author": "bot", "reason": "it may help", "steps": list(steps), **spec}
        self.world.apply(FIX_PROPOSAL, "shop", {"metadata": {"name": name}, "spec": spec})

    async def propose(self, *steps: dict[str, Any], name: str = "fix") -> None:
        self.submit(*steps, name=name)
        await self.until(lambda: self.status(name).phase in (FixPhase.AWAITING_APPROVAL, FixPhase.FINISHED))
        assert self.status(name).verdict is None, self.status(name).message

    async def apply(self, *steps: dict[str, Any], name: str = "fix") -> FixProposalStatus:
        await self.propose(*steps, name=name)
        self.decide("Approve")
        return await self.finish(name)

    async def finish(self, name: str = "fix") -> FixProposalStatus:
        await self.until(lambda: self.status(name).verdict)
        await self.wait(10)
        return self.status(name)

    def decide(self, decision: str) -> None:
        request = {
            k: v for k, v in self.incident.status.approval.to_json().items() if k in ("planDigest", "permissions")
        }
        self.edit_incident(approval={"decision": decision, "approver": "alice", **request})

    def edit_incident(self, **spec: Any) -> None:
        self.world.edit(kinds.INCIDENT, "shop", self.incident.metadata.name, spec=self.incident.spec.to_json() | spec)

    def withdraw(self, name: str = "fix") -> None:
        spec = self.world.api.get(FIX_PROPOSAL, "shop", name)["spec"]
        self.world.edit(FIX_PROPOSAL, "shop", name, spec=spec | {"withdrawn": True})


async def test_a_wrong_fix_is_undone_and_the_next_is_verified_under_one_page():
    shop = await Shop().escalate()
    wrong = await shop.apply(set_mode("slow"), name="wrong")
    assert (wrong.verdict, shop.mode) == (FixVerdict.UNDONE, "fast"), wrong.message
    assert wrong.failed_checks
    assert shop.pager.open

    right = await shop.apply(set_mode("safe"))
    assert (right.verdict, shop.incident.status.outcome) == (FixVerdict.REMEDIATED, Outcome.REMEDIATED), right.message
    assert None not in (right.before, right.after)
    assert (shop.pager.pages_opened, shop.pager.open) == (1, {})
    assert shop.status("wrong") == wrong

    shop.withdraw()
    await shop.wait(10)
    assert (shop.status().verdict, shop.status().reason, shop.mode) == (FixVerdict.REMEDIATED, "UndoRefused", "safe")


class ThrottledShop(Shop):
    """The fault fails requests while the pods stay ready, and MODE=slow fails more of them."""

    rules = (Rule("HighErrorRate", f"{RATE.format('503')} / {RATE.format('.+')} > 0.1", 120.0, "critical"),)

    def _run(self, context: Context) -> Behaviour:
        return Behaviour(error_ratio={"fast": 0.3, "slow": 0.7, "safe": 0.0}[context.env["MODE"]] * self.has_fault)

    async def escalate_with_traffic(self) -> Shop:
        Traffic(self.world)
        Application(self.world, "shop", "edge", Behaviour(requests_per_second={"web": 20}), replicas=1, port=None)
        self.world.clock.after(601, lambda: self.world.kubelet.reconsider(self.web.repository))
        return await self.escalate()

    async def undo_harmful_fix(self) -> Shop:
        await self.escalate_with_traffic()
        assert (await self.apply(set_mode("slow"), name="wrong")).verdict is FixVerdict.UNDONE
        return self


async def test_an_undo_is_not_taken_for_a_failing_release():
    shop = await ThrottledShop().undo_harmful_fix()
    await shop.propose(set_mode("safe"))
    await shop.wait(420)
    assert shop.status().phase is FixPhase.AWAITING_APPROVAL, shop.status().message


async def test_no_runbook_rolls_back_to_an_undone_fix(monkeypatch):
    monkeypatch.setattr("incident_agents._diagnosis.attribution.stage.find_dated_workloads", lambda _: set())
    monkeypatch.setattr(
        "incident_commander._processes.coordinator.failure.rule.blames_own_undo", lambda view, top: False
    )
    monkeypatch.setattr("incident_commander._processes.coordinator.failure.rule._keeps_request", lambda *_: False)
    shop = await ThrottledShop().undo_harmful_fix()
    await shop.propose(set_mode("safe"))
    await shop.finish()
    await shop.until(shop.system.settled)
    assert "LoopDetected" in [plan.reason for plan in shop.incident.status.rejected_plans]


async def test_a_harmless_change_opens_an_incident_and_can_be_withdrawn():
    shop = await Shop().wait(300)
    status = await shop.apply(set_mode("slow"))
    assert (status.verdict, shop.mode) == (FixVerdict.NO_HARM, "slow"), status.message
    await shop.wait(1200)
    shop.withdraw()
    await shop.wait(120)
    assert (shop.status().verdict, shop.mode) == (FixVerdict.UNDONE, "fast"), shop.status().message
    assert "Escalated" not in shop.pager.events


@pytest.mark.parametrize("phase", [FixPhase.VERIFYING, FixPhase.FINISHED])
async def test_an_author_cannot_restore_a_release_that_an_approver_rolled_back(phase):
    shop = await Shop().wait(300)
    spec = shop.world.api.get(kinds.DEPLOYMENT, "shop", "web")["spec"]
    spec["template"]["spec"]["containers"][0]["env"][0]["value"] = "new"
    shop.world.edit(kinds.DEPLOYMENT, "shop", "web", spec=spec)
    await shop.wait(120)
    await shop.propose(set_mode("fast"))
    shop.decide("Approve")
    await shop.until(lambda: shop.status().phase is phase)
    shop.withdraw()
    status = await shop.finish()
    assert (status.verdict, status.reason, shop.mode) == (FixVerdict.NO_HARM, "UndoRefused", "fast"), status.message
    assert shop.incident.undo_command in status.message


@pytest.mark.parametrize("phase", [FixPhase.VERIFYING, FixPhase.FINISHED])
async def test_the_executor_refuses_to_withdraw_a_rollback_that_the_coordinator_lets_through(phase, monkeypatch):
    monkeypatch.setattr(controller, "withdraw_fix", lambda *args, is_revert: withdraw_fix(*args, is_revert=False))
    shop = await Shop().wait(300)
    spec = shop.world.api.get(kinds.DEPLOYMENT, "shop", "web")["spec"]
    spec["template"]["spec"]["containers"][0]["env"][0]["value"] = "new"
    shop.world.edit(kinds.DEPLOYMENT, "shop", "web", spec=spec)
    await shop.wait(120)
    await shop.propose(set_mode("fast"))
    shop.decide("Approve")
    await shop.until(lambda: shop.status().phase is phase)
    await shop.wait(60)
    shop.withdraw()
    await shop.wait(60)
    assert shop.mode == "fast"
    assert "only an approver may bring back" in shop.incident.status.execution.attempts[-1].message

    request = DecisionRequest(Action.UNDO, "alice", shop.incident.status.plan.digest)
    shop.edit_incident(undo=evaluate_decision(shop.incident, request, shop.world.clock.now()).value.to_json())
    await shop.wait(60)
    assert shop.mode == "new"


async def test_a_withdrawal_that_the_executor_refuses_keeps_the_verdict():
    shop = await Shop().wait(300)
    await shop.apply(set_mode("slow"))
    shop.edit_incident(claim={"by": "alice", "at": format_time(shop.world.clock.now())})
    shop.withdraw()
    await shop.wait(30)
    assert (shop.status().verdict, shop.status().reason, shop.mode) == (FixVerdict.NO_HARM, "UndoRefused", "slow")
    assert shop.incident.status.outcome is Outcome.NO_HARM


async def test_unapproved_fixes_neither_repeat_nor_delay_the_page():
    shop = await Shop().escalate()
    before, events = shop.incident.status, shop.pager.events
    shop.submit(set_mode("x") | {"patch": '{"spec": {"template": {"spec": {"hostPID": true}}}}'}, name="refused")
    refused = await shop.finish("refused")
    assert refused.verdict is FixVerdict.REFUSED
    assert "hostPID" in refused.message
    assert (shop.incident.status.message, shop.incident.status.plan) == (before.message, before.plan)
    assert shop.pager.events == events

    await shop.wait(240)
    await shop.propose(set_mode("slow"))
    shop.submit(set_mode("other"), name="next")
    await shop.wait(120)
    assert shop.status("next").phase is FixPhase.PENDING
    shop.withdraw()
    assert (await shop.finish()).verdict is FixVerdict.WITHDRAWN
    await shop.wait(240)
    assert shop.lead.open
    shop.decide("Reject")
    assert (await shop.finish("next")).verdict is FixVerdict.REJECTED
    assert (shop.incident.status.phase, shop.pager.pages_opened) == (Phase.ESCALATED, 1)
    assert not list_foreign_writes(shop.system)


async def test_a_displaced_plan_returns_and_is_not_displaced_again_immediately():
    shop = await Shop().wait(900)
    shop.web.roll_out(tag="1.1")
    await shop.until(lambda: "ApprovalRequired" in shop.pager.events)
    runbook = shop.incident.status.plan.runbook
    await shop.propose(set_mode("slow"))
    shop.submit(set_mode("other"), name="next")
    await shop.world.cluster("alice").delete(FIX_PROPOSAL, "shop", "fix")
    await shop.wait(120)
    assert (shop.incident.status.phase, shop.incident.status.plan.runbook) == (Phase.AWAITING_APPROVAL, runbook)
    shop.decide("Approve")
    await shop.until(shop.system.settled)
    assert shop.incident.status.outcome is Outcome.REMEDIATED
    assert (await shop.finish("next")).reason == "IncidentEnded"


async def test_an_outage_cancels_a_pending_change_and_is_diagnosed():
    shop = await Shop().wait(600)
    await shop.propose(set_mode("slow"))
    shop.has_fault = True
    assert (await shop.finish()).reason == "FailureChanged"
    await shop.until(lambda: "Escalated" in shop.pager.events)
    assert shop.incident.status.hypotheses


async def test_a_pending_fix_is_dropped_when_the_problem_ends():
    shop = await Shop().escalate()
    await shop.propose(set_mode("safe"))
    shop.has_fault = False
    assert (await shop.finish()).reason == "SelfHealed"
    assert (shop.mode, shop.pager.open) == ("fast", {})


async def test_a_changed_target_needs_a_new_approval_and_a_claim_ends_the_fix():
    shop = await Shop().wait(300)
    await shop.propose(set_mode("slow"))
    digest = shop.status().plan_digest
    shop.web.roll_out(env={"MODE": "other"})
    await shop.wait(90)
    assert shop.status().phase is FixPhase.AWAITING_APPROVAL, shop.status().message
    assert shop.status().plan_digest != digest
    shop.edit_incident(claim={"by": "alice", "at": format_time(shop.world.clock.now())})
    assert (await shop.finish()).reason == "TakenOver"
    assert (shop.incident.status.phase, shop.pager.open) == (Phase.CLOSED, {})


@pytest.mark.parametrize(
    ("kind", "spec"),
    [
        (kinds.POD_DISRUPTION_BUDGET, {"minAvailable": 1, "selector": {"matchLabels": {"app": "web"}}}),
        (kinds.HORIZONTAL_POD_AUTOSCALER, {"maxReplicas": 2, "scaleTargetRef": kinds.DEPLOYMENT.body(name="web")}),
    ],
)
async def test_a_fix_joins_the_incident_of_an_object_that_belongs_to_its_workload(kind, spec):
    shop = await Shop().wait(10)
    shop.system.engine.stop("coordinator")
    shop.world.apply(kind, "shop", {"metadata": {"name": "other"}, "spec": spec})
    target = kind.body(namespace="shop", name="other")
    shop.world.apply(kinds.INCIDENT, "shop", {"metadata": {"name": "ongoing"}, "spec": {"targetRef": target}})
    shop.submit(set_mode("slow"))
    await shop.wait(2)
    assert shop.status().incident == "ongoing"


async def test_refusals_open_no_incident_and_are_limited_and_deleted():
    shop = await Shop(Mode.OBSERVE).wait(10)
    shop.submit(set_mode("slow"), name="0", incident="missing")
    shop.submit(set_mode("slow") | {"target": {"kind": "Deployment", "name": "missing"}}, name="1")
    for number in range(2, 31):
        await shop.wait(1)
        shop.submit(set_mode("slow"), name=str(number))
    await shop.wait(1)
    reasons = [shop.status(name).reason for name in ("0", "1", "29", "30")]
    assert reasons == ["IncidentNotFound", "NoWorkload", "ObserveMode", "RateLimited"]
    await shop.wait(3610)
    assert [*shop.system.incidents(), *shop.world.api.store.scan(FIX_PROPOSAL)] == []


@pytest.mark.parametrize("after", [False, True])
@pytest.mark.parametrize("component", ["executor", "coordinator"])
async def test_a_harmful_two_step_change_is_undone_despite_a_crash_at_each_write(component, after):
    shop, crashes = await Shop().wait(300), []

    def is_killed(call) -> bool:
        """Crash after every write, or before every write that does not directly follow a crash."""
        if call.user != service_account(component) or not call.writes or call.dry_run:
            return False
        if call.namespace == "shop" and call.resource != "events":
            crashes.append(after or crashes[-1:] != [True])
            return crashes[-1]
        return False

    shop.world.faults.add(Fault(is_killed, Crash, times=None, after=after))
    config = {"target": {"kind": "ConfigMap", "name": "settings"}, "patch": '{"data": {"COLOUR": "blue"}}'}
    status = await shop.apply(config, set_mode("broken"))
    assert (status.verdict, shop.mode) == (FixVerdict.UNDONE, "fast"), status.message
    assert shop.world.api.get(kinds.CONFIG_MAP, "shop", "settings")["data"] == {"COLOUR": "red"}
    assert len(shop.incident.status.execution.attempts) == 1
    assert len(shop.system.engine.crashes) >= 6
