"""A plan that replaces a request needs approval too."""

from datetime import UTC, datetime, timedelta
from types import SimpleNamespace

import pytest

from incident_commander._fixes.planning.approval.earlier_plans import explain_withdrawn_request

START = datetime(2026, 1, 5, 9, tzinfo=UTC)


@pytest.mark.parametrize(
    ("entries", "asks"),
    [
        ([(1, "ApprovalRequired"), (6, "VotesOutdated"), (6, "PlanStale")], True),
        ([(1, "ApprovalRequired"), (6, "VotesOutdated")], False),
        ([(1, "PlanStale"), (2, "ApprovalRequired")], False),
        ([(-9, "ApprovalRequired"), (-8, "PlanStale")], False),
    ],
    ids=["replaced", "voted on again", "stale before the request", "an earlier failure"],
)
def test_only_a_stale_request_of_this_failure_counts(entries, asks):
    timeline = [SimpleNamespace(at=START + timedelta(minutes=minute), reason=reason) for minute, reason in entries]
    incident = SimpleNamespace(status=SimpleNamespace(started_at=START, timeline=timeline))
    assert bool(explain_withdrawn_request(SimpleNamespace(incident=incident))) is asks
