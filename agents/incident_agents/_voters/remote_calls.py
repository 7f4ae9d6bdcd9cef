"""Follow failing calls one hop into consenting namespaces.

The other namespace's objects never enter the caller's evidence, so no hypothesis or plan can target them.
"""

import asyncio
from contextlib import closing
from dataclasses import replace

from incident_agents._diagnosis.absence import is_fully_listed
from incident_agents._diagnosis.engine import build_case, diagnose
from incident_agents._diagnosis.topology import endpoints
from incident_agents._diagnosis.topology.callers import list_failed_calls
from incident_commander._core.ports import Clock, Cluster
from incident_commander._facts.collect.gatherer import gather
from incident_commander._facts.collect.scope import VOTER_SCOPE, Limits, Scope
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import Evidence, SharedHealth
from incident_commander._facts.workloads.remote_services import list_followed_namespaces, resolve_remote_service
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import MIN_CONFIDENCE

_MAX_SERVICES = 2
_SCOPE = Scope(VOTER_SCOPE.kinds, logs=False, metrics=False)
_LIMITS = Limits(seconds=3.0)


async def add_shared_health(cluster: Cluster, clock: Clock, evidence: Evidence) -> Evidence:
    """Add the health of the Services in logged connection errors, the target's first."""
    if not evidence.logs or not (followed := list_followed_namespaces(evidence)):
        return evidence
    with closing(build_case(evidence, None, clock.now())) as case:
        callers = sorted(case.workloads, key=lambda caller: caller.ref not in case.target_refs)
        hosts = dict.fromkeys(
            error.address.host for caller in callers for error in reversed(list_failed_calls(case, caller))
        )
    called = dict.fromkeys(resolve_remote_service(evidence, host) for host in hosts)
    services = [service for service in called if service and service[0] in followed][:_MAX_SERVICES]
    results = await asyncio.gather(*(_read_health(cluster, clock, *service) for service in services))
    return replace(evidence, shared_health=dict(zip(services, results, strict=True)))


async def _read_health(cluster: Cluster, clock: Clock, namespace: str, name: str) -> SharedHealth:
    """Diagnose a Service. The description holds a cause and an object name, but no free text."""
    target = TargetRef(api_version="v1", kind=kinds.SERVICE.kind, namespace=namespace, name=name)
    evidence = await gather(
        target, cluster=cluster, metrics=None, clock=clock, namespace=namespace, scope=_SCOPE, limits=_LIMITS
    )
    service = evidence.find(kinds.SERVICE, namespace, name)
    if service is None and is_fully_listed(evidence, kinds.SERVICE, namespace):
        return SharedHealth(False, "does not exist; check the address")
    if fields.text(service, "spec", "type") == "ExternalName":
        return SharedHealth(False, "is an alias for another host")
    ready = None
    if service is not None:
        with closing(build_case(evidence, None, clock.now())) as case:
            ready = endpoints.count_ready_endpoints(case, service)
    if ready is None:
        return SharedHealth(False, "could not be read; check its endpoints")
    if ready:
        return SharedHealth(False, "has ready endpoints; check the port and NetworkPolicies")
    causes = (
        f" ({top.cause} in {top.object.short_ref})"
        for top in diagnose(evidence, None, clock.now()).hypotheses[:1]
        if top.confidence >= MIN_CONFIDENCE and top.object is not None and top.object.namespace == namespace
    )
    return SharedHealth(True, f"has no ready endpoint{next(causes, '')}")
