"""A message queue, by default with the per-object series of RabbitMQ's Prometheus plugin."""

import random
from collections.abc import Iterator

from incident_rehearsal._simulator.dataplane.network import Network, Process
from incident_rehearsal._simulator.dataplane.queue_exporters import QueueExporter, QueueTotals
from incident_rehearsal._simulator.prometheus.tsdb import Scraped
from incident_rehearsal._simulator.world import World

_INTERVAL_SECONDS = 5.0
_MAX_IN_PROGRESS = 4


class BrokerQueue:
    """One queue. It works while a container named ``broker`` is ready in ``namespace``, which also exports its series.

    A consumer stops while one of its upstreams has no endpoint, and is slowed by their delay.
    """

    def __init__(
        self,
        world: World,
        namespace: str,
        broker: str,
        name: str,
        published_per_second: float,
        exporter: QueueExporter | None = None,
    ) -> None:
        self.published_per_second = published_per_second
        self.backlog = 0
        self.hung: set[str] = set()
        """The pods that have silently lost their channel."""
        self.is_frozen = False
        """Whether the broker moves no message, although it is ready and still scraped."""
        self._broker, self._name = (namespace, broker), name
        self._network, self._rng = Network(world), random.Random(f"queue/{world.seed}/{name}")
        self._published = self._consumed = 0
        self._server: Process | None = None
        self._acked: dict[Process, int] = {}
        self._channels: dict[Process, int] = {}
        if exporter:
            exporter.install(world, {"namespace": namespace, "job": broker}, name, self._read_totals)
        else:
            world.prometheus.exporters[f"queue/{name}"] = self._scrape
        world.clock.every(_INTERVAL_SECONDS, self._advance)

    def measure_capacity(self) -> float:
        """Return the messages per second that the connected consumers can process."""
        working = (consumer for consumer in self._acked if not consumer.container.behaviour.discards_messages)
        return 0.0 if self.is_frozen else sum(map(self._get_rate, working))

    def _advance(self) -> None:
        ready = [process for process in self._network.refresh() if process.container.ready]
        self._server = next(
            (p for p in ready if (p.metric_labels["namespace"], p.container.name) == self._broker), None
        )
        connected = (p for p in ready if self._server and p.metric_labels["pod"] not in self.hung)
        consumers = [process for process in connected if self._name in process.container.behaviour.messages_per_second]
        self._acked = {consumer: self._acked.get(consumer, 0) for consumer in consumers}
        if self._server is None or self.is_frozen:
            return
        expected = self.published_per_second * _INTERVAL_SECONDS
        published = max(0, round(self._rng.gauss(expected, expected**0.5)))
        self._published += published
        self.backlog += published
        in_progress = self._rng.randint(0, _MAX_IN_PROGRESS) if published else 0
        for consumer in consumers:
            self._channels.setdefault(consumer, len(self._channels))
            taken = min(max(0, self.backlog - in_progress), round(self._get_rate(consumer) * _INTERVAL_SECONDS))
            self.backlog -= taken
            if not consumer.container.behaviour.discards_messages:
                self._acked[consumer] += taken
                self._consumed += taken

    def _read_totals(self) -> QueueTotals | None:
        return QueueTotals(self.backlog, self._published, self._consumed) if self._server else None

    def _get_rate(self, consumer: Process) -> float:
        behaviour = consumer.container.behaviour
        rate = behaviour.messages_per_second[self._name]
        backends = [self._network.find_endpoints(consumer, upstream) for upstream in behaviour.upstreams]
        if not (rate and all(backends)):
            return 0.0
        return 1 / (1 / rate + sum(servers[0].container.behaviour.delay_seconds for servers in backends))

    def _scrape(self) -> Iterator[Scraped]:
        """Yield the series of RabbitMQ 3, whose counters vanish with their channel."""
        if self._server is None:
            return
        exporter = self._server.metric_labels | {"job": self._broker[1]}
        queue = exporter | {"vhost": "/", "queue": self._name}
        yield "rabbitmq_queue_messages", queue, float(self.backlog)
        yield "rabbitmq_queue_consumers", queue, float(len(self._acked))
        publisher = exporter | {"queue_vhost": "/", "queue": self._name, "channel": "publisher"}
        yield "rabbitmq_queue_messages_published_total", publisher, float(self._published)
        for consumer, acked in self._acked.items():
            channel = {"channel": f"<0.{self._channels.get(consumer)}.0>"}
            yield "rabbitmq_channel_messages_acked_total", queue | channel, float(acked)
