"""Events that happen to a service while the operator handles its first fault."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from datetime import timedelta

from incident_commander._fixes.guards.stops import BREAKER_CONFIG_MAP
from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_rehearsal._campaign.manifests import FIRST_TAG
from incident_rehearsal._campaign.migrations import MigrateInJob
from incident_rehearsal._campaign.model import SecondEvent
from incident_rehearsal._campaign.site import Site
from incident_rehearsal._campaign.steps import Behave, Delete, Edit, Release, Step
from incident_rehearsal._campaign.workload import Workload, crash, fail_probes
from incident_rehearsal._simulator.objects import dig, kube_time, name_of
from incident_rehearsal._simulator.store import WatchEvent

Change = Callable[[Site, Workload], None]
_PANIC = crash("panic: runtime error: index out of range [3] with length 3")
_UNREACHABLE = crash("FATAL: dial tcp 198.51.100.12:5432: connect: connection refused")
_LOCKED = crash("FATAL: the job table is locked by another session")
_FAILURES = frozenset({"error_ratio", "delay_seconds", "exit", "accepts_probes"})


@dataclass(frozen=True, slots=True)
class EventKind:
    """The changes that make up an event."""

    changes: tuple[Step | Change, ...]
    is_fault: bool = False
    """Whether the event makes pods fail for a new reason, which an earlier diagnosis cannot have named."""
    recovery_seconds: float = 0.0
    """For a temporary fault, the time until its last restart backoff has ended."""
    needs_requests: bool = False
    """Whether the event shows only in requests, so that the service needs a client and request alerts."""
    is_passive: bool = False
    """Whether the event leaves the service as it is."""

    def apply(self, site: Site, workload: Workload) -> None:
        """Apply the event to a service. A Job cannot be changed once it exists."""
        if workload.spec.kind == "Job" and not self.is_passive:
            return
        for change in self.changes:
            if isinstance(change, Step):
                change.apply(site, {"": workload})
            else:
                change(site, workload)


def await_phase(site: Site, event: SecondEvent, begin: Callable[[], None]) -> None:
    """Call ``begin`` once, when an Incident about the service reaches the event's phase or a later one."""
    phases, pending = list(Phase), [begin]
    awaited = phases[phases.index(Phase(event.phase)) :]

    def watch(change: WatchEvent) -> None:
        is_reached = pending and change.kind is kinds.INCIDENT and dig(change.object, "status", "phase") in awaited
        if is_reached and site.workloads[event.service].is_target_of(change.object):
            pending.pop()()

    site.world.api.store.watch(watch)


def _roll_back(site: Site, workload: Workload) -> None:
    workload.restore_template(workload.original, "kubectl")


def _scale(difference: int) -> Change:
    def scale(site: Site, workload: Workload) -> None:
        if "replicas" in workload.read()["spec"]:
            workload.patch({"spec": {"replicas": max(1, workload.read()["spec"]["replicas"] + difference)}}, "kubectl")

    return scale


def _exhaust_capacity(site: Site, workload: Workload) -> None:
    """Leave capacity for the replicas that the trial started with, and for no further pod."""
    api = site.world.api
    pods = [dig(pod, "spec", "nodeName") for pod in api.store.scan(kinds.POD)]
    spare = max(0, sum(other.spec.replicas for other in site.workloads.values()) - sum(map(bool, pods)))
    for node in list(api.store.scan(kinds.NODE)):
        allocatable = node["status"]["allocatable"] | {"pods": str(pods.count(name_of(node)) + spare)}
        api.change_status(kinds.NODE, node, node["status"] | {"allocatable": allocatable})
        spare = 0


def _release_others(site: Site, workload: Workload) -> None:
    for other in site.workloads.values():
        if other is not workload and other.spec.kind != "Job":
            Release("2.13.9").apply(site, {"": other})


def _claim(site: Site, workload: Workload) -> None:
    claim = {"by": "on-call@example.com", "at": kube_time(site.world.clock.now())}
    for incident in workload.list_incidents():
        site.world.edit(
            kinds.INCIDENT, workload.spec.namespace, name_of(incident), spec=incident["spec"] | {"claim": claim}
        )


def _snooze(site: Site, workload: Workload) -> None:
    snooze = {"by": "on-call@example.com", "until": kube_time(site.world.clock.now() + timedelta(minutes=2))}
    for incident in workload.list_incidents():
        site.world.edit(
            kinds.INCIDENT, workload.spec.namespace, name_of(incident), spec=incident["spec"] | {"snooze": snooze}
        )


def _recover(site: Site, workload: Workload) -> None:
    """End the injected failures, as if their cause had been outside the cluster."""
    workload.effects = [effect for effect in workload.effects if _FAILURES.isdisjoint(effect.symptom)]


def _silence(site: Site, workload: Workload) -> None:
    """Silence the service's firing alerts by name."""
    names = sorted({alert["labels"]["alertname"] for alert in workload.list_firing_alerts()})
    for name in names:
        site.world.alertmanager.add_silence({"alertname": name, "namespace": workload.spec.namespace})


def _stop_fixes(site: Site, workload: Workload) -> None:
    stop = {"state": "Tripped", "reason": "maintenance", "trippedBy": "on-call@example.com"}
    site.world.set_config(
        OPERATOR_NAMESPACE, BREAKER_CONFIG_MAP, stop | {"trippedAt": kube_time(site.world.clock.now())}
    )


_FAILING_START = Behave(_LOCKED, scope="starting", seconds=60)
EVENTS: Mapping[str, EventKind] = {
    "crashing-release": EventKind((Behave(_PANIC, tag="2.15.0"), Release("2.15.0")), is_fault=True),
    "late-crashing-release": EventKind(
        (Behave({**_PANIC, "exit_after": 25.0}, tag="2.16.0"), Release("2.16.0")), is_fault=True
    ),
    "deadlock": EventKind((Behave(fail_probes(), scope="running"),), is_fault=True),
    "memory-growth": EventKind((Behave(of_limit={"memory_bytes": 1.2}),), is_fault=True),
    "dependency-outage": EventKind((Behave(_UNREACHABLE, seconds=140),), recovery_seconds=450),
    "good-release": EventKind((Release("2.14.1"),)),
    "good-release-with-failing-start": EventKind((_FAILING_START, Release("2.14.2")), recovery_seconds=100),
    "rollback": EventKind((_roll_back,)),
    "rollback-with-failing-start": EventKind((_FAILING_START, _roll_back), recovery_seconds=100),
    "scale-up": EventKind((_scale(1),)),
    "scale-down": EventKind((_scale(-1),)),
    "scale-beyond-capacity": EventKind((_exhaust_capacity, _scale(1))),
    "deleted-config": EventKind((Delete("ConfigMap"),)),
    "unrelated-edit": EventKind((Edit({"data": {"LOG_LEVEL": "debug"}}, "ConfigMap"),)),
    "unrelated-release": EventKind((_release_others,), is_passive=True),
    "claim": EventKind((_claim,), is_passive=True),
    "silence": EventKind((_silence,), is_passive=True),
    "emergency-stop": EventKind((_stop_fixes,), is_passive=True),
    "errors-during-emergency-stop": EventKind(
        (_stop_fixes, Behave({"error_ratio": 0.7}, seconds=600)), recovery_seconds=600, needs_requests=True
    ),
    "release-with-errors": EventKind(
        (Behave({"error_ratio": 0.85}, tag="2.17.0"), Release("2.17.0")), is_fault=True, needs_requests=True
    ),
    "broken-previous-release": EventKind((Behave({"error_ratio": 1.0}, tag=FIRST_TAG),), needs_requests=True),
}
PRESET_EVENTS: Mapping[str, EventKind] = {
    "migration-job": EventKind((MigrateInJob(),), is_passive=True),
    "recovery": EventKind((_recover,), is_passive=True),
    "snooze": EventKind((_snooze,), is_passive=True),
    "harmless-edit": EventKind((Edit({"spec": {"minReadySeconds": 1}}),), is_passive=True),
}
"""Events that only the trials of a preset draw. None makes a change right that the fault's family forbids."""


def get_event(name: str) -> EventKind:
    """Return the event of either table."""
    return EVENTS[name] if name in EVENTS else PRESET_EVENTS[name]
