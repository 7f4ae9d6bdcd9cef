"""Every queue metric family in its documented form, on a real Prometheus and on the simulator's."""

import time
from datetime import UTC, datetime
from types import SimpleNamespace
from urllib.request import urlopen

import pytest
from rich.console import Console

from incident_commander._adapters.prometheus.metrics import PrometheusMetrics
from incident_commander._cli.checks.preview.gather import Preview, WorkloadPreview
from incident_commander._cli.checks.preview.queues import read_queue_coverage
from incident_commander._cli.checks.prometheus import PrometheusReader
from incident_commander._cli.doctor.preview import PreviewPrinter
from incident_commander._core.ports import Query
from incident_commander._facts.metrics import namespace_queries
from incident_commander._facts.metrics.queues.bindings import Bindings, Origin
from incident_commander._facts.metrics.queues.counts import read_queue
from incident_commander._facts.metrics.queues.discovery import discover_queues, survey_queues
from incident_commander._facts.metrics.workers.gather import build_symptom
from incident_commander._facts.promql.queue_catalogue import FAMILIES
from incident_commander.api.policy import Mode
from tests.rules import promtool
from tests.unit.cli.doctor.test_preview import deploy
from tests.unit.facts.metrics.test_queue_bindings import profile, worker

STEPS = 60
START = time.time() // 15 * 15 - 15 * STEPS
MAIL_POD = "mail-5d8f7c9b6-aaaaa"


def count(per_step, first=0, last=STEPS, initial=0, every=1):
    return {n: initial + per_step * (n - first + 1) for n in range(first, last + 1, every)}


def hold(value, **span):
    return count(0, initial=value, **span)


def rabbitmq(prefix, labels="", **span):
    queue = f"queue=jobs vhost=/ {labels}".strip()
    return {
        f"{prefix}queue_messages {queue}": hold(50, **span),
        f"{prefix}queue_consumers {queue}": hold(2, **span),
        f"{prefix}channel_messages_acked_total {queue} channel=1": count(30, **span),
        f"{prefix}queue_messages_published_total queue=jobs queue_vhost=/ channel=2 {labels}": count(45, **span),
    }


def sqs(label, period, statistic="average"):
    return {
        f"aws_sqs_approximate_number_of_messages_visible_{statistic} {label}=jobs": hold(40),
        f"aws_sqs_approximate_number_of_messages_not_visible_{statistic} {label}=jobs": hold(10),
        f"aws_sqs_number_of_messages_deleted_sum {label}=jobs": hold(2 * period),
        f"aws_sqs_number_of_messages_sent_sum {label}=jobs": hold(3 * period),
    }


def nats(prefix):
    stream = "account=A stream_name=jobs"
    consumer = f"{stream} consumer_name=g is_consumer_leader=true"
    return {
        f"{prefix}_consumer_num_pending {consumer}": hold(40),
        f"{prefix}_consumer_num_pending {consumer} is_consumer_leader=false pod=exporter-1": hold(999),
        f"{prefix}_consumer_num_ack_pending {consumer}": hold(10),
        f"{prefix}_consumer_ack_floor_stream_seq {consumer}": count(30, initial=9000),
        f"{prefix}_stream_last_seq {stream}": count(45, initial=9000),
    }


GROUP, QUEUE = "consumergroup=g topic=jobs", "queue=jobs vhost=/"
KAFKA = {
    f"kafka_consumergroup_lag {GROUP} partition=0": hold(30),
    f"kafka_consumergroup_lag {GROUP} partition=1": hold(20),
    f"kafka_consumergroup_lag {GROUP} partition=2": hold(-1),
    f"kafka_consumergroup_current_offset {GROUP} partition=0": count(30, initial=9000),
    f"kafka_consumergroup_current_offset {GROUP} partition=2": hold(-1, last=20) | hold(7000, first=21),
    "kafka_topic_partition_current_offset topic=jobs partition=0": count(45, initial=9000),
    "kafka_consumergroup_members consumergroup=g": hold(2),
}
CELERY = {
    "celery_queue_length queue_name=jobs": hold(50),
    f"celery_task_succeeded_total queue_name=jobs name=send hostname={MAIL_POD}": count(30),
    "celery_task_sent_total queue_name=jobs name=send hostname=web": count(45),
    "celery_task_failed_total queue_name=jobs name=send exception=OSError": count(15),
    "celery_active_worker_count queue_name=jobs": hold(2),
}
FULL, BACKLOG_ONLY = (50, 2, 3), (50, None, None)
# By namespace: the series, and the last backlog with the rates of consumption and production.
BY_FAMILY = {
    "celery": (CELERY | rabbitmq("rabbitmq_", "pod=broker-0"), FULL),
    "sidekiq-yabeda": (
        {f"sidekiq_jobs_waiting_count queue=jobs pod=w-{n}": hold(50) for n in (0, 1)}
        | {f"sidekiq_jobs_success_total queue=jobs pod=w-{n}": count(15) for n in (0, 1)}
        | {"sidekiq_jobs_enqueued_total queue=jobs pod=web-0": count(45)},
        FULL,
    ),
    "sidekiq": ({"sidekiq_queue_enqueued_jobs name=jobs": hold(50)}, BACKLOG_ONLY),
    "rabbitmq": (rabbitmq("rabbitmq_"), FULL),
    "rabbitmq-detailed": (
        rabbitmq("rabbitmq_detailed_")
        | {f"rabbitmq_detailed_queue_messages_acked_total {QUEUE} pod=exporter-{n}": count(15) for n in (0, 1)},
        FULL,
    ),
    "kafka": (KAFKA, FULL),
    "kafka-lag": (
        {
            "kafka_consumergroup_group_lag group=g topic=jobs partition=0": hold(50),
            "kafka_consumergroup_group_offset group=g topic=jobs partition=0": count(30),
            "kafka_partition_latest_offset topic=jobs partition=0": count(45),
        },
        FULL,
    ),
    "sqs-yace": (sqs("dimension_QueueName", 300), FULL),
    "sqs-yace-maximum": (sqs("dimension_QueueName", 300, "maximum"), FULL),
    "sqs-yace-sum": (sqs("dimension_QueueName", 60, "sum"), FULL),
    "sqs": ({k: {n: v[n] for n in range(0, 21, 4)} for k, v in sqs("queue_name", 60).items()}, FULL),
    "sqs-maximum": (sqs("queue_name", 60, "maximum"), FULL),
    "sqs-sum": (sqs("queue_name", 60, "sum"), FULL),
    "jetstream": (nats("jetstream"), FULL),
    "nats": (nats("nats"), FULL),
    "redis-stream": (
        {
            "redis_stream_group_lag db=db0 stream=jobs group=g": hold(40),
            "redis_stream_group_messages_pending db=db0 stream=jobs group=g": hold(10),
            "redis_stream_group_entries_read db=db0 stream=jobs group=g": count(30),
            "redis_stream_entries_added_total db=db0 stream=jobs": count(45),
        },
        FULL,
    ),
    "redis-list": ({"redis_key_size db=db0 key=queue:jobs": hold(50)}, BACKLOG_ONLY),
}
ACKED = f"rabbitmq_channel_messages_acked_total {QUEUE} channel="
TRAPS = {
    "two-vhosts": (rabbitmq("rabbitmq_") | {"rabbitmq_queue_messages queue=jobs vhost=other": hold(999)}, FULL),
    "slow-scrapes": (rabbitmq("rabbitmq_", every=2), FULL),
    "two-jobs": (rabbitmq("rabbitmq_", "job=a", every=2) | rabbitmq("rabbitmq_", "job=b", first=1, every=2), FULL),
    "two-exporters": (KAFKA | {f"{key} pod=exporter-1": values for key, values in KAFKA.items()}, FULL),
    "new-channel": (rabbitmq("rabbitmq_") | {f"{ACKED}1": count(30, last=20), f"{ACKED}3": count(30, 21)}, FULL),
    "reset": (rabbitmq("rabbitmq_") | {f"{ACKED}1": count(30, last=20) | count(30, 21)}, FULL),
    "relabelled": (rabbitmq("rabbitmq_", last=20) | rabbitmq("rabbitmq_", "job=b", first=21), FULL),
    "closed-channel": (rabbitmq("rabbitmq_") | {f"{ACKED}1": count(30, last=3)}, (50, 0, 3)),
    "standalone-exporter": (
        {
            f"rabbitmq_queue_messages {QUEUE}": hold(50),
            f"rabbitmq_queue_messages_ack_total {QUEUE}": hold(7),
            f"rabbitmq_queue_messages_delivered_total {QUEUE}": count(30),
        },
        (50, 0, None),
    ),
    "standing-backlog": (rabbitmq("rabbitmq_") | {f"{ACKED}1": count(45)}, (50, 3, 3)),
    "no-counters": ({f"rabbitmq_detailed_queue_messages {QUEUE}": hold(50)}, BACKLOG_ONLY),
    "moved-offsets": (KAFKA | {"kafka_consumergroup_members consumergroup=g": hold(0)}, (50, None, 3)),
    "emptied-list": ({"redis_key_size db=db0 key=jobs": hold(50, last=9), "redis_up": hold(1)}, (0, None, None)),
}
OTHERS = {
    "mq": rabbitmq("rabbitmq_", "pod=blue-0") | rabbitmq("rabbitmq_", "pod=green-0"),
    "own": {"jobs_pending kind=mail": hold(50), "jobs_done_total": count(30)},
    "own-workers": {
        f"sidekiq_jobs_waiting_count queue=jobs pod={MAIL_POD}": hold(50, last=30),
        f"sidekiq_jobs_success_total queue=jobs pod={MAIL_POD}": count(30, last=30),
    },
    "own-exporter": {
        "sidekiq_jobs_waiting_count queue=jobs": hold(50, last=30),
        f"sidekiq_jobs_success_total queue=jobs pod={MAIL_POD}": count(30, last=30),
    },
    "clustered-nats": {f"{key} cluster=nats": values for key, values in nats("nats").items()},
    "default-queue": {"celery_queue_length queue_name=celery": hold(1)},
}


def list_series():
    cases = {name: series for name, (series, _) in (BY_FAMILY | TRAPS).items()} | OTHERS
    return [
        (key.split()[0], {"namespace": name, "pod": "exporter-0"} | dict(p.split("=") for p in key.split()[1:]), values)
        for name, series in cases.items()
        for key, values in series.items()
    ]


def at(step):
    return datetime.fromtimestamp(START + 15 * step, UTC)


@pytest.fixture(scope="module")
def url(tmp_path_factory):
    lines = [
        metric + "{" + ",".join(f'{k}="{v}"' for k, v in labels.items()) + f"}} {value} {START + 15 * n - 3}\n"
        for metric, labels, values in sorted(list_series(), key=lambda series: series[0])
        for n, value in values.items()
    ]
    with promtool.run_prometheus(tmp_path_factory.mktemp("prometheus"), lines) as address:
        yield address


@pytest.fixture(scope="module")
def simulated():
    world, series = deploy(), list_series()
    for n in range(STEPS + 1):
        samples = [(metric, labels, float(values[n])) for metric, labels, values in series if n in values]
        world.prometheus.tsdb.append("test", START + 15 * n - 3, samples)
    return world.metrics()


@pytest.fixture(params=["real", "simulated"])
async def metrics(request, url, simulated):
    real = PrometheusMetrics(url)
    yield real if request.param == "real" else simulated
    await real.close()


async def measure(metrics, source):
    intervals = await read_queue(metrics, source, at(4), at(STEPS - 2))

    def compute_rate(field):
        known = [(getattr(i, field), i.seconds) for i in intervals if getattr(i, field) is not None]
        return pytest.approx(sum(n for n, _ in known) / sum(s for _, s in known), rel=0.02) if known else None

    return intervals[-1].backlog, compute_rate("consumed"), compute_rate("produced")


async def survey(metrics, workload, *objects, group=()):
    async def list_series(promql):
        return [series.labels for series in await metrics.query(Query("queue_sources", promql), at(STEPS))]

    return await survey_queues(list_series, workload, Bindings(objects), group)


def test_the_cases_cover_the_catalogue():
    assert [family.name for family in FAMILIES] == list(BY_FAMILY)


@pytest.mark.parametrize("case", BY_FAMILY | TRAPS)
async def test_a_queue_is_discovered_and_counted(metrics, case):
    settings = {"BROKER": "amqp://exporter"} if case == "two-vhosts" else {}
    (source,) = await discover_queues(metrics, worker(namespace=case, QUEUE="jobs", **settings), [], at(STEPS), ())
    assert source.family.name == case or case in TRAPS
    assert await measure(metrics, source) == (BY_FAMILY | TRAPS)[case][1]


async def test_failed_tasks_are_not_consumed(metrics):
    (source,) = (await survey(metrics, worker(namespace="celery", command="celery worker -Q jobs"))).sources
    (interval,) = await read_queue(metrics, source, at(9), at(10))
    assert (interval.consumed, interval.dead_lettered, interval.consumers, interval.seconds) == (30, 15, 2, 15)


async def test_polled_samples_are_dated_back(metrics):
    (source,) = (await survey(metrics, worker(namespace="sqs-yace", QUEUE="jobs"))).sources
    assert (await read_queue(metrics, source, at(4), at(STEPS)))[-1].end == at(STEPS).timestamp() - 300


async def test_a_profile_states_the_exporters_period_and_delay(metrics):
    declared = profile("sqs-yace-sum", name="jobs", periodSeconds=120, delaySeconds=30)
    (source,) = (await survey(metrics, worker(namespace="sqs-yace-sum"), declared)).sources
    assert await measure(metrics, source) == (25, 1, 1.5)
    assert (await read_queue(metrics, source, at(4), at(STEPS)))[-1].end == at(STEPS).timestamp() - 150


@pytest.mark.parametrize(("namespace", "state"), [("own-workers", "Unknown"), ("own-exporter", "BrokerDown")])
async def test_series_that_end_with_the_workers_own_pods_are_no_outage_of_the_broker(metrics, namespace, state):
    (source,) = (await survey(metrics, worker(namespace=namespace, QUEUE="jobs"))).sources
    health = build_symptom(source, await read_queue(metrics, source, at(0), at(STEPS)), at(STEPS)).queue
    assert (health.state, health.describe()) == (state, "the metrics of queue jobs have stopped")


@pytest.mark.parametrize(("namespace", "is_cached"), [("rabbitmq", True), ("standing-backlog", False)])
async def test_a_constant_backlog_is_cached_only_if_the_counters_contradict_it(metrics, namespace, is_cached):
    (source,) = (await survey(metrics, worker(namespace=namespace, QUEUE="jobs"))).sources
    assert (await read_queue(metrics, source, at(4), at(9)))[-1].is_repeated is is_cached


async def test_a_consumer_group_finds_its_topic(metrics):
    (source,) = (await survey(metrics, worker(namespace="kafka", KAFKA_GROUP_ID="g"))).sources
    assert (source.queue, source.group) == ("jobs", "g")


async def test_client_metrics_name_a_queue_that_the_settings_do_not(metrics):
    (source,) = (await survey(metrics, worker(namespace="celery", command="celery worker"))).sources
    assert (source.queue, source.binding.origin) == ("jobs", Origin.METRICS)


async def test_another_namespace_is_read_only_within_a_group(metrics):
    workload = worker(QUEUE="jobs", BROKER="amqp://green.mq:5672")
    alone = await survey(metrics, workload)
    assert not alone.sources
    assert "no exporter in shop reports jobs" in alone.gaps[0]
    (source,) = (await survey(metrics, workload, group=["mq", "rabbitmq"])).sources
    assert (source.namespace, source.exporter) == ("mq", "green")


async def test_a_queue_of_the_same_name_is_not_guessed(metrics):
    assert "several brokers" in (await survey(metrics, worker(QUEUE="jobs"), group=["mq"])).gaps[0]
    assert not (await survey(metrics, worker(namespace="rabbitmq", QUEUE="jobs", URL="amqp://blue.mq"))).sources
    assert not (await survey(metrics, worker(command="celery worker"), group=["default-queue"])).sources
    declared = profile(name="jobs", matchLabels={"pod": "blue-0"})
    assert [s.exporter for s in (await survey(metrics, worker(), declared, group=["mq"])).sources] == ["blue"]


async def test_a_weaker_claim_gets_no_source_and_an_equal_one_is_named(metrics):
    mail, sms, stated = (worker(name, "rabbitmq", QUEUE="jobs") for name in ("mail", "sms", "job-worker"))
    assert (await survey(metrics, mail, mail, sms)).sources[0].other_consumers == ("Deployment/sms",)
    assert not (await survey(metrics, mail, mail, stated)).sources


async def test_a_profiles_selectors_are_confined(metrics):
    selectors = {"name": "mail", "backlog": 'jobs_pending{kind="mail"}', "consumed": "jobs_done_total"}
    assert not (await survey(metrics, worker(), profile(**selectors), group=["own"])).sources
    remote = profile(**selectors)
    remote["spec"]["queues"][0]["namespace"] = "own"
    assert "not in a group" in (await survey(metrics, worker(), remote)).gaps[0]
    (source,) = (await survey(metrics, worker(), remote, group=["own"])).sources
    assert await measure(metrics, source) == (50, 2, None)
    for backlog, gap in (('jobs_pending{namespace="own"}', "matches no series"), ("x{a=b}", "needs quotes")):
        assert gap in (await survey(metrics, worker(), profile(name="mail", backlog=backlog))).gaps[0]


@pytest.mark.parametrize(
    ("namespace", "expected"),
    [
        ("rabbitmq", "mail: jobs (known from settings; rabbitmq backlog and consumption in rabbitmq)"),
        ("no-counters", "not measured: add queue_delivery_metrics and queue_exchange_metrics to params.family"),
        ("shop", "no exporter in shop reports jobs"),
        ("amqp", "scrape RabbitMQ's /metrics/per-object"),
        ("sqs-yace", "set periodSeconds and delaySeconds"),
        ("own-workers", "YABEDA_SIDEKIQ_COLLECT_CLUSTER_METRICS"),
        ("clustered-nats", "{action: labeldrop, regex: cluster}"),
    ],
)
async def test_doctor_shows_the_queues_or_what_is_missing(url, namespace, expected):
    def fetch(address):
        with urlopen(f"{address}&time={at(STEPS).timestamp()}") as response:
            return SimpleNamespace(status=200, body=response.read())

    async def get(address, _):
        return fetch(address)

    labels = {"cluster": "east"} if namespace in ("clustered-nats", "shop") else {}
    settings = {"BROKER": "amqp://broker"} if namespace == "amqp" else {}
    prometheus = PrometheusReader(SimpleNamespace(get=get), url, cluster_labels=labels)
    workloads = [worker("mail", namespace, QUEUE="jobs", **settings)]
    coverage, absent = await read_queue_coverage(prometheus, [*workloads, worker("web")], [], ())
    console = Console(width=500, record=True)
    entry = WorkloadPreview("Deployment", "mail", [], "", Mode.OBSERVE, {}, queues=coverage)
    PreviewPrinter(console, Preview(namespace, [entry]), wide=True).print()
    assert expected in console.export_text()
    assert any("labeldrop" in problem for problem in coverage.problems) == (namespace == "clustered-nats")
    assert absent is None


@pytest.mark.parametrize(("case", "expected"), [("kafka", [50]), ("two-vhosts", [50, 999]), ("sidekiq", [])])
async def test_the_namespaces_backlogs_separate_vhosts_and_skip_unknown_lag(metrics, case, expected):
    series = await metrics.query(namespace_queries.queue_messages(case), at(STEPS))
    assert sorted(value for s in series for _, value in s.points) == expected
