"""Envoy's response flags."""

from __future__ import annotations

import pytest

from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import log
from tests.unit.agents.diagnosis.shop import shop
from tests.unit.released.detectors.calling import detect

LINE = (
    '[2026-03-03T11:59:{:02}.000Z] "GET /list HTTP/1.1" {} - "-" 0 91 4 - "10.1.0.4" "curl" "shop.example" "-" '
    "outbound|8080|v1|orders.shop.svc.cluster.local - 10.96.0.2:8080 10.244.1.23:5512 - default"
)


@pytest.mark.parametrize(
    ("flag", "cause", "advice"),
    [
        ("503 UH no_healthy_upstream", Cause.DEPENDENCY_DOWN, "outlierDetection"),
        ("503 UF,URX upstream_reset", Cause.DEPENDENCY_DOWN, "tls.mode"),
        ("503 UO upstream_reset_before_response_started{overflow}", Cause.DEPENDENCY_SLOW, "connectionPool"),
        ("404 NR route_not_found", Cause.GATEWAY_MISROUTED, "VirtualService"),
        ("504 UT response_timeout", Cause.DEPENDENCY_SLOW, "timeout"),
        ("200 - via_upstream", None, ""),
        ("0 DC downstream_remote_disconnect", None, ""),
    ],
)
def test_flag_selects_cause_and_advice(flag: str, cause: Cause | None, advice: str) -> None:
    cluster = shop()
    cluster.logs = [log(cluster.pods["web"], *(LINE.format(n, flag) for n in range(20)), container="web")]
    found = detect("routing.response_flags:noted", cluster.evidence())
    assert [finding.cause for finding in found] == ([cause] if cause is not None else [])
    assert all(
        finding.object and finding.object.name == "orders" and advice in finding.facts["remedy"] for finding in found
    )
