"""`make test-queue-metrics`: cloudwatch_exporter's real collector reads moto, and a real Prometheus scrapes it."""

import json
import os
import subprocess
import time
from datetime import UTC, datetime
from functools import partial
from pathlib import Path

import boto3
import pytest
from moto.cloudwatch.models import CloudWatchBackend
from moto.server import ThreadedMotoServer

from incident_commander._core.ports import Query
from incident_commander._facts.metrics.queues.discovery import discover_queues
from incident_commander._facts.metrics.workers.gather import build_symptom, read_history
from incident_commander._facts.metrics.workers.health import QueueState
from incident_commander._fixes.verification.service.queues import require_consumption
from tests.functional.queue_metrics.servers import build_job, run, scrape, wait_for
from tests.ports import free_port
from tests.unit.facts.metrics.test_queue_bindings import worker

VERSION, MINUTES, SENT = "0.16.0", 12, 600
METRICS = {
    "ApproximateNumberOfMessagesVisible": "Average",
    "NumberOfMessagesSent": "Sum",
    "NumberOfMessagesDeleted": "Sum",
}
# By queue: the messages that are deleted in each minute. The last value continues.
DELETED = {"steady": [600], "stalled": [600] * 7 + [0], "draining": [600] * 6 + [0] * 4 + [700]}


@pytest.fixture
def cloudwatch(monkeypatch):
    original = CloudWatchBackend.get_metric_statistics

    def round_start(self, namespace, metric_name, start_time, *args, **kwargs):
        """CloudWatch rounds the start down to a minute, as its API reference states. moto does not."""
        return original(self, namespace, metric_name, start_time.replace(second=0, microsecond=0), *args, **kwargs)

    monkeypatch.setattr(CloudWatchBackend, "get_metric_statistics", round_start)
    port = free_port()
    server = ThreadedMotoServer(ip_address="127.0.0.1", port=port, verbose=False)
    server.start()
    credentials = {"aws_access_key_id": "testing", "aws_secret_access_key": "testing"}
    yield boto3.client("cloudwatch", "eu-west-1", endpoint_url=f"http://127.0.0.1:{port}", **credentials)
    server.stop()


@pytest.fixture
def jar(tmp_path):
    artifact = f"-Dartifact=io.prometheus.cloudwatch:cloudwatch_exporter:{VERSION}:jar:jar-with-dependencies"
    subprocess.run(["mvn", "-q", "-B", "dependency:copy", artifact, "-DoutputDirectory=."], cwd=tmp_path, check=True)
    return next(tmp_path.glob("*.jar"))


def publish(cloudwatch, start):
    for queue, counts in DELETED.items():
        backlog, data = 3, []
        for minute in range(MINUTES + 12):
            deleted = counts[min(minute, len(counts) - 1)]
            backlog += SENT - deleted
            at, dimensions = datetime.fromtimestamp(start + 60 * minute, UTC), [{"Name": "QueueName", "Value": queue}]
            values = zip(METRICS, (backlog, SENT, deleted), strict=True)
            data += ({"MetricName": n, "Dimensions": dimensions, "Timestamp": at, "Value": v} for n, v in values)
        cloudwatch.put_metric_data(Namespace="AWS/SQS", MetricData=data)


def configure(path, **settings):
    rule = {"aws_namespace": "AWS/SQS", "aws_dimensions": ["QueueName"]}
    rules = [rule | {"aws_metric_name": name, "aws_statistics": [statistic]} for name, statistic in METRICS.items()]
    path.with_suffix(".new").write_text(json.dumps({"metrics": rules, **settings}))
    path.with_suffix(".new").replace(path)


async def test_backdated_queues_get_their_true_state(cloudwatch, jar, tmp_path):
    port, config = free_port(), tmp_path / "exporter.yml"
    start = int(time.time()) // 60 * 60 - 60 * (MINUTES + 10)
    publish(cloudwatch, start)
    env = {"PATH": os.environ["PATH"], "AWS_EC2_METADATA_DISABLED": "true"}
    env |= {"AWS_ACCESS_KEY_ID": "testing", "AWS_SECRET_ACCESS_KEY": "testing"}
    launcher = Path(__file__).with_name("LocalExporter.java")
    command = ["java", "-XX:TieredStopAtLevel=1", "-cp", jar, launcher, str(port), cloudwatch.meta.endpoint_url, config]

    async def has_minute(minute):
        """Make the exporter catch up faster than the clock, and end with its default delay."""
        at = start + 60 * minute
        delay = int(time.time()) - at - 20
        configure(config, **({"delay_seconds": delay} if delay > 600 else {}))
        query = Query("count", 'count(count_over_time({__name__=~"aws_sqs_.*_average"}[30s]))')
        series = await metrics.query(query, datetime.fromtimestamp(at + 15, UTC))
        return series and series[0].points[0][1] == len(DELETED)

    configure(config, delay_seconds=3600)
    with run(command, tmp_path, env):
        async with scrape(tmp_path, [build_job("shop", port, scrape_interval="3s")]) as metrics:
            minute = 0
            while time.time() - (start + 60 * minute) > 600:
                await wait_for(partial(has_minute, minute))
                minute += 1
            now, symptoms = datetime.now(UTC), {}
            for queue in DELETED:
                (source,) = await discover_queues(metrics, worker(QUEUE=queue), [], now, ())
                symptoms[queue] = build_symptom(source, await read_history(metrics, source, now, now), now)
    states = {queue: symptom.queue.state for queue, symptom in symptoms.items()}
    assert states == {"steady": QueueState.STEADY, "stalled": QueueState.STALLED, "draining": QueueState.CATCHING_UP}
    assert [symptom.queue.usual_rate for symptom in symptoms.values()] == [SENT / 60] * len(DELETED)
    assert symptoms["stalled"].queue.failing_since == start + 60 * 7
    assert symptoms["stalled"].is_ongoing(now)
    fixed_at = datetime.fromtimestamp(now.timestamp() - 300, UTC)
    assert {require_consumption(None, [s], set(), fixed_at).check.reason for s in symptoms.values()} == {"Awaited"}
