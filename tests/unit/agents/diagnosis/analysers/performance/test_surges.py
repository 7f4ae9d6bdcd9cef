"""More requests than before: where they come in, and whether anybody notices."""

from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander._core.ports import Series
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import told
from tests.unit.agents.diagnosis.measured_shop import larger, measured, stepped

STRAINED = {"web": (0.05, 0.05), "orders": (0.05, 0.4)}


def test_requests_that_are_passed_on_are_too_many_where_they_come_in() -> None:
    found = measured(
        larger(),
        service_cpu=STRAINED,
        service_rps={"web": (20, 45), "orders": (18, 41), "search": (5, 5)},
        service_p95_latency={"web": (30, 120), "orders": (9, 70), "search": (4, 4)},
    )
    assert [(h.cause, str(h.object)) for h in found.hypotheses if h.confidence >= CONFIDENCE_THRESHOLD] == [
        (Cause.TRAFFIC_SURGE, "Deployment/shop/web")
    ], told(found)


def test_more_requests_that_nobody_notices_are_no_trouble() -> None:
    found = measured(
        larger(),
        service_cpu={"web": (0.05, 0.08), "orders": (0.05, 0.07)},
        service_rps={"web": (20, 45), "orders": (18, 41)},
        service_p95_latency={"web": (30, 33), "orders": (9, 9)},
    )
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), told(found)


def test_who_is_asked_more_often_though_his_callers_are_not_suffers_from_what_ails_them() -> None:
    made = larger()
    made.restarts("web", reason="Error", exit_code=1)
    found = measured(
        made, service_cpu=STRAINED, service_rps={"web": (20, 20), "orders": (18, 60)}, service_errors={"web": (0, 0)}
    )
    surge = next(h for h in found.hypotheses if h.cause is Cause.TRAFFIC_SURGE)
    assert str(surge.object) == "Deployment/shop/orders"


def test_more_of_the_few_requests_that_fail_are_no_surge() -> None:
    late = {"web": (30, 900), "orders": (5, 800), "search": (4, 4), "db": (1, 1), "cart": (2, 2)}
    made = larger()
    counted = [stepped(100, 100, service="web", code="200"), stepped(0.05, 0.5, service="web", code="504")]
    latency = [stepped(*levels, service=who) for who, levels in late.items()]
    found = made.diagnose(series={"service_rps": counted, "latency_p90": latency})
    assert found.hypotheses[0].cause is Cause.NETWORK_LATENCY, told(found)


def test_as_many_requests_as_ever_after_a_while_with_fewer_are_no_surge() -> None:
    usual = stepped(40, 40, service="web")
    dipped = [(at, value if n < 6 or n >= 20 else 8.0) for n, (at, value) in enumerate(usual.points)]
    late = [stepped(*levels, service=who) for who, levels in {"web": (30, 900), "orders": (9, 800)}.items()]
    found = larger().diagnose(series={"latency_p50": late, "service_rps": [Series(usual.labels, tuple(dipped))]})
    assert found.hypotheses[0].cause is Cause.NETWORK_LATENCY, told(found)


def test_who_is_asked_again_by_those_who_wait_is_not_flooded() -> None:
    found = measured(
        larger(),
        service_cpu=STRAINED,
        service_rps={"web": (20, 20), "orders": (18, 50)},
        latency_p50={"web": (30, 3000), "orders": (9, 1500), "search": (4, 4), "cart": (3, 3)},
    )
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses if h.cause is Cause.TRAFFIC_SURGE), told(
        found
    )
