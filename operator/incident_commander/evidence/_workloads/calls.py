"""Which Services a workload calls, according to its configuration, its logs and request metrics. Pure."""

from __future__ import annotations

import re
from bisect import bisect_right
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from itertools import accumulate
from typing import NamedTuple

from incident_commander.api import kinds
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing
from incident_commander.evidence.addressing import is_host_key
from incident_commander.evidence.evidence import Evidence, Log, reference
from incident_commander.evidence.kube import fields, pods
from incident_commander.evidence.kube._cache import cached_per_version
from incident_commander.evidence.kube.mounts import (
    get_sources,
    iter_env_references,
    iter_volume_references,
    pod_spec,
    skip_identical_replicas,
)
from incident_commander.evidence.kube.topology import Topology
from incident_commander.ports import Object

_ADDRESS = re.compile(r"(?<![\w.-])([a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?)((?:\.[a-z0-9-]{1,63}){0,4}):(\d{2,5})(?!\d)")
_URL = re.compile(
    r"(?<![\w+.-])[a-z][a-z0-9+.-]{1,15}://(?:[^@\s/]{1,256}@)?"
    r"([a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?)((?:\.[a-z0-9-]{1,63}){0,4})(?![\w.:@-])"
)
"""A URL without an explicit port."""
ALLOWED_CLIENT_SETTINGS = re.compile(r"(?:cors|origins?|referr?ers?|allowed_?hosts?)(?![a-z])", re.IGNORECASE)
"""Setting names whose values list permitted clients rather than dependencies."""
_MAX_LINES = 400
_MAX_LINE = 1000
_TRIMMED_ADDRESS = re.compile(
    r"(?:to |uses |set [^=\s]{1,200}=)(?:\$\{\w{1,100}:)?(?:(?:[a-z0-9]{2,10}:)?[a-z][a-z0-9+.-]*://)?"
    r"(?P<name>[a-z0-9-]{1,63})(?P<domain>(?:\.[a-z0-9-]{1,63})*)(?=[:/,}\s]|$)"
)
"""An address as ``evidence.trim`` keeps it."""
_CALL_LABELS = (("source_workload", "destination_service_name"), ("client", "server"))
"""Labels of service meshes and of service graphs from traces."""

_Services = Mapping[tuple[str, str], Object]
"""Services by namespace and name."""


class Call(NamedTuple):
    """A call from a top-level workload, given as a reference. Citing redacts the source, so it is done on demand."""

    caller: str
    service: Object
    cite: Callable[[], Citation]


def find_calls(evidence: Evidence, topology: Topology) -> Iterator[Call]:
    """Yield the calls that configured addresses, logged addresses and metric labels show."""
    services, distinct_pods = _index(evidence.list_objects(kinds.SERVICE)), _list_distinct_pods(topology)
    yield from _find_container_calls(distinct_pods, topology, services)
    yield from _find_logged_calls(evidence.logs, topology, services)
    yield from _find_metric_calls(evidence, services)
    yield from _find_config_map_calls(distinct_pods, topology, services)


def find_configured_calls(topology: Topology, services: Iterable[Object]) -> Iterator[Call]:
    """Yield the calls to these Services that the pods' environment, arguments and ConfigMaps show."""
    by_name, distinct_pods = _index(services), _list_distinct_pods(topology)
    yield from _find_container_calls(distinct_pods, topology, by_name)
    yield from _find_config_map_calls(distinct_pods, topology, by_name)


def list_configured_services(workload: Object, topology: Topology) -> set[tuple[str, str]]:
    """Return the namespace and name of each Service in a workload's settings, whether or not it exists."""
    namespace, hosts = fields.namespace(workload), list(_list_template_hosts(workload))
    for kind, name in get_sources(workload):
        if kind == kinds.CONFIG_MAP and (config_map := topology.find(kind, namespace, name)):
            hosts += _list_config_hosts(config_map)
    return {parse_service_host(host, namespace) for host in hosts} - {("", "")}


@cached_per_version
def _list_template_hosts(workload: Object) -> tuple[str, ...]:
    pod = {"spec": {"containers": list(pods.all_containers(pod_spec(workload)))}}
    return tuple(host for _, host in _list_container_hosts(pod))


@cached_per_version
def _list_config_hosts(config_map: Object) -> tuple[str, ...]:
    hosts: list[str] = []
    for key, text in fields.strings(config_map, "data").items():
        for line in text.splitlines()[:_MAX_LINES]:
            trimmed = _TRIMMED_ADDRESS.match(line)
            hosts += [trimmed["name"] + trimmed["domain"]] if trimmed else _parse_setting(key, line)
    return tuple(hosts)


def list_configured_hosts(pod: Object) -> frozenset[str]:
    """Return the hosts in the environment and arguments of a pod or pod template."""
    return frozenset(host for _, host in _list_container_hosts(pod))


def _index(services: Iterable[Object]) -> _Services:
    return {(fields.namespace(service), fields.name(service)): service for service in services}


def _list_distinct_pods(topology: Topology) -> list[Object]:
    return list(skip_identical_replicas(topology.list_objects(kinds.POD), lambda pod: id(topology.top(pod))))


def _find_container_calls(members: Sequence[Object], topology: Topology, services: _Services) -> Iterator[Call]:
    for pod in members:
        for path, host in _list_container_hosts(pod):
            if service := _resolve_host(host, fields.namespace(pod), services):
                yield Call(reference(topology.top(pod)), service, partial(citing.cite_object, pod, path))


@cached_per_version
def _list_container_hosts(pod: Object) -> tuple[tuple[str, str], ...]:
    """Return (field path, host) for each address in a pod's environment and arguments."""
    hosts: list[tuple[str, str]] = []
    for n, container in enumerate(fields.items(pod, "spec", "containers")):
        for m, variable in enumerate(fields.items(container, "env")):
            parsed = _parse_setting(fields.text(variable, "name"), fields.text(variable, "value"))
            hosts += ((f"spec.containers[{n}].env[{m}].value", host) for host in parsed)
        for part in ("command", "args"):
            for m, word in enumerate(fields.get_strings(container, part)):
                hosts += ((f"spec.containers[{n}].{part}[{m}]", host) for host in _parse_setting("", word))
    return tuple(hosts)


def _find_logged_calls(logs: Sequence[Log], topology: Topology, services: _Services) -> Iterator[Call]:
    """Yield one call for each workload and each Service whose address it logs."""
    uncited: dict[str, dict[tuple[str, str], Object]] = {}
    for log in logs:
        if (pod := topology.find(kinds.POD, log.namespace, log.pod)) is not None:
            caller = reference(topology.top(pod))
            remaining = uncited.setdefault(caller, dict(services))
            for line, key in _find_logged_services(log, remaining):
                yield Call(caller, remaining.pop(key), partial(citing.cite_log, log, line))


def _find_logged_services(log: Log, services: _Services) -> list[tuple[str, tuple[str, str]]]:
    """Return the first log line that contains each Service's address, with the Service's key.

    Searches the joined text, which is much faster than searching each line since most names do not occur.
    """
    lines = log.lines[-_MAX_LINES:]
    low = [line[:_MAX_LINE].lower() for line in lines]
    text = "\n".join(low)
    offsets: dict[tuple[str, str], int] = {}
    for name in {name for _, name in services}:
        wanted = {key for key in services if key[1] == name} if name in text else set()
        at = text.find(name) if wanted else -1
        while at >= 0 and wanted:
            match = _ADDRESS.match(text, at)
            if match is not None and match[1] == name:
                key = parse_service_host(name + match[2], log.namespace)
                if key in wanted:
                    wanted.remove(key)
                    offsets[key] = at
            at = text.find(name, at + 1)
    line_starts = [0, *accumulate(len(line) + 1 for line in low)]
    return [
        (lines[bisect_right(line_starts, at) - 1], key) for key, at in sorted(offsets.items(), key=lambda pair: pair[1])
    ]


def _find_config_map_calls(members: Sequence[Object], topology: Topology, services: _Services) -> Iterator[Call]:
    """Yield calls to the addresses in ConfigMaps that have one reader. A shared ConfigMap is ambiguous."""
    config_maps = topology.list_objects(kinds.CONFIG_MAP)
    readers: dict[str, set[str]] = {}
    for pod in members if config_maps else ():
        for name in _list_config_maps(pod):
            readers.setdefault(f"ConfigMap/{fields.namespace(pod)}/{name}", set()).add(reference(topology.top(pod)))
    for config_map in config_maps:
        if len(callers := readers.get(reference(config_map), set())) != 1:
            continue
        for key, text in fields.strings(config_map, "data").items():
            for service, line in _resolve_entry(key, text, fields.namespace(config_map), services):
                yield Call(next(iter(callers)), service, partial(citing.cite_entry, config_map, key, line))


@cached_per_version
def _list_config_maps(pod: Object) -> tuple[str, ...]:
    """Return the names of a pod's ConfigMaps, ignoring projected volumes: every pod has one, for its token."""
    spec = fields.mapping(pod, "spec")
    uses = [use for v in fields.items(spec, "volumes") if "projected" not in v for use in iter_volume_references(v)]
    uses += [use for container in pods.all_containers(spec) for use in iter_env_references(container)]
    return tuple(use.name for use in uses if use.kind == kinds.CONFIG_MAP)


def _resolve_entry(key: str, text: str, namespace: str, services: _Services) -> Iterator[tuple[Object, str]]:
    """Yield the Services in a raw or trimmed ConfigMap entry, each with the line that names it."""
    for host in _parse_setting(key, text) if "\n" not in text else ():
        if service := _resolve_host(host, namespace, services):
            yield service, text
    for match in filter(None, map(_TRIMMED_ADDRESS.match, text.splitlines())):
        if service := services.get(((match["domain"] or namespace).lstrip(".").split(".")[0], match["name"])):
            yield service, match.string


def _find_metric_calls(evidence: Evidence, services: _Services) -> Iterator[Call]:
    """Yield a Deployment's call for each series whose labels name a caller and a callee."""
    by_name = {name: service for (_, name), service in services.items()}
    for name, series in evidence.series.items():
        for member in series:
            for caller, callee in _CALL_LABELS:
                source, service = member.labels.get(caller, ""), by_name.get(member.labels.get(callee, ""))
                if source and service:
                    cite = partial(citing.cite_series, name, member, "")
                    yield Call(f"Deployment/{fields.namespace(service)}/{source}", service, cite)


def _parse_setting(name: str, value: str) -> Iterator[str]:
    """Yield the host of each address, URL or bare hostname (such as DATABASE_HOST) in a setting."""
    if ALLOWED_CLIENT_SETTINGS.search(name):
        return
    text = value[:_MAX_LINE].lower()
    if ":" in value:
        yield from (match[1] + match[2] for form in (_ADDRESS, _URL) for match in form.finditer(text))
        return
    hosts = map(str.strip, text.split(","))
    yield from (host for host in hosts if is_host_key(name) or "svc" in host.split(".")[1:])


def _resolve_host(host: str, namespace: str, services: _Services) -> Object | None:
    """Return the Service behind a hostname. A pod's name must be numbered, like kv-0.kv: shop.app may be external."""
    is_numbered = host.partition(".")[0].rpartition("-")[2].isdigit()
    member = services.get(parse_service_host(host.partition(".")[2], namespace)) if is_numbered else None
    return services.get(parse_service_host(host, namespace)) or member


def parse_service_host(host: str, namespace: str) -> tuple[str, str]:
    """Return (namespace, name) for web, web.shop or web.shop.svc; empty strings for an external domain."""
    name, qualifier, zone, *_ = *host.split("."), "", ""
    return (qualifier or namespace, name) if zone in ("", "svc") else ("", "")
