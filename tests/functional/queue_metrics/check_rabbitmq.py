"""`make test-queue-metrics`: a real RabbitMQ, whose backlog changes every five seconds, is scraped every second."""

import asyncio
import os
from contextlib import ExitStack
from datetime import UTC, datetime, timedelta
from functools import partial
from types import SimpleNamespace

import pytest

from incident_commander._cli.checks.preview.queues import read_queue_coverage
from incident_commander._core.ports import Query
from incident_commander._facts.metrics.queues.counts import read_queue
from incident_commander._facts.metrics.queues.discovery import discover_queues
from incident_commander._facts.metrics.workers.flows import assess_queue
from incident_commander._facts.metrics.workers.health import QueueState
from tests.controlplane import debian
from tests.functional.queue_metrics.servers import build_job, run, scrape, wait_for
from tests.ports import free_port
from tests.unit.facts.metrics.test_queue_bindings import worker

STOCK = ["queue_coarse_metrics", "queue_metrics"]
"""The families in the Cluster Operator's ServiceMonitor."""
ADVISED = ["channel_queue_metrics", "channel_queue_exchange_metrics"]
CONFIG = """
listeners.tcp = none
stomp.listeners.tcp.1 = 127.0.0.1:{stomp}
prometheus.tcp.ip = 127.0.0.1
prometheus.tcp.port = {prometheus}
"""


@pytest.fixture
def ports(tmp_path):
    debian.install(["rabbitmq-server"])
    ports = {name: free_port() for name in ("stomp", "prometheus", "epmd", "distribution")}
    (tmp_path / "rabbitmq.conf").write_text(CONFIG.format(**ports))
    (tmp_path / "plugins").write_text("[rabbitmq_prometheus,rabbitmq_stomp].")
    env = {
        "PATH": os.environ["PATH"],
        "HOME": str(tmp_path),
        "ERL_EPMD_ADDRESS": "127.0.0.1",
        "ERL_EPMD_PORT": str(ports["epmd"]),
        "RABBITMQ_NODENAME": "check@localhost",
        "RABBITMQ_DIST_PORT": str(ports["distribution"]),
        "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "-start_epmd false -kernel inet_dist_use_interface {127,0,0,1}",
        "RABBITMQ_CONFIG_FILE": str(tmp_path / "rabbitmq.conf"),
        "RABBITMQ_ENABLED_PLUGINS_FILE": str(tmp_path / "plugins"),
        "RABBITMQ_MNESIA_BASE": str(tmp_path / "data"),
        "RABBITMQ_LOG_BASE": str(tmp_path / "log"),
    }
    with run(["epmd"], tmp_path, env), run(["/usr/lib/rabbitmq/bin/rabbitmq-server"], tmp_path, env):
        yield ports


async def connect(port):
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    writer.write(b"CONNECT\nlogin:guest\npasscode:guest\n\n\0")
    assert (await reader.readuntil(b"\0")).startswith(b"CONNECTED")
    return reader, writer


async def publish(writer):
    while True:
        writer.write(b"SEND\ndestination:/queue/jobs\n\nwork\0" * 5)
        await asyncio.sleep(0.25)


async def consume(reader, writer, is_working):
    """Acknowledge each message. A hung worker stays connected, and keeps its prefetched messages."""
    writer.write(b"SUBSCRIBE\nid:1\ndestination:/queue/jobs\nack:client-individual\nprefetch-count:40\n\n\0")
    while True:
        frame = await reader.readuntil(b"\0")
        await is_working.wait()
        writer.write(
            b"ACK\n" + next(line for line in frame.split(b"\n") if line.startswith(b"message-id:")) + b"\n\n\0"
        )


async def list_problems(metrics, namespace):
    async def list_series(promql):
        return [series.labels for series in await metrics.query(Query("doctor", promql), datetime.now(UTC))]

    prometheus = SimpleNamespace(list_series=list_series, cluster_labels={})
    workload = worker(namespace=namespace, QUEUE="jobs", BROKER="amqp://broker")
    (coverage,) = await read_queue_coverage(prometheus, [workload], [], ())
    return " ".join(coverage.problems)


async def test_doctors_advice_measures_the_queue_and_cached_statistics_are_no_stall(ports, tmp_path):
    detailed = partial(build_job, port=ports["prometheus"], metrics_path="/metrics/detailed")
    jobs = [
        build_job("aggregated", ports["prometheus"], scrape_interval="10s"),
        detailed("stock", params={"family": STOCK}),
        detailed("advised", params={"family": [*STOCK, *ADVISED]}),
    ]
    producer, consumer = [await wait_for(partial(connect, ports["stomp"])) for _ in range(2)]
    is_working = asyncio.Event()
    is_working.set()

    async def find_source():
        sources = await discover_queues(metrics, worker(namespace="advised", QUEUE="jobs"), [], datetime.now(UTC), ())
        return next((source for source in sources if source.has_consumption), None)

    async def assess(seconds=1):
        """Return the queue's state at each of the last seconds."""
        now = datetime.now(UTC) - timedelta(seconds=2)
        intervals = await read_queue(metrics, source, began_at, now, 1)
        return [assess_queue("jobs", intervals, now.timestamp() - age) for age in range(seconds)]

    async def has_state(*states):
        return (await assess())[0].state in states

    with ExitStack() as stack:
        for work in (publish(producer[1]), consume(*consumer, is_working)):
            stack.callback(asyncio.create_task(work).cancel)
        for _, writer in (producer, consumer):
            stack.callback(writer.close)
        async with scrape(tmp_path, jobs) as metrics:
            source, began_at = await wait_for(find_source), datetime.now(UTC)
            await asyncio.sleep(60)
            assert "/metrics/per-object" in await list_problems(metrics, "aggregated")
            assert " and ".join(ADVISED) in await list_problems(metrics, "stock")
            assert not await list_problems(metrics, "advised")
            steady = await assess(15)
            assert {health.state for health in steady} == {QueueState.STEADY}
            assert [health.usual_rate for health in steady] == pytest.approx([20] * len(steady), rel=0.5)
            is_working.clear()
            await wait_for(partial(has_state, QueueState.STALLED))
            await asyncio.sleep(30)
            assert {health.state for health in await assess(15)} == {QueueState.STALLED}
            is_working.set()
            await wait_for(partial(has_state, QueueState.STEADY))
