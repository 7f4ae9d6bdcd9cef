"""Coordination services: ZooKeeper, ClickHouse Keeper, etcd and Consul."""

import re

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.topology.controllers import build_search_text
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube.ownership import list_claims

_NAMES = re.compile(r"zookeeper|keeper|(?<![a-z])etcd|consul")


def find_ephemeral_coordinator(case: Case, member: Workload) -> Workload | None:
    """Return a coordination service in the member's namespace that has no persistent storage, or None."""
    others = (w for w in case.workloads if w.namespace == member.namespace and w is not member and w.active_pods)
    coordinators = (w for w in others if _NAMES.search(build_search_text(case, w)) is not None)
    return next((w for w in coordinators if not any(map(list_claims, w.active_pods))), None)
