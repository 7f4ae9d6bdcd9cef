"""Requests that are refused while every pod is well."""

import pytest

from incident_agents._diagnosis.engine import Workup, run_diagnosis
from incident_agents._diagnosis.verdict import Verdict
from incident_commander._core.ports import Object
from tests.unit.agents.diagnosis.builders import NOW, log, meta
from tests.unit.agents.diagnosis.shop import shop, tier

SERVED = '200 812 "-" "curl/8" 61 0.011 [shop-web-80] [] 10.244.1.23:8000 812 0.010 200 84d9ee44'


def refused(status: int) -> str:
    return f'{status} 176 "-" "curl/8" 122 0.000 [shop-web-80] [] - - - - cfcd2084'


def ingress(size: str) -> Object:
    backend = {"service": {"name": "web", "port": {"number": 80}}}
    rule = {"host": "shop.example.com", "http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": backend}]}}
    made = meta("shop", annotations={"nginx.ingress.kubernetes.io/proxy-body-size": size} if size else {})
    return {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": made, "spec": {"rules": [rule]}}


def answers(*uploads: str, size: str = "") -> Workup:
    """The controller's log: each upload is followed by two requests of another route."""
    made = shop()
    made.add("ingress-nginx", tier("controller", "registry.k8s.io/ingress-nginx/controller:v1.12.1", 80), 80)
    made.more.append(ingress(size))
    lines = [
        f'203.0.113.{n} - - [03/Mar/2026:11:{n:02}:{second:02} +0000] "{asked} HTTP/2.0" {answer}'
        for n, upload in enumerate(uploads)
        for second, asked, answer in (
            (1, "GET /img/7.jpg", SERVED),
            (2, "GET /img/8.jpg", SERVED),
            (3, "POST /upload", upload),
        )
    ]
    made.logs.append(log(made.pods["ingress-nginx"], *lines, container="controller"))
    return run_diagnosis(made.evidence(), None, NOW)


@pytest.mark.parametrize(("size", "limit"), [("", "the Ingress has no "), ("2m", "proxy-body-size is 2m")])
def test_bodies_that_are_larger_than_the_ingress_allows_are_told(size: str, limit: str) -> None:
    found = answers(*[refused(413)] * 40, size=size)
    top = found.diagnosis.hypotheses[0]
    assert (found.verdict, str(top.object)) == (Verdict.UNKNOWN, "Ingress/shop/shop")
    assert "POST /upload requests return 413 (the body is larger than allowed" in top.summary
    assert limit in top.summary
    assert refused(413) in top.evidence[0].value


def test_any_refusal_counts_where_the_same_was_answered_before() -> None:
    found = answers(*[SERVED] * 20, *[refused(403)] * 20)
    assert (found.verdict, "return 403" in found.diagnosis.hypotheses[0].summary) == (Verdict.UNKNOWN, True)


@pytest.mark.parametrize(
    "uploads",
    [[refused(401)] * 40, [refused(413), *[SERVED] * 9] * 4, [*[refused(413)] * 20, *[SERVED] * 20]],
    ids=["always", "some", "over"],
)
def test_otherwise_refusals_are_everyday_life(uploads: list[str]) -> None:
    assert answers(*uploads).verdict is Verdict.HEALTHY
