"""A container's lifecycle: image pull, start, exit and restart backoff."""

from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

from incident_commander.api.quantity import parse_quantity
from incident_rehearsal._simulator.behaviour import Behaviour, Context, Exit, Image, PullFailure
from incident_rehearsal._simulator.kubelet.host import ConfigMissing, Host
from incident_rehearsal._simulator.kubelet.log import RunLog
from incident_rehearsal._simulator.kubelet.usage import Usage, memory_at, time_of_exhaustion
from incident_rehearsal._simulator.noise import Noise
from incident_rehearsal._simulator.objects import dig, kube_time, name_of, namespace_of, uid_of

_PULL_SECONDS = 1.5
_RESTART_SECONDS = 1.0
_RETRY_SECONDS = 10.0
_BACKOFF_SECONDS, _MAX_BACKOFF_SECONDS, _BACKOFF_RESET_SECONDS = 10.0, 300.0, 600.0
_FAILURE_POLL_SECONDS = 5.0
_MAX_LOG_LINES = 2_000


@dataclass(slots=True)
class Container:
    """The state of one container, as in ``status.containerStatuses``."""

    host: Host
    spec: dict[str, Any]
    state: dict[str, Any] = field(default_factory=lambda: {"waiting": {"reason": "ContainerCreating"}})
    last_state: dict[str, Any] = field(default_factory=dict)
    restarts: int = 0
    ready: bool = False
    started_at: datetime | None = None
    behaviour: Behaviour = field(default_factory=Behaviour)
    resources: dict[str, Any] = field(default_factory=dict)
    log: list[str] = field(default_factory=list)
    previous_log: list[str] | None = None
    run: int = 0
    """Sequence number of the current run. Callbacks of earlier runs are ignored."""
    pulled: tuple[Image, str] | None = None
    pull_backoff: float = 0.0
    crash_backoff: float = 0.0
    finished: bool = False
    counted: Usage = field(default_factory=Usage)
    """The counters at age ``counted_at``, when the CPU demand or limit last changed."""
    counted_at: float = 0.0
    load_cores: float = 0.0
    """CPU demand caused by requests, in addition to the behaviour's."""
    is_disk_full: bool = False
    is_disk_filling: bool = False
    """Whether its writes fill a volume within an hour."""
    build: int = 0
    settings: dict[str, str] = field(default_factory=dict)
    """The variables and mounted files with which the current run started."""
    first_lines: list[str] = field(default_factory=list)
    """The beginning of the current run's log, which ``log`` drops."""
    previous_first_lines: list[str] = field(default_factory=list)
    noise: Noise | None = None
    timed_log: RunLog | None = None
    """``log`` with times and noise, if the world has noise."""
    previous_timed_log: RunLog | None = None

    @property
    def name(self) -> str:
        """The container's name."""
        return str(self.spec["name"])

    @property
    def running(self) -> bool:
        """Whether the container's process is running."""
        return "running" in self.state

    def begin(self) -> None:
        """Pull the image if needed, then start the container."""
        if self.pulled is not None or self.spec.get("imagePullPolicy") == "Never":
            self._create()
            return
        image = str(self.spec["image"])
        self.host.event("Normal", "Pulling", f'Pulling image "{image}"', self.name)
        self._schedule(_PULL_SECONDS, self._pull)

    def _pull(self) -> None:
        """Finish an image pull: start the container, or report ErrImagePull and double the backoff."""
        image = str(self.spec["image"])
        result = self.host.registry.pull(image)
        if not isinstance(result, PullFailure):
            self.pulled = result
            text = f'Successfully pulled image "{image}" in 1.5s (1.5s including waiting). Image size: 31457280 bytes.'
            self.host.event("Normal", "Pulled", text, self.name)
            self._create()
            return
        error = f"rpc error: code = {result.code} desc = {result.message}"
        self.host.event("Warning", "Failed", f'Failed to pull image "{image}": {error}', self.name)
        self.host.event("Warning", "Failed", "Error: ErrImagePull", self.name)
        self._set_waiting("ErrImagePull", error)
        self.pull_backoff = min(_MAX_BACKOFF_SECONDS, self.pull_backoff * 2 or _BACKOFF_SECONDS)
        self._schedule(2.0, lambda: self._back_off_pulling(image, error))

    def _back_off_pulling(self, image: str, error: str) -> None:
        self.host.event("Normal", "BackOff", f'Back-off pulling image "{image}"', self.name)
        self.host.event("Warning", "Failed", "Error: ImagePullBackOff", self.name)
        self._set_waiting("ImagePullBackOff", f'Back-off pulling image "{image}": ErrImagePull: {error}')
        self._schedule(self.pull_backoff, self.begin)

    def _create(self) -> None:
        """Start a new run of the container, or retry in CreateContainerConfigError while configuration is missing."""
        try:
            env, files = self.host.environment(self.spec)
        except ConfigMissing as missing:
            self.host.event("Warning", "Failed", f"Error: {missing}", self.name)
            self._set_waiting("CreateContainerConfigError", str(missing))
            self._schedule(_RETRY_SECONDS, self._create)
            return
        image, tag = self.pulled or (None, "")
        now = self.host.clock.now()
        self.run += 1
        self.resources = self.spec.get("resources") or {}
        if self.spec.get("imagePullPolicy") == "Always":
            self.build = self.host.registry.builds[self.spec["image"]]
        context = Context(self.host.pod, self.name, tag, env, files, now, self.restarts, self.build)
        self.behaviour = image.program(context) if image is not None else Behaviour()
        self.host.event("Normal", "Created", f"Container created: {self.name}", self.name)
        self.started_at, self.settings = now, files | env
        self.counted, self.counted_at = Usage(), 0.0
        self.log, self.first_lines = [], []
        if self.noise is not None:
            noise = Noise() if self.behaviour.start_error else self.noise
            self.timed_log = RunLog(noise, f"{name_of(self.host.pod)}/{self.restarts}", now)
        self.write_log(*self.behaviour.start_lines)
        if self.behaviour.start_error:
            self._fail_to_start(now)
            return
        self.host.event("Normal", "Started", f"Container started: {self.name}", self.name)
        self.state = {"running": {"startedAt": kube_time(now)}}
        self._schedule_behaviour()
        self.host.changed()

    def _fail_to_start(self, now: datetime) -> None:
        message = (
            "failed to create containerd task: failed to create shim task: OCI runtime create failed: runc create "
            f"failed: unable to start container process: error during container init: {self.behaviour.start_error}"
        )
        self.host.event("Warning", "Failed", f"Error: {message}", self.name)
        self._handle_termination(128, "StartError", message)

    def _schedule_behaviour(self) -> None:
        """Schedule the exit, failure polling, periodic log line and OOM kill of the current behaviour."""
        behaviour = self.behaviour
        if behaviour.exit_after is not None:
            self._schedule(behaviour.exit_after, lambda: self.exit(behaviour.exit))
        if behaviour.failing is not None:
            self._schedule(_FAILURE_POLL_SECONDS, self._poll_failure)
        if behaviour.periodic_log:
            self._schedule(behaviour.periodic_log_seconds, self._log_periodically)
        self._schedule_oom_kill()

    def _schedule_oom_kill(self) -> None:
        limit = self.limit("memory")
        if limit is None:
            return
        due = time_of_exhaustion(self.behaviour, limit)
        if due is not None:
            self._schedule(max(0.1, due - self.age), self._kill_if_exhausted)

    def _kill_if_exhausted(self) -> None:
        """OOM-kill the container if it is at its memory limit, which a resize may have raised in the meantime."""
        limit = self.limit("memory")
        due = None if limit is None else time_of_exhaustion(self.behaviour, limit)
        if due is not None and self.age >= due - 0.001:
            self.terminate(137, "OOMKilled")

    def _poll_failure(self) -> None:
        end = self.behaviour.failing() if self.behaviour.failing is not None else None
        if end is not None:
            self.exit(end)
        else:
            self._schedule(_FAILURE_POLL_SECONDS, self._poll_failure)

    def _log_periodically(self) -> None:
        if self.behaviour.periodic_log:
            self.write_log(self.behaviour.periodic_log)
            self._schedule(self.behaviour.periodic_log_seconds, self._log_periodically)

    def write_log(self, *lines: str, lasts_seconds: float = 0.0) -> None:
        """Append lines to the log and drop the oldest beyond its size limit.

        ``lasts_seconds`` is the interval whose failed requests the lines stand for.
        """
        if self.timed_log:
            self.timed_log.write(self.host.clock.now(), lines, lasts_seconds)
        self.first_lines += lines[: _MAX_LOG_LINES - len(self.first_lines)]
        self.log += lines
        del self.log[:-_MAX_LOG_LINES]

    def set_load(self, cores: float) -> None:
        """Set the CPU demand that requests cause from now on."""
        self._checkpoint_usage()
        self.load_cores = cores

    def exit(self, end: Exit) -> None:
        """Log the final lines and terminate with the exit code."""
        self.write_log(*end.lines)
        self.terminate(end.code, "Completed" if end.code == 0 else "Error")

    def terminate(self, code: int, reason: str) -> None:
        """Terminate the process and restart it according to the pod's restartPolicy."""
        if self.running:
            self._handle_termination(code, reason, "")

    def _handle_termination(self, code: int, reason: str, message: str) -> None:
        """Record the terminated state and schedule a restart if the restartPolicy requires one.

        The first restart, and one after a run of over ten minutes, is prompt. Others wait in CrashLoopBackOff.
        """
        now = self.host.clock.now()
        started = self.started_at or now
        self.run += 1
        self.ready = False
        if self.timed_log:
            self.timed_log.close(now)
        terminated: dict[str, Any] = {"exitCode": code, "reason": reason}
        if message:
            terminated["message"] = message
        terminated |= {"startedAt": kube_time(started), "finishedAt": kube_time(now)}
        terminated["containerID"] = f"containerd://{uid_of(self.host.pod)[:8]}{self.restarts:08d}"
        self.state = {"terminated": terminated}
        policy = dig(self.host.pod, "spec", "restartPolicy")
        if policy == "Never" or (policy == "OnFailure" and code == 0):
            self.finished = True
            self.host.changed()
            return
        run_seconds = (now - started).total_seconds()
        restart_delay = _RESTART_SECONDS if not self.restarts or run_seconds > _BACKOFF_RESET_SECONDS else 0.0
        if restart_delay:
            self.crash_backoff = 0.0
        else:
            self.crash_backoff = min(_MAX_BACKOFF_SECONDS, self.crash_backoff * 2 or _BACKOFF_SECONDS)
            self._schedule(1.0, self._back_off_crashing)
        self._schedule(restart_delay or self.crash_backoff, self._restart)
        self.host.changed()

    def _back_off_crashing(self) -> None:
        pod = self.host.pod
        pod_ref = f"{name_of(pod)}_{namespace_of(pod)}({uid_of(pod)})"
        text = f"Back-off restarting failed container {self.name} in pod {pod_ref}"
        self.host.event("Warning", "BackOff", text, self.name)
        self.last_state = self.state
        seconds = int(self.crash_backoff)
        duration = f"{seconds // 60}m{seconds % 60}s" if seconds >= 60 else f"{seconds}s"
        self._set_waiting(
            "CrashLoopBackOff", f"back-off {duration} restarting failed container={self.name} pod={pod_ref}"
        )

    def _restart(self) -> None:
        if "terminated" in self.state:
            self.last_state = self.state
        self.restarts += 1
        self.previous_log, self.previous_timed_log = self.log, self.timed_log
        self.previous_first_lines = self.first_lines
        text = f'Container image "{self.spec["image"]}" already present on machine'
        self.host.event("Normal", "Pulled", text, self.name)
        self._create()

    def reconsider(self) -> None:
        """Re-evaluate the running application's behaviour without restarting it."""
        if self.running and self.pulled is not None:
            try:
                env, files = self.host.environment(self.spec)
            except ConfigMissing:  # Deleting a ConfigMap does not affect a running process.
                env = files = self.settings
            image, tag = self.pulled
            now = self.host.clock.now()
            self._checkpoint_usage()
            self.behaviour = image.program(
                Context(self.host.pod, self.name, tag, env, files, now, self.restarts, self.build)
            )
            self._schedule_behaviour()

    def resize(self, spec: dict[str, Any]) -> None:
        """Resize in place. A memory limit below the current usage is deferred (KEP-1287)."""
        memory_limit = dig(spec, "resources", "limits", "memory")
        if self.running and memory_limit is not None and float(parse_quantity(str(memory_limit))) < self.memory:
            return
        self.spec = spec
        if self.running:
            self._checkpoint_usage()
            self.resources = spec.get("resources") or {}
            self._schedule_oom_kill()

    def limit(self, resource: str) -> float | None:
        """Return the limit in effect for a resource, or None."""
        value = dig(self.resources, "limits", resource)
        return None if value is None else float(parse_quantity(str(value)))

    @property
    def age(self) -> float:
        """Seconds since the start of this run."""
        return (self.host.clock.now() - (self.started_at or self.host.clock.now())).total_seconds()

    @property
    def memory(self) -> float:
        """Working set in bytes."""
        return memory_at(self.behaviour, self.age) if self.running else 0.0

    @property
    def cores(self) -> float:
        """CPU in use: the demand, up to the limit."""
        limit = self.limit("cpu")
        return self.cpu_demand if limit is None else min(self.cpu_demand, limit)

    @property
    def cpu_demand(self) -> float:
        """The cores that the container would use without a limit."""
        return self.behaviour.cpu_cores + self.load_cores

    def usage(self) -> Usage:
        """Return the resource usage that cAdvisor would report."""
        demand, limit, memory_limit = self.cpu_demand, self.limit("cpu"), self.limit("memory")
        seconds = self.age - self.counted_at
        periods = 0.0 if limit is None else seconds * 10
        throttled = 0.0 if limit is None or demand <= limit else periods * (1 - limit / demand)
        if throttled and self.behaviour.has_steady_cpu:
            throttled = periods
        return Usage(
            self.memory if memory_limit is None else min(self.memory, memory_limit),
            self.counted.cpu_seconds + self.cores * seconds,
            self.counted.periods + periods,
            self.counted.throttled + throttled,
        )

    def _checkpoint_usage(self) -> None:
        """Save the counters before the CPU demand or limit changes."""
        self.counted = self.usage()
        self.counted_at = self.age

    def status(self) -> dict[str, Any]:
        """Build the container's entry in ``status.containerStatuses``."""
        is_pulled = self.pulled is not None
        report = {
            "name": self.name,
            "image": self.spec["image"],
            "imageID": f"{self.spec['image']}@sha256:{self.build:064x}" if is_pulled else "",
            "ready": self.ready,
            "restartCount": self.restarts,
            "started": self.running,
            "state": self.state,
            "lastState": self.last_state,
        }
        if self.running:
            report["resources"] = self.resources
            report["containerID"] = f"containerd://{uid_of(self.host.pod)[:8]}{self.restarts:08d}"
        return report

    def _set_waiting(self, reason: str, message: str) -> None:
        self.state = {"waiting": {"reason": reason, "message": message}}
        self.host.changed()

    def _schedule(self, seconds: float, callback: Callable[[], None]) -> None:
        """Run a callback after a delay, unless the container starts or exits, or its pod is deleted, before then."""
        run = self.run

        def run_if_current() -> None:
            if self.run == run and self.host.alive:
                callback()

        self.host.clock.after(seconds, run_if_current)
