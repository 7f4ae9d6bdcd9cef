"""Addresses in the configuration of a workload: environment, arguments, and files of ConfigMaps."""

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from incident_agents._diagnosis.case import Case, cached_per_case, group_by
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import iter_env_references, iter_volume_references
from incident_commander._facts.logs.addresses import Address, parse_config_addresses
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.text.placeholders import to_env_name as variable_of
from incident_commander._facts.workloads.calls import ALLOWED_CLIENT_SETTINGS
from incident_commander._lazy_regex import compile_lazily
from incident_commander.api import kinds
from incident_commander.api.statement import Citation

_HOST_NAMES = compile_lazily(
    r"(?:^|_|-|\.)(?:HOST|HOSTNAME|ADDR|ADDRESS|SERVER|SERVERS|URL|URI|ENDPOINT|DSN|BROKERS?|NODES?|SERVICE|UPSTREAM"
    r"|BACKEND|TARGET)$",
    re.IGNORECASE,
)
_NON_HOST_NAMES = compile_lazily(
    r"(?:DATABASE|(?:^|[_.-])DB|DB_?NAME|SCHEMA|KEYSPACE|COLLECTION|USER|USERNAME|ROLE|V(?:IRTUAL)?_?HOST|QUEUE|TOPIC"
    r"|EXCHANGE|BUCKET|INDEX|PREFIX|GROUP(?:_?ID)?|REALM|TENANT|PASSWORD)$",
    re.IGNORECASE,
)
"""Settings whose values often equal a Service name but are not hosts, such as a database named orders."""
_PORT_NAME = compile_lazily(r"(?P<stem>.+?)[_.-]?PORT$", re.IGNORECASE)
_HOST_NAME = compile_lazily(r"(?P<stem>.+?)[_.-]?(?:HOST|HOSTNAME|ADDR|ADDRESS|SERVER|SERVICE)$", re.IGNORECASE)
_MAX_VALUE_LENGTH = 600


@dataclass(frozen=True, slots=True)
class Setting:
    """An address in a workload's configuration. ``name`` is the variable, file key or flag.

    ``is_certain`` is True if the value is certainly an address: it has a port, a scheme or a host-like name.
    """

    name: str
    address: Address
    cite: Callable[[], Citation]
    """Builds the citation lazily, since most settings are never reported."""
    is_certain: bool
    scheme: str = ""

    @property
    def citation(self) -> Citation:
        """A citation of the field that defines the setting."""
        return self.cite()

    @property
    def port(self) -> int | None:
        """The explicit port, or else the URL scheme's default."""
        return self.address.port or _DEFAULT_PORTS.get(self.scheme)


_DEFAULT_PORTS = {"http": 80, "https": 443}


@cached_per_case
def list_address_settings(case: Case, workload: Workload) -> list[Setting]:
    """Return the addresses configured in the workload's newest pod, or in its template if it has no pods.

    Init containers are included only while the pod is initialising.
    """
    subject, base = _locate_pod_spec(workload)
    if subject is None:
        return []
    results: list[Setting] = []
    namespace = workload.namespace
    initialising = fields.condition(subject, "Initialized").get("status") == "False"
    for part in ("containers", "initContainers") if initialising else ("containers",):
        for n, spec in enumerate(fields.items(subject, *base, part)):
            addresses = list(
                _read_container_settings(case, namespace, subject, ".".join((*base, f"{part}[{n}]")), spec)
            )
            results += _attach_ports(addresses, _read_environment(case, namespace, spec))
    return [*results, *_read_file_settings(case, workload)]


@cached_per_case
def settings_by_host(case: Case, namespace: str) -> Mapping[str, Sequence[tuple[Workload, Setting]]]:
    """Group a namespace's (workload, setting) pairs by the first label of the configured host."""
    pairs = (
        (w, setting) for w in case.workloads if w.namespace == namespace for setting in list_address_settings(case, w)
    )
    return group_by(pairs, lambda pair: pair[1].address.host.split(".")[0])


def configured_ports(case: Case, service: Object) -> Sequence[tuple[Workload, int]]:
    """Return each client of a Service with the port that it is configured to use."""
    return _index_client_ports(case).get(reference(service), ())


@cached_per_case
def _index_client_ports(case: Case) -> dict[str, list[tuple[Workload, int]]]:
    index: dict[str, list[tuple[Workload, int]]] = {}
    for workload in case.workloads:
        for setting in list_address_settings(case, workload):
            service = case.service_at(setting.address, workload.namespace)
            if service is not None and setting.port is not None:
                index.setdefault(reference(service), []).append((workload, setting.port))
    return index


def _locate_pod_spec(workload: Workload) -> tuple[Object | None, tuple[str, ...]]:
    """Return an active pod, or else the controller with the pod template, and the path to the pod spec in it."""
    if workload.active_pods:
        return workload.active_pods[0], ("spec",)
    for base in (("spec", "template", "spec"), ("spec", "jobTemplate", "spec", "template", "spec")):
        if fields.mapping(workload.object, *base):
            return workload.object, base
    return None, ()


@cached_per_case
def get_variables(case: Case, workload: Workload) -> dict[str, str]:
    """Return the readable environment variables of all the workload's containers."""
    subject, base = _locate_pod_spec(workload)
    specs = fields.items(subject, *base, "containers") if subject is not None else []
    return {name: value for spec in specs for name, value in _read_environment(case, workload.namespace, spec).items()}


@cached_per_case
def find_script_addresses(case: Case, workload: Workload) -> Iterator[Address]:
    """Yield the addresses of URLs in containers' inline scripts. They indicate calls but are not settings."""
    subject, base = _locate_pod_spec(workload)
    for spec in fields.items(subject, *base, "containers") if subject is not None else ():
        for text in (*fields.get_strings(spec, "command"), *fields.get_strings(spec, "args")):
            lines = (line for line in text.split("\n") if "://" in line and not line.lstrip().startswith("#"))
            yield from (
                address
                for line in lines
                if "\n" in text
                for address in parse_config_addresses(line[:_MAX_VALUE_LENGTH])
            )


def iter_config_maps(case: Case, workload: Workload) -> Iterator[Object]:
    """Yield the ConfigMaps that the workload mounts or reads as environment variables."""
    names = _mounted_config_maps(workload)
    for container in fields.items(_spec(workload), "containers"):
        names += [use.name for use in iter_env_references(container) if use.kind is kinds.CONFIG_MAP]
    for name in dict.fromkeys(filter(None, names)):
        config_map = case.find(kinds.CONFIG_MAP, workload.namespace, name)
        if config_map is not None:
            yield config_map


def secret_holders(case: Case, name: str) -> list[str]:
    """Return the namespaces that contain a Secret with this name."""
    return sorted(
        {fields.namespace(secret) for secret in case.evidence.list_objects(kinds.SECRET) if fields.name(secret) == name}
    )


def _spec(workload: Workload) -> dict[str, Any]:
    return fields.mapping(workload.object, "spec", "template", "spec") or fields.mapping(workload.object, "spec")


def _mounted_config_maps(workload: Workload) -> list[str]:
    volumes = fields.items(_spec(workload), "volumes")
    return [use.name for volume in volumes for use in iter_volume_references(volume) if use.kind is kinds.CONFIG_MAP]


def _read_file_settings(case: Case, workload: Workload) -> Iterator[Setting]:
    """Yield the addresses in mounted ConfigMap files, unless an environment variable overrides them.

    A workload may not use every address in a shared file, so only those in its connection errors are included.
    """
    overrides = {variable_of(name) for name in get_variables(case, workload)}
    failing = {
        part for c in case.connection_errors[workload.ref] for part in (c.address.host.split(".")[0], c.address.port)
    }
    for name in dict.fromkeys(_mounted_config_maps(workload)):
        config_map = case.find(kinds.CONFIG_MAP, workload.namespace, name)
        if config_map is None:
            continue
        shared = len(_index_readers(case).get((workload.namespace, name), ())) > 1
        for key, text in fields.strings(config_map, "data").items():
            addresses: list[Setting] = []
            ports: dict[str, str] = {}
            for line in text.split("\n") if "\nset " in text else ():
                set_, unless = _SET.fullmatch(line), line.partition(" unless ")[2].split(",")
                if set_ is None or overrides & {variable_of(set_["key"]), *unless}:
                    continue
                ports[set_["key"]] = set_["value"]
                cite = partial(citing.cite_entry, config_map, key, line)
                addresses += _parse_setting(set_["key"], set_["value"], cite)
            joined = _attach_ports(addresses, ports)
            yield from (s for s in joined if not shared or {s.address.host.split(".")[0], s.address.port} & failing)


_SET = compile_lazily(r"set (?P<key>[^=\s]{1,200})=(?P<value>\S{1,600})(?: unless \S+)?")


@cached_per_case
def _index_readers(case: Case) -> dict[tuple[str, str], set[str]]:
    """Map each ConfigMap's (namespace, name) to the workloads that mount it."""
    index: dict[tuple[str, str], set[str]] = {}
    for workload in case.workloads:
        for name in _mounted_config_maps(workload):
            index.setdefault((workload.namespace, name), set()).add(workload.ref)
    return index


def _read_container_settings(
    case: Case, namespace: str, subject: Object, path: str, spec: dict[str, Any]
) -> Iterator[Setting]:
    """Yield the addresses in a container's ``env``, ``envFrom``, command and arguments.

    ``path`` locates the container in ``subject``, the pod or controller to cite.
    """
    for n, variable in enumerate(fields.items(spec, "env")):
        field = "value" if fields.text(variable, "value") else "valueFrom"
        name = fields.text(variable, "name")
        cite = partial(citing.cite_object, subject, f"{path}.env[{n}].{field}")
        yield from _parse_setting(name, _resolve_value(case, namespace, variable), cite)
    for n, source in enumerate(fields.items(spec, "envFrom")):
        config_map = case.find(kinds.CONFIG_MAP, namespace, fields.text(source, "configMapRef", "name"))
        for name, text in fields.strings(config_map, "data").items():
            cite = partial(citing.cite_object, subject, f"{path}.envFrom[{n}].configMapRef.name")
            yield from _parse_setting(name, text, cite)
    for key in ("command", "args"):
        for n, text in enumerate(fields.get_strings(spec, key)[:60]):
            if ":" in text:
                flag, _, value = text.rpartition("=") if _FLAG.match(text) else ("", "", text)
                yield from _parse_setting(
                    flag.lstrip("-"), value, partial(citing.cite_object, subject, f"{path}.{key}[{n}]")
                )


_FLAG = compile_lazily(r"--?[A-Za-z][\w.-]{0,100}=[^=]*$")


def _resolve_value(case: Case, namespace: str, variable: dict[str, Any]) -> str:
    """Return an environment variable's literal or ConfigMap value; empty if it is not readable."""
    ref = fields.mapping(variable, "valueFrom", "configMapKeyRef")
    config_map = case.find(kinds.CONFIG_MAP, namespace, fields.text(ref, "name")) if ref else None
    return fields.text(variable, "value") or fields.strings(config_map, "data").get(fields.text(ref, "key"), "")


def _parse_setting(name: str, text: str, cite: Callable[[], Citation]) -> Iterator[Setting]:
    """Yield the dependency addresses in a setting's value, which may be a comma-separated list.

    A value without a port or scheme is skipped if the setting names something else, such as a database or user.
    """
    if (
        not text
        or len(text) > _MAX_VALUE_LENGTH
        or ALLOWED_CLIENT_SETTINGS.search(name)
        or "ADVERTISED" in name.upper()
    ):
        return  # advertised and client addresses are not dependencies
    first = text.split("\n", 1)[0]
    parts = first.split(",")[:10]
    if "://" in first and len(parts) > 1:  # mongodb://one:27017,two:27017/app
        parts[1:] = [part if "://" in part else part.split("/", 1)[0] for part in parts[1:]]
    for part in parts:
        for address in parse_config_addresses(part):
            explicit = address.port is not None or "://" in part
            if explicit or _NON_HOST_NAMES.search(name) is None:
                certain = explicit or _HOST_NAMES.search(name) is not None
                scheme = part.strip().partition("://")[0].lower()
                yield Setting(name, address, cite, certain, scheme)


def _read_environment(case: Case, namespace: str, spec: dict[str, Any]) -> dict[str, str]:
    """Return a container's readable environment variables, by name."""
    environment: dict[str, str] = {}
    for source in fields.items(spec, "envFrom"):
        environment |= fields.strings(
            case.find(kinds.CONFIG_MAP, namespace, fields.text(source, "configMapRef", "name")), "data"
        )
    for variable in fields.items(spec, "env"):
        environment[fields.text(variable, "name")] = _resolve_value(case, namespace, variable)
    return environment


def _attach_ports(hosts: list[Setting], variables: Mapping[str, str]) -> list[Setting]:
    """Combine hosts with ports from sibling variables, such as DB_HOST and DB_PORT."""
    ports: dict[str, int] = {}
    for name, value in variables.items():
        match = _PORT_NAME.fullmatch(name)
        if match is not None and value.isascii() and value.isdigit() and len(value) < 6:
            ports[match["stem"].lower()] = int(value)
    return [_attach_port(s, ports) for s in hosts]


def _attach_port(setting: Setting, ports: dict[str, int]) -> Setting:
    """Give a host setting without a port the port of the variable with the same prefix, such as DB_PORT for DB_HOST."""
    match = _HOST_NAME.fullmatch(setting.name) if setting.address.port is None else None
    port = ports.get(match["stem"].lower()) if match is not None else None
    return setting if port is None else replace(setting, address=Address(setting.address.host, port), is_certain=True)
