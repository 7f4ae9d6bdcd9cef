"""Read the cluster's monitoring stack, and choose among several servers by what they hold."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from urllib.parse import urlsplit

from incident_commander._adapters.kubernetes.service_proxy import ServiceClient
from incident_commander._cli.checks.facts import Unread
from incident_commander._cli.checks.finding import Finding, warn
from incident_commander._cli.checks.inputs import DoctorOptions, read
from incident_commander._cli.checks.prometheus import PrometheusReader
from incident_commander._cli.checks.setup.endpoints import ALERTMANAGER, PRODUCTS, PROMETHEUS, Endpoint, list_endpoints
from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.collect.gaps import format_names
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import find_controller
from incident_commander._facts.promql.queries import escape
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind

PROMETHEUS_KIND = Kind("monitoring.coreos.com", "v1", "prometheuses", "Prometheus")
GRAFANA_KIND = Kind("grafana.integreatly.org", "v1beta1", "grafanas", "Grafana")
VM_AGENT_KIND = Kind("operator.victoriametrics.com", "v1beta1", "vmagents", "VMAgent")
VM_ALERT_KIND = Kind("operator.victoriametrics.com", "v1beta1", "vmalerts", "VMAlert")
_OPERATOR_KINDS = (PROMETHEUS_KIND, GRAFANA_KIND, VM_AGENT_KIND, VM_ALERT_KIND)
_KINDS = (kinds.SERVICE, kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.NETWORK_POLICY, *_OPERATOR_KINDS)
_USUAL_NAMESPACES = ("monitoring", "observability", "prometheus", "kube-prometheus-stack")
_CLUSTER_LABELS = "cluster, cluster_name, k8s_cluster_name"
_MAX_PROBES = 12


@dataclass(slots=True)
class Stack:
    """The chosen servers, the objects that configure them, and warnings about the search."""

    objects: dict[Kind, list[Object]] = field(default_factory=dict)
    prometheus: Endpoint | None = None
    alertmanager: Endpoint | None = None
    cluster_labels: dict[str, str] = field(default_factory=dict)
    lacks_alert_rules: bool = False
    findings: list[Finding] = field(default_factory=list)

    @property
    def workloads(self) -> list[Object]:
        """The Deployments and StatefulSets."""
        return [*self.objects[kinds.DEPLOYMENT], *self.objects[kinds.STATEFUL_SET]]

    def find_prometheus_resource(self) -> Object:
        """Return the Prometheus resource of the chosen server, or the only one behind a global view; else nothing."""
        resources, chosen = self.objects[PROMETHEUS_KIND], self.prometheus
        if chosen is None or chosen.product is not PROMETHEUS:
            return resources[0] if len(resources) == 1 else {}
        name = chosen.pod_labels.get("operator.prometheus.io/name") or chosen.pod_labels.get("prometheus")
        return next((r for r in resources if (fields.namespace(r), fields.name(r)) == (chosen.namespace, name)), {})


async def discover_stack(cluster: Cluster, web: ServiceClient, wanted: DoctorOptions) -> Stack:
    """Find the servers. Probes carry no credentials, because any tenant can create a Service that looks like one."""
    stack = await _read_objects(cluster)
    endpoints = list_endpoints(stack.objects[kinds.SERVICE], stack.workloads)
    stores = [endpoint for endpoint in endpoints if endpoint.product is not ALERTMANAGER]
    if url := _get_cluster_url(wanted.prometheus_url):
        stack.prometheus = _match_url(url, stores) or Endpoint(PROMETHEUS, url)
    elif stores:
        stack.prometheus = await _choose_prometheus(stack, stores, web)
    if stack.prometheus is not None:
        access = wanted.access if wanted.prometheus_url else None
        reader = PrometheusReader(web, wanted.prometheus_url or stack.prometheus.url, access)
        await read(partial(_inspect_prometheus, stack, stack.prometheus, reader))
    routers = [endpoint for endpoint in endpoints if endpoint.product is ALERTMANAGER]
    if url := _get_cluster_url(wanted.alertmanager_url):
        stack.alertmanager = _match_url(url, routers) or Endpoint(ALERTMANAGER, url)
    elif routers:
        stack.alertmanager = _choose_alertmanager(stack, routers)
    return stack


async def _read_objects(cluster: Cluster) -> Stack:
    async def list_kind(kind: Kind, namespace: str | None) -> list[Object]:
        return await cluster.list(kind, namespace) if await cluster.offers(kind) else []

    stack, unread = Stack(), []
    for kind in _KINDS:
        lists = [await read(partial(list_kind, kind, None))]
        if isinstance(lists[0], Unread):
            unread.append(kind.plural)
            lists = await asyncio.gather(*(read(partial(list_kind, kind, name)) for name in _USUAL_NAMESPACES))
        stack.objects[kind] = [obj for objects in lists if not isinstance(objects, Unread) for obj in objects]
    for kind, namespace in ((kinds.ENDPOINT_SLICE, "default"), (kinds.NODE, None)):  # For egress and the platform.
        optional = await read(partial(list_kind, kind, namespace))
        stack.objects[kind] = [] if isinstance(optional, Unread) else optional
    if unread:
        message = f"cannot list {', '.join(unread)} in all namespaces, so the values may be incomplete"
        stack.findings.append(warn("Discovery", message, "request `list` permission on them"))
    return stack


def _get_cluster_url(option: str | None) -> str:
    """Return a URL option, unless it is a port-forward, which pods cannot use."""
    is_local = urlsplit(option or "").hostname in (None, "localhost", "127.0.0.1", "::1")
    return "" if is_local else str(option).rstrip("/")


def _match_url(url: str, endpoints: Sequence[Endpoint]) -> Endpoint | None:
    host = (urlsplit(url).hostname or "").partition(".svc")[0]
    return next((replace(e, url=url) for e in endpoints if host == f"{fields.name(e.service)}.{e.namespace}"), None)


def _identify_server(endpoint: Endpoint) -> tuple[str, str]:
    """Return a key that a server's Services and shards share."""
    owner = find_controller(endpoint.workload)
    return endpoint.namespace, owner.name if owner else fields.name(endpoint.workload or endpoint.service)


def _list_servers(endpoints: Sequence[Endpoint]) -> list[Endpoint]:
    servers: dict[tuple[str, str], Endpoint] = {}
    for endpoint in endpoints:
        servers.setdefault(_identify_server(endpoint), endpoint)
    return sorted(servers.values(), key=lambda e: (e.namespace not in _USUAL_NAMESPACES, PRODUCTS.index(e.product)))


async def _choose_prometheus(stack: Stack, endpoints: Sequence[Endpoint], web: ServiceClient) -> Endpoint:
    """Prefer an unsharded server that has kube-state-metrics' series, then one that could not be queried."""
    sharded = {_identify_server(e) for e in endpoints if e.pod_labels.get("operator.prometheus.io/shard", "0") != "0"}

    async def rank(endpoint: Endpoint) -> tuple[bool, int, int]:
        rows = await read(partial(PrometheusReader(web, endpoint.url).list_series, "count(kube_pod_info)"))
        content = 1 if isinstance(rows, Unread) else 0 if rows else 2
        return _identify_server(endpoint) in sharded, content, PRODUCTS.index(endpoint.product)

    servers = _list_servers(endpoints)
    ranks = await asyncio.gather(*map(rank, servers[:_MAX_PROBES]))
    chosen = servers[ranks.index(min(ranks))]
    if _identify_server(chosen) in sharded:
        message = f"{chosen.url} is sharded, so a query sees only some of the series"
        stack.findings.append(warn("Discovery", message, "pass a global view, such as Thanos, with --prometheus-url"))
    _report_alternatives(stack, chosen, servers, "--prometheus-url")
    return chosen


def _choose_alertmanager(stack: Stack, endpoints: Sequence[Endpoint]) -> Endpoint:
    """Prefer the Alertmanager that the chosen Prometheus sends to, then one in its namespace."""
    home = stack.prometheus.namespace if stack.prometheus else ""
    targets = fields.items(stack.find_prometheus_resource(), "spec", "alerting", "alertmanagers")
    names = {(target.get("namespace") or home, target.get("name")) for target in targets}
    configured = {_identify_server(e) for e in endpoints if (e.namespace, fields.name(e.service)) in names}
    servers = _list_servers([e for e in endpoints if not configured or _identify_server(e) in configured])
    chosen = min(servers, key=lambda endpoint: endpoint.namespace != home)
    _report_alternatives(stack, chosen, servers, "--alertmanager-url")
    return chosen


def _report_alternatives(stack: Stack, chosen: Endpoint, servers: Sequence[Endpoint], option: str) -> None:
    if others := [server.url for server in servers if server is not chosen]:
        message = f"chose {chosen.url}; also found {format_names(others, 4)}"
        stack.findings.append(warn("Discovery", message, f"to use another, pass it with {option}"))


async def _inspect_prometheus(stack: Stack, endpoint: Endpoint, reader: PrometheusReader) -> None:
    """Find this cluster's labels in a shared store by the UID of a Service, and check for alerting rules."""
    if len(await reader.list_series(f"count by ({_CLUSTER_LABELS}) (kube_pod_info)")) > 1:
        uid = escape(fields.text(stack.objects[kinds.SERVICE], 0, "metadata", "uid") or "unknown")
        own = await reader.list_series(f'count by ({_CLUSTER_LABELS}) (kube_service_info{{uid="{uid}"}})')
        stack.cluster_labels = own[0] if len(own) == 1 else {}
        if not stack.cluster_labels:
            advice = "add clusterLabels to the values (docs/reference/installation.md)"
            stack.findings.append(warn("Discovery", f"{endpoint.url} holds the series of several clusters", advice))
    if endpoint.product is PROMETHEUS and endpoint.service:  # Other stores leave rules to a separate process.
        stack.lacks_alert_rules = not any(rule.is_alert for rule in await reader.list_rules())
