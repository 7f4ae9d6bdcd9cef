"""Each voter and the executor check a proposed fix against the live FixProposal, whatever the coordinator stores."""

import copy
import json
from dataclasses import replace
from datetime import timedelta
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from incident_agents._voters import evidence_source
from incident_agents._voters.agent import Case
from incident_commander._core.consensus.digest import with_digest
from incident_commander._facts.changes.edited import list_edits
from incident_commander._fixes.journal.memory import Memory
from incident_commander._fixes.planning.approval.permissions import explain_unchecked_permission
from incident_commander._fixes.planning.fix_proposals.draft import draft_runbook
from incident_commander._fixes.planning.fix_proposals.steps import build_reference
from incident_commander._fixes.planning.runbooks import parse_runbook
from incident_commander._processes.executor import check
from incident_commander._processes.runtime.fix_previews.previewer import Previewer
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import FIX_PROPOSAL, FixProposal
from incident_commander.api.incident import Approval, Incident, Phase
from incident_commander.api.policy import Mode
from incident_commander.api.role import LOG_READERS, Role
from incident_commander.errors import Refusal
from incident_commander.settings import Settings
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.identities import agent_account
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World

CHECK = {"name": "up", "query": "min(up)", "operator": ">", "threshold": "0"}


def step(target="Deployment/web", **fields):
    kind, name = target.split("/", 1)
    return {"target": {"kind": kind, "name": name}, **fields}


def patch(target="Deployment/web", **body):
    return step(target, patch=json.dumps(body))


SCALE = patch(spec={"replicas": 3})


class Shop:
    """The proxy calls web, which calls db. The ledger is unrelated. No coordinator runs."""

    def __init__(self, mode=Mode.AUTO, logged=()):
        self.world = world = World(1)
        policy = build_policy(mode, release_grace_seconds=0, auto_proposers=["bot"])
        self.system = RehearsedSystem(world, policies=[policy], fix_proposals=True)
        self.history = Memory(world.cluster(), world.clock.now, "incident-commander")
        world.add_namespace("shop", managed=True, rollback="safe")
        world.add_node("node", cpu="32", memory="64Gi")
        for name, callee in {"proxy": "web", "web": "db", "db": "", "ledger": ""}.items():
            world.set_config("shop", name, {"MODE": "fast"})
            env = {"UPSTREAM_URL": f"http://{callee}:80"} if callee else {}
            Service(
                world, "shop", name, lambda _: Behaviour(start_lines=logged), ("1",), 2, env=env, config=name
            ).deploy()
        world.clock.advance(60)

    def build_agent(self, role):
        user = agent_account(role.value)
        return self.system.build_voter(role, self.world.cluster(user), self.world.metrics(user), None)[0]

    async def propose(self, *steps, failing=False, **spec):
        now, self.name = self.world.clock.now(), f"fix-{len(list(self.world.api.store.scan(FIX_PROPOSAL)))}"
        self.spec = {"author": "bot", "reason": "it helps", "steps": list(steps), **spec}
        self.world.apply(FIX_PROPOSAL, "shop", {"metadata": {"name": self.name}, "spec": self.spec})
        ref = build_reference(FixProposal.model_validate(self.world.api.get(FIX_PROPOSAL, "shop", self.name)))
        alert = {"fingerprint": "f", "status": "firing", "labels": {"alertname": "Errors"}, "startsAt": now}
        incident = {
            "metadata": {"name": "web", "namespace": "shop", "uid": "uid"},
            "spec": {"targetRef": kinds.DEPLOYMENT.body(namespace="shop", name="web"), "alerts": [alert] * failing},
            "status": {"phase": "Planning", "planningSerial": 1, "fixProposal": ref},
        }
        self.case = Case(now, Incident.model_validate(incident))
        self.statement = await self.build_agent(Role.RESOLUTION).speak(self.case)
        return self.statement.plans[0] if self.statement.plans else self.statement.rejected[0]

    async def preview(self):
        self.world.apply(
            kinds.INCIDENT, "shop", {"metadata": {"name": "web"}, "spec": self.case.incident.spec.to_json()}
        )
        user, stored = agent_account("verification"), self.world.api.get(FIX_PROPOSAL, "shop", self.name)
        previewer = Previewer(self.world.cluster(user), self.world.metrics(user), self.world.clock, None, Settings())
        return await previewer.compute(FixProposal.model_validate(stored | {"spec": self.spec | {"incident": "web"}}))

    def store(self, plan):
        incident = self.case.incident
        return incident.model_copy(update={"status": incident.status.model_copy(update={"plan": plan})})

    async def vote(self, plan):
        case = replace(self.case, incident=self.store(plan), previous_statement=SimpleNamespace(body=self.statement))
        ballots = [await self.build_agent(role).vote(case, plan) for role in Role]
        return {ballot.reason for ballot in ballots if ballot.decision != "Approve"}, {b.decision for b in ballots}

    async def verify(self, plan, *, enabled=True, days=0):
        now = self.case.now + timedelta(days=days)
        try:
            await check.verify_plan(self.world.cluster(), self.store(plan), now, self.history, fix_proposals=enabled)
        except Refusal as refusal:
            return refusal.reason
        return None

    async def expect_accepted(self, plan):
        assert plan.steps
        assert await self.vote(plan) == (set(), {"Approve"})
        assert await self.verify(plan) is None


@pytest.fixture
def shop(monkeypatch):
    """Accept every certificate, so that the executor's own checks decide."""
    monkeypatch.setattr(check, "certified_plan", lambda incident, *_: incident.status.plan)
    return Shop()


async def test_patches_and_literal_actions_need_no_diagnosis(shop):
    plan = await shop.propose(SCALE)
    assert plan.approval_reason is None
    await shop.expect_accepted(plan)
    plan = await shop.propose(step(action="SetEnv", parameters={"name": "DIR", "value": "${HOME}"}), failing=True)
    assert (plan.steps[0].parameters["value"], "not low-risk" in plan.approval_reason) == ("${HOME}", True)
    await shop.expect_accepted(plan)


async def test_a_fix_that_the_mcp_server_submitted_needs_another_users_approval(shop):
    plan = await shop.propose(SCALE, submittedBy="mcp")
    assert "always needs approval" in plan.approval_reason
    await shop.expect_accepted(plan)
    unmarked = plan.fix_proposal.model_copy(update={"submitted_by": None})
    assert "submittedBy" not in unmarked.to_json()  # The digests of earlier releases' plans stay the same.
    forged = with_digest(plan.model_copy(update={"fix_proposal": unmarked, "approval_reason": None}))
    assert await shop.verify(forged) == "FixProposalDiffers"
    own, other = (Approval(plan_digest=plan.digest, decision="Approve", approver=name) for name in ("bot", "ann"))
    assert "another user must approve" in explain_unchecked_permission(plan, own)
    assert explain_unchecked_permission(plan, other) is None


async def test_a_recorded_change_is_reverted_by_its_id(shop):
    shop.world.set_config("shop", "web", {"MODE": "slow"})
    await shop.system.engine.run(seconds=30)
    change = list_edits(await shop.history.versions(kinds.CONFIG_MAP, "shop", "web"))[0]
    plan = await shop.propose(step("ConfigMap/web", revert=change.id), step(action="RestartRollout"), failing=True)
    assert [operation.path for operation in plan.steps[0].operations] == ["/data/MODE"]
    proposal = FixProposal.model_validate({"spec": shop.spec})
    revert, restart = parse_runbook(draft_runbook(shop.case.incident, plan, proposal), "draft").spec.steps
    assert ([op["value"] for op in json.loads(revert.patch)], restart.action) == (["fast"], "RestartRollout")
    await shop.expect_accepted(plan)


async def test_another_workloads_objects_can_change_only_during_a_failure(shop):
    bodies = {
        "Deployment": {"spec": {"replicas": 3}},
        "ConfigMap": {"data": {"MODE": "safe"}},
        "Service": {"spec": {"ports": [{"port": 80, "targetPort": 9090}]}},
    }
    for kind, body in bodies.items():
        for name, failing, reason in [
            ("web", False, None),
            ("db", True, None),
            ("proxy", True, None),
            ("db", False, "ActsElsewhere"),
            ("ledger", True, None),
        ]:
            result = await shop.propose(patch(f"{kind}/{name}", **body), failing=failing)
            assert getattr(result, "reason", None) == reason, (kind, name, result)


async def test_unusable_proposals_are_refused_with_a_reason(shop):
    for reason, steps, spec in [
        ("KindNotSupported", [step("Node/node", action="CordonNode")], {}),
        ("KindNotSupported", [patch("Secret/web", data={})], {}),
        ("NotOffered", [step(action="RunJob", parameters={"template": "reset"})], {}),
        ("MissingParameter", [step("CronJob/backup", action="RunJob")], {}),
        ("ActionNotProposable", [step(action="RevertAsApprover")], {}),
        ("UnknownParameter", [step(action="RestartRollout", parameters={"action": "SetField"})], {}),
        ("UnknownParameter", [step(action="ScaleWorkload", parameters={"replicas": "4", "undo": "Manual"})], {}),
        ("KindNotSupported", [step(action="SetField", parameters={"undo": "Manual"})], {}),
        ("BadParameter", [step("Deployment/../web", action="RestartRollout")], {}),
        ("TargetNotFound", [step("Deployment/gone", action="RestartRollout")], {}),
        ("NothingRemembered", [step(revert="0123456789ab")], {}),
        ("DuplicateTarget", [SCALE, SCALE], {}),
        ("OnlyPreview", [SCALE], {"previewKey": "0" * 64}),
        ("OtherIncident", [SCALE], {"incident": "other"}),
        ("InvalidQuery", [SCALE], {"checks": [CHECK | {"query": 'up{a="${alert.labels.a}"}'}]}),
    ]:
        assert (await shop.propose(*steps, **spec)).reason == reason
    assert (await Shop(Mode.OBSERVE).propose(SCALE)).reason == "ObserveMode"


async def test_a_plan_that_differs_from_its_proposal_gets_no_vote_and_no_write(shop):
    larger, plan = await shop.propose(patch(spec={"replicas": 9})), await shop.propose(SCALE, author="ann")
    for reason, update in [
        ("PlanStale", {"steps": larger.steps}),
        ("FixProposalDiffers", {"fix_proposal": plan.fix_proposal.model_copy(update={"author": "bot"})}),
        ("FixProposalDiffers", {"verification": plan.verification.model_copy(update={"alert_resolved": False})}),
    ]:
        forged = plan.model_copy(update=update)
        assert (await shop.vote(forged), await shop.verify(forged)) == (({reason}, {"Reject"}), reason)
    assert await shop.verify(plan, enabled=False) == "FixProposalsDisabled"
    assert await shop.verify(plan, days=2) == "FixProposalExpired"
    shop.world.edit(FIX_PROPOSAL, "shop", shop.name, spec=shop.spec | {"withdrawn": True})
    assert (await shop.vote(plan), await shop.verify(plan)) == (({"Withdrawn"}, {"Reject"}), "Withdrawn")


async def test_the_authors_checks_are_confined_to_the_namespace(shop):
    (added,) = (await shop.propose(SCALE, checks=[CHECK])).verification.promql
    assert (added.name, added.query) == ("proposed: up", 'min(up{namespace="shop"})')


async def test_auto_never_lowers_capacity_or_changes_another_workload(shop):
    pod = {"containers": [{"name": "web", "resources": {"limits": {"memory": "100Mi"}}}]}
    assert "lowers" in (await shop.propose(patch(spec={"template": {"spec": pod}}))).approval_reason
    other = await shop.propose(patch("Deployment/db", spec={"replicas": 3}), failing=True)
    assert "does not belong" in other.approval_reason


@pytest.mark.parametrize("source", ["log", "config"])
async def test_a_dependency_that_is_only_named_can_be_fixed_with_approval(shop, source):
    if source == "config":
        shop.world.set_config("shop", "proxy", {"routes.map": "/pay ledger\n/ web\n"})
    else:
        shop = Shop(logged=("ERROR ledger returned a stale balance",))
    shop.world.clock.advance(60)
    plan = await shop.propose(patch("Deployment/ledger", spec={"replicas": 3}), failing=True)
    assert "only its name" in getattr(plan, "approval_reason", ""), plan
    await shop.expect_accepted(plan)
    preview = await shop.preview()
    assert (preview.refusals, preview.is_refusal_likely) == ([], False)
    assert ("no known link" in preview.approval) == (source == "log")
    assert "not data" in preview.steps[0].undo


@pytest.mark.parametrize("minutes", [5, 30])
async def test_an_edit_links_a_workload_only_if_it_shortly_preceded_the_alert(shop, minutes):
    shop.world.set_config("shop", "ledger", {"MODE": "slow"})
    shop.world.clock.advance(60 * minutes)
    result = await shop.propose(patch("ConfigMap/ledger", data={"MODE": "safe"}), failing=True)
    preview = await shop.preview()
    caution = "only an edit" if minutes == 5 else "no known link"
    assert (caution in result.approval_reason, caution in preview.approval) == (True, True)
    await shop.expect_accepted(result)


@pytest.mark.parametrize(
    ("change", "minutes", "failing", "is_allowed"),
    [
        ({"automountServiceAccountToken": False}, 5, True, True),
        ({"automountServiceAccountToken": False}, 5, False, False),
        ({"automountServiceAccountToken": False}, 65, True, False),
        ({"terminationGracePeriodSeconds": 7}, 5, False, True),
    ],
)
async def test_only_a_recent_change_is_restored_outside_the_allow_list(shop, change, minutes, failing, is_allowed):
    spec = copy.deepcopy(shop.world.api.get(kinds.DEPLOYMENT, "shop", "web")["spec"])
    spec["template"]["spec"] |= change
    spec["template"]["metadata"]["annotations"] = {"kubectl.kubernetes.io/restartedAt": "2026-01-01T00:00:00Z"}
    shop.world.edit(kinds.DEPLOYMENT, "shop", "web", spec=spec)
    shop.world.clock.advance(60 * minutes)
    await shop.system.engine.run(seconds=30)
    edit = list_edits(await shop.history.versions(kinds.DEPLOYMENT, "shop", "web"))[0]
    for restore in (step(action="RollbackRollout"), step(revert=edit.id)):
        result = await shop.propose(restore, failing=failing)
        assert getattr(result, "reason", None) == (None if is_allowed else "FieldNotAllowed"), result
        if is_allowed and failing:
            await shop.expect_accepted(result)


@pytest.mark.parametrize("name", ["web", "db"])
async def test_a_vote_on_a_linked_workload_collects_no_namespace_metrics(shop, name, monkeypatch):
    plan = await shop.propose(patch(f"Deployment/{name}", spec={"replicas": 3}), failing=True)
    incident = shop.store(plan)
    status = incident.status.model_copy(update={"phase": Phase.VOTING})
    shop.case = replace(shop.case, incident=incident.model_copy(update={"status": status}))
    monkeypatch.setattr(evidence_source, "gather", gather := AsyncMock(wraps=evidence_source.gather))
    await shop.expect_accepted(plan)
    assert all(call.kwargs["scope"].target_only or not call.kwargs["scope"].metrics for call in gather.call_args_list)
    assert {role for role in Role if (await shop.build_agent(role).vote(shop.case, plan)).read_logs} == LOG_READERS
