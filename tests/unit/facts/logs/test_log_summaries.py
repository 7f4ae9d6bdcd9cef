"""Logs of which a summary was kept instead."""

import json

import pytest

from incident_commander._facts.logs.log_summaries import summarised_logs
from incident_commander._facts.snapshot.evidence import Log
from tests.unit.agents.diagnosis.builders import NS, deployment, pod, replica_set, running

POD = pod(replica_set(deployment(), "6d4b75cb6d"), "abcde", running())
NAME = POD["metadata"]["name"]


def summary(*patterns: object) -> str:
    return json.dumps({"total_log_count": 90, "patterns": patterns})


def test_each_complaint_is_a_log_of_its_own_as_often_as_it_was_made() -> None:
    said = {"count": 3, "sample": "ERROR connect ETIMEDOUT\n  at mysql2"}
    found = summarised_logs({"errors.web": summary(said, {"count": 4000, "sample": "WARN slow"})}, [POD], [])
    assert found[0] == Log(NS, NAME, "web", False, ("ERROR connect ETIMEDOUT", "at mysql2") * 3, sampled=True)
    assert 10 <= len(found[1].lines) < 100


def test_a_log_that_was_read_says_more() -> None:
    notes = {"errors.web": summary({"count": 3, "sample": "ERROR"})}
    assert summarised_logs(notes, [POD], [Log(NS, NAME, "web", False, ("ready",))]) == []


@pytest.mark.parametrize(
    "text",
    [
        "",
        '{"patterns"',
        '["patterns"]',
        '{"patterns": {"count": 3}}',
        summary("sample", 7, None, {"count": "3", "sample": "x"}, {"count": -1, "sample": "x"}, {"count": 3}),
        '"patterns"' + "[" * 100_000,
    ],
)
def test_what_is_no_summary_is_left_alone(text: str) -> None:
    assert summarised_logs({"errors.web": text}, [POD], []) == []


def test_what_is_said_now_and_then_is_everyday_life() -> None:
    assert summarised_logs({"errors.web": summary({"count": 2, "sample": "WARN deadlock, retrying"})}, [POD], []) == []


def test_of_whom_nothing_runs_nothing_is_told() -> None:
    assert summarised_logs({"errors.gone": summary({"count": 3, "sample": "ERROR"})}, [POD], []) == []
