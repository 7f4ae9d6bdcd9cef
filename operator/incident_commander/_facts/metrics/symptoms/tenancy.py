"""Confine an alert's expression to the series of one namespace, including those that a shared proxy exports. Pure."""

import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import lru_cache

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.requests.catalogue import CILIUM_PREFIX
from incident_commander._facts.metrics.symptoms import tree
from incident_commander._facts.promql.selectors import parse_selectors
from incident_commander._facts.promql.syntax import Call, Matcher, Node
from incident_commander.api import kinds
from incident_commander.api.forwarding import Consent, get_origin_namespace
from incident_commander.api.incident import Alert
from incident_commander.errors import QueryRefused

ADDRESSED_KINDS = (kinds.SERVICE, kinds.INGRESS, kinds.HTTP_ROUTE)
CLUSTER_LABELS = ("cluster", "cluster_name", "k8s_cluster_name", "k8s_cluster", "kubernetes_cluster", "cluster_id")

_SUBJECT_LABELS = ("exported_namespace", "destination_workload_namespace", "destination_service_namespace")
"""Labels for the namespace that a proxy's series is about."""
_EXPORTER_LABELS = ("namespace", "k8s_namespace_name", "kubernetes_namespace", "kube_namespace", "namespace_name")
"""Labels for the namespace of the exporter, which is either the subject itself or a shared proxy or prober."""
_SHARED_NAMESPACES = (
    "(monitoring|observability|(kube-)?prometheus|blackbox|ingress|traefik|haproxy|istio)(-.+)?|kube-system"
)
_BACKEND_LABEL = re.compile(
    r"(?:exported_)?(?:service|router|proxy|backend|upstream|instance|target|envoy_cluster_name)"
)
_HOST = re.compile(r"(?:\w+://)?([\w.-]+)(?:[:/].*)?")
_CILIUM_CONFIG = re.compile(f"^{CILIUM_PREFIX}(?=[^/_]+_[^/_]+_[^/_]+$)")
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
    def of(
        cls,
        namespace: str,
        objects: Iterable[Object],
        namespaces: Iterable[Object] = (),
        group: frozenset[str] = frozenset(),
    ) -> Tenant:
        """Read the names and hosts of the namespace's Services, Ingresses and HTTPRoutes, and its callers' consent."""
        own = [obj for obj in objects if fields.namespace(obj) == namespace]
        hosts = {fields.text(rule, "host") for obj in own for rule in fields.items(obj, "spec", "rules")}
        hosts |= {str(host) for obj in own for host in fields.mapping(obj, "spec").get("hostnames") or ()}
        namespaces = list(namespaces)
        hosts = {host for host in hosts if is_public_host(host, set(map(fields.name, namespaces)))}
        namesakes = frozenset(name for name in map(fields.name, namespaces) if name.startswith(f"{namespace}-"))
        consent = Consent(namespaces, {namespace: group})
        callers = frozenset(caller for caller in consent.callers if consent.allows(caller, namespace))
        return cls(namespace, frozenset(map(fields.name, own)), frozenset(hosts), callers, namesakes)

    def for_alert(self, alert: Alert) -> Tenant:
        """Return the tenant in which an alert is measured: a consenting caller if it forwarded the alert."""
        origin = get_origin_namespace(alert)
        return Tenant(origin) if origin in self.callers else self

    def owns_all(self, promql: str) -> bool:
        """Return True if every selector of an expression is confined to this namespace."""
        try:
            selectors = [[Matcher(m.label, m.operator, m.value) for m in s.matchers] for s in parse_selectors(promql)]
        except QueryRefused:
            return False
        return all(any(self.owns(m) and set(self.list_guards(m)) <= set(s) for m in s) for s in selectors)

    def list_guards(self, anchor: Matcher) -> list[Matcher]:
        """Return the matchers that keep a name, which the tenant chose, from selecting other namespaces' series."""
        if "namespace" in anchor.label:
            return []
        # A proxy or DNS builds these names from the namespace, and no Kubernetes Service can have such a name.
        is_generated = _BACKEND_LABEL.fullmatch(anchor.label) and re.search("[._/@]", anchor.value)
        is_qualified = bool(is_generated) and _get_host(anchor.value) not in self.hosts
        return list_namespace_guards(self.namespace, from_any_exporter=is_qualified)

    def owns(self, matcher: Matcher) -> bool:
        """Return True if the matcher names this namespace, or one of its Services or hosts."""
        if matcher.operator not in ("=", "=~") or (matcher.operator == "=~" and "|" in matcher.value):
            return False
        if "namespace" in matcher.label:
            return matcher.value == self.namespace
        host = _get_host(matcher.value)
        service, _, namespace = _CLUSTER_SUFFIX.sub("", host).partition(".")
        if host in self.hosts or (service in self.names and namespace == self.namespace):
            return True
        if any(re.match(rf"{re.escape(name)}-(?![a-z0-9]+(?:@|$))", matcher.value) for name in self.namesakes):
            return False
        unprefixed = _CILIUM_CONFIG.sub("", matcher.value)
        backend = re.fullmatch(rf"(?:httproute/)?{re.escape(self.namespace)}([-_/])(.*)", unprefixed)
        return backend is not None and any(f"{backend[2]}/".startswith(name + backend[1]) for name in self.names)


def is_public_host(host: str, namespaces: Collection[str]) -> bool:
    """Return False for a route's host that is also the name or address of something in the cluster."""
    parts = host.split(".")
    is_service = len(parts) == 1 or (len(parts) <= 3 and parts[-1] in namespaces)
    return not (is_service or parts[-1].isdigit() or {"svc", "pod"} & set(parts[2:]))


def list_namespace_guards(namespace: str, *, from_any_exporter: bool = False) -> list[Matcher]:
    """Exclude the series that are about another namespace, or that another team exports."""
    guards = [Matcher(label, "=~", f"|{namespace}") for label in _SUBJECT_LABELS]
    if not from_any_exporter:
        scraped, *others = _EXPORTER_LABELS
        guards.append(Matcher(scraped, "=~", f"|{namespace}|{_SHARED_NAMESPACES}"))
        guards += (Matcher(label, "=~", f"|{namespace}") for label in others)
    return guards


def find_mixed_clusters(series: Sequence[Mapping[str, str]]) -> str:
    """Return the label by which the series belong to several clusters, if they do.

    Applications use the same labels for their upstreams, but then one process exports several values.
    """
    for label in CLUSTER_LABELS:
        exporters = {(s[label], s.get("pod"), s.get("instance")) for s in series if label in s}
        processes = [(pod, instance) for _, pod, instance in exporters if pod and instance]
        if len({cluster for cluster, _, _ in exporters}) > 1 and len(set(processes)) == len(processes):
            return label
    return ""


def iter_confined(node: Node, tenant: Tenant, labels: Mapping[str, str]) -> Iterator[Node]:
    """Yield the readings of an expression in which every selector is confined, the likeliest first."""
    if any(isinstance(n, Call) and n.function == "info" for n in tree.walk(node)):
        return  # info() reads series that no selector names
    anchors = [Matcher(name, "=", value) for name, value in sorted(labels.items())]
    anchors.sort(key=lambda anchor: "namespace" not in anchor.label)
    names = ["namespace", "exported_namespace", *_EXPORTER_LABELS, *_SUBJECT_LABELS]
    if any("." in tree.get_metric(selector) for selector in tree.list_selectors(node)):
        names.append("k8s.namespace.name")  # Only a store with such metric names accepts this label name.
    anchors += [Matcher(name, "=", tenant.namespace) for name in names]
    yield from dict.fromkeys(_confine(node, tenant, anchor) for anchor in anchors if tenant.owns(anchor))


@lru_cache(maxsize=256)
def _confine(node: Node, tenant: Tenant, anchor: Matcher) -> Node:
    def confine(matchers: tuple[Matcher, ...]) -> tuple[Matcher, ...]:
        owned = list(filter(tenant.owns, matchers))
        if not all(map(tenant.list_guards, owned)):
            return matchers
        # A shared proxy in any namespace may label a host's series with the namespace that it is about.
        used = owned[0] if owned and anchor.label not in _SUBJECT_LABELS else anchor
        return (*matchers, used, *tenant.list_guards(used))

    return tree.rewrite_matchers(node, confine)


def _get_host(value: str) -> str:
    return address[1] if (address := _HOST.fullmatch(value)) else ""
