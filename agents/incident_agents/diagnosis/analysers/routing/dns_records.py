"""A host of this cluster whose DNS record ExternalDNS leaves alone, because another one made it.

https://kubernetes-sigs.github.io/external-dns/latest/docs/registry/txt/
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.explained_alerts import unexplained
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields
from incident_commander.evidence.logs.transcript import LATELY
from incident_commander.ports import Object

_SKIPPED = re.compile(
    r"Skipping endpoint (?P<host>\S{1,253}) .{0,300}because owner id does not match"
    r".{0,80}?found: \\?\"(?P<found>[^\"\\]{0,100})\\?\".{0,40}?required: \\?\"(?P<required>[^\"\\]{1,100})"
)
"""https://github.com/kubernetes-sigs/external-dns/blob/master/endpoint/endpoint.go"""
_HOSTNAME = "external-dns.alpha.kubernetes.io/hostname"


def owned_elsewhere(case: Case) -> Iterator[Finding]:
    """One finding for each object whose host is affected; records of other clusters in the same zone are none."""
    hosts = _hosts(case)
    done: set[str] = set()
    for log in case.evidence.logs if hosts else ():
        listened = case.listen(log)
        for remark in listened.holding(("because owner id does not match",)):
            skipped = _SKIPPED.search(remark.line)
            obj = hosts.get(skipped["host"].rstrip(".").lower()) if skipped is not None else None
            if skipped is None or obj is None or listened.recency(remark.last) < LATELY or fields.name(obj) in done:
                continue
            done.add(fields.name(obj))
            host, other, own = skipped["host"], skipped["found"], skipped["required"]
            yield of_object(
                Cause.GATEWAY_MISROUTED,
                obj,
                confidence=84,
                summary=f"the DNS record of {host} keeps its old address: it belongs to another ExternalDNS (owner "
                f"{other}), "
                f"and this one ({own}) leaves it alone",
                evidence=[citing.of_log(log, remark.line)],
                facts={
                    "route": host,
                    "remedy": f"If {other} is gone, hand its records over: write owner={own} into their TXT "
                    "records, or start "
                    f"ExternalDNS with --txt-owner-id={other}.",
                    "avoid": "deleting the Ingress or the Service: the record stays as it is",
                },
            )


def rivals(case: Case) -> Iterator[Finding]:
    """Two of one owner in one zone that see different objects: each deletes the records that the other makes.

    https://kubernetes-sigs.github.io/external-dns/latest/docs/registry/txt/
    """
    known = [(w, _options(w)) for w in case.workloads if w.living and _IMAGE.search(w.image)]
    for n, (one, own) in enumerate(known):
        for other, its in known[n + 1 :]:
            alike = all(own.get(key, usual) == its.get(key, usual) for key, usual in _USUAL.items())
            apart = any(own.get(key) and its.get(key) and own[key] != its[key] for key in _ZONES)
            if not alike or apart or own == its or own.get("policy", "sync") != "sync":
                continue
            newer, older = sorted((one, other), key=lambda w: str(fields.created(w.object)), reverse=True)
            owner = own.get("txt-owner-id", "default")
            yield of_object(
                Cause.GATEWAY_MISROUTED,
                newer.object,
                confidence=90 if unexplained(case) else 56,
                summary=f"{newer.ref} and {older.ref} keep records in one zone with the same owner id ({owner}), and "
                "each deletes what the other makes",
                evidence=[citing.of_object(w.object, "spec.template.spec.containers") for w in (newer, older)],
                facts={
                    "route": owner,
                    "remedy": Remedy(
                        f"Give {newer.short} in {newer.namespace} a --txt-owner-id of its own; "
                        "until then set --policy=upsert-only there.",
                        target=newer.short,
                    ),
                },
                about=[older],
            )


_IMAGE = re.compile(r"(?:^|/)external-dns(?:[:@]|$)")
_ZONES = ("domain-filter", "zone-id-filter")
_USUAL = {"provider": "", "txt-owner-id": "default", "registry": "txt"}
"""What must be the same, and what it is where nothing is said."""


def _options(workload: Workload) -> dict[str, str]:
    spec = fields.items(workload.living[0], "spec", "containers")[:1]
    pairs = (arg.lstrip("-").partition("=") for one in spec for arg in fields.words(one, "args"))
    return {name: value for name, _, value in pairs}


def _hosts(case: Case) -> dict[str, Object]:
    """What leads in from outside, by its hosts."""
    found: dict[str, Object] = {}
    for ingress in case.evidence.of(kinds.INGRESS):
        found |= {fields.text(rule, "host").lower(): ingress for rule in fields.items(ingress, "spec", "rules")}
    for route in case.evidence.of(kinds.HTTP_ROUTE):
        found |= dict.fromkeys((host.lower() for host in fields.words(route, "spec", "hostnames")), route)
    for service in case.evidence.of(kinds.SERVICE):
        named = fields.strings(service, "metadata", "annotations").get(_HOSTNAME, "")
        found |= dict.fromkeys((host.strip().lower() for host in named.split(",") if host.strip()), service)
    return {host: obj for host, obj in found.items() if host}
