"""TLS Secrets that a controller cannot load."""

from __future__ import annotations

import pytest

from incident_agents._diagnosis.finding import Finding
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import log, meta
from tests.unit.agents.diagnosis.shop import shop, tier
from tests.unit.released.detectors.calling import detect

READS = 'INFO reading secret="shop/till-tls"'
MISSES = 'WARN Error getting SSL certificate "shop/till-tls": not found. Using default certificate'
UNLIKE = "WARN cannot load: tls: private key does not match public key"
SERVES = ["INFO served"] * 30


def find(*lines: str) -> list[Finding]:
    cluster = shop()
    cluster.add("door", tier("door", "registry.example.com/door:1", 443), 443)
    cluster.has_secret("till-tls")
    spec = {"tls": [{"hosts": ["till.example.com"], "secretName": "till-tls"}]}
    cluster.more.append(
        {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": meta("till"), "spec": spec}
    )
    cluster.logs = [log(cluster.pods["door"], *lines, container="door")]
    return detect("routing.unusable_keys:unusable_keys", cluster.evidence())


@pytest.mark.parametrize(
    "lines",
    [
        (READS, UNLIKE, *SERVES, MISSES),
        (*SERVES, "ERROR secret shop/till-tls: tls: failed to find any PEM data in key input"),
    ],
    ids=["logged once, long ago", "in one line"],
)
def test_secret_is_reported_with_its_error(lines: tuple[str, ...]) -> None:
    (finding,) = find(*lines)
    assert (finding.cause, str(finding.object)) == (Cause.TLS_CERTIFICATE_INVALID, "Secret/shop/till-tls")
    assert "tls: " in finding.summary


@pytest.mark.parametrize(
    "lines",
    [(READS, UNLIKE, MISSES, *SERVES, READS), (READS.replace("till-tls", "till-tls-old"), UNLIKE, *SERVES, MISSES)],
    ids=["fixed since", "of another Secret"],
)
def test_past_and_unrelated_errors_are_ignored(lines: tuple[str, ...]) -> None:
    assert not find(*lines)
