"""A DestinationRule forces mutual TLS to a plaintext host."""

import pytest

from tests.unit.agents.diagnosis.builders import log
from tests.unit.agents.diagnosis.custom_resources.builders import resource
from tests.unit.agents.diagnosis.shop import shop
from tests.unit.released.detectors.calling import detect


@pytest.mark.parametrize(
    ("host", "matches"),
    [("*.shop.svc.cluster.local", 1), ("cart", 1), ("cart.shop.svc.cluster.local", 1), ("stock", 0)],
)
def test_only_a_matching_rule_is_reported(host: str, matches: int) -> None:
    cluster = shop()
    spec = {"host": host, "trafficPolicy": {"tls": {"mode": "ISTIO_MUTUAL"}}}
    cluster.more.append(resource("networking.istio.io/v1", "DestinationRule", "strict", spec=spec))
    line = '"GET / HTTP/1.1" 503 UF "WRONG_VERSION_NUMBER" outbound|80||cart.shop.svc.cluster.local'
    cluster.logs.append(log(cluster.pods["web"], line, container="istio-proxy"))
    findings = detect("routing.forced_tls:unencrypted", cluster.evidence())
    assert [str(finding.object) for finding in findings] == ["DestinationRule/shop/strict"] * matches
