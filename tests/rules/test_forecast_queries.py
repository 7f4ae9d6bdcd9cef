"""``forecast`` and every catalogue query against a real Prometheus with backfilled samples."""

import json
from datetime import UTC, datetime
from functools import partial
from unittest.mock import AsyncMock, Mock

import pytest
from typer.testing import CliRunner

from incident_commander._cli.commands.forecast import app
from incident_commander._cli.work.session import Connection, Session
from incident_commander._facts.forecasting.catalogue import load_catalogue
from incident_commander.errors import Forbidden
from tests.rules import promtool

NOW = 1_750_003_140
GI = 2**30
SHOP = 'namespace="shop",'
LEAK, SAWTOOTH = SHOP + 'pod="cart-6d5f7c9b8-x2k4q",container="app"', SHOP + 'pod="search-0",container="jvm"'
PVC, POD, HPA = SHOP + 'persistentvolumeclaim="data-db-0"', SHOP + 'pod="db-0"', SHOP + 'horizontalpodautoscaler="web"'
DISK, QUOTA = 'instance="node-1",mountpoint="/",fstype="ext4"', SHOP + 'resourcequota="team",resource="pods"'
SIDECAR = SHOP + 'pod="search-0",container="proxy"'
READER = SHOP + 'pod="reader-0",container="app"'
QUEUE, CACHE = (SHOP + f'pod="{name}-0",container="exporter"' for name in ("queue", "cache"))
NODE, JMX, OTEL = (SHOP + f'pod="{name}-0",container="app"' for name in ("node", "jmx", "otel"))
# Functions receive the minutes relative to NOW.
SERIES = [
    ("container_memory_working_set_bytes", LEAK, lambda m: GI * (0.7 + max(m, -20) / 100)),
    ("container_memory_working_set_bytes", SAWTOOTH, lambda m: GI * (0.3 + (m - 2) % 20 / 40)),
    ("container_memory_working_set_bytes", SIDECAR, lambda m: GI * (0.7 + max(m, -20) / 100)),
    ("container_memory_working_set_bytes", READER, lambda m: GI * (0.7 + max(m, -20) / 100)),
    ("container_memory_total_active_file_bytes", READER, lambda m: GI * (0.45 + max(m, -20) / 100)),
    ("container_spec_memory_limit_bytes", READER, GI),
    ("redis_memory_used_bytes", CACHE, lambda m: GI * (0.9 + max(m, -20) / 100)),
    ("redis_memory_used_bytes", QUEUE, GI / 4),
    *(("redis_memory_max_bytes", pod, GI) for pod in (QUEUE, CACHE)),
    ("redis_instance_info", QUEUE + ',maxmemory_policy="noeviction"', 1),
    ("redis_instance_info", CACHE + ',maxmemory_policy="allkeys-lru"', 1),
    ("kube_pod_init_container_resource_limits", SIDECAR + ',resource="memory"', GI),
    ("kube_pod_container_resource_limits", LEAK + ',resource="memory"', GI),
    ("container_spec_memory_limit_bytes", SAWTOOTH, GI),
    ("jvm_gc_live_data_size_bytes", SAWTOOTH, 0.2 * GI),
    ("jvm_gc_max_data_size_bytes", SAWTOOTH, 0.5 * GI),
    ("jvm_memory_pool_collection_used_bytes", JMX + ',pool="G1 Old Gen"', 0.1 * GI),
    ("jvm_memory_pool_collection_max_bytes", JMX + ',pool="G1 Old Gen"', 0.4 * GI),
    ("jvm_memory_pool_collection_used_bytes", JMX + ',pool="G1 Survivor Space"', 0.3 * GI),
    ("jvm_memory_pool_collection_max_bytes", JMX + ',pool="G1 Survivor Space"', -1),
    ("jvm_memory_used_after_last_gc_bytes", OTEL + ',jvm_memory_pool_name="Tenured Gen"', 0.1 * GI),
    ("jvm_memory_limit_bytes", OTEL + ',jvm_memory_pool_name="Tenured Gen"', 0.2 * GI),
    ("jvm_memory_limit_bytes", OTEL + ',jvm_memory_pool_name="Metaspace"', GI),
    ("nodejs_heap_size_used_bytes", NODE + ',job="a"', 0.9 * GI),
    *(
        ("nodejs_heap_space_size_used_bytes", NODE + f',job="{job}",space="{space}"', value)
        for job in "ab"
        for space, value in (("new", GI / 2), ("old", lambda m: GI * (1 + m % 2) / 8), ("large_object", GI / 8))
    ),
    ("v8js_memory_heap_used_bytes", OTEL + ',v8js_heap_space_name="old_space"', GI / 4),
    ("process_open_fds", POD + ',instance="database"', 900),
    ("process_max_fds", POD + ',instance="database"', 1024),
    ("process_open_fds", POD + ',instance="exporter"', 1000),
    ("process_max_fds", POD + ',instance="exporter"', 1048576),
    ("process_files_open_files", SAWTOOTH, 50),
    ("process_files_max_files", SAWTOOTH, 4096),
    ("process_open_fds", NODE, 20),
    ("process_max_fds", NODE, 1073741816),
    ("hikaricp_active_connections", JMX + ',pool="main"', 3),
    ("hikaricp_max_connections", JMX + ',pool="main"', 20),
    ("kubelet_volume_stats_capacity_bytes", PVC, 10 * GI),
    ("kubelet_volume_stats_available_bytes", PVC, lambda m: GI * (2 - m / 60)),
    ("kubelet_volume_stats_inodes_used", PVC, 900),
    ("kubelet_volume_stats_inodes", PVC, 6553600),
    ("node_filesystem_size_bytes", DISK, 100 * GI),
    ("node_filesystem_avail_bytes", DISK, 40 * GI),
    ("kube_resourcequota", QUOTA + ',type="used"', 20),
    ("kube_resourcequota", QUOTA + ',type="hard"', 20),
    ("kube_horizontalpodautoscaler_status_desired_replicas", HPA, 3),
    ("kube_horizontalpodautoscaler_spec_max_replicas", HPA, 10),
    ("pg_stat_activity_count", POD + ',state="idle"', 30),
    ("pg_settings_max_connections", POD, 100),
    ("mysql_global_status_threads_connected", POD, 5),
    ("mysql_global_variables_max_connections", POD, 151),
    ("hikaricp_connections_active", POD + ',pool="main"', 2),
    ("hikaricp_connections_max", POD + ',pool="main"', 10),
    ("go_sql_in_use_connections", POD + ',db_name="main"', 2),
    ("go_sql_max_open_connections", POD + ',db_name="main"', 10),
    ("certmanager_certificate_expiration_timestamp_seconds", f'exported_{SHOP}namespace="pki",name="tls"', NOW + 86400),
    ("probe_ssl_earliest_cert_expiry", 'namespace="edge",pod="proxy-0"', NOW + 60 * 86400),
    ("slo:period_error_budget_remaining:ratio", SHOP + 'sloth_service="web",sloth_slo="up"', lambda m: 0.5 - m / 9000),
]


@pytest.fixture
def prometheus_url(tmp_path):
    lines = [
        f"{name}{{{labels}}} {value(offset / 60) if callable(value) else value} {NOW + offset}\n"
        for name, labels, value in SERIES
        for offset in range(-6000, 1, 30)
    ]
    with promtool.run_prometheus(tmp_path, lines) as url:
        yield url


def test_every_resource_is_forecast(prometheus_url):
    container = {"name": "app", "args": ["--max-old-space-size=512", "server.js"]}
    list_pods = AsyncMock(return_value=[{"metadata": {"name": "node-0"}, "spec": {"containers": [container]}}])
    connect = AsyncMock(return_value=Connection(Mock(list=list_pods), "shop", AsyncMock()))

    def run(options):
        session = Session(connect, now=lambda: datetime.fromtimestamp(NOW, UTC))
        return CliRunner().invoke(
            app, [*options.split(), "--prometheus-url", prometheus_url], obj=session, catch_exceptions=False
        )

    forecasts = json.loads(run("-A -o json").stdout)["forecasts"]
    assert {row["resource"] for row in forecasts if row["status"] != "NoForecast"} == {r.name for r in load_catalogue()}
    warnings = {row["series"]: row["exhaustedAt"] - NOW for row in forecasts if row["status"] == "Warning"}
    assert warnings == pytest.approx(
        {"cart-6d5f7c9b8-x2k4q/app": 1800, "search-0/proxy": 1800, "data-db-0": 7200, "tls": 86400}, rel=0.1
    )
    levels = {(row["resource"], row["series"]): (row["current"], row["limit"]) for row in forecasts}
    assert levels["memory", "reader-0/app"] == pytest.approx((GI / 4, GI))
    assert [series for resource, series in levels if resource == "redis-memory"] == ["queue-0"]
    expected = {
        ("jvm-heap", "search-0/jvm"): (0.2 * GI, 0.5 * GI),
        ("jvm-heap", "jmx-0/app"): (0.1 * GI, 0.4 * GI),
        ("jvm-heap", "otel-0/app"): (0.1 * GI, 0.2 * GI),
        ("node-heap", "node-0/app"): (GI / 4, GI / 2),
        ("node-heap", "otel-0/app"): (GI / 4, None),
        ("file-descriptors", "db-0"): (900, 1024),
        ("file-descriptors", "search-0/jvm"): (50, 4096),
        ("file-descriptors", "node-0/app"): (20, None),
        ("hikari-pool", "jmx-0/main"): (3, 20),
    }
    assert {key: levels[key] for key in expected} == expected
    list_pods.side_effect = Forbidden("pods is forbidden")
    denied = run("-n shop --resource node-heap")
    assert (denied.exit_code, "the pods could not be read" in denied.stderr) == (3, True)
    assert "1 Exhausted, 4 Warning, 1 Watch" in run("-n shop").stdout
    assert "1 still pending" in run("-n shop --resource volume --backtest").stdout
    assert run("-n pki").exit_code == 3
    assert run("--query hikaricp_connections_active --limit hikaricp_connections_max").exit_code == 0
    assert run("--query sum( --limit 1").exit_code == 2


@pytest.fixture
def backfill(tmp_path):
    return partial(promtool.run_prometheus, tmp_path)


def forecast_levels(backfill, series):
    """Return the current usage and limit by namespace, resource and series. Each series has its delay in seconds."""
    lines = [
        f"{name}{{{labels}}} {value(offset / 60) if callable(value) else value} {NOW + offset - delay}\n"
        for name, labels, value, delay in series
        for offset in range(-1800, 1, 30)
    ]
    connect = AsyncMock(return_value=Connection(Mock(list=AsyncMock(return_value=[])), "shop", AsyncMock()))
    session, levels = Session(connect, now=lambda: datetime.fromtimestamp(NOW, UTC)), {}
    with backfill(lines) as url:
        for namespace in ("shop", "monitoring"):
            result = CliRunner().invoke(app, ["-n", namespace, "-o", "json", "--prometheus-url", url], obj=session)
            for row in json.loads(result.stdout)["forecasts"] if result.stdout else ():
                levels[namespace, row["resource"], row["series"]] = row["current"], row["limit"]
    return levels


def test_a_second_scrape_without_the_page_cache_is_ignored(backfill):
    def get_working_set(minutes):
        return GI * (0.9 + minutes / 100)

    cadvisor, resource = (f'{READER},metrics_path="/metrics/{path}"' for path in ("cadvisor", "resource"))
    series = [
        ("container_memory_working_set_bytes", cadvisor, get_working_set, 9),
        ("container_memory_working_set_bytes", resource, get_working_set, 7),
        ("container_memory_working_set_bytes", LEAK + ',metrics_path="/metrics/resource"', GI / 2, 7),
        ("container_memory_total_active_file_bytes", cadvisor, lambda m: get_working_set(m) - GI / 4, 9),
        *(("container_spec_memory_limit_bytes", container, GI, 9) for container in (READER, LEAK)),
    ]
    assert forecast_levels(backfill, series) == {
        ("shop", "memory", "reader-0/app"): (pytest.approx(GI / 4), GI),
        ("shop", "memory", "cart-6d5f7c9b8-x2k4q/app"): (GI / 2, GI),
    }


def test_forwarded_series_belong_to_the_application_and_not_to_the_collector(backfill):
    collector, old = 'namespace="monitoring",pod="otel-0",container="otc"', ',jvm_memory_pool_name="G1 Old Gen"'
    api, web, jobs = (f'k8s_namespace_name="shop",k8s_pod_name="{name}-0"' for name in ("api", "web", "jobs"))
    scraped, unnamed = f'{collector},exported_job="api",{api}', f'{collector},exported_job="billing"'
    series = [
        ("jvm_memory_used_after_last_gc_bytes", scraped + old, 100),
        ("jvm_memory_used_after_last_gc_bytes", unnamed + old, 300),
        *(("jvm_memory_limit_bytes", labels + old, 400) for labels in (scraped, unnamed)),
        ("jvm_memory_used_after_last_gc", f'{jobs},k8s_container_name="app"{old}', 200),
        ("jvm_memory_limit", f'{jobs},k8s_container_name="app"{old}', 800),
        ("v8js_memory_heap_used", f'{collector},{web},v8js_heap_space_name="old_space"', 50),
        *(("process_files_open_files", labels, 10) for labels in (scraped, unnamed)),
        *(("process_files_max_files", labels, 1024) for labels in (scraped, unnamed)),
        ("hikaricp_connections_active", api + ',pool="main"', 2),
        ("hikaricp_connections_max", api + ',pool="main"', 10),
        ("process_open_fds", collector, 20),
        ("process_max_fds", collector, 4096),
    ]
    assert forecast_levels(backfill, [(*row, 0) for row in series]) == {
        ("shop", "jvm-heap", "api-0"): (100, 400),
        ("shop", "jvm-heap", "jobs-0/app"): (200, 800),
        ("shop", "node-heap", "web-0"): (50, None),
        ("shop", "file-descriptors", "api-0"): (10, 1024),
        ("shop", "hikari-pool", "api-0/main"): (2, 10),
        ("monitoring", "file-descriptors", "otel-0/otc"): (20, 4096),
    }
