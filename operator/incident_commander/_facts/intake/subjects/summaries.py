"""The parts of workloads and routes that the index retains."""

import re
from collections.abc import Iterator
from typing import NamedTuple

from incident_commander._core.ports import Object
from incident_commander._facts.intake.subjects.hosts import parse_location
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.backends import iter_route_backends
from incident_commander._facts.logs.addresses import parse_config_addresses
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef

_GROUP_SETTING = re.compile(r"group|consumer|subscription|durable|queue", re.IGNORECASE)
_ADDRESS_SETTING = re.compile(r"host|addr|ur[il]|server|source|dsn|broker|endpoint|conn|target|^$", re.IGNORECASE)
_MAX_SETTINGS, _MAX_SETTING_LENGTH = 200, 1024


class Key(NamedTuple):
    """An object's identity, which is cheaper to store and hash than a ``TargetRef``."""

    kind: kinds.Kind
    namespace: str
    name: str

    def to_ref(self) -> TargetRef:
        """Return the reference without a UID."""
        kind = self.kind
        return TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=self.namespace or None, name=self.name)


class Rule(NamedTuple):
    """One path of an Ingress or HTTPRoute. An empty host matches any."""

    host: str
    path: str
    is_exact: bool
    service: Key

    def matches(self, path: str) -> bool:
        """Return True if the rule serves the path. Of a regular expression, only the literal prefix is compared."""
        prefix = re.split(r"[(*\[]|\.[*+]", self.path.lstrip("^"))[0].rstrip("/?")
        return path == self.path or (not self.is_exact and f"{path}/".startswith(f"{prefix}/"))


def iter_route_rules(route: Object) -> Iterator[Rule]:
    """Yield the paths of an Ingress or HTTPRoute to the Services that receive traffic."""
    for backend in iter_route_backends(route):
        if backend.name and backend.is_service and backend.has_traffic:
            service = Key(kinds.SERVICE, backend.namespace, backend.name)
            yield from (Rule(*match, service) for match in backend.matches)


def list_images(workload: Object) -> list[str]:
    """Return each container's image name without registry, tag or digest."""
    containers = fields.items(workload, "spec", "template", "spec", "containers")
    return [re.split("[:@]", fields.text(container, "image").rpartition("/")[2])[0] for container in containers]


def list_consumer_groups(workload: Object) -> set[str]:
    """Return the values of the settings that name a consumer group, subscription or queue."""
    return {value for name, value in _iter_settings(workload) if _GROUP_SETTING.search(name)}


def list_service_names(workload: Object) -> set[str]:
    """Return the names under which a workload's telemetry is configured to appear."""
    settings = dict(_iter_settings(workload))
    attributes = re.findall(r"(?:^|,)service\.name=([^,]+)", settings.get("OTEL_RESOURCE_ATTRIBUTES", ""))
    return {*attributes, *filter(None, map(settings.get, ("OTEL_SERVICE_NAME", "SPRING_APPLICATION_NAME")))}


def list_configured_hosts(workload: Object) -> set[str]:
    """Return the hosts in a workload's address settings."""
    hosts: set[str] = set()
    for name, value in _iter_settings(workload):
        for part in value.split(",") if _ADDRESS_SETTING.search(name) or ":" in value else ():
            # Go's MySQL driver puts the address in parentheses.
            location = parse_location(re.sub(r"@(?:tcp)?\(([^()]*)\)", r"@\1", part))
            hosts.update([location.host] if location else (address.host for address in parse_config_addresses(part)))
    return hosts


def _iter_settings(workload: Object) -> Iterator[tuple[str, str]]:
    """Yield the literal environment variables and arguments. A positional argument has an empty name."""
    for container in fields.items(workload, "spec", "template", "spec", "containers"):
        for variable in fields.items(container, "env")[:_MAX_SETTINGS]:
            if value := fields.text(variable, "value"):
                yield fields.text(variable, "name"), value[:_MAX_SETTING_LENGTH]
        command = " ".join([*fields.get_strings(container, "command")[1:], *fields.get_strings(container, "args")])
        flag = ""
        for word in command.split()[:_MAX_SETTINGS]:
            name, _, value = word.partition("=") if word.startswith("-") else (flag, "", word)
            flag = "" if value else name
            if value:
                yield name, value[:_MAX_SETTING_LENGTH]
