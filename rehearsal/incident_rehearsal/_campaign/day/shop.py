"""The cluster of a day-long trial: an API under a daily traffic cycle, a queue consumer and a batch worker."""

import math
import random
from collections.abc import Callable
from dataclasses import replace
from datetime import timedelta

from incident_commander.api import kinds
from incident_commander.api.names import LABEL_MANAGED
from incident_rehearsal._campaign.model import ServiceSpec, Trial
from incident_rehearsal._campaign.site import TICK_SECONDS, Site
from incident_rehearsal._campaign.workload import Effect, Symptom, Workload
from incident_rehearsal._simulator.behaviour import Context
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.objects import kube_time
from incident_rehearsal._simulator.prometheus.rules import Rule
from incident_rehearsal._simulator.prometheus.stock import SCRAPE_SECONDS

DAY_SECONDS = 86_400.0
API = ServiceSpec("shop", "api", replicas=3, traits=("tolerant",), calls=("postgres",))
MAILER = ServiceSpec("shop", "mailer", traits=("worker",))
REPORTS = ServiceSpec("shop", "reports", replicas=1, traits=("worker", "hpa", "tolerant"), calls=("postgres",))
DATABASE = ServiceSpec("shop", "postgres", replicas=1, traits=("pinned",))
CLIENTS = ServiceSpec("shop", "edge", replicas=1, traits=("worker", "pinned"))
STABLE_NODE = "node-1"
"""Runs the pinned pods, and never fails."""
_PEAK_REQUESTS_PER_SECOND, _CPU_SECONDS_PER_REQUEST = 20.0, 0.025
"""At the peak, three pods use 83 % of their CPU limit."""
_AUTOSCALED_LOAD_FACTOR, _TARGET_UTILISATION = 1.5, 150
_WARM_UP_SECONDS = 120.0
_MESSAGES_PER_SECOND, _MESSAGES_PER_POD_SECOND, _MAX_BACKLOG = 8.0, 6.0, 500
_BACKLOG_ALERT, _BACKLOG_METRIC = "MailBacklog", "mail_queue_messages"
_EVENT_TTL = timedelta(hours=1)
SCALING_RUNBOOK = kinds.RUNBOOK.body(
    metadata={"name": "add-mailers"},
    spec={
        "match": {
            "alerts": [_BACKLOG_ALERT],
            "promql": [
                {"name": "backlog", "query": f"max({_BACKLOG_METRIC})", "operator": ">", "threshold": str(_MAX_BACKLOG)}
            ],
        },
        "steps": [{"name": "scale", "action": "ScaleWorkload", "parameters": {"addReplicas": "2"}}],
    },
)


class Shop:
    """A site whose load varies. Events multiply the factors while they last."""

    def __init__(self, trial: Trial, *, noise: bool) -> None:
        rng = random.Random(f"shop/{trial.seed}")
        self.site = site = Site(
            trial.seed,
            trial.services,
            (),
            ("HighErrorRate",),
            declarations=trial.declarations,
            noise=noise,
            scrape_seconds=SCRAPE_SECONDS,
        )
        self.world = world = site.world
        self.factors = {"requests": 1.0, "messages": 1.0, "throughput": 1.0}
        self.start_seconds = rng.choice((10.0, 30.0, 60.0))
        self._peak_at = rng.uniform(0, DAY_SECONDS)
        self._load: dict[str, float] = {}
        self._backlog = 0.0
        for number in range(4, rng.randint(4, 6) + 1):
            world.add_node(f"node-{number}", cpu="512", memory="4096Gi", labels={LABEL_MANAGED: "true"})
        monitoring = replace(RequestMonitoring.generate(rng), window=rng.choice(("2m", "5m", "30m")), for_seconds=60.0)
        site.start_traffic(monitoring.with_known_names())
        if api := site.workloads.get(API.key):
            self._set_up_api(api)
        if mailer := site.workloads.get(MAILER.key):
            self._set_up_queue(mailer)
        world.clock.every(_EVENT_TTL.total_seconds() / 6, self._expire_events)

    def add_symptom(
        self, key: str, symptom: Symptom, seconds: float = math.inf, applies: Callable[[Context], bool] = lambda _: True
    ) -> None:
        """Give a service's processes a symptom for some time, unless the trial lacks the service."""
        if workload := self.site.workloads.get(key):
            workload.effects.append(effect := Effect(symptom, applies))
            if seconds < math.inf:
                self.world.clock.after(seconds, lambda: workload.effects.remove(effect))

    def multiply(self, name: str, factor: float, seconds: float) -> None:
        """Multiply one of ``factors`` for some time."""
        self.factors[name] *= factor
        self.world.clock.after(seconds, lambda: self.factors.update({name: self.factors[name] / factor}))

    def _set_up_api(self, api: Workload) -> None:
        behaviour = {
            "cpu_seconds_per_request": _CPU_SECONDS_PER_REQUEST,
            "ready_after": self.start_seconds,
            "answer_seconds": 0.005,
        }
        self.add_symptom(API.key, behaviour)
        self.add_symptom(CLIENTS.key, {"requests_per_second": self._load})
        if (autoscaler := kinds.HORIZONTAL_POD_AUTOSCALER.kind) in api.parts:
            cpu = {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": _TARGET_UTILISATION}}
            api.patch({"spec": {"metrics": [{"type": "Resource", "resource": cpu}]}}, "helm", autoscaler)
            self.factors["requests"] = _AUTOSCALED_LOAD_FACTOR
        self.world.clock.every(TICK_SECONDS, self._update_load)

    def _update_load(self) -> None:
        """Follow a daily cycle, whose trough has half the requests of its peak."""
        if (now := self.world.clock.elapsed()) > _WARM_UP_SECONDS:
            cycle = 0.75 + 0.25 * math.cos(math.tau * (now - self._peak_at) / DAY_SECONDS)
            self._load[API.name] = _PEAK_REQUESTS_PER_SECOND * cycle * self.factors["requests"]

    def _set_up_queue(self, mailer: Workload) -> None:
        prometheus, labels = self.world.prometheus, {"namespace": MAILER.namespace, "deployment": MAILER.name}
        prometheus.exporters["broker"] = lambda: [(_BACKLOG_METRIC, labels, self._backlog)]
        prometheus.add_rules([Rule(_BACKLOG_ALERT, f"{_BACKLOG_METRIC} > {_MAX_BACKLOG}", severity="critical")])
        self.world.clock.every(TICK_SECONDS, lambda: self._advance_queue(mailer))

    def _advance_queue(self, mailer: Workload) -> None:
        """Add and consume messages. Behind a backlog, the excess counts as failed and the rest as slow."""
        arrivals = _MESSAGES_PER_SECOND * self.factors["messages"]
        capacity = _MESSAGES_PER_POD_SECOND * self.factors["throughput"] * mailer.count_serving()
        self._backlog = max(0.0, self._backlog + (arrivals - capacity) * TICK_SECONDS)
        excess = round(max(0.0, 1 - capacity / arrivals), 2)
        mailer.queue_losses = (excess, 1 - excess) if self._backlog > _MAX_BACKLOG else None

    def _expire_events(self) -> None:
        store, oldest = self.world.api.store, kube_time(self.world.clock.now() - _EVENT_TTL)
        for event in store.scan(kinds.EVENT):
            if (event.get("lastTimestamp") or event["metadata"]["creationTimestamp"]) < oldest:
                store.remove(kinds.EVENT, event)
