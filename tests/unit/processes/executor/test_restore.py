"""The executor restores recorded versions exactly once, whenever it crashes, and can undo each restore."""

import pytest

from incident_commander._core.consensus.digest import with_digest
from incident_commander._facts.collect.situation import read_situation
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander._fixes.actions.handover import executor_paths
from incident_commander._fixes.actions.restore.step import explain_doubt
from incident_commander._fixes.journal.journal import Journal
from incident_commander._fixes.planning.blast_radius import compute_blast_radius
from incident_commander._processes.executor.reconciler import ExecutorSettings
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import StepOutcome
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import LABEL_MANAGED
from incident_commander.api.plan import ActionName, Plan, Risk
from incident_commander.errors import Refusal
from tests.unit.core.consensus.answers import build_answer
from tests.unit.fixes.actions.recorded import HIDDEN, STORIES, History, config, get_settings, service, workload
from tests.unit.processes.executor.stage import EXECUTOR
from tests.unit.processes.executor.test_executor import carry_out
from tests.unit.processes.executor.test_kinds_of_writes import Site


class Restoring(Site):
    """An approved plan with one step for each story. The objects are named ``it``, ``it2`` and so on."""

    def __init__(self, *stories, action=ActionName.REVERT_CHANGE):
        super().__init__(action, kinds.DEPLOYMENT, "web")
        self.stories, self.history, self.situations = stories, History(), {}
        self.is_opted_in = self.world.api.reverts_objects = True

    async def plan(self):
        refs = []
        for number, (kind, states) in enumerate(self.stories, 1):
            name = f"it{number}".removesuffix("1")
            span = await self.history.play(self.admin, self.world.clock, kind, states, name=name)
            refs.append((TargetRef(api_version=kind.api_version, kind=kind.kind, namespace="shop", name=name), span))
        await self.settle()
        steps, now = [], self.world.clock.now()
        for number, (ref, span) in enumerate(refs, 1):
            situation = self.situations[str(ref)] = await read_situation(
                self.admin, ref, self.history, for_restore=True
            )
            parameters = {"versions": str(span)} if self.action is ActionName.REVERT_CHANGE else {}
            name = f"fix {number}".removesuffix(" 1")
            steps.append(
                CATALOGUE[self.action].plan(
                    situation, self.parameters or parameters, bounds=Bounds(), issued_at=now, step_name=name
                )
            )
        runbook = self.runbook(actOn="Change", parameters={})
        runbook["spec"]["match"]["causes"] = [Cause.HARMFUL_CHANGE.value]
        self.world.apply(kinds.RUNBOOK, None, runbook)
        plan = Plan(
            incident_uid=(await self.incident()).metadata.uid,
            issued_at=now,
            runbook="r",
            cause=Cause.HARMFUL_CHANGE,
            object=self.target,
            steps=steps,
            risk=Risk.MEDIUM,
            **build_answer("unproven"),
        )
        radius = compute_blast_radius(plan, self.situations).model_copy(update={"min_ready_pods": 0})
        plan = with_digest(plan.model_copy(update={"blast_radius": radius}))
        await self.approve(plan)
        return plan

    async def undo(self):
        await self.decide(undo={"planDigest": (await self.attempt()).plan_digest, "requester": "ann"})
        return await self.take_back()

    def executor(self):
        return super().executor(history=self.history, settings=ExecutorSettings(reverts_objects=self.is_opted_in))

    def settings(self):
        return get_settings(self.world.api.store.get(self.stories[0][0], "shop", "it"))


async def test_stored_addresses_reach_the_object_but_not_the_incident():
    state = config(**{"mail.ini": "[mail]\nfrom = billing@example.org"})
    site = Restoring((kinds.CONFIG_MAP, [state, None]))
    site.history = History(Journal(store_emails=True))
    await site.prepare()
    await carry_out(site)
    assert site.settings() == state["data"]
    assert "billing@" not in str((await site.incident()).to_json())


@pytest.mark.parametrize("story", STORIES)
async def test_a_change_is_restored_and_undone(story):
    site = Restoring(STORIES[story])
    plan = await site.prepare()
    broken = site.settings()
    await carry_out(site)
    assert (await site.attempt()).outcome is StepOutcome.APPLIED, (await site.attempt()).message
    assert site.settings() != broken
    assert story.startswith("created") or site.settings() == get_settings(site.history.recorded[-1].content)
    assert HIDDEN not in str((await site.incident()).to_json())
    if plan.steps[0].target.kind in ("Service", "NetworkPolicy", "ResourceQuota", "HorizontalPodAutoscaler"):
        assert [entry.name for entry in plan.blast_radius.dependants] == ["web"]
    assert await site.undo() is StepOutcome.UNDONE, (await site.attempt()).message
    assert site.settings() == broken


@pytest.mark.parametrize("after", [False, True], ids=["before", "after"])
@pytest.mark.parametrize("number", range(1, 7))
async def test_a_crash_at_any_write_of_a_plan_with_several_objects_repeats_nothing(number, after):
    site = Restoring(*(STORIES[name] for name in ("deleted ConfigMap", "created ResourceQuota", "replaced Deployment")))
    await site.prepare()
    fault = site.world.faults.crash(EXECUTOR, at_write=number, after=after)
    await carry_out(site)
    assert (fault.raised, (await site.attempt()).outcome) == (1, StepOutcome.APPLIED)
    assert not executor_paths(site.world.api.get(kinds.CONFIG_MAP, "shop", "it"))
    assert site.writes() == ["create configmaps", "delete resourcequotas", "patch deployments.apps"]


@pytest.mark.parametrize("after", [False, True], ids=["before", "after"])
@pytest.mark.parametrize("number", range(1, 6))
async def test_a_crash_at_any_write_of_the_undo_repeats_nothing(number, after):
    site = Restoring(STORIES["deleted Service"], STORIES["created ConfigMap"])
    await site.prepare()
    await carry_out(site)
    fault = site.world.faults.crash(EXECUTOR, at_write=number, after=after)
    assert (await site.undo(), fault.raised) == (StepOutcome.UNDONE, 1)
    assert site.writes()[2:] == ["create configmaps", "delete services"]


def opt_out(site):
    site.world.label(kinds.DEPLOYMENT, "shop", "web", {LABEL_MANAGED: "false"})


@pytest.mark.parametrize(
    ("story", "event", "reason"),
    [
        ("deleted Service", lambda site: setattr(site, "is_opted_in", False), "ActionDisabled"),
        ("created Deployment", lambda site: setattr(site, "is_opted_in", False), "ActionDisabled"),
        (
            "deleted Service",
            lambda s: s.add(kinds.SERVICE, service(1) | {"metadata": {"name": "it"}}),
            "TargetReplaced",
        ),
        ("deleted Service", opt_out, "OptedOut"),
        ("created NetworkPolicy", opt_out, "OptedOut"),
        ("created ConfigMap", lambda site: site.world.set_config("shop", "it", {"a": "b"}), "ChangedByOthers"),
        ("replaced ConfigMap", lambda site: site.history.recorded.pop(), "NothingRemembered"),
    ],
)
async def test_nothing_is_written_if_the_situation_changes_after_the_vote(story, event, reason):
    site = Restoring(STORIES[story])
    await site.prepare()
    event(site)
    await carry_out(site)
    assert ((await site.attempt()).reason, site.writes()) == (reason, [])


async def test_an_object_that_a_gitops_tool_pruned_is_not_created_again():
    tracked = {"metadata": {"annotations": {"argocd.argoproj.io/tracking-id": "shop:/Service:shop/it"}}}
    site = Restoring((kinds.SERVICE, [service(80) | tracked, None]))
    await site.prepare()
    await carry_out(site)
    assert ((await site.attempt()).reason, site.writes()) == ("OwnedByGitOps", [])


@pytest.mark.parametrize(
    ("kind", "states", "reason"),
    [
        (kinds.DEPLOYMENT, [workload(), None], "KindNotSupported"),
        (kinds.DEPLOYMENT, [workload(replicas=0), workload()], "WouldScaleDown"),
        (kinds.DEPLOYMENT, [workload(replicas=21), workload()], "AboveBound"),
        (kinds.CONFIG_MAP, [None, config(password="hunter2!")], "NothingRemembered"),
        (kinds.CONFIG_MAP, [config(a="1"), config(a="1", password="hunter2!")], "LooksLikeSecret"),
    ],
)
async def test_no_step_is_planned_outside_the_executors_limits(kind, states, reason):
    with pytest.raises(Refusal) as refused:
        await Restoring((kind, states)).prepare()
    assert refused.value.reason == reason


@pytest.mark.parametrize(("password", "is_doubtful"), [("hunter2!", False), ("rotated3!", True)])
async def test_a_file_with_a_password_is_restored_without_storing_it(password, is_doubtful):
    before, after = "password: hunter2!\nworkers: 8", f"password: {password}\nworkers: 1"
    site = Restoring((kinds.CONFIG_MAP, [config(file=before), config(file=after)]))
    plan = await site.prepare()
    await carry_out(site)
    assert site.settings() == {"file": f"password: {password}\nworkers: 8"}
    assert password not in str((await site.incident()).to_json())
    assert bool(explain_doubt(plan.steps[0], *site.situations.values())) is is_doubtful


def with_claim(state):
    state["spec"]["template"]["spec"]["volumes"] = [{"name": "d", "persistentVolumeClaim": {"claimName": "d"}}]
    return state


@pytest.mark.parametrize(
    ("story", "doubt"),
    [
        ((kinds.DEPLOYMENT, [with_claim(workload(replicas=n)) for n in (1, 2)]), "PersistentVolumeClaims"),
        (STORIES["replaced Ingress"], "Service/web, which does not exist"),
        ((kinds.SERVICE, [{"spec": service(1)["spec"] | {"selector": {"app": "old"}}}, service(1)]), "no ready pod"),
    ],
)
async def test_a_restore_that_may_not_work_as_before_is_doubted(story, doubt):
    site = Restoring(story)
    plan = await site.prepare()
    assert doubt in explain_doubt(plan.steps[0], *site.situations.values())


async def test_a_retry_updates_the_workload_and_replaces_no_pod():
    site = Restoring(STORIES["created Deployment"])
    site.parameters = {"retry": "true"}
    await site.prepare()
    pods = set(site.pods())
    await carry_out(site)
    await site.settle()
    assert (site.writes(), set(site.pods())) == (["patch deployments.apps"], pods)


@pytest.mark.parametrize(("image", "restarts"), [("web:1", 2), ("web:404", 1)])
async def test_the_next_reader_restarts_only_once_a_new_pod_serves(image, restarts):
    site = Restoring(*((kinds.DEPLOYMENT, [workload(i)]) for i in (image, "web:1")), action=ActionName.RESTART_ROLLOUT)
    await site.prepare()
    await site.executor().reconcile("shop", "inc")
    assert site.workload_writes() == 1
    await site.settle(200)
    await carry_out(site)
    assert site.workload_writes() == restarts
    assert (await site.attempt()).outcome is (StepOutcome.APPLIED if restarts == 2 else StepOutcome.FAILED)
