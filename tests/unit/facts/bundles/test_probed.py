"""What a probe asks, by the words in which the kubelet says that it failed."""

from typing import Any

import pytest

from incident_commander._facts.bundles.pasted.probed import failing_probe


def event(message: str, reason: str = "Unhealthy") -> dict[str, Any]:
    return {"reason": reason, "message": message, "involvedObject": {"fieldPath": "spec.containers{web}"}}


@pytest.mark.parametrize(
    ("message", "probe", "asks"),
    [
        (
            'Readiness probe failed: Get "https://10.1.2.3:8443/healthz?full=1": EOF',
            "readinessProbe",
            {"httpGet": {"scheme": "HTTPS", "port": 8443, "path": "/healthz?full=1"}},
        ),
        ("Liveness probe failed: HTTP probe failed with statuscode: 500", "livenessProbe", {"httpGet": {}}),
        (
            "Startup probe failed: dial tcp 10.1.2.3:5432: connect: connection refused",
            "startupProbe",
            {"tcpSocket": {"port": 5432}},
        ),
        ("Readiness probe failed: cat: can't open '/tmp/ready'", "readinessProbe", {"exec": {}}),
    ],
)
def test_the_container_gets_the_probe_that_failed(message: str, probe: str, asks: dict[str, Any]) -> None:
    found = failing_probe([event(message)])
    assert found is not None
    assert (found["name"], found[probe]) == ("web", asks)


def test_events_that_tell_more_are_left_to_others() -> None:
    assert failing_probe([event("Readiness probe failed: EOF"), event("Started container web", "Started")]) is None
