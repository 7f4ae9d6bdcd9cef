"""The approver carries out a certified revert that the executor may not write, and the operator verifies it."""

import asyncio
from types import SimpleNamespace

import pytest
from typer.testing import CliRunner

from incident_agents._diagnosis.engine import diagnose
from incident_commander import errors
from incident_commander._cli.apps import plugin_app
from incident_commander._cli.delegated import approve
from incident_commander._cli.revert import writes
from incident_commander._cli.work.session import CommandContext, Connection, Session
from incident_commander._core.consensus.digest import plan_digest
from incident_commander._facts.collect.gatherer import gather
from incident_commander._fixes.journal.memory import Memory
from incident_commander._processes.user_requests import access
from incident_commander._processes.user_requests.errors import PlanRefused
from incident_commander._processes.user_requests.rules import Action, DecisionRequest, evaluate_decision
from incident_commander._reporting.summary import summarise
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase, StepOutcome
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.pod_admission import admit_pod
from tests.simulation.test_last_working_state import (
    Site,
    add_quota,
    add_webhook,
    assert_command,
    build_site_with_dns,
    describe,
    edit_dns,
    extend_simulator,  # noqa: F401
)

ALL_ACTIONS = list(ActionName)
ENFORCE = "pod-security.kubernetes.io/enforce"


class Approver:
    """A user at a terminal. Virtual time passes while the command waits."""

    def __init__(self, site, monkeypatch, *steps, pause=40):
        self.site, self.denied = site, set()
        self.request = asyncio.run(site.run(*steps, pause=pause))
        monkeypatch.setattr(approve, "asyncio", SimpleNamespace(sleep=lambda s: site.system.engine.run(seconds=s)))
        monkeypatch.setattr(CommandContext, "username", lambda _: asyncio.sleep(0, "system:admin"))
        monkeypatch.setattr(access, "_is_allowed", lambda _, v, at: asyncio.sleep(0, at.kind not in self.denied))
        connection = Connection(site.world.cluster(), "shop", lambda: asyncio.sleep(0))
        self._session = Session(lambda _: asyncio.sleep(0, connection), site.world.clock.now, "kubectl incident")

    @property
    def status(self):
        return self.site.incident.status

    def run(self, command, *, code=0):
        arguments = [command, self.site.name, "--yes"]
        ran = CliRunner(env={"COLUMNS": "110"}).invoke(plugin_app(), arguments, obj=self._session)
        assert ran.exit_code == code, f"{ran.output}{ran.exception!r}\n{describe(self.status)}"
        return " ".join(ran.output.split())

    def wait(self, seconds):
        asyncio.run(self.site.system.engine.run(seconds=seconds))

    def await_end(self):
        self.wait(5)
        asyncio.run(self.site.system.engine.run(seconds=1500, until=lambda: self.status.phase.terminal))
        return self.status


def label_namespace(site):
    site.patch(kinds.NAMESPACE, "shop", None, metadata={"labels": {ENFORCE: "baseline"}})


def is_enforced(site):
    return ENFORCE in site.world.api.get(kinds.NAMESPACE, None, "shop")["metadata"]["labels"]


@pytest.fixture
def user(monkeypatch):
    """A Pod Security level refuses the workload's new pods."""
    return Approver(Site(pod={"hostNetwork": True}, actions=ALL_ACTIONS), monkeypatch, label_namespace, Site.lose_pods)


def test_a_namespaces_label_is_reverted_and_verified(user):
    assert (user.status.phase, user.status.plan.is_delegated) == (Phase.AWAITING_APPROVAL, True), describe(user.status)
    assert "with your credentials" in summarise(user.site.incident, "kubectl incident").next
    assert f"- {ENFORCE}: baseline" in user.run("approve")
    assert (user.await_end().outcome, is_enforced(user.site)) == (Outcome.REMEDIATED, False), describe(user.status)


def test_the_undo_applies_the_change_again(user):
    user.run("approve")
    user.await_end()
    assert f"+ {ENFORCE}: baseline" in user.run("undo")
    assert (user.await_end().outcome, is_enforced(user.site)) == (Outcome.ROLLED_BACK, True), describe(user.status)


def test_nothing_is_written_without_the_command(user):
    user.wait(900)
    assert (user.status.execution.attempts, is_enforced(user.site)) == ([], True)


def test_a_button_cannot_approve_it(user):
    request = DecisionRequest(Action.APPROVE, "kim", user.status.plan.digest)
    with pytest.raises(PlanRefused, match="your own credentials"):
        evaluate_decision(user.site.incident, request, user.site.world.clock.now())


def test_a_script_that_only_records_approvals_writes_nothing(user):
    approval = {"planDigest": user.status.plan.digest, "decision": "Approve", "approver": "bot"}
    user.site.patch(kinds.INCIDENT, user.site.name, spec={"approval": approval})
    assert (user.await_end().phase, is_enforced(user.site)) == (Phase.ESCALATED, True)
    assert "did not see the edit of Namespace/shop reverted" in user.status.message


def test_a_missing_permission_records_no_approval(user):
    user.denied.add(kinds.DEPLOYMENT)
    assert "you may not patch Deployment/shop/api" in user.run("approve", code=4)
    assert (user.site.incident.spec.approval, is_enforced(user.site)) == (None, True)


def test_a_changed_object_is_not_written(user):
    user.site.patch(kinds.NAMESPACE, "shop", None, metadata={"labels": {ENFORCE: "restricted"}})
    assert "changed again" in user.run("approve", code=1)
    assert user.site.incident.spec.approval is None


@pytest.mark.parametrize("is_digest_updated", [False, True])
def test_an_edited_plan_is_refused(user, is_digest_updated):
    plan = user.status.plan.model_copy(update={"runbook": "another"})
    plan = plan.model_copy(update={"digest": plan_digest(plan)}) if is_digest_updated else plan
    stored = user.site.world.api.get(kinds.INCIDENT, "shop", user.site.name)
    user.site.world.api.change_status(kinds.INCIDENT, stored, stored["status"] | {"plan": plan.to_json()})
    assert ("certificate is invalid" if is_digest_updated else "modified after the vote") in user.run("approve", code=1)
    assert is_enforced(user.site)


def test_an_interrupted_command_can_be_run_again(user, monkeypatch):
    async def fail(*_, **__):
        raise errors.Unavailable("connection lost")

    with monkeypatch.context() as broken:
        broken.setattr("incident_commander._cli.delegated.reverts.apply_writes", fail)
        user.run("approve", code=5)
    user.wait(200)
    assert (user.status.execution.attempts[0].outcome, is_enforced(user.site)) == (StepOutcome.INTENDED, True)
    user.run("approve")
    assert user.await_end().outcome is Outcome.REMEDIATED, describe(user.status)


def test_a_guard_blocks_the_write(user):
    user.site.patch(kinds.DEPLOYMENT, metadata={"labels": {"incidentcommander.io/managed": "false"}})
    assert "opt-in" in user.run("approve", code=1)
    assert is_enforced(user.site)


def test_a_webhooks_content_stays_out_of_the_incident(monkeypatch):
    site = Site(actions=ALL_ACTIONS)

    def admit(pod):
        if list(site.world.api.store.scan(kinds.VALIDATING_WEBHOOK)):
            raise errors.Forbidden('Internal error occurred: failed calling webhook "guard.example.com": EOF')
        admit_pod(site.world.api.store, pod)

    user = Approver(site, monkeypatch, add_webhook(monkeypatch, kinds.VALIDATING_WEBHOOK, admit), Site.lose_pods)
    assert "Delete ValidatingWebhookConfiguration/guard" in user.run("approve")
    assert user.await_end().outcome is Outcome.REMEDIATED, describe(user.status)
    assert "apiVersions" not in repr(site.incident)
    assert "Create ValidatingWebhookConfiguration/guard" in user.run("undo")
    assert user.await_end().outcome is Outcome.ROLLED_BACK, describe(user.status)


def test_a_revert_that_does_not_help_pages_with_its_undo(monkeypatch):
    site = build_site_with_dns(actions=ALL_ACTIONS)
    user = Approver(site, monkeypatch, edit_dns, lambda s: s.fail_requests("ERROR lookup db: no such host"))
    assert "+ kubernetes" in user.run("approve")
    assert user.await_end().phase is Phase.ESCALATED
    assert user.status.execution.attempts[-1].outcome is StepOutcome.APPLIED
    assert f"kubectl incident undo {site.name} -n shop" in user.status.message, describe(user.status)
    user.run("undo")
    assert "kubernetes" not in site.world.api.get(kinds.CONFIG_MAP, "kube-system", "coredns")["data"]["Corefile"]


async def test_timing_alone_puts_no_shared_object_up_for_approval():
    site = build_site_with_dns(actions=ALL_ACTIONS)
    status = await site.run(edit_dns, lambda s: s.fail_requests("ERROR request failed status=502"))
    assert_command(status, "ConfigMap/coredns", " -n kube-system")


@pytest.mark.parametrize("name", ["api", "web"])
def test_a_deleted_workload_is_created_again(monkeypatch, name):
    site = Site(actions=ALL_ACTIONS)
    spec = {"severity": "Critical", "targetRef": kinds.DEPLOYMENT.body(namespace="shop", name=name)}
    report = [lambda s: s.create(kinds.INCIDENT, "down", spec=spec)] if name == "web" else []
    user = Approver(site, monkeypatch, lambda s: s.delete(kinds.DEPLOYMENT, name), *report)
    assert f"Create Deployment/shop/{name}" in user.run("approve")
    assert user.await_end().outcome is Outcome.REMEDIATED, describe(user.status)


def test_a_deleted_target_is_created_again_with_its_service(monkeypatch):
    def delete_both(site):
        site.delete(kinds.SERVICE, "web")
        site.delete(kinds.DEPLOYMENT, "web")

    spec = {"severity": "Critical", "targetRef": kinds.DEPLOYMENT.body(namespace="shop", name="web")}
    site = Site(actions=ALL_ACTIONS)
    user = Approver(site, monkeypatch, delete_both, lambda s: s.create(kinds.INCIDENT, "down", spec=spec))
    output = user.run("approve")
    assert ("Created Service/shop/web" in output, "Created Deployment/shop/web" in output) == (True, True), output
    assert user.await_end().outcome is Outcome.REMEDIATED, describe(user.status)


def interrupt_second_write(monkeypatch):
    """Return a user whose command has created only one of a deleted Deployment and its Service."""

    def delete_both(site):
        site.delete(kinds.SERVICE)
        site.delete(kinds.DEPLOYMENT)

    user, write = Approver(Site(actions=ALL_ACTIONS), monkeypatch, delete_both), writes._write

    async def fail_for_workload(ctx, restore, history, *, dry_run=False):
        if restore.kind == kinds.DEPLOYMENT and not dry_run:
            raise errors.Unavailable("connection lost")
        return await write(ctx, restore, history, dry_run=dry_run)

    with monkeypatch.context() as broken:
        broken.setattr(writes, "_write", fail_for_workload)
        assert "Created Service/shop/api" in user.run("approve", code=5)
    return user


def test_a_command_that_stopped_between_two_steps_makes_only_the_second(monkeypatch):
    user = interrupt_second_write(monkeypatch)
    user.wait(30)
    output = user.run("approve")
    assert ("Service/shop/api is already reverted" in output, "Created Deployment/shop/api" in output) == (True, True)
    assert user.await_end().outcome is Outcome.REMEDIATED, describe(user.status)


def test_an_abandoned_command_is_reported_as_partly_applied(monkeypatch):
    status = interrupt_second_write(monkeypatch).await_end()
    assert status.phase is Phase.ESCALATED
    assert "only partly applied, and did not change Deployment/api" in status.message, describe(status)


@pytest.mark.parametrize("reverts_objects", [False, True])
async def test_the_approver_writes_only_what_the_executor_may_not(reverts_objects):
    status = await Site(reverts_objects=reverts_objects, actions=ALL_ACTIONS).run(add_quota, Site.lose_pods)
    assert (status.phase, status.plan.is_delegated) == (Phase.AWAITING_APPROVAL, not reverts_objects), describe(status)


async def test_a_policy_that_observes_and_does_not_list_the_action_gets_the_command():
    site = Site(pod={"hostNetwork": True})
    site.world.api.change(
        kinds.REMEDIATION_POLICY,
        None,
        next(site.world.api.store.scan(kinds.REMEDIATION_POLICY))["metadata"]["name"],
        lambda old: old | {"spec": old["spec"] | {"mode": Mode.OBSERVE.value}},
    )
    await site.system.engine.run(seconds=330)
    for step in (label_namespace, Site.lose_pods):
        step(site)
    await site.system.engine.run(seconds=600)
    status = site.system.incidents()[0].status
    assert (status.plan is None or status.plan.only_asks, "kubectl incident revert" in status.message) == (True, True)


def test_the_approvers_revert_is_no_suspect_in_a_later_diagnosis_of_its_incident(monkeypatch):
    site, error = build_site_with_dns(actions=ALL_ACTIONS), "ERROR lookup db: no such host"
    user = Approver(site, monkeypatch, edit_dns, lambda s: s.fail_requests(error))
    user.run("approve")
    user.wait(120)
    cluster, clock, incident = site.world.cluster(), site.world.clock, site.incident
    late = [alert.model_copy(update={"starts_at": clock.now()}) for alert in incident.spec.alerts]
    incident = incident.model_copy(update={"spec": incident.spec.model_copy(update={"alerts": late})})
    sources = {"cluster": cluster, "metrics": None, "clock": clock, "alerts": late}
    history = Memory(cluster, clock.now, "incident-commander")
    evidence = asyncio.run(gather(incident.spec.target_ref, namespace="shop", history=history, **sources))
    hypotheses = diagnose(evidence, incident, clock.now()).hypotheses
    assert [hypothesis.summary for hypothesis in hypotheses if "approverReverts" in hypothesis.facts] == []
