"""Ownership conflicts between ExternalDNS instances."""

from __future__ import annotations

import pytest

from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import log
from tests.unit.agents.diagnosis.shop import shop, tier
from tests.unit.released.detectors.calling import detect

SKIPPED = (
    'time="2026-03-03T11:59:00Z" level=debug msg="Skipping endpoint {host} 300 IN A  198.51.100.7 [] because owner id '
    'does not match, found: \\"old\\", required: \\"new\\""'
)


@pytest.mark.parametrize(("host", "ours"), [("shop.example.org", True), ("others.example.org", False)])
def test_only_hosts_of_this_cluster_are_reported(host: str, ours: bool) -> None:
    cluster = shop()
    cluster.services["web"]["metadata"]["annotations"] = {
        "external-dns.alpha.kubernetes.io/hostname": "shop.example.org"
    }
    cluster.logs = [log(cluster.pods["web"], SKIPPED.format(host=host), container="web")]
    findings = detect("routing.dns_records:owned_elsewhere", cluster.evidence())
    assert [f.cause for f in findings] == [Cause.GATEWAY_MISROUTED] * ours
    assert not ours or "--txt-owner-id=old" in findings[0].facts["remedy"]


@pytest.mark.parametrize(("owner", "conflicts"), [("blue", 1), ("green", 0)])
def test_shared_owner_id(owner: str, conflicts: int) -> None:
    cluster = shop()
    for source, owner_id in (("ingress", "blue"), ("service", owner)):
        cluster.add(source, tier(source, "external-dns:v0.15", 7979), 7979)
        cluster.pods[source]["spec"]["containers"][0]["args"] = [f"--source={source}", f"--txt-owner-id={owner_id}"]
    findings = detect("routing.dns_records:rivals", cluster.evidence())
    assert [finding.facts["route"] for finding in findings] == ["blue"] * conflicts
