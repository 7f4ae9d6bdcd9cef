"""Conditions and phases as controllers write them."""

import pytest

from incident_agents._diagnosis.custom_resources.status_problems import find_status_problems, unwrap_error
from tests.unit.agents.diagnosis.custom_resources.builders import resource, says


@pytest.mark.parametrize(
    ("message", "inner"),
    [
        ("failed to reconcile: unable to clone 'ssh://git@git.example/a': key mismatch of its host", "key mismatch"),
        (
            "create failed: async create failed: creating instance: Cannot find version 15.2",
            "creating instance: Cannot",
        ),
        ("Helm upgrade failed for release shop/web: context deadline exceeded", "Helm upgrade failed for release"),
        ('order is in "errored" state: Failed to create Order: 429 too many certificates for it', "429 too many"),
        ("see https://example.com: it says what is wrong there", "see https://example.com"),
        (
            "Failed build model due to unable to resolve at least one subnet (0 match VPC and tags: [role/elb])",
            "Failed build model due to unable to resolve at least one subnet (0 match VPC and tags: [role/elb])",
        ),
        ("", ""),
    ],
)
def test_the_innermost_words_are_told_without_their_wrappers(message: str, inner: str) -> None:
    assert unwrap_error(message).startswith(inner)


def test_the_polarity_of_a_condition_is_told_by_its_type() -> None:
    conditions = [
        says("Ready", "True", "Ready"),
        says("Stalled", "False", "Fine"),
        says("ControlPlaneReady", "False", "Lost", "it is away since noon"),
        says("Degraded", "True", "OneReplicaLost", "one of three is lost"),
        says("Active", "False", "NoTraffic"),
        says("ResolvedRefs", "False", "Info", severity="Info"),
    ]
    found = find_status_problems(resource("a.example/v1", "Thing", "x", status={"conditions": conditions}))
    assert {one.reason for one in found} == {"Lost", "OneReplicaLost"}


@pytest.mark.parametrize(
    "status", [{}, None, {"conditions": "none"}, {"conditions": [None, {"type": 3}]}, {"phase": 7}]
)
def test_a_strange_status_says_nothing(status: object) -> None:
    assert find_status_problems(resource("a.example/v1", "Thing", "x", status=status)) == []


def test_what_is_being_deleted_says_nothing() -> None:
    gone = resource("a.example/v1", "Thing", "x", status={"phase": "Failed"}, deletionTimestamp="2026-03-03T11:00:00Z")
    assert find_status_problems(gone) == []


def test_a_timeout_that_names_whom_it_waits_for_is_no_mere_summary() -> None:
    said = [says("Ready", "False", "Failed", words) for words in ("dial tcp 192.0.2.5:53: i/o timeout", "timed out")]
    for condition, summary in zip(said, (False, True), strict=True):
        (found,) = find_status_problems(resource("a.example/v1", "Thing", "x", status={"conditions": [condition]}))
        assert found.summary is summary


def test_that_something_is_in_a_state_says_nothing_of_why() -> None:
    (remark,) = find_status_problems(resource("acme.cert-manager.io/v1", "Order", "web", status={"state": "invalid"}))
    assert remark.summary


@pytest.mark.parametrize(("key", "heard"), [("ancestors", True), ("members", True), ("history", False)])
def test_conditions_of_the_parts_of_a_status_are_heard_as_well(key: str, heard: bool) -> None:
    parts = [
        {"conditions": [says("Accepted", holds, "Invalid", "its issuer is no URL")]} for holds in ("True", "False")
    ]
    found = find_status_problems(resource("a.example/v1", "Thing", "x", status={key: parts}))
    assert [one.path for one in found] == [f"status.{key}[1].conditions[0].message"] * heard
