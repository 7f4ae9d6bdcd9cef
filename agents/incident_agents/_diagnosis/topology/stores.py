"""Identify databases, caches and brokers, and the workloads that use them."""

import re
from collections.abc import Iterable

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.topology.callers import known_services
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import selects
from incident_commander._facts.logs.addresses import Address, LoggedConnectionError
from incident_commander._facts.logs.matcher import Phrases
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._lazy_regex import compile_lazily
from incident_commander.api import kinds

_KINDS: tuple[tuple[str, re.Pattern[str], frozenset[int]], ...] = (
    ("mysql", re.compile(r"mysql|mariadb|percona|tidb|vitess", re.IGNORECASE), frozenset({3306, 33060})),
    (
        "postgresql",
        re.compile(r"postgres|timescale|cockroach|pgbouncer", re.IGNORECASE),
        frozenset({5432, 6432, 26257}),
    ),
    ("mongodb", re.compile(r"mongo", re.IGNORECASE), frozenset({27017})),
    ("redis", re.compile(r"redis|valkey|keydb|dragonfly", re.IGNORECASE), frozenset({6379, 26379})),
    ("memcached", re.compile(r"memcache", re.IGNORECASE), frozenset({11211})),
    ("amqp", re.compile(r"rabbitmq|activemq|artemis", re.IGNORECASE), frozenset({5672, 61616})),
    ("kafka", re.compile(r"kafka|redpanda", re.IGNORECASE), frozenset({9092})),
    ("mssql", re.compile(r"mssql|sqlserver", re.IGNORECASE), frozenset({1433})),
    ("cassandra", re.compile(r"cassandra|scylla", re.IGNORECASE), frozenset({9042})),
    ("clickhouse", re.compile(r"clickhouse(?!-(?:keeper|operator|backup))", re.IGNORECASE), frozenset({8123, 9440})),
    ("elasticsearch", re.compile(r"elasticsearch|opensearch", re.IGNORECASE), frozenset({9200})),
)
_MEMBER_ROLE = re.compile(r"\d+|primary|secondary|master|replicas?|read|server|node|broker|controller|cluster|db|ha")


def detect_datastore(workload: Workload) -> str:
    """Return a workload's datastore type, such as ``redis``, from its images, ports or logs; empty if it is none."""
    template = fields.mapping(workload.object, "spec", "template") or workload.object
    specs = fields.items(template, "spec", "containers")
    images = [fields.text(spec, "image").rsplit("/", 1)[-1].split("@", 1)[0].split(":", 1)[0] for spec in specs]
    for kind, pattern, _ in _KINDS:
        if any(pattern.search(image) and "exporter" not in image for image in images):
            return kind
    declared = {fields.integer(p, "containerPort") for spec in specs for p in fields.items(spec, "ports")}
    if kind := next((kind for kind, _, ports in _KINDS if declared & ports), workload.log_format):
        return kind
    return "" if any(images) else _detect_by_name(workload)


def _detect_by_name(workload: Workload) -> str:
    """Return the datastore that a workload is named after. A Deployment such as ``blog-mysql`` may be its client."""
    words = [word for word in workload.name.split("-") if not _MEMBER_ROLE.fullmatch(word)]
    is_stateful = workload.kind == "StatefulSet" or workload.name.rpartition("-")[2].isdecimal()
    if not words or (len(words) > 1 and not is_stateful):
        return ""
    spellings = (words[-1], re.sub(r"(?:ql|db|d)$", "", words[-1]))
    return next((kind for kind, pattern, _ in _KINDS if any(map(pattern.fullmatch, spellings))), "")


def detect_service_datastore(case: Case, service: Object) -> str:
    """Return a Service's datastore type from its backend, or else from its name and ports."""
    backend = find_service_backend(case, service)
    if backend is not None and (kind := detect_datastore(backend)):
        return kind
    name, offered = fields.name(service), {*list_ports(service)}
    return next((kind for kind, pattern, ports in _KINDS if offered & ports or pattern.search(name)), "")


def list_ports(service: Object) -> list[int]:
    """Return a Service's port numbers."""
    ports = (fields.integer(port, "port") for port in fields.items(service, "spec", "ports"))
    return [port for port in ports if port is not None]


def get_datastore_for_port(port: int | None) -> str:
    """Return the datastore type that conventionally uses the port, or an empty string."""
    return next((kind for kind, _, ports in _KINDS if port in ports), "")


_DATASTORE_WORDS = compile_lazily(
    r"(?:^|[^a-z])(?:db|database|jdbc|sql|cache|queue|broker|amqp)(?:$|[^a-z])", re.IGNORECASE
)


def is_datastore_name(name: str) -> bool:
    """Return True if a variable or Service name refers to a database, cache or broker."""
    return _DATASTORE_WORDS.search(name) is not None or any(pattern.search(name) for _, pattern, _ in _KINDS)


def exclude_own_services(case: Case, workload: Workload, namespace: str, names: list[str]) -> list[str]:
    """Filter out the names of Services whose backend is the workload itself."""
    return [
        n
        for n in names
        if (s := case.find(kinds.SERVICE, namespace, n)) is None or find_service_backend(case, s) is not workload
    ]


Callers = dict[str, tuple[Workload, list[LoggedConnectionError]]]
"""Client workloads and their connection errors, keyed by reference."""


def group_errors_by_service(case: Case, patterns: Phrases) -> dict[str, tuple[Object, Callers]]:
    """Group the connection errors that match ``patterns`` by Service reference and client, excluding DNS failures."""
    by_service: dict[str, tuple[Object, Callers]] = {}
    for workload in case.workloads:
        for error in case.connection_errors[workload.ref]:
            if error.is_dns_failure or patterns.search(error.line) is None:
                continue
            service = case.service_at(error.address, workload.namespace)
            if service is not None and find_service_backend(case, service) is not workload:
                callers = by_service.setdefault(reference(service), (service, {}))[1]
                callers.setdefault(workload.ref, (workload, []))[1].append(error)
    return by_service


@cached_per_case
def find_service_backend(case: Case, service: Object | None) -> Workload | None:
    """Return a Service's backend workload, even if it currently has no pods."""
    if service is None:
        return None
    owners = (case.workload_of(pod) for pod in case.topology.pods_of(service))
    if (backend := next((workload for workload in owners if workload is not None), None)) is not None:
        return backend
    selector, namespace = fields.strings(service, "spec", "selector"), fields.namespace(service)
    return next((w for w in case.workloads if w.namespace == namespace and selects(selector, w.labels)), None)


def find_used_datastores(case: Case, workload: Workload, kind: str) -> list[tuple[Object | None, Workload | None]]:
    """Return (Service, backend) for the datastores of a type that a workload uses.

    If its configuration and logs name none, all datastores of that type in the namespace are returned.
    """
    named = known_services(case, workload).values()
    if chosen := _filter_by_kind(case, named, kind) or _filter_by_kind(case, case.services(workload.namespace), kind):
        return [(s, find_service_backend(case, s)) for s in chosen]
    return [(None, w) for w in case.workloads if detect_datastore(w) == kind and w.namespace == workload.namespace]


def references_datastore(case: Case, workload: Workload, kind: str) -> bool:
    """Return True if the workload's configuration or logs name a datastore of this type."""
    return bool(_filter_by_kind(case, known_services(case, workload).values(), kind))


def _filter_by_kind(case: Case, services: Iterable[Object], kind: str) -> list[Object]:
    return [service for service in services if detect_service_datastore(case, service) == kind]


def bypasses_service(case: Case, service: Object, address: Address) -> bool:
    """Return True if the address reaches a pod directly through a headless Service, bypassing its ports."""
    if fields.text(service, "spec", "clusterIP") != "None":
        return False
    containers = (
        container for pod in case.topology.pods_of(service) for container in fields.items(pod, "spec", "containers")
    )
    declared = {
        fields.integer(port, "containerPort") for container in containers for port in fields.items(container, "ports")
    }
    return address.port in declared or address.host.partition(".")[0] != fields.name(service)
