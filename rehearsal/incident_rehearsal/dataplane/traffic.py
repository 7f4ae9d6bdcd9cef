"""HTTP traffic as request rates: load flows to upstream Services, and errors flow back to their callers."""

from __future__ import annotations

import random
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from statistics import fmean

from incident_rehearsal.dataplane.databases import Databases
from incident_rehearsal.dataplane.network import Network, Process
from incident_rehearsal.objects import dig, kube_time
from incident_rehearsal.prometheus.tsdb import Scraped
from incident_rehearsal.world import World

_INTERVAL_SECONDS = 15.0
_LOG_SAMPLE_RATIO = 0.02
_LOAD_JITTER_RATIO = 0.04
_MAX_UTILISATION = 0.98
"""Bounds the queueing delay: a saturated server sheds load instead of queueing it forever."""


@dataclass(slots=True)
class _Counters:
    succeeded: float = 0.0
    failed: float = 0.0
    seconds: float = 0.0


class Traffic:
    """Adds requests and database sessions to a world, with their CPU usage, logs and metrics."""

    def __init__(self, world: World) -> None:
        self._clock = world.clock
        self._rng = random.Random(f"traffic/{world.seed}")
        self._network = Network(world)
        self._databases = Databases(self._network)
        self._counters: dict[Process, _Counters] = {}
        self._rates: dict[Process, defaultdict[Process, float]] = {}
        """Requests per second in the current interval, by server and client."""
        self._success_ratios: dict[Process, float] = {}
        world.prometheus.exporters |= {"http": self._scrape, "postgres": self._databases.scrape}
        world.clock.every(_INTERVAL_SECONDS, self._advance)

    def _advance(self) -> None:
        """Simulate one interval: route requests, apply CPU load, allocate database sessions and record results."""
        processes = self._network.refresh()
        self._counters = {process: self._counters[process] for process in processes if process in self._counters}
        self._rates = {process: defaultdict(float) for process in processes}
        for client in processes:
            for service, rate in client.container.behaviour.requests_per_second.items():
                self._send((client,), service, rate * (1 + self._rng.uniform(-1, 1) * _LOAD_JITTER_RATIO))
        for server, rates in self._rates.items():
            server.container.set_load(sum(rates.values()) * server.container.behaviour.cpu_seconds_per_request)
        refused = self._databases.advance(processes, _INTERVAL_SECONDS, kube_time(self._clock.now()))
        self._success_ratios = dict.fromkeys(refused, 0.0)
        for server in processes:
            if self._rates[server]:
                self._serve(server)

    def _send(self, callers: tuple[Process, ...], service: str, rate: float) -> None:
        """Spread requests over a Service's endpoints and on to their upstreams, without following cycles."""
        servers = [server for server in self._network.find_endpoints(callers[-1], service) if server not in callers]
        for server in servers:
            self._rates[server][callers[-1]] += rate / len(servers)
            for upstream in server.container.behaviour.upstreams:
                self._send((*callers, server), upstream, rate / len(servers))

    def _compute_success_ratio(self, server: Process) -> float:
        """Return the fraction of requests that succeed, and log failing upstreams once per interval."""
        if server in self._success_ratios:
            return self._success_ratios[server]
        container = server.container
        self._success_ratios[server] = 0.0 if container.is_disk_full else 1 / max(1.0, _get_utilisation(server))
        for upstream in container.behaviour.upstreams:
            ratios = [self._compute_success_ratio(end) for end in self._network.find_endpoints(server, upstream)]
            ratio = fmean(ratios or [0.0])
            if ratio < 1:
                error = "503 Service Unavailable" if ratios else "connection refused"
                container.write_log(f"{kube_time(self._clock.now())} ERROR GET http://{upstream}/api failed: {error}")
            self._success_ratios[server] *= ratio
        return self._success_ratios[server]

    def _serve(self, server: Process) -> None:
        """Add one interval to a server's request counters and sampled access log. Latency grows with CPU load."""
        rates, success_ratio = self._rates[server], self._compute_success_ratio(server)
        requests = sum(rates.values()) * _INTERVAL_SECONDS
        latency = server.container.behaviour.answer_seconds / (1 - min(_get_utilisation(server), _MAX_UTILISATION))
        counters = self._counters.setdefault(server, _Counters())
        counters.succeeded += requests * success_ratio
        counters.failed += requests * (1 - success_ratio)
        counters.seconds += requests * latency
        timestamp = f"{self._clock.now():%d/%b/%Y:%H:%M:%S %z}"
        for client in self._rng.choices(list(rates), list(rates.values()), k=round(requests * _LOG_SAMPLE_RATIO)):
            address, status = dig(client.pod, "status", "podIP"), 200 if self._rng.random() < success_ratio else 503
            server.container.write_log(f'{address} - - [{timestamp}] "GET /api HTTP/1.1" {status} 612')

    def _scrape(self) -> Iterator[Scraped]:
        for server, counters in self._counters.items():
            labels = server.metric_labels
            yield "http_requests_total", labels | {"code": "200"}, counters.succeeded
            yield "http_requests_total", labels | {"code": "503"}, counters.failed
            yield "http_request_duration_seconds_count", labels, counters.succeeded + counters.failed
            yield "http_request_duration_seconds_sum", labels, counters.seconds


def _get_utilisation(server: Process) -> float:
    """Return CPU demand divided by the limit, or 0 without a limit."""
    limit = server.container.limit("cpu")
    return server.container.cpu_demand / limit if limit else 0.0
