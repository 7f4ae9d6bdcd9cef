"""HTTP traffic as request rates: load flows to upstream Services, and errors flow back to their callers."""

import random
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from statistics import fmean

from incident_rehearsal._simulator.dataplane.databases import Databases
from incident_rehearsal._simulator.dataplane.monitoring import RequestCounters, RequestMonitoring
from incident_rehearsal._simulator.dataplane.network import Network, Process
from incident_rehearsal._simulator.objects import dig, kube_time
from incident_rehearsal._simulator.prometheus.tsdb import Scraped
from incident_rehearsal._simulator.world import World

_INTERVAL_SECONDS = 15.0
_LOG_SAMPLE_RATIO = 0.02
_LOAD_JITTER_RATIO = 0.04
_MAX_UTILISATION = 0.98
"""Bounds the queueing delay: a saturated server sheds load instead of queueing it forever."""


@dataclass(frozen=True, slots=True)
class _Flow:
    """The requests of one client to one endpoint of a Service, or to none."""

    client: Process
    per_second: float
    success_ratio: float = 0.0
    latency_seconds: float = 0.0
    has_endpoint: bool = True


class Traffic:
    """Adds requests and database sessions to a world, with their CPU usage, logs and metrics.

    ``monitoring`` replaces the conventional ``http_*`` metrics, and adds its rules to Prometheus.
    """

    def __init__(self, world: World, monitoring: RequestMonitoring | None = None) -> None:
        self._monitoring = monitoring
        world.prometheus.add_rules(monitoring.build_rules() if monitoring else ())
        self._clock = world.clock
        self._rng = random.Random(f"traffic/{world.seed}")
        self._network = Network(world)
        self._databases = Databases(self._network)
        self._counters: dict[Process, RequestCounters] = {}
        self._proxied: defaultdict[tuple[str, str], RequestCounters] = defaultdict(RequestCounters)
        """By namespace and Service. Unlike the servers' counters, these include requests that found no endpoint."""
        self._services: dict[Process, str] = {}
        self._delays: dict[Process, float] = {}
        self._rates: dict[Process, defaultdict[Process, float]] = {}
        """Requests per second in the current interval, by server and client."""
        self._success_ratios: dict[Process, float] = {}
        self.flows: defaultdict[str, list[_Flow]] = defaultdict(list)
        """The true results of the last interval, by the Service's ``namespace/name``, without noise."""
        world.prometheus.exporters |= {"http": self._scrape, "postgres": self._databases.scrape}
        world.clock.every(_INTERVAL_SECONDS, self._advance)

    def _advance(self) -> None:
        """Simulate one interval: route requests, apply CPU load, allocate database sessions and record results."""
        processes = self._network.refresh()
        self._counters = {process: self._counters[process] for process in processes if process in self._counters}
        self._rates = {process: defaultdict(float) for process in processes}
        self._services = {process: self._services[process] for process in self._counters}
        self._delays = {}
        self.flows.clear()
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
        service, _, domain = service.partition(".")
        if not servers:
            client = callers[-1]
            namespace = domain.partition(".")[0] or client.metric_labels["namespace"]
            self.flows[f"{namespace}/{service}"].append(_Flow(client, rate, has_endpoint=False))
            counters = self._proxied[namespace, service]
            counters.add(client.container.behaviour.request_path, rate * _INTERVAL_SECONDS, 0.0, 0.0)
        for server in servers:
            self._services[server] = service
            self._rates[server][callers[-1]] += rate / len(servers)
            for upstream in server.container.behaviour.upstreams:
                self._send((*callers, server), upstream, rate / len(servers))

    def _compute_success_ratio(self, server: Process) -> float:
        """Return the fraction of requests that succeed, and log failing upstreams once per interval."""
        if server in self._success_ratios:
            return self._success_ratios[server]
        container = server.container
        self._success_ratios[server] = 0.0 if container.is_disk_full else 1 / max(1.0, _get_utilisation(server))
        self._success_ratios[server] *= 1 - container.behaviour.error_ratio
        for upstream in container.behaviour.upstreams:
            ends = self._network.find_endpoints(server, upstream)
            ratios = [self._compute_success_ratio(end) for end in ends]
            ratio = fmean(ratios or [0.0])
            if ratio < 1:
                error = "503 Service Unavailable" if ratios else self._network.describe_failure(server, upstream)
                line = f"{kube_time(self._clock.now())} ERROR GET http://{upstream}/api failed: {error}"
                container.write_log(line, lasts_seconds=_INTERVAL_SECONDS)
            usable = fmean([not end.container.behaviour.breaks_callers for end in ends] or [1.0])
            self._success_ratios[server] *= ratio * usable
        return self._success_ratios[server]

    def _compute_delay(self, server: Process) -> float:
        """Return the seconds that a server and its upstreams add to each request."""
        if server not in self._delays:
            self._delays[server] = server.container.behaviour.delay_seconds
            for upstream in server.container.behaviour.upstreams:
                delays = [self._compute_delay(end) for end in self._network.find_endpoints(server, upstream)]
                self._delays[server] += fmean(delays or [0.0])
        return self._delays[server]

    def _serve(self, server: Process) -> None:
        """Add one interval to a server's request counters and sampled access log. Latency grows with CPU load."""
        rates, behaviour = self._rates[server], server.container.behaviour
        latency = behaviour.answer_seconds / (1 - min(_get_utilisation(server), _MAX_UTILISATION))
        latency += self._compute_delay(server)
        paths = {client: client.container.behaviour.request_path for client in rates}
        ratios = {
            p: 0.0 if p in behaviour.failing_paths else self._compute_success_ratio(server) for p in paths.values()
        }
        service = server.metric_labels["namespace"], self._services[server]
        self.flows["/".join(service)] += [_Flow(c, rates[c], ratios[path], latency) for c, path in paths.items()]
        if noise := server.container.noise:
            ratios = {path: ratio * (1 - noise.error_ratio) for path, ratio in ratios.items()}
        proxied = self._proxied[service]
        for counters in (self._counters.setdefault(server, RequestCounters()), proxied):
            for client, path in paths.items():
                counters.add(path, rates[client] * _INTERVAL_SECONDS, ratios[path], latency)
        timestamp = f"{self._clock.now():%d/%b/%Y:%H:%M:%S %z}"
        lines = round(sum(rates.values()) * _INTERVAL_SECONDS * _LOG_SAMPLE_RATIO)
        for client in self._rng.choices(list(rates), list(rates.values()), k=lines):
            address, path = dig(client.pod, "status", "podIP"), paths[client]
            status = 200 if self._rng.random() < ratios[path] else 503
            server.container.write_log(f'{address} - - [{timestamp}] "GET {path} HTTP/1.1" {status} 612')

    def _scrape(self) -> Iterator[Scraped]:
        if self._monitoring and self._monitoring.is_proxy:
            for (namespace, service), counters in self._proxied.items():
                yield from self._monitoring.export({"namespace": namespace, "service": service}, counters)
            return
        for server, counters in self._counters.items():
            labels = server.metric_labels
            if self._monitoring:
                yield from self._monitoring.export(labels | {"service": self._services[server]}, counters)
                continue
            for code in ("200", "503"):
                total = sum(count for (_, status), count in counters.requests.items() if status == code)
                yield "http_requests_total", labels | {"code": code}, total
            yield "http_request_duration_seconds_count", labels, counters.buckets["+Inf"]
            yield "http_request_duration_seconds_sum", labels, counters.seconds


def _get_utilisation(server: Process) -> float:
    """Return CPU demand divided by the limit, or 0 without a limit."""
    limit = server.container.limit("cpu")
    return server.container.cpu_demand / limit if limit else 0.0
