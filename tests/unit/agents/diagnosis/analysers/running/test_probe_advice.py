"""What is said to be wrong with a probe is also how it is corrected."""

from typing import Any

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import (
    NOW,
    container,
    deployment,
    event,
    evidence,
    incident,
    log,
    pod,
    replica_set,
    running,
    template,
)

PROBE = {"httpGet": {"path": "/ready", "port": 8080}}
REFUSED = "dial tcp 10.244.1.17:8080: connect: connection refused"


def verdict(said: str, *lines: str, **probe: Any) -> Hypothesis:
    web = deployment(ready=0, template=template("web", container(readinessProbe={**PROBE, **probe})))
    rs = replica_set(web, "6d4b75cb6d", ready=0)
    sick = pod(rs, "abcde", running(ready=False))
    failed = event(sick, "Unhealthy", f"Readiness probe failed: {said}", container="web")
    return diagnose(evidence(web, rs, sick, failed, logs=[log(sick, *lines)]), incident(), NOW).hypotheses[0]


@pytest.mark.parametrize(
    ("said", "lines", "remedy"),
    [
        (
            "HTTP probe failed with statuscode: 404",
            (),
            "a path that returns 200 without authentication, instead of /ready",
        ),
        (
            "HTTP probe failed with statuscode: 400",
            ("http: TLS handshake error: client sent an HTTP request to an HTTPS server",),
            "scheme: HTTPS",
        ),
        (REFUSED, ("INFO listening on port 9090",), "port 9090 instead of 8080"),
        (REFUSED, (" * Running on http://127.0.0.1:8080 (Press CTRL+C to quit)",), "listen on 0.0.0.0 instead"),
    ],
)
def test_the_advice_names_what_to_ask_instead(said: str, lines: tuple[str, ...], remedy: str) -> None:
    assert remedy in verdict(said, *lines).facts["remedy"]


def test_whoever_is_still_at_work_is_left_alone() -> None:
    found = verdict("HTTP probe failed with statuscode: 503", "INFO warming up caches 12%")
    assert found.summary.endswith("is still starting: warming up caches 12%")
    assert "a restart would lose its progress" in found.facts["remedy"]
    assert "still starting" not in verdict("HTTP probe failed with statuscode: 503", "INFO waiting for orders").summary
