"""Applications of many makes: who calls whom, from which objects, files and logs are written as each make has them.

A fault changes what is meant (an address, a route, a pod) before the evidence is written, so every style has it.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import timedelta
from typing import Any

from incident_agents._diagnosis.engine import diagnose
from incident_commander._core.ports import Object, Series
from incident_commander._facts.redaction.trim import trim
from incident_commander._facts.snapshot.evidence import Evidence, Log
from incident_commander.api import kinds
from incident_commander.api.statement import Diagnosis
from tests.unit.agents.diagnosis import builders as b

EXPLAINED = 420
"""Seconds since the trouble began."""


@dataclass(frozen=True)
class Part:
    """A program. ``does``: what its callers and paths call it, which need not be its name."""

    name: str
    does: str
    image: str
    port: int
    calls: tuple[str, ...] = ()
    place: str = b.NS
    store: str = ""
    replicas: int = 1


@dataclass(frozen=True)
class Link:
    """An address as a program was given it. ``place`` is written only where it is not the caller's own."""

    does: str
    host: str
    port: int
    store: str = ""
    scheme: str = "http"

    @property
    def at(self) -> str:
        """Host and port."""
        return f"{self.host}:{self.port}"


@dataclass(frozen=True)
class Route:
    """Of a gateway."""

    path: str
    host: str
    port: int


@dataclass
class Written:
    """What a style makes of addresses: fields of the container, and files of a ConfigMap that it mounts or reads."""

    env: list[dict[str, Any]] = field(default_factory=list)
    args: list[str] = field(default_factory=list)
    files: dict[str, str] = field(default_factory=dict)
    keys: dict[str, str] = field(default_factory=dict)
    """Of a ConfigMap that becomes the environment."""


Style = Callable[[Sequence[Link]], Written]
Gateway = Callable[[Sequence[Route]], Written]


@dataclass(frozen=True)
class Application:
    """Its parts; the first is the gateway, which routes to each part that serves a path."""

    name: str
    parts: tuple[Part, ...]
    style: Style
    gateway: Gateway
    speech: Mapping[str, str]
    stamp: str


class World:
    """One application in good health, with what has been odd there for months. Faults change it."""

    def __init__(self, application: Application) -> None:
        self.of = application
        self.parts = {part.name: part for part in application.parts}
        self.entry = application.parts[0]
        self.links = {
            part.name: [self._link(part, self.parts[called]) for called in part.calls] for part in application.parts
        }
        served = [p for p in application.parts[1:] if not p.store and p.name in self.entry.calls]
        self.routes = [Route(f"/{p.does}", self._host(self.entry, p), p.port) for p in served]
        self.said: dict[str, list[str]] = {}
        self.specs: dict[str, dict[str, Any]] = {}
        """Fields of the pod that a part has besides."""
        self.containers: dict[str, dict[str, Any]] = {}
        self.statuses: dict[str, dict[str, Any]] = {}
        self.down: set[str] = set()
        """Whose pods are not ready."""
        self.services: dict[str, dict[str, Any]] = {}
        """Changes of a Service's spec."""
        self.replicas: dict[str, int] = {}
        self.nodes = [b.node(name) for name in ("node-a", "node-b", "node-c")]
        self.more: list[Object] = []
        self.events: list[tuple[str, str, str]] = []
        self.series: dict[str, Sequence[Series]] = {}

    def _host(self, caller: Part, called: Part) -> str:
        return called.name if caller.place == called.place else f"{called.name}.{called.place}.svc.cluster.local"

    def _link(self, caller: Part, called: Part) -> Link:
        return Link(called.does, self._host(caller, called), called.port, called.store)

    def give(self, caller: str, does: str, **change: Any) -> Link:
        """Another address for one of the links of a part."""
        links = self.links[caller]
        at = next(n for n, link in enumerate(links) if link.does == does)
        links[at] = replace(links[at], **change)
        return links[at]

    def callers(self, name: str) -> list[str]:
        """Who calls a part, the gateway among them."""
        return [part.name for part in self.of.parts if name in part.calls]

    def complain(self, caller: str, how: str, host: str, port: int, path: str = "") -> None:
        """A part logs that a call failed, in the words of its make."""
        ip = next((self.ip(p.name) for p in self.of.parts if host.split(".")[0] == p.name), "10.96.77.7")
        words = self.of.speech[f"{how}_db" if f"{how}_db" in self.of.speech and port in _STORES else how]
        self.said.setdefault(caller, []).append(words.format(host=host, port=port, path=path or "items", ip=ip))

    def fails(self, name: str, how: str = "refused") -> None:
        """All who call a part complain about it."""
        for caller in self.callers(name):
            link = next(one for one in self._all_links(caller) if one.host.split(".")[0] == name)
            self.complain(caller, how, link.host, link.port, link.does)

    def _all_links(self, caller: str) -> list[Link]:
        return [*self.links[caller], *(Link(r.path[1:], r.host, r.port) for r in self.routes)]

    def ip(self, name: str) -> str:
        """Of its Service."""
        return f"10.96.1.{10 + list(self.parts).index(name)}"

    def node_of(self, name: str) -> str:
        """Where its pods run."""
        return ("node-a", "node-b", "node-c")[list(self.parts).index(name) % 3]

    def pod_name(self, name: str) -> str:
        """Of its first pod."""
        return f"{name}-6d4b75cb6d-abcd0"

    def evidence(self) -> Evidence:
        """Everything, as it is gathered."""
        objects: list[Object] = [*self.nodes, *self.more, *self._leftovers()]
        logs: list[Log] = []
        maps: list[Object] = []
        for part in self.of.parts:
            made, config = self._objects(part)
            objects += made
            maps += config
            logs += self._logs(part)
        names = {o["metadata"]["name"] for o in objects if o["kind"] == "Service"}
        objects += [trim(kinds.CONFIG_MAP, one, names) if one["kind"] == "ConfigMap" else one for one in maps]
        return replace(b.evidence(None, *objects, logs=logs), series=self.series)

    def diagnose(self) -> Diagnosis:
        """Of everything, with an alert that names nobody."""
        return diagnose(self.evidence(), b.incident("HighErrorRate", since=EXPLAINED), b.NOW)

    def _objects(self, part: Part) -> tuple[list[Object], list[Object]]:
        written = self.of.style(self.links[part.name]) if part is not self.entry else self.of.gateway(self.routes)
        container = b.container(
            part.name, part.image, ports=[{"name": "main", "containerPort": part.port, "protocol": "TCP"}]
        )
        container |= {"env": written.env, "args": written.args} if not part.store else {}
        if part is self.of.parts[2]:  # it would call who is at zero, if it were told to
            container["env"] = [*written.env, {"name": "IMPORTER_URL", "value": "http://importer:8080"}]
        spec: dict[str, Any] = dict(self.specs.get(part.name, {}))
        config: list[Object] = []
        if not part.store and (data := written.files or written.keys):
            name = f"{part.name}-config"
            config.append({"apiVersion": "v1", "kind": "ConfigMap", "metadata": b.meta(name), "data": data})
            if written.files:
                spec["volumes"] = [{"name": "config", "configMap": {"name": name}}]
                container["volumeMounts"] = [{"name": "config", "mountPath": "/etc/app"}]
            else:
                container["envFrom"] = [{"configMapRef": {"name": name}}]
        if not part.store and not (data or written.env or written.args):
            name = f"{part.name}-settings"
            container["envFrom"] = [{"secretRef": {"name": name}}]
            config.append({"apiVersion": "v1", "kind": "Secret", "metadata": b.meta(name), "data": {}})
        container |= self.containers.get(part.name, {})
        wanted = self.replicas.get(part.name, part.replicas)
        ready = 0 if part.name in self.down else wanted
        deployment = b.deployment(
            part.name, replicas=wanted, ready=ready, template=b.template(part.name, container, **spec)
        )
        owner = b.replica_set(deployment, "6d4b75cb6d", replicas=wanted, ready=ready)
        status = self.statuses.get(part.name) or b.running(part.name, age=90000)
        pods = [b.pod(owner, f"abcd{n}", status, nodeName=self.node_of(part.name), age=90000) for n in range(wanted)]
        for n, pod in enumerate(pods):
            pod["status"]["podIP"] = f"10.244.{n + 1}.{10 + list(self.parts).index(part.name)}"
        service = b.service(
            part.name, {"app": part.name}, port=part.port, target=part.port, clusterIP=self.ip(part.name)
        )
        service["spec"] |= self.services.get(part.name, {})
        selected = service["spec"]["selector"] == {"app": part.name}
        slices = b.endpoint_slice(service, *([part.name not in self.down] * len(pods) if selected else []))
        events = [b.event(pods[0], reason, text) for name, reason, text in self.events if name == part.name and pods]
        made = [deployment, owner, *pods, service, slices, *events, *config]
        for obj in made:
            obj["metadata"]["namespace"] = part.place
            if obj["kind"] == "Event":
                obj["involvedObject"]["namespace"] = part.place
        return made[: len(made) - len(config)], config

    def _logs(self, part: Part) -> list[Log]:
        """An hour of ordinary work, and what it complains about since the trouble began."""
        if self.replicas.get(part.name) == 0:
            return []
        said = self.said.get(part.name, [])
        lines = []
        for ago in range(3600, 0, -20):
            at = (b.NOW - timedelta(seconds=ago)).strftime(self.of.stamp)
            lines.append(f"{at} {self.of.speech['fine'].format(path=part.does, n=ago)}")
            if ago <= EXPLAINED:
                lines += [f"{at} {line}" for line in said]
        return [Log(part.place, self.pod_name(part.name), part.name, False, tuple(lines))]

    def _leftovers(self) -> list[Object]:
        """Odd for months, and nobody minds: a Service of a version that is gone, and a Deployment at zero."""
        some = self.of.parts[1]
        forgotten = b.service(f"{some.name}-old", {"app": some.name, "track": "old"}, port=8080, target=8080)
        idle = b.deployment("importer", replicas=0, template=b.template("importer", b.container("importer")))
        idle_service = b.service("importer", {"app": "importer"}, port=8080, target=8080)
        settled = b.event(idle, "LeaderElection", "became leader", kind="Normal")
        settled["involvedObject"] = {"kind": "Lease", "name": "scheduler", "namespace": some.place}
        made = [forgotten, b.endpoint_slice(forgotten), idle, idle_service, b.endpoint_slice(idle_service), settled]
        for obj in made:
            obj["metadata"] |= {"namespace": some.place, "creationTimestamp": b.ago(days=200)}
        return made


_STORES = frozenset({3306, 5432, 27017, 6379, 5672, 9092})
