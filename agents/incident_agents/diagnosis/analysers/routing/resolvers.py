"""The cluster's DNS forwards to name servers that know different names: each answer depends on who is asked.

https://coredns.io/plugins/forward/: all are taken for equal, and one is picked at random.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from ipaddress import ip_address

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.topology import external_hosts
from incident_agents.diagnosis.topology.cluster_dns import cluster_dns
from incident_agents.diagnosis.topology.external_hosts import Failing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields
from incident_commander.evidence.addresses import is_ip
from incident_commander.evidence.evidence import Log
from incident_commander.evidence.logs.transcript import LATELY

_FORWARD = re.compile(r"^forward \. (?P<to>.+)", re.MULTILINE)
_SURE = 86


def unequal(case: Case) -> Iterator[Finding]:
    """At most one finding: a name outside of the cluster cannot be resolved, and only some of them know it."""
    config = case.find(kinds.CONFIG_MAP, "kube-system", "coredns")
    found = _FORWARD.search(fields.strings(config, "data").get("Corefile", ""))
    servers = [one for one in found["to"].split() if is_ip(one)] if found is not None else []
    own = [one for one in servers if ip_address(one).is_private]
    others = [one for one in servers if one not in own]
    lost = _lost(case) if own and others else None
    if config is None or lost is None:
        return
    host, log, line = lost
    zone = host.partition(".")[2]
    yield of_object(
        Cause.DNS_RESOLUTION_FAILURE,
        config,
        confidence=_SURE,
        summary=f"the cluster's DNS forwards to {', '.join(servers)} in turn, and {', '.join(others)}, a public one, "
        f"does not know {host}: it is found now and then",
        evidence=[citing.of_object(config, "data.Corefile"), citing.of_log(log, line)],
        facts={
            "host": host,
            "remedy": Remedy(
                f"Have names of {zone} asked of {own[0]} alone, by a block of their own in "
                f"ConfigMap coredns ({zone}:53 {{ forward . {own[0]} }}), or take "
                f"{others[0]} out.",
                target="ConfigMap/coredns",
            ),
            "avoid": "a restart of CoreDNS, or of who asks",
        },
    )


def _lost(case: Case) -> tuple[str, Log, str] | None:
    """A host outside of the cluster that somebody cannot resolve now, and who says so."""
    unresolved = external_hosts.PHRASES[Failing.UNRESOLVED]
    for workload in (w for w in case.workloads if w is not cluster_dns(case)):
        for listened in case.listen_to(workload):
            for remark in listened.heard(unresolved) if listened.possible(unresolved).texts else ():
                hosts = external_hosts.called(remark.line) if listened.recency(remark.last) >= LATELY else ()
                host = next((host for host in hosts if external_hosts.is_outside(case, host)), "")
                if host:
                    return host, listened.log, remark.line
    return None
