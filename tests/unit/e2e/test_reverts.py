"""The scoring of harmful and harmless changes."""

import pytest

from e2e.reference.cases import Fault
from e2e.reverts.score import Record, Result, score
from e2e.reverts.trial import find_offer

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
    ],
)
def test_result(fault, error, fields, result):
    assert score(fault, Record(probes=[(0, error)] * 6, alerts=["Down"], **fields)) is result


def test_offer_is_read_from_the_page():
    assert find_offer({"event": "ApprovalRequired", "name": "web-1"}) == APPROVE
    assert find_offer({"event": "Escalated", "message": f"Run `{REVERT}`; then wait"}) == REVERT
    assert not find_offer({"event": "Escalated", "message": "no cause"})
