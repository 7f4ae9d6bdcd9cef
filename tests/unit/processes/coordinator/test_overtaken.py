"""What makes an Incident pointless meanwhile."""

from dataclasses import replace

import pytest

from incident_commander._fixes.verification.observation import Observation, alert_check
from incident_commander._processes.coordinator.view import TargetState
from incident_commander.api.causes import Cause
from incident_commander.api.incident import (
    Alert,
    AlertStatus,
    Outcome,
    Phase,
    StepOutcome,
)
from incident_commander.api.role import Role
from incident_commander.api.statement import (
    AlertState,
    Assessment,
    Citation,
    CitationKind,
    Diagnosis,
    Hypothesis,
    Severity,
)
from tests.unit.processes.coordinator.board import BLIND, HEALTHY, NOW, SICK, TARGET, Board, executed, later


class TestOvertaken:
    RESOLVED = Alert(fingerprint="f1", status=AlertStatus.RESOLVED, labels={"alertname": "Down"}, starts_at=NOW)

    def test_an_alert_that_resolved_with_a_healthy_workload_is_self_healed(self) -> None:
        board = Board()
        board.step()
        board.spec = board.spec.model_copy(update={"alerts": [self.RESOLVED]})
        board.step(observation=HEALTHY)
        assert (board.status.phase, board.status.outcome) == (Phase.CLOSED, Outcome.SELF_HEALED)

    @pytest.mark.parametrize("reason", ["Updated", "NoData", "Paused"])
    def test_an_alert_that_ended_because_nobody_measures_heals_nothing(self, reason: str) -> None:
        board = Board()
        board.step()
        ended = self.RESOLVED.model_copy(update={"annotations": {"grafana_state_reason": reason}})
        board.spec = board.spec.model_copy(update={"alerts": [ended]})
        board.step(observation=HEALTHY)
        assert board.status.phase is Phase.DIAGNOSING

    def test_what_fed_the_alert_has_to_be_measured_still(self) -> None:
        board = Board()
        board.step()
        board.spec = board.spec.model_copy(update={"alerts": [self.RESOLVED]})
        board.step(observation=Observation((*HEALTHY.checks, alert_check(None, "no target of job kubelet is up"))))
        assert board.status.phase is Phase.DIAGNOSING

    def test_a_healthy_target_that_a_person_asked_about_ends_with_nothing_to_do(self) -> None:
        board = Board()
        board.spec = board.spec.model_copy(update={"alerts": []})
        board.step()
        seen = Hypothesis(cause=Cause.UNKNOWN, object=TARGET, confidence=10, summary="web: healthy: 3 of 3 ready")
        said = board.statement(Role.DIAGNOSIS, Diagnosis(hypotheses=[seen], healthy=True))
        assert board.step(said, observation=SICK).status.phase is Phase.DIAGNOSING
        board.step(said, observation=HEALTHY)
        assert (board.status.phase, board.status.outcome) == (Phase.CLOSED, Outcome.SELF_HEALED)
        assert board.status.message == "web: healthy: 3 of 3 ready; no action is needed"

    def test_alerts_with_harmless_reasons_call_nobody_and_go_on(self) -> None:
        board = Board()
        board.step()
        words = "web: healthy; KubePodNotReady fires about pods that were evicted 3 days ago"
        seen = Hypothesis(cause=Cause.UNKNOWN, object=TARGET, confidence=10, summary=words)
        said = board.statement(Role.DIAGNOSIS, Diagnosis(hypotheses=[seen], healthy=True))
        assert board.step(said, observation=HEALTHY).status.phase is Phase.DIAGNOSING
        said = board.statement(Role.DIAGNOSIS, Diagnosis(hypotheses=[seen], healthy=True, explained=True))
        assert board.step(said.model_copy(update={"generation": 7})).status.phase is Phase.DIAGNOSING
        board.step(said.model_copy(update={"generation": board.incident.metadata.generation}))
        assert (board.status.phase, board.status.outcome) == (Phase.CLOSED, Outcome.SELF_HEALED)
        assert board.status.message == f"{words}; no action is needed"

    def test_an_escalated_incident_in_which_nothing_was_done_may_still_heal(self) -> None:
        board = Board()
        board.step()
        board.step(now=later(60))
        board.step(now=later(60))
        assert board.step(now=later(120)).status.phase is Phase.ESCALATED
        board.spec = board.spec.model_copy(update={"alerts": [self.RESOLVED]})
        assert board.step(now=later(90), observation=SICK).status.phase is Phase.ESCALATED
        board.step(now=later(99), observation=HEALTHY)
        assert (board.status.phase, board.status.outcome) == (Phase.CLOSED, Outcome.SELF_HEALED)

    @pytest.mark.parametrize(
        ("firing", "phase"), [(False, Phase.CLOSED), (True, Phase.ESCALATED), (None, Phase.ESCALATED)]
    )
    def test_right_before_people_are_called_it_is_looked_once_more(self, firing: bool | None, phase: Phase) -> None:
        board = Board()
        board.step()
        board.step(now=later(60))
        seen = Observation((*HEALTHY.checks, alert_check(firing, "Down is said to fire")))
        board.step(now=later(120), observation=seen, is_final_check=True)
        assert board.status.phase is phase
        told = board.status.final_check is not None and board.status.final_check.alerts == "Down is said to fire"
        assert told is (phase is Phase.ESCALATED)

    @pytest.mark.parametrize(
        ("kind", "path", "doubted"),
        [
            (CitationKind.METRIC, "throttled", False),
            (CitationKind.METRIC, "status_codes_total", False),
            (CitationKind.OBJECT, "spec.containers[0].resources.limits.cpu", False),
            (CitationKind.OBJECT, "status.containerStatuses[0].restartCount", True),
            (CitationKind.EVENT, "message", True),
        ],
    )
    def test_ready_pods_raise_no_doubt_about_a_cause_that_never_showed_in_them(
        self, kind: CitationKind, path: str, doubted: bool
    ) -> None:
        board = Board()
        board.step()
        board.step(now=later(60))
        cited = [Citation(kind=kind, ref="Pod/shop/web-1", path=path, value="9")]
        found = Hypothesis(cause=Cause.CPU_THROTTLED, confidence=80, summary="it is throttled", evidence=cited)
        board.status = board.status.model_copy(update={"hypotheses": [found]})
        seen = Observation((*HEALTHY.checks, alert_check(True, "Down is said to fire")))
        board.step(now=later(120), observation=seen, is_final_check=True)
        check = board.status.final_check
        assert (board.status.phase, check and check.result) == (Phase.ESCALATED, "Ready" if doubted else None)

    @pytest.mark.parametrize(
        ("cause", "zero", "words"), [("MemoryLeak", False, "leak may recur"), ("CrashLoop", True, "zero")]
    )
    def test_silence_that_proves_nothing_is_not_called_healed(self, cause: str, zero: bool, words: str) -> None:
        board = Board()
        board.voting()
        board.status = board.status.model_copy(update={"cause": cause})
        board.spec = board.spec.model_copy(update={"alerts": [self.RESOLVED]})
        status = board.step(observation=replace(HEALTHY, scaled_to_zero=zero)).status
        assert (status.phase, status.outcome, words in status.message) == (Phase.CLOSED, Outcome.INCONCLUSIVE, True)

    def test_an_undone_change_is_not_called_self_healed_afterwards(self) -> None:
        board = Board()
        board.voting()
        board.step(vote_envelopes=board.ballots(6))
        executed(board, StepOutcome.UNDONE, "Undone")
        board.step()
        board.status = board.status.model_copy(update={"phase": Phase.ESCALATED})
        board.spec = board.spec.model_copy(update={"alerts": [self.RESOLVED]})
        board.step(now=later(99), observation=HEALTHY)
        assert board.status.phase is Phase.ESCALATED

    @pytest.mark.parametrize("observation", [SICK, BLIND, None])
    def test_a_resolved_alert_alone_proves_nothing(self, observation: Observation | None) -> None:
        board = Board()
        board.step()
        board.spec = board.spec.model_copy(update={"alerts": [self.RESOLVED]})
        board.step(observation=observation)
        assert board.status.phase is Phase.DIAGNOSING

    def test_detection_alone_does_not_end_it_without_measured_health(self) -> None:
        board = Board()
        board.step()
        gone = Assessment(state=AlertState.GONE, severity=Severity.WARNING)
        board.step(board.statement(Role.DETECTION, gone), observation=SICK)
        assert board.status.phase is Phase.DIAGNOSING

    def test_a_target_that_is_gone_is_closed_and_nothing_claimed(self) -> None:
        board = Board()
        board.voting()
        board.step(target=TargetState.MISSING, vote_envelopes=board.ballots(6))
        assert (board.status.phase, board.status.outcome) == (Phase.CLOSED, Outcome.INCONCLUSIVE)
        assert "nothing was changed" in board.status.message

    def test_another_object_of_its_name_is_for_people_to_look_at_while_the_alert_fires(self) -> None:
        board = Board()
        board.voting()
        board.step(target=TargetState.REPLACED, vote_envelopes=board.ballots(6))
        assert (board.status.phase, board.status.outcome) == (Phase.ESCALATED, Outcome.ESCALATED)
        assert "replaced by a new object with the same name" in board.status.message
        assert "nothing was changed" in board.status.message
        assert "check the new object" in board.status.message

    def test_another_object_of_its_name_is_nobodys_trouble_once_the_alert_has_resolved(self) -> None:
        board = Board()
        board.voting()
        board.spec = board.spec.model_copy(update={"alerts": [self.RESOLVED]})
        board.step(target=TargetState.REPLACED, vote_envelopes=board.ballots(6))
        assert (board.status.phase, board.status.outcome) == (Phase.CLOSED, Outcome.INCONCLUSIVE)

    def test_an_api_server_that_did_not_say_is_not_taken_for_a_deletion(self) -> None:
        board = Board()
        board.voting()
        board.step(target=TargetState.UNKNOWN, vote_envelopes=board.ballots(6))
        assert board.status.phase is Phase.EXECUTING
