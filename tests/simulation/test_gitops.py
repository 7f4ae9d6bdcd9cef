"""Fixes through git, against a self-healing GitOps controller and with every invariant checked."""

import asyncio
from datetime import timedelta
from unittest.mock import AsyncMock

import pytest

from incident_commander._cli.checks.pauses import list_paused
from incident_commander._core.consensus.digest import plan_digest
from incident_commander._core.ports import PatchType
from incident_commander._fixes.guards.attempt_record import list_rejections
from incident_commander._processes.executor.gitops.context import GitContext
from incident_commander._processes.executor.gitops.pauses import Pauses, Review
from incident_commander._reporting.views.detail import build_detail
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.meta import format_time
from incident_commander.api.names import ANNOTATION_PAUSES
from incident_commander.api.policy import Mode
from incident_commander.errors import ForgeUnavailable
from incident_rehearsal._campaign.model import Activity, Fault, Inputs, ServiceSpec, Trial
from incident_rehearsal._campaign.run import Simulation
from incident_rehearsal._campaign.steps import Release
from incident_rehearsal._simulator import faults
from incident_rehearsal._simulator.faults import Crash
from incident_rehearsal._simulator.identities import service_account

ARGO, FLUX = 1, 2
MODES = ("PullRequest", "Mitigate")
EXECUTOR = service_account("executor")
NO_SYNC = {"spec": {"syncPolicy": {"automated": {"enabled": False}}}}


class Shop:
    """The workloads web and cart in one Application or Kustomization."""

    def __init__(self, delivery, family="missing-image", tool=ARGO, users=(), broken=("web",), mode=Mode.AUTO):
        traits = ("gitops", "generated", "env-config", "memory-limit")
        trial = Trial(
            tool,
            tuple(ServiceSpec("shop", name, replicas=1, traits=traits) for name in ("web", "cart")),
            tuple(Fault(family, f"shop/{name}", 420 + 100 * n) for n, name in enumerate(broken)),
            tuple(Activity(kind, "shop/web", 0) for kind in users),
            mode=mode,
            declarations={"shop": "safe"},
            policy={"gitOps": delivery, "verification": {"windowSeconds": 240, "pollSeconds": 30}},
        )
        self.simulation = Simulation(trial, Inputs())
        self.site, self.system = self.simulation.site, self.simulation.system
        self.git, self.world, self.pager = self.site.gitops, self.site.world, self.system.destinations["pager"]
        self.web = self.site.workloads["shop/web"]

    @property
    def incident(self):
        return next(i for i in self.system.incidents() if i.spec.target_ref.name == "web")

    @property
    def attempt(self):
        return self.incident.status.execution.attempts[-1]

    @property
    def paused(self):
        return bool(asyncio.run(list_paused(self.world.cluster())))

    def run(self, seconds, until=None):
        return asyncio.run(self.system.engine.run(seconds=seconds, until=until))

    def reach(self, phase, seconds=2400):
        def is_reached():
            return {i.get("status", {}).get("phase") for i in self.world.api.store.scan(kinds.INCIDENT)} == {phase}

        assert self.run(seconds, is_reached), "\n".join(self.simulation.judge(trace=True).trace)
        self.run(5)
        return self

    @property
    def facts(self):
        return {fact.label: fact.text for fact in build_detail(self.incident).git}

    @property
    def body(self):
        return self.git.forge.requests[0].body

    def during(self, phase, action):
        pending = [action]

        def act_once(event):
            if pending and event.object.get("status", {}).get("phase") == phase:
                pending.pop()()

        self.world.api.store.watch(act_once)
        return self

    def stop_forge(self):
        self.git.forge.available = False

    def crash_after_each_write(self):
        seen = set()

        def is_new_write(call):
            if call.user != EXECUTOR or not call.writes:
                return False
            # Repeating an idempotent write must succeed, or the executor would never get past it.
            state = str([i.get("status", {}).get("execution") for i in self.world.api.store.scan(kinds.INCIDENT)])
            return (call, state) not in seen and not seen.add((call, state))

        self.world.faults.add(faults.Fault(is_new_write, Crash, 1, None, True))
        return self

    def release(self, name):
        Release("2.13.5").apply(self.site, {"": self.site.workloads[f"shop/{name}"]})

    def edit_reconciler(self, patch):
        self.world.api.patch(self.git.kind, self.git.namespace, "shop", patch, PatchType.MERGE)

    def decide(self, **spec):
        self.world.api.patch(kinds.INCIDENT, "shop", self.incident.metadata.name, {"spec": spec}, PatchType.MERGE)

    def undo(self):
        self.decide(undo={"planDigest": self.attempt.plan_digest, "requester": "ann"})

    def list_violations(self):
        return {violation.invariant: violation.message for violation in self.simulation.judge().violations}

    def assert_converged(self, requests=1):
        self.run(120)
        assert self.list_violations() == {}
        assert (self.paused, self.git.is_paused(self.web.read()), self.pager.open) == (False, False, {})
        assert self.web.is_healthy()
        assert len(self.git.requests) == requests


@pytest.mark.parametrize("delivery", MODES)
@pytest.mark.parametrize(
    ("family", "tool"),
    [("missing-image", FLUX), ("config-typo", ARGO), ("config-typo", FLUX), ("grown-working-set", ARGO)],
)
def test_fault_is_remediated_in_git_and_in_the_cluster(delivery, family, tool):
    shop = Shop(delivery, family, tool, users=("merge",)).reach(Phase.RESOLVED)
    shop.assert_converged()
    assert (shop.incident.status.outcome, shop.attempt.delivery) == (Outcome.REMEDIATED, delivery)
    assert shop.attempt.pull_request.state == "Merged"


def test_approval_covers_the_repository_change_and_a_later_commit_voids_it():
    shop = Shop("Mitigate", mode=Mode.APPROVE).reach(Phase.AWAITING_APPROVAL)
    plan = shop.incident.status.plan
    assert plan_digest(plan.model_copy(update={"repository_change": None})) != plan.digest == plan_digest(plan)
    assert any(line.mark == "+" and "image" in line.text for line in build_detail(shop.incident).plan.repository.diff)
    shop.git.push({"shop/deployment-web.yaml": f"{shop.git.read(shop.web.read())}"}, "Reformat")
    shop.decide(approval={"planDigest": plan.digest, "decision": "Approve", "approver": "ann"})
    shop.run(30)
    assert (shop.attempt.outcome, shop.paused, shop.git.requests) == ("Refused", False, [])


def test_commit_is_reported_in_observe_mode_despite_a_later_unrelated_one():
    shop = Shop("Mitigate", mode=Mode.OBSERVE)
    shop.run(430)
    shop.release("cart")
    source = shop.reach(Phase.CLOSED).incident.status.execution.source
    assert (source.commit.author, source.commit.subject) == ("Ann", "Update web")
    assert len({source.last_healthy_revision, source.commit.sha, source.revision} - {""}) == 3
    assert ("Commit", source.commit.url) in shop.pager.notices[-1].links
    assert source.commit.url in [fact.url for fact in build_detail(shop.incident).git]
    assert (shop.incident.status.plan.proposal_only, shop.git.requests) == (True, [])


def test_open_request_keeps_paging_and_a_closed_one_is_a_rejection():
    shop = Shop("PullRequest").reach(Phase.AWAITING_MERGE)
    shop.run(900)
    assert shop.incident.status.phase is Phase.AWAITING_MERGE
    assert shop.git.requests[0].url in shop.pager.notices[-1].wanted
    shop.git.forge.close(1)
    assert shop.reach(Phase.CLOSED).incident.status.outcome is Outcome.REJECTED
    assert shop.pager.open
    assert list_rejections(shop.incident.to_json())
    assert shop.list_violations() == {}


@pytest.mark.parametrize(
    ("delivery", "phase"),
    [("PullRequest", Phase.AWAITING_MERGE), ("Mitigate", Phase.VERIFYING), ("Mitigate", Phase.RESOLVED)],
)
def test_fix_forward_is_deployed_and_withdraws_the_request(delivery, phase):
    shop = Shop(delivery).reach(phase)
    shop.release("web")
    shop.run(30)
    assert "2.13.5" in str(shop.web.read()["spec"])
    shop.run(900, shop.system.settled)
    shop.assert_converged()
    assert (shop.attempt.pull_request.state, list(shop.git.forge.branches)) == ("Withdrawn", ["main"])
    assert shop.git.forge.branches["main"] in shop.git.forge.requests[0].comments[0]
    assert not list_rejections(shop.incident.to_json())


@pytest.mark.parametrize(("tool", "pages"), [(ARGO, True), (FLUX, False)])
def test_release_of_another_workload_keeps_the_pause_and_pages_if_it_is_blocked(tool, pages):
    shop = Shop("Mitigate", tool=tool).reach(Phase.RESOLVED)
    finished_at = shop.incident.status.finished_at
    shop.git.push({"README.md": "Hello"}, "Add a README")
    shop.run(60)
    assert not shop.pager.open
    shop.release("cart")
    shop.run(60)
    assert (shop.paused, bool(shop.pager.open)) == (True, pages)
    assert ("2.13.5" in str(shop.site.workloads["shop/cart"].read()["spec"])) is not pages
    shop.git.merge(1)
    shop.assert_converged()
    assert (shop.incident.status.outcome, shop.incident.status.finished_at) == (Outcome.REMEDIATED, finished_at)


@pytest.mark.parametrize(("tool", "phase"), [(ARGO, Phase.VERIFYING), (FLUX, Phase.RESOLVED)])
def test_commit_that_cannot_be_a_fix_keeps_the_pause_and_pages(tool, phase):
    shop = Shop("Mitigate", tool=tool).reach(phase)
    manifest = shop.git.read(shop.web.read())
    manifest["spec"]["replicas"] = 2
    shop.git.release(manifest)
    shop.run(30)
    assert (shop.paused, bool(shop.pager.open)) == (True, True)
    assert "does not appear to fix it" in shop.pager.notices[-1].wanted
    shop.reach(Phase.AWAITING_MERGE).release("web")
    shop.assert_converged()


def test_merge_that_was_reverted_keeps_the_pause():
    shop = Shop("Mitigate").reach(Phase.RESOLVED)
    faulty = shop.git.read(shop.web.read())
    shop.git.merge(1)
    shop.git.release(faulty)
    shop.reach(Phase.AWAITING_MERGE, 60)
    assert (shop.paused, shop.web.is_healthy()) == (True, True)


def test_blocked_release_pages_before_the_verification_ends():
    shop = Shop("Mitigate").reach(Phase.VERIFYING)
    shop.release("cart")
    shop.run(20)
    assert (shop.incident.status.phase, bool(shop.pager.open)) == (Phase.VERIFYING, True)
    assert "cart is waiting" in shop.pager.notices[-1].wanted
    shop.reach(Phase.AWAITING_MERGE).git.merge(1)
    shop.assert_converged()


def test_pause_survives_an_application_that_briefly_lists_no_resources():
    shop = Shop("Mitigate").reach(Phase.VERIFYING)
    shop.edit_reconciler({"status": {"resources": []}})
    asyncio.run(shop.system.engine.components["executor"].process.reconcile("shop", shop.incident.metadata.name))
    assert shop.paused


@pytest.mark.parametrize("is_expired", [False, True])
def test_pods_are_replaced_after_a_late_merge_only_while_the_votes_are_valid(is_expired):
    shop = Shop("PullRequest", "config-typo").reach(Phase.AWAITING_MERGE)
    shop.system.clocks["executor"].offset += timedelta(hours=5 if is_expired else 1)
    shop.git.merge(1)
    outcomes = [step.outcome for step in shop.reach(Phase.VERIFYING).attempt.steps[:2]]
    assert outcomes == ["Applied", "NoOp" if is_expired else "Applied"]


def test_two_incidents_share_one_pause():
    shop = Shop("Mitigate", broken=("web", "cart")).reach(Phase.RESOLVED)
    shop.git.merge(1)
    shop.run(90)
    assert shop.git.is_paused(shop.web.read())
    shop.git.merge(2)
    shop.assert_converged(requests=2)


@pytest.mark.parametrize("problem", ["time limit", "closed without a merge"])
def test_pause_that_will_not_end_pages_and_stays(problem):
    shop = Shop("Mitigate").reach(Phase.RESOLVED)
    if problem == "time limit":
        shop.system.clocks["executor"].offset += timedelta(hours=4)
    else:
        shop.git.forge.close(1)
    shop.reach(Phase.AWAITING_MERGE).run(900)
    assert problem in shop.pager.notices[-1].wanted
    assert (bool(shop.pager.open), shop.paused, shop.web.is_healthy()) == (True, True, True)


def test_pause_outlives_its_incident_and_ends_with_the_merge():
    shop = Shop("Mitigate").reach(Phase.RESOLVED)
    shop.world.api.delete(kinds.INCIDENT, "shop", shop.incident.metadata.name)
    shop.run(120)
    assert asyncio.run(shop.system.engine.components["executor"].process.delivery.pauses.sweep())["Orphaned"] == 1
    assert "forgotten-pause" in shop.list_violations()
    shop.git.merge(1)
    shop.assert_converged()


@pytest.mark.parametrize("tool", [ARGO, FLUX])
def test_undo_ends_the_pause_and_withdraws_the_request(tool):
    shop = Shop("Mitigate", tool=tool).reach(Phase.RESOLVED)
    shop.undo()
    shop.reach(Phase.CLOSED).run(30)
    assert (shop.incident.status.outcome, shop.attempt.pull_request.state) == (Outcome.ROLLED_BACK, "Withdrawn")
    assert (shop.paused, shop.git.is_paused(shop.web.read()), shop.list_violations()) == (False, False, {})


def test_undo_after_the_merge_changes_nothing():
    shop = Shop("PullRequest", users=("merge",)).reach(Phase.RESOLVED)
    shop.undo()
    shop.assert_converged()
    assert "revert that commit" in shop.incident.status.message


OWNER = {"apiVersion": "argoproj.io/v1alpha1", "kind": "ApplicationSet", "name": "all", "uid": "1", "controller": True}


@pytest.mark.parametrize("patch", [NO_SYNC, {"metadata": {"ownerReferences": [OWNER]}}], ids=["user", "parent"])
def test_only_a_request_is_opened_if_the_pause_would_not_be_the_operators(patch):
    shop = Shop("Mitigate")
    shop.run(430)
    shop.edit_reconciler(patch)
    plan = shop.reach(Phase.AWAITING_MERGE).incident.status.plan
    assert (plan.delivery, shop.paused) == ("PullRequest", False)
    assert "is not paused" in plan.repository_change.warnings[0]
    shop.git.merge(1)
    shop.reach(Phase.ESCALATED if patch is NO_SYNC else Phase.RESOLVED)
    assert (shop.git.is_paused(shop.web.read()), shop.list_violations()) == (patch is NO_SYNC, {})


def test_pause_that_a_user_took_over_is_not_ended():
    shop = Shop("Mitigate").reach(Phase.RESOLVED)
    shop.edit_reconciler({"metadata": {"annotations": {ANNOTATION_PAUSES: None}}})
    shop.run(60)
    assert shop.attempt.pull_request.state == "Open"
    shop.git.merge(1)
    shop.run(240)
    assert shop.git.is_paused(shop.web.read())


@pytest.mark.parametrize("is_claimed", [False, True])
def test_unavailable_forge_pages_with_a_proposal_and_is_retried(is_claimed):
    shop = Shop("PullRequest", users=("merge",))
    shop.git.forge.available = False
    status = shop.reach(Phase.CLOSED).incident.status
    assert (status.outcome, status.action, shop.paused) == (Outcome.RECOMMENDED, "GitOpsProposal", False)
    assert shop.pager.open
    assert status.finished_at - status.timeline[-2].at <= timedelta(seconds=35)
    if is_claimed:
        shop.decide(claim={"by": "ann", "at": format_time(status.finished_at)})
    shop.run(600)
    shop.git.forge.available = True
    if is_claimed:
        shop.run(60)
        assert shop.incident.status.outcome is Outcome.RECOMMENDED
    else:
        shop.reach(Phase.RESOLVED).assert_converged()


@pytest.mark.parametrize(("seconds", "pages"), [(20, False), (100, True)])
def test_a_forge_that_fails_after_planning_is_retried_and_soon_pages(seconds, pages):
    shop = Shop("PullRequest", users=("merge",))
    shop.during(Phase.VOTING, shop.stop_forge).reach(Phase.EXECUTING).run(seconds)
    assert bool(shop.pager.open) is pages
    shop.git.forge.available = True
    if pages:
        shop.run(120)
        assert (shop.incident.status.phase, shop.git.requests) == (Phase.ESCALATED, [])
    else:
        shop.reach(Phase.RESOLVED).assert_converged()


def test_request_is_opened_when_the_forge_returns():
    shop = Shop("Mitigate", users=("merge",))
    shop.during(Phase.VOTING, shop.stop_forge).reach(Phase.RESOLVED)
    assert "commit the fix, or wait" in shop.facts["Paused"]
    shop.git.forge.available = True
    shop.assert_converged()


def test_a_commit_that_keeps_failing_is_reported_and_pages_when_the_pause_is_overdue():
    shop = Shop("Mitigate")
    shop.git.forge.create_branch = AsyncMock(side_effect=ForgeUnavailable("HTTP 500"))
    shop.reach(Phase.RESOLVED)
    assert ("HTTP 500" in shop.pager.notices[-1].wanted, shop.pager.open) == (True, {})
    shop.world.clock.advance(4 * 3600)
    shop.reach(Phase.AWAITING_MERGE, 600)
    assert (shop.paused, len(shop.pager.open)) == (True, 1)
    for text in (shop.pager.notices[-1].wanted, shop.incident.status.message):
        assert "commit the fix" in text
        assert "HTTP 500" in text


@pytest.mark.parametrize(("delivery", "tool"), [("PullRequest", ARGO), ("Mitigate", ARGO), ("Mitigate", FLUX)])
def test_executor_may_crash_after_each_write(delivery, tool):
    shop = Shop(delivery, tool=tool, users=("merge",)).crash_after_each_write()
    shop.reach(Phase.RESOLVED).assert_converged()
    assert len(shop.system.engine.crashes) >= 9


def test_invariants_detect_a_resume_before_the_refresh(monkeypatch):
    async def resume_on_merge(self, reconciler, hold, merge_commit=""):
        return Review(ends=bool(merge_commit))

    monkeypatch.setattr(Pauses, "review", resume_on_merge)
    monkeypatch.setattr(GitContext, "refresh", AsyncMock())
    shop = Shop("Mitigate").reach(Phase.VERIFYING)
    shop.release("cart")  # The next periodic fetch is now three minutes away.
    shop.git.merge(1)
    shop.run(120)
    assert "fault-redeployed" in shop.list_violations()
