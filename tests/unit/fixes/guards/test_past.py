"""What guards ask of past attempts fits into little, and outlasts their Incidents."""

import json
import weakref
from dataclasses import replace
from datetime import timedelta

import pytest

from incident_commander._core.ports import Object
from incident_commander._fixes.guards import attempt_record as memory
from incident_commander._fixes.guards.attempt_record import from_text, is_relevant_attempt, past_attempts, to_text
from incident_commander._fixes.guards.chain import evaluate
from incident_commander.api.incident import StepOutcome
from tests.unit.fixes.guards.scene import NOW, past, scene

DAY = 60 * 24


def an_incident(*, phase: str = "Verifying", outcome: str = "Applied", **spec: object) -> Object:
    attempt = past().attempt.to_json() | {"outcome": outcome}
    attempt["steps"][0]["operations"] = [{"op": "replace", "path": "/spec", "value": "x" * 9000}]
    status = {"phase": phase, "execution": {"attempts": [attempt]}}
    return {"metadata": {"namespace": "shop", "name": "inc", "uid": "u"}, "spec": spec, "status": status}


def test_what_was_written_is_left_out() -> None:
    (found,), trouble = past_attempts(an_incident())
    assert (found.incident, found.incident_uid, found.terminal, trouble) == ("shop/inc", "u", False, "")
    assert found.attempt.steps[0].operations == []


def test_what_a_newer_version_wrote_holds_no_lock_and_is_told_of() -> None:
    (found,), trouble = past_attempts(an_incident(phase="Dreaming"))
    assert found.terminal
    assert "Dreaming" in trouble
    none, trouble = past_attempts(an_incident(outcome="Postponed"))
    assert none == []
    assert "Postponed" in trouble


def test_who_had_it_taken_back_is_remembered() -> None:
    undo = {"planDigest": past().attempt.plan_digest, "requester": "alice"}
    assert past_attempts(an_incident(outcome="Undone", undo=undo))[0][0].undone_by == "alice"
    assert past_attempts(an_incident(outcome="Applied", undo=undo))[0][0].undone_by == ""
    other = {**undo, "planDigest": "sha256:" + "1" * 64}
    assert past_attempts(an_incident(outcome="Undone", undo=other))[0][0].undone_by == ""


def test_every_guard_says_the_same_after_it_was_stored() -> None:
    history = [
        past(uid="a", minutes_ago=2),
        past(StepOutcome.INTENDED, uid="b", terminal=False, minutes_ago=1),
        past(StepOutcome.FAILED, uid="c", minutes_ago=6 * DAY),
    ]
    stored = from_text(to_text(history, NOW))
    assert evaluate(scene(history=stored)) == evaluate(scene(history=history))


@pytest.mark.parametrize(
    ("entry", "kept"),
    [
        (past(minutes_ago=7 * DAY - 1), True),
        (past(minutes_ago=7 * DAY + 1), False),
        (past(minutes_ago=70 * DAY, terminal=False), True),
        (past(StepOutcome.REFUSED, minutes_ago=1), False),
        (replace(past(StepOutcome.UNDONE, minutes_ago=70 * DAY), undone_by="alice"), True),
    ],
)
def test_an_attempt_matters_for_a_week_while_its_incident_is_open_or_when_a_person_took_it_back(
    entry: memory.PastAttempt, kept: bool
) -> None:
    assert is_relevant_attempt(entry, NOW) is kept
    assert bool(from_text(to_text([entry], NOW))) is kept


def test_at_the_bound_the_oldest_make_room_and_neither_locks_nor_what_people_decided(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(memory, "MAX_HISTORY_BYTES", 3000)
    ended = [past(uid=f"e{n}", minutes_ago=n) for n in range(1, 50)]
    lock = past(uid="lock", minutes_ago=5000, terminal=False)
    final = replace(past(StepOutcome.UNDONE, uid="final", minutes_ago=9000), undone_by="alice")
    text = to_text([*ended, lock, final], NOW + timedelta(seconds=1))
    assert len(text) <= 3000 + 2
    kept = [entry.incident_uid for entry in from_text(text)]
    assert kept[:3] == ["lock", "final", "e1"]
    assert len(kept) < 10


def test_a_record_that_somebody_laid_out_otherwise_says_the_same() -> None:
    text = to_text([past(uid="a"), past(uid="b")], NOW)
    assert len(from_text(text)) == 2
    assert from_text(json.dumps(json.loads(text), indent=2) + "\n") == from_text(json.dumps(json.loads(text)))
    assert from_text(json.dumps(json.loads(text))) == from_text(text)


def test_one_record_that_is_broken_costs_no_other() -> None:
    text = to_text([past(uid="a"), past(uid="b")], NOW)
    broken = text.replace('"outcome":"Applied"', '"outcome":"Postponed"', 1)
    assert [entry.incident_uid for entry in from_text(broken)] == ["b"]
    with pytest.raises(ValueError, match="expected a JSON list"):
        from_text("{}")


def test_entries_are_parsed_once_and_released_when_they_leave_the_history() -> None:
    first = from_text(to_text([past(uid="a"), past(uid="b")], NOW))
    removed = weakref.ref(first[0].attempt)
    (second,) = from_text(to_text([past(uid="b")], NOW))
    assert second is first[1]
    del first
    assert removed() is None
