"""The primitives that fault families are composed of."""

import abc
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Literal

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander.api import kinds
from incident_rehearsal._campaign.manifests import get_container, get_template
from incident_rehearsal._campaign.site import Site
from incident_rehearsal._campaign.workload import KINDS, Effect, Symptom, Workload, get_limit
from incident_rehearsal._simulator.behaviour import MIB, Context, DatabaseClient
from incident_rehearsal._simulator.objects import copy_json, name_of, uid_of
from incident_rehearsal._simulator.patching import merge

NEXT_TAG = "2.14.0"
FROM_START = -float("inf")


@dataclass(frozen=True, kw_only=True)
class Step(abc.ABC):
    """One event of a fault."""

    at: float = 0.0
    """Seconds since the fault began."""
    on: str = ""
    """The role of the companion that the step applies to. Empty for the faulty service."""

    @abc.abstractmethod
    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        """Apply the step to the simulated cluster. ``roles`` has the fault's workloads; "" is the faulty one."""


@dataclass(frozen=True)
class Release(Step):
    """Change the pod template. ``container`` and ``pod`` are merge patches."""

    tag: str = NEXT_TAG
    env: Mapping[str, str] = field(default_factory=dict)
    container: Object = field(default_factory=dict)
    pod: Object = field(default_factory=dict)
    manager: str = "helm"

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        """Roll out the image tag, environment variables and other pod template changes."""
        workload = copy_json(roles[self.on].read())
        container = get_container(workload)
        container.update(merge(container, self.container))
        if self.tag:
            registry, slash, image = container["image"].rpartition("/")
            container["image"] = f"{registry}{slash}{image.partition(':')[0]}:{self.tag}"
        if self.env:
            variables = {variable["name"]: variable for variable in container.get("env") or []}
            variables |= {name: {"name": name, "value": value} for name, value in self.env.items()}
            container["env"] = list(variables.values())
        get_template(workload)["spec"].update(self.pod)
        roles[self.on].release(workload["spec"], self.manager)


@dataclass(frozen=True)
class Edit(Step):
    """Apply a merge patch to the workload, or to its part of another kind."""

    patch: Object
    kind: str = ""
    manager: str = "kubectl-edit"

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        """Merge-patch the workload, or its related object of ``kind``, such as its ConfigMap or Service."""
        roles[self.on].patch(self.patch, self.manager, self.kind)


@dataclass(frozen=True)
class OverwriteTag(Step):
    """Push an unreleased build to the tag that the service runs."""

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        """Make containers that pull the image again start another build."""
        site.world.registry.builds[get_container(roles[self.on].read())["image"]] += 1


@dataclass(frozen=True)
class Create(Step):
    """Create an object in the service's namespace, unless it exists."""

    kind: str
    name: str
    spec: Object

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        """Create the object like ``kubectl apply``, unless it exists."""
        kind, namespace = KINDS[self.kind], roles[self.on].spec.namespace
        if not site.world.api.store.get(kind, namespace, self.name):
            site.world.kubectl_apply(kind, namespace, {"metadata": {"name": self.name}, "spec": self.spec})


@dataclass(frozen=True)
class Delete(Step):
    """Delete the service's part of a kind, if it has one."""

    kind: str

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        """Delete the object like ``kubectl delete``."""
        if stored := roles[self.on].read(self.kind):
            site.world.api.delete(KINDS[self.kind], roles[self.on].spec.namespace, name_of(stored))


@dataclass(frozen=True)
class Behave(Step):
    """Give a symptom to the processes that meet all the conditions. ``{name}`` in a log line is the service's name."""

    symptom: Symptom = field(default_factory=dict)
    of_limit: Mapping[str, float] = field(default_factory=dict)
    """Memory and CPU fields of ``Behaviour``, as multiples of the original limit."""
    scope: Literal["all", "running", "starting", "one-pod", "first-member"] = "all"
    tag: str = ""
    settings: Mapping[str, str | None] = field(default_factory=dict)
    """Variables or configuration files at startup. None matches an unset one."""
    while_running: tuple[str, str] | None = None
    """A role, and the image tag that one of its processes must have."""
    below_endpoints: int = 0
    """Applies while the faulty service has fewer endpoints."""
    min_endpoints: int = 0
    """Applies while the faulty service has at least this many."""
    seconds: float = float("inf")
    upstream: str | None = None
    """A role whose Service the processes call for each request."""
    cycle_seconds: tuple[float, float] = (1.0, 0.0)
    """The times for which the symptom alternately shows and pauses."""

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        """Make the workload's containers show the symptom whenever they meet the step's conditions."""
        workload, clock = roles[self.on], site.world.clock
        began, first_pod = clock.now(), [uid_of(pod) for pod, _ in workload.running[:1]]

        def applies(context: Context) -> bool:
            """Return True if a container has the symptom now. ``context`` describes the container when it started."""
            scopes = {
                "all": True,
                "running": context.now < began,
                "starting": context.now >= began,
                "one-pod": uid_of(context.pod) in first_pod,
                "first-member": name_of(context.pod) == f"{workload.spec.name}-0",
            }
            return (
                scopes[self.scope]
                and (clock.now() - began).total_seconds() < self.seconds
                and (clock.now() - began).total_seconds() % sum(self.cycle_seconds) < self.cycle_seconds[0]
                and self.tag in ("", context.tag)
                and all(context.env.get(key, context.files.get(key)) == value for key, value in self.settings.items())
                and self._holds_for(roles)
            )

        container, symptom = get_container(workload.original), dict(self.symptom)
        limits = {"memory": get_limit(container, "memory", 256 * MIB), "cpu": get_limit(container, "cpu", 1.0)}
        symptom |= {name: ratio * limits[name.partition("_")[0]] for name, ratio in self.of_limit.items()}
        if self.upstream is not None:
            callee = roles[self.upstream].spec
            is_local = callee.namespace == workload.spec.namespace
            symptom["upstreams"] = (callee.name if is_local else f"{callee.name}.{callee.namespace}",)
        if "periodic_log" in symptom:
            symptom["periodic_log"] = symptom["periodic_log"].format(name=roles[""].spec.name)
        workload.effects.append(Effect(symptom, applies))

    def _holds_for(self, roles: Mapping[str, Workload]) -> bool:
        """Return True if the conditions on whole workloads, ``while_running`` and the endpoint counts, are met."""
        if self.while_running:
            role, tag = self.while_running
            if not any(container.spec["image"].endswith(f":{tag}") for _, container in roles[role].running):
                return False
        if self.min_endpoints and roles[""].count_endpoints() < self.min_endpoints:
            return False
        return not self.below_endpoints or roles[""].count_endpoints() < self.below_endpoints


@dataclass(frozen=True)
class Send(Step):
    """Send requests to the service of another role."""

    per_second: float
    to: str = ""

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        """Make each of the workload's pods send ``per_second`` requests to the other workload's Service."""
        site.start_traffic()
        Behave({"requests_per_second": {roles[self.to].spec.name: self.per_second}}, on=self.on).apply(site, roles)


@dataclass(frozen=True)
class Connect(Step):
    """Use sessions of the ``postgres`` companion. A leak ends with the running processes."""

    leaked_per_second: float = 0.0

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        """Make the workload's containers open PostgreSQL sessions. Only those already running leak any."""
        site.start_traffic()
        client = DatabaseClient(roles["postgres"].spec.name, leaked_per_second=self.leaked_per_second)
        Behave({"database": client}, scope="running" if self.leaked_per_second else "all", on=self.on).apply(
            site, roles
        )


@dataclass(frozen=True)
class ReplacePods(Step):
    """Delete the running pods, as node maintenance would."""

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        """Delete the workload's running pods, so that its controller recreates them."""
        for pod, _ in roles[self.on].running:
            site.world.api.delete(kinds.POD, pod["metadata"]["namespace"], name_of(pod))


@dataclass(frozen=True)
class SetNode(Step):
    """Change the state of a node that runs the service. All steps of a fault use the same node."""

    state: Literal["lost", "pressure", "ready", "cordoned", "uncordoned"]

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        """Change the state of the fault's node. The first such step picks the node of the workload's first pod."""
        workload, world = roles[self.on], site.world
        current = next((pod["spec"]["nodeName"] for pod, _ in workload.running), "node-1")
        name = site.faulty_nodes.setdefault(workload.spec.key, current)
        if self.state in ("cordoned", "uncordoned"):
            patch = {"spec": {"unschedulable": self.state == "cordoned" or None}}
            world.api.change(kinds.NODE, None, name, lambda old: merge(copy_json(old), patch), manager="kubectl")
        else:
            {"lost": world.lose_node, "pressure": world.press_node, "ready": world.regain_node}[self.state](name)


@dataclass(frozen=True)
class FillVolume(Step):
    """Set the used fraction of the service's volume, and the fraction that each pod writes per hour."""

    used: float
    per_hour: float

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        """Set the disk usage of the workload's PersistentVolumeClaim and the rate at which its pods fill it."""
        claim = roles[self.on].read("PersistentVolumeClaim")
        size = float(fields.quantity(claim, "spec", "resources", "requests", "storage") or 0)
        site.volumes.used_bytes[uid_of(claim)] = self.used * size
        Behave({"written_bytes_per_second": self.per_hour * size / 3600}, on=self.on).apply(site, roles)


@dataclass(frozen=True)
class OpenIncident(Step):
    """Create an Incident without an alert: a prediction for ``resource`` if it is set, else a user's report."""

    resource: str = ""
    kind: str = ""
    namespace: str = ""
    queries: Mapping[str, str] = field(default_factory=dict)
    """The user's own ``usage`` and ``limit`` for a prediction."""

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        """Create an Incident for the workload, or for its related object of ``kind``."""
        target = roles[self.on].read(self.kind)
        ref = {key: target[key] for key in ("apiVersion", "kind")}
        ref |= {key: target["metadata"][key] for key in ("namespace", "name")}
        spec: Object = {"targetRef": ref}
        if self.resource:
            spec |= {"predicted": True, "prediction": {"resource": self.resource, **self.queries}}
        body = {"metadata": {"generateName": f"{ref['name']}-"}, "spec": spec}
        site.world.apply(kinds.INCIDENT, self.namespace or ref["namespace"], body)
