"""The evidence of one incident, indexed for analysers: workloads, events, logs and objects related to the target."""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from functools import cached_property, wraps
from typing import Any, Concatenate, overload

from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.intake.foreign import is_signal
from incident_commander._facts.intake.target import get_alert_candidates
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import list_claims, selects
from incident_commander._facts.kube.pods import Container
from incident_commander._facts.logs.addresses import (
    CONNECTION_FAILURES,
    Address,
    LoggedConnectionError,
    is_ip,
    parse_hosts,
)
from incident_commander._facts.logs.transcript import RECENCY_RESOLVED, RECOVERED_AGE, STALE, IndexedLog
from incident_commander._facts.redaction.trim import event_time
from incident_commander._facts.snapshot.evidence import Evidence, Log, reference
from incident_commander._facts.workloads.calls import parse_service_host
from incident_commander._facts.workloads.pod_history import has_outlived_startup_crashes, has_recovered_since_exit
from incident_commander._facts.workloads.topology import Topology
from incident_commander.api import kinds
from incident_commander.api.evaluation import is_measured
from incident_commander.api.incident import Alert, Incident
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import TargetRef

FRESH = timedelta(hours=1)
"""Older events and terminations are history, not symptoms."""

RECOVERED = timedelta(minutes=10)
"""Twice the kubelet's maximum backoff: a container that has been ready this long is not crash-looping."""

_MAX_LINES_PER_PATTERN, _MAX_ERRORS_PER_LOG = 20, 400
"""Only the most recent lines are parsed for addresses."""


def group_by[T, K](items: Iterable[T], by: Callable[[T], K]) -> dict[K, list[T]]:
    """Group items by key, in order of first appearance."""
    groups: dict[K, list[T]] = {}
    for item in items:
        groups.setdefault(by(item), []).append(item)
    return groups


def filter_problem_alerts(alerts: Sequence[Alert]) -> Sequence[Alert]:
    """Return the alerts that report a measured problem, excluding meta-alerts and failed queries."""
    return [alert for alert in alerts if is_measured(alert) and not is_signal(alert)]


@overload
def cached_per_case[**P, T](
    lookup: Callable[Concatenate[Case, P], Iterator[T]],
) -> Callable[Concatenate[Case, P], list[T]]: ...
@overload
def cached_per_case[**P, T](lookup: Callable[Concatenate[Case, P], T]) -> Callable[Concatenate[Case, P], T]: ...
def cached_per_case(lookup: Callable[..., Any]) -> Callable[..., Any]:
    """Cache a lookup per case and arguments (workloads, objects or names). A generator's result becomes a list."""

    @wraps(lookup)
    def cached_lookup(case: Case, *args: Any) -> Any:
        def make() -> Any:
            result = lookup(case, *args)
            return list(result) if isinstance(result, Iterator) else result

        return case.memoize((lookup, *map(_make_cache_key, args)), make)

    return cached_lookup


def _make_cache_key(argument: Any) -> object:
    if isinstance(argument, Workload):
        return argument.ref
    return reference(argument) if isinstance(argument, dict) else argument


@dataclass(frozen=True)
class Case:
    """Cached lookups over the evidence. ``now`` is the time of the diagnosis."""

    evidence: Evidence
    incident: Incident | None
    now: datetime
    find_serving: Callable[[Case], frozenset[str]] = lambda _: frozenset()
    """Returns the workloads whose metrics show that they currently serve requests without errors."""
    indexed_logs: Mapping[int, IndexedLog] = field(default_factory=dict)
    """Indexes without the chronic errors, by ``id`` of the log. Empty if no error was excluded."""
    unfiltered: Case | None = None
    """The case from which those errors were excluded."""

    def close(self) -> None:
        """Release the evidence. Cached lookups form cycles, and an idle process never runs a full collection."""
        if self.unfiltered is not None:
            self.unfiltered.close()
        vars(self).clear()

    @property
    def source_alerts(self) -> Sequence[Alert]:
        """The Incident's alerts, or those of the evidence when there is no Incident."""
        return self.incident.spec.alerts if self.incident is not None else self.evidence.alerts

    @property
    def is_alert_triggered(self) -> bool:
        """Whether alerts triggered the diagnosis, rather than a user's request."""
        return self.incident is not None and bool(self.incident.spec.alerts)

    @cached_property
    def alerts(self) -> Sequence[Alert]:
        """The alerts that report a measured problem, excluding meta-alerts and failed queries."""
        return filter_problem_alerts(self.source_alerts)

    def predates_fix(self, alert: Alert) -> bool:
        """Return True if the alert began before the fix under verification, so it may only lag behind the recovery."""
        return self.evidence.since is not None and alert.starts_at < self.evidence.since

    def memoize[T](self, key: object, make: Callable[[], T]) -> T:
        """Return the result of ``make``, cached by key. For lookups defined in other modules."""
        if key not in self._cache:
            self._cache[key] = make()
        result: T = self._cache[key]
        return result

    @cached_property
    def _cache(self) -> dict[object, Any]:
        return {}

    @cached_property
    def alerted_at(self) -> datetime | None:
        """The start of the first recent alert."""
        return min((a.starts_at for a in self.alerts if self.now - a.starts_at < FRESH), default=None)

    @cached_property
    def symptom_at(self) -> datetime | None:
        """When the earliest alert began."""
        return min((a.starts_at for a in self.alerts), default=None)

    @cached_property
    def target(self) -> Object | None:
        """The target's object, or None."""
        return self.object_of(self.evidence.target)

    @cached_property
    def topology(self) -> Topology:
        """Ownership and selector relationships between the objects."""
        return Topology(self.evidence.objects)

    @cached_property
    def workloads(self) -> tuple[Workload, ...]:
        """Every top-level controller and bare pod, the target's first. Includes workloads without pods."""
        tops: dict[str, Object] = {}
        for kind in (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.CRON_JOB, kinds.JOB, kinds.POD):
            for obj in self.evidence.list_objects(kind):
                top = self.topology.top(obj)
                tops.setdefault(reference(top), top)
        for replica_set in self.evidence.list_objects(kinds.REPLICA_SET):
            if kinds.find_kind(*_get_type(top := self.topology.top(replica_set))) not in kinds.ALL:
                tops.setdefault(reference(top), top)
        if not self.evidence.was_collected(kinds.DEPLOYMENT):
            # If Deployments were not collected, their active ReplicaSets represent them.
            active = (r for r in self.evidence.list_objects(kinds.REPLICA_SET) if fields.integer(r, "spec", "replicas"))
            tops |= {reference(top): top for top in map(self.topology.top, active)}
        workloads = [self._build_workload(top) for top in tops.values()]
        return tuple(sorted(workloads, key=lambda w: w.ref not in self.target_refs))

    def _build_workload(self, top: Object) -> Workload:
        """Build a workload from only the objects that it owns, which keeps evaluating all workloads linear."""
        owned = {
            kind.resource: self.topology.list_owned(top, kind)
            for kind in (kinds.POD, kinds.REPLICA_SET, kinds.CONTROLLER_REVISION, kinds.JOB)
            if self.evidence.was_collected(kind)
        }
        kind = kinds.find_kind(*_get_type(top)) or kinds.custom_kind(*_get_type(top))
        if kind is not None and all(top is not o for o in owned.get(kind.resource, ())):
            owned.setdefault(kind.resource, []).append(top)
        members = tuple(owned.get(kinds.POD.resource, ()))
        owner, logs = self.topology.find_custom_owner(top), tuple(log for pod in members for log in self.logs(pod))
        return Workload(top, members, owned, self.evidence, self.now, self.symptom_at, owner, logs)

    @cached_property
    def _by_pod(self) -> dict[str, Workload]:
        return {reference(p): w for w in self.workloads for p in w.pods}

    def workload_of(self, obj: Object) -> Workload | None:
        """Return the workload that a pod or an owned controller belongs to."""
        if fields.text(obj, "kind") == "Pod":
            return self._by_pod.get(reference(obj))
        return self.by_ref.get(reference(self.topology.top(obj)))

    @cached_property
    def by_ref(self) -> dict[str, Workload]:
        """The workloads by their references."""
        return {w.ref: w for w in self.workloads}

    @cached_property
    def target_refs(self) -> frozenset[str]:
        """References of the target, its owners and its pods. For a Service, its backend workloads replace the pods."""
        if self.target is None:
            return frozenset({str(self.evidence.target)}) if self.evidence.target is not None else frozenset()
        refs = {reference(o) for o in self.topology.chain(self.target)}
        kind = fields.text(self.target, "kind")
        if kind == "Service":
            refs |= {reference(self.topology.top(p)) for p in self.target_pods}
        elif kind not in ("Node", "PersistentVolumeClaim"):
            refs |= {reference(p) for p in self.target_pods}
        return frozenset(refs)

    def is_in_scope(self, ref: str, namespace: str | None) -> bool:
        """Return True if the object belongs to the target or, without a target, to the diagnosed namespace."""
        if self.target_refs:
            return ref in self.target_refs
        return self.evidence.namespace in (None, namespace)

    def is_target(self, obj: Object) -> bool:
        """Return True if the object is the target itself, or the Service that its alert is about."""
        return self.target is not None and reference(obj) in (reference(self.target), *self.alerted_services)

    @cached_property
    def alerted_services(self) -> frozenset[str]:
        """The Services that the Incident's alerts are about. The gateway made their workload the target."""
        alerts = self.incident.spec.alerts if self.incident is not None and self.target is not None else ()
        named = (ref for alert in alerts for ref in get_alert_candidates(alert).refs[:1])
        return frozenset(str(ref) for ref in named if ref.kind == "Service")

    @cached_property
    def target_pods(self) -> tuple[Object, ...]:
        """The pods that belong to the target."""
        return tuple(self.topology.pods_of(self.target)) if self.target is not None else ()

    @cached_property
    def near_refs(self) -> frozenset[str]:
        """References of the target's pods and of their workloads, Services, PVCs, HPAs and nodes.

        Empty if the target is a node, because its pods may fail for unrelated reasons.
        """
        refs: set[str] = set()
        if self.target is not None and fields.text(self.target, "kind") == "Node":
            return frozenset(refs)
        for pod in self.target_pods:
            namespace, labels = fields.namespace(pod), fields.strings(pod, "metadata", "labels")
            if (workload := self.workload_of(pod)) is not None:
                refs.add(workload.ref)
            if node := fields.text(pod, "spec", "nodeName"):
                refs.add(f"Node/{node}")
            selecting = (s for s in self.services(namespace) if selects(fields.strings(s, "spec", "selector"), labels))
            refs |= {reference(obj) for obj in (pod, *selecting)}
            refs |= {f"PersistentVolumeClaim/{namespace}/{claim}" for claim in list_claims(pod)}
        for hpa in self.evidence.list_objects(kinds.HORIZONTAL_POD_AUTOSCALER):
            scaled = self.topology.scale_target(hpa)
            if scaled is not None and reference(scaled) in self.target_refs:
                refs.add(reference(hpa))
        return frozenset(refs)

    @cached_property
    def _events(self) -> dict[str, list[Object]]:
        by_object = group_by(self.evidence.list_objects(kinds.EVENT), _get_involved_ref)
        return {ref: sorted(events, key=event_time, reverse=True) for ref, events in by_object.items()}

    def events(self, obj: Object | str, *reasons: str) -> list[Object]:
        """Return recent events about an object or reference, newest first, optionally filtered by reason."""
        return [
            e
            for e in self._events.get(obj if isinstance(obj, str) else reference(obj), ())
            if (not reasons or fields.text(e, "reason") in reasons) and self.is_fresh(e)
        ]

    def events_of(self, kind: str, namespace: str, *reasons: str) -> list[Object]:
        """Return recent events with these reasons for a kind and namespace, even if the object was not collected."""
        return [
            e
            for ref, events in self._events.items()
            if ref.startswith(f"{kind}/{namespace}/")
            for e in events
            if fields.text(e, "reason") in reasons and self.is_fresh(e)
        ]

    def fresh(self, at: datetime | None) -> bool:
        """Return True if the time is recent enough for a symptom. An unknown time is treated as recent."""
        return at is None or self.now - at <= FRESH

    def is_fresh(self, event: Object) -> bool:
        """Return True if the event is recent enough to be a symptom.

        If a paste has no recent event, the old ones still explain a pod that is Pending.
        """
        return self.fresh(fields.parse_moment(event_time(event))) or (
            self.evidence.pasted and _get_involved_ref(event) in self._long_pending_refs
        )

    @cached_property
    def _long_pending_refs(self) -> set[str]:
        if any(self.fresh(fields.parse_moment(event_time(events[0]))) for events in self._events.values()):
            return set()
        return {reference(pod) for pod in self.evidence.list_objects(kinds.POD) if pods.phase(pod) == "Pending"}

    def recovered(self, container: Container) -> bool:
        """Return True if the container is ready and has run for longer than any restart backoff."""
        started = fields.moment(container.status, "state", "running", "startedAt")
        return container.ready and started is not None and self.now - started >= RECOVERED

    def is_oom_looping(self, container: Container) -> bool:
        """Return True if the container restarted repeatedly and has not clearly outlived its last, OOM-killed run."""
        state = fields.mapping(container.status, "lastState", "terminated")
        started, killed = fields.moment(state, "startedAt"), fields.moment(state, "finishedAt")
        if not (
            container.running and container.restarts > 1 and state.get("reason") == "OOMKilled" and started and killed
        ):
            return False
        return (self.now - killed) / 2 < killed - started < timedelta(days=1)

    def logs(self, pod: Object, container: str | None = None) -> Iterator[Log]:
        """Return a pod's logs. The previous container's log comes first because it shows why it exited."""
        key = fields.namespace(pod), fields.name(pod)
        matching = [log for log in self._logs.get(key, ()) if container is None or log.container == container]
        return iter(sorted(matching, key=lambda log: not log.previous))

    def listen_to(self, workload: Workload) -> Iterator[IndexedLog]:
        """Yield the parsed log of each container in the workload's active pods."""
        return (self.listen(log) for pod in workload.active_pods for log in self.logs(pod))

    def listen(self, log: Log) -> IndexedLog:
        """Return the parsed form of a log, cached."""
        return self.indexed_logs.get(id(log)) or self.memoize(
            ("listened", id(log)), lambda: IndexedLog(log, self._get_stale_cutoff(log), self._get_recovery_cutoff(log))
        )

    def _get_stale_cutoff(self, log: Log) -> datetime | None:
        """Return the time before which a healthy pod's log lines are outdated. None for an unhealthy or unknown pod."""
        pod = self.find(kinds.POD, log.namespace, log.pod)
        if (
            pod is None
            or self.is_unhealthy(pod)
            or (self.evidence.pasted and pods.phase(pod) not in ("Running", "Succeeded"))
        ):
            return None
        return self.now - STALE

    def _get_recovery_cutoff(self, log: Log) -> datetime | None:
        """Return the time before which a healthy pod's errors belong to an earlier, resolved outage.

        Applies only if metrics show error-free requests since then. It is never later than the start of the symptom.
        """
        pod = self.find(kinds.POD, log.namespace, log.pod)
        workload = self.workload_of(pod) if pod is not None and not self.is_unhealthy(pod) else None
        if workload is None or workload.ref not in self.memoize("answering", lambda: self.find_serving(self)):
            return None
        return min(self.now - RECOVERED_AGE, self.symptom_at or self.now)

    @cached_property
    def _logs(self) -> dict[tuple[str, str], list[Log]]:
        return group_by(self.evidence.logs, lambda log: (log.namespace, log.pod))

    def object_of(self, ref: TargetRef | None) -> Object | None:
        """Return the referenced object, or None if it was not collected."""
        kind = kinds.find_kind(ref.api_version, ref.kind) if ref is not None else None
        return self.find(kind, ref.namespace or "", ref.name) if ref is not None and kind is not None else None

    def find(self, kind: Kind, namespace: str, name: str) -> Object | None:
        """Return an object by name, or None if it was not collected."""
        return self.topology.find(kind, namespace, name)

    @cached_property
    def connection_errors(self) -> dict[str, tuple[LoggedConnectionError, ...]]:
        """The connection errors that each workload logged, by workload reference."""
        return {
            w.ref: tuple(
                complaint
                for pod in w.active_pods
                for log in self.logs(pod)
                if not (log.previous and has_recovered_since_exit(pod, log.container, w.active_pods))
                for complaint in self._find_connection_errors(log, healthy=not self.is_unhealthy(pod))
            )
            for w in self.workloads
        }

    def _find_connection_errors(self, log: Log, *, healthy: bool) -> Iterator[LoggedConnectionError]:
        """Yield a log's latest connection errors, oldest first, with one entry per host that a line names.

        For a ``healthy`` pod, errors that have stopped are skipped.
        """
        parsed = self.listen(log)
        patterns = parsed.prefilter(CONNECTION_FAILURES)
        indices: list[int] = []
        for group in reversed(list(parsed.iter_containing(patterns.texts))):
            if len(indices) >= _MAX_ERRORS_PER_LOG or (healthy and parsed.recency(group.last) < RECENCY_RESOLVED):
                break
            if patterns.match(group.line) is not None and _find_hosts(parsed, group.last):
                indices += group.indexes[-_MAX_LINES_PER_PATTERN:]
        for index in sorted(indices):
            line, recency = log.lines[index], parsed.recency(index)
            yield from (LoggedConnectionError(address, log, line, recency) for address in _find_hosts(parsed, index))

    @cached_property
    def connection_errors_by_service(self) -> dict[str, list[tuple[Workload, LoggedConnectionError]]]:
        """The latest connection error of each client workload, by Service reference."""
        by_service: dict[str, dict[str, tuple[Workload, LoggedConnectionError]]] = {}
        for workload in self.workloads:
            for complaint in self.connection_errors[workload.ref]:
                service = self.service_at(complaint.address, workload.namespace)
                if service is not None and not self.is_behind(workload, service):
                    by_service.setdefault(reference(service), {})[workload.ref] = (workload, complaint)
        return {service: list(by_client.values()) for service, by_client in by_service.items()}

    def is_behind(self, workload: Workload, service: Object) -> bool:
        """Return True if the Service selects pods of the workload."""
        return any(self.workload_of(pod) is workload for pod in self.topology.pods_of(service))

    def services(self, namespace: str) -> Sequence[Object]:
        """Return the Services of a namespace."""
        return self._services.get(namespace, ())

    @cached_property
    def _services(self) -> dict[str, list[Object]]:
        return group_by(self.evidence.list_objects(kinds.SERVICE), fields.namespace)

    def service_at(self, address: Address, namespace: str) -> Object | None:
        """Resolve a host name, cluster IP or pod IP to a Service, as seen from a namespace."""
        if is_ip(address.host):
            return self._services_by_ip.get(address.host)
        for host in (address.host, address.host.partition(".")[2]):  # SERVICE or POD.SERVICE
            if (service := self.find(kinds.SERVICE, *parse_service_host(host, namespace))) is not None:
                return service
        return None

    @cached_property
    def _services_by_ip(self) -> dict[str, Object]:
        by_ip: dict[str, Object] = {}
        for service in self.evidence.list_objects(kinds.SERVICE):
            for pod in self.topology.pods_of(service):
                # All hostNetwork pods on a node share its IP.
                if (ip := fields.text(pod, "status", "podIP")) and not fields.value(pod, "spec", "hostNetwork"):
                    by_ip.setdefault(ip, service)
        for service in self.evidence.list_objects(kinds.SERVICE):
            if ip := fields.text(service, "spec", "clusterIP"):
                by_ip[ip] = service
        return by_ip

    @cached_property
    def unhealthy_pods(self) -> tuple[tuple[Workload, Object], ...]:
        """Active pods that are unhealthy or crashed recently, with their workloads."""
        return tuple((w, p) for w in self.workloads for p in w.active_pods if self.is_unhealthy(p))

    def list_unhealthy_pods(self, workload: Workload) -> list[Object]:
        """Return the workload's active pods that are unhealthy."""
        return [p for p in workload.active_pods if self.is_unhealthy(p)]

    def is_unhealthy(self, pod: Object) -> bool:
        """Return True if the pod is unhealthy, or one of its containers crashed recently."""
        return self.memoize(("unhealthy", reference(pod)), lambda: self._is_unhealthy(pod))

    def _is_unhealthy(self, pod: Object) -> bool:
        if pods.is_overprovisioning_placeholder(pod):
            return False
        if pods.find_container_problems(pod) or pods.phase(pod) in ("Pending", "Failed"):
            return True
        restarted = [container for container in pods.containers(pod) if container.restarts]
        if any(map(self.is_oom_looping, restarted)):
            return True
        if restarted and all(has_outlived_startup_crashes(pod, c, self.now) for c in restarted):
            return False
        if any(c.restarts >= _MIN_CRASH_LOOP_RESTARTS and not self.recovered(c) for c in restarted):
            return True  # a graceful shutdown after a failed probe exits with code 0
        return any(crashed_at is None or self.fresh(crashed_at) for crashed_at in _iter_crash_times(pod))


_MIN_CRASH_LOOP_RESTARTS = 3


def _get_type(obj: Object) -> tuple[str, str]:
    return fields.text(obj, "apiVersion"), fields.text(obj, "kind")


def _get_involved_ref(event: Object) -> str:
    """Return the reference of the event's involved object."""
    kind, namespace, name = (fields.text(event, "involvedObject", part) for part in ("kind", "namespace", "name"))
    known_kind = kinds.find_kind_by_name(kind)
    return "/".join(filter(None, (kind, namespace if known_kind is None or known_kind.namespaced else "", name)))


def _find_hosts(parsed: IndexedLog, index: int) -> Sequence[Address]:
    """Return the hosts in a log line. An exception without any uses the host names in the message above it.

    IP addresses in that message are ignored because they often belong to the client.
    """
    addresses = parse_hosts(parsed.log.lines[index])
    return addresses or [address for address in parse_hosts(parsed.heading(index)) if not is_ip(address.host)]


def _iter_crash_times(pod: Object) -> Iterator[datetime | None]:
    for container in pods.containers(pod):
        terminated = fields.mapping(container.status, "lastState", "terminated")
        is_abridged = container.status.get("state") == {}  # a pasted description that shows only the last state
        if terminated and (container.restarts or is_abridged) and fields.integer(terminated, "exitCode") != 0:
            yield fields.moment(terminated, "finishedAt")


def find_claim(pod: Object, volume: str) -> str:
    """Return the name of the PVC behind a pod's volume, or an empty string."""
    matching = (v for v in fields.items(pod, "spec", "volumes") if fields.text(v, "name") == volume)
    return fields.text(next(matching, None), "persistentVolumeClaim", "claimName")


def probe_kills(case: Case, pod: Object, container: str) -> list[Object]:
    """Return recent events in which the kubelet killed a container for failing its liveness or startup probe.

    Empty if the container has since exited by itself, before its probes could have failed.
    """
    if exited_before_probes(pod, container):
        return []
    prefixes = (f"Container {container} failed liveness probe", f"Container {container} failed startup probe")
    legacy_marker = f"://{container}:Container failed "  # the format of kubelet 1.15 and older, with Docker
    events = ((event, fields.text(event, "message")) for event in case.events(pod, "Killing"))
    return [event for event, message in events if message.startswith(prefixes) or legacy_marker in message]


def exited_before_probes(pod: Object, name: str) -> bool:
    """Return True if the container last exited before its liveness or startup probe could have failed."""
    container = pods.container(pod, name)
    _, terminated = (container.termination() if container is not None else None) or ("", {})
    since, until = fields.moment(terminated, "startedAt"), fields.moment(terminated, "finishedAt")
    if container is None or since is None or until is None:
        return False
    probes = (fields.mapping(container.spec, probe) for probe in ("livenessProbe", "startupProbe"))
    return until - since < min(map(_get_min_time_to_kill, filter(None, probes)), default=timedelta(0))


def _get_min_time_to_kill(probe: Object) -> timedelta:
    """Return the earliest time after container start at which the probe can trigger a kill."""
    retries = max(0, (fields.integer(probe, "failureThreshold") or 3) - 1)
    retry_seconds = retries * (fields.integer(probe, "periodSeconds") or 10)
    return timedelta(seconds=(fields.integer(probe, "initialDelaySeconds") or 0) + retry_seconds)
