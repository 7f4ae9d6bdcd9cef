"""Conflicts between ExternalDNS instances over the ownership of DNS records.

https://kubernetes-sigs.github.io/external-dns/latest/docs/registry/txt/
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.explained_alerts import find_unexplained_alerts
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.transcript import RECENCY_RECENT
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

_SKIPPED = re.compile(
    r"Skipping endpoint (?P<host>\S{1,253}) .{0,300}because owner id does not match"
    r".{0,80}?found: \\?\"(?P<found>[^\"\\]{0,100})\\?\".{0,40}?required: \\?\"(?P<required>[^\"\\]{1,100})"
)
"""https://github.com/kubernetes-sigs/external-dns/blob/master/endpoint/endpoint.go"""
_HOSTNAME = "external-dns.alpha.kubernetes.io/hostname"


def find_foreign_dns_records(case: Case) -> Iterator[Finding]:
    """Yield a finding per object whose DNS record has another owner. Hosts of other clusters are ignored."""
    hosts = _index_by_hostname(case)
    reported: set[str] = set()
    for log in case.evidence.logs if hosts else ():
        indexed_log = case.listen(log)
        for line_group in indexed_log.iter_containing(("because owner id does not match",)):
            skipped = _SKIPPED.search(line_group.line)
            obj = hosts.get(skipped["host"].rstrip(".").lower()) if skipped is not None else None
            if (
                skipped is None
                or obj is None
                or indexed_log.recency(line_group.last) < RECENCY_RECENT
                or fields.name(obj) in reported
            ):
                continue
            reported.add(fields.name(obj))
            host, record_owner, local_owner = skipped["host"], skipped["found"], skipped["required"]
            yield build_object_finding(
                Cause.GATEWAY_MISROUTED,
                obj,
                confidence=84,
                summary=(
                    f"the DNS record of {host} keeps its old address: it belongs to another ExternalDNS (owner "
                    f"{record_owner}), so this instance ({local_owner}) skips it"
                ),
                evidence=[citing.cite_log(log, line_group.line)],
                facts={
                    "route": host,
                    "remedy": (
                        f"If {record_owner} no longer exists, take over its records: set owner={local_owner} in "
                        f"their TXT records, or start ExternalDNS with --txt-owner-id={record_owner}."
                    ),
                    "avoid": "deleting the Ingress or the Service: that does not update the record",
                },
            )


def find_dns_owner_conflicts(case: Case) -> Iterator[Finding]:
    """Yield findings for ExternalDNS instances that share an owner ID and zone, and so delete each other's records.

    https://kubernetes-sigs.github.io/external-dns/latest/docs/registry/txt/
    """
    instances = [(w, _parse_flags(w)) for w in case.workloads if w.active_pods and _IMAGE.search(w.image)]
    for n, (instance, flags) in enumerate(instances):
        for other, other_flags in instances[n + 1 :]:
            same_owner = all(
                flags.get(key, default) == other_flags.get(key, default)
                for key, default in _OWNER_FLAG_DEFAULTS.items()
            )
            different_zones = any(
                flags.get(key) and other_flags.get(key) and flags[key] != other_flags[key] for key in _ZONE_FLAGS
            )
            if not same_owner or different_zones or flags == other_flags or flags.get("policy", "sync") != "sync":
                continue
            newer, older = sorted((instance, other), key=lambda w: str(fields.created(w.object)), reverse=True)
            owner = flags.get("txt-owner-id", "default")
            yield build_object_finding(
                Cause.GATEWAY_MISROUTED,
                newer.object,
                confidence=90 if find_unexplained_alerts(case) else 56,
                summary=(
                    f"{newer.ref} and {older.ref} manage one zone with the same owner id ({owner}) and delete each "
                    "other's records"
                ),
                evidence=[citing.cite_object(w.object, "spec.template.spec.containers") for w in (newer, older)],
                facts={
                    "route": owner,
                    "remedy": Remedy(
                        f"Give {newer.short_ref} in {newer.namespace} a unique --txt-owner-id. Until then, run it with "
                        "--policy=upsert-only.",
                        target=newer.short_ref,
                    ),
                },
                affected=[older],
            )


_IMAGE = re.compile(r"(?:^|/)external-dns(?:[:@]|$)")
_ZONE_FLAGS = ("domain-filter", "zone-id-filter")
_OWNER_FLAG_DEFAULTS = {"provider": "", "txt-owner-id": "default", "registry": "txt"}
"""The flags that must be equal for a conflict, with their defaults."""


def _parse_flags(workload: Workload) -> dict[str, str]:
    containers = fields.items(workload.active_pods[0], "spec", "containers")[:1]
    pairs = (
        arg.lstrip("-").partition("=") for container in containers for arg in fields.get_strings(container, "args")
    )
    return {name: value for name, _, value in pairs}


def _index_by_hostname(case: Case) -> dict[str, Object]:
    """Map each external hostname to the Ingress, HTTPRoute or Service that declares it."""
    by_host: dict[str, Object] = {}
    for ingress in case.evidence.list_objects(kinds.INGRESS):
        by_host |= {fields.text(rule, "host").lower(): ingress for rule in fields.items(ingress, "spec", "rules")}
    for route in case.evidence.list_objects(kinds.HTTP_ROUTE):
        by_host |= dict.fromkeys((host.lower() for host in fields.get_strings(route, "spec", "hostnames")), route)
    for service in case.evidence.list_objects(kinds.SERVICE):
        hostnames = fields.strings(service, "metadata", "annotations").get(_HOSTNAME, "")
        by_host |= dict.fromkeys((host.strip().lower() for host in hostnames.split(",") if host.strip()), service)
    return {host: obj for host, obj in by_host.items() if host}
