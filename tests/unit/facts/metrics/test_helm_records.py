"""Whether Helm is still at work, from the versions of its records."""

from datetime import UTC, datetime, timedelta
from types import SimpleNamespace

import pytest

from incident_commander._facts.metrics.helm_records import is_helm_running, read_records

UPGRADE = datetime(2026, 1, 1, tzinfo=UTC)


def scrape(first, changes, last):
    """Return a record's points. All times are in seconds after the upgrade's write."""
    return [(UPGRADE.timestamp() + at, float(sum(at >= c for c in changes))) for at in range(first, last + 1, 10)]


@pytest.mark.parametrize(
    ("superseded", "rewritten", "has_rolled_out", "now", "is_running"),
    [
        pytest.param([10], [], False, 20, False, id="nobody waits"),
        pytest.param([], [], False, 600, True, id="waiting"),
        pytest.param([], [300], False, 320, True, id="about to roll back"),
        pytest.param([], [300], False, 340, False, id="gave up"),
        pytest.param([], [90], True, 200, True, id="a post-upgrade hook runs"),
        pytest.param([210], [90, 210], True, 220, False, id="the hook has ended"),
        pytest.param([], [], False, 960, False, id="killed"),
    ],
)
def test_a_command_runs_until_the_previous_revision_is_superseded_or_it_gives_up(
    superseded, rewritten, has_rolled_out, now, is_running
):
    records = {1: scrape(-600, superseded, now), 2: scrape(10, rewritten, now)}
    at = UPGRADE + timedelta(seconds=now)
    assert is_helm_running(records, UPGRADE, timedelta(minutes=5), at, has_rolled_out=has_rolled_out) is is_running


async def test_successive_polls_date_a_record_alike():
    """The verdict depends on those dates, and would otherwise change between a wait and the next diagnosis."""

    async def query_range(_, start, end, step):
        times = range(round(start.timestamp()), round(end.timestamp()) + 1, step)
        points = [(at, 1.0) for at in times if at >= UPGRADE.timestamp() + 3]
        return [SimpleNamespace(labels={"secret": "sh.helm.release.v1.web.v2"}, points=points)]

    metrics, polls = SimpleNamespace(query_range=query_range), (UPGRADE + timedelta(seconds=s) for s in range(20, 30))
    records = [await read_records(metrics, "shop", "web", timedelta(minutes=5), now) for now in polls]
    assert len({record[2][0][0] for record in records}) == 1
