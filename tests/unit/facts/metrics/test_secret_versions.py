"""Whether a Secret has changed, from the versions that kube-state-metrics exports."""

import re
from datetime import UTC, datetime, timedelta

import pytest

from incident_commander._core.ports import Series
from incident_commander._facts.metrics.secret_versions import list_changed_secrets
from incident_commander.errors import MetricsUnavailable
from tests.unit.facts.fakes import FakeMetrics

STARTED = datetime(2026, 3, 1, 11, tzinfo=UTC)
NOW = STARTED + timedelta(hours=1)


class Exporter:
    """The versions of a namespace's Secrets, by the second after ``STARTED`` from which Prometheus has them."""

    def __init__(self, history):
        self.history = history

    async def query(self, query, at):
        seconds, pattern = (at - STARTED).total_seconds(), re.search(r'secret=~"(.*?)"', query.promql)[1]
        versions = next((versions for since, versions in reversed(self.history.items()) if since <= seconds), {})
        series = [Series({"secret": n}, [(at.timestamp(), v)]) for n, v in versions.items() if re.fullmatch(pattern, n)]
        return [*series, Series({}, [(at.timestamp(), len(versions))])] if versions else []


async def list_changed(metrics, names=("db", "api.key"), until=NOW):
    return await list_changed_secrets(metrics, "shop", names, STARTED, until, NOW)


@pytest.mark.parametrize(
    ("before", "after", "changed"),
    [
        ({"db": 1, "api.key": 2}, {"db": 1, "api.key": 2}, []),
        ({"db": 1, "api.key": 2}, {"db": 9, "api.key": 2}, ["db"]),
        ({"db": 1, "api.key": 2}, {"db": 9, "api.key": 8}, ["api.key", "db"]),
        ({"db": 1, "api-key": 2}, {"db": 1, "api-key": 8, "new": 9}, []),
        ({"db": 1, "other": 2}, {"other": 2}, ["db"]),
        ({"other": 2}, {"db": 9, "other": 2}, ["db"]),
        ({"other": 2}, {"other": 2}, []),
    ],
    ids=["same", "one", "both", "others", "deleted", "created", "optional"],
)
async def test_a_secret_has_changed_if_its_version_differs(before, after, changed):
    assert await list_changed(Exporter({-600: before, 1800: after})) == changed


@pytest.mark.parametrize(
    "metrics",
    [
        None,
        FakeMetrics({"secret_versions": MetricsUnavailable("down")}),
        Exporter({}),
        Exporter({1800: {"db": 1}}),
        Exporter({-600: {"db": 1}, 1800: {}}),
    ],
    ids=["no Prometheus", "unavailable", "no exporter", "short retention", "exporter stopped"],
)
async def test_missing_data_is_not_an_unchanged_secret(metrics):
    assert await list_changed(metrics) is None


async def test_a_write_that_is_scraped_just_after_the_start_was_loaded_unless_that_state_had_ended():
    metrics = Exporter({-600: {"db": 1}, 30: {"db": 2}})
    assert await list_changed(metrics) == []
    assert await list_changed(metrics, until=STARTED + timedelta(seconds=20)) == ["db"]
