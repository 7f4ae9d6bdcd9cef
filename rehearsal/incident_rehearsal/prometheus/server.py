"""The Prometheus of the rehearsal: scrapes, rules, and ``ports.Metrics``."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from datetime import datetime

from incident_commander import errors
from incident_commander.ports import Query, Series
from incident_rehearsal.clock import VirtualClock
from incident_rehearsal.faults import Call, Faults
from incident_rehearsal.kubelet.kubelet import Kubelet
from incident_rehearsal.prometheus.alertmanager import Alertmanager
from incident_rehearsal.prometheus.beginning import beginning
from incident_rehearsal.prometheus.evaluator import Evaluator, Vector
from incident_rehearsal.prometheus.exporters import KubeStateMetrics, applications, cadvisor
from incident_rehearsal.prometheus.labels import Labels
from incident_rehearsal.prometheus.rules import Rule, RuleState
from incident_rehearsal.prometheus.syntax import Node, PromQLError, parse
from incident_rehearsal.prometheus.tsdb import Scraped, Tsdb
from incident_rehearsal.store import Store

_TIMEOUT_SECONDS = 10.0
"""After which a client gives up on a slow answer."""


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
    ) -> None:
        self._clock = clock
        self.exporters: dict[str, Callable[[], Iterable[Scraped]]] = {
            "kubelet": lambda: cadvisor(kubelet),
            "kube-state-metrics": KubeStateMetrics(store).scrape,
            "applications": lambda: applications(kubelet),
        }
        self._alertmanager = alertmanager
        self._interval = interval_seconds
        self._rules: list[RuleState] = []
        self._trees: dict[str, Node] = {}
        self.tsdb = Tsdb()
        self._evaluator = Evaluator(self.tsdb)
        self.down_jobs: set[str] = set()
        """Scrape jobs that fail now."""

    def start(self, rules: Sequence[Rule]) -> None:
        """Load the rules and begin."""
        self._rules = [RuleState.of(rule) for rule in rules]
        self._clock.after(self._interval, self._tick)

    def _tick(self) -> None:
        self._scrape()
        self._evaluate()
        self._clock.after(self._interval, self._tick)

    def _scrape(self) -> None:
        moment = self._clock.now().timestamp()
        for job, source in self.exporters.items():
            up = job not in self.down_jobs
            self.tsdb.append(f"up/{job}", moment, [("up", {"job": job, "instance": f"{job}:8080"}, float(up))])
            self.tsdb.append(job, moment, source() if up else ())

    def _evaluate(self) -> None:
        now = self._clock.now()
        tell, samples = [], []
        for state in self._rules:
            tell += state.evaluate(self._evaluator, now)
            for alert in state.active.values():
                firing = alert.fired_at is not None
                labels = {**alert.labels, "alertstate": "firing" if firing else "pending"}
                samples.append(("ALERTS", labels, 1.0))
                if firing:
                    tell.append(alert)
        self.tsdb.append("rules", now.timestamp(), samples)
        self._alertmanager.receive(tell)

    def evaluate(self, promql: str, at: datetime) -> Vector:
        """The instant vector of an expression. Raises ``PromQLError``."""
        return self._evaluator.vector(self._tree(promql), at.timestamp())

    def beginning(self, promql: str) -> float:
        """Before this moment the expression has no answer. Raises ``PromQLError``."""
        return beginning(self._tree(promql), self.tsdb)

    def _tree(self, promql: str) -> Node:
        tree = self._trees.get(promql)
        if tree is None:
            tree = self._trees[promql] = parse(promql)
        return tree


class RehearsedMetrics:
    """``ports.Metrics`` over that Prometheus, as one identity uses it; may be slow or down."""

    def __init__(self, prometheus: Prometheus, clock: VirtualClock, faults: Faults, user: str) -> None:
        self._prometheus = prometheus
        self._clock = clock
        self._faults = faults
        self._user = user

    async def query(self, query: Query, at: datetime) -> list[Series]:
        """See ``ports.Metrics``."""
        await self._ask(query)
        return [Series(dict(s.labels), [(at.timestamp(), s.value)]) for s in self._evaluate(query, at)]

    async def query_range(self, query: Query, start: datetime, end: datetime, step_seconds: int) -> list[Series]:
        """See ``ports.Metrics``."""
        await self._ask(query)
        series: dict[Labels, list[tuple[float, float]]] = {}
        moment, last = start.timestamp(), end.timestamp()
        silent_until: float | None = None
        while moment <= last:
            if silent_until is None or moment >= silent_until:
                at = datetime.fromtimestamp(moment, start.tzinfo)
                for sample in self._evaluate(query, at):
                    series.setdefault(sample.labels.pairs, []).append((moment, sample.value))
            if silent_until is None:  # only now: what is wrong with a query is said when it is first evaluated
                silent_until = self._prometheus.beginning(query.promql)
            moment += step_seconds
        return [Series(dict(key), points) for key, points in series.items()]

    async def _ask(self, query: Query) -> None:
        latency = self._faults.metrics_latency_seconds
        await self._clock.sleep(min(latency, _TIMEOUT_SECONDS))
        if latency >= _TIMEOUT_SECONDS:
            raise errors.MetricsUnavailable(f"query {query.name}: no answer within {_TIMEOUT_SECONDS:.0f} s")
        later = self._faults.strike(Call(self._user, "query", "prometheus", None, query.name))
        if later is not None:
            raise later

    def _evaluate(self, query: Query, at: datetime) -> Vector:
        try:
            return self._prometheus.evaluate(query.promql, at)
        except PromQLError as error:
            raise errors.MetricsUnavailable(f"query {query.name}: bad_data: {error}") from error
