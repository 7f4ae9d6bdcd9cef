"""From a recommendation and a user's reaction to the stored score."""

from datetime import timedelta

import pytest

from incident_commander._processes.coordinator.accounts import ImpactRecorder
from incident_commander._processes.user_requests.feedback import submit_feedback
from incident_commander._processes.user_requests.rules import Action, DecisionRequest
from incident_commander._processes.user_requests.submit import submit_decision
from incident_commander._reporting.scorecard.gather import read_scorecard_data
from incident_commander._reporting.views.scorecard import NamespaceScore, build_scorecard
from incident_commander.api import kinds
from incident_commander.api.feedback import FeedbackVerdict
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.behaviour import Behaviour, Context, Exit
from incident_rehearsal._simulator.clock import VirtualClock
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World


class Release:
    """A Deployment whose version 1.1 crashes while ``is_broken`` is set."""

    def __init__(self, mode: Mode) -> None:
        self.is_broken = True
        self.world = world = World(3)
        self.system = RehearsedSystem(world, policies=[build_policy(mode)])
        recorder = ImpactRecorder(world.cluster(), None, world.clock, OPERATOR_NAMESPACE)
        self.system.engine.add("accounts", lambda: recorder, interest=recorder.interest)
        world.add_namespace("shop", managed=True, rollback="safe")
        world.add_node("node-1")
        self.web = Service(world, "shop", "web", self._behave, ("1.0", "1.1", "1.2"), 1)
        self.web.deploy()

    async def fail(self, tag: str = "1.1") -> Release:
        await self.system.engine.run(seconds=900)
        self.web.roll_out(tag=tag)
        await self.system.engine.run(seconds=480)
        return self

    async def decide(self, action: Action) -> None:
        [incident], clock = self.system.incidents(), self.world.clock
        request = DecisionRequest(action, "ann", incident.status.plan.digest, reason="not today")
        await submit_decision(
            self.world.cluster("ann"), incident, request, field_manager="kubectl", now=clock.now, sleep=clock.sleep
        )

    async def score(self, seconds: float = 720) -> NamespaceScore:
        await self.system.engine.run(seconds=seconds)
        data = await read_scorecard_data(
            self.world.cluster(), self.world.clock.now(), 90, None, operator_namespace=OPERATOR_NAMESPACE
        )
        return build_scorecard(data).namespaces[0]

    def _behave(self, context: Context) -> Behaviour:
        crash = Behaviour(exit_after=1.0, exit=Exit(1, ("KeyError: 'tax_rate'",)))
        return crash if self.is_broken and context.tag == "1.1" else Behaviour()


async def test_a_manual_rollback_agrees_until_a_late_rating_refutes_it_and_the_score_outlives_the_incident() -> None:
    release = await Release(Mode.OBSERVE).fail()
    world, [incident] = release.world, release.system.incidents()
    wait = world.clock.now() - incident.status.finished_at
    release.web.roll_out(tag="1.0")
    [row] = (await release.score()).actions
    assert (row.action, row.results, row.readiness) == ("RollbackRollout", {"SameChange": 1}, "InsufficientData")
    assert row.minutes_saved == wait // timedelta(minutes=1) > 0

    later = VirtualClock(world.clock.now() + timedelta(days=9))
    rated = await submit_feedback(
        world.cluster("ann"), incident, FeedbackVerdict.WRONG, "DNS", user="ann", now=later.now(), field_manager="x"
    )
    recorder = ImpactRecorder(world.cluster(), None, later, OPERATOR_NAMESPACE)
    assert recorder.interest(rated.to_json()) is not None
    await recorder.reconcile("shop", incident.metadata.name)
    world.api.delete(kinds.INCIDENT, "shop", incident.metadata.name)
    score = await release.score(0)
    assert (score.actions[0].results, score.actions[0].minutes_saved) == ({"WrongDiagnosis": 1}, 0)
    assert "real cause: DNS" in score.disagreements[0].detail


@pytest.mark.parametrize(
    ("reaction", "result"),
    [
        ("fix forward", "DifferentChange"),
        ("wait", "RecoveredUnaided"),
        ("delete pods", "Unknown"),
        ("roll back while a journal is down", "Unknown"),
    ],
)
async def test_other_recoveries_are_not_agreement(reaction: str, result: str) -> None:
    release = Release(Mode.OBSERVE)
    await release.fail()
    release.is_broken = False
    if reaction == "fix forward":
        release.web.roll_out(tag="1.2")
    elif reaction == "delete pods":
        for pod in list(release.world.api.store.scan(kinds.POD, "shop")):
            release.world.api.delete(kinds.POD, "shop", pod["metadata"]["name"])
    elif reaction != "wait":
        next(iter(release.system.journals.values())).away = True
        release.web.roll_out(tag="1.0")
    [row] = (await release.score()).actions
    assert (row.results, row.minutes_saved) == ({result: 1}, 0)


async def test_an_approved_fix_agrees_until_it_is_undone() -> None:
    release = await Release(Mode.APPROVE).fail()
    await release.decide(Action.APPROVE)
    [row] = (await release.score()).actions
    assert (row.results, row.approved, row.minutes_saved > 0) == ({"Verified": 1}, 1, True)
    await release.decide(Action.UNDO)
    [row] = (await release.score(60)).actions
    assert (row.results, row.readiness) == ({"Undone": 1}, "NotSupported")


async def test_an_automatic_fix_ends_without_a_page_also_if_a_user_undoes_it_later() -> None:
    release = await Release(Mode.AUTO).fail()
    outages = (await release.score()).outages
    assert (outages.total, outages.without_page, outages.without_page_fixed, outages.without_page_undone) == (
        1,
        1,
        1,
        0,
    )
    await release.decide(Action.UNDO)
    outages = (await release.score(60)).outages
    assert (outages.total, outages.without_page, outages.without_page_undone) == (1, 1, 1)


async def test_a_rejection_is_listed_with_its_reason() -> None:
    release = await Release(Mode.APPROVE).fail()
    await release.decide(Action.REJECT)
    await release.system.engine.run(seconds=30)
    release.web.roll_out(tag="1.2")
    assert [(item.result, item.detail) for item in (await release.score()).disagreements] == [("Rejected", "not today")]


@pytest.mark.parametrize(("action", "rejected", "undone"), [(Action.REJECT, 1, 0), (Action.APPROVE, 0, 1)])
async def test_a_request_that_the_preset_would_have_skipped_is_counted_with_its_answer(
    action: Action, rejected: int, undone: int
) -> None:
    release = await Release(Mode.APPROVE).fail("missing")
    await release.decide(action)
    await release.system.engine.run(seconds=720)
    if undone:
        await release.decide(Action.UNDO)
    else:
        release.web.roll_out(tag="1.2")
    outages = (await release.score()).outages
    assert (outages.total, outages.without_page, outages.avoidable) == (1, 0, 1)
    assert (outages.avoidable_rejected, outages.avoidable_undone) == (rejected, undone)


async def test_a_recommendation_records_that_the_preset_would_have_saved_its_page() -> None:
    release = await Release(Mode.OBSERVE).fail("missing")
    release.web.roll_out(tag="1.0")
    outages = (await release.score()).outages
    assert (outages.total, outages.avoidable) == (1, 1)
