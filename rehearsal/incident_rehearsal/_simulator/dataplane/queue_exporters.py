"""Queue exporters whose values change less often than they are scraped, or arrive late."""

import random
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from functools import partial
from statistics import fmean
from typing import NamedTuple, Protocol

from incident_rehearsal._simulator.prometheus.tsdb import Scraped
from incident_rehearsal._simulator.world import World

_MINUTE = 60
_STATISTICS: Mapping[str, Callable[[list[int]], float]] = {"average": fmean, "maximum": max, "sum": sum}


class QueueTotals(NamedTuple):
    """A queue's true state. The counts cover its lifetime."""

    backlog: int
    published: int
    consumed: int


_Read = Callable[[], QueueTotals | None]
"""Returns None while the broker is down."""


class QueueExporter(Protocol):
    """The settings of an exporter."""

    def install(self, world: World, target: Mapping[str, str], queue: str, read: _Read) -> None:
        """Start exporting a queue with the target's labels."""


@dataclass(frozen=True, slots=True)
class RabbitMQPlugin:
    """RabbitMQ's Prometheus plugin. Its counters are current, but a queue reports its backlog only now and then."""

    refresh_seconds: float
    """The setting collect_statistics_interval."""

    def install(self, world: World, target: Mapping[str, str], queue: str, read: _Read) -> None:
        """See ``QueueExporter``."""
        labels = {**target, "vhost": "/", "queue": queue}
        list_reported = _cache(world, self.refresh_seconds, lambda: filter(None, [read()]))

        def scrape() -> Iterator[Scraped]:
            if totals := read():
                yield from (("rabbitmq_queue_messages", labels, float(last.backlog)) for last in list_reported())
                yield "rabbitmq_queue_messages_acked_total", labels, float(totals.consumed)
                yield "rabbitmq_queue_exchange_messages_published_total", labels, float(totals.published)

        world.prometheus.exporters[f"queue/{queue}"] = scrape


@dataclass(frozen=True, slots=True)
class KafkaExporter:
    """kafka_exporter, which sees consumption only when an offset is committed. Each partition has its own consumer."""

    commit_seconds: float = 30
    partitions: int = 1
    refresh_seconds: float = 0
    """If set, scrapes return a cached result that is refreshed this often."""

    def install(self, world: World, target: Mapping[str, str], queue: str, read: _Read) -> None:
        """See ``QueueExporter``."""
        rng, committed = random.Random(f"commits/{world.seed}"), [0] * self.partitions

        def commit(partition: int) -> None:
            if totals := read():
                committed[partition] = totals.consumed // self.partitions
            world.clock.after(self.commit_seconds * rng.uniform(1, 1.02), lambda: commit(partition))

        def collect() -> Iterator[Scraped]:
            if (totals := read()) is None:
                return
            newest = totals.published // self.partitions
            for partition, offset in enumerate(committed):
                topic = {**target, "topic": queue, "partition": str(partition)}
                yield "kafka_topic_partition_current_offset", topic, float(newest)
                yield "kafka_consumergroup_current_offset", topic | {"consumergroup": queue}, float(offset)
                yield "kafka_consumergroup_lag", topic | {"consumergroup": queue}, float(newest - offset)

        for index in range(self.partitions):
            world.clock.after(rng.uniform(0, self.commit_seconds), partial(commit, index))
        world.prometheus.exporters[f"queue/{queue}"] = _cache(world, self.refresh_seconds, collect)


@dataclass(frozen=True, slots=True)
class CloudWatchExporter:
    """An exporter of SQS's metrics in CloudWatch, which samples a queue every minute. See the two defaults below."""

    queue_label: str
    period_seconds: int
    delay_seconds: int
    refresh_seconds: float
    """How often CloudWatch is queried, or 0 for every scrape."""
    keeps_timestamps: bool
    statistic: str = "average"

    def install(self, world: World, target: Mapping[str, str], queue: str, read: _Read) -> None:
        """See ``QueueExporter``."""
        minutes: dict[int, QueueTotals] = {}
        labels, stored = {**target, self.queue_label: queue}, set[float]()
        summarise = _STATISTICS[self.statistic]

        def record() -> None:
            now = world.clock.now().timestamp()
            if totals := read():
                minutes[round(now / _MINUTE) * _MINUTE] = totals
            world.clock.after(_MINUTE - now % _MINUTE, record)

        def collect() -> Iterator[tuple[int, list[Scraped]]]:
            end = int(world.clock.now().timestamp() - self.delay_seconds) // self.period_seconds * self.period_seconds
            start = end - self.period_seconds
            if {start, end} <= minutes.keys():
                backlogs = [minutes[at].backlog for at in range(end, start, -_MINUTE) if at in minutes]
                values = {
                    f"approximate_number_of_messages_visible_{self.statistic}": summarise(backlogs),
                    "number_of_messages_sent_sum": minutes[end].published - minutes[start].published,
                    "number_of_messages_deleted_sum": minutes[end].consumed - minutes[start].consumed,
                }
                yield start, [(f"aws_sqs_{name}", labels, float(value)) for name, value in values.items()]

        list_datapoints = _cache(world, self.refresh_seconds, collect)

        def scrape() -> Iterator[Scraped]:
            for start, samples in list_datapoints():
                if not self.keeps_timestamps:
                    yield from samples
                elif start not in stored:
                    stored.add(start)
                    world.prometheus.tsdb.append(f"backdated/{queue}", start, samples)

        record()
        world.prometheus.exporters[f"queue/{queue}"] = scrape


CLOUDWATCH_EXPORTER = CloudWatchExporter("queue_name", 60, 600, refresh_seconds=0, keeps_timestamps=True)
YACE = CloudWatchExporter("dimension_QueueName", 300, 0, refresh_seconds=300, keeps_timestamps=False)


def _cache[Item](world: World, seconds: float, collect: Callable[[], Iterable[Item]]) -> Callable[[], Iterable[Item]]:
    """Return a function that repeats the result of the last timed call. The calls begin at a random moment."""
    if not seconds:
        return collect
    items: list[Item] = []

    def refresh() -> None:
        items[:] = collect()
        world.clock.after(seconds, refresh)

    world.clock.after(random.Random(f"refresh/{world.seed}").uniform(0, seconds), refresh)
    return lambda: items
