"""Guards and verification cover everything that a plan affects, not only the objects it writes."""

import copy
from datetime import timedelta

import pytest

from incident_commander._facts.collect.situation import read_situation
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.actions.restart_rollout import RestartRollout
from incident_commander._fixes.planning.blast_radius import compute_impact
from incident_commander._processes.notifier.messages import build_notice
from incident_commander._reporting.formatting.plans import plan_rows
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import Plan
from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.invariants import InvariantMonitor
from incident_rehearsal._campaign.invariants.outcomes import check_bystanders
from incident_rehearsal._simulator.behaviour import MIB, Behaviour, Exit
from incident_rehearsal._simulator.objects import kube_time
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World

HEALTHY = Behaviour(start_lines=("listening on :8080",))
CRASHING = Behaviour(exit_after=1.0, exit=Exit(1, ("KeyError: 'region'",)))
REJECTS_TIMEOUT = Behaviour(exit_after=1.0, exit=Exit(1, ('fatal: invalid value "5x" for TIMEOUT',)))
MOUNT = {
    "pod": {"volumes": [{"name": "settings", "configMap": {"name": "settings"}}]},
    "container": {"volumeMounts": [{"name": "settings", "mountPath": "/etc/app"}]},
}
SPOOL = {
    "pod": {"volumes": [{"name": "spool", "emptyDir": {}}]},
    "container": {"volumeMounts": [{"name": "spool", "mountPath": "/var/spool/jobs"}]},
}


class Shop:
    """A namespace with one shared ConfigMap."""

    def __init__(self, mode=Mode.AUTO, rollback="safe", **world):
        self.world = World(3, **world)
        self.system = RehearsedSystem(self.world, policies=[build_policy(mode)])
        self.monitor = InvariantMonitor(self.system)
        self.world.add_namespace("shop", managed=True, rollback=rollback)
        self.world.add_node("node", cpu="32", memory="64Gi")
        self.set_timeout("5")

    def set_timeout(self, value):
        self.world.set_config("shop", "settings", {"TIMEOUT": value})

    @property
    def timeout(self):
        return self.world.api.get(kinds.CONFIG_MAP, "shop", "settings")["data"]["TIMEOUT"]

    def deploy(self, name, program=lambda _: HEALTHY, **options):
        service = Service(self.world, "shop", name, program, ("1", "2"), 2, **options)
        service.deploy()
        return service

    def label(self, name, labels, manager="kubectl-label"):
        def labelled(old):
            new = copy.deepcopy(old)
            new["metadata"]["labels"] |= labels
            return new

        self.world.api.change(kinds.DEPLOYMENT, "shop", name, labelled, manager=manager)

    def add_policy(self, app, **spec):
        body = build_policy(Mode.AUTO).to_json()["spec"] | {"match": {"selector": {"matchLabels": {"app": app}}}} | spec
        self.world.apply(kinds.REMEDIATION_POLICY, None, {"metadata": {"name": app}, "spec": body})

    def incident(self, name="web"):
        return next((i for i in self.system.incidents() if i.status.target == f"Deployment/{name}"), None)

    def decide(self, incident, **fields):
        self.world.edit(kinds.INCIDENT, "shop", incident.metadata.name, spec=incident.spec.to_json() | fields)

    async def wait(self, seconds=900):
        await self.system.engine.run(seconds=seconds)

    async def result(self, name="web"):
        def has_stopped():
            incident = self.incident(name)
            return incident and (incident.status.phase.terminal or incident.status.phase is Phase.AWAITING_APPROVAL)

        assert await self.system.engine.run(seconds=5400, until=has_stopped)
        assert self.monitor.finish() == []
        degraded = list(check_bystanders(self.system))
        assert not degraded, degraded[0].message
        return self.incident(name).status

    async def break_web_by_edit(self):
        web = self.deploy("web", lambda c: HEALTHY if c.env["TIMEOUT"] == "5" else REJECTS_TIMEOUT, config="settings")
        await self.wait()
        self.set_timeout("5x")
        for pod in web.stage(None, "").pods():
            self.world.api.delete(kinds.POD, "shop", pod["metadata"]["name"])


def crashes_in_release_2(context):
    return HEALTHY if context.tag == "1" else CRASHING


async def test_a_revert_names_and_verifies_the_other_readers():
    shop = Shop()
    shop.deploy("api", config="settings")
    await shop.break_web_by_edit()
    status = await shop.result()
    assert (status.outcome, shop.timeout) == (Outcome.REMEDIATED, "5")
    assert {check.name: check.result for check in status.verification.checks}["BystandersHealthy"] == "Pass"
    line = "writes ConfigMap/settings, Deployment/web; replaces up to 2 pods; affects Deployment/api"
    assert dict(plan_rows(status.plan))["Blast radius"] == line
    acting = next(entry for entry in status.timeline if entry.phase is Phase.EXECUTING)
    assert build_notice(shop.incident(), acting.serial, "Acting", acting.at).blast_radius == line


def freeze(shop, _):
    now = shop.world.clock.now()
    window = {"name": "sale", "from": kube_time(now), "until": kube_time(now + timedelta(days=1))}
    shop.add_policy("api", freezeWindows=[window])


RESTRICTIONS = {
    "OptedOut": lambda shop, _: shop.label("api", {"incidentcommander.io/managed": "false"}),
    "Argo CD": lambda shop, _: shop.label("api", {"app.kubernetes.io/instance": "api"}, "argocd-controller"),
    "DependantRestricted": lambda shop, _: shop.add_policy("api", mode="Observe"),
    "freeze window sale": freeze,
    "OthersRelyOnIt": lambda _, api: api.roll_out(**MOUNT),
}


@pytest.mark.parametrize("reason", RESTRICTIONS)
async def test_a_restriction_on_another_reader_prevents_the_revert(reason):
    shop = Shop()
    RESTRICTIONS[reason](shop, shop.deploy("api", config="settings"))
    await shop.break_web_by_edit()
    status = await shop.result()
    assert reason in (status.message if status.outcome is Outcome.RECOMMENDED else str(status.rejected_plans))
    assert shop.timeout == "5x"


async def test_a_claim_covers_the_config_of_the_claimed_workload():
    shop = Shop()
    shop.deploy("api", lambda _: CRASHING, config="settings")
    await shop.result("api")
    shop.decide(shop.incident("api"), claim={"by": "on-call", "at": kube_time(shop.world.clock.now())})
    await shop.break_web_by_edit()
    assert "on-call" in (await shop.result()).message
    assert shop.timeout == "5x"


async def test_an_approval_does_not_cover_a_reader_added_later():
    shop = Shop(Mode.APPROVE)
    await shop.break_web_by_edit()
    approved = (await shop.result()).plan.digest
    Service(shop.world, "shop", "api", lambda _: HEALTHY, ("1",), 0, config="settings").deploy()
    shop.decide(shop.incident(), approval={"planDigest": approved, "decision": "Approve", "approver": "on-call"})
    await shop.wait(120)
    assert shop.timeout == "5x"
    assert [entry.name for entry in (await shop.result()).plan.blast_radius.dependants] == ["api"]


async def test_a_revert_that_breaks_another_reader_is_undone():
    shop, edited = Shop(), []
    shop.deploy(
        "api", lambda _: Behaviour(accepts_probes=lambda: not edited or shop.timeout == "5x"), config="settings"
    )
    await shop.break_web_by_edit()
    edited.append(True)
    status = await shop.result()
    assert status.execution.attempts[0].outcome == "Undone"
    assert (status.phase, shop.timeout) == (Phase.ESCALATED, "5x")


async def test_a_rollback_after_which_a_caller_fails_is_inconclusive():
    shop = Shop()
    web = shop.deploy("web", crashes_in_release_2)
    rolled_back = []
    shop.deploy("front", lambda _: Behaviour(accepts_probes=lambda: not rolled_back), env={"WEB_URL": "http://web:80"})
    await shop.wait()
    web.roll_out(tag="2")
    await shop.system.engine.run(seconds=900, until=lambda: shop.incident() and shop.incident().status.verification)
    rolled_back.append(True)
    status = await shop.result()
    assert (status.outcome, status.execution.attempts[0].outcome) == (Outcome.INCONCLUSIVE, "Applied")
    assert "Deployment/front" in status.message


async def test_a_workload_tracked_by_an_argo_cd_label_gets_a_proposal():
    shop = Shop()
    web = shop.deploy("web", crashes_in_release_2)
    shop.label("web", {"app.kubernetes.io/instance": "shop"}, "argocd-controller")
    await shop.wait()
    web.roll_out(tag="2")
    status = await shop.result()
    assert (status.outcome, status.execution.attempts) == (Outcome.RECOMMENDED, [])


@pytest.mark.parametrize(("release", "refused"), [(Behaviour(memory_growth=MIB / 12), True), (CRASHING, False)])
async def test_a_rollback_discards_local_data_only_of_pods_that_never_served(release, refused):
    shop = Shop()
    web = shop.deploy("web", lambda c: HEALTHY if c.tag == "1" else release)
    web.roll_out(**SPOOL)
    await shop.wait()
    web.roll_out(tag="2", **SPOOL)
    status = await shop.result()
    assert ("LocalData" in {plan.reason for plan in status.rejected_plans or ()}, bool(status.execution.attempts)) == (
        refused,
        not refused,
    )


async def test_a_restart_that_activates_a_staged_edit_needs_approval():
    shop = Shop()
    shop.deploy("web", lambda _: Behaviour(memory_growth=MIB / 12), config="settings")
    await shop.wait()
    shop.set_timeout("60")
    status = await shop.result()
    assert (status.phase, status.plan.blast_radius.pending_config) == (Phase.AWAITING_APPROVAL, ["ConfigMap/settings"])


async def release_with_a_bad_setting():
    shop = Shop()
    web = shop.deploy("web", lambda c: HEALTHY if c.files.get("TIMEOUT", "5") == "5" else CRASHING)
    web.roll_out(**MOUNT)
    shop.deploy("api").roll_out(**MOUNT)
    await shop.wait()
    shop.set_timeout("0")
    web.roll_out(tag="2", **MOUNT)
    return await shop.result()


async def test_a_setting_that_a_release_loads_first_is_reverted_with_it():
    status = await release_with_a_bad_setting()
    assert [step.target.short_ref for step in status.plan.steps] == ["ConfigMap/settings", "Deployment/web"]
    assert "either ConfigMap/settings or Deployment/web may be at fault" in status.plan.approval_reason


@pytest.fixture
def no_suspects(monkeypatch):
    """Make the diagnosis miss every change, so that only verification can notice the edit."""
    monkeypatch.setattr("incident_agents._diagnosis.attribution.stage.list_suspects", lambda *_: [])


@pytest.mark.usefixtures("no_suspects")
async def test_a_rollback_is_not_remediated_while_new_pods_cannot_start():
    status = await release_with_a_bad_setting()
    assert (status.outcome, status.verification.checks[-1].name) == (Outcome.ESCALATED, "NewPodsStart")


async def test_the_invariant_detects_a_degraded_bystander_that_verification_misses(monkeypatch):
    monkeypatch.setattr("incident_commander._fixes.verification.bystanders._find_newly_failing", lambda *_: [])
    with pytest.raises(AssertionError, match="is Remediated, but front"):
        await test_a_rollback_after_which_a_caller_fails_is_inconclusive()


async def test_a_new_chart_label_is_not_a_config_edit():
    shop = Shop()
    shop.set_timeout("6")
    web = shop.deploy("web", crashes_in_release_2, config="settings")
    await shop.wait()
    metadata = shop.world.api.get(kinds.CONFIG_MAP, "shop", "settings")["metadata"]
    shop.world.edit(kinds.CONFIG_MAP, "shop", "settings", metadata=metadata | {"labels": {"helm.sh/chart": "web-2"}})
    web.roll_out(tag="2")
    assert (await shop.result()).outcome is Outcome.REMEDIATED


async def test_a_restart_that_activates_the_removal_of_a_key_needs_approval():
    shop = Shop()
    shop.deploy("web", lambda _: Behaviour(memory_growth=MIB / 12), config="settings")
    await shop.wait()
    shop.world.set_config("shop", "settings", {})
    status = await shop.result()
    assert (status.phase, status.plan.blast_radius.pending_config) == (Phase.AWAITING_APPROVAL, ["ConfigMap/settings"])


@pytest.mark.usefixtures("no_suspects")
async def test_a_rollback_is_not_remediated_while_a_required_file_is_missing():
    shop = Shop()
    shop.world.set_config("shop", "settings", {"TIMEOUT": "5", "regions": "eu"})
    web = shop.deploy("web", lambda c: CRASHING if c.files and "regions" not in c.files else HEALTHY)
    web.roll_out(**MOUNT)
    await shop.wait()
    shop.world.set_config("shop", "settings", {"TIMEOUT": "5"})
    await shop.wait(300)
    web.roll_out(tag="2", **MOUNT)
    status = await shop.result()
    assert (status.outcome, status.verification.checks[-1].name) == (Outcome.ESCALATED, "NewPodsStart")


async def test_a_revert_that_activates_another_staged_key_needs_approval():
    shop = Shop()
    web = shop.deploy("web", lambda c: HEALTHY if c.env["TIMEOUT"] == "5" else REJECTS_TIMEOUT, config="settings")
    for timeout in ("5", "5x"):
        await shop.wait()
        shop.world.set_config("shop", "settings", {"TIMEOUT": timeout, "DB_HOST": "next.db.example"})
    shop.world.api.delete(kinds.POD, "shop", web.stage(None, "").pods()[0]["metadata"]["name"])
    status = await shop.result()
    assert (status.phase, status.plan.blast_radius.pending_config) == (Phase.AWAITING_APPROVAL, ["ConfigMap/settings"])


async def test_a_reader_that_is_ready_between_crashes_does_not_rely_on_the_edit():
    shop, crashing = Shop(), Behaviour(exit_after=20.0, exit=REJECTS_TIMEOUT.exit)
    for name in ("api", "web"):
        shop.deploy(name, lambda c: HEALTHY if c.env["TIMEOUT"] == "5" else crashing, config="settings")
    await shop.wait()
    shop.set_timeout("5x")
    for pod in list(shop.world.api.store.scan(kinds.POD, "shop")):
        shop.world.api.delete(kinds.POD, "shop", pod["metadata"]["name"])
    # Whichever Incident opens first applies the shared fix.
    phases = {(await shop.result(name)).phase for name in ("api", "web")}
    assert (phases, shop.timeout) == ({Phase.RESOLVED, Phase.CLOSED}, "5")


async def test_a_caller_configured_by_a_config_map_is_a_dependant():
    shop = Shop(Mode.APPROVE)
    shop.world.set_config("shop", "front", {"WEB_URL": "http://web:80"})
    shop.deploy("front", config="front")
    web = shop.deploy("web", crashes_in_release_2)
    await shop.wait()
    web.roll_out(tag="2")
    assert [entry.name for entry in (await shop.result()).plan.blast_radius.dependants] == ["front"]


async def test_an_edit_stays_pending_after_an_aborted_rollout():
    shop = Shop()
    web = shop.deploy("web", lambda _: Behaviour(memory_growth=MIB / 30), config="settings")
    await shop.wait()
    shop.set_timeout("60")
    web.roll_out(tag="missing")
    await shop.wait(20)
    web.roll_out(tag="1")
    await shop.wait(2000)
    status = await shop.result()
    assert (status.phase, status.plan.blast_radius.pending_config) == (Phase.AWAITING_APPROVAL, ["ConfigMap/settings"])


async def test_a_mounted_edit_that_running_pods_reacted_to_is_not_pending():
    shop = Shop()
    shop.deploy("web", lambda _: Behaviour(accepts_probes=lambda: shop.timeout == "5")).roll_out(**MOUNT)
    shop.deploy("api").roll_out(**MOUNT)
    await shop.wait()
    shop.set_timeout("60")
    await shop.wait(60)
    pending, now = {}, shop.world.clock.now()
    for name in ("web", "api"):
        ref = TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name=name)
        situation = await read_situation(shop.world.cluster(), ref, with_config=True)
        step = RestartRollout().plan(situation, {}, bounds=Bounds(), issued_at=now, step_name="restart")
        plan = Plan(issued_at=now, runbook="r", cause="AppNotAnswering", object=ref, steps=[step], risk=step.risk)
        pending[name] = compute_impact(plan, step, situation).pending_config
    assert pending == {"web": [], "api": ["ConfigMap/settings"]}
