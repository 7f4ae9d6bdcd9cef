"""Post-mortems are found, or not, as the bench counts it."""

import json
from datetime import UTC, datetime

import pytest

from bench.remembered import Question as Asked
from bench.remembered import handful, is_apart, told, usual, with_a_model
from bench.table import rows
from incident_commander._core.ports import Question, Reply
from incident_commander.api.pattern import Pattern
from tests import realmodel
from tests.unit.reporting.llm.scripted import Scripted

THEN = datetime(2025, 1, 1, tzinfo=UTC)


def question(case: str, runbook: str, seen: str, written: str) -> Asked:
    def pattern(says: str) -> Pattern:
        return Pattern(uid=case, namespace="", name=case, began=THEN, says=says)

    return Asked(case, runbook, pattern(seen), pattern(seen), pattern(written))


def test_the_nearest_is_right_if_it_is_for_the_same_runbook() -> None:
    asked = [
        question("a", "grow", "no space left on device", "the volume had no space left"),
        question("b", "grow", "volume is full", "disk of the database"),
        question("c", "restart", "volume had no space", "certificate expired"),
    ]
    assert told([(one, one.seen) for one in asked], asked) == {"asked": 3, "first_right": 2, "told": 3, "told_right": 2}


class ByLength(Scripted):
    """To it long texts mean the same."""

    async def ask(self, question: Question) -> Reply:
        _, *texts = json.loads(question.evidence[len("<evidence>") : -len("</evidence>")])
        self.answers = [json.dumps({"likenesses": [len(text) > 15 for text in texts]})]
        return await super().ask(question)


def test_a_model_changes_which_is_the_nearest_and_not_how_many_are_told() -> None:
    remembered = [
        question("a", "grow", "the volume is full", "volume full because of snapshots"),
        question("b", "restart", "", "volume full"),
    ]
    asked = [(remembered[0], remembered[0].seen)]
    assert told(asked, remembered) == {"asked": 1, "first_right": 0, "told": 1, "told_right": 0}
    assert told(asked, remembered, ByLength()) == {"asked": 1, "first_right": 1, "told": 1, "told_right": 1}


def test_a_model_that_is_not_to_be_had_is_said_and_costs_no_other_figure(monkeypatch: pytest.MonkeyPatch) -> None:
    said: list[str] = []
    monkeypatch.setattr(realmodel, "get", lambda say: say("no language model"))
    monkeypatch.setattr(realmodel, "there", lambda: False)
    assert with_a_model([], said.append) is None
    assert "NOT MEASURED" in said[-1]
    assert "install micromamba" in said[-1]


def test_of_a_handful_the_own_one_is_asked_for_and_by_strangers() -> None:
    words = ["volume", "image", "quota", "certificate", "probe", "taint", "lease", "pool", "replica", "secret"]
    apart = [case for case in map(str, range(99)) if is_apart(case)][:10]
    all_ = [question(case, word, f"{word} expired", f"{word} gone") for case, word in zip(apart, words, strict=True)]
    found = handful(all_)
    assert (found["asked"], found["found"], found["strangers_told"]) == (800, 800, 0)
    assert found["strangers"] > 100


def test_the_usual_terms_are_those_of_many_texts() -> None:
    known = [case for case in map(str, range(99)) if not is_apart(case)][:10]
    all_ = [question(case, "x", "pods wait", "pod gone" if case == known[0] else "") for case in known]
    assert usual(all_) == "55 pod\n50 wait\n5 gone"


def test_half_of_the_cases_is_kept_apart_and_always_the_same_half() -> None:
    apart = [case for case in map(str, range(400)) if is_apart(case)]
    assert 150 < len(apart) < 250
    assert apart[:5] == ["3", "4", "11", "12", "13"]


def test_its_rows_fit_beside_the_others() -> None:
    counts = {"asked": 78, "first_right": 65, "told": 40, "told_right": 30}
    speed = {"wall_p99_ms": 4.0, "cpu_p99_ms": 3.0, "open_cpu_seconds": 2.0, "memory_mib": 60, "file_mib": 70}
    parts = dict.fromkeys(("known", "kept_apart", "undiagnosed"), counts)
    handful = {"asked": 800, "found": 628, "strangers": 474, "strangers_told": 9}
    found = {"patterns": 100_000, **speed, "recall": 0.98, "index_cpu_seconds": 5.0, **parts, "handful": handful}
    better = {part: {**counts, "first_right": 71} for part in parts}
    for measured, met in ((better, [False, False, True, True]), (None, [False, False, False])):
        shown = rows({"remembered": {**found, "with_a_model": measured}})
        assert [row["met"] for row in shown if row["goal"]] == [True, False, *met]
