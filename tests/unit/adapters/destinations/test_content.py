"""Whatever an Incident says, a message is a few lines of plain text with the verdict first."""

from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from incident_commander._adapters.destinations.content import (
    MAX_LINES,
    Stage,
    Tone,
    build_content,
    classify_notice,
    sanitise_line,
)
from tests.unit.adapters.destinations.test_destinations import NOTICE

texts = st.text(max_size=60) | st.sampled_from(["", "x" * 900, "a\r\nBcc: b"])
lists = st.lists(texts, max_size=12).map(tuple)


@given(texts, texts, texts, lists, lists, st.sampled_from(["ApprovalRequired", "Escalated", "Ended", "Digest", "New"]))
def test_it_is_never_longer_than_a_screen(
    message: str, plan: str, wanted: str, evidence: tuple[str, ...], changes: tuple[str, ...], event: str
) -> None:
    notice = replace(NOTICE, event=event, message=message, plan=plan, wanted=wanted, evidence=evidence, changes=changes)
    said = build_content(notice)
    lines = said.text().split("\n")
    assert len(lines) <= MAX_LINES
    assert all(one.isprintable() for one in lines)
    assert lines[0] == said.verdict
    assert lines[-1] == said.commands[-1]
    short = said.text(800).split("\n")
    assert (short[0], short[-1]) == (lines[0], lines[-1]), "what is left out are facts"


def test_each_kind_of_fact_has_its_line_before_one_has_two() -> None:
    notice = replace(NOTICE, evidence=("a", "b", "c", "d"), changes=("e", "f", "g"), wanted="Decide.")
    said = build_content(notice)
    assert [name for name, _ in said.facts] == ["Plan", "Change", "Evidence", "Votes"]
    assert ("Evidence", "a (and 3 more)") in said.facts


def test_a_plan_that_the_message_repeats_is_told_once() -> None:
    said = build_content(replace(NOTICE, message=f"waiting for a person: {NOTICE.plan}"))
    assert said.message == "Waiting for a person"


def test_until_when_to_decide_is_said_where_nothing_else_is_wanted() -> None:
    assert build_content(NOTICE).next_step == "Approve or reject by 12:15 UTC, or the plan expires."
    assert build_content(replace(NOTICE, wanted="Look at it.")).next_step == "Look at it."


@pytest.mark.parametrize(
    ("changed", "typed"),
    [
        ({"event": "Reminder"}, ["show", "approve", "reject"]),
        ({"event": "Escalated", "act_by": None, "decisions": ("Undo", "Claim", "Snooze")}, ["show", "undo", "claim"]),
        ({"event": "Ended", "act_by": None, "decisions": ()}, ["show"]),
    ],
)
def test_what_can_be_decided_now_can_be_typed(changed: dict[str, Any], typed: list[str]) -> None:
    assert [command.split()[2] for command in build_content(replace(NOTICE, **changed)).commands] == typed


def test_where_no_cause_is_known_the_alert_says_what_is_wrong() -> None:
    assert (
        build_content(replace(NOTICE, cause="Unknown")).verdict
        == "Approval needed: KubePodNotReady, Deployment/web in shop"
    )


def test_links_lead_to_the_web_only() -> None:
    links = (("Runbook", "https://x.example/"), ("a", "javascript:alert(1)"), ("b", "//x"), ("c", "file:///etc/passwd"))
    assert build_content(replace(NOTICE, links=links)).links == (("Runbook", "https://x.example/"),)


@pytest.mark.parametrize(
    ("phase", "outcome", "title", "stage"),
    [
        ("Resolved", "Remediated", "Fixed", Stage.OVER),
        ("Closed", "SelfHealed", "Recovered", Stage.OVER),
        ("Closed", "RolledBack", "Fix undone", Stage.TAKEN),
        ("Closed", "Rejected", "Plan rejected", Stage.TAKEN),
        ("Escalated", "RolledBack", "Action required", Stage.CALL),
        ("Closed", "Inconclusive", "Closed unverified", Stage.OVER),
        ("Escalated", "Inconclusive", "Action required", Stage.CALL),
        ("Closed", "Recommended", "Recommended", Stage.CALL),
    ],
)
def test_an_end_that_leaves_something_to_do_silences_no_pager(
    phase: str, outcome: str, title: str, stage: Stage
) -> None:
    assert classify_notice(replace(NOTICE, event="Ended", phase=phase, outcome=outcome)) == (title, stage)


@pytest.mark.parametrize(
    ("event", "severity", "tone"),
    [
        ("Escalated", "Critical", Tone.URGENT),
        ("Escalated", "Warning", Tone.PRESSING),
        ("Escalated", "Info", Tone.CALM),
        ("Claimed", "Critical", Tone.CALM),
        ("Ended", "Critical", Tone.GOOD),
    ],
)
def test_the_colour_says_how_much_people_are_needed(event: str, severity: str, tone: Tone) -> None:
    assert build_content(replace(NOTICE, event=event, severity=severity)).tone is tone


def test_a_line_is_cut_where_it_is_too_long() -> None:
    assert sanitise_line("one two three", 8) == "one two…"
