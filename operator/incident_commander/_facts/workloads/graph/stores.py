"""The stores that workloads may share, judged by their settings."""

from collections.abc import Iterator
from functools import partial

from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import get_sources
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.calls import (
    list_configured_services,
    list_workload_hosts,
    parse_service_host,
)
from incident_commander._facts.workloads.graph.edges import Edge, EdgeKind, EdgeSource
from incident_commander._facts.workloads.graph.inventory import Inventory

LOCAL_HOSTS = ("127.", "0.0.0.0")


def find_possible_stores(inventory: Inventory) -> Iterator[Edge]:
    """Yield an implied edge from each workload and Job to every Service, external host, ConfigMap and Secret it uses.

    Templates are read instead of pods, so that a Job that has finished or not yet started has its edges too.
    """
    for workload in inventory.workloads:
        namespace, cite = fields.namespace(workload), partial(citing.cite_object, workload, "metadata.name")
        hosts = set(list_workload_hosts(workload, inventory.topology))
        external = (host for host in hosts if parse_service_host(host, namespace) == ("", ""))
        services = list_configured_services(workload, inventory.topology)
        stores = [
            *(f"Service/{other}/{name}" for other, name in services if name != "localhost"),
            *(f"Host/{namespace}/{host}" for host in external if "." in host and not host.startswith(LOCAL_HOSTS)),
            *(f"{kind.kind}/{namespace}/{name}" for kind, name in get_sources(workload)),
        ]
        for store in sorted(stores):
            yield Edge(reference(workload), store, EdgeKind.SHARES_STORE, EdgeSource.SETTINGS, cite, is_implied=True)
