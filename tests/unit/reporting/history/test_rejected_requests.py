"""Client errors count as user impact only if they have replaced the successful responses."""

from datetime import UTC, datetime

import pytest

from incident_commander._core.ports import Series
from incident_commander._reporting.history.service_signals import service_signals
from incident_commander.api.meta import TargetRef

NOW = datetime(2026, 1, 5, 9, tzinfo=UTC)
API = TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name="api")


class Prometheus:
    def __init__(self, **values):
        self.values = values

    async def query_range(self, query, start, end, step):
        points = [(start.timestamp() + n * step, value) for n, value in enumerate(self.values.get(query.name, ()))]
        return [Series({"deployment": "api"}, points)] if points else []


@pytest.mark.parametrize(
    ("rejected", "rate", "failed"),
    [([0, 1], [10, 10], 1), ([0, 0.99], [10, 1000], 0), ([0.95, 0.95], [10, 10], 0)],
    ids=["rejected", "scanner", "always"],
)
async def test_error_ratio_of_the_impact(rejected, rate, failed):
    metrics = Prometheus(request_error_ratio=[0, 0], request_client_error_ratio=rejected, request_rate=rate)
    (errors,) = (await service_signals(metrics, API, NOW, NOW, None)).errors
    assert errors.points[-1][1] == failed
