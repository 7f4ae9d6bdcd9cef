"""A workload's top-level controller, pods and revision history, as used by diagnosis."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import cached_property
from typing import Any

from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.revision_health import was_revision_healthy
from incident_agents._diagnosis.topology.server_logs import detect_log_format
from incident_commander._core.ports import Object, Series
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.kube.revisions import (
    Revision,
    has_same_template,
    is_in_newest_revision,
)
from incident_commander._facts.promql import queries
from incident_commander._facts.snapshot.evidence import Evidence, Log, build_target_ref, reference
from incident_commander._facts.workloads.health import WorkloadHealth, assess_workload_health
from incident_commander._facts.workloads.revisions import RevisionHistory, date_last_update
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef

RECENT_ROLLOUT = timedelta(hours=1)
"""A revision younger than this, now or when the symptom began, is suspected."""

_STRATEGY_FIELDS = {"Deployment": "strategy", "DaemonSet": "updateStrategy"}
"""The strategy field of each kind that supports surge pods."""

_MIN_READY_RATIO = 0.75
"""The fraction of its lifetime that a healthy pod is ready. A crash-looping pod is ready only briefly."""


@dataclass(frozen=True)
class Workload:
    """One top controller (or bare pod) with its pods."""

    object: Object
    pods: tuple[Object, ...]
    objects: Objects
    """The controller with its pods, ReplicaSets, ControllerRevisions and Jobs. Kinds that were not read are absent."""
    evidence: Evidence
    now: datetime
    symptom_at: datetime | None
    custom_owner: Object | None = None
    """The owning custom resource, whose operator reverts direct changes to the workload."""
    logs: tuple[Log, ...] = ()

    @cached_property
    def ref(self) -> str:
        """``Kind/namespace/name``."""
        return reference(self.object)

    @cached_property
    def name(self) -> str:
        """The name of the top-level controller."""
        return fields.name(self.object)

    @cached_property
    def namespace(self) -> str:
        """The namespace of the workload."""
        return fields.namespace(self.object)

    @cached_property
    def labels(self) -> dict[str, str]:
        """The labels of the pod template."""
        return fields.strings(self.object, "spec", "template", "metadata", "labels")

    @cached_property
    def log_format(self) -> str:
        """The type of the datastore in whose format all of the workload's containers log, or an empty string."""
        formats = {detect_log_format(log.lines) for log in self.logs if log.lines}
        return formats.pop() if len(formats) == 1 else ""

    @property
    def image(self) -> str:
        """The image of the first container. The others are assumed to be sidecars."""
        return fields.text(self.object, "spec", "template", "spec", "containers", 0, "image")

    @property
    def short_ref(self) -> str:
        """``Kind/name``, the format used in facts."""
        return f"{self.kind}/{self.name}"

    @cached_property
    def target(self) -> TargetRef:
        """A reference to the controller, including its UID."""
        return build_target_ref(self.object)

    @property
    def owning_resource(self) -> Object | None:
        """The custom resource to edit in order to change the workload, or None. It may be the workload itself."""
        custom = kinds.find_kind(fields.text(self.object, "apiVersion"), self.kind) not in kinds.ALL
        return self.custom_owner or (self.object if custom else None)

    @property
    def kind(self) -> str:
        """Kind of the top controller."""
        return fields.text(self.object, "kind")

    @cached_property
    def health(self) -> WorkloadHealth:
        """The health according to the controller's status and pods."""
        return assess_workload_health(self.target, self.objects)

    @cached_property
    def history(self) -> RevisionHistory:
        """The known facts about each revision."""
        records = self.evidence.revision_records.get(fields.text(self.object, "metadata", "uid"), {})
        return RevisionHistory(self.object, self.objects, records, self.pods)

    @cached_property
    def revisions(self) -> tuple[Revision, ...]:
        """The revisions, newest first."""
        return tuple(self.history.revisions)

    @cached_property
    def active_pods(self) -> tuple[Object, ...]:
        """The active pods: those that are not terminating or left over from a finished rollout.

        Failed pods are included only for bare pods and unsuccessful Jobs. Other controllers have already replaced
        theirs.
        """
        keeps_failed = self.kind in ("Job", "CronJob", "Pod") and self.health.healthy is not True
        active = [p for p in self.pods if not pods.is_terminating(p) and (pods.phase(p) != "Failed" or keeps_failed)]
        current = [p for p in active if is_in_newest_revision(p, self.object, self.revisions) is not False]
        return tuple(current if len(current) < len(active) and self.health.rollout_complete else active)

    @cached_property
    def ready(self) -> tuple[Object, ...]:
        """The active pods that are ready."""
        return tuple(p for p in self.active_pods if pods.is_ready(p))

    @property
    def surges(self) -> bool:
        """Whether all desired replicas are ready, so that any additional pod is a rollout's surge pod."""
        desired = self.health.desired
        ready = len(self.ready) if self.pods else self.health.ready or 0
        return self.kind in _STRATEGY_FIELDS and desired is not None and 0 < desired <= ready

    @property
    def recreate_advice(self) -> str:
        """Advice for a rollout in which the new pod waits for a resource that the old pod holds."""
        return Remedy(
            f"Make {self.short_ref} stop an old pod before starting a new one: set maxSurge: 0 and maxUnavailable: 1 "
            "in "
            f"{_STRATEGY_FIELDS.get(self.kind)}.rollingUpdate.",
            target=self.short_ref,
        )

    @property
    def rollout_age(self) -> timedelta | None:
        """The time since the newest revision was rolled out."""
        since = self.revisions[0].since if self.revisions else None
        return max(timedelta(0), self.now - since) if since is not None else None

    @property
    def recent_rollout(self) -> bool:
        """Whether the template changed recently enough to have caused the symptom. The first revision is excluded."""
        return self._has_recent_change(self.revisions)

    @property
    def has_untried_rollout(self) -> bool:
        """Whether there was a recent rollout, other than a return to a revision that served."""
        return self.recent_rollout and not self.history.is_restored

    @property
    def is_rollout_suspect(self) -> bool:
        """Whether a recent rollout may explain a crash.

        A revision that served is suspected only if a user restored it over a working release, which may have
        changed the data.
        """
        if not self.recent_rollout or self.has_untried_rollout:
            return self.recent_rollout
        return self.previous_healthy != "false" and self.history.was_withdrawn(self.earlier[0].template)

    @cached_property
    def recent_release(self) -> bool:
        """Whether there was a recent rollout other than a plain restart."""
        return self._has_recent_change(self.history.releases)

    def _has_recent_change(self, history: Sequence[Revision]) -> bool:
        """Return True if the newest of several revisions is from the last hour or the hour before the first alert."""
        since = date_last_update(history)
        if since is None:
            return False
        if self.now - since <= RECENT_ROLLOUT:
            return True
        return self.symptom_at is not None and timedelta(minutes=-1) <= self.symptom_at - since <= RECENT_ROLLOUT

    def only_newest(self, unhealthy_pods: list[Object]) -> bool:
        """Return True if the given pods all belong to the newest revision, and there is at least one."""
        return bool(unhealthy_pods) and all(
            is_in_newest_revision(p, self.object, self.revisions) is True for p in unhealthy_pods
        )

    @cached_property
    def earlier(self) -> tuple[Revision, ...]:
        """The rollback candidates: older revisions that differ from the newest by more than a restart."""
        return tuple(revision for revision in self.revisions[1:] if not has_same_template(self.revisions[0], revision))

    @cached_property
    def previous_healthy(self) -> str:
        """Whether the latest rollback candidate was healthy: ``true``, ``false`` or ``unknown``."""
        return self._get_revision_health(self.earlier[0]) if self.earlier else "unknown"

    @cached_property
    def served(self) -> Revision | None:
        """The latest rollback candidate that is known to have been healthy."""
        return next((revision for revision in self.earlier if self._get_revision_health(revision) == "true"), None)

    def before(self, cause: Cause) -> Revision | None:
        """Return the last healthy revision if the changes since then can produce the cause, otherwise None."""
        parts = set(cause.record.brought_by.split())
        return self.served if parts & {"any", *self._changed_parts} else None

    @cached_property
    def _changed_parts(self) -> frozenset[str]:
        """The parts of the containers and pod spec that differ from the last healthy revision."""
        if self.served is None:
            return frozenset()
        new, old = self.revisions[0].template, self.served.template
        names = [fields.text(c, "name") for c in list_containers(new)]
        return frozenset(
            part
            for n in names
            for part in list_changed_parts(_find_container(old, n), _find_container(new, n), old, new)
        )

    def _get_revision_health(self, revision: Revision) -> str:
        """Return whether a revision was healthy: ``true``, ``false`` or ``unknown``."""
        healthy = self.history.has_served(revision, measured=self._was_healthy_by_metrics(revision))
        return "unknown" if healthy is None else _format_bool(healthy)

    def _was_healthy_by_metrics(self, revision: Revision) -> bool | None:
        """Return whether the revision's pods were mostly ready or, lacking that metric, ran without restarts."""
        suffix = f":{self.name}" if str(self.evidence.target) != self.ref else ""
        if self.kind != "Deployment":
            unready = self.evidence.metrics.get(f"pods_not_ready{suffix}")
            return was_revision_healthy(self.object, revision, self.revisions, unready) or None
        readiness = self.evidence.metrics.get(f"pods_ready{suffix}") or self.evidence.metrics.get("pods_ready")
        all_series = (*(readiness.series if readiness is not None else ()), *self.evidence.series.get("pods_ready", ()))
        if ready_ratios := _filter_revision_series(all_series, revision):
            return max(series.points[-1][1] for series in ready_ratios) >= _MIN_READY_RATIO
        if all_series:
            return None  # Its pods were too short-lived to be measured, and unready ones do not restart either.
        restarts = self.evidence.metrics.get("container_restarts")
        restart_series = (
            _filter_revision_series(restarts.series, revision) if restarts is not None and not suffix else []
        )
        long_lived = [s for s in restart_series if s.points[-1][0] - s.points[0][0] >= queries.SERVED_SECONDS]
        return all(s.points[-1][1] == s.points[0][1] for s in long_lived) if long_lived else None

    def previous_container(self, name: str) -> dict[str, Any]:
        """Return the container's spec in the previous revision, or an empty dict."""
        return _find_container(self.revisions[1].template, name) if len(self.revisions) > 1 else {}

    def is_injected(self, name: str) -> bool:
        """Return True if the pod template lacks the container, which means that a webhook injected it."""
        return bool(list_containers(fields.mapping(self.object, "spec", "template"))) and not self.template_of(name)

    def template_of(self, name: str) -> dict[str, Any]:
        """Return the container's spec in the pod template, or an empty dict."""
        return _find_container(fields.mapping(self.object, "spec", "template"), name)

    def changed(self, name: str) -> list[str]:
        """Return the parts of the container and pod spec that the newest revision changed."""
        if len(self.revisions) < 2:
            return []
        new, old = self.revisions[0].template, self.revisions[1].template
        return list_changed_parts(_find_container(old, name), _find_container(new, name), old, new)

    def changed_variables(self, name: str) -> list[str]:
        """Return the environment variables that the newest revision added, removed or changed in the container."""
        if len(self.revisions) < 2:
            return []
        new, old = (
            {
                fields.text(variable, "name"): variable
                for variable in fields.items(_find_container(r.template, name), "env")
            }
            for r in self.revisions[:2]
        )
        return [variable for variable in dict.fromkeys((*new, *old)) if new.get(variable) != old.get(variable)]

    def differences(self, name: str) -> list[tuple[Object, str]]:
        """Return the object and path of each container field that the newest revision changed, new before old."""
        locations: list[tuple[Object, str]] = []
        for part in self.changed(name) if len(self.revisions) > 1 else ():
            for key in _CONTAINER_PARTS.get(part, ()):
                new, old = (_find_container(r.template, name) for r in self.revisions[:2])
                for step_new, step_old in _diff_env_paths(new, old) if key == "env" else [(key, key)]:
                    if new.get(key) != old.get(key):
                        sides = zip(self.revisions[:2], (step_new, step_old), strict=True)
                        locations += [(r.source, path) for r, step in sides if (path := _get_field_path(r, name, step))]
        return locations

    def facts(self, pod: Object | None = None, container: str = "") -> dict[str, str]:
        """Return the facts that are common to all hypotheses about this workload."""
        names = {
            "controller": self.short_ref if self.kind != "Pod" else "",
            "container": container,
            "pod": fields.name(pod),
        }
        facts = {fact: name for fact, name in names.items() if name}
        if self.revisions:
            facts["currentRevision"] = str(self.revisions[0].number)
        if self.earlier:
            facts["previousRevision"] = str(self.earlier[0].number)
            facts["previousHealthy"] = self.previous_healthy
        if self.revisions:
            facts["recentRollout"] = _format_bool(self.recent_release)
        if self.rollout_age is not None:
            facts["rolloutAgeSeconds"] = str(int(self.rollout_age.total_seconds()))
        if self.evidence.was_collected(kinds.POD):
            others = [p for p in self.ready if pod is None or fields.name(p) != fields.name(pod)]
            facts["otherReplicasHealthy"] = _format_bool(bool(others))
            facts["readyReplicas"] = str(len(self.ready))
        if self.health.desired is not None and self.kind in queries.KINDS_WITH_PODS:
            facts["desiredReplicas"] = str(self.health.desired)
        return facts


_PROBES = ("livenessProbe", "readinessProbe", "startupProbe")
_CONTAINER_PARTS: dict[str, tuple[str, ...]] = {
    "image": ("image",),
    "command": ("command",),
    "args": ("args",),
    "env": ("env",),
    "config": ("envFrom",),
    "resources": ("resources",),
    "probes": _PROBES,
    "ports": ("ports",),
    "volumes": ("volumeMounts",),
}
_POD_PARTS = {
    "placement": ("nodeSelector", "affinity", "tolerations", "topologySpreadConstraints"),
    "network": ("dnsPolicy", "dnsConfig", "hostAliases", "hostNetwork"),
}


def list_changed_parts(
    old: dict[str, Any], new: dict[str, Any], old_pod: dict[str, Any], new_pod: dict[str, Any]
) -> list[str]:
    """Return the names of the parts that differ between two versions of a container and its pod template."""
    if not old or not new:
        return ["other"] if old or new else []
    parts = [part for part, keys in _CONTAINER_PARTS.items() if any(old.get(k) != new.get(k) for k in keys)]
    if _get_volumes(old_pod) != _get_volumes(new_pod) and "volumes" not in parts:
        parts.append("volumes")
    for part, keys in _POD_PARTS.items():
        if any(fields.value(old_pod, "spec", key) != fields.value(new_pod, "spec", key) for key in keys):
            parts.append(part)
    known_keys = {key for keys in _CONTAINER_PARTS.values() for key in keys}
    if any(old.get(k) != new.get(k) for k in (old.keys() | new.keys()) - known_keys):
        parts.append("other")
    return parts


def describe_parts(parts: Iterable[str], other: str = "container settings") -> str:
    """Join the part names from ``list_changed_parts`` for a message, using ``other`` for unclassified fields."""
    return ", ".join(dict.fromkeys(other if part == "other" else part for part in parts))


def _get_volumes(template: dict[str, Any]) -> Any:
    return fields.value(template, "spec", "volumes")


def list_containers(template: dict[str, Any]) -> list[dict[str, Any]]:
    """Return the template's containers, including init containers."""
    return pods.all_containers(fields.mapping(template, "spec"))


def _find_container(template: dict[str, Any], name: str) -> dict[str, Any]:
    return next((c for c in list_containers(template) if c.get("name") == name), {})


def _diff_env_paths(new: dict[str, Any], old: dict[str, Any]) -> list[tuple[str, str]]:
    """Return the new and old path of each changed environment variable. A path is empty if that side lacks it.

    Variables are cited individually because each name determines whether the value is redacted.
    """
    by_name = [
        {
            fields.text(v, "name"): (v, f"env[{n}].{'value' if 'value' in v else 'valueFrom'}")
            for n, v in enumerate(side.get("env") or ())
            if isinstance(v, dict)
        }
        for side in (new, old)
    ]
    absent: tuple[dict[str, Any], str] = ({}, "")
    pairs = [[side.get(name, absent) for side in by_name] for name in dict.fromkeys((*by_name[0], *by_name[1]))]
    return [(now[1], before[1]) for now, before in pairs if now[0] != before[0]]


def _get_field_path(revision: Revision, name: str, key: str) -> str:
    """Return the path of a container field in the ReplicaSet or ControllerRevision, or an empty string."""
    if not key:
        return ""
    base = "spec.template.spec" if fields.text(revision.source, "kind") == "ReplicaSet" else "data.spec.template.spec"
    for part in ("containers", "initContainers"):
        for n, spec in enumerate(fields.items(revision.template, "spec", part)):
            if spec.get("name") == name:
                return f"{base}.{part}[{n}].{key}"
    return ""


def _filter_revision_series(measured: Sequence[Series], revision: Revision) -> list[Series]:
    """Return the non-empty series of the revision's pods, matched by the ReplicaSet's name as a pod name prefix."""
    namespace = fields.namespace(revision.source)
    in_namespace = (s for s in measured if s.points and s.labels.get("namespace", namespace) == namespace)
    return [s for s in in_namespace if s.labels.get("pod", "").startswith(f"{revision.name}-")]


def _format_bool(value: bool) -> str:
    return "true" if value else "false"
