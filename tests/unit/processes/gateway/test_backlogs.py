"""An alert about a backlog opens its Incident on the consumer."""

import pytest

from incident_commander import errors
from incident_commander._facts.metrics.queues.bindings import SCALED_OBJECT
from incident_commander._facts.promql import queries
from incident_commander.api import kinds
from tests.unit.facts.metrics.test_queue_bindings import worker
from tests.unit.processes.gateway.harness import Reviews
from tests.unit.processes.gateway.test_subjects import Site, build_alert

BROKER = "amqp://kafka.data:5672"
SQS = "aws_sqs_approximate_"
BACKLOG = "data/kafka queue=mail vhost=/ ? rabbitmq_queue_messages_ready > 100"


def add(site, name, namespace="bank", **settings):
    site.put(kinds.DEPLOYMENT, f"{namespace}/{name}", spec=worker(name, namespace, **settings)["spec"])


@pytest.fixture
def site():
    site = Site()
    spec = {"namespaceGroups": [{"name": "bank", "namespaces": ["bank", "data"]}]}
    site.api.store.put(
        kinds.REMEDIATION_POLICY, kinds.REMEDIATION_POLICY.body(metadata={"name": "group", "uid": "1"}, spec=spec)
    )
    add(site, "mailer", QUEUE="mail", AMQP_URL=BROKER)
    add(site, "portal", QUEUE="mail", AMQP_URL=BROKER)
    add(site, "tasks", command="celery -A bank worker", BROKER_URL="redis://kafka.data/0")
    add(site, "exports-worker", JOBS="https://sqs.eu-west-1.amazonaws.com/123456789012/exports")
    add(site, "outsider-worker", "bank-test", QUEUE="mail", AMQP_URL=BROKER)
    return site


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (BACKLOG, "bank/mailer"),
        ("data/kafka queue=mail", "bank/mailer"),
        ("data/kafka queue=mail ? rabbitmq_queue_consumers == 0", "bank/mailer"),
        ("data/kafka queue=mail ? queue:backlog:sum > 100", "bank/mailer"),
        ('? sum(rabbitmq_queue_messages{namespace="data",queue="mail"}) > 100', "bank/mailer"),
        ("namespace=bank queue=mail ? rabbitmq_queue_messages > 100", "bank/mailer"),
        ("data/kafka-exporter queue_name=celery ? celery_queue_length > 100", "bank/tasks"),
        ("queue_name=celery ? sum by (queue_name) (celery_queue_length) > 100", "bank/tasks"),
        (f"data/kafka dimension_QueueName=exports ? {SQS}number_of_messages_visible_sum > 100", "bank/exports-worker"),
        (f"data/kafka queue_name=exports ? {SQS}number_of_messages_visible_maximum > 100", "bank/exports-worker"),
        (f"data/kafka queue_name=exports ? {SQS}age_of_oldest_message_average > 100", "bank/exports-worker"),
        ("data/kafka key=celery db=db0 ? redis_key_size > 100", "bank/tasks"),
        ("data/kafka key=celery db=db1 ? redis_key_size > 100", "data/kafka"),
        ("namespace=bank deployment=ledger queue=mail ? rabbitmq_queue_messages > 100", "bank/ledger"),
        ("data/kafka queue=mail ? rabbitmq_queue_process_memory_bytes > 1e9", "data/kafka"),
        ("data/kafka queue=mail ? absent(rabbitmq_queue_messages)", "data/kafka"),
        ("data/kafka queue=orphan ? rabbitmq_queue_messages > 100", "data/kafka"),
        ("data/kafka ? rabbitmq_alarms_memory_used_watermark == 1", "data/kafka"),
    ],
)
async def test_target(site, text, expected):
    await site.send(build_alert(text))
    assert site.list_targets() == [expected]


@pytest.mark.parametrize(
    ("settings", "group", "expected"),
    [
        ({}, "invoicing", "data/kafka"),
        ({}, "billing-worker", "data/kafka"),
        ({}, "etl", "bank/etl-worker"),
        ({}, "bank.reports", "bank/etl-worker"),
        ({"KAFKA_GROUP_ID": "invoicing"}, "invoicing", "bank/etl-worker"),
    ],
)
async def test_a_topic_alone_does_not_tie_another_namespaces_worker_to_a_consumer_group(
    site, settings, group, expected
):
    add(site, "etl-worker", KAFKA_TOPIC="orders", KAFKA_BROKERS="kafka.data:9092", **settings)
    await site.send(build_alert(f"data/kafka topic=orders consumergroup={group} ? kafka_consumergroup_lag > 100"))
    assert site.list_targets() == [expected]


async def test_without_a_group_the_alert_stays_with_the_broker(site):
    site.api.delete(kinds.REMEDIATION_POLICY, None, "group")
    await site.send(build_alert(BACKLOG))
    assert site.list_targets() == ["data/kafka"]
    assert "mailer" not in site.incidents()[0].model_dump_json()


async def test_the_sender_needs_permission_in_the_consumers_namespace(site):
    site.restart(Reviews(am=["data"]))
    await site.send(build_alert(BACKLOG))
    assert site.list_targets() == ["data/kafka"]


async def test_ambiguous_consumers_are_named_and_none_is_chosen(site):
    add(site, "archiver", QUEUE="mail", AMQP_URL=BROKER)
    await site.send(build_alert(BACKLOG))
    assert site.list_targets() == ["bank/"]
    assert "queue mail is one of Deployment/archiver" in (description := site.incidents()[0].spec.description)
    assert ("mailer" in description, "portal" in description, "outsider" in description) == (True, False, False)


@pytest.mark.parametrize("address", ["amqp://rates", "amqp://clickhouse.data", f"{BROKER}/staging"])
async def test_a_queue_of_the_same_name_on_another_broker_or_vhost_is_no_candidate(site, address):
    add(site, "other-worker", QUEUE="mail", AMQP_URL=address)
    await site.send(build_alert(BACKLOG))
    assert site.list_targets() == ["bank/mailer"]


async def test_a_profile_names_the_consumer_of_its_own_metric(site):
    queue = {"name": "exports", "backlog": 'export_backlog{kind="pdf"}', "namespace": "data"}
    site.put(kinds.SERVICE_PROFILE, "bank/ledger", spec={"targets": ["Deployment/ledger"], "queues": [queue]})
    await site.send(
        *(build_alert(f"data/kafka kind={k} ? export_backlog > 9", n) for n, k in enumerate(("pdf", "csv")))
    )
    assert sorted(site.list_targets()) == ["bank/ledger", "data/kafka"]


@pytest.mark.parametrize("kind", [kinds.CONFIG_MAP, SCALED_OBJECT, kinds.SERVICE_PROFILE])
async def test_the_optional_permissions_are_optional(site, kind):
    site.faults.inject(lambda: errors.Forbidden("no"), resource=kind.resource, times=None)
    await site.send(build_alert(BACKLOG))
    assert site.list_targets() == ["bank/mailer"]


async def test_a_broken_custom_resource_blocks_no_alert(site):
    site.faults.inject(lambda: errors.Unavailable("webhook"), resource=kinds.ROLLOUT.resource, times=None)
    await site.send(build_alert(BACKLOG))
    assert site.list_targets() == ["bank/mailer"]


@pytest.mark.parametrize(
    ("watched", "expected"), [("kafka/0", True), ("10.96.0.7/0", True), ("kafka/1", False), ("clickhouse/0", False)]
)
async def test_an_exporters_settings_identify_its_broker(site, watched, expected):
    site.add_workload("data/kafka-exporter", {"CE_BROKER_URL": f"redis://{watched}"})
    await site.send(build_alert("data/kafka-exporter queue_name=celery ? celery_queue_length > 100"))
    assert (site.list_targets() == ["bank/tasks"]) is expected


def test_another_queues_alert_does_not_keep_this_one_firing():
    assert 'queue="mail"' in queries.alert({"alertname": "Backlog", "pod": "mq-0", "queue": "mail"}).promql
