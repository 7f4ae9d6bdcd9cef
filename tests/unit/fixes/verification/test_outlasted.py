"""Fresh measurements show within 90 seconds that a failure has outlasted a fix, and never take a decline for that."""

from datetime import timedelta
from statistics import fmean

import pytest

from incident_commander._facts.metrics.service.history import RequestSeries, ServiceHistory, WorkloadHistory
from incident_commander._facts.metrics.symptoms.recovery import is_unabated
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from incident_commander._fixes.verification.service.harm import Change
from incident_commander._fixes.verification.service.served import has_failure_outlasted
from tests.unit.fixes.verification.test_service import SOURCE, WRITE, serve


def outage(before, after, usual=0.0, onset=-120):
    return lambda t: usual if t <= onset else before if t <= 0 else after(t)


@pytest.mark.parametrize(
    ("service", "seconds"),
    [
        ({"errors": outage(1, lambda _: 1), "rate": lambda _: 2}, 60),
        ({"errors": outage(0.8, lambda _: 0.3), "rate": lambda _: 2}, 60),
        ({"errors": outage(1, lambda _: 0)}, None),
        ({"errors": outage(1, lambda t: float(t <= 30))}, None),
        ({"errors": outage(1, lambda t: 0.5 ** (t / 60)), "rate": lambda _: 200}, None),
        ({"errors": outage(1, lambda _: 0.1, usual=0.1), "rate": lambda _: 100}, None),
        ({"latency": outage(3, lambda _: 3, usual=0.03), "rate": lambda _: 100}, 60),
        ({"latency": outage(3, lambda t: 3 * 0.5 ** (t / 90), usual=0.03), "rate": lambda _: 100}, None),
    ],
    ids=["useless", "partial", "fixed", "rollout's dip", "warm-up", "chronic errors", "still slow", "cache refills"],
)
def test_counted_requests(service, seconds):
    whole = serve(**service)

    def is_outlasted(at):
        now = WRITE + timedelta(seconds=at)
        series = RequestSeries(SOURCE, [i for i in whole.series[0].intervals if i.end <= now.timestamp()])
        history = ServiceHistory(now, WorkloadHistory(whole.pods, [series]))
        return has_failure_outlasted(history, Change(WRITE, WRITE), ())

    assert next(filter(is_outlasted, range(60, 181, 30)), None) == seconds


@pytest.mark.parametrize("window", [60, 120, 300])
@pytest.mark.parametrize("onset", [-90, -900])
@pytest.mark.parametrize("is_fixed", [False, True])
def test_a_long_range_neither_hides_a_failure_nor_invents_one(window, onset, is_fixed):
    errors = outage(1, lambda _: float(not is_fixed), onset=onset)
    ratios = {at: fmean(map(errors, range(at - window + 1, at + 1))) for at in range(-3000, 301, 30)}

    def is_outlasted(now):
        points = [(WRITE.timestamp() + at, ratio) for at, ratio in ratios.items() if at <= now]
        return is_unabated(Symptom("a", "errors", "errors", Quantity.ERROR_RATIO, 1, 0.05, 30, window, points), WRITE)

    assert next(filter(is_outlasted, range(30, 301, 30)), None) == (None if is_fixed else 60)
