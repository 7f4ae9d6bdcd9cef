"""What Envoy notes of requests that failed."""

from __future__ import annotations

import pytest

from incident_agents.diagnosis.analysers.routing.response_flags import find_response_flag_errors
from incident_agents.diagnosis.case import Case
from incident_commander.api.causes import Cause
from tests.unit.diagnosis.builders import NOW, log
from tests.unit.diagnosis.shop import shop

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
def test_each_note_has_its_meaning(flag: str, cause: Cause | None, advice: str) -> None:
    made = shop()
    made.logs = [log(made.pods["web"], *(LINE.format(n, flag) for n in range(20)), container="web")]
    found = list(find_response_flag_errors(Case(made.evidence(), None, NOW)))
    assert [one.cause for one in found] == ([cause] if cause is not None else [])
    assert all(one.object and one.object.name == "orders" and advice in one.facts["remedy"] for one in found)
