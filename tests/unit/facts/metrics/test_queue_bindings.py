"""Which workload consumes which queue. tests/rules/test_queue_metrics.py evaluates the queries."""

from datetime import UTC, datetime

import pytest

from incident_commander._facts.metrics.queues.bindings import (
    SCALED_OBJECT,
    Origin,
    Role,
    list_bindings,
    select_consumers,
)
from incident_commander._facts.metrics.queues.discovery import discover_queues
from incident_commander._facts.promql.queue_catalogue import System
from incident_commander._facts.redaction.queue_settings import Address
from incident_commander._facts.redaction.trim import trim
from incident_commander.api import kinds

AMQP = "amqp://app:hunter2@rabbitmq.mq.svc.cluster.local:5672/shop"


def worker(name="mail", namespace="shop", command="", container=None, **env):
    variables = [{"name": key, "value": value} for key, value in env.items()]
    main = {"name": "main", "image": "app:1", "args": command.split(), "env": variables, **(container or {})}
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [main]}}
    return kinds.DEPLOYMENT.body(metadata={"name": name, "namespace": namespace}, spec={"template": template})


def named(kind, name="mail", namespace="shop", **parts):
    return kind.body(metadata={"name": name, "namespace": namespace}, **parts)


def service(name="mail", namespace="shop", port="http"):
    return named(
        kinds.SERVICE, name, namespace, spec={"selector": {"app": name}, "ports": [{"name": port, "port": 80}]}
    )


def profile(namespace="shop", **queue):
    return named(kinds.SERVICE_PROFILE, "mail", namespace, spec={"targets": ["Deployment/mail"], "queues": [queue]})


def describe(workload, *objects):
    return " ".join(f"{b.role}:{b.queue}{b.group and '@'}{b.group}" for b in list_bindings(workload, objects))


@pytest.mark.parametrize(
    ("workload", "expected"),
    [
        (worker(command="celery -A shop worker"), "consumes:celery"),
        (worker(command="python -m celery -A shop worker -Q mail,sms"), "consumes:mail consumes:sms"),
        (worker(command="sh -c celery worker --queues=$Q", Q="mail"), "consumes:mail"),
        (worker(command="celery worker", CELERY_DEFAULT_QUEUE="mail"), "consumes:mail consumes:celery"),
        (worker(command="celery worker --queues mail", SMS_QUEUE="sms"), "consumes:mail produces:sms"),
        (worker(command="celery -A shop beat"), ""),
        (worker(command="bundle exec sidekiq -q mail,2 -q sms"), "consumes:mail consumes:sms"),
        (worker(command="bin/sidekiq"), "consumes:default"),
        (worker(command="run --queue orders"), "consumes:orders"),
        (worker(INPUT_QUEUE="orders", OUTPUT_QUEUE="mail"), "consumes:orders produces:mail"),
        (worker(QUEUE="orders", DEAD_LETTER_QUEUE="dead"), "consumes:orders produces:dead"),
        (worker(SPRING_KAFKA_CONSUMER_GROUP_ID="mailer", TOPIC="orders"), "consumes:orders@mailer consumes:@mailer"),
        (worker(JOBS="https://sqs.eu-west-1.amazonaws.com/123456789012/jobs"), "consumes:jobs"),
        (worker("order-publisher", QUEUE="orders"), "produces:orders"),
        (worker(QUEUE_KEY="queue:mail", STREAM_KEY="live_48Xk2"), "consumes:queue:mail"),
        (worker("redis-exporter", QUEUE="orders"), ""),
        (worker(QUEUE_SIZE="large", STREAM="true", UPSTREAM="web", QUEUE="100", REDIS_URL="redis://kv"), ""),
    ],
)
def test_settings_name_the_queue_and_the_role(workload, expected):
    assert describe(workload) == expected


def test_requests_suggest_a_producer_and_scrapes_do_not():
    assert describe(worker(QUEUE="orders"), service()) == "produces:orders"
    assert describe(worker(QUEUE="orders"), service(port="metrics")) == "consumes:orders"
    assert describe(worker(command="python consumer.py", QUEUE="orders"), service()) == "consumes:orders"


def test_equal_claims_stay_ambiguous():
    claims = [(name, *list_bindings(worker(name, QUEUE="orders"), [])) for name in ("a", "b", "mail-worker")]
    assert (select_consumers(claims[:2]), select_consumers(claims)) == (["a", "b"], ["mail-worker"])


@pytest.mark.parametrize("is_trimmed", [False, True])
@pytest.mark.parametrize("is_file", [False, True])
def test_a_config_map_names_the_queue_and_the_vhost_also_in_evidence(is_trimmed, is_file):
    data = {"app.yaml": f"broker:\n  url: {AMQP}\n  queue: orders\n"} if is_file else {"URL": AMQP, "QUEUE": "orders"}
    config = named(kinds.CONFIG_MAP, data=data)
    workload = worker(container={} if is_file else {"envFrom": [{"configMapRef": {"name": "mail"}}]})
    workload["spec"]["template"]["spec"]["volumes"] = [{"name": "c", "configMap": {"name": "mail"}}] * is_file
    if is_trimmed:
        config = trim(kinds.CONFIG_MAP, config, [])
        assert "hunter2" not in str(config)
    (binding,) = list_bindings(workload, [config])
    assert (binding.queue, binding.brokers) == ("orders", (Address(System.RABBITMQ, "rabbitmq.mq.svc", "shop"),))


@pytest.mark.parametrize("topology", ["cluster", "sentinel"])
@pytest.mark.parametrize(
    ("suffix", "names", "group"),
    [("", {"listName": "jobs"}, ""), ("-streams", {"stream": "jobs", "consumerGroup": "g"}, "g")],
)
def test_keda_names_a_queue_in_a_replicated_redis(topology, suffix, names, group):
    trigger = {"type": f"redis-{topology}{suffix}", "metadata": {"addresses": "kv.data.svc:26379,other:26379", **names}}
    scaled = named(SCALED_OBJECT, spec={"scaleTargetRef": {"name": "mail"}, "triggers": [trigger]})
    (binding,) = list_bindings(worker(), [scaled])
    assert (binding.queue, binding.group, binding.brokers) == ("jobs", group, (Address(System.REDIS, "kv.data.svc"),))


def test_a_declaration_or_an_autoscaler_replaces_a_guess():
    workload, target = worker(QUEUE="guess", BROKER=AMQP), {"scaleTargetRef": {"name": "mail"}}
    trigger = {"type": "rabbitmq", "metadata": {"queueName": "scaled", "hostFromEnv": "BROKER"}}
    scaled = named(SCALED_OBJECT, spec={**target, "triggers": [trigger]})
    metric = {"name": "rabbitmq_queue_messages", "selector": {"matchLabels": {"queue": "external"}}}
    hpa = named(kinds.HORIZONTAL_POD_AUTOSCALER, spec={**target, "metrics": [{"external": {"metric": metric}}]})
    for objects, expected in (
        ([scaled], ("scaled", Origin.KEDA)),
        ([hpa], ("external", Origin.HPA)),
        ([scaled, hpa, profile(name="declared")], ("declared", Origin.PROFILE)),
    ):
        (binding,) = list_bindings(workload, objects)
        assert (binding.queue, binding.origin, binding.role, binding.brokers[0].space) == (
            *expected,
            Role.CONSUMES,
            "shop",
        )
    assert describe(workload, profile(name="guess", role="Produces")) == "produces:guess"


@pytest.mark.parametrize("workload", [worker(REDIS_URL="redis://kv:6379/0"), worker("producer", QUEUE="orders")])
async def test_a_workload_that_consumes_nothing_costs_no_query(workload):
    assert await discover_queues(None, workload, [], datetime(2026, 1, 1, tzinfo=UTC), ()) == []
