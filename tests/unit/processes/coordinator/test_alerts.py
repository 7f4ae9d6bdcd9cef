"""Whether alerts are over: by Prometheus where it evaluates them, else by Alertmanager, never by silence alone."""

from typing import Any

import pytest

from incident_commander._core.ports import Query, Series
from incident_commander._processes.coordinator.alerts import check_alerts_resolved
from incident_commander.api.incident import Alert, AlertStatus, CheckResult
from incident_commander.errors import MetricsUnavailable
from tests.unit.processes.coordinator.board import NOW, TARGET, later

AT = later(300)
PASS, FAIL, INCONCLUSIVE = CheckResult.PASS, CheckResult.FAIL, CheckResult.INCONCLUSIVE


def alert(status: str, reason: str = "") -> Alert:
    annotations = {"grafana_state_reason": reason} if reason else {}
    labels = {"alertname": "Down", "namespace": "shop"}
    return Alert(fingerprint="f", status=AlertStatus(status), labels=labels, annotations=annotations, starts_at=NOW)


class Prometheus:
    """``history``: of ALERTS, in seconds before now and with its state. ``up``: the jobs when it began, and now."""

    def __init__(self, *history: tuple[float, str], up: tuple[str, str] = ("a", "a"), away: bool = False) -> None:
        self.history, self.up, self.away = history, up, away

    async def query_range(self, query: Query, *_: Any) -> list[Series]:
        if self.away:
            raise MetricsUnavailable("503")
        return [Series({"alertstate": state}, ((AT.timestamp() - ago, 1.0),)) for ago, state in self.history]

    async def query(self, query: Query, at: object) -> list[Series]:
        return [Series({"job": job}, ((0.0, 1.0),)) for job in self.up[at == AT]]


@pytest.mark.parametrize(
    ("one", "prometheus", "result"),
    [
        (alert("firing"), Prometheus((60, "firing")), PASS),
        (alert("firing"), Prometheus((0, "firing")), FAIL),
        (alert("firing"), Prometheus((60, "firing"), (0, "pending")), FAIL),
        (alert("resolved"), Prometheus((0, "pending")), FAIL),
        (alert("firing"), Prometheus(), INCONCLUSIVE),
        (alert("resolved"), Prometheus(), PASS),
        (alert("resolved", "Updated"), Prometheus(), INCONCLUSIVE),
        (alert("resolved", "Updated"), Prometheus((60, "firing")), PASS),
        (alert("resolved"), Prometheus((60, "firing"), up=("ab", "a")), INCONCLUSIVE),
        (alert("resolved"), Prometheus(away=True), INCONCLUSIVE),
        (alert("resolved"), None, PASS),
        (alert("resolved", "NoData"), None, INCONCLUSIVE),
        (alert("firing"), None, INCONCLUSIVE),
    ],
    ids=[
        "seen before and not now",
        "fires",
        "its condition holds again",
        "resolved, and its condition holds again",
        "never evaluated here",
        "never evaluated here, and Alertmanager sent its end",
        "ended by an edit of its rule",
        "ended by an edit, and Prometheus measures it too",
        "what fed it is scraped no more",
        "Prometheus is away, which ends alerts by itself",
        "Alertmanager's word is all there is",
        "ended for want of data",
        "nobody can tell",
    ],
)
async def test_an_alert_is_over_when_somebody_who_measures_says_so(
    one: Alert, prometheus: Prometheus | None, result: CheckResult
) -> None:
    found = await check_alerts_resolved(prometheus, [one], TARGET, AT)
    assert found.result is result, found.message
