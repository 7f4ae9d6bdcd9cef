"""A waiting Incident notices when another failure replaces the one that it diagnosed."""

import pytest

from incident_commander._adapters.destinations.content import Stage, classify_notice
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.gitops import PullRequestState
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason
from incident_rehearsal._campaign.invariants.paging import Pager
from incident_rehearsal._campaign.model import ServiceSpec
from incident_rehearsal._campaign.site import Site
from incident_rehearsal._campaign.steps import NEXT_TAG, Behave, Release
from incident_rehearsal._campaign.workload import crash, fail_probes
from incident_rehearsal._simulator.behaviour import UNPUBLISHED_TAG
from incident_rehearsal._simulator.gitops import SimulatedGitOps
from incident_rehearsal._simulator.objects import kube_time
from incident_rehearsal._simulator.prometheus.stock import STOCK_RULES
from incident_rehearsal._simulator.system import COORDINATOR, RehearsedSystem, build_policy

THROTTLING = Behave(of_limit={"cpu_cores": 4}, scope="running")
CRASHING_RELEASE = (Behave(crash(), tag=NEXT_TAG), Release())
HANG = Behave(fail_probes(), scope="running")


class Team:
    """One workload with the detector, a throttling rule and a pager."""

    def __init__(self, mode, kind="Deployment", **policy):
        unused = [rule.alert for rule in STOCK_RULES if rule.alert != "CPUThrottlingHigh"]
        self.site = Site(1, [ServiceSpec("shop", "web", kind)], (), unused, stock_monitoring=True)
        self.world, self.web, self.pager = self.site.world, self.site.workloads["shop/web"], Pager()
        self.git = SimulatedGitOps(self.world) if "gitOps" in policy else None
        policies = [build_policy(mode, detection="Watch", releaseGraceSeconds=0, **policy)]
        self.system = RehearsedSystem(
            self.world, policies=policies, destinations={"pager": self.pager}, gitops=self.git
        )
        self.run = self.system.engine.run
        if self.git:
            marked = self.world.api.change(kinds.DEPLOYMENT, "shop", "web", self.git.mark, manager=self.git.manager)
            self.git.adopt([marked])

    @property
    def status(self):
        (incident,) = self.system.incidents()
        return incident.status

    @property
    def pages(self):
        return [notice for notice in self.pager.notices if classify_notice(notice)[1] is Stage.CALL]

    async def inject(self, *steps):
        await self.run(seconds=max(5, 120 - self.world.clock.elapsed()))
        for step in steps:
            step.apply(self.site, {"": self.web})

    async def commit(self, tag):
        await self.inject()
        manifest = self.git.read(self.world.api.get(kinds.DEPLOYMENT, "shop", "web"))
        container = manifest["spec"]["template"]["spec"]["containers"][0]
        container["image"] = f"{container['image'].rpartition(':')[0]}:{tag}"
        self.git.release(manifest)

    async def reach(self, phase, cause=None, seconds=1200):
        def is_reached():
            statuses = (body.get("status", {}) for body in self.world.api.store.scan(kinds.INCIDENT))
            return any(s.get("phase") == phase and cause in (None, s.get("cause")) for s in statuses)

        assert await self.run(seconds=seconds, until=is_reached), "\n".join(e.message for e in self.status.timeline)
        await self.run(seconds=5)

    async def decide(self, **changes):
        (incident,) = self.system.incidents()
        spec = {key: value for key, value in (incident.spec.to_json() | changes).items() if value is not None}
        self.world.edit(kinds.INCIDENT, "shop", incident.metadata.name, spec=spec)
        await self.run(seconds=10)

    async def answer(self, decision, digest):
        await self.decide(approval={"planDigest": digest, "decision": decision, "approver": "ann"})

    async def claim(self):
        await self.decide(claim={"by": "ann", "at": kube_time(self.world.clock.now())})

    async def fire(self, severity):
        labels = {"alertname": "CheckoutErrors", "namespace": "shop", "deployment": "web", "severity": severity}
        alert = {"status": "firing", "labels": labels, "startsAt": kube_time(self.world.clock.now())}
        await self.system.receive({"version": "4", "groupKey": "errors", "alerts": [alert]})


async def test_a_bad_release_replaces_the_plan_that_awaits_approval():
    team = Team(Mode.APPROVE)
    await team.inject(THROTTLING)
    await team.reach(Phase.AWAITING_APPROVAL, Cause.CPU_THROTTLED)
    withdrawn = team.status.plan.digest
    await team.inject(*CRASHING_RELEASE)
    await team.reach(Phase.AWAITING_APPROVAL, Cause.CRASH_AFTER_ROLLOUT, 180)
    assert [(page.cause, page.new_failure) for page in team.pages[1:]] == [(Cause.CRASH_AFTER_ROLLOUT, True)]
    await team.answer("Approve", withdrawn)
    assert not team.status.execution.attempts


async def test_further_alerts_about_a_crash_loop_keep_its_approval():
    team = Team(Mode.APPROVE)
    await team.inject(*CRASHING_RELEASE)
    await team.reach(Phase.AWAITING_APPROVAL)
    before = team.status
    await team.fire("warning")
    await team.run(seconds=500)
    assert (team.status.timeline, len(team.pages)) == (before.timeline, 1)
    await team.answer("Approve", before.plan.digest)
    assert team.status.phase is Phase.VERIFYING


async def test_an_outage_that_outlasts_an_undo_gets_its_own_diagnosis():
    team = Team(Mode.AUTO)
    await team.inject(THROTTLING)
    await team.reach(Phase.VERIFYING, Cause.CPU_THROTTLED)
    await team.run(seconds=120)
    await team.inject(HANG, Behave(fail_probes()))
    await team.run(seconds=500)
    assert team.pages
    assert Reason.FAILURE_CHANGED in [entry.reason for entry in team.status.timeline]


async def test_a_claimed_outage_that_ended_does_not_hide_the_next_one():
    team = Team(Mode.APPROVE)
    await team.inject(HANG)
    await team.reach(Phase.AWAITING_APPROVAL)
    await team.fire("warning")
    await team.run(seconds=60)
    await team.claim()
    for pod in list(team.world.api.store.scan(kinds.POD)):
        team.world.api.delete(kinds.POD, "shop", pod["metadata"]["name"])
    await team.run(seconds=1000)
    assert len(team.pages) == 1, [entry.message for entry in team.status.timeline[-4:]]
    await team.inject(HANG)
    await team.run(seconds=240)
    assert len(team.pages) == 2


async def test_a_serving_member_on_a_cordoned_node_is_not_stopped():
    team = Team(Mode.AUTO, "StatefulSet")
    await team.inject(THROTTLING)
    for node in list(team.world.api.store.scan(kinds.NODE)):
        team.world.edit(kinds.NODE, None, node["metadata"]["name"], spec={"unschedulable": True})
    await team.reach(Phase.AWAITING_APPROVAL, Cause.CPU_THROTTLED)
    assert "cordoned node" in team.status.plan.approval_reason


async def test_an_earlier_claim_stops_the_fix_but_not_the_page():
    team = Team(Mode.APPROVE)
    await team.inject(THROTTLING)
    await team.reach(Phase.AWAITING_APPROVAL)
    await team.claim()
    await team.inject(*CRASHING_RELEASE)
    await team.run(seconds=240)
    assert [page.cause for page in team.pages] == [Cause.CPU_THROTTLED, Cause.CRASH_AFTER_ROLLOUT]
    assert (team.status.phase, [*team.pager.open.values()]) == (Phase.PLANNING, [Stage.CALL])
    await team.claim()
    assert [*team.pager.open.values()] == [Stage.TAKEN]
    await team.decide(claim=None)
    await team.reach(Phase.AWAITING_APPROVAL, Cause.CRASH_AFTER_ROLLOUT, 60)


async def test_a_claim_on_a_finished_incident_does_not_hide_the_next_one():
    team = Team(Mode.AUTO, actions=["RollbackRollout"])
    await team.inject(THROTTLING)
    await team.reach(Phase.ESCALATED)
    await team.claim()
    await team.inject(*CRASHING_RELEASE)
    await team.run(seconds=300)
    assert [page.cause for page in team.pages] == [Cause.CPU_THROTTLED, Cause.CRASH_AFTER_ROLLOUT]
    assert [incident.status.execution.attempts for incident in team.system.incidents()] == [[], []]


async def test_a_claim_does_not_cover_a_critical_alert_about_ready_pods():
    team = Team(Mode.APPROVE)
    await team.inject(THROTTLING)
    await team.reach(Phase.AWAITING_APPROVAL)
    await team.claim()
    await team.fire("critical")
    await team.run(seconds=180)
    assert [(page.severity, page.alert) for page in team.pages[1:]] == [("Critical", "CheckoutErrors")]


async def test_a_silence_does_not_cover_a_later_detected_outage():
    team = Team(Mode.OBSERVE)
    await team.inject(THROTTLING)
    await team.reach(Phase.CLOSED)
    team.world.alertmanager.silences.append({"alertname": "CPUThrottlingHigh"})
    await team.run(seconds=60)
    await team.inject(Behave(of_limit={"memory_bytes": 1.2}))
    await team.run(seconds=180)
    assert [page.cause for page in team.pages] == [Cause.CPU_THROTTLED, Cause.MEMORY_LIMIT_TOO_LOW]


@pytest.mark.parametrize(
    ("steps", "phase", "cause"),
    [
        (CRASHING_RELEASE, Phase.RESOLVED, Cause.CRASH_AFTER_ROLLOUT),
        ([HANG], Phase.AWAITING_APPROVAL, Cause.APP_NOT_ANSWERING),
    ],
)
async def test_another_failure_during_verification_gets_its_own_plan(steps, phase, cause):
    team = Team(Mode.AUTO)
    await team.inject(Release(UNPUBLISHED_TAG))
    await team.reach(Phase.VERIFYING)
    await team.run(seconds=240)
    await team.inject(*steps)
    await team.reach(phase, cause)
    assert {attempt.outcome for attempt in team.status.execution.attempts} == {"Applied"}
    assert [entry.reason for entry in team.status.timeline].count(Reason.FAILURE_CHANGED) == 1


@pytest.mark.parametrize(
    ("step", "cause"),
    [(HANG, Cause.APP_NOT_ANSWERING), (Behave(of_limit={"memory_bytes": 1.2}), Cause.MEMORY_LIMIT_TOO_LOW)],
)
async def test_another_failure_right_after_a_rollback_pages_with_its_own_cause(step, cause):
    team = Team(Mode.AUTO, actions=["RollbackRollout"])
    await team.inject(*CRASHING_RELEASE)
    await team.reach(Phase.VERIFYING)
    await team.run(seconds=40)
    await team.inject(step)
    await team.run(seconds=600, until=lambda: team.pages)
    assert [page.cause for page in team.pages] == [cause]


async def test_a_hotfix_that_is_blocked_after_a_rejection_is_reported():
    team = Team(Mode.APPROVE, "StatefulSet")
    await team.inject(Release(UNPUBLISHED_TAG))
    await team.reach(Phase.AWAITING_APPROVAL)
    await team.answer("Reject", team.status.plan.digest)
    await team.inject(Release())
    await team.reach(Phase.AWAITING_APPROVAL, Cause.ROLLOUT_STUCK, 300)
    assert "delete" in team.pages[-1].plan


async def test_a_release_that_hung_members_block_is_reported():
    team = Team(Mode.OBSERVE, "StatefulSet")
    await team.inject(HANG)
    await team.run(seconds=240)
    await team.inject(Release())
    await team.run(seconds=300)
    assert len(team.pages) == 2


async def test_an_outage_behind_a_pause_is_paged_and_leaves_the_pause_in_effect():
    team = Team(Mode.AUTO, gitOps="Mitigate", verification={"windowSeconds": 120})
    await team.commit(UNPUBLISHED_TAG)
    await team.reach(Phase.RESOLVED)
    await team.git.forge.close_request(1, "not this way")
    await team.reach(Phase.AWAITING_MERGE)
    await team.inject(HANG)
    await team.run(seconds=240)
    assert team.pages[-1].cause == Cause.APP_NOT_ANSWERING
    assert team.status.execution.attempts[-1].active_pause


async def test_an_unmerged_pull_request_is_replaced_by_one_for_the_new_failure():
    team = Team(Mode.AUTO, gitOps="PullRequest")
    await team.commit(UNPUBLISHED_TAG)
    await team.reach(Phase.AWAITING_MERGE)
    await team.inject(CRASHING_RELEASE[0])
    await team.commit(NEXT_TAG)
    await team.run(seconds=240)
    assert team.status.execution.attempts[0].pull_request.state is PullRequestState.WITHDRAWN
    assert team.pages[-1].cause == Cause.CRASH_AFTER_ROLLOUT
    await team.answer("Approve", team.status.plan.digest)  # The rollback skips a revision.
    assert team.status.execution.attempts[-1].pull_request.state is PullRequestState.OPEN


async def test_a_pull_request_that_is_closed_before_its_page_still_pages_once():
    team = Team(Mode.AUTO, gitOps="PullRequest")
    team.git.on_request.append(lambda _: team.system.engine.stop(COORDINATOR))
    await team.commit(UNPUBLISHED_TAG)
    await team.reach(Phase.EXECUTING)
    await team.git.forge.close_request(1, "not this way")
    await team.run(seconds=30)
    team.system.engine.start(COORDINATOR)
    await team.run(seconds=90)
    assert (team.status.outcome, [page.event for page in team.pages]) == (Outcome.REJECTED, ["Escalated"])


async def test_the_deadline_follows_an_extended_verification():
    team = Team(Mode.AUTO, verification={"windowSeconds": 60})
    await team.inject(Release(UNPUBLISHED_TAG))
    await team.reach(Phase.VERIFYING)
    await team.fire("warning")
    await team.run(seconds=80)
    assert team.status.phase is Phase.VERIFYING
    assert team.status.verification.deadline < team.world.clock.now() < team.status.deadline
