"""A proposer can ask for every revert that the approver writes, and learns nothing about a shared object."""

import asyncio
import json
from functools import partial
from types import SimpleNamespace

import pytest
from typer.testing import CliRunner

from incident_commander._cli.apps import plugin_app
from incident_commander._facts.changes.edited import list_edits
from incident_commander._fixes.journal.memory import Memory
from incident_commander._processes.user_requests.fix_proposals import client
from incident_commander._processes.user_requests.fix_proposals.request import FixRequest
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import FIX_PROPOSAL, FixPhase, FixProposal, FixVerdict
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.plan import EXECUTOR_ACTIONS, ActionName
from incident_rehearsal._simulator import journals
from incident_rehearsal._simulator.system import RehearsedSystem
from tests.simulation import test_last_working_state
from tests.simulation.test_approver_writes import ALL_ACTIONS, ENFORCE, Approver, is_enforced, label_namespace
from tests.simulation.test_last_working_state import (
    Site,
    add_quota,
    build_site_with_dns,
    describe,
    edit_dns,
    extend_simulator,  # noqa: F401
)

FLAGS = kinds.Kind("flags.example.com", "v1", "flagsets", "FlagSet")
DNS = (kinds.CONFIG_MAP, "kube-system", "coredns")
NAMESPACE = (kinds.NAMESPACE, None, "shop")


@pytest.fixture(autouse=True)
def _accept_proposals(monkeypatch):
    monkeypatch.setattr(test_last_working_state, "RehearsedSystem", partial(RehearsedSystem, fix_proposals=True))


class Proposer:
    """The author of a fix for the site's first Incident."""

    def __init__(self, site):
        self.site = site
        self._clock = SimpleNamespace(now=site.world.clock.now, sleep=lambda s: site.system.engine.run(seconds=s))

    async def build_revert(self, kind, namespace, name):
        """Return the step that reverts an object's last change, with the target as a model would spell it."""
        history = Memory(self.site.world.cluster(), self.site.world.clock.now, "incident-commander")
        change = list_edits(await history.versions(kind, namespace, name))[0]
        return {"target": change.ref.lower(), "revert": change.id}

    def build_spec(self, steps):
        return FixRequest(steps=steps, reason="It may help", incident=self.site.name).to_spec("bot")

    async def preview(self, *steps):
        return await client.preview_fix(self.site.world.cluster(), "shop", self.build_spec(steps), clock=self._clock)

    async def propose(self, *steps):
        self.site.create(FIX_PROPOSAL, "fix", spec=self.build_spec(steps).to_json())
        await self.wait_for(FixPhase.AWAITING_APPROVAL, FixPhase.FINISHED)
        return self.status

    async def wait_for(self, *phases):
        assert await self.site.system.engine.run(seconds=1500, until=lambda: self.status.phase in phases), self.status

    @property
    def status(self):
        return FixProposal.model_validate(self.site.world.api.get(FIX_PROPOSAL, "shop", "fix")).status


def explain(preview):
    return " ".join(f"{refusal.reason}: {refusal.message}" for refusal in preview.refusals)


def test_a_shared_object_is_reverted_by_the_approver_and_verified(monkeypatch):
    site = Site(pod={"hostNetwork": True}, actions=ALL_ACTIONS, auto_proposers=["bot"])
    user, bot = Approver(site, monkeypatch, label_namespace, Site.lose_pods), Proposer(site)
    step = asyncio.run(bot.build_revert(*NAMESPACE))
    preview = asyncio.run(bot.preview(step))
    assert (preview.refusals, preview.is_refusal_likely, ENFORCE in repr(preview)) == ([], False, False)
    mixed = asyncio.run(bot.preview(step, {"target": "deployment/api", "action": "RestartRollout"}))
    assert "MixedWriters" in explain(mixed)
    assert asyncio.run(bot.propose(step)).phase is FixPhase.AWAITING_APPROVAL, bot.status.message
    plan = user.status.plan
    assert (plan.fix_proposal.name, plan.steps[0].action, plan.needs_approval) == ("fix", "RevertAsApprover", True)
    assert f"- {ENFORCE}: baseline" in user.run("approve")
    asyncio.run(bot.wait_for(FixPhase.FINISHED))
    assert (bot.status.verdict, is_enforced(site)) == (FixVerdict.REMEDIATED, False), bot.status.message


def test_a_revert_that_does_not_help_stays_until_a_user_undoes_it(monkeypatch):
    site = build_site_with_dns(actions=ALL_ACTIONS)
    user = Approver(site, monkeypatch, edit_dns, lambda s: s.fail_requests("ERROR lookup db: no such host"))
    bot = Proposer(site)
    step = asyncio.run(bot.build_revert(*DNS))
    preview = asyncio.run(bot.preview(step))
    assert (preview.refusals, "cannot read logs" in str(preview.notes)) == ([], True)
    assert asyncio.run(bot.propose(step)).phase is FixPhase.AWAITING_APPROVAL, bot.status.message
    user.run("approve")
    asyncio.run(bot.wait_for(FixPhase.FINISHED))
    assert (bot.status.verdict, user.status.phase) == (FixVerdict.UNVERIFIED, Phase.ESCALATED), bot.status.message
    assert "kubectl incident undo" in user.status.message
    assert "already reverted" in explain(asyncio.run(bot.preview(step)))
    site.patch(FIX_PROPOSAL, "fix", spec={"withdrawn": True})
    user.wait(400)
    assert bot.status.reason == "UndoRefused", bot.status.message
    user.run("undo")
    assert user.await_end().outcome is Outcome.ROLLED_BACK, describe(user.status)


async def test_timing_alone_links_no_shared_object():
    site = build_site_with_dns(actions=ALL_ACTIONS)
    await site.run(edit_dns, lambda s: s.fail_requests("ERROR request failed status=502"))
    bot = Proposer(site)
    status = await bot.propose(await bot.build_revert(*DNS))
    assert (status.verdict, status.reason) == (FixVerdict.REFUSED, "ActsElsewhere"), status.message
    assert "Corefile" not in repr(site.incident)


def taint_node(site):
    site.patch(kinds.NODE, "a", None, spec={"taints": [{"key": "reserved", "effect": "NoSchedule"}]})


def deny_requests(site):
    site.fail_requests('ERROR leases "api" is forbidden: User "system:serviceaccount:shop:default" cannot get it')


@pytest.mark.parametrize(
    ("changed", "steps"),
    [
        ((kinds.NODE, None, "a"), (taint_node, Site.lose_pods)),
        ((kinds.ROLE_BINDING, "shop", "api"), (lambda s: s.delete(kinds.ROLE_BINDING), deny_requests)),
    ],
    ids=["taint", "rbac"],
)
def test_the_command_proposes_a_linked_revert(changed, steps, monkeypatch):
    site, role = Site(actions=ALL_ACTIONS), {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": "api"}
    site.create(kinds.ROLE_BINDING, "api", roleRef=role, subjects=[{"kind": "ServiceAccount", "name": "default"}])
    user, bot = Approver(site, monkeypatch, *steps), Proposer(site)
    monkeypatch.setattr(client.RealTimeClock, "sleep", lambda _, seconds: site.system.engine.run(seconds=seconds))
    change = asyncio.run(bot.build_revert(*changed))["revert"]
    arguments = ["propose", "--revert", change, "--incident", site.name, "--reason", "It fits", "--yes", "--no-wait"]
    ran = CliRunner().invoke(plugin_app(), arguments, obj=user._session)
    assert ran.exit_code == 0, f"{ran.output}{ran.exception!r}"
    user.wait(60)
    assert (user.status.phase, bool(user.status.plan.fix_proposal)) == (Phase.AWAITING_APPROVAL, True), describe(
        user.status
    )
    assert user.status.plan.steps[0].delegation.revert.changes == [change]


async def test_a_refusal_names_no_field_of_a_shared_object():
    site, role = Site(actions=ALL_ACTIONS), {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": "old"}
    site.create(kinds.ROLE_BINDING, "api", roleRef=role)
    await site.run(lambda s: s.patch(kinds.ROLE_BINDING, roleRef={"name": "hidden"}), Site.fail_requests)
    bot = Proposer(site)
    preview = await bot.preview(await bot.build_revert(kinds.ROLE_BINDING, "shop", "api"))
    assert "kubectl incident revert" in explain(preview)
    assert ("roleRef" in repr(preview), "hidden" in repr(preview)) == (False, False)


@pytest.mark.parametrize(
    ("reverts_objects", "actions", "expected"),
    [
        (True, ALL_ACTIONS, "delete the newly"),
        (False, ALL_ACTIONS, "approver's"),
        (False, EXECUTOR_ACTIONS, "a user can"),
    ],
)
async def test_the_approver_writes_only_what_the_executor_may_not(reverts_objects, actions, expected):
    site = Site(reverts_objects=reverts_objects, actions=list(actions))
    await site.run(add_quota, Site.lose_pods)
    bot = Proposer(site)
    preview = await bot.preview(await bot.build_revert(kinds.RESOURCE_QUOTA, "shop", "budget"))
    assert expected in (explain(preview) or preview.steps[0].summary)


async def test_a_custom_resource_without_a_known_link_cautions_the_approver(monkeypatch):
    monkeypatch.setattr(journals, "WATCHED", (*journals.WATCHED, FLAGS))
    site = Site(actions=ALL_ACTIONS)
    site.create(FLAGS, "flags", spec={"checkout": "new"})
    await site.run(lambda s: s.patch(FLAGS, "flags", spec={"checkout": "newer"}), Site.fail_requests)
    bot = Proposer(site)
    status = await bot.propose(await bot.build_revert(FLAGS, "shop", "flags"))
    assert status.phase is FixPhase.AWAITING_APPROVAL, status.message
    assert "FlagSet/shop/flags has no known link" in site.incident.status.plan.approval_reason


@pytest.mark.parametrize("kind", [kinds.SERVICE, kinds.DEPLOYMENT], ids=lambda kind: kind.kind)
async def test_a_deleted_object_can_be_created_again(kind):
    site = Site(actions=ALL_ACTIONS)
    await site.run(lambda s: s.delete(kind))
    bot = Proposer(site)
    step = await bot.build_revert(kind, "shop", "api")
    assert explain(await bot.preview(step)) == ""
    assert (await bot.propose(step)).phase is FixPhase.AWAITING_APPROVAL, bot.status.message
    assert site.incident.status.plan.is_delegated == (kind == kinds.DEPLOYMENT)


async def test_a_deleted_config_map_with_a_password_needs_its_manifest():
    site = Site(actions=ALL_ACTIONS)
    site.world.set_config("shop", "script", {"init.sh": "export DB_PASSWORD=hunter2-correct\nrun\n"})
    await site.run(lambda s: s.delete(kinds.CONFIG_MAP, "script"), Site.fail_requests)
    bot = Proposer(site)
    problem = explain(await bot.preview(await bot.build_revert(kinds.CONFIG_MAP, "shop", "script")))
    assert ("does not store credentials" in problem, "apply its manifest" in problem) == (True, True), problem


def deploy_with_helm(checksum):
    def change(old):
        new = json.loads(json.dumps(old))
        release = {"meta.helm.sh/release-name": "shop", "meta.helm.sh/release-namespace": "shop"}
        new["metadata"].setdefault("annotations", {}).update(release)
        new["metadata"].setdefault("labels", {})["app.kubernetes.io/managed-by"] = "Helm"
        new["spec"]["template"]["metadata"]["annotations"] = {"checksum/secret": checksum}
        return new

    return lambda s: [s.world.api.change(kinds.DEPLOYMENT, "shop", n, change, manager="helm") for n in ("api", "web")]


async def test_a_helm_rollback_needs_a_step_for_each_workload_of_the_upgrade():
    site = Site(actions=ALL_ACTIONS)
    await site.run(deploy_with_helm("a"), deploy_with_helm("b"), Site.fail_requests, pause=330)
    bot = Proposer(site)
    steps = [{"target": f"deployment/{name}", "action": ActionName.ROLLBACK_HELM_RELEASE} for name in ("api", "web")]
    assert "rolled out Deployment/api, Deployment/web" in explain(await bot.preview(steps[0]))
    assert (await bot.propose(*steps)).phase is FixPhase.AWAITING_APPROVAL, bot.status.message
    plan = site.incident.status.plan
    assert [step.parameters for step in plan.steps] == [{"toRevision": "2"}] * 2
    approval = {"planDigest": plan.digest, "decision": "Approve", "approver": "kim"}
    site.patch(kinds.INCIDENT, site.name, spec={"approval": approval})
    await site.system.engine.run(seconds=30)
    assert site.incident.status.execution.attempts[-1].reason == "AwaitingApproversWrite", describe(
        site.incident.status
    )
