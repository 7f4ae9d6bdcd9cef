"""The cluster DNS forwards to both private and public nameservers, so private names resolve intermittently.

CoreDNS picks an upstream at random: https://coredns.io/plugins/forward/
"""

import re
from collections.abc import Iterator
from ipaddress import ip_address

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.topology import external_hosts
from incident_agents._diagnosis.topology.cluster_dns import cluster_dns
from incident_agents._diagnosis.topology.external_hosts import CallFailure
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.addresses import is_ip
from incident_commander._facts.logs.transcript import RECENCY_RECENT
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

_FORWARD = re.compile(r"^forward \. (?P<to>.+)", re.MULTILINE)


def find_mixed_upstreams(case: Case) -> Iterator[Finding]:
    """Yield one finding if an external name fails to resolve and CoreDNS mixes private and public upstreams."""
    config = case.find(kinds.CONFIG_MAP, "kube-system", "coredns")
    forward = _FORWARD.search(fields.strings(config, "data").get("Corefile", ""))
    servers = [server for server in forward["to"].split() if is_ip(server)] if forward is not None else []
    private = [server for server in servers if ip_address(server).is_private]
    public = [server for server in servers if server not in private]
    unresolved = _find_unresolved_host(case) if private and public else None
    if config is None or unresolved is None:
        return
    host, log, line = unresolved
    zone = host.partition(".")[2]
    yield build_object_finding(
        Cause.DNS_RESOLUTION_FAILURE,
        config,
        confidence=estimate(Basis.OBSERVED, "lookup errors"),
        summary=(
            f"the cluster DNS forwards to any of {', '.join(servers)}, and the public resolver {', '.join(public)} "
            f"cannot resolve {host}: lookups fail intermittently"
        ),
        evidence=[citing.cite_object(config, "data.Corefile"), citing.cite_log(log, line)],
        facts={
            "host": host,
            "remedy": Remedy(
                f"Forward {zone} only to {private[0]} with a separate server block in ConfigMap coredns ({zone}:53 "
                f"{{ forward . {private[0]} }}), or remove {public[0]}.",
                target="ConfigMap/coredns",
            ),
            "avoid": "restarting CoreDNS or its clients",
        },
    )


def _find_unresolved_host(case: Case) -> tuple[str, Log, str] | None:
    """Return an external host that a workload recently failed to resolve, with the log and line."""
    unresolved = external_hosts.PHRASES[CallFailure.UNRESOLVED]
    for workload in (w for w in case.workloads if w is not cluster_dns(case)):
        for indexed_log in case.listen_to(workload):
            for line_group in (
                indexed_log.find_matching_groups(unresolved) if indexed_log.prefilter(unresolved).texts else ()
            ):
                hosts = (
                    external_hosts.extract_called_hosts(line_group.line)
                    if indexed_log.recency(line_group.last) >= RECENCY_RECENT
                    else ()
                )
                host = next((host for host in hosts if external_hosts.is_external_host(case, host)), "")
                if host:
                    return host, indexed_log.log, line_group.line
    return None
