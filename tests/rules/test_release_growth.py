"""Two releases are compared in a real Prometheus with backfilled samples."""

from datetime import timedelta

import pytest

from incident_commander._adapters.prometheus.metrics import PrometheusMetrics
from incident_commander._facts.collect.release_growth import read_release_growth
from incident_commander._facts.collect.runway import read_runway
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander.api import kinds
from incident_commander.api.incident import Incident, IncidentSpec
from incident_commander.api.meta import ObjectMeta
from incident_commander.api.prediction import PredictedSeries
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.world import World
from tests.rules import promtool

MI = 2**20
OLD_MINUTES, NEW_MINUTES = 12, 100
COUNTERS = {
    "requests": 'http_requests_total{%s,code="200"}',
    "network": 'container_network_receive_bytes_total{%s,interface="eth0"}',
    "cpu": 'container_cpu_usage_seconds_total{%s,container="app"}',
}
# The resource, each counter's rate before and after the release, and the expected result.
CASES = {
    "requests-first": ("memory", {"requests": (20, 22), "cpu": (0.1, 0.9)}, True, "similar (20 requests per second"),
    "more-requests": ("memory", {"requests": (20, 60), "cpu": (0.1, 0.1)}, False, "differs (20 requests per second"),
    "worker": ("memory", {"requests": (0, 0), "network": (5e4, 5e5)}, False, "differs (50000 received bytes"),
    "cpu": ("memory", {"cpu": (0.2, 0.25)}, True, "similar (0.2 CPU cores"),
    "unknown": ("memory", {}, False, "is unknown"),
    "descriptors": ("file-descriptors", {"network": (200, 900)}, True, "similar (200 received bytes"),
}


def iter_samples(namespace, pod, start, minutes, rates, *, is_new):
    labels = f'namespace="{namespace}",pod="{pod}"'
    for age in range(0, 60 * minutes + 1, 15):
        percent = 30 + is_new * age / 150
        yield start + age, f'container_memory_working_set_bytes{{{labels},container="app"}} {percent * MI}'
        yield (
            start + age,
            f'kube_pod_container_resource_limits{{{labels},container="app",resource="memory"}} {100 * MI}',
        )
        yield start + age, f'process_open_fds{{{labels},container="app"}} {round(10 * percent)}'
        yield start + age, f'process_max_fds{{{labels},container="app"}} 1000'
        for name, rate in rates.items():
            yield start + age, f"{COUNTERS[name] % labels} {rate[is_new] * age}"


async def test_a_short_lived_revision_and_its_load_are_found_long_after_the_release(tmp_path):
    world, samples = World(1, rules=[]), []
    world.add_node("node")
    services = [Service(world, name, "web", lambda _: Behaviour(), ("1", "2"), 1) for name in CASES]
    for service in services:
        world.add_namespace(service.namespace)
        service.deploy()
    for is_new, minutes in enumerate((OLD_MINUTES, NEW_MINUTES)):
        start = world.clock.now()
        for service in services if is_new else ():
            service.roll_out(tag="2")
        world.clock.advance_to(start + timedelta(minutes=minutes))
        for service in services:
            (pod,), rates = service.stage(None, "").pods(), CASES[service.namespace][1]
            name = pod["metadata"]["name"]
            samples += iter_samples(service.namespace, name, int(start.timestamp()), minutes, rates, is_new=is_new)
    with promtool.run_prometheus(tmp_path, (f"{line} {at}\n" for at, line in sorted(samples))) as url:
        metrics = PrometheusMetrics(url)
        try:
            for namespace, (resource, _, is_suspected, evidence) in CASES.items():
                target = build_target_ref(world.api.get(kinds.DEPLOYMENT, namespace, "web"))
                spec = IncidentSpec(target_ref=target, predicted=True, prediction=PredictedSeries(resource=resource))
                reads = (
                    world.cluster(),
                    metrics,
                    world.clock,
                    Incident(metadata=ObjectMeta(namespace=namespace), spec=spec),
                )
                growth = await read_release_growth(*reads, await read_runway(*reads))
                assert evidence in growth.comparison.message, namespace
                assert growth.comparison.is_release_suspected is is_suspected
                assert growth.restart_gain_seconds == pytest.approx(60 * NEW_MINUTES, rel=0.05)
        finally:
            await metrics.close()
