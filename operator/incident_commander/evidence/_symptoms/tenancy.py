"""Confine an alert's expression to the series of one namespace, including those that a shared proxy exports. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass

from incident_commander.api import kinds
from incident_commander.api._forwarding import Consent, get_origin_namespace
from incident_commander.api.incident import Alert
from incident_commander.errors import QueryRefused
from incident_commander.evidence._promql_syntax import Call, Matcher, Node
from incident_commander.evidence._symptoms import tree
from incident_commander.evidence.kube import fields
from incident_commander.evidence.promql import parse_selectors
from incident_commander.ports import Object

ADDRESSED_KINDS = (kinds.SERVICE, kinds.INGRESS, kinds.HTTP_ROUTE)

_HOST = re.compile(r"(?:\w+://)?([\w.-]+)(?:[:/].*)?")
_CLUSTER_SUFFIX = re.compile(r"\.svc(?:\..*)?$")


@dataclass(frozen=True, slots=True)
class Tenant:
    """A namespace, and the names by which proxies and probes refer to its Services and routes."""

    namespace: str
    names: frozenset[str] = frozenset()
    hosts: frozenset[str] = frozenset()
    callers: frozenset[str] = frozenset()
    """The namespaces that may forward alerts to this one."""
    namesakes: frozenset[str] = frozenset()
    """The namespaces whose names extend this one's. A proxy's ``shop-api-web-80`` may belong to ``shop-api``."""

    @classmethod
    def of(cls, namespace: str, objects: Iterable[Object], namespaces: Iterable[Object] = ()) -> Tenant:
        """Read the names and hosts of the namespace's Services, Ingresses and HTTPRoutes, and its callers' consent."""
        own = [obj for obj in objects if fields.namespace(obj) == namespace]
        hosts = {fields.text(rule, "host") for obj in own for rule in fields.items(obj, "spec", "rules")}
        hosts |= {str(host) for obj in own for host in fields.mapping(obj, "spec").get("hostnames") or ()}
        namespaces = list(namespaces)
        namesakes = frozenset(name for name in map(fields.name, namespaces) if name.startswith(f"{namespace}-"))
        consent = Consent(namespaces)
        callers = frozenset(caller for caller in consent.callers if consent.allows(caller, namespace))
        return cls(namespace, frozenset(map(fields.name, own)), frozenset(hosts - {""}), callers, namesakes)

    def for_alert(self, alert: Alert) -> Tenant:
        """Return the tenant in which an alert is measured: a consenting caller if it forwarded the alert."""
        origin = get_origin_namespace(alert)
        return Tenant(origin) if origin in self.callers else self

    def owns_all(self, promql: str) -> bool:
        """Return True if every selector of an expression is confined to this namespace."""
        try:
            selectors = parse_selectors(promql)
        except QueryRefused:
            return False
        return all(any(self.owns(Matcher(m.label, m.operator, m.value)) for m in s.matchers) for s in selectors)

    def owns(self, matcher: Matcher) -> bool:
        """Return True if the matcher admits only series about this namespace."""
        if matcher.operator not in ("=", "=~") or (matcher.operator == "=~" and "|" in matcher.value):
            return False
        if "namespace" in matcher.label:
            return matcher.value == self.namespace
        host = _CLUSTER_SUFFIX.sub("", address[1]) if (address := _HOST.fullmatch(matcher.value)) else ""
        service, _, namespace = host.partition(".")
        if host in self.hosts or (service in self.names and namespace == self.namespace):
            return True
        if any(re.match(rf"{re.escape(name)}-(?![a-z0-9]+(?:@|$))", matcher.value) for name in self.namesakes):
            return False
        backend = re.fullmatch(rf"(?:httproute/)?{re.escape(self.namespace)}([-_/])(.*)", matcher.value)
        return backend is not None and any(backend[2].startswith(name + backend[1]) for name in self.names)


def iter_confined(node: Node, tenant: Tenant, labels: Mapping[str, str]) -> Iterator[Node]:
    """Yield the readings of an expression in which every selector is confined, the likeliest first."""
    if any(isinstance(n, Call) and n.function == "info" for n in tree.walk(node)):
        return  # info() reads series that no selector names
    anchors = [Matcher(name, "=", value) for name, value in sorted(labels.items()) if tree.NAME.fullmatch(name)]
    anchors.sort(key=lambda anchor: "namespace" not in anchor.label)
    anchors += [Matcher(name, "=", tenant.namespace) for name in ("namespace", "exported_namespace")]
    yield from dict.fromkeys(_confine(node, tenant, anchor) for anchor in anchors if tenant.owns(anchor))


def _confine(node: Node, tenant: Tenant, anchor: Matcher) -> Node:
    return tree.rewrite_matchers(node, lambda own: own if any(map(tenant.owns, own)) else (*own, anchor))
