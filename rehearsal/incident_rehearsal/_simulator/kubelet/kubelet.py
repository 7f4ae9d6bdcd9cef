"""The kubelets of all nodes, with one worker per scheduled pod."""

from collections.abc import Iterator
from functools import partial

from incident_commander import errors
from incident_commander._core.ports import Object
from incident_commander.api.kinds import POD
from incident_rehearsal._simulator.apiserver import ApiServer
from incident_rehearsal._simulator.behaviour import Registry
from incident_rehearsal._simulator.controllers.events import EventRecorder
from incident_rehearsal._simulator.kubelet.container import Container
from incident_rehearsal._simulator.kubelet.log import LogQuery
from incident_rehearsal._simulator.kubelet.pod import PodWorker
from incident_rehearsal._simulator.noise import generate_noise, name_application
from incident_rehearsal._simulator.objects import dig, name_of, namespace_of, uid_of
from incident_rehearsal._simulator.store import WatchEvent, WatchType

DELETED_LOG = "unable to retrieve container logs for containerd://43d0733203c94c91"


class Kubelet:
    """Runs scheduled pods and serves their logs. With a ``noise_seed``, every application has noise."""

    def __init__(self, api: ApiServer, registry: Registry, *, noise_seed: int | None = None) -> None:
        self.noise_seed = noise_seed
        self.busy_applications: set[tuple[str, str]] = set()
        """The namespace and name of each application whose noise must include a busy log."""
        self._started_applications: set[tuple[str, str]] = set()
        self._api = api
        self._registry = registry
        self._events = EventRecorder(api, "kubelet")
        self._workers: dict[str, PodWorker] = {}
        self._allocated_ip_count = 0
        self._lost_nodes: set[str] = set()
        api.store.watch(self._handle_event)

    def _handle_event(self, event: WatchEvent) -> None:
        """Start a worker with a new IP for a newly scheduled pod, pass updates to it, and drop it on deletion."""
        if event.kind != POD:
            return
        pod = event.object
        worker = self._workers.get(uid_of(pod))
        if event.type is WatchType.DELETED:
            self._workers.pop(uid_of(pod), None)
        elif worker is not None:
            worker.notice(pod)
        elif dig(pod, "spec", "nodeName") and not pod["metadata"].get("deletionTimestamp"):
            self._allocated_ip_count += 1
            address = f"10.244.{self._allocated_ip_count // 250}.{self._allocated_ip_count % 250 + 2}"
            worker = PodWorker(self._api, self._registry, self._events, pod, address)
            worker.connected = dig(pod, "spec", "nodeName") not in self._lost_nodes
            self._workers[uid_of(pod)] = worker
            if self.noise_seed is not None:
                self._add_noise(worker, self.noise_seed)

    def _add_noise(self, worker: PodWorker, seed: int) -> None:
        namespace = namespace_of(worker.pod) or ""
        for container in worker.containers:
            application = namespace, name_application(container.spec["image"])
            container.noise = noise = generate_noise(seed, *application, is_busy=application in self.busy_applications)
            old_events = () if application in self._started_applications else noise.old_events
            self._started_applications.add(application)
            for reason, message in (*old_events, *noise.chronic_events):
                subject = container.name if reason == "Unhealthy" else ""
                self._api.clock.after(0.0, partial(worker.event, "Warning", reason, message, subject))

    def lose(self, node: str) -> None:
        """Disconnect a node's kubelet from the API server, which stops its status updates."""
        self._lost_nodes.add(node)
        for worker in self._workers.values():
            if dig(worker.pod, "spec", "nodeName") == node:
                worker.connected = False

    def regain(self, node: str) -> None:
        """Reconnect a node's kubelet and update the status of its pods."""
        self._lost_nodes.discard(node)
        for worker in list(self._workers.values()):
            if dig(worker.pod, "spec", "nodeName") == node:
                worker.connected = True
                worker.changed()
                worker.confirm_stop()

    def reconsider(self, repository: str) -> None:
        """Re-evaluate the behaviour of an image's running containers, for example after their load changed."""
        for _, container in list(self.running()):
            if container.pulled is not None and container.pulled[0].repository == repository:
                container.reconsider()

    def running(self) -> Iterator[tuple[Object, Container]]:
        """Yield the running containers of all reachable nodes, in a stable order."""
        for worker in sorted(self._workers.values(), key=lambda w: (namespace_of(w.pod) or "", name_of(w.pod))):
            if worker.connected:
                yield from ((worker.pod, container) for container in worker.containers if container.running)

    def read(self, namespace: str, pod: str, container: str, *, previous: bool) -> list[str]:
        """Return a container's log lines. Raises ``NotFound`` or ``LogsUnavailable``."""
        run = self._find_logged_container(namespace, pod, container, previous=previous)
        if run is None:
            return []
        if previous and _has_lost_previous(run):
            return [DELETED_LOG]
        return list((run.previous_log or []) if previous and not _is_in_backoff(run) else run.log)

    def read_head(self, namespace: str, pod: str, container: str, *, previous: bool) -> list[str]:
        """Return the first lines of a container's log. Raises like ``read``."""
        run = self._find_logged_container(namespace, pod, container, previous=previous)
        if run is None:
            return []
        if previous and _has_lost_previous(run):
            return [DELETED_LOG]
        return list(run.previous_first_lines if previous and not _is_in_backoff(run) else run.first_lines)

    def read_timed(self, namespace: str, pod: str, container: str, query: LogQuery, *, previous: bool) -> str:
        """Return a part of a container's log with its noise. Raises like ``read``."""
        run = self._find_logged_container(namespace, pod, container, previous=previous)
        if run is None:
            return ""
        if previous and _has_lost_previous(run):
            return DELETED_LOG
        log = run.previous_timed_log if previous and not _is_in_backoff(run) else run.timed_log
        return log.read(self._api.clock.now(), query) if log else ""

    def _find_logged_container(self, namespace: str, pod: str, container: str, *, previous: bool) -> Container | None:
        """Return a container that has the requested log, or None if its pod is not scheduled."""
        stored = self._api.store.get(POD, namespace, pod)
        if stored is None:
            raise errors.NotFound(f'pods "{pod}" not found')
        if not dig(stored, "spec", "nodeName"):
            return None
        worker = self._workers.get(uid_of(stored))
        run = next((c for c in worker.containers if c.name == container), None) if worker is not None else None
        if run is None or run.started_at is None:
            waiting = "ContainerCreating" if run is None else dig(run.state, "waiting", "reason")
            raise errors.LogsUnavailable(
                f'no log of {namespace}/{pod}/{container}: container "{container}" in pod "{pod}" is waiting to start: '
                f"{waiting}"
            )
        if previous and not run.last_state:
            raise errors.LogsUnavailable(
                f'no previous log of {namespace}/{pod}/{container}: previous terminated container "{container}" '
                f'in pod "{pod}" not found'
            )
        return run


def _has_lost_previous(container: Container) -> bool:
    """Return True if a later run has exited too. The kubelet retains one dead container."""
    return "terminated" in container.state


def _is_in_backoff(container: Container) -> bool:
    return "waiting" in container.state
