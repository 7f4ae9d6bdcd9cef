"""Breaks releases on a real API server and measures their remediation."""

import itertools
import time
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager
from dataclasses import dataclass
from datetime import UTC, datetime

from bench.proc import cpu_seconds
from bench.scale.population import NAMESPACE, build_workload, delete_events
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._processes.runtime.lease import LeaseTimes
from incident_commander.api import kinds
from incident_commander.api.names import OPERATOR_NAMESPACE
from tests.controlplane.stub_prometheus import StubPrometheus
from tests.functional.house import House, alert, writes_to

FAULTS = {"bad-image": "app:missing", "crash": "app:crash", "oom": "app:oom"}
"""The image of each faulty release."""
_ALERT = "KubeContainerWaiting"
ACTIONS = ("RollbackRollout", "RestartRollout", "SetResources", "ScaleWorkload", "DeletePod", "Escalate")
"""The right fix and plausible wrong ones. A base commit's CRD would reject actions that were added later."""
_REPLICAS = 2
_FAULTY_REVISION = "2"
_POLLS_PER_INCIDENT_LIST = 30
_TIMEOUT_SECONDS = 900.0


@dataclass(frozen=True, slots=True)
class Sample:
    """The cost of simultaneous Incidents from the first alert to the last patch, and their outcomes."""

    faults: Sequence[str]
    seconds: float
    calls: int
    cpu_seconds: dict[str, float]
    api_server_cpu_seconds: float
    lost_leases: int
    problems: list[str]
    """A description of each Incident that was not remediated with the expected patch."""


class FaultyReleases:
    """A source of Incidents, each for a new Deployment with a Service and a broken release."""

    def __init__(self, house: House, prometheus: StubPrometheus) -> None:
        self._house, self._plane, self._prometheus = house, house.plane, prometheus
        self._serials = itertools.count()
        house.namespace(NAMESPACE)
        house.policy(
            NAMESPACE,
            NAMESPACE,
            actions=ACTIONS,
            approval={"expiresAfterSeconds": 60},  # An unexpected request ends as a missing fix.
            limits={"maxPerHour": 1000, "maxConcurrent": 100},
            verification={"windowSeconds": 6, "settleSeconds": 3, "pollSeconds": 3},
        )

    def measure(self, faults: Sequence[str], upstream: str, profiler: AbstractContextManager[None]) -> Sample:
        """Run one Incident per fault, simultaneously and to their end. Raises TimeoutError if one stays open."""
        targets = {f"web-{next(self._serials):04}": fault for fault in faults}
        names = list(targets)
        delete_events(self._plane)
        healthy = self._break_releases(targets, upstream)
        with profiler:
            position, cpu_before, sent = self._plane.audit_position(), self._read_cpu_seconds(), datetime.now(UTC)
            with ThreadPoolExecutor(len(names)) as pool:
                list(pool.map(self._post_alert if len(names) == 1 else self._create_incident, names))
            self._wait_for_patches(names)
            cpu = {name: seconds - cpu_before[name] for name, seconds in self._read_cpu_seconds().items()}
        api_server_cpu = cpu.pop("kube-apiserver")
        statuses = self._house.wait("the outcomes", lambda: self._poll_outcomes(names), seconds=_TIMEOUT_SECONDS)
        problems = []
        for deployment in self._list_targets(kinds.DEPLOYMENT):
            name = fields.name(deployment)
            if problem := _check_fix(healthy[name], deployment, statuses[name]):
                problems.append(f"{name} ({targets[name]}): {problem}")
        patches: dict[str, str] = {}
        for entry in writes_to(self._plane, NAMESPACE, "deployments", position):
            patches.setdefault(entry["objectRef"]["name"], entry["stageTimestamp"])
        last = max(patches.values(), default=datetime.now(UTC).isoformat())
        calls = sum(
            _is_call(entry) and entry["stageTimestamp"] <= last for entry in self._plane.audit_entries(position)
        )
        for name, kind in itertools.product(names, (kinds.DEPLOYMENT, kinds.SERVICE)):
            self._plane.request("DELETE", kind.path(NAMESPACE, name))
        self._house.wait("the targets are deleted", lambda: not self._list_targets(kinds.POD))
        seconds = (datetime.fromisoformat(last) - sent).total_seconds()
        return Sample(faults, seconds, calls, cpu, api_server_cpu, self._count_lost_leases(position), problems)

    def _post_alert(self, name: str) -> None:
        self._house.post([alert(_ALERT, NAMESPACE, name)], group_key=name)

    def _create_incident(self, name: str) -> None:
        """Bypass the gateway, whose storm control would merge this many alerts of one namespace."""
        firing = {key: value for key, value in alert(_ALERT, NAMESPACE, name).items() if key != "endsAt"}
        target = kinds.DEPLOYMENT.body(namespace=NAMESPACE, name=name)
        spec = {"severity": "Critical", "targetRef": target, "alerts": [firing]}
        body = kinds.INCIDENT.body(metadata={"name": name}, spec=spec)
        self._plane.request("POST", kinds.INCIDENT.path(NAMESPACE), body)

    def _count_lost_leases(self, position: int) -> int:
        """Count the renewals that came after their holder had stopped trusting the previous one."""
        renewed: dict[str, datetime] = {}
        lost = 0
        for entry in writes_to(self._plane, OPERATOR_NAMESPACE, "leases", position):
            name, at = entry["objectRef"]["name"], datetime.fromisoformat(entry["stageTimestamp"])
            lost += at - renewed.get(name, at) > LeaseTimes().margin
            renewed[name] = at
        return lost

    def _break_releases(self, targets: Mapping[str, str], upstream: str) -> dict[str, Object]:
        """Create the targets and release their faults. Return the Deployments from before the release."""
        for name in targets:
            for kind, body in build_workload(name, _REPLICAS, upstream):
                body["metadata"]["labels"] = {"target": "true"}
                self._plane.request("POST", kind.path(NAMESPACE), body)
        self._wait_for_containers("running", _REPLICAS * len(targets))
        healthy = {fields.name(deployment): deployment for deployment in self._list_targets(kinds.DEPLOYMENT)}
        for name, fault in targets.items():
            self._house.release(NAMESPACE, name, FAULTS[fault])
        self._wait_for_containers("waiting", len(targets))
        self._prometheus.firing.update((_ALERT, NAMESPACE, name) for name in targets)
        return healthy

    def _wait_for_containers(self, state: str, count: int) -> None:
        path = ("status", "containerStatuses", 0, "state")
        self._house.wait(
            f"{count} {state} containers",
            lambda: sum(state in fields.mapping(pod, *path) for pod in self._list_targets(kinds.POD)) == count,
        )

    def _wait_for_patches(self, names: list[str]) -> None:
        """Resolve each alert when its target is patched or its Incident ends, until none is left."""
        polls = itertools.count(1)

        def resolve_alerts() -> bool:
            time.sleep(0.02 * len(names))  # long lists would compete with the operator for CPU
            done = [
                fields.name(deployment)
                for deployment in self._list_targets(kinds.DEPLOYMENT)
                if deployment["metadata"]["annotations"]["deployment.kubernetes.io/revision"] != _FAULTY_REVISION
            ]
            if next(polls) % _POLLS_PER_INCIDENT_LIST == 0:
                done += self._read_final_statuses(names)
            self._prometheus.firing = self._prometheus.firing - {(_ALERT, NAMESPACE, name) for name in done}
            return not self._prometheus.firing

        self._house.wait("the patches", resolve_alerts, seconds=_TIMEOUT_SECONDS)

    def _poll_outcomes(self, names: list[str]) -> dict[str, Object]:
        """Return the status of each target's Incident, or nothing while one is open."""
        time.sleep(1)
        statuses = self._read_final_statuses(names)
        return statuses if len(statuses) == len(names) else {}

    def _read_final_statuses(self, names: list[str]) -> dict[str, Object]:
        return {
            name: incident["status"]
            for incident in self._plane.request("GET", kinds.INCIDENT.path(NAMESPACE))["items"]
            if (name := fields.text(incident, "spec", "targetRef", "name")) in names
            and fields.text(incident, "status", "outcome")
        }

    def _list_targets(self, kind: kinds.Kind) -> list[Object]:
        return fields.items(self._plane.request("GET", f"{kind.path(NAMESPACE)}?labelSelector=target"), "items")

    def _read_cpu_seconds(self) -> dict[str, float]:
        pids = {name: process.pid for name, process in self._house.processes.items()}
        pids["kube-apiserver"] = int((self._plane.folder / "kube-apiserver.pid").read_text())
        return {name: cpu_seconds(pid) for name, pid in pids.items()}


def _check_fix(healthy: Object, deployment: Object, status: Object) -> str:
    """Describe what is wrong with a fix, if anything. Each fault comes with a release, so it needs a rollback."""
    if status["outcome"] != "Remediated":
        return f"{status['outcome']}: {status.get('message')}"
    return (
        "" if deployment["spec"] == healthy["spec"] else f"not the spec from before the release: {deployment['spec']}"
    )


def _is_call(entry: Object) -> bool:
    """Return True for an operator's request, other than a watch or the renewal of its Lease."""
    resource = (fields.text(entry, "objectRef", "resource"), fields.text(entry, "objectRef", "namespace"))
    is_operator = fields.text(entry, "user", "username").startswith(f"system:serviceaccount:{OPERATOR_NAMESPACE}:")
    return is_operator and entry["verb"] != "watch" and resource != ("leases", OPERATOR_NAMESPACE)
