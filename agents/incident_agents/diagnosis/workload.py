"""A workload as diagnosis sees it: its top controller, its pods, and what its newest revision changed."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import cached_property
from typing import Any

from incident_agents.diagnosis.reigns import reigned_well
from incident_agents.diagnosis.remedy import Remedy
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef
from incident_commander.evidence import fields, pods, queries
from incident_commander.evidence.evidence import Evidence, reference, target_of
from incident_commander.evidence.health import WorkloadHealth, workload_health
from incident_commander.evidence.owners import Objects
from incident_commander.evidence.revisions import (
    Revision,
    in_newest,
    releases,
    revisions,
    same_program,
    served,
)
from incident_commander.ports import Object, Series

RECENT_ROLLOUT = timedelta(hours=1)
"""A revision younger than this, now or when the symptom began, is suspected."""

_STRATEGIES = {"Deployment": "strategy", "DaemonSet": "updateStrategy"}
"""Of the kinds that may start a new pod beside the old one."""

_MOSTLY = 0.75
"""Share of its life in which a pod that serves is ready; one that fails at every start is so for moments."""


@dataclass(frozen=True)
class Workload:
    """One top controller (or bare pod) with its pods."""

    object: Object
    pods: tuple[Object, ...]
    own: Objects
    """Itself, its pods, ReplicaSets, ControllerRevisions and Jobs; a kind that was not read is absent."""
    evidence: Evidence
    now: datetime
    symptom_at: datetime | None
    made_by: Object | None = None
    """The custom resource that it is made from, which takes back what is changed here."""

    @cached_property
    def ref(self) -> str:
        """``Kind/namespace/name``."""
        return reference(self.object)

    @cached_property
    def name(self) -> str:
        """Of the top controller."""
        return fields.name(self.object)

    @cached_property
    def namespace(self) -> str:
        """Where it is."""
        return fields.namespace(self.object)

    @cached_property
    def labels(self) -> dict[str, str]:
        """That its template gives to pods."""
        return fields.strings(self.object, "spec", "template", "metadata", "labels")

    @property
    def image(self) -> str:
        """That of its first container: the others help it."""
        return fields.text(self.object, "spec", "template", "spec", "containers", 0, "image")

    @property
    def short(self) -> str:
        """``Kind/name``, as facts say it."""
        return f"{self.kind}/{self.name}"

    @cached_property
    def target(self) -> TargetRef:
        """A reference to this incarnation."""
        return target_of(self.object)

    @property
    def maker(self) -> Object | None:
        """What is to be changed instead of it, or by other means: a custom resource; None where there is none."""
        custom = kinds.kind_of(fields.text(self.object, "apiVersion"), self.kind) is None
        return self.made_by or (self.object if custom else None)

    @property
    def kind(self) -> str:
        """Kind of the top controller."""
        return fields.text(self.object, "kind")

    @cached_property
    def health(self) -> WorkloadHealth:
        """By status and pods."""
        return workload_health(self.target, self.own)

    @cached_property
    def revisions(self) -> tuple[Revision, ...]:
        """Newest first."""
        return tuple(revisions(self.object, self.own))

    @cached_property
    def living(self) -> tuple[Object, ...]:
        """Pods that count: neither being deleted nor left over from a finished rollout.

        Failed pods of Jobs and bare pods do count; those of other controllers were replaced already, and those of
        a Job that has completed were tried again.
        """
        keeps_failed = self.kind in ("Job", "CronJob", "Pod") and self.health.healthy is not True
        left = [p for p in self.pods if not pods.terminating(p) and (pods.phase(p) != "Failed" or keeps_failed)]
        if self.health.rollout_complete:
            left = [p for p in left if in_newest(p, self.object, self.revisions) is not False]
        return tuple(left)

    @cached_property
    def ready(self) -> tuple[Object, ...]:
        """Living pods that are ready."""
        return tuple(p for p in self.living if pods.ready(p))

    @property
    def surges(self) -> bool:
        """Whether as many pods are ready as are wanted, so that one more is there only to replace one of them."""
        desired = self.health.desired
        ready = len(self.ready) if self.pods else self.health.ready or 0
        return self.kind in _STRATEGIES and desired is not None and 0 < desired <= ready

    @property
    def one_by_one(self) -> str:
        """What its rollout needs where the new pod waits for what the old one holds."""
        return Remedy(
            f"Let {self.short} end an old pod before it starts a new one: maxSurge: 0 and maxUnavailable: 1 in "
            f"{_STRATEGIES.get(self.kind)}.rollingUpdate.",
            target=self.short,
        )

    @property
    def rollout_age(self) -> timedelta | None:
        """Since when the newest revision is the newest."""
        since = self.revisions[0].since if self.revisions else None
        return max(timedelta(0), self.now - since) if since is not None else None

    @property
    def recent_rollout(self) -> bool:
        """Whether a change of the template can have brought the symptom. The very first revision is no change."""
        return self._recent(self.revisions)

    @cached_property
    def recent_release(self) -> bool:
        """The same, but that a mere restart is no change."""
        return self._recent(releases(self.revisions))

    def _recent(self, known: Sequence[Revision]) -> bool:
        since = known[0].since if len(known) > 1 else None
        if since is None:
            return False
        if self.now - since <= RECENT_ROLLOUT:
            return True
        return self.symptom_at is not None and timedelta(minutes=-1) <= self.symptom_at - since <= RECENT_ROLLOUT

    def only_newest(self, sick: list[Object]) -> bool:
        """Whether all of the sick pods are of the newest revision."""
        return bool(sick) and all(in_newest(p, self.object, self.revisions) is True for p in sick)

    @cached_property
    def earlier(self) -> tuple[Revision, ...]:
        """The revisions that there is a way back to: of another program than the newest, which no restart makes."""
        return tuple(revision for revision in self.revisions[1:] if not same_program(self.revisions[0], revision))

    @cached_property
    def previous_healthy(self) -> str:
        """Whether the latest of the earlier ones has served: ``true``, ``false`` or ``unknown``."""
        return self._served(self.earlier[0]) if self.earlier else "unknown"

    @cached_property
    def served(self) -> Revision | None:
        """The latest of the earlier ones that is known to have served."""
        return next((revision for revision in self.earlier if self._served(revision) == "true"), None)

    def before(self, cause: Cause) -> Revision | None:
        """The same, where the newest revision can have brought the cause, by what it changed."""
        parts = set(cause.record.brought_by.split())
        return self.served if parts & {"any", *self._released} else None

    @cached_property
    def _released(self) -> frozenset[str]:
        """What the newest program changed in any container, or around them."""
        if not self.earlier:
            return frozenset()
        new, old = self.revisions[0].template, self.earlier[0].template
        names = [fields.text(c, "name") for c in containers_of(new)]
        return frozenset(part for n in names for part in changes(_container(old, n), _container(new, n), old, new))

    def _served(self, revision: Revision) -> str:
        shown = served(revision, self.object, self.revisions, self.pods)
        measured = self._measured(revision) if shown is None else shown
        return "unknown" if measured is None else _yes(measured)

    def _measured(self, revision: Revision) -> bool | None:
        """Whether its pods were ready most of the time; of a recording, whether they ran on."""
        whose = f":{self.name}" if str(self.evidence.target) != self.ref else ""
        if self.kind != "Deployment":
            unready = self.evidence.metrics.get(f"pods_not_ready{whose}")
            return reigned_well(self.object, revision, self.revisions, unready) or None
        asked = self.evidence.metrics.get(f"pods_ready{whose}") or self.evidence.metrics.get("pods_ready")
        known = (*(asked.series if asked is not None else ()), *self.evidence.series.get("pods_ready", ()))
        if shares := _of_revision(known, revision):
            return max(series.points[-1][1] for series in shares) >= _MOSTLY
        restarts = self.evidence.metrics.get("container_restarts")
        seen = _of_revision(restarts.series, revision) if restarts is not None and not whose else []
        lasting = [s for s in seen if s.points[-1][0] - s.points[0][0] >= queries.SERVED_SECONDS]
        return all(s.points[-1][1] == s.points[0][1] for s in lasting) if lasting else None

    def previous_container(self, name: str) -> dict[str, Any]:
        """Spec of the container in the previous revision, or an empty object."""
        return _container(self.revisions[1].template, name) if len(self.revisions) > 1 else {}

    def lacks(self, name: str) -> bool:
        """Whether its template has no such container though its pods have: admission added it, and sets it up."""
        return bool(containers_of(fields.mapping(self.object, "spec", "template"))) and not self.template_of(name)

    def template_of(self, name: str) -> dict[str, Any]:
        """The container as its template has it, or an empty object."""
        return _container(fields.mapping(self.object, "spec", "template"), name)

    def changed(self, name: str) -> list[str]:
        """What the newest revision changed in a container and its surroundings."""
        if len(self.revisions) < 2:
            return []
        new, old = self.revisions[0].template, self.revisions[1].template
        return changes(_container(old, name), _container(new, name), old, new)

    def changed_variables(self, name: str) -> list[str]:
        """Names of the environment variables that the newest revision added, removed or changed in a container."""
        if len(self.revisions) < 2:
            return []
        new, old = (
            {fields.text(variable, "name"): variable for variable in fields.items(_container(r.template, name), "env")}
            for r in self.revisions[:2]
        )
        return [variable for variable in dict.fromkeys((*new, *old)) if new.get(variable) != old.get(variable)]

    def differences(self, name: str) -> list[tuple[Object, str]]:
        """Where the fields that the newest revision changed in a container stand: object and path, new before old."""
        found: list[tuple[Object, str]] = []
        for part in self.changed(name) if len(self.revisions) > 1 else ():
            for key in _PARTS.get(part, ()):
                new, old = (_container(r.template, name) for r in self.revisions[:2])
                for step_new, step_old in _variables(new, old) if key == "env" else [(key, key)]:
                    if new.get(key) != old.get(key):
                        places = zip(self.revisions[:2], (step_new, step_old), strict=True)
                        found += [(r.source, path) for r, step in places if (path := _path(r, name, step))]
        return found

    def facts(self, pod: Object | None = None, container: str = "") -> dict[str, str]:
        """The facts that any hypothesis about this workload may carry (see ``facts``)."""
        named = {
            "controller": self.short if self.kind != "Pod" else "",
            "container": container,
            "pod": fields.name(pod),
        }
        found = {fact: name for fact, name in named.items() if name}
        if self.revisions:
            found["currentRevision"] = str(self.revisions[0].number)
        if self.earlier:
            found["previousRevision"] = str(self.earlier[0].number)
            found["previousHealthy"] = self.previous_healthy
        if self.revisions:
            found["recentRollout"] = _yes(self.recent_release)
        if self.rollout_age is not None:
            found["rolloutAgeSeconds"] = str(int(self.rollout_age.total_seconds()))
        if self.evidence.asked(kinds.POD):
            others = [p for p in self.ready if pod is None or fields.name(p) != fields.name(pod)]
            found["otherReplicasHealthy"] = _yes(bool(others))
            found["readyReplicas"] = str(len(self.ready))
        if self.health.desired is not None and self.kind in queries.KINDS_WITH_PODS:
            found["desiredReplicas"] = str(self.health.desired)
        return found


_PROBES = ("livenessProbe", "readinessProbe", "startupProbe")
_PARTS: dict[str, tuple[str, ...]] = {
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
_OF_PODS = {
    "placement": ("nodeSelector", "affinity", "tolerations", "topologySpreadConstraints"),
    "network": ("dnsPolicy", "dnsConfig", "hostAliases", "hostNetwork"),
}


def changes(old: dict[str, Any], new: dict[str, Any], old_pod: dict[str, Any], new_pod: dict[str, Any]) -> list[str]:
    """Names of what differs between two versions of a container (and of its pod template)."""
    if not old or not new:
        return ["other"] if old or new else []
    found = [part for part, keys in _PARTS.items() if any(old.get(k) != new.get(k) for k in keys)]
    if _volumes(old_pod) != _volumes(new_pod) and "volumes" not in found:
        found.append("volumes")
    for part, keys in _OF_PODS.items():
        if any(fields.value(old_pod, "spec", key) != fields.value(new_pod, "spec", key) for key in keys):
            found.append(part)
    known = {key for keys in _PARTS.values() for key in keys}
    if any(old.get(k) != new.get(k) for k in (old.keys() | new.keys()) - known):
        found.append("other")
    return found


def _volumes(template: dict[str, Any]) -> Any:
    return fields.value(template, "spec", "volumes")


def containers_of(template: dict[str, Any]) -> list[dict[str, Any]]:
    """With its init containers."""
    return pods.all_containers(fields.mapping(template, "spec"))


def _container(template: dict[str, Any], name: str) -> dict[str, Any]:
    return next((c for c in containers_of(template) if c.get("name") == name), {})


def _variables(new: dict[str, Any], old: dict[str, Any]) -> list[tuple[str, str]]:
    """Of the variables that differ, where each stands in both; empty where it is in one only.

    One by one, since the name of each decides whether its value may be shown.
    """
    places = [
        {
            fields.text(v, "name"): (v, f"env[{n}].{'value' if 'value' in v else 'valueFrom'}")
            for n, v in enumerate(side.get("env") or ())
            if isinstance(v, dict)
        }
        for side in (new, old)
    ]
    absent: tuple[dict[str, Any], str] = ({}, "")
    pairs = [[side.get(name, absent) for side in places] for name in dict.fromkeys((*places[0], *places[1]))]
    return [(now[1], before[1]) for now, before in pairs if now[0] != before[0]]


def _path(revision: Revision, name: str, key: str) -> str:
    """Of a container's field in what a revision is kept in; empty when the container or the field is not there."""
    if not key:
        return ""
    base = "spec.template.spec" if fields.text(revision.source, "kind") == "ReplicaSet" else "data.spec.template.spec"
    for part in ("containers", "initContainers"):
        for n, spec in enumerate(fields.items(revision.template, "spec", part)):
            if spec.get("name") == name:
                return f"{base}.{part}[{n}].{key}"
    return ""


def _of_revision(measured: Sequence[Series], revision: Revision) -> list[Series]:
    place = fields.namespace(revision.source)
    here = (s for s in measured if s.points and s.labels.get("namespace", place) == place)
    return [s for s in here if s.labels.get("pod", "").startswith(f"{revision.name}-")]


def _yes(value: bool) -> str:
    return "true" if value else "false"
