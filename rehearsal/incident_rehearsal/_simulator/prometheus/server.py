"""The simulated Prometheus server and its ``ports.Metrics`` client."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from datetime import datetime
from functools import lru_cache

from incident_commander import errors
from incident_commander._core.ports import Query, Series
from incident_commander._core.ports.metrics import Rule as LoadedRule
from incident_commander._facts.promql.syntax import Node, PromQLError, parse
from incident_rehearsal._simulator.clock import VirtualClock
from incident_rehearsal._simulator.faults import Call, Faults
from incident_rehearsal._simulator.kubelet.kubelet import Kubelet
from incident_rehearsal._simulator.prometheus import stock
from incident_rehearsal._simulator.prometheus.alertmanager import Alertmanager
from incident_rehearsal._simulator.prometheus.beginning import drop_empty_alternatives, get_earliest_time
from incident_rehearsal._simulator.prometheus.evaluator import Evaluator, Vector
from incident_rehearsal._simulator.prometheus.exporters import (
    KubeStateMetrics,
    add_target_labels,
    export_applications,
    export_cadvisor,
)
from incident_rehearsal._simulator.prometheus.labels import Labels
from incident_rehearsal._simulator.prometheus.rules import RecordingRule, Rule, RuleState
from incident_rehearsal._simulator.prometheus.tsdb import Scraped, Tsdb
from incident_rehearsal._simulator.store import Store

_TIMEOUT_SECONDS = 10.0
"""The client's query timeout."""
_MAX_CACHED_STEPS = 20_000
_parse_cached = lru_cache(maxsize=1024)(parse)


class Prometheus:
    """Scrapes and evaluates every ``interval_seconds`` of virtual time, once started."""

    def __init__(
        self,
        clock: VirtualClock,
        store: Store,
        kubelet: Kubelet,
        alertmanager: Alertmanager,
        *,
        interval_seconds: float = 15.0,
        target_labels: bool = False,
    ) -> None:
        self._clock = clock
        self.exporters: dict[str, Callable[[], Iterable[Scraped]]] = {
            "kubelet": lambda: export_cadvisor(kubelet),
            "kube-state-metrics": KubeStateMetrics(store).scrape,
            "applications": lambda: export_applications(kubelet),
        }
        self._targets = {"kubelet": {"metrics_path": "/metrics/cadvisor"}}
        """The labels that a job's ``up`` shares with its other series."""
        if target_labels:
            self._targets["kubelet"] |= stock.KUBELET_TARGET
            self._targets["kube-state-metrics"] = stock.STATE_METRICS_TARGET
            self.exporters["kube-state-metrics"] = KubeStateMetrics(store, stock.STATE_METRICS_TARGET).scrape
            self.exporters["kubelet"] = lambda: add_target_labels(
                (sample for sample in export_cadvisor(kubelet) if not sample[0].startswith(stock.DROPPED_PREFIX)),
                stock.KUBELET_TARGET,
            )
        self._alertmanager = alertmanager
        self._interval = interval_seconds
        self._rules: list[RuleState] = []
        self._recording_rules: list[RecordingRule] = []
        self.tsdb = Tsdb()
        self._evaluator = Evaluator(self.tsdb)
        self._pruned: dict[str, tuple[int, Node, float]] = {}
        self._past_steps: dict[tuple[str, float, int], Vector] = {}
        self.down_jobs: set[str] = set()
        """Jobs whose scrapes currently fail."""

    def start(self, rules: Sequence[Rule]) -> None:
        """Load the rules and start scraping."""
        self._rules = [RuleState.of(rule) for rule in rules]
        self._clock.after(self._interval, self._tick)

    def add_rules(self, rules: Iterable[Rule | RecordingRule]) -> None:
        """Load more rules. Recording rules are evaluated in order, before all alerting rules."""
        for rule in rules:
            if isinstance(rule, RecordingRule):
                self._recording_rules.append(rule)
            else:
                self._rules.append(RuleState.of(rule))

    def list_rules(self) -> list[Rule | RecordingRule]:
        """Return the loaded rules."""
        return [*self._recording_rules, *(state.rule for state in self._rules)]

    def _tick(self) -> None:
        self._scrape()
        self._record()
        self._evaluate()
        self._clock.after(self._interval, self._tick)

    def _scrape(self) -> None:
        moment = self._clock.now().timestamp()
        for job, source in self.exporters.items():
            up = job not in self.down_jobs
            self.tsdb.append(f"up/{job}", moment, [("up", {"job": job, **self._targets.get(job, {})}, float(up))])
            self.tsdb.append(job, moment, source() if up else ())

    def _record(self) -> None:
        now = self._clock.now()
        for index, rule in enumerate(self._recording_rules):
            samples = [(rule.record, s.labels.unnamed, s.value) for s in self.evaluate(rule.expression, now)]
            self.tsdb.append(f"rules/{index}", now.timestamp(), samples)

    def _evaluate(self) -> None:
        """Evaluate the alerting rules, store the ALERTS series, and send firing and resolved alerts to Alertmanager."""
        now = self._clock.now()
        alerts, samples = [], []
        for state in self._rules:
            alerts += state.evaluate(self._evaluator, now)
            for alert in state.active.values():
                firing = alert.fired_at is not None
                labels = {**alert.labels, "alertstate": "firing" if firing else "pending"}
                samples.append(("ALERTS", labels, 1.0))
                if firing:
                    alerts.append(alert)
        self.tsdb.append("rules", now.timestamp(), samples)
        self._alertmanager.receive(alerts)

    def evaluate(self, promql: str, at: datetime) -> Vector:
        """Evaluate an instant query. Raises ``PromQLError``."""
        return self._evaluator.vector(_parse_cached(promql), at.timestamp())

    def evaluate_range(self, promql: str, start: datetime, end: datetime, step_seconds: int) -> list[Series]:
        """Evaluate a range query. Raises ``PromQLError``."""
        generation, tree, empty_until = self._pruned.get(promql, (-1, _parse_cached(promql), 0.0))
        if generation != self.tsdb.generation:
            self.evaluate(promql, start)  # Reports errors in the parts that are skipped below.
            tree = drop_empty_alternatives(_parse_cached(promql), self.tsdb)
            empty_until = self.get_earliest_time(promql)
            self._pruned[promql] = self.tsdb.generation, tree, empty_until
        series: dict[Labels, list[tuple[float, float]]] = {}
        moment, last = start.timestamp(), end.timestamp()
        while moment <= last:
            for sample in self._evaluate_step(promql, tree, moment) if moment >= empty_until else ():
                series.setdefault(sample.labels.pairs, []).append((moment, sample.value))
            moment += step_seconds
        return [Series(dict(key), points) for key, points in series.items()]

    def _evaluate_step(self, promql: str, tree: Node, at: float) -> Vector:
        """Evaluate one step of a range query. Aligned steps recur, so they are cached once they are final."""
        if not at.is_integer() or at >= self.tsdb.last_scrape_at:
            return self._evaluator.vector(tree, at)
        if (key := (promql, at, self.tsdb.backfills)) not in self._past_steps:
            if len(self._past_steps) >= _MAX_CACHED_STEPS:
                self._past_steps.clear()
            self._past_steps[key] = self._evaluator.vector(tree, at)
        return self._past_steps[key]

    def get_earliest_time(self, promql: str) -> float:
        """Return a time before which the expression has no results. Raises ``PromQLError``."""
        return get_earliest_time(_parse_cached(promql), self.tsdb)


class RehearsedMetrics:
    """A ``ports.Metrics`` client for one user, subject to injected latency and faults."""

    def __init__(self, prometheus: Prometheus, clock: VirtualClock, faults: Faults, user: str) -> None:
        self._prometheus = prometheus
        self._clock = clock
        self._faults = faults
        self._user = user

    async def query(self, query: Query, at: datetime) -> list[Series]:
        """See ``ports.Metrics``."""
        await self._simulate_request(query)
        with _translate_errors(query):
            samples = self._prometheus.evaluate(query.promql, at)
        return [Series(dict(sample.labels), [(at.timestamp(), sample.value)]) for sample in samples]

    async def query_range(self, query: Query, start: datetime, end: datetime, step_seconds: int) -> list[Series]:
        """See ``ports.Metrics``."""
        await self._simulate_request(query)
        with _translate_errors(query):
            return self._prometheus.evaluate_range(query.promql, start, end, step_seconds)

    async def list_rules(self) -> list[LoadedRule]:
        """See ``ports.metrics.RuleSource``. The real client caches the rules, so this is not a request."""
        return [
            LoadedRule(rule.alert, rule.expression, is_alert=True)
            if isinstance(rule, Rule)
            else LoadedRule(rule.record, rule.expression, is_alert=False)
            for rule in self._prometheus.list_rules()
        ]

    async def _simulate_request(self, query: Query) -> None:
        latency = self._faults.metrics_latency_seconds
        await self._clock.sleep(min(latency, _TIMEOUT_SECONDS))
        if latency >= _TIMEOUT_SECONDS:
            raise errors.MetricsUnavailable(f"query {query.name}: no response within {_TIMEOUT_SECONDS:.0f} s")
        response_error = self._faults.trigger(Call(self._user, "query", "prometheus", None, query.name))
        if response_error is not None:
            raise response_error


@contextmanager
def _translate_errors(query: Query) -> Iterator[None]:
    try:
        yield
    except PromQLError as error:
        raise errors.MetricsUnavailable(f"query {query.name}: bad_data: {error}") from error
