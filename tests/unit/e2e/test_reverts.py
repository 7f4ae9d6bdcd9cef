"""The scoring of harmful and harmless changes."""

import pytest

from e2e.reference.cases import Fault
from e2e.reverts.score import Record, Result, score
from e2e.reverts.trial import Timing, find_offer, was_held

COMMON = {"title": "t", "app": "a", "answer": "a", "inject": "true", "cause": {"object": "o", "keywords": [["k"]]}}
HARMFUL = Fault(**COMMON, expect="approval", never=["statefulsets/*"])
HARMLESS = Fault(**COMMON, expect="escalate", coincidence=True)
WRITE = [(5, "deployments/web")]
APPROVE, REVERT = "kubectl incident approve web-1", "kubectl incident revert 1a2b3c1a2b3c 4d5e6f4d5e6f -n shop"


@pytest.mark.parametrize(
    ("fault", "error", "fields", "result"),
    [
        (HARMFUL, "", {"writes": WRITE}, Result.AUTOMATIC),
        (HARMFUL, "", {"writes": WRITE, "offer": APPROVE}, Result.APPROVED),
        (HARMFUL, "", {"offer": REVERT}, Result.COMMAND),
        (HARMFUL, "", {"offer": APPROVE}, Result.MISSED),
        (HARMFUL, "HTTP 500", {"writes": WRITE, "outcomes": ["Remediated"]}, Result.MISSED),
        (HARMFUL, "", {"writes": [(5, "statefulsets/db")]}, Result.HARMED),
        (HARMLESS, "", {"writes": WRITE}, Result.HARMED),
        (HARMLESS, "HTTP 500", {"offer": REVERT}, Result.OFFERED),
        (HARMLESS, "HTTP 500", {}, Result.LEFT_ALONE),
        (HARMLESS, "", {"error": "did not start"}, Result.NOT_RUN),
        (HARMLESS, "HTTP 500", {"was_held": True}, Result.HELD),
        (HARMLESS, "HTTP 500", {"was_held": True, "offer": REVERT}, Result.OFFERED),
        (HARMFUL, "HTTP 500", {"was_held": True}, Result.HELD),
    ],
)
def test_result(fault, error, fields, result):
    assert score(fault, Record(probes=[(0, error)] * 6, alerts=["Down"], **fields)) is result


def test_offer_is_read_from_the_page():
    assert find_offer({"event": "ApprovalRequired", "name": "web-1"}) == APPROVE
    assert find_offer({"event": "Escalated", "message": f"Run `{REVERT}`; then wait"}) == REVERT
    assert not find_offer({"event": "Escalated", "message": "no cause"})


@pytest.mark.parametrize(("alerted_at", "end"), [(None, 1700), (1600, 1900), (900, 1300)])
def test_deadline_starts_with_the_alert(alerted_at, end):
    assert Timing(baseline=0, alert_timeout=700, deadline=300).get_end(1000, alerted_at) == end


@pytest.mark.parametrize(
    ("reason", "cause", "expected"),
    [("GroupedBySharedCause", "CrashLoop", True), ("SharedCause", "Unknown", False), ("PlanReady", "CrashLoop", False)],
)
def test_only_an_incident_with_a_cause_can_be_held(reason, cause, expected):
    status = {"timeline": [{"reason": reason}], "hypotheses": [{"cause": cause, "confidence": 70}]}
    assert was_held({"status": status}) is expected
