"""One pod on a node: its containers, their probes, and the status that the kubelet reports."""

from collections.abc import Callable
from typing import Any

from incident_commander._core.ports import Object
from incident_commander.api.kinds import CONFIG_MAP, POD, SECRET
from incident_rehearsal._simulator.apiserver import ApiServer
from incident_rehearsal._simulator.behaviour import Registry
from incident_rehearsal._simulator.controllers.events import EventRecorder
from incident_rehearsal._simulator.controllers.replicas import set_condition
from incident_rehearsal._simulator.kubelet.container import Container
from incident_rehearsal._simulator.kubelet.host import ConfigMissing
from incident_rehearsal._simulator.kubelet.probes import probe_failure, resolve_port
from incident_rehearsal._simulator.objects import dig, kube_time, name_of, namespace_of, uid_of

_START_SECONDS = 0.3
_STOP_SECONDS = 1.0


class PodWorker:
    """Runs one pod until it is deleted."""

    def __init__(self, api: ApiServer, registry: Registry, events: EventRecorder, pod: Object, ip: str) -> None:
        self.clock = api.clock
        self.registry = registry
        self._api = api
        self._events = events
        self._key = (namespace_of(pod), name_of(pod))
        self._uid = uid_of(pod)
        self._pod = pod
        self._ip = ip
        self._started = kube_time(api.clock.now())
        self._stopping = False
        self.connected = True
        """False while the node is disconnected from the API server. The pod keeps running without status updates."""
        self.containers = [Container(self, spec) for spec in pod["spec"]["containers"]]
        self.clock.after(_START_SECONDS, self._start_containers)

    @property
    def alive(self) -> bool:
        """Whether the pod exists and is not terminating."""
        stored = self._api.store.get(POD, *self._key)
        return stored is not None and uid_of(stored) == self._uid and not self._stopping

    @property
    def pod(self) -> Object:
        """The current Pod object."""
        stored = self._api.store.get(POD, *self._key)
        return stored if stored is not None and uid_of(stored) == self._uid else self._pod

    def event(self, type_: str, reason: str, message: str, container: str) -> None:
        """Record an Event about a container, or about the pod when the name is empty."""
        record = self._events.normal if type_ == "Normal" else self._events.warning
        record(self.pod, reason, message, field_path=f"spec.containers{{{container}}}" if container else "")

    def notice(self, pod: Object) -> None:
        """Handle an update of the Pod object by stopping or resizing its containers."""
        if pod["metadata"].get("deletionTimestamp") and not self._stopping:
            self._stop()
            return
        for container, spec in zip(self.containers, pod["spec"]["containers"], strict=True):
            if spec.get("resources") != container.spec.get("resources"):
                container.resize(spec)
                self.clock.after(0.5, self.changed)

    def _start_containers(self) -> None:
        if not self.alive:
            return
        missing = self._find_mount_error()
        if missing:
            self.event("Warning", "FailedMount", missing, "")
            self.changed()
            self.clock.after(10.0, self._start_containers)
            return
        for container in self.containers:
            container.begin()
            self._start_probes(container)
        self.changed()

    def _find_mount_error(self) -> str:
        """Return the FailedMount message for a missing required ConfigMap or Secret, or an empty string."""
        for volume in dig(self.pod, "spec", "volumes") or []:
            for field, kind, key in (("configMap", CONFIG_MAP, "name"), ("secret", SECRET, "secretName")):
                source = volume.get(field)
                if source is None or source.get("optional"):
                    continue
                if self._api.store.get(kind, self._key[0], source[key]) is None:
                    error = f'{kind.kind.lower()} "{source[key]}" not found'
                    return f'MountVolume.SetUp failed for volume "{volume["name"]}" : {error}'
        return ""

    def _stop(self) -> None:
        for container in self.containers:
            if container.running:
                self.event("Normal", "Killing", f"Stopping container {container.name}", container.name)
        self._stopping = True
        grace = float(self.pod["metadata"].get("deletionGracePeriodSeconds") or 0)
        self.clock.after(min(grace, _STOP_SECONDS), self.confirm_stop)

    def confirm_stop(self) -> None:
        """Complete the deletion of a terminating pod, if the API server is reachable."""
        if self._stopping and self.connected:
            self._api.finish_deletion(POD, self.pod)

    def _start_probes(self, container: Container) -> None:
        readiness, liveness = container.spec.get("readinessProbe"), container.spec.get("livenessProbe")
        if readiness is None:
            self._repeat_while_alive(0.5, lambda: self._set_ready(container, ready=container.running))
        else:
            readiness_streak = Streak()
            self._repeat_while_alive(
                float(readiness["periodSeconds"]), lambda: self._probe_readiness(container, readiness, readiness_streak)
            )
        if liveness is not None:
            liveness_streak = Streak()
            self._repeat_while_alive(
                float(liveness["periodSeconds"]), lambda: self._probe_liveness(container, liveness, liveness_streak)
            )

    def _repeat_while_alive(self, seconds: float, callback: Callable[[], None]) -> None:
        def repeat() -> None:
            if self.alive:
                callback()
                self.clock.after(seconds, repeat)

        self.clock.after(seconds, repeat)

    def _probe_readiness(self, container: Container, probe: dict[str, Any], streak: Streak) -> None:
        if not container.running or container.age < float(probe.get("initialDelaySeconds", 0)):
            return
        if (failure := self._run_probe(container, probe)) is None:
            return
        streak.count(container.run, failed=bool(failure))
        if failure:
            self.event("Warning", "Unhealthy", f"Readiness probe failed: {failure}", container.name)
        if not failure:
            self._set_ready(container, ready=True)
        elif streak.failures >= int(probe["failureThreshold"]):
            self._set_ready(container, ready=False)

    def _probe_liveness(self, container: Container, probe: dict[str, Any], streak: Streak) -> None:
        if not container.running or container.age < float(probe.get("initialDelaySeconds", 0)):
            return
        failure = self._run_probe(container, probe)
        streak.count(container.run, failed=bool(failure))
        if not failure:
            return
        self.event("Warning", "Unhealthy", f"Liveness probe failed: {failure}", container.name)
        if streak.failures >= int(probe["failureThreshold"]):
            text = f"Container {container.name} failed liveness probe, will be restarted"
            self.event("Normal", "Killing", text, container.name)
            container.terminate(137, "Error")

    def _run_probe(self, container: Container, probe: dict[str, Any]) -> str | None:
        """Return the probe's failure message, an empty string on success, or None if the probe cannot be run."""
        ports = {str(p.get("name", "")): int(p["containerPort"]) for p in container.spec.get("ports") or []}
        port = str((probe.get("httpGet") or probe.get("tcpSocket") or {}).get("port", 0))
        if resolve_port(port, ports) is None:
            text = f'Probe errored: strconv.Atoi: parsing "{port}": invalid syntax'
            self.event("Warning", "Unhealthy", text, container.name)
            return None
        return probe_failure(probe, container.behaviour, container.age, self._ip, ports)

    def _set_ready(self, container: Container, *, ready: bool) -> None:
        if container.ready != ready:
            container.ready = ready
            self.changed()

    def environment(self, container: dict[str, Any]) -> tuple[dict[str, str], dict[str, str]]:
        """Return a container's environment variables and mounted files. Raises ``ConfigMissing``."""
        env: dict[str, str] = {}
        for source in container.get("envFrom") or []:
            for field, kind in (("configMapRef", CONFIG_MAP), ("secretRef", SECRET)):
                if field in source:
                    env |= self._read_config_data(kind, source[field])
        for variable in container.get("env") or []:
            reference = variable.get("valueFrom") or {}
            for field, kind in (("configMapKeyRef", CONFIG_MAP), ("secretKeyRef", SECRET)):
                if field in reference:
                    env |= self._resolve_key_ref(str(variable["name"]), kind, reference[field])
            if "value" in variable:
                env[str(variable["name"])] = str(variable["value"])
        files: dict[str, str] = {}
        for volume in dig(self.pod, "spec", "volumes") or []:
            if "configMap" in volume:
                files |= self._read_config_data(CONFIG_MAP, volume["configMap"])
        return env, files

    def _read_config_data(self, kind: Any, reference: dict[str, Any]) -> dict[str, str]:
        source = self._api.store.get(kind, self._key[0], str(reference["name"]))
        if source is None:
            if reference.get("optional"):
                return {}
            raise ConfigMissing(f'{kind.kind.lower()} "{reference["name"]}" not found')
        return dict(source.get("data") or {})

    def _resolve_key_ref(self, variable: str, kind: Any, reference: dict[str, Any]) -> dict[str, str]:
        data = self._read_config_data(kind, reference)
        if reference["key"] in data:
            return {variable: data[reference["key"]]}
        if reference.get("optional"):
            return {}
        raise ConfigMissing(f"couldn't find key {reference['key']} in {kind.kind} {self._key[0]}/{reference['name']}")

    def changed(self) -> None:
        """Update the pod's status, if the API server is reachable."""
        for container in self.containers:
            if container.timed_log:
                container.timed_log.set_ready(self.clock.now(), is_ready=container.ready)
        pod = self._api.store.get(POD, *self._key)
        if pod is None or uid_of(pod) != self._uid or not self.connected:
            return
        phase = self._compute_phase(pod)
        status = {key: value for key, value in pod["status"].items() if key not in ("conditions", "reason", "message")}
        status |= {
            "phase": phase,
            "conditions": self._compute_conditions(pod, phase),
            "hostIP": "192.168.0.10",
            "podIP": self._ip,
            "podIPs": [{"ip": self._ip}],
            "startTime": self._started,
            "containerStatuses": [container.status() for container in self.containers],
            "observedGeneration": pod["metadata"].get("generation", 1),
        }
        self._api.change_status(POD, pod, status)

    def _compute_phase(self, pod: Object) -> str:
        if all(container.finished for container in self.containers):
            codes = [container.state["terminated"]["exitCode"] for container in self.containers]
            return "Failed" if any(codes) else "Succeeded"
        all_started = all(container.started_at is not None for container in self.containers)
        return "Running" if all_started else str(pod["status"].get("phase", "Pending"))

    def _compute_conditions(self, pod: Object, phase: str) -> list[dict[str, Any]]:
        now = kube_time(self.clock.now())
        unready = [container.name for container in self.containers if not container.ready]
        result: list[dict[str, Any]] = list(dig(pod, "status", "conditions") or [])
        for type_ in ("PodReadyToStartContainers", "Initialized"):
            result = set_condition(result, {"type": type_, "status": "True"}, now)
        for type_ in ("Ready", "ContainersReady"):
            new: dict[str, Any] = {"type": type_, "status": str(not unready)}
            if phase == "Succeeded":
                new |= {"status": "False", "reason": "PodCompleted"}
            elif unready:
                text = f"containers with unready status: [{' '.join(unready)}]"
                new |= {"reason": "ContainersNotReady", "message": text}
            result = set_condition(result, new, now)
        return result


class Streak:
    """Consecutive probe failures within one run of a container."""

    def __init__(self) -> None:
        self.failures = 0
        self._run = -1

    def count(self, run: int, *, failed: bool) -> None:
        """Record a probe result."""
        if run != self._run:
            self._run, self.failures = run, 0
        self.failures = self.failures + 1 if failed else 0
