"""Alerts that name the trouble of a node, which no object shows."""

from dataclasses import replace
from datetime import timedelta

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Alert, AlertStatus
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import NOW
from tests.unit.agents.diagnosis.shop import shop


def found(name: str, summary: str, description: str = "", instance: str = "node-b") -> list[Hypothesis]:
    alert = Alert(
        fingerprint="f00",
        status=AlertStatus.FIRING,
        labels={"alertname": name, "severity": "warning", "instance": instance, "job": "node-exporter"},
        annotations={"summary": summary, "description": description},
        starts_at=NOW - timedelta(minutes=5),
    )
    return diagnose(replace(shop().evidence(), alerts=(alert,)), None, NOW).hypotheses


@pytest.mark.parametrize(
    ("name", "summary", "cause", "words"),
    [
        ("NodeHighNumberConntrackEntriesUsed", "", Cause.RESOURCE_LIMIT_REACHED, "conntrack"),
        ("TooManyConnections", "The conntrack table is full", Cause.RESOURCE_LIMIT_REACHED, "conntrack"),
        ("NodeFileDescriptorLimit", "", Cause.RESOURCE_LIMIT_REACHED, "file descriptors"),
        ("NodeClockNotSynchronising", "Clock not synchronising.", Cause.NODE_CLOCK_SKEWED, "clock"),
        ("NodeNetworkReceiveErrs", "", Cause.PACKET_LOSS, "interface"),
    ],
)
def test_an_alert_that_names_what_ails_a_node_is_the_cause(name: str, summary: str, cause: Cause, words: str) -> None:
    first = found(name, summary)[0]
    assert (first.cause, str(first.object)) == (cause, "Node/node-b")
    assert words in first.summary
    assert first.confidence >= CONFIDENCE_THRESHOLD


def test_what_only_fills_up_is_a_suspicion() -> None:
    told = found("NodeHighNumberConntrackEntriesUsed", "", "node-b 80.1% of conntrack entries are used.")
    assert [h.confidence < CONFIDENCE_THRESHOLD for h in told if "is close to" in h.summary] == [True]


def test_an_alert_about_a_node_that_is_not_there_names_no_cause() -> None:
    told = found("NodeHighNumberConntrackEntriesUsed", "", instance="node-z")
    assert [h.cause for h in told] == [Cause.UNKNOWN]
