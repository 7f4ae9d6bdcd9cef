"""claim and snooze: under the user's own name, with what follows from it."""

from datetime import timedelta
from typing import Any

import pytest

from incident_commander.api.incident import Claim, Incident, Outcome, Phase, Snooze, StepOutcome
from incident_commander.api.notes import MAX_NOTES, Closure, Note
from tests.unit.cli.stage import Stage, applied, incident, words
from tests.unit.core.consensus.council import NOW, UID

INCIDENTS = "incidents.incidentcommander.io"


def decided(phase: Phase = Phase.AWAITING_APPROVAL, *, status: dict[str, Any] | None = None, **spec: Any) -> Incident:
    found = incident(phase, **(status or {}))
    return found.model_copy(update={"spec": found.spec.model_copy(update=spec)})


def held(by: str, phase: Phase = Phase.PLANNING) -> Incident:
    return decided(phase, claim=Claim(by=by, at=NOW - timedelta(minutes=5)))


def written(stage: Stage) -> Any:
    ((resource, name, body),) = stage.cluster.patches
    assert (resource, name, body["metadata"]) == (INCIDENTS, "web-crash", {"uid": UID})
    return body["spec"]


class TestClaim:
    @pytest.mark.parametrize(
        ("found", "follows"),
        [
            (incident(), "propose fixes, but changes nothing"),
            (incident(Phase.EXECUTING, execution=applied(StepOutcome.INTENDED)), "partial changes are undone"),
            (incident(Phase.VERIFYING, execution=applied()), "stays in place, and verification continues"),
            (incident(Phase.ROLLING_BACK, execution=applied()), "has started will finish"),
            (incident(Phase.ESCALATED), "you are handling it"),
        ],
    )
    def test_is_written_under_ones_own_name_and_says_what_follows(self, found: Incident, follows: str) -> None:
        stage = Stage.of(found)
        ran = stage.run("claim", "web-crash")
        assert ran.code == 0
        assert written(stage)["claim"]["by"] == "jane@example.com"
        assert follows in words(ran.out)
        assert "claim web-crash -n shop --release" in words(ran.out)

    def test_of_what_has_ended_is_refused(self) -> None:
        stage = Stage.of(incident(Phase.RESOLVED, outcome=Outcome.REMEDIATED))
        ran = stage.run("claim", "web-crash")
        assert (ran.code, stage.cluster.patches) == (1, [])
        assert "has ended: Remediated" in words(ran.err)

    @pytest.mark.parametrize("answer", ["y\n", "n\n"])
    def test_from_another_is_asked_about(self, answer: str) -> None:
        stage = Stage.of(held("bob@example.com"))
        ran = stage.run("claim", "web-crash", answer=answer)
        assert "bob@example.com claimed it 5m" in words(ran.err)
        assert bool(stage.cluster.patches) == (answer == "y\n")

    def test_twice_is_said(self) -> None:
        stage = Stage.of(held("jane@example.com"))
        ran = stage.run("claim", "web-crash")
        assert (ran.code, stage.cluster.patches) == (1, [])
        assert "already claimed the Incident 5m" in words(ran.err)


class TestRelease:
    def test_removes_the_claim(self) -> None:
        stage = Stage.of(held("jane@example.com"))
        ran = stage.run("claim", "web-crash", "--release")
        assert (ran.code, written(stage)) == (0, {"claim": None})
        assert "requests a new plan" in words(ran.out)

    @pytest.mark.parametrize(
        ("phase", "follows"),
        [
            (Phase.DIAGNOSING, "continues the diagnosis"),
            (Phase.VERIFYING, "undone if it fails"),
            (Phase.ROLLING_BACK, "undo in progress continues"),
            (Phase.EXECUTING, "finished and verified, or undone"),
            (Phase.ESCALATED, "remains escalated"),
        ],
    )
    def test_promises_no_plan_where_none_will_come(self, phase: Phase, follows: str) -> None:
        said = words(Stage.of(held("jane@example.com", phase)).run("claim", "web-crash", "--release").out)
        assert follows in said
        assert "new plan" not in said

    @pytest.mark.parametrize(
        ("found", "said"),
        [
            (incident(), "is not claimed"),
            (held("bob@example.com"), "claimed by bob@example.com, not you"),
        ],
    )
    def test_of_what_one_does_not_have_is_refused(self, found: Incident, said: str) -> None:
        stage = Stage.of(found)
        ran = stage.run("claim", "web-crash", "--release")
        assert (ran.code, stage.cluster.patches) == (1, [])
        assert said in words(ran.err)


class TestSnooze:
    def test_lasts_as_long_as_is_said(self) -> None:
        stage = Stage.of(incident())
        ran = stage.run("snooze", "web-crash", "--for", "30m")
        assert ran.code == 0
        snoozed = Snooze.model_validate(written(stage)["snooze"])
        assert snoozed == Snooze(by="jane@example.com", until=NOW + timedelta(minutes=30))

    def test_is_ended_by_0(self) -> None:
        stage = Stage.of(incident())
        assert stage.run("snooze", "web-crash", "--for", "0").code == 0
        assert written(stage) == {"snooze": None}

    @pytest.mark.parametrize(("length", "said"), [("soon", "30m, 1h30m or 1d"), ("8d", "longer than 7 days")])
    def test_of_no_length_is_an_error(self, length: str, said: str) -> None:
        stage = Stage.of(incident())
        ran = stage.run("snooze", "web-crash", "--for", length)
        assert (ran.code, stage.cluster.patches) == (2, [])
        assert said in words(ran.err)


class TestLooking:
    def test_show_and_list_name_who_has_it(self) -> None:
        stage = Stage.of(held("bob@example.com"))
        page = words(stage.run("show", "web-crash").out)
        assert "Claimed by bob@example.com, 5m" in page
        assert "claim web-crash -n shop --release` hands the Incident back" in page
        assert "claimed by bob@example.com" in words(stage.run("list").out)

    def test_show_says_until_when_it_is_snoozed(self) -> None:
        snooze = Snooze(by="bob@example.com", until=NOW + timedelta(minutes=30))
        assert "Snoozed by bob@example.com" in words(Stage.of(decided(snooze=snooze)).run("show", "web-crash").out)
        over = snooze.model_copy(update={"until": NOW})
        assert "Snoozed" not in words(Stage.of(decided(snooze=over)).run("show", "web-crash").out)

    def test_who_approves_is_told_to_hand_it_back_first(self) -> None:
        stage = Stage.of(held("bob@example.com", Phase.AWAITING_APPROVAL))
        ran = stage.run("approve", "web-crash", "--yes")
        assert (ran.code, stage.cluster.patches) == (1, [])
        assert "claimed by bob@example.com" in words(ran.err)

    def test_of_what_is_with_people_no_plan_is_promised(self) -> None:
        ran = Stage.of(held("bob@example.com", Phase.ESCALATED)).run("approve", "web-crash", "--yes")
        assert ran.code == 1
        assert "is in phase Escalated" in words(ran.err)
        assert "is asked for" not in words(ran.err)


class TestCloseAndNote:
    def test_closing_names_the_user_and_ends_the_need_for_attention(self) -> None:
        stage = Stage.of(incident(Phase.ESCALATED))
        assert "needs attention" in stage.run("list").out
        assert stage.run("close", "web-crash", "--reason", "leak fixed").code == 0
        closed = Stage.of(decided(Phase.ESCALATED, closure=Closure(**written(stage)["closure"])))
        assert "needs attention" not in closed.run("list").out
        assert "jane@example.com closed the Incident" in words(closed.run("show", "web-crash").out)

    def test_closing_releases_the_claim(self) -> None:
        stage = Stage.of(held("jane@example.com", Phase.ESCALATED))
        assert stage.run("close", "web-crash").code == 0
        assert written(stage)["claim"] is None

    @pytest.mark.parametrize("unclosable", [incident(), incident(Phase.RESOLVED), held("bob", Phase.ESCALATED)])
    def test_closing_is_refused(self, unclosable: Incident) -> None:
        stage = Stage.of(unclosable)
        assert (stage.run("close", "web-crash").code != 0, stage.cluster.patches) == (True, [])

    def test_a_note_is_appended_and_redacted(self) -> None:
        stage = Stage.of(decided(notes=[Note(by="bob", at=NOW, text="first")]))
        assert stage.run("note", "web-crash", "tried postgres://app:hunter2secret@db/shop").code == 0
        first, second = written(stage)["notes"]
        assert (first["text"], second["by"]) == ("first", "jane@example.com")
        assert "hunter2secret" not in second["text"]

    @pytest.mark.parametrize(("text", "count"), [(" ", 0), ("long " * 300, 0), ("one more", MAX_NOTES)])
    def test_an_invalid_note_is_refused(self, text: str, count: int) -> None:
        stage = Stage.of(decided(notes=[Note(by="bob", at=NOW, text="x")] * count))
        assert (stage.run("note", "web-crash", text).code != 0, stage.cluster.patches) == (True, [])
