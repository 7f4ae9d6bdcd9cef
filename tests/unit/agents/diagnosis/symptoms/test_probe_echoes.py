"""Errors that a server logs of its own TCP probe."""

from collections.abc import Iterable

import pytest

from incident_agents._diagnosis.engine import Workup, run_diagnosis
from incident_agents._diagnosis.verdict import Verdict
from tests.unit.agents.diagnosis.builders import NOW, log
from tests.unit.agents.diagnosis.shop import shop

BROKEN_OFF = "ERROR http: TLS handshake error from 10.0.0.1:40112: EOF"
BEAT = range(0, 600, 10)


def logged(line: str, seconds: Iterable[int], way: str = "tcpSocket", *probes: str) -> Workup:
    made = shop()
    orders = made.pods["orders"]
    orders["spec"]["containers"][0] |= {probe: {way: {"port": 8080}} for probe in ("readinessProbe", *probes)}
    times = (f"2026-03-03T11:{50 + at // 60}:{at % 60:02}Z" for at in sorted(seconds))
    lines = (f"{at} {said}" for at in times for said in ("ERROR a reader has crashed", line))
    made.logs.append(log(orders, *lines, container="orders"))
    return run_diagnosis(made.evidence(), None, NOW)


@pytest.mark.parametrize(
    "found",
    [logged(BROKEN_OFF, BEAT), logged(BROKEN_OFF, [*BEAT, *range(3, 600, 10)], "tcpSocket", "livenessProbe")],
    ids=["one probe", "two probes"],
)
def test_a_greeting_that_is_broken_off_in_the_beat_of_a_tcp_probe_is_no_failure(found: Workup) -> None:
    assert found.verdict is Verdict.HEALTHY
    assert "logs every 10 s comes from its readiness probe" in found.diagnosis.hypotheses[0].summary


@pytest.mark.parametrize(
    "found",
    [
        logged(BROKEN_OFF, BEAT, "httpGet"),
        logged(BROKEN_OFF, range(0, 600, 2)),
        logged(BROKEN_OFF, range(0, 600, 17)),
        logged("ERROR connecting to the ledger: handshake failed", BEAT),
        logged("ERROR nothing was booked", BEAT),
    ],
    ids=["another probe", "more often", "another beat", "its own call", "other words"],
)
def test_other_errors_that_come_regularly_stay_failures(found: Workup) -> None:
    assert found.verdict is not Verdict.HEALTHY
