"""Find the workloads whose pod templates have the address of a Service in another namespace."""

from collections.abc import Collection, Sequence
from contextlib import suppress
from typing import NamedTuple

from incident_commander._core.ports import Cluster
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._facts.collect.situation import read_situation
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.revisions_order import find_user_template_edit
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.calls import list_configured_hosts, parse_service_host
from incident_commander._facts.workloads.dependants import Dependant
from incident_commander.api import kinds
from incident_commander.api.blast_radius import Dependency
from incident_commander.api.meta import TargetRef
from incident_commander.errors import NotFound, NotRecorded

_MAX_CALLERS = 16


class RemoteCalls(NamedTuple):
    """A workload, the namespace and name of each Service that it calls elsewhere, and its last edit in Unix time."""

    caller: TargetRef
    services: frozenset[tuple[str, str]]
    edited_at: float


async def list_remote_calls(cluster: Cluster) -> list[RemoteCalls]:
    """List the cluster's calls between namespaces, most recently edited caller first. Raises ``ClusterError``."""
    calls = []
    for kind in (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.ROLLOUT):
        with suppress(NotFound, NotRecorded):  # Argo Rollouts is optional.
            async for page in iter_pages(cluster, kind):
                for obj in page:
                    hosts = list_configured_hosts(fields.mapping(obj, "spec", "template"))
                    called = (parse_service_host(host, "") for host in hosts)
                    if services := frozenset(key for key in called if key[0] not in ("", fields.namespace(obj))):
                        at = find_user_template_edit(obj) or fields.created(obj)
                        calls.append(
                            RemoteCalls(build_target_ref(kind.body(**obj)), services, at.timestamp() if at else 0)
                        )
    return sorted(calls, key=lambda call: -call.edited_at)


async def read_remote_callers(
    cluster: Cluster, calls: Sequence[RemoteCalls], services: Collection[tuple[str, str]]
) -> list[Dependant]:
    """Read the revisions of the Services' most recently edited callers. Raises ``ClusterError``."""
    callers = []
    for ref in [call.caller for call in calls if not call.services.isdisjoint(services)][:_MAX_CALLERS]:
        with suppress(NotFound):
            situation = await read_situation(cluster, ref, with_callers=False)
            callers.append(Dependant(situation.target, Dependency.CALLER, (), situation.revision_history.revisions))
    return callers
