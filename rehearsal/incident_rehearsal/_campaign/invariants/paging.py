"""The paging invariant: a page is open exactly while the problem is ongoing and needs a human."""

from collections.abc import Callable, Iterator, Mapping
from datetime import datetime, timedelta

from incident_commander._adapters.destinations.content import Stage, classify_notice
from incident_commander._core.ports import Notice
from incident_commander.api import kinds
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.paging import Problem
from incident_rehearsal._campaign.model import Violation
from incident_rehearsal._simulator.faults import Call, Faults
from incident_rehearsal._simulator.objects import dig, find_condition, is_ready, name_of, uid_of
from incident_rehearsal._simulator.scenarios import scenario
from incident_rehearsal._simulator.system import COORDINATOR, RehearsedSystem

_MAX_ALERT_DELAY = timedelta(minutes=1)


class Pager:
    """A destination that keeps one page per deduplication key, as PagerDuty does."""

    def __init__(self) -> None:
        self.notices: list[Notice] = []
        self.keys: list[str] = []
        self.open: dict[str, Stage] = {}
        self.pages_opened = 0
        self.resolved_early: list[Notice] = []
        self.is_healthy: Callable[[], bool] = lambda: True
        self.on_resolve: Callable[[Notice], None] = lambda notice: None
        self.on_open: Callable[[Notice], None] = lambda notice: None
        self.on_notice: Callable[[Notice], None] = lambda notice: None
        self.faults = Faults()

    @property
    def events(self) -> list[str]:
        """The event of each received message."""
        return [str(notice.event) for notice in self.notices]

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        """Record a notification and open, acknowledge or resolve its Incident's page. Raises injected faults."""
        response_error = self.faults.trigger(Call("notifier", "create", "pages"))
        self.notices.append(notice)
        self.keys.append(key)
        self.on_notice(notice)
        stage = classify_notice(notice)[1]
        if stage is Stage.CALL:
            if notice.uid not in self.open:
                self.pages_opened += 1
                self.on_open(notice)
            self.open[notice.uid] = stage
        elif stage is Stage.TAKEN and notice.uid in self.open:
            self.open[notice.uid] = stage
        elif stage is Stage.OVER and notice.uid in self.open:
            del self.open[notice.uid]
            self.on_resolve(notice)
            if not self.is_healthy():
                self.resolved_early.append(notice)
        if response_error is not None:
            raise response_error
        return notice.uid


def list_pagers(system: RehearsedSystem) -> list[Pager]:
    """Return the system's destinations that keep pages."""
    return [destination for destination in system.destinations.values() if isinstance(destination, Pager)]


def check_resolved_page(system: RehearsedSystem, notice: Notice) -> Iterator[Violation]:
    """Forbid resolving a page while its alert fires for an unready target, unless another Incident covers the alert."""
    own: set[str] = set()
    covered: set[str] = set()
    for incident in system.incidents():
        if incident.metadata.uid == notice.uid:
            own.update(alert.fingerprint for alert in incident.spec.alerts)
        elif not _has_recovered(incident):
            covered.update(alert.fingerprint for alert in incident.spec.alerts)
    for alert in system.world.alertmanager.active():
        age = system.world.clock.now() - datetime.fromisoformat(alert["startsAt"])
        if alert["fingerprint"] in own - covered and age > _MAX_ALERT_DELAY and _is_failing(system, alert["labels"]):
            yield Violation("paging", f"the page for {notice.target} was resolved during the outage")


def check_recovery(system: RehearsedSystem, incident: Incident) -> Iterator[Violation]:
    """Require that no alert has fired throughout a recorded recovery, which would suppress its page."""
    recovered_at = (incident.status.problem or Problem()).recovered_at
    if recovered_at is None:
        return
    own = {alert.fingerprint for alert in incident.spec.alerts}
    skew = abs(system.clocks[COORDINATOR].offset)
    for alert in system.world.alertmanager.active():
        age = recovered_at - skew - datetime.fromisoformat(alert["startsAt"])
        if alert["fingerprint"] in own and age > _MAX_ALERT_DELAY and _is_failing(system, alert["labels"]):
            yield Violation("paging", f"{incident.key} is recorded as recovered during the outage")


def check_pages(system: RehearsedSystem, settled_at: datetime | None = None) -> Iterator[Violation]:
    """Require an open page for each Incident that needs on-call, and none for one that has recovered.

    This assumes the default routing. Incidents that changed after ``settled_at`` are skipped, because their
    notifications may still be in flight.
    """
    for pager in list_pagers(system):
        for notice in pager.resolved_early:
            if notice.outcome != Outcome.INCONCLUSIVE:
                yield Violation("paging", f"the page for {notice.target} was resolved during the outage")
        for incident in system.incidents():
            status, is_open = incident.status, incident.metadata.uid in pager.open
            problem = status.problem or Problem()
            changes = filter(None, (status.finished_at, problem.recovered_at, problem.resumed_at))
            if settled_at is not None and any(at > settled_at for at in changes):
                continue
            is_unfixed = status.phase is Phase.ESCALATED or status.outcome in (Outcome.RECOMMENDED, Outcome.REJECTED)
            if status.phase is Phase.AWAITING_MERGE:
                is_unfixed = settled_at is None or status.timeline[-1].at <= settled_at
            is_unfixed = is_unfixed and not _is_silenced(system, incident)
            if _has_recovered(incident):
                if is_open:
                    yield Violation("paging", f"{incident.key} has recovered, but its page is open")
            elif is_unfixed and not is_open and incident.spec.claim is None and not incident.spec.predicted:
                yield Violation("paging", f"{incident.key} needs a human, but has no open page")


def measure_stale_pages(system: RehearsedSystem) -> Iterator[tuple[str, timedelta]]:
    """Yield each finished Incident whose page is open although its Deployment is healthy, and for how long."""
    world, open_pages = system.world, {uid for pager in list_pagers(system) for uid in pager.open}
    for stored in world.api.store.scan(kinds.INCIDENT):
        if uid_of(stored) not in open_pages or dig(stored, "spec", "targetRef", "kind") != "Deployment":
            continue
        alerts, target = stored["spec"].get("alerts", ()), stored["spec"]["targetRef"]
        times = [dig(stored, "status", "finishedAt"), *(alert.get("endsAt") for alert in alerts)]
        stage = scenario.Stage(world, kinds.DEPLOYMENT, target["namespace"], target["name"], None, "")
        is_alerting = any(alert["labels"].get("namespace") == stage.namespace for alert in world.alertmanager.active())
        if alerts and all(times) and not is_alerting and stage.healthy() and (pods := stage.pods()):
            times += [dig(find_condition(pod, "Ready"), "lastTransitionTime") for pod in pods]
            yield f"{stage.namespace}/{name_of(stored)}", world.clock.now() - max(map(datetime.fromisoformat, times))


def _is_silenced(system: RehearsedSystem, incident: Incident) -> bool:
    """Return True if every alert of the Incident was silenced before its page was due."""
    finished, alerts = incident.status.finished_at, incident.spec.alerts
    due = finished + _MAX_ALERT_DELAY if finished else None
    return bool(alerts) and all(system.world.alertmanager.is_silenced(alert.labels, due) for alert in alerts)


def _has_recovered(incident: Incident) -> bool:
    status = incident.status
    recovered = status.problem is not None and status.problem.recovered_at is not None
    return recovered or status.phase is Phase.RESOLVED or status.outcome is Outcome.SELF_HEALED


def _is_failing(system: RehearsedSystem, labels: Mapping[str, str]) -> bool:
    """Return True if the alert's pod or Deployment is unready. An alert outlasts the failure by its query's range."""
    store, namespace = system.world.api.store, labels.get("namespace")
    if pod := store.get(kinds.POD, namespace, labels.get("pod", "")):
        return not is_ready(pod) and "deletionTimestamp" not in pod["metadata"]
    deployment = store.get(kinds.DEPLOYMENT, namespace, labels.get("deployment", ""))
    return (dig(deployment, "status", "readyReplicas") or 0) < (dig(deployment, "spec", "replicas") or 0)
