"""The released selection of unrelated ReplicaSets, which keeps every indirect caller and dependency."""

from __future__ import annotations

from incident_commander._core.ports import Object
from incident_commander._facts.collect.narrowing import MIN_PEERS, Peers, select_skippable
from incident_commander._facts.collect.retention import Retention
from incident_commander._facts.kube.owners import Objects
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.text.reachability import find_reachable
from incident_commander._facts.workloads.possible_calls import PossibleCalls
from incident_commander._facts.workloads.topology import Topology
from incident_commander.api import kinds


def select_unrelated(workload: Object, objects: Objects, topology: Topology) -> list[Object]:
    """Return the ReplicaSets whose pods need not be read to diagnose the workload."""
    callees = PossibleCalls(topology).callees
    callers = find_reachable(reference(workload), lambda ref: {key for key, refs in callees.items() if ref in refs})
    peers = Peers(workload, objects, topology, Retention(peers=0, dependencies=len(callees), is_forced=True))
    idle = {reference(topology.top(obj)): obj for obj in peers.skipped}
    deployments = map(reference, objects.get(kinds.DEPLOYMENT.resource, ()))
    unrelated = [idle[ref] for ref in deployments if ref in idle and ref not in callers]
    return select_skippable(unrelated[MIN_PEERS:], objects.get(kinds.REPLICA_SET.resource, ()))
