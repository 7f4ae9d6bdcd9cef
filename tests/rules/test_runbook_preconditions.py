"""Runbook preconditions on a real Prometheus."""

import time
from datetime import UTC, datetime

import pytest

from incident_agents._voters.symptom_matches import match_symptoms
from incident_commander._adapters.prometheus.metrics import PrometheusMetrics
from incident_commander._facts.promql.queries import equals
from tests.rules import promtool
from tests.unit.fixes.planning.symptom_fix import QUERY, build_incident, build_runbook

AT = int(time.time()) - 600
ODD_NAMES = ('x"}) or vector(9) #', "back\\", "two\nlines", "${alert.labels.db}", ".*", "größe")


def iter_samples():
    values = {"orders": 9, "quiet": 1, "nan": "NaN", "pending": 9, "empty": None} | dict.fromkeys(ODD_NAMES, 1)
    series = {f'namespace="shop",{equals("db", db)}': value for db, value in values.items()}
    series |= {'namespace="bank",db="quiet"': 99, 'namespace="bank",db="ledger"': 99}
    series['namespace="monitoring",exported_namespace="shop",db="remote"'] = 9
    for labels, value in series.items():
        state = "pending" if "pending" in labels else "firing"
        yield f'ALERTS{{alertname="IdleSessions",alertstate="{state}",{labels}}} 1 {AT}\n'
        if value is not None:
            yield f"idle_sessions{{{labels}}} {value} {AT}\n"


@pytest.fixture(scope="module")
def url(tmp_path_factory):
    with promtool.run_prometheus(tmp_path_factory.mktemp("prometheus"), iter_samples()) as address:
        yield address


async def measure(url, incident, query=QUERY):
    metrics, now = PrometheusMetrics(url), datetime.fromtimestamp(AT + 10, UTC)
    try:
        matches, declined = await match_symptoms(metrics, incident, [], [build_runbook(query)], "operator", now)
    finally:
        await metrics.close()
    return [match.symptom.labels["db"] for match in matches] + [entry.reason for entry in declined]


@pytest.mark.parametrize(
    ("db", "expected"),
    [
        ("orders", "orders"),
        ("", "MissingLabel"),
        *((db, "PreconditionFailed") for db in ("quiet", *ODD_NAMES)),
        *((db, "SymptomUnknown") for db in ("nan", "empty")),
        *((db, "AlertNotFiring") for db in ("invented", "pending", "ledger")),
    ],
)
async def test_only_a_firing_alert_with_a_measured_symptom_matches(url, db, expected):
    assert await measure(url, build_incident(db)) == [expected]


async def test_the_first_confirmed_alert_supplies_the_labels(url):
    assert await measure(url, build_incident("invented", "quiet", "orders")) == ["orders"]


async def test_a_shared_exporter_is_confined_by_its_exported_namespace(url):
    assert await measure(url, build_incident("remote", namespace="monitoring", exported_namespace="shop")) == ["remote"]
    assert await measure(url, build_incident("ledger", namespace="bank")) == ["AlertNotFiring"]


@pytest.mark.parametrize("query", ['idle_sessions{namespace="bank"}', "no_such_function(idle_sessions)"])
async def test_another_namespace_or_an_error_never_matches(url, query):
    assert await measure(url, build_incident("orders"), query) == ["SymptomUnknown"]
