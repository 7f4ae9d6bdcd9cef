"""Limits from pod specs, the choice between a container's limits, and small query budgets."""

import re
from typing import Any
from unittest.mock import AsyncMock

import pytest

from bench.scanner import SyntheticMemory
from incident_commander._facts.forecasting.catalogue import find_resource, load_catalogue
from incident_commander._facts.forecasting.result import Exhaustion, Status
from incident_commander._facts.forecasting.workloads import build_pattern
from incident_commander._facts.kube.pod_limits import find_pod_limit
from incident_commander._processes.gateway.settings import GatewaySettings
from incident_commander._processes.scanner.config import ScannerConfig
from incident_commander._processes.scanner.first_limit import select_first_limits
from incident_commander._processes.scanner.pod_limits import PodLimits
from incident_commander._processes.scanner.sampling import TrackedSeries, build_batch_query, select_batches
from incident_commander._processes.scanner.scan import Scanner
from incident_rehearsal._simulator.clock import VirtualClock
from tests.unit.processes.gateway.harness import Bench, Reviews, client
from tests.unit.processes.gateway.test_predictions import SCANNER

NODE_HEAP = find_resource("node-heap")


@pytest.mark.parametrize(
    ("command", "options", "mebibytes"),
    [
        (["node", "--max-old-space-size=96", "server.js"], "", 96),
        ([], "--enable-source-maps --max_old_space_size=128", 128),
        (["node", "-r", "./trace.js", "--max-old-space-size=96", "server.js"], "--max-old-space-size=128", 96),
        (["sh", "-c", "node migrate.js && exec node --max-old-space-size=96 server.js"], "", 96),
        (["node", "server.js", "--max-old-space-size=96"], "", 0),
        (["node", "--max-old-space-size=$(HEAP)", "server.js"], "--max-old-space-size=128", 0),
        (["node", "server.js"], "", 0),
    ],
)
def test_the_heap_limit_is_what_node_would_use(command: list[str], options: str, mebibytes: int) -> None:
    app = {"name": "app", "command": command, "env": [{"name": "NODE_OPTIONS", "value": options}]}
    pod = {"spec": {"containers": [{"name": "proxy"}, app]}}
    limits = [find_pod_limit(NODE_HEAP, pod, name) / 2**20 for name in ("app", "", "proxy")]
    assert limits == [mebibytes, mebibytes, 0]


@pytest.mark.parametrize(
    ("token", "resource", "status"),
    [(SCANNER, "node-heap", 200), (SCANNER, "memory", 400), ("tenant", "node-heap", 403)],
)
async def test_the_gateway_looks_up_limits_only_for_the_scanner(token: str, resource: str, status: int) -> None:
    bench = Bench()
    bench.pod_of(bench.deployment("web"), "web-1", "a")
    reviews: Any = Reviews(**{SCANNER: [], "tenant": ["shop"]})
    body = {"resource": resource, "series": [{"namespace": "shop", "pod": pod} for pod in ("a", "gone", "Not a name")]}
    async with client(bench.app(GatewaySettings(), reviews)) as http:
        response = await http.post(
            "/api/v1/predictions/limits", json=body, headers={"Authorization": f"Bearer {token}"}
        )
    assert response.status_code == status
    assert status != 200 or response.json() == {"limits": [0, None, None]}


async def test_one_lookup_serves_a_replica_set_and_every_one_gets_its_turn() -> None:
    read = AsyncMock(side_effect=lambda lookup: [96.0] * len(lookup.series))
    series = [{"pod": f"app{number}-6d5f7c9b8-{suffix}"} for number in range(70) for suffix in ("x2k4q", "m4n8p")]
    limits = PodLimits(NODE_HEAP, read)
    for now in (1000, 1060, 1120):
        await limits.refresh(series, now)
    assert [len(call.args[0].series) for call in read.call_args_list] == [50, 20]
    assert {limits.get(labels) for labels in series} == {96}


def warn(resource: str, seconds: float, current: float = 50, container: str = "app", **state: Any) -> TrackedSeries:
    labels = {"pod": "web-6d5f7c9b8-x2k4q", "container": container}
    exhaustion = Exhaustion(seconds, seconds, seconds)
    return TrackedSeries(find_resource(resource), labels, current, 100, current, 0, Status.WARNING, exhaustion, **state)


@pytest.mark.parametrize(
    ("memory", "heap", "expected"),
    [
        pytest.param(warn("memory", 2500), warn("node-heap", 500), {"node-heap"}, id="heap-first"),
        pytest.param(
            warn("memory", 2500), warn("node-heap", 500, container=""), {"node-heap"}, id="no-container-label"
        ),
        pytest.param(warn("memory", 400), warn("node-heap", 500), {"memory"}, id="memory-first"),
        pytest.param(warn("memory", 600, 88), warn("node-heap", 500), {"memory"}, id="automatic-restart-in-time"),
        pytest.param(warn("memory", 600), warn("node-heap", 500, was_first=True), {"node-heap"}, id="close"),
        pytest.param(warn("memory", 900), warn("jvm-heap", 500, container="jvm"), {"memory", "jvm-heap"}, id="sidecar"),
        pytest.param(warn("memory", 900), warn("hikari-pool", 500), {"memory", "hikari-pool"}, id="no-restart"),
    ],
)
def test_a_container_is_reported_for_one_limit(memory: TrackedSeries, heap: TrackedSeries, expected: set[str]) -> None:
    assert {series.resource.name for series in select_first_limits([memory, heap], 0)} == expected


async def test_the_smallest_budget_forecasts_and_gives_optional_resources_a_turn() -> None:
    others = [each.name for each in load_catalogue() if each.name != "memory" and not each.optional]
    clock, submit = VirtualClock(), AsyncMock()
    metrics = SyntheticMemory(500, clock.now())
    metrics.query = AsyncMock(wraps=metrics.query)
    scanner = Scanner(metrics, clock, submit, ScannerConfig(exclude=others, queries_per_minute=4))
    for _ in range(13):
        before = metrics.queries
        await scanner.scan()
        assert metrics.queries - before <= 4
        await clock.sleep(60)
    sampled = {call.args[0].params["resource"] for call in metrics.query.call_args_list}
    assert sampled == {"memory", "jvm-heap", "node-heap", "file-descriptors"}
    assert {call.args[0].labels["pod"] for call in submit.call_args_list} == {"pod499"}


def test_a_users_series_replaces_an_optional_resource_of_the_same_name() -> None:
    config = ScannerConfig.model_validate({"series": [{"name": "jvm-heap", "usage": "a", "limit": 1, "labels": ["a"]}]})
    assert [each.usage for each in config.list_resources() if each.name == "jvm-heap"] == ["a"]


@pytest.mark.parametrize("resource", ["memory", "node-heap", "file-descriptors"])
def test_a_batch_of_long_names_fits_the_query_limit_of_victoriametrics(resource):
    names = [f"{number}{'x' * 60}" for number in range(20)]
    tracked = [TrackedSeries(find_resource(resource), {"namespace": n, "pod": n}, 1, 100, 1, 0) for n in names]
    batches = select_batches(tracked, 0, 20)
    assert sum(map(len, batches)) == 20
    assert max(len(build_batch_query(batch).promql) for batch in batches) < 16_384


def test_the_pods_of_a_large_workload_fit_the_query_limit_of_victoriametrics():
    pods = [f"checkout-service-6d5f7c9b8-{number:02}k4q" for number in range(100)]
    pattern = build_pattern(pods)
    assert all(re.fullmatch(pattern, pod) for pod in pods)
    assert len(NODE_HEAP.narrow(f'namespace="shop",pod=~"{pattern}"').build_usage_query(None).promql) < 16_384
