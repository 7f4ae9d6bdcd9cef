"""Most requests failing is severe only with enough traffic and a better past."""

from datetime import UTC, datetime, timedelta

import pytest

from incident_commander._facts.metrics.requests.counts import Interval
from incident_commander._facts.metrics.requests.sources import find_source
from incident_commander._facts.metrics.service.history import RequestSeries, ServiceHistory, WorkloadHistory
from incident_commander._processes.coordinator.severity.harm import describe_failing_requests
from incident_commander.api.effect import WorkloadState
from incident_commander.api.meta import TargetRef

NOW = datetime(2026, 1, 5, 9, 0, tzinfo=UTC)
WEB = TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name="web")
SOURCE = find_source("micrometer/pod", {"kind": "Deployment", "metadata": {"namespace": "shop", "name": "web"}}, ())


@pytest.mark.parametrize(
    ("requests", "ratios", "expected"),
    [
        pytest.param(100, [1.0] + [0.0] * 20, "Deployment/web failed 100% of requests (0% before)", id="outage"),
        pytest.param(100, [0.4] + [0.0] * 20, "", id="a minority fails"),
        pytest.param(10, [1.0] + [0.0] * 20, "", id="little traffic"),
        pytest.param(100, [0.7] * 21, "", id="chronic errors"),
        pytest.param(100, [1.0], "", id="no earlier data"),
        pytest.param(100, [], "", id="no data"),
    ],
)
def test_failing_requests(requests, ratios, expected):
    minutes = [
        Interval(end=NOW.timestamp() - 60 * age, pod="", requests=requests, failures=requests * ratio)
        for age, ratio in enumerate(ratios)
    ]
    pods = WorkloadState(workload=WEB, desired=2, serving=2, updated_serving=2)
    history = ServiceHistory(NOW, WorkloadHistory(pods, [RequestSeries(SOURCE, minutes[::-1])]))
    assert describe_failing_requests(history, NOW - timedelta(minutes=25)) == expected
