"""A decision is validated again after every write conflict."""

from dataclasses import replace
from datetime import timedelta
from typing import Any

import pytest

from incident_commander._processes.user_requests.errors import ClaimHeld, InvalidRequest, StaleRequest
from incident_commander._processes.user_requests.rules import Action, DecisionRequest, evaluate_decision
from incident_commander._processes.user_requests.submit import submit_decision
from incident_commander.api.incident import Claim, Incident
from incident_commander.errors import Conflict
from tests.unit.cli.stage import PLAN, incident
from tests.unit.core.consensus.council import NOW

APPROVE = DecisionRequest(Action.APPROVE, "ann", PLAN.digest)


def with_fields(base: Incident, part: str, **values: Any) -> Incident:
    return base.model_copy(update={part: getattr(base, part).model_copy(update=values)})


class ChangedCluster:
    """Holds a newer version of the Incident than the user saw."""

    def __init__(self, current: Incident) -> None:
        self.current = with_fields(current, "metadata", resource_version="2")
        self.writes: list[Any] = []

    async def get(self, *_: Any) -> Any:
        return self.current.to_json()

    async def patch(self, *arguments: Any, **_: Any) -> None:
        if arguments[-1]["metadata"].get("resourceVersion", "2") != "2":
            raise Conflict("changed")
        self.writes.append(arguments[-1]["spec"])


async def submit(cluster: Any, request: DecisionRequest) -> None:
    async def sleep(_: float) -> None:
        return

    seen = with_fields(incident(), "metadata", resource_version="1")
    await submit_decision(cluster, seen, request, field_manager="test", now=lambda: NOW, sleep=sleep)


async def test_an_unrelated_change_is_retried() -> None:
    cluster = ChangedCluster(incident())
    await submit(cluster, APPROVE)
    assert [spec["approval"]["planDigest"] for spec in cluster.writes] == [PLAN.digest]


@pytest.mark.parametrize(
    ("part", "values", "action", "error"),
    [
        ("status", {"plan": PLAN.model_copy(update={"digest": "sha256:" + "1" * 64})}, Action.APPROVE, StaleRequest),
        ("metadata", {"uid": "another"}, Action.CLAIM, StaleRequest),
        ("spec", {"claim": Claim(by="bob", at=NOW)}, Action.CLAIM, ClaimHeld),
        ("spec", {"claim": Claim(by="bob", at=NOW)}, Action.APPROVE, ClaimHeld),
    ],
)
async def test_a_relevant_change_refuses_the_retry(
    part: str, values: dict[str, Any], action: Action, error: type[Exception]
) -> None:
    cluster = ChangedCluster(with_fields(incident(), part, **values))
    with pytest.raises(error):
        await submit(cluster, replace(APPROVE, action=action))
    assert cluster.writes == []


def test_an_approval_without_a_digest_is_refused() -> None:
    with pytest.raises(StaleRequest):
        evaluate_decision(incident(), replace(APPROVE, plan_digest=""), NOW)


@pytest.mark.parametrize(
    "values", [{"user": ""}, {"reason": "x" * 2000}, {"action": Action.SNOOZE, "snooze_for": timedelta(hours=-1)}]
)
def test_a_malformed_request_is_refused(values: dict[str, Any]) -> None:
    with pytest.raises(InvalidRequest):
        evaluate_decision(incident(), replace(APPROVE, **values), NOW)
