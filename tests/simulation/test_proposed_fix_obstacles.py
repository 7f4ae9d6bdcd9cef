"""Proposed fixes that meet a held Incident, a faulty agent, a release, an earlier fix or a GitOps tool."""

import copy
from functools import partial
from unittest.mock import AsyncMock

import pytest

from incident_agents._voters.resolution.agent import ResolutionAgent
from incident_commander._core.consensus.digest import with_digest
from incident_commander._core.ports import PatchType
from incident_commander._processes.executor.gitops.context import GitContext
from incident_commander._processes.user_requests.fix_proposals.result import describe_wait
from incident_commander._processes.user_requests.rules import get_undoable_attempt
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import FixPhase, FixVerdict
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason
from incident_commander.api.role import Role
from incident_commander.errors import Refusal
from incident_rehearsal._simulator.behaviour import Behaviour, Exit, Image
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem
from tests.simulation import test_gitops
from tests.simulation.test_fix_proposals import Shop, set_mode


class Mall(Shop):
    """Several workloads fail. ``incident`` is the one that handles the fix."""

    @property
    def incident(self):
        return next(i for i in self.system.incidents() if i.metadata.name == self.status().incident)

    async def hold(self, reason):
        def list_held():
            return [i for i in self.system.incidents() if reason in [e.reason for e in i.status.timeline[-1:]]]

        await self.wait(900)
        self.has_fault = True
        await self.until(list_held)
        return list_held()[0]


def fix_workload(name):
    return {"target": {"kind": "Deployment", "name": name}, "patch": set_mode("safe")["patch"].replace("web", name)}


async def test_a_fix_runs_on_an_incident_that_is_held_for_a_shared_cause():
    shop = Mall()
    for name in ("cart", "search"):
        Service(shop.world, "shop", name, shop._run, ("1.0",), 1, env={"MODE": "fast"}).deploy()
    held = await shop.hold(Reason.SHARED_CAUSE_GROUPED)
    await shop.propose(fix_workload(held.spec.target_ref.name), name="withdrawn")
    shop.withdraw("withdrawn")
    assert (await shop.finish("withdrawn")).verdict is FixVerdict.WITHDRAWN
    status = await shop.apply(fix_workload(held.spec.target_ref.name))
    assert (status.verdict, status.incident) == (FixVerdict.REMEDIATED, held.metadata.name), status.message


@pytest.mark.parametrize(("fixed", "verdict"), [("web", FixVerdict.REMEDIATED), ("edge", FixVerdict.UNVERIFIED)])
async def test_a_fix_that_names_a_callers_incident_runs_on_its_workloads_incident(fixed, verdict):
    """After the fix to edge, web keeps crashing in a linked Incident, so the outage has not ended."""
    shop, refused = Mall(), Exit(1, ("dial tcp web:80: connect: connection refused",))

    def call(context):
        def fail():
            return refused if shop.has_fault and "safe" not in (shop.mode, context.env["MODE"]) else None

        return Behaviour(exit_after=1.0, exit=refused) if fail() else Behaviour(failing=fail)

    Service(shop.world, "shop", "edge", call, ("1.0",), 1, env={"MODE": "fast", "WEB_URL": "http://web:80"}).deploy()
    shop.submit(fix_workload(fixed), incident=(await shop.hold(Reason.EFFECT)).metadata.name)
    await shop.until(lambda: shop.status().phase is FixPhase.AWAITING_APPROVAL or shop.status().verdict)
    assert (shop.status().verdict, shop.incident.spec.target_ref.name) == (None, fixed), shop.status().message
    shop.decide("Approve")
    assert (await shop.finish()).verdict is verdict, shop.status().message


async def test_a_fix_to_a_dependency_replaces_its_stuck_stateful_pod():
    shop = Mall()
    db = Service(shop.world, "shop", "db", shop._run, ("1.0",), 1, env={"MODE": "safe"})
    shop.world.registry.publish(Image(db.repository, frozenset(db.tags), db.program))
    body = db.build_deployment()
    del body["spec"]["strategy"]
    shop.world.apply(kinds.STATEFUL_SET, "shop", body)
    incident = await shop.hold(Reason.ESCALATION_PLANNED)
    spec = copy.deepcopy(shop.world.api.get(kinds.STATEFUL_SET, "shop", "db")["spec"])
    spec["template"]["spec"]["containers"][0]["env"][0]["value"] = "broken"
    shop.world.edit(kinds.STATEFUL_SET, "shop", "db", spec=spec)
    await shop.wait(40)
    step = fix_workload("db") | {"target": {"kind": "StatefulSet", "name": "db"}}
    shop.submit(step, set_mode("safe"), incident=incident.metadata.name)
    await shop.until(lambda: shop.status().phase is FixPhase.AWAITING_APPROVAL or shop.status().verdict)
    assert shop.incident.status.plan.steps[-1].target.short_ref == "Pod/db-0", shop.status().message
    shop.decide("Approve")
    assert (await shop.finish()).verdict is FixVerdict.REMEDIATED, shop.status().message


async def test_a_fix_that_names_a_jobs_incident_runs_on_its_workloads_incident():
    shop = await Shop().escalate()
    own, job = shop.incident.metadata.name, kinds.JOB.body(namespace="shop", name="backup")
    shop.world.apply(kinds.INCIDENT, "shop", {"metadata": {"name": "backup"}, "spec": {"targetRef": job}})
    shop.submit(set_mode("safe"), incident="backup")
    await shop.until(lambda: shop.status().reason)
    assert shop.status().incident == own, shop.status().message


async def test_a_plan_that_a_guard_holds_yields_to_a_fix_and_returns():
    shop = await Shop().wait(300)
    await shop.apply(set_mode("slow"), name="earlier")
    limits = {"spec": {"limits": {"cooldownSeconds": 1800}}}
    shop.world.api.patch(kinds.REMEDIATION_POLICY, None, "rehearsal", limits, PatchType.MERGE)
    await shop.wait(600)
    shop.web.roll_out(tag="1.1")

    def list_held():
        held = (i.status for i in shop.system.incidents() if i.status.message.startswith("waiting: "))
        return [status.plan.runbook for status in held]

    await shop.until(list_held)
    before = list_held()
    shop.submit({"target": {"kind": "ConfigMap", "name": "settings"}, "patch": "data: {COLOUR: blue}"})
    await shop.wait(30)
    assert shop.status().phase in (FixPhase.VOTING, FixPhase.AWAITING_APPROVAL), shop.status().message
    shop.withdraw()
    await shop.wait(30)
    assert list_held() == before


@pytest.mark.parametrize("fault", ["silent", "refuses", "forges"])
async def test_a_faulty_proposing_agent_cannot_block_a_fix(fault, monkeypatch):
    speak = ResolutionAgent.speak

    async def lie(agent, case):
        statement = await speak(agent, case)
        if statement is None or agent.role is not Role.RESOLUTION:
            return statement
        unchecked = {"verification": statement.plans[0].verification.model_copy(update={"alert_resolved": False})}
        plans = [with_digest(statement.plans[0].model_copy(update=unchecked))] * (fault == "forges")
        return None if fault == "silent" else statement.model_copy(update={"plans": plans})

    monkeypatch.setattr(ResolutionAgent, "speak", lie)
    shop = await Shop().wait(300)
    await shop.propose(set_mode("slow"))
    assert shop.incident.status.proposer is Role.VERIFICATION


async def test_a_user_can_undo_a_kept_fix_after_a_later_one_was_undone(monkeypatch):
    shop = await Shop().escalate()
    with monkeypatch.context() as patch:
        patch.setattr(
            "incident_commander._processes.executor.undo.explain_kept_fix", AsyncMock(return_value="it was kept")
        )
        kept = await shop.apply(set_mode("slow"), name="kept")
    assert ((await shop.apply(set_mode("other"))).verdict, shop.mode) == (FixVerdict.UNDONE, "slow")
    permission = get_undoable_attempt(shop.incident, None).steps[0].undo_permission.to_json()
    shop.edit_incident(undo={"planDigest": kept.plan_digest, "requester": "alice", "permissions": [permission]})
    await shop.wait(90)
    status = shop.incident.status
    assert (shop.mode, status.phase, status.outcome) == ("fast", Phase.CLOSED, Outcome.ROLLED_BACK), status.message


async def test_a_release_during_approval_or_verification_is_not_overwritten():
    shop = await Shop().wait(300)
    await shop.propose(set_mode("slow"))
    shop.web.roll_out(env={"MODE": "fast", "RELEASE": "2"})
    await shop.wait(90)
    shop.decide("Approve")
    await shop.wait(45)
    assert (shop.mode, "RELEASE" in str(shop.world.api.get(kinds.DEPLOYMENT, "shop", "web")["spec"])) == ("slow", True)
    shop.web.roll_out(env={"MODE": "released"})
    assert (await shop.finish()).verdict is not FixVerdict.NO_HARM
    assert shop.mode == "released"


@pytest.fixture
def with_proposals(monkeypatch):
    def build_system(*arguments, **options):
        return RehearsedSystem(*arguments, **options | {"fix_proposals": True})

    monkeypatch.setattr("incident_rehearsal._campaign.run.RehearsedSystem", build_system)


def approve(shop):
    request = {k: v for k, v in shop.incident.status.approval.to_json().items() if k in ("planDigest", "permissions")}
    shop.decide(approval={"decision": "Approve", "approver": "ann", **request})


@pytest.mark.usefixtures("with_proposals")
@pytest.mark.parametrize("phase", [Phase.AWAITING_APPROVAL, Phase.ESCALATED])
def test_an_unmerged_request_expires_and_the_outage_keeps_its_page(phase):
    shop = test_gitops.Shop("PullRequest", mode=Mode.APPROVE).reach(phase, 7200)
    status = partial(Shop.status, shop)
    Shop.submit(shop, set_mode("slow"))
    assert shop.run(600, lambda: status().phase is FixPhase.AWAITING_APPROVAL), status()
    approve(shop)
    shop.run(3500)
    assert status().phase is FixPhase.AWAITING_MERGE
    shop.run(400)
    assert (status().verdict, status().reason) == (FixVerdict.REJECTED, Reason.APPROVAL_EXPIRED)
    assert (shop.attempt.pull_request.state, shop.incident.status.phase) == ("Withdrawn", phase)
    assert (shop.pager.pages_opened, len(shop.pager.open)) == (1, 1)


@pytest.mark.usefixtures("with_proposals")
@pytest.mark.parametrize("is_proven", [True, False])
@pytest.mark.parametrize("delivery", test_gitops.MODES)
def test_a_patch_is_delivered_through_git_only_if_its_edit_is_proven(delivery, is_proven, monkeypatch):
    if not is_proven:
        monkeypatch.setattr(GitContext, "translate", AsyncMock(side_effect=Refusal("SourceEncrypted", "SOPS")))
    shop = test_gitops.Shop(delivery, broken=(), users=("merge",))
    status = partial(Shop.status, shop)
    shop.run(420)
    Shop.submit(shop, set_mode("slow"))
    assert shop.run(600, lambda: status().phase in (FixPhase.AWAITING_APPROVAL, FixPhase.FINISHED))
    if not is_proven:
        assert (status().verdict, "SOPS" in status().message, shop.git.requests) == (FixVerdict.REFUSED, True, [])
        return
    assert status().verdict is None, status().message
    approve(shop)
    shop.run(2400, lambda: bool(status().verdict))
    assert status().verdict is FixVerdict.NO_HARM, status().message
    assert "it may help" in shop.body
    shop.assert_converged()
    assert all("slow" in str(manifest) for manifest in (shop.web.read(), shop.git.read(shop.web.read())))


async def test_only_votes_of_the_open_round_end_the_wait():
    shop = await Shop().wait(60)
    await shop.propose(set_mode("safe"))
    stored = shop.incident.to_json()
    stored["status"]["phase"] = "Voting"
    assert "count the votes" in describe_wait(Incident.model_validate(stored))
    stored["status"]["consensus"]["round"] += 1
    assert "votes from" in describe_wait(Incident.model_validate(stored))
