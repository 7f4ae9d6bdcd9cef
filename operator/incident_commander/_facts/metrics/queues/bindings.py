"""Which queues a workload consumes or produces, and how that is known. Pure."""

import enum
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace

from pydantic import ValidationError

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import pod_spec
from incident_commander._facts.kube.ownership import selects_template
from incident_commander._facts.promql.queue_catalogue import CLIENT_METRICS, FAMILIES, System, find_families
from incident_commander._facts.promql.selectors import METRIC_NAME
from incident_commander._facts.redaction.queue_settings import (
    Address,
    Setting,
    find_vhost,
    list_command,
    list_group_names,
    list_queue_names,
    list_settings,
    parse_address,
    parse_names,
    read_environment,
    split_words,
)
from incident_commander._facts.workloads.calls import parse_service_host
from incident_commander._lazy_regex import compile_lazily
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef
from incident_commander.api.service_profile import Queue, ServiceProfile, select_profile

SCALED_OBJECT = kinds.Kind("keda.sh", "v1alpha1", "scaledobjects", "ScaledObject")
BINDING_KINDS = (kinds.SERVICE, kinds.CONFIG_MAP, kinds.HORIZONTAL_POD_AUTOSCALER, SCALED_OBJECT, kinds.SERVICE_PROFILE)
"""The kinds that bindings are derived from, besides the workloads."""
WORKLOAD_KINDS = (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.ROLLOUT)

_READS = compile_lazily(r"\b(consum\w*|subscri\w*|listen\w*|read|input|in|inbound|incoming|source|from)\b")
_WRITES = compile_lazily(
    r"\b(produc(e|es|er)|publish\w*|write|output|out|outbound|outgoing|sink|target|dest\w*|to|next|reply|results?"
    r"|dlq|dead|errors?|failed)\b"
)
_WORKER = compile_lazily(r"\b(work|workers?|consumers?|consume|subscriber|listener|processor)\b")
_PRODUCER = compile_lazily(r"\b(producer|produce|publisher|publish|enqueue|beat|scheduler|cron|loadgen|generator)\b")
_MONITOR = compile_lazily(r"\b(exporter|flower)\b")
_MONITORING_PORT = compile_lazily(r"metrics|prom|monitor|health|telemetry")
_DEFAULT_QUEUES = frozenset(family.default_queue for family in FAMILIES)
_TRIGGERS = {
    "kafka": (System.KAFKA, "topic", "consumerGroup", "bootstrapServers", ""),
    "apache-kafka": (System.KAFKA, "topic", "consumerGroup", "bootstrapServers", ""),
    "rabbitmq": (System.RABBITMQ, "queueName", "", "host", "vhostName"),
    "aws-sqs-queue": (System.SQS, "queueURL", "", "", ""),
    "nats-jetstream": (System.NATS, "stream", "consumer", "natsServerMonitoringEndpoint", "account"),
    "redis": (System.REDIS, "listName", "", "address", "databaseIndex"),
    "redis-streams": (System.REDIS, "stream", "consumerGroup", "address", "databaseIndex"),
    "redis-cluster": (System.REDIS, "listName", "", "addresses", ""),
    "redis-cluster-streams": (System.REDIS, "stream", "consumerGroup", "addresses", ""),
    "redis-sentinel": (System.REDIS, "listName", "", "addresses", "databaseIndex"),
    "redis-sentinel-streams": (System.REDIS, "stream", "consumerGroup", "addresses", "databaseIndex"),
}
"""For each type of KEDA trigger: its broker, and the keys of the queue, the group, the address and the space."""


class Role(enum.StrEnum):
    """A workload's use of a queue."""

    CONSUMES = "consumes"
    PRODUCES = "produces"


class Origin(enum.StrEnum):
    """The source of a binding."""

    PROFILE = "ServiceProfile"
    KEDA = "KEDA"
    HPA = "HPA"
    METRICS = "metrics"
    SETTINGS = "settings"


class Strength(enum.IntEnum):
    """How well a binding's role is known."""

    POSSIBLE = 1
    """Only the presence or absence of requests suggests the role."""
    LIKELY = 2
    """The workload's name or command suggests the role."""
    STATED = 3
    """A declaration, an autoscaler, a metric, a worker's command or the setting's name states the role."""


@dataclass(frozen=True, slots=True)
class Binding:
    """A workload's use of a queue, topic or stream. Either ``queue`` or ``group`` can be unknown, and is then empty."""

    queue: str
    role: Role
    origin: Origin
    strength: Strength = Strength.STATED
    group: str = ""
    brokers: tuple[Address, ...] = ()
    """The brokers that could hold the queue. The host of a Service is ``NAME.NAMESPACE.svc``."""
    declared: Queue | None = None

    @property
    def systems(self) -> frozenset[System]:
        """The kinds of broker that could hold the queue. Redis alone may be a cache beside a broker in a Secret."""
        known = frozenset(broker.system for broker in self.brokers)
        return known if known - {System.REDIS} else frozenset(System)

    def matches(self, queue: str, group: str = "") -> bool:
        """Return True if the queue or the group is this binding's, and neither differs."""
        own_queue = self.queue.removeprefix("queue:")  # Sidekiq's key in Redis
        pairs = [pair for pair in ((own_queue, queue.removeprefix("queue:")), (self.group, group)) if all(pair)]
        return bool(pairs) and all(own == other for own, other in pairs)

    def may_share_broker(self, other: Binding) -> bool:
        """Return False if the two bindings are known to use different brokers, vhosts or databases."""
        return may_be_same_broker(self.brokers, other.brokers) and bool(self.systems & other.systems)


def may_be_same_broker(first: Sequence[Address], second: Sequence[Address]) -> bool:
    """Return False if both lists have brokers of one system, and none of these can be the same."""
    pairs = [(a, b) for a in first for b in second if a.system is b.system and a.host and b.host]
    return not pairs or any(a.host == b.host and (a.space == b.space or not (a.space and b.space)) for a, b in pairs)


class Bindings:
    """Derives bindings from workloads and objects of ``BINDING_KINDS``, in any namespaces. Each needs its ``kind``."""

    def __init__(self, objects: Iterable[Object]) -> None:
        self._objects: dict[tuple[str, str], dict[str, Object]] = defaultdict(dict)
        self._known: dict[int, tuple[Object, list[Binding]]] = {}
        for obj in objects:
            self._objects[fields.text(obj, "kind"), fields.namespace(obj)][fields.name(obj)] = obj

    def list_workloads(self) -> list[Object]:
        """Return the workloads among the objects."""
        names = {kind.kind for kind in WORKLOAD_KINDS}
        return [obj for (kind, _), named in self._objects.items() if kind in names for obj in named.values()]

    def find_service(self, host: str) -> Object | None:
        """Return the Service behind a binding's host, if it is among the objects."""
        return self._get(kinds.SERVICE, parse_service_host(host, "")[0]).get(host.partition(".")[0])

    def list_for(self, workload: Object) -> list[Binding]:
        """Return a workload's bindings. The strongest source that names a consumed queue replaces the others."""
        if id(workload) not in self._known:  # The entry retains the workload, so its id is not reused.
            self._known[id(workload)] = workload, self._derive(workload)
        return list(self._known[id(workload)][1])

    def _derive(self, workload: Object) -> list[Binding]:
        settings = list_settings(workload, self._get(kinds.CONFIG_MAP, fields.namespace(workload)))
        brokers = self._parse_brokers(workload, settings)
        declared = list(self._iter_declared(workload, brokers))
        inferred = list(self._iter_inferred(workload, settings, brokers))
        scaled = [*self._iter_triggers(workload, brokers), *self._iter_external_metrics(workload, brokers)]
        consumed = [b for b in inferred if b.role is Role.CONSUMES and not declared]
        if scaled:  # An autoscaler need not watch every queue of a worker.
            consumed = [b for b in consumed if b.strength is Strength.STATED]
        bindings = declared or scaled
        for added in (consumed, [b for b in inferred if b.role is Role.PRODUCES]):
            distinct = {(b.queue, b.group): b for b in sorted(added, key=lambda b: b.strength)}.values()
            bindings += [b for b in distinct if not any(known.matches(b.queue, b.group) for known in bindings)]
        return bindings

    def list_brokers(self, workload: Object) -> tuple[Address, ...]:
        """Return the brokers in a workload's settings."""
        config_maps = self._get(kinds.CONFIG_MAP, fields.namespace(workload))
        return self._parse_brokers(workload, list_settings(workload, config_maps))

    def _get(self, kind: kinds.Kind, namespace: str) -> Mapping[str, Object]:
        return self._objects.get((kind.kind, namespace), {})

    def _parse_brokers(self, workload: Object, settings: Sequence[Setting]) -> tuple[Address, ...]:
        addresses = [(setting, address) for setting in settings if (address := parse_address(setting))]
        # A task framework's result backend and an application's cache hold no queue.
        addresses = [(s, a) for s, a in addresses if not re.search(r"\b(backend|cache)\b", s.words)]
        vhost = find_vhost(settings) if addresses else ""
        return tuple(
            dict.fromkeys(
                Address(system, self._qualify(host, workload), space or (vhost if system is System.RABBITMQ else ""))
                for _, (system, host, space) in addresses
            )
        )

    def _qualify(self, host: str, workload: Object) -> str:
        """Spell every name of a Service alike, and follow an ExternalName. Two labels could also be a domain."""
        if re.fullmatch(r"[^.]+-\d+\.[^.]+(\.[^.]+\.svc(\..*)?)?", host) and (
            ".svc" in host or host.partition(".")[2] in self._get(kinds.SERVICE, fields.namespace(workload))
        ):
            host = host.partition(".")[2]  # a pod of a StatefulSet
        namespace, name = parse_service_host(host, fields.namespace(workload))
        if alias := fields.text(self._get(kinds.SERVICE, namespace).get(name), "spec", "externalName"):
            host, (namespace, name) = alias, parse_service_host(alias, namespace)
        return f"{name}.{namespace}.svc" if name else host

    def _iter_declared(self, workload: Object, brokers: tuple[Address, ...]) -> Iterator[Binding]:
        namespace, profiles = fields.namespace(workload), []
        for obj in self._get(kinds.SERVICE_PROFILE, namespace).values():
            if fields.items(obj, "spec", "queues"):
                with suppress(ValidationError):
                    profiles.append(ServiceProfile.model_validate(obj))
        if not profiles:
            return
        api_version, kind = fields.text(workload, "apiVersion"), fields.text(workload, "kind")
        target = TargetRef(api_version=api_version, kind=kind, namespace=namespace, name=fields.name(workload))
        profile = select_profile(target, fields.strings(workload, "metadata", "labels"), profiles)
        for queue in (profile.spec.queues or ()) if profile else ():
            role = Role(queue.role.lower())
            yield Binding(queue.name, role, Origin.PROFILE, group=queue.consumer_group, brokers=brokers, declared=queue)

    def _list_autoscalers(self, kind: kinds.Kind, workload: Object) -> list[Object]:
        return [
            autoscaler
            for autoscaler in self._get(kind, fields.namespace(workload)).values()
            if fields.text(autoscaler, "spec", "scaleTargetRef", "name") == fields.name(workload)
            and (fields.text(autoscaler, "spec", "scaleTargetRef", "kind") or "Deployment") == workload.get("kind")
        ]

    def _iter_triggers(self, workload: Object, brokers: tuple[Address, ...]) -> Iterator[Binding]:
        containers = fields.items(pod_spec(workload), "containers") or [{}]
        for scaled in self._list_autoscalers(SCALED_OBJECT, workload):
            source = fields.text(scaled, "spec", "scaleTargetRef", "envSourceContainerName")
            container = next((c for c in containers if c.get("name") == source), containers[0])
            variables = read_environment(container, self._get(kinds.CONFIG_MAP, fields.namespace(workload)))
            for trigger in fields.items(scaled, "spec", "triggers"):
                metadata = fields.strings(trigger, "metadata")
                if fields.text(trigger, "type") not in _TRIGGERS or metadata.get("useRegex") == "true":
                    continue
                system, *keys = _TRIGGERS[fields.text(trigger, "type")]
                queue, group, host, space = (
                    metadata.get(key) or variables.get(metadata.get(f"{key}FromEnv", ""), "") for key in keys
                )
                address = parse_address(Setting(f"{system.name}_HOST", host))
                address = address and address._replace(host=self._qualify(address.host, workload))
                address = address or next((b for b in brokers if b.system is system), Address(system, ""))
                space = f"db{space}" if space and system is System.REDIS else space
                own = (address._replace(space=space or address.space),)
                for name in list_queue_names(Setting("queue", queue)) or ([""] if group else []):
                    yield Binding(name, Role.CONSUMES, Origin.KEDA, group=group, brokers=own)

    def _iter_external_metrics(self, workload: Object, brokers: tuple[Address, ...]) -> Iterator[Binding]:
        for autoscaler in self._list_autoscalers(kinds.HORIZONTAL_POD_AUTOSCALER, workload):
            for metric in fields.items(autoscaler, "spec", "metrics"):
                labels = fields.strings(metric, "external", "metric", "selector", "matchLabels")
                queue, group = _read_queue_labels(fields.text(metric, "external", "metric", "name"), labels)
                if queue or group:
                    yield Binding(queue, Role.CONSUMES, Origin.HPA, group=group, brokers=brokers)

    def _iter_inferred(
        self, workload: Object, settings: Sequence[Setting], brokers: tuple[Address, ...]
    ) -> Iterator[Binding]:
        groups = [name for setting in settings for name in list_group_names(setting)]
        named = [(setting, name) for setting in settings for name in list_queue_names(setting)]
        config_maps = self._get(kinds.CONFIG_MAP, fields.namespace(workload))
        containers = fields.items(pod_spec(workload), "containers")
        commands = [list_command(c, read_environment(c, config_maps)) for c in containers]
        tasks = [name for command in commands for name in _list_task_queues(command)]
        if not (groups or named or tasks or brokers):
            return
        images = (fields.text(c, "image").rpartition("/")[2].partition(":")[0] for c in containers[:1])
        programs = (word for command in commands[:1] for word in command if not word.startswith("-"))
        signs = [split_words(fields.name(workload)), split_words(" ".join(programs)), *map(split_words, images)]
        if not tasks and any(map(_MONITOR.search, signs)):
            return
        role, strength = self._infer_role(workload, signs)
        base = Binding("", Role.CONSUMES, Origin.SETTINGS, brokers=brokers)
        yield from (replace(base, queue=name) for name in tasks)
        member = Strength.STATED if role is Role.CONSUMES else Strength.LIKELY
        inputs = [name for s, name in named if _READS.search(s.words) and not _WRITES.search(s.words)]
        for setting, name in named:
            if _WRITES.search(setting.words):
                yield replace(base, queue=name, role=Role.PRODUCES)
            elif tasks and set(tasks) <= _DEFAULT_QUEUES:  # Without an option, the worker's settings choose its queues.
                yield replace(base, queue=name, strength=Strength.LIKELY)
            elif tasks or (inputs and name not in inputs):
                yield replace(base, queue=name, role=Role.PRODUCES, strength=Strength.POSSIBLE)
            elif groups and (role, strength) == (Role.PRODUCES, Strength.LIKELY):  # It shares a consumer's settings.
                yield replace(base, queue=name, role=role, strength=strength)
            elif groups:
                yield from (replace(base, queue=name, group=group, strength=member) for group in groups)
            else:
                yield replace(base, queue=name) if inputs else replace(base, queue=name, role=role, strength=strength)
        if (role, strength) != (Role.PRODUCES, Strength.LIKELY):
            yield from (replace(base, group=group, strength=member) for group in groups)
        if not (groups or named or tasks) and role is Role.CONSUMES and base.systems != frozenset(System):
            yield replace(base, strength=strength)  # Only its client metrics can name the queue.

    def _infer_role(self, workload: Object, signs: Sequence[str]) -> tuple[Role, Strength]:
        """Infer the role from the workload's name, command or image, or else from whether it receives requests."""
        for words in signs:
            if bool(_WORKER.search(words)) != bool(_PRODUCER.search(words)):
                return Role.CONSUMES if _WORKER.search(words) else Role.PRODUCES, Strength.LIKELY
        services = self._get(kinds.SERVICE, fields.namespace(workload)).values()
        has_requests = any(
            not _MONITORING_PORT.search(f"{fields.name(service)} {fields.text(port, 'name')}")
            for service in services
            if selects_template(service, workload) and fields.text(service, "spec", "clusterIP") != "None"
            for port in fields.items(service, "spec", "ports")
        )
        return Role.PRODUCES if has_requests else Role.CONSUMES, Strength.POSSIBLE


def list_bindings(workload: Object, objects: Iterable[Object]) -> list[Binding]:
    """Return one workload's bindings. For many workloads, use one ``Bindings``."""
    return Bindings(objects).list_for(workload)


def select_consumers[Key](claims: Iterable[tuple[Key, Binding]]) -> list[Key]:
    """Return the workloads with the strongest claim to consume one queue. Several mean that it is ambiguous."""
    consuming = [(key, binding.strength) for key, binding in claims if binding.role is Role.CONSUMES]
    best = max((strength for _, strength in consuming), default=None)
    return list(dict.fromkeys(key for key, strength in consuming if strength is best))


def _read_queue_labels(metric: str, labels: Mapping[str, str]) -> tuple[str, str]:
    """Return the queue and the consumer group in a series' labels. Generic labels need a metric of their family."""
    for family in find_families(metric) or (f for f in FAMILIES if not labels.keys().isdisjoint(f.distinctive_labels)):
        return labels.get(family.queue_label, ""), labels.get(family.group_label, "")
    return "", ""


def parse_client_series(labels: Mapping[str, str], brokers: tuple[Address, ...]) -> Binding | None:
    """Return the binding that a series of ``CLIENT_METRICS`` shows."""
    for metric in CLIENT_METRICS:
        if labels.get(METRIC_NAME) == metric.name and (queue := labels.get(metric.queue_label)):
            group = labels.get(metric.group_label, "")
            return Binding(queue, Role.CONSUMES, Origin.METRICS, group=group, brokers=brokers)
    return None


def _list_task_queues(command: Sequence[str]) -> list[str]:
    """Return the queues of a Celery or Sidekiq worker's command line, or the framework's default."""
    programs = [word.rpartition("/")[2] for word in command]
    if "celery" in programs and "worker" in programs:
        option, default, is_weighted = r"(?:-Q|--queues)", "celery", False
    elif "sidekiq" in programs:
        option, default, is_weighted = r"(?:-q|--queue)", "default", True
    else:
        return []
    values = re.findall(rf"(?:^| ){option}[ =]?(\S+)", " ".join(command))
    names = [name for value in values for name in parse_names(value.partition(",")[0] if is_weighted else value)]
    return names if values else [default]
