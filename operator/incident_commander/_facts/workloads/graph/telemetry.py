"""Calls that service meshes, HTTP clients and service graphs count."""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial

from incident_commander._core.ports import Object, Query, Series
from incident_commander._facts.promql.queries import equals, matches
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Evidence, reference
from incident_commander._facts.workloads.graph.edges import Edge, EdgeKind, EdgeSource
from incident_commander._facts.workloads.graph.inventory import Inventory
from incident_commander._facts.workloads.graph.settings import name_remote_service, resolve_host
from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS
from incident_commander.api import kinds
from incident_commander.api.statement import Citation

OBSERVED_CALLS = "observed_calls"
_WINDOW_SECONDS = 1800
"""Longer than an alert's delay, so that calls which the failure has stopped still show."""
_NAMED_KINDS = (*LONG_RUNNING_KINDS, kinds.ROLLOUT, kinds.CRON_JOB, kinds.JOB, kinds.POD)
_RECORDED_LABELS = (
    ("source_workload", "destination_service_name", EdgeSource.METRICS),
    ("client", "server", EdgeSource.TRACES),
)
"""The caller's and the Service's label in a series of any name, such as one that was saved in a bundle."""


@dataclass(frozen=True, slots=True)
class CallMetric:
    """A counter of calls. Each end is a label with a namespace and one with the name of a workload or pod."""

    name: str
    caller: tuple[str, str]
    callee: tuple[str, str]
    """Without a namespace label, the name is the host that the caller addressed."""
    condition: str = ""
    source: EdgeSource = EdgeSource.METRICS


_ISTIO = (("source_workload_namespace", "source_workload"), ("destination_workload_namespace", "destination_workload"))
_CLIENT_DURATION = "http_client_request_duration_seconds_count"
_SERVICE_GRAPH = "traces_service_graph_request_total"
_NOT_A_QUEUE = 'connection_type!="messaging_system"'
CALL_METRICS = (
    CallMetric("istio_requests_total", *_ISTIO),
    CallMetric("istio_tcp_sent_bytes_total", *_ISTIO),
    CallMetric(
        "response_total", ("namespace", "deployment"), ("dst_namespace", "dst_deployment"), 'direction="outbound"'
    ),
    CallMetric(
        "hubble_http_requests_total",
        ("source_namespace", "source_workload"),
        ("destination_namespace", "destination_workload"),
    ),
    CallMetric(_CLIENT_DURATION, ("namespace", "pod"), ("", "server_address")),
    CallMetric(_CLIENT_DURATION, ("k8s_namespace_name", "k8s_pod_name"), ("", "server_address")),
    CallMetric(
        _SERVICE_GRAPH,
        ("client_k8s_namespace_name", "client"),
        ("server_k8s_namespace_name", "server"),
        _NOT_A_QUEUE,
        EdgeSource.TRACES,
    ),
)
"""Only the existence of a call is read, so it does not matter that both of Istio's proxies report it."""


def build_call_query(namespace: str, group: Collection[str] = ()) -> Query:
    """Build the one instant query for a namespace's recent calls, within itself and to its namespace group.

    A call to any other namespace is not returned, except as a host that one of the namespace's own clients addressed.
    """
    visible, parts = "|".join(sorted({namespace, *group})), []
    for row in CALL_METRICS:
        where = [equals(row.caller[0], namespace), *([matches(row.callee[0], visible)] if row.callee[0] else [])]
        where += [f'{row.caller[1]}!=""', f'{row.callee[1]}!=""', *filter(None, [row.condition])]
        by = ", ".join(filter(None, (*row.caller, *row.callee)))
        parts.append(f"(sum by ({by}) (rate({row.name}{{{','.join(where)}}}[{_WINDOW_SECONDS}s])) > 0)")
    return Query(OBSERVED_CALLS, " or ".join(parts), {"namespace": namespace}, "per second")


def find_measured_calls(inventory: Inventory, evidence: Evidence) -> Iterator[Edge]:
    """Yield the calls in the result of ``build_call_query``, and in other series whose labels name both ends."""
    others, result = dict(evidence.series), evidence.metrics.get(OBSERVED_CALLS)
    replayed = others.pop(OBSERVED_CALLS, ())
    yield from _find_recorded_calls(inventory, others)
    for series in result.series if result is not None else replayed:
        labels = series.labels
        row = next((r for r in CALL_METRICS if all(map(labels.get, filter(None, (*r.caller, *r.callee))))), None)
        if row is not None:
            cite = partial(citing.cite_series, OBSERVED_CALLS, series, "")
            yield from _build_edges(inventory, row, labels, cite)


def _build_edges(
    inventory: Inventory, row: CallMetric, labels: Mapping[str, str], cite: Callable[[], Citation]
) -> Iterator[Edge]:
    namespace, name = labels[row.caller[0]], labels[row.callee[1]]
    if (caller := _find_workload(inventory, namespace, labels[row.caller[1]])) is None:
        return
    origin, other = reference(caller), labels.get(row.callee[0], "")
    if other and (callee := _find_workload(inventory, other, name)):
        yield Edge(origin, reference(callee), EdgeKind.CALLS, row.source, cite)
    elif service := resolve_host(f"{name}.{other}" if other else name, namespace, inventory.services):
        yield from inventory.iter_calls(origin, service, row.source, cite)
    elif not other and (remote := name_remote_service(inventory, name, namespace)):
        yield Edge(origin, remote, EdgeKind.CALLS, row.source, cite)
    elif other not in ("", namespace):  # Its objects were not read. A Service is usually named after its workload.
        yield Edge(origin, f"Service/{other}/{name}", EdgeKind.CALLS, row.source, cite, is_implied=True)


def _find_workload(inventory: Inventory, namespace: str, name: str) -> Object | None:
    """Return the top-level workload of the named workload or pod."""
    named = next(filter(None, (inventory.topology.find(kind, namespace, name) for kind in _NAMED_KINDS)), None)
    return named and inventory.topology.top(named)


def _find_recorded_calls(inventory: Inventory, recorded: Mapping[str, Sequence[Series]]) -> Iterator[Edge]:
    """Yield a Deployment's call for each series whose labels name a caller and a Service."""
    by_name = {name: (namespace, service) for (namespace, name), service in inventory.services.items()}
    for name, series in recorded.items():
        for member in series:
            for caller, callee, source in _RECORDED_LABELS:
                if (origin := member.labels.get(caller)) and (called := by_name.get(member.labels.get(callee, ""))):
                    cite = partial(citing.cite_series, name, member, "")
                    yield from inventory.iter_calls(f"Deployment/{called[0]}/{origin}", called[1], source, cite)
