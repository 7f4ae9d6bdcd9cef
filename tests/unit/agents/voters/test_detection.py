"""Detection: firing, flapping, gone or unknown."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from incident_agents._voters.agent import Case
from incident_agents._voters.detection.agent import DetectionAgent
from incident_agents._voters.detection.alerts import AlertView, combine_alert_states, summarise_alert
from incident_agents._voters.detection.assess import assess, summarize_symptom, vote
from incident_agents._voters.evidence_source import EvidenceSource
from incident_commander._core.ports import Query, Series
from incident_commander._facts.kube.pods import ContainerProblem
from incident_commander._facts.promql.alert_history import Presence
from incident_commander._facts.workloads.health import WorkloadHealth
from incident_commander.api.incident import AlertStatus, Phase
from incident_commander.api.kinds import DEPLOYMENT
from incident_commander.api.reasons import VoteReason
from incident_commander.api.role import Role
from incident_commander.api.statement import AlertState, Assessment, Decision, Severity
from incident_commander.errors import MetricsUnavailable
from incident_rehearsal._simulator.world import World
from tests.unit.agents.voters.board import (
    NOW,
    TARGET,
    a_case,
    a_deployment,
    a_plan,
    a_pod,
    a_replica_set,
    an_alert,
    an_incident,
    evidence_of,
    said,
)

STEP = 30


def line(*times: int, state: str = "firing") -> Series:
    return Series({"alertname": "WebDown", "alertstate": state}, tuple((float(t * STEP), 1.0) for t in times))


def health(healthy: bool | None, reason: str = "x", **counts: int) -> WorkloadHealth:
    return WorkloadHealth(TARGET, True, healthy, reason, "seen", **counts)  # type: ignore[arg-type]


def seen(*history: Series, at: int) -> AlertView:
    return summarise_alert(an_alert(), history, datetime.fromtimestamp(at * STEP, UTC))


class TestOneAlert:
    def test_one_that_is_pending_is_active_and_has_begun(self) -> None:
        view = seen(line(8, 9, state="pending"), at=9)
        assert (view.presence, view.starts) == (Presence.ACTIVE, 1)

    def test_one_that_was_there_before_is_absent(self) -> None:
        assert seen(line(1, 2, 3), at=9).presence is Presence.ABSENT

    def test_each_gap_is_a_new_start(self) -> None:
        assert seen(line(1, 2, 5, 6, 20), at=30).starts == 3

    def test_pending_before_firing_is_no_start_of_its_own(self) -> None:
        assert seen(line(1, 2, state="pending"), line(3, 4), at=4).starts == 1

    def test_two_pods_that_fire_at_the_same_time_are_one_start(self) -> None:
        assert seen(line(1, 2, 3), line(2, 3), at=3).starts == 1


class TestAllAlerts:
    def view(self, presence: Presence, starts: int = 1, status: AlertStatus = AlertStatus.FIRING) -> AlertView:
        return AlertView(an_alert(status=status), presence, starts)

    def test_any_active_one_is_firing(self) -> None:
        assert combine_alert_states([self.view(Presence.ABSENT), self.view(Presence.ACTIVE)]) is AlertState.FIRING

    def test_all_absent_is_gone(self) -> None:
        assert combine_alert_states([self.view(Presence.ABSENT), self.view(Presence.ABSENT)]) is AlertState.GONE

    def test_three_starts_are_flapping(self) -> None:
        assert combine_alert_states([self.view(Presence.ABSENT, starts=3)]) is AlertState.FLAPPING

    def test_one_that_nobody_can_tell_of_is_unknown_and_not_gone(self) -> None:
        assert combine_alert_states([self.view(Presence.ABSENT), self.view(Presence.UNHEARD)]) is AlertState.UNKNOWN

    def test_alertmanagers_end_counts_where_prometheus_knows_nothing(self) -> None:
        ended = self.view(Presence.UNHEARD, status=AlertStatus.RESOLVED)
        assert combine_alert_states([ended]) is AlertState.GONE

    def test_no_end_counts_once_nobody_measures_any_more(self) -> None:
        for view in (self.view(Presence.ABSENT), self.view(Presence.UNHEARD, status=AlertStatus.RESOLVED)):
            assert (
                combine_alert_states([replace(view, missing_source="no target of scrape job kubelet is up")])
                is AlertState.UNKNOWN
            )

    def test_an_end_that_only_means_that_a_rule_was_edited_counts_for_nothing(self) -> None:
        edited = an_alert(status=AlertStatus.RESOLVED).model_copy(
            update={"annotations": {"grafana_state_reason": "Updated"}}
        )
        assert combine_alert_states([AlertView(edited, Presence.UNHEARD)]) is AlertState.UNKNOWN

    def test_alertmanagers_end_does_not_count_against_prometheus(self) -> None:
        assert combine_alert_states([self.view(Presence.ACTIVE, status=AlertStatus.RESOLVED)]) is AlertState.FIRING

    def test_no_alert_is_unknown(self) -> None:
        assert combine_alert_states([]) is AlertState.UNKNOWN


ACTIVE, ABSENT, UNHEARD = (AlertView(an_alert(), presence, 1) for presence in Presence)


class TestAssessment:
    @pytest.mark.parametrize(
        ("views", "seen", "expected"),
        [
            ([ACTIVE], health(True), AlertState.FIRING),
            ([ABSENT], health(False), AlertState.FIRING),
            ([ABSENT], health(True), AlertState.GONE),
            ([ABSENT], health(None), AlertState.UNKNOWN),
            ([ABSENT], health(None, "KindNotJudged"), AlertState.GONE),
            ([ABSENT], None, AlertState.GONE),
            ([UNHEARD], health(True), AlertState.UNKNOWN),
            ([UNHEARD], health(False), AlertState.FIRING),
            ([], health(False), AlertState.FIRING),
            ([], health(True), AlertState.UNKNOWN),
            ([], None, AlertState.UNKNOWN),
        ],
    )
    def test_alerts_and_health_together(
        self, views: list[AlertView], seen: WorkloadHealth | None, expected: AlertState
    ) -> None:
        assert assess(an_incident(), views, seen, evidence_of()).state is expected

    def test_an_outage_is_critical_whatever_the_rule_says(self) -> None:
        out = health(False, desired=2, ready=0)
        assert assess(an_incident(), [ACTIVE], out, evidence_of()).severity is Severity.CRITICAL

    def test_a_part_that_is_out_keeps_the_rules_severity(self) -> None:
        partly = health(False, desired=2, ready=1)
        assert assess(an_incident(), [ACTIVE], partly, evidence_of()).severity is Severity.WARNING

    def test_many_alerts_are_a_storm(self) -> None:
        assert assess(an_incident(spec={"omitted_alerts": 19}), [ACTIVE], None, evidence_of()).storm
        assert not assess(an_incident(spec={"omitted_alerts": 5}), [ACTIVE], None, evidence_of()).storm

    def test_says_once_what_several_alerts_of_a_name_say(self) -> None:
        found = assess(an_incident(), [ACTIVE, ACTIVE, ABSENT], None, evidence_of())
        name = ACTIVE.alert.name
        assert found.message == f"{name} is active (2 alerts), {name} is no longer active; no target object"
        assert len(found.evidence) == 2

    def test_pins_the_target_and_cites_what_it_saw(self) -> None:
        found = assess(an_incident(), [ACTIVE], health(False, desired=2, ready=1), evidence_of(a_deployment(ready=1)))
        assert found.target is not None
        assert found.target.uid == "w1"
        cited = found.evidence[-1]
        assert (cited.ref, cited.path, cited.value, cited.resource_version) == (
            "Deployment/shop/web",
            "status.readyReplicas",
            "1",
            "9",
        )

    def test_does_not_pin_an_object_that_took_the_targets_place(self) -> None:
        replaced = a_deployment()
        replaced["metadata"]["uid"] = "another"
        found = assess(an_incident(), [ACTIVE], None, evidence_of(replaced))
        assert found.target is not None
        assert found.target.uid == "w1"


class TestVote:
    def test_a_yes_names_the_first_trouble_and_leaves_a_kubelets_words_to_the_assessment(self) -> None:
        crash = ContainerProblem("web-1", "web", False, "CrashLoopBackOff", "back-off 20s", 3, 1)
        failing = WorkloadHealth(TARGET, True, False, crash.reason, crash.message, problems=(crash,))
        found = assess(an_incident(), [ACTIVE] * 4, failing, evidence_of())
        summary = summarize_symptom([ACTIVE] * 4, failing)
        assert crash.message in found.message
        assert vote(an_incident(), found, summary).message == (
            "WebDown is active (4 alerts); Deployment/shop/web is not healthy: web-1/web: CrashLoopBackOff"
        )
        gone = found.model_copy(update={"state": AlertState.GONE})
        assert vote(an_incident(), gone, summary).message == found.message, "a no is told whole"

    @pytest.mark.parametrize(
        ("state", "decision", "reason"),
        [
            (AlertState.FIRING, Decision.APPROVE, VoteReason.SYMPTOM_PRESENT),
            (AlertState.FLAPPING, Decision.APPROVE, VoteReason.SYMPTOM_FLAPPING),
            (AlertState.GONE, Decision.REJECT, VoteReason.SYMPTOM_GONE),
            (AlertState.UNKNOWN, Decision.ABSTAIN, VoteReason.SYMPTOM_UNKNOWN),
        ],
    )
    def test_is_whether_the_symptom_is_there(self, state: AlertState, decision: Decision, reason: VoteReason) -> None:
        ballot = vote(an_incident(), Assessment(state=state, severity=Severity.WARNING))
        assert (ballot.decision, ballot.reason) == (decision, reason)

    def test_a_prediction_has_no_symptom_yet(self) -> None:
        predicted = an_incident(spec={"predicted": True})
        ballot = vote(predicted, Assessment(state=AlertState.GONE, severity=Severity.WARNING))
        assert (ballot.decision, ballot.reason) == (Decision.ABSTAIN, VoteReason.SYMPTOM_PREDICTED)


class _Prometheus:
    """Which targets it scrapes; what fires now, and what did before. None raises."""

    def __init__(self, now: list[Series] | None, history: list[Series] | None, *, up: bool = True) -> None:
        self._now, self._history, self._up = now, history, up

    async def query(self, query: Query, at: object) -> list[Series]:
        assert query.name == "sources_up"
        return [Series({"job": "x"}, ((0.0, 1.0 if self._up else 0.0),))]

    async def query_range(self, query: Query, start: object, end: datetime, step_seconds: int) -> list[Series]:
        firing = [Series(series.labels, ((end.timestamp(), 1.0),)) for series in _or_raise(self._now)]
        return [*_or_raise(self._history), *firing]


def _or_raise(found: list[Series] | None) -> list[Series]:
    if found is None:
        raise MetricsUnavailable("away")
    return found


class TestAgent:
    def agent(self, world: World, prometheus: _Prometheus | None) -> DetectionAgent:
        return DetectionAgent(EvidenceSource(world.cluster(), None, world.clock), prometheus)

    def world(self, *, ready: bool) -> World:
        made = World(seed=1)
        made.add_namespace("shop")
        return made

    async def test_prometheus_that_hears_nobody_proves_nothing(self) -> None:
        agent = self.agent(self.world(ready=True), _Prometheus([], [line(1)], up=False))
        found = await agent.speak(a_case(an_incident(spec={"target_ref": None})))
        assert found is not None
        assert found.state is AlertState.UNKNOWN

    async def test_prometheus_that_is_away_proves_nothing(self) -> None:
        agent = self.agent(self.world(ready=True), _Prometheus(None, None))
        found = await agent.speak(a_case(an_incident(spec={"target_ref": None})))
        assert found is not None
        assert found.state is AlertState.UNKNOWN

    async def test_a_target_that_does_not_exist_is_a_symptom(self) -> None:
        agent = self.agent(self.world(ready=True), _Prometheus([], [line(1)]))
        found = await agent.speak(a_case())
        assert found is not None
        assert found.state is AlertState.FIRING
        assert "does not exist" in found.message

    async def test_speaks_again_only_when_the_symptom_has_gone(self) -> None:
        incident = an_incident(spec={"target_ref": None})
        before = said(Role.DETECTION, Assessment(state=AlertState.FIRING, severity=Severity.WARNING))
        world = self.world(ready=True)
        firing = self.agent(world, _Prometheus([line(1)], [line(1)]))
        assert await firing.speak(Case(NOW, incident, {}, before)) is None
        gone = self.agent(world, _Prometheus([], [line(1)]))
        found = await gone.speak(Case(NOW, incident, {}, before))
        assert found is not None
        assert found.state is AlertState.GONE

    async def test_says_with_its_vote_what_everybody_knows(self) -> None:
        quick = an_incident(phase=Phase.DIAGNOSING, started_at=NOW, spec={"target_ref": None})
        agent = self.agent(self.world(ready=True), _Prometheus([line(1)], [line(1)]))
        assert await agent.speak(a_case(quick)) is None
        aside = (await agent.vote(a_case(quick), a_plan())).extra_statement
        assert isinstance(aside, Assessment)
        assert (await agent.vote(a_case(quick, own=said(Role.DETECTION, aside)), a_plan())).extra_statement is None

    async def test_says_it_by_itself_where_the_diagnosis_takes_long(self) -> None:
        long = an_incident(phase=Phase.DIAGNOSING, started_at=NOW - timedelta(seconds=10), spec={"target_ref": None})
        agent = self.agent(self.world(ready=True), _Prometheus([line(1)], [line(1)]))
        found = await agent.speak(a_case(long))
        assert found is not None
        assert found.state is AlertState.FIRING

    async def test_says_at_once_that_the_symptom_has_gone(self) -> None:
        quick = an_incident(phase=Phase.DIAGNOSING, started_at=NOW, spec={"target_ref": None})
        found = await self.agent(self.world(ready=True), _Prometheus([], [line(1)])).speak(a_case(quick))
        assert found is not None
        assert found.state is AlertState.GONE

    async def test_votes_on_what_it_sees_now(self) -> None:
        incident = an_incident(spec={"target_ref": None})
        agent = self.agent(self.world(ready=True), _Prometheus([], [line(1)]))
        ballot = await agent.vote(a_case(incident), a_plan())
        assert ballot.decision is Decision.REJECT


def test_evidence_of_the_board_is_what_health_understands() -> None:
    """A guard for these tests: the builders make a healthy workload and a sick one."""
    from incident_commander._facts.workloads.health import assess_workload_health

    well = evidence_of(a_deployment(), a_replica_set(), a_pod("a"), a_pod("b"))
    assert assess_workload_health(TARGET, well.objects).healthy is True
    sick = evidence_of(a_deployment(ready=1), a_replica_set(), a_pod("a"), a_pod("b", ready=False))
    assert assess_workload_health(TARGET, sick.objects).healthy is False
    assert well.list_objects(DEPLOYMENT)
