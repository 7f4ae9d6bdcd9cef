"""Range selectors keep a fixed fault visible for a while."""

from datetime import UTC, datetime, timedelta

import pytest

from incident_commander._facts.promql.lookback import measure_alert_lookback, measure_lookback
from incident_commander._fixes.verification.observation import WORKLOAD_HEALTHY, Observation, alert_check
from incident_commander.api.incident import Alert, AlertStatus, Check, CheckResult
from incident_commander.api.plan import VerificationPlan
from tests.unit.fixes.verification.window import decide


@pytest.mark.parametrize(
    ("promql", "seconds"),
    [('up{pod=~"web-[5d]"}', 0), ("rate(a[1m30s]) / rate(b[30])", 90), ("max_over_time(rate(a[5m])[1h:1m])", 3900)],
)
def test_lookback(promql: str, seconds: int) -> None:
    assert measure_lookback(promql).total_seconds() == seconds


@pytest.mark.parametrize("comment", ["# was [1h]", "# the pod's errors"])
def test_lookback_ignores_comments(comment: str) -> None:
    assert measure_lookback(f"{comment}\nrate(a[5m]) / b{{c='d'}}").total_seconds() == 300


@pytest.mark.parametrize("health", [CheckResult.PASS, CheckResult.INCONCLUSIVE])
@pytest.mark.parametrize(("elapsed", "result"), [(400, None), (450, CheckResult.INCONCLUSIVE)])
def test_a_short_window_waits_for_the_alerts_range(
    health: CheckResult, elapsed: int, result: CheckResult | None
) -> None:
    start, url = datetime(2026, 1, 1, tzinfo=UTC), "/graph?g0.expr=max_over_time(waiting%5B5m%5D)"
    alert = Alert(fingerprint="f", status=AlertStatus.FIRING, labels={}, starts_at=start, generator_url=url)
    checks = (Check(name=WORKLOAD_HEALTHY, result=health), alert_check(True, "firing"))
    observation = Observation(checks, alert_lookback=measure_alert_lookback([alert]))
    plan, now = VerificationPlan(window_seconds=60), start + timedelta(seconds=elapsed)
    assert decide(plan, observation, started_at=start, now=now) is result
