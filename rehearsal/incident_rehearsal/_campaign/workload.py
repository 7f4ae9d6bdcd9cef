"""A workload in a trial: the behaviour of its application, and its true health."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from datetime import timedelta
from typing import Any

from incident_commander._core.ports import Object
from incident_commander.api import kinds
from incident_commander.api.names import ANNOTATION_ROLLBACK
from incident_commander.api.quantity import parse_quantity
from incident_rehearsal._campaign.manifests import BATCH_KINDS, get_container, get_template
from incident_rehearsal._campaign.model import Declaration, ServiceSpec
from incident_rehearsal._simulator.behaviour import MIB, Behaviour, Context, Exit
from incident_rehearsal._simulator.gitops import SimulatedGitOps
from incident_rehearsal._simulator.kubelet.container import Container
from incident_rehearsal._simulator.objects import copy_json, dig, find_condition, is_ready, kube_time, labels_of, uid_of
from incident_rehearsal._simulator.patching import merge
from incident_rehearsal._simulator.world import World

KINDS = {kind.kind: kind for kind in (*kinds.ALL, kinds.ROLLOUT)}
Symptom = Mapping[str, Any]
"""Fields of ``Behaviour``."""
USUAL_ERROR_RATIO = 0.08
"""The fraction of requests that a healthy service with the trait ``usual-errors`` fails."""
_IMPAIRMENTS = ("error_ratio", "delay_seconds")
"""The symptoms that a later, milder fault does not replace."""
_MAX_JOB_START_TIME = timedelta(minutes=1)
_GITOPS_MANAGER = "kustomize-controller"


def crash(*lines: str) -> Symptom:
    """Return the symptom of a process that logs the lines and exits."""
    return {"exit_after": 1.0, "exit": Exit(1, lines)}


def fail_probes(line: str = "") -> Symptom:
    """Return the symptom of a process that keeps running, fails its probes and repeats a log line."""
    return {"accepts_probes": lambda: False, "periodic_log": line, "periodic_log_seconds": 10.0}


def get_limit(container: Object, resource: str, default: float) -> float:
    """Return a container's limit in bytes or cores."""
    return float(parse_quantity(str(dig(container, "resources", "limits", resource) or 0))) or default


def build_healthy_behaviour(context: Context) -> Behaviour:
    """Return the behaviour of an application that stays well within its resources. A Job's pod succeeds."""
    container = next(entry for entry in context.pod["spec"]["containers"] if entry["name"] == context.container)
    return Behaviour(
        memory_bytes=int(min(64 * MIB, get_limit(container, "memory", 256 * MIB) / 4)),
        cpu_cores=0.001,
        cpu_seconds_per_request=0.002,
        start_lines=(f"starting {context.container} {context.tag}",),
        exit_after=None if context.pod["spec"]["restartPolicy"] == "Always" else 5.0,
        exit=Exit(0),
    )


@dataclass(frozen=True, slots=True, eq=False)
class Effect:
    """A symptom of every process for which the predicate holds."""

    symptom: Symptom
    applies: Callable[[Context], bool]


@dataclass(frozen=True, slots=True)
class Migration:
    """A change to a service's data, and the image that cannot work with the result."""

    at: float
    broken_image: str
    is_part_of_release: bool
    """False for a Job that runs after the rollout."""
    is_announced: bool
    """Whether a log calls it a migration, which overrides a declaration of ``safe``."""


class Workload:
    """A deployed workload. ``parts`` names its objects by kind."""

    def __init__(
        self, world: World, spec: ServiceSpec, parts: Mapping[str, str], gitops: SimulatedGitOps | None = None
    ) -> None:
        self.gitops = gitops
        self.world, self.spec, self.parts = world, spec, parts
        self.original = self.declared = self.read()
        self.usual_error_ratio = USUAL_ERROR_RATIO if "usual-errors" in spec.traits else 0.0
        self.additions: set[tuple[str, str]] = set()
        """The kind and name of each further object of a fault, such as a workload that it put behind the Service."""
        self.before_upgrade: dict[str, Object] = {}
        """The earlier states, by kind, of the parts that Helm's last revision changed."""
        self._upgraded_at = 0.0
        self.queue_losses: tuple[float, float] | None = None
        """For a consumer with a backlog, the fractions of messages that count as failed and as slow requests."""
        self.migrations: list[Migration] = []
        self.protected_settings: set[str] = set()
        """The settings that a fault changed on purpose, if their names depend on the seed."""
        self.overrides: dict[int, str] = {}
        """The rollback annotations that differ from the usual one, by the second of their release."""
        self.effects: list[Effect] = []
        self.running: list[tuple[Object, Container]] = []
        self._processes: dict[tuple[str, int], tuple[Context, list[Effect]]] = {}

    def read(self, kind: str = "") -> Object:
        """Return the stored workload, or its related object of ``kind`` (such as its Service), or an empty dict."""
        kind = kind or self.spec.kind
        return self.world.api.store.get(KINDS[kind], self.spec.namespace, self.parts.get(kind, "")) or {}

    def read_declaration(self) -> Declaration:
        """Return the stricter value of the workload and its pod template, or else the Namespace's."""
        stored = self.read() or self.original
        namespace = self.world.api.get(kinds.NAMESPACE, None, self.spec.namespace)
        own, template, default = (
            Declaration.parse(dig(obj, "metadata", "annotations", ANNOTATION_ROLLBACK))
            for obj in (stored, get_template(stored), namespace)
        )
        return max(own, template) or default

    def release(self, spec: Object, manager: str) -> None:
        """Deploy a spec. An override of the rollback annotation lasts until the next release."""
        usual = dig(self.original, "metadata", "annotations", ANNOTATION_ROLLBACK)
        annotations = {ANNOTATION_ROLLBACK: self.overrides.get(round(self.world.clock.elapsed()), usual)}
        self.patch({"spec": spec, **({"metadata": {"annotations": annotations}} if self.overrides else {})}, manager)

    def is_target_of(self, incident: Object) -> bool:
        """Return True if an Incident is about the workload or one of its parts."""
        target = incident["spec"].get("targetRef") or {}
        return target.get("namespace") == self.spec.namespace and (target["kind"], target["name"]) in (
            *self.parts.items(),
            *self.additions,
        )

    def list_incidents(self) -> list[Object]:
        """Return the workload's stored Incidents."""
        return list(filter(self.is_target_of, self.world.api.store.scan(kinds.INCIDENT, self.spec.namespace)))

    def list_firing_alerts(self) -> list[Object]:
        """Return the unresolved alerts of the workload's Incidents, including the detector's."""
        return [a for i in self.list_incidents() for a in i["spec"].get("alerts", ()) if not a.get("endsAt")]

    def patch(self, patch: Object, manager: str, kind: str = "") -> None:
        """Apply a user's merge patch. Changes to a workload under GitOps go through git."""
        if not self.read(kind):
            return
        if self.gitops is not None and (manifest := self.gitops.read(self.read(kind))):
            self.gitops.release(merge(manifest, patch))
            return
        if not kind and "gitops" in self.spec.traits:
            manager = _GITOPS_MANAGER
        kind = kind or self.spec.kind
        if manager == "helm":
            now = self.world.clock.elapsed()
            same_upgrade = self.before_upgrade if now == self._upgraded_at else {}
            self.before_upgrade, self._upgraded_at = {kind: self.read(kind)} | same_upgrade, now
        changed = self.world.api.change(
            KINDS[kind],
            self.spec.namespace,
            self.parts[kind],
            lambda old: merge(copy_json(old), patch),
            manager=manager,
        )
        if kind == self.spec.kind:
            self.declared = changed

    def restore_template(self, source: Object, manager: str = _GITOPS_MANAGER) -> None:
        """Replace the pod template with that of an earlier version of the workload."""

        def restore(old: Object) -> Object:
            new: Object = copy_json(old)
            get_template(new).update(copy_json(get_template(source)))
            return new

        if self.gitops is not None and (manifest := self.gitops.read(source)):
            self.gitops.release(restore(manifest))
        elif self.read() and get_template(self.read()) != get_template(source):
            spec = self.spec
            self.declared = self.world.api.change(KINDS[spec.kind], spec.namespace, spec.name, restore, manager=manager)

    def select_behaviour(self, context: Context) -> Behaviour:
        """Return a process's behaviour. A process keeps the configuration that it started with."""
        behaviour = build_healthy_behaviour(context)
        if context.container != get_container(self.original)["name"]:
            return behaviour
        key = uid_of(context.pod), context.restarts
        context = self._processes[key][0] if key in self._processes else context
        self._processes[key] = context, self._list_active_effects(context)
        for effect in self._processes[key][1]:
            worst = {name: max(getattr(behaviour, name), effect.symptom.get(name, 0.0)) for name in _IMPAIRMENTS}
            behaviour = replace(behaviour, **{**effect.symptom, **worst})
        return behaviour

    def refresh(self) -> None:
        """Update the behaviour of running containers for which an injected symptom has started or ended."""
        for pod, container in self.running:
            context, active = self._processes[uid_of(pod), container.restarts]
            if active != self._list_active_effects(context):
                container.reconsider()

    def _list_active_effects(self, context: Context) -> list[Effect]:
        return [effect for effect in self.effects if effect.applies(context)]

    def count_desired(self) -> int:
        """Return the number of pods that should serve, which is 0 for a Job or CronJob."""
        workload = self.read()
        return dig(workload, "spec", "replicas") or dig(workload, "status", "desiredNumberScheduled") or 0

    def count_serving(self) -> int:
        """Count the ready pods that are not about to crash."""
        return sum(is_ready(pod) and _is_serving(container) for pod, container in self.running)

    def count_unimpaired(self) -> int:
        """Count the serving pods that neither fail nor delay requests."""
        return sum(is_ready(pod) and _is_serving(c) and not self._is_impaired(c) for pod, c in self.running)

    def count_endpoints(self) -> int:
        """Count the serving pods that callers can reach through the Service."""
        if "Service" in self.parts and not self.read("Service"):
            return 0
        selector = dig(self.read("Service"), "spec", "selector") or {}
        return self.count_serving() if selector.items() <= labels_of(get_template(self.original)).items() else 0

    def is_healthy(self) -> bool:
        """Return True if every desired pod serves without degradation, or if the last finished Job succeeded."""
        workload = self.read()
        if not workload:
            return False
        if self.spec.kind in BATCH_KINDS:
            results = [result for job in self._list_jobs() if (result := _find_result(job))]
            return not results or bool(
                max(results, key=lambda entry: entry["lastTransitionTime"])["type"] == "Complete"
            )
        status = workload.get("status") or {}
        desired = workload["spec"].get("replicas", status.get("desiredNumberScheduled"))
        updated = status.get("updatedReplicas", status.get("updatedNumberScheduled", 0))
        updated = desired if status.get("abort") else updated
        return bool(desired == updated == status.get("replicas", desired) == self.count_serving()) and not any(
            _is_degraded(container) or self._is_impaired(container) for _, container in self.running
        )

    def has_failed_run(self) -> bool:
        """Return True if the newest Job that has finished or is overdue has failed, or has started no process."""
        due = kube_time(self.world.clock.now() - _MAX_JOB_START_TIME)
        for job in sorted(self._list_jobs(), key=lambda job: job["metadata"]["creationTimestamp"], reverse=True):
            if result := _find_result(job):
                return bool(result["type"] == "Failed")
            if not self.running and (dig(job, "status", "startTime") or due) < due:
                return True
        return False

    def _list_jobs(self) -> list[Object]:
        if self.spec.kind not in BATCH_KINDS or not (workload := self.read()):
            return []
        jobs = self.world.api.store.scan(kinds.JOB, self.spec.namespace)
        return [j for j in jobs if uid_of(workload) in (uid_of(j), dig(j, "metadata", "ownerReferences", 0, "uid"))]

    def _is_impaired(self, container: Container) -> bool:
        return container.behaviour.error_ratio > self.usual_error_ratio or bool(container.behaviour.delay_seconds)


def _find_result(job: Object) -> Object | None:
    return find_condition(job, "Complete") or find_condition(job, "Failed")


def _is_serving(container: Container) -> bool:
    """Return True unless the container is set to exit, exceed its memory limit, fail probes or return errors."""
    behaviour = container.behaviour
    fits = behaviour.memory_bytes < (container.limit("memory") or float("inf"))
    return fits and behaviour.exit_after is None and behaviour.accepts_probes is None and behaviour.answer_status < 400


def _is_degraded(container: Container) -> bool:
    """Return True if the container leaks memory or connections, has a full disk or is CPU-throttled."""
    behaviour = container.behaviour
    leaks = behaviour.memory_growth or (behaviour.database and behaviour.database.leaked_per_second)
    return bool(leaks) or container.is_disk_full or container.cpu_demand > container.cores
