"""The hosts and Services that a workload's settings name. ``graph`` turns them into edges. Pure."""

import re
from collections.abc import Iterator

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.cache import cached_per_version
from incident_commander._facts.kube.mounts import (
    get_sources,
    pod_spec,
)
from incident_commander._facts.text.addressing import is_host_key
from incident_commander._facts.workloads.topology import Topology
from incident_commander.api import kinds

ADDRESS = re.compile(r"(?<![\w.-])([a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?)((?:\.[a-z0-9-]{1,63}){0,4}):(\d{2,5})(?!\d)")
_URL = re.compile(
    r"(?<![\w+.-])[a-z][a-z0-9+.-]{1,15}://(?:[^@\s/]{1,256}@)?"
    r"([a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?)((?:\.[a-z0-9-]{1,63}){0,4})(?![\w.:@-])"
)
"""A URL without an explicit port."""
ALLOWED_CLIENT_SETTINGS = re.compile(r"(?:cors|origins?|referr?ers?|allowed_?hosts?)(?![a-z])", re.IGNORECASE)
"""Setting names whose values list permitted clients rather than dependencies."""
MAX_LINES = 400
MAX_LINE = 1000
TRIMMED_ADDRESS = re.compile(
    r"(?:to |uses |set [^=\s]{1,200}=)(?:\$\{\w{1,100}:)?(?:(?:[a-z0-9]{2,10}:)?[a-z][a-z0-9+.-]*://)?"
    r"(?P<name>[a-z0-9-]{1,63})(?P<domain>(?:\.[a-z0-9-]{1,63})*)(?=[:/,}\s]|$)"
)
"""An address as ``redaction.trim`` keeps it."""


def list_configured_services(workload: Object, topology: Topology) -> set[tuple[str, str]]:
    """Return the namespace and name of each Service in a workload's settings, whether or not it exists."""
    namespace = fields.namespace(workload)
    return {parse_service_host(host, namespace) for host in list_workload_hosts(workload, topology)} - {("", "")}


def list_workload_hosts(workload: Object, topology: Topology) -> list[str]:
    """Return the hosts in a workload's environment, arguments and ConfigMaps."""
    namespace, hosts = fields.namespace(workload), list(_list_template_hosts(workload))
    for kind, name in get_sources(workload):
        if kind == kinds.CONFIG_MAP and (config_map := topology.find(kind, namespace, name)):
            hosts += _list_config_hosts(config_map)
    return hosts


@cached_per_version
def _list_template_hosts(workload: Object) -> tuple[str, ...]:
    pod = {"spec": {"containers": list(pods.all_containers(pod_spec(workload)))}}
    return tuple(host for _, host in list_container_hosts(pod))


@cached_per_version
def _list_config_hosts(config_map: Object) -> tuple[str, ...]:
    hosts: list[str] = []
    for key, text in fields.strings(config_map, "data").items():
        for line in text.splitlines()[:MAX_LINES]:
            trimmed = TRIMMED_ADDRESS.match(line)
            hosts += [trimmed["name"] + trimmed["domain"]] if trimmed else parse_setting(key, line)
    return tuple(hosts)


def list_configured_hosts(pod: Object) -> frozenset[str]:
    """Return the hosts in the environment and arguments of a pod or pod template."""
    return frozenset(host for _, host in list_container_hosts(pod))


@cached_per_version
def list_container_hosts(pod: Object) -> tuple[tuple[str, str], ...]:
    """Return (field path, host) for each address in a pod's environment and arguments."""
    hosts: list[tuple[str, str]] = []
    for n, container in enumerate(fields.items(pod, "spec", "containers")):
        for m, variable in enumerate(fields.items(container, "env")):
            parsed = parse_setting(fields.text(variable, "name"), fields.text(variable, "value"))
            hosts += ((f"spec.containers[{n}].env[{m}].value", host) for host in parsed)
        for part in ("command", "args"):
            for m, word in enumerate(fields.get_strings(container, part)):
                hosts += ((f"spec.containers[{n}].{part}[{m}]", host) for host in parse_setting("", word))
    return tuple(hosts)


def parse_setting(name: str, value: str) -> Iterator[str]:
    """Yield the host of each address, URL or bare hostname (such as DATABASE_HOST) in a setting."""
    if ALLOWED_CLIENT_SETTINGS.search(name):
        return
    text = value[:MAX_LINE].lower()
    if ":" in value:
        yield from (match[1] + match[2] for form in (ADDRESS, _URL) for match in form.finditer(text))
        return
    hosts = map(str.strip, text.split(","))
    yield from (host for host in hosts if is_host_key(name) or "svc" in host.split(".")[1:])


def parse_service_host(host: str, namespace: str) -> tuple[str, str]:
    """Return (namespace, name) for web, web.shop or web.shop.svc; empty strings for an external domain."""
    name, qualifier, zone, *_ = *host.split("."), "", ""
    return (qualifier or namespace, name) if zone in ("", "svc") else ("", "")
