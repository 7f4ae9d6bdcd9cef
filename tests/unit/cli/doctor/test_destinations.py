"""The doctor says whether anybody gets messages, and sends none."""

from collections.abc import Sequence
from datetime import UTC, datetime
from typing import Any

import pytest

from incident_commander._cli.checks.destinations import check_approval_requests, check_routing
from incident_commander._cli.checks.facts import Facts, Unread
from incident_commander._cli.checks.finding import Verdict
from incident_commander.api import kinds

NAMESPACE = "incident-commander"


def told_of(policies: list[dict[str, Any]], names: Sequence[str] = ("chat",)) -> str:
    """What the doctor says of these policies."""
    bodies = [{"metadata": {"name": f"p{number}"}, "spec": spec} for number, spec in enumerate(policies)]
    objects = {
        kinds.NOTIFICATION_POLICY.resource: bodies,
        kinds.NAMESPACE.resource: [{"metadata": {"name": name}} for name in ("shop", "bank")],
    }
    facts = Facts(datetime(2026, 3, 4, 23, tzinfo=UTC), NAMESPACE, "ann", objects=objects, destinations=names)
    return "; ".join(finding.message for finding in check_routing(facts))


def test_policies_that_tell_nobody_are_named() -> None:
    everybody = {"notify": [{"destination": "chat"}]}
    assert told_of([]) == told_of([everybody]) == ""
    assert "unknown destination chat" in told_of([everybody], ())
    ended = {"match": {"namespaces": ["shop"]}, "notify": [{"destination": "chat", "events": ["Opened"]}]}
    assert told_of([ended]) == "no destination is notified within an hour of a Critical Incident in shop"
    night = [{"from": "22:00", "to": "07:00", "severities": []}]
    assert told_of([everybody | {"quietHours": night}]).endswith("Critical Incident in shop, bank")
    assert "is invalid" in told_of([{"notify": "everybody"}])


def route(namespace: str, *events: str) -> dict[str, Any]:
    return {"match": {"namespaces": [namespace]}, "notify": [{"destination": "chat", "events": list(events)}]}


@pytest.mark.parametrize(
    ("mode", "names", "routes", "problem"),
    [
        ("Approve", (), [], "requests for approval under shop-fixes reach no destination, because none is configured"),
        ("Auto", (), [], "none is configured"),
        ("Observe", (), [], ""),
        ("Approve", Unread("forbidden"), [], ""),
        ("Approve", ("chat",), [], ""),
        ("Approve", ("chat",), [route("shop", "ApprovalRequired"), route("bank", "Escalated")], ""),
        ("Approve", ("chat",), [route("*", "Escalated")], "under shop-fixes reach no destination in shop before"),
    ],
)
def test_requests_for_approval_that_reach_no_destination_are_reported(mode, names, routes, problem) -> None:
    objects = {
        kinds.REMEDIATION_POLICY.resource: [
            {"metadata": {"name": "shop-fixes"}, "spec": {"mode": mode, "match": {"namespaces": ["sh*"]}}}
        ],
        kinds.NOTIFICATION_POLICY.resource: [
            {"metadata": {"name": f"p{number}"}, "spec": spec} for number, spec in enumerate(routes)
        ],
        kinds.NAMESPACE.resource: [{"metadata": {"name": name}} for name in ("shop", "bank")],
    }
    facts = Facts(datetime(2026, 3, 4, 23, tzinfo=UTC), NAMESPACE, "ann", objects=objects, destinations=names)
    findings = [(finding.verdict, problem in finding.message) for finding in check_approval_requests(facts)]
    assert findings == ([(Verdict.WARN, True)] if problem else [])
