"""The known families of queue metrics, as data, in order of preference."""

import enum
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from incident_commander._facts.promql.syntax import Matcher

CLOUDWATCH_SECONDS = 60
"""CloudWatch samples a queue this often, and its timestamps are multiples of this."""


class System(enum.StrEnum):
    """A kind of message broker."""

    KAFKA = "Kafka"
    RABBITMQ = "RabbitMQ"
    SQS = "SQS"
    REDIS = "Redis"
    NATS = "NATS"


class Shape(enum.Enum):
    """How a metric's samples are read."""

    GAUGE = enum.auto()
    """A current value. Negative samples mean unknown."""
    SUMMED_GAUGE = enum.auto()
    """The sum of a gauge's samples in the family's last period."""
    TIMESTAMP = enum.auto()
    """Unix seconds, read as an age."""
    COUNTER = enum.auto()
    """Counts from zero, and exists only while its channel, process or task does."""
    OFFSET = enum.auto()
    """A position in a log. Neither its first value nor a step back counts any message."""
    PERIOD_SUM = enum.auto()
    """The number of messages in the family's last period."""


class Exporter(enum.Enum):
    """The process that exports a family."""

    BROKER = enum.auto()
    """Each node of the broker counts its own connections."""
    STANDALONE = enum.auto()
    """Every replica reports the same totals."""
    CLIENTS = enum.auto()
    """Each client counts its own work, and repeats the shared gauges."""


@dataclass(frozen=True, slots=True)
class Metric:
    """One metric. ``renamed`` maps a label of the family to this metric's, or to an empty string if it has none."""

    name: str
    shape: Shape = Shape.GAUGE
    renamed: Mapping[str, str] = field(default_factory=dict)
    matchers: tuple[Matcher, ...] = ()


Terms = tuple[Metric, ...]
"""Metrics whose values are added."""


@dataclass(frozen=True, slots=True)
class Family:
    """The queue metrics of one exporter. Of several ``Terms`` for a count, the first that has series is read."""

    name: str
    title: str
    systems: frozenset[System]
    queue_label: str
    backlog: Terms
    """The first metric is required. The others add the messages in progress."""
    consumed: tuple[Terms, ...] = ()
    produced: tuple[Terms, ...] = ()
    dead_lettered: tuple[Terms, ...] = ()
    consumers: Metric | None = None
    oldest: Metric | None = None
    related: tuple[str, ...] = ()
    """Other metrics of the backlog or its consumption, which alerts use."""
    group_label: str = ""
    """Names the consumer group. Each group has its own backlog."""
    space_label: str = ""
    """Separates queues of the same name within a broker."""
    partition_label: str = ""
    exporter: Exporter = Exporter.STANDALONE
    default_queue: str = ""
    """The default queue of a task framework. Unrelated applications share this name."""
    liveness: str = ""
    """If an empty queue has no series, the metric that is 1 while the exporter can read the broker."""
    period_seconds: int = 0
    """The exporter's default period for ``Shape.PERIOD_SUM``."""
    delay_seconds: int = 0
    """The exporter's default for how long ago the newest period must have ended."""
    backlog_setting: str = ""
    """What to change if the exporter reports no backlog for a queue."""
    consumption_setting: str = ""
    """What to change if it reports the backlog, but no consumption."""
    sharing_setting: str = ""
    """What to change if the workers report their own backlog, which then ends with them."""
    own_labels: tuple[str, ...] = ()
    """The exporter's labels that Prometheus also uses to name a Kubernetes cluster."""

    @property
    def labels(self) -> tuple[str, ...]:
        """The labels that identify a backlog within a broker."""
        return tuple(filter(None, (self.space_label, self.queue_label, self.group_label)))

    @property
    def distinctive_labels(self) -> tuple[str, ...]:
        """The labels that name a queue or a consumer group whichever metric has them."""
        return tuple(
            name for name in (self.queue_label, self.group_label) if "queue" in name.lower() or "consumer" in name
        )


def _count(*names: str) -> Terms:
    return tuple(Metric(name, Shape.COUNTER) for name in names)


def _iter_rabbitmq() -> Iterator[Family]:
    """Yield the families of ``/metrics/per-object`` and ``/metrics/detailed``. Older versions count per channel."""
    for name, prefix in (("rabbitmq", "rabbitmq_"), ("rabbitmq-detailed", "rabbitmq_detailed_")):
        consumed = ("messages_acked_total", "messages_delivered_total", "get_total")  # The last two need no ack.
        plugin = (_count(*(f"{prefix}{per}_{end}" for end in consumed)) for per in ("queue", "channel"))
        # kbudde/rabbitmq_exporter shares the backlog's name, but its delivered_total includes unacknowledged messages.
        standalone = [_count("rabbitmq_queue_messages_ack_total")] if name == "rabbitmq" else []
        yield Family(
            name,
            "RabbitMQ",
            frozenset({System.RABBITMQ}),
            "queue",
            (Metric(f"{prefix}queue_messages"),),
            consumed=(*standalone, *plugin),
            produced=(
                _count(f"{prefix}queue_exchange_messages_published_total"),
                (Metric(f"{prefix}queue_messages_published_total", Shape.COUNTER, {"vhost": "queue_vhost"}),),
            ),
            consumers=Metric(f"{prefix}queue_consumers"),
            oldest=Metric(f"{prefix}queue_head_message_timestamp", Shape.TIMESTAMP),
            related=tuple(
                prefix + end
                for end in (
                    *("queue_messages_ready", "queue_messages_unacked", "queue_messages_unacknowledged"),
                    *("queue_messages_redelivered_total", "channel_messages_redelivered_total"),
                    *("queue_consumer_utilisation", "queue_consumer_capacity"),
                )
            ),
            space_label="vhost",
            exporter=Exporter.BROKER,
            backlog_setting="scrape RabbitMQ's /metrics/per-object, or /metrics/detailed with queue_coarse_metrics "
            "and queue_delivery_metrics in params.family",
            consumption_setting=""
            if standalone
            else "add queue_delivery_metrics and queue_exchange_metrics to params.family of the /metrics/detailed "
            "endpoint in RabbitMQ's ServiceMonitor; before RabbitMQ 4, add channel_queue_metrics and "
            "channel_queue_exchange_metrics",
        )


def _iter_sqs() -> Iterator[Family]:
    """Yield a family for each CloudWatch exporter and each statistic of the backlog."""
    approximate = "aws_sqs_approximate_"
    states = [f"{approximate}number_of_messages_{state}" for state in ("visible", "not_visible")]
    ages = (f"{approximate}age_of_oldest_message_{statistic}" for statistic in ("average", "minimum", "sum"))
    related = (*ages, *(f"{state}_minimum" for state in states))
    for name, title, label, period, delay in (
        ("sqs-yace", "SQS, YACE", "dimension_QueueName", 300, 0),
        ("sqs", "SQS, cloudwatch_exporter", "queue_name", 60, 600),
    ):
        for statistic, shape in (("average", Shape.GAUGE), ("maximum", Shape.GAUGE), ("sum", Shape.SUMMED_GAUGE)):
            yield Family(
                f"{name}-{statistic}".removesuffix("-average"),
                title,
                frozenset({System.SQS}),
                label,
                tuple(Metric(f"{state}_{statistic}", shape) for state in states),
                consumed=((Metric("aws_sqs_number_of_messages_deleted_sum", Shape.PERIOD_SUM),),),
                produced=((Metric("aws_sqs_number_of_messages_sent_sum", Shape.PERIOD_SUM),),),
                oldest=Metric(f"{approximate}age_of_oldest_message_maximum"),
                related=related,
                # The sum of a backlog is only useful for a period with one sample, which YACE's example has.
                period_seconds=CLOUDWATCH_SECONDS if shape is Shape.SUMMED_GAUGE else period,
                delay_seconds=delay,
                backlog_setting="export the Average of ApproximateNumberOfMessagesVisible by QueueName",
                consumption_setting="export the Sum of NumberOfMessagesDeleted by QueueName",
            )


def _iter_nats() -> Iterator[Family]:
    """Yield the families with the exporter's default prefix and the Helm chart's. Followers repeat stale values."""
    leader = (Matcher("is_consumer_leader", "!=", "false"),)
    for prefix in ("jetstream", "nats"):
        yield Family(
            prefix,
            "NATS JetStream",
            frozenset({System.NATS}),
            "stream_name",
            tuple(Metric(f"{prefix}_consumer_num_{state}", matchers=leader) for state in ("pending", "ack_pending")),
            consumed=((Metric(f"{prefix}_consumer_ack_floor_stream_seq", Shape.OFFSET, matchers=leader),),),
            produced=((Metric(f"{prefix}_stream_last_seq", Shape.OFFSET, {"consumer_name": ""}),),),
            related=(f"{prefix}_consumer_num_redelivered",),
            group_label="consumer_name",
            space_label="account",
            backlog_setting="run NATS's exporter with -jsz=all",
            own_labels=("cluster",),
        )


# A task framework comes before its broker, which counts a failed task as consumed.
FAMILIES = (
    Family(
        "celery",
        "Celery, celery-exporter",
        frozenset({System.REDIS, System.RABBITMQ}),
        "queue_name",
        (Metric("celery_queue_length"),),
        consumed=(_count("celery_task_succeeded_total"),),
        produced=(_count("celery_task_sent_total"),),
        dead_lettered=(_count("celery_task_failed_total", "celery_task_rejected_total"),),
        consumers=Metric("celery_active_worker_count"),
        related=("celery_active_consumer_count", "celery_active_process_count", "celery_task_retried_total"),
        default_queue="celery",
        consumption_setting="set worker_send_task_events and task_send_sent_event in Celery",
    ),
    Family(
        "sidekiq-yabeda",
        "Sidekiq, yabeda-sidekiq",
        frozenset({System.REDIS}),
        "queue",
        (Metric("sidekiq_jobs_waiting_count"),),
        consumed=(_count("sidekiq_jobs_success_total"),),
        produced=(_count("sidekiq_jobs_enqueued_total"),),
        dead_lettered=(_count("sidekiq_jobs_failed_total"),),
        oldest=Metric("sidekiq_queue_latency"),
        exporter=Exporter.CLIENTS,
        default_queue="default",
        sharing_setting="set YABEDA_SIDEKIQ_COLLECT_CLUSTER_METRICS to true in another scraped process, "
        "and to false in the workers",
    ),
    # Its counters cover all queues together, so they cannot show that one queue is consumed.
    Family(
        "sidekiq",
        "Sidekiq, sidekiq-prometheus-exporter",
        frozenset({System.REDIS}),
        "name",
        (Metric("sidekiq_queue_enqueued_jobs"),),
        oldest=Metric("sidekiq_queue_latency_seconds"),
        default_queue="default",
    ),
    *_iter_rabbitmq(),
    Family(
        "kafka",
        "Kafka, kafka_exporter",
        frozenset({System.KAFKA}),
        "topic",
        (Metric("kafka_consumergroup_lag"),),
        consumed=((Metric("kafka_consumergroup_current_offset", Shape.OFFSET),),),
        produced=((Metric("kafka_topic_partition_current_offset", Shape.OFFSET, {"consumergroup": ""}),),),
        consumers=Metric("kafka_consumergroup_members", renamed={"topic": ""}),
        related=("kafka_consumergroup_lag_sum", "kafka_consumergroup_current_offset_sum"),
        group_label="consumergroup",
        partition_label="partition",
    ),
    Family(
        "kafka-lag",
        "Kafka, kafka-lag-exporter",
        frozenset({System.KAFKA}),
        "topic",
        (Metric("kafka_consumergroup_group_lag"),),
        consumed=((Metric("kafka_consumergroup_group_offset", Shape.OFFSET),),),
        produced=((Metric("kafka_partition_latest_offset", Shape.OFFSET, {"group": ""}),),),
        related=("kafka_consumergroup_group_max_lag", "kafka_consumergroup_group_lag_seconds"),
        group_label="group",
        partition_label="partition",
    ),
    *_iter_sqs(),
    *_iter_nats(),
    Family(
        "redis-stream",
        "Redis streams",
        frozenset({System.REDIS}),
        "stream",
        (Metric("redis_stream_group_lag"), Metric("redis_stream_group_messages_pending")),
        consumed=((Metric("redis_stream_group_entries_read", Shape.OFFSET),),),
        produced=((Metric("redis_stream_entries_added_total", Shape.OFFSET, {"group": ""}),),),
        group_label="group",
        space_label="db",
        backlog_setting="name a stream in redis_exporter's --check-streams",
    ),
    Family(
        "redis-list",
        "Redis lists",
        frozenset({System.REDIS}),
        "key",
        (Metric("redis_key_size"),),
        space_label="db",
        liveness="redis_up",
        backlog_setting="name a list in redis_exporter's --check-keys",
    ),
)


def find_families(metric: str) -> list[Family]:
    """Return the families in which a metric measures a backlog or its consumption, rather than the broker."""
    families = []
    for family in FAMILIES:
        counts = (member for terms in (*family.consumed, *family.dead_lettered) for member in terms)
        names = {member.name for member in (*family.backlog, *counts, family.consumers, family.oldest) if member}
        if metric in names or metric in family.related:
            families.append(family)
    return families


@dataclass(frozen=True, slots=True)
class ClientMetric:
    """A counter whose labels show which pod consumes which queue."""

    name: str
    pod_label: str
    queue_label: str
    group_label: str = ""


CLIENT_METRICS = (
    ClientMetric("celery_task_succeeded_total", "hostname", "queue_name"),
    ClientMetric("sidekiq_jobs_success_total", "pod", "queue"),
    ClientMetric("kafka_consumer_fetch_manager_records_consumed_total", "pod", "topic"),
    ClientMetric(
        "messaging_client_consumed_messages_total", "pod", "messaging_destination_name", "messaging_consumer_group_name"
    ),
)
