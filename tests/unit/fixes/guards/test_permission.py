"""A person allows changes of an object again, from a moment on."""

from datetime import UTC, datetime, timedelta

import pytest

from incident_commander._fixes.guards.permission import covers, format_allow_command, is_allowed_again
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import ANNOTATION_ALLOWED_SINCE
from tests.unit.fixes.actions.workloads import workload
from tests.unit.fixes.guards.scene import past, scene

AT = datetime(2026, 3, 4, 11, 0, 0, 600_000, tzinfo=UTC)


@pytest.mark.parametrize(
    ("said", "allowed"),
    [("2026-03-04T11:00:00Z", True), ("2026-03-04T10:59:59Z", False), ("yes", False), ("", False)],
)
def test_what_was_over_by_the_second_that_they_name_is_covered(said: str, allowed: bool) -> None:
    assert covers(said, AT) is allowed


def test_it_settles_what_was_done_before_and_nothing_after() -> None:
    given = scene(target=workload(annotations={ANNOTATION_ALLOWED_SINCE: "2026-03-04T11:00:00Z"}))
    assert is_allowed_again(given, past(minutes_ago=60))
    assert not is_allowed_again(given, past(minutes_ago=59))


def test_the_command_names_the_object_as_kubectl_does() -> None:
    node = TargetRef(api_version="v1", kind="Node", name="n1")
    assert format_allow_command(node) == "kubectl incident allow node/n1"


def test_the_command_writes_a_time_that_counts() -> None:
    """What `date -u +%FT%TZ` prints."""
    assert covers((AT + timedelta(seconds=1)).strftime("%Y-%m-%dT%H:%M:%SZ"), AT)
