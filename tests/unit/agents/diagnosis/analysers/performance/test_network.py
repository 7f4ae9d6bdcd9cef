"""Slow requests: who is short of CPU, at whose network packets are held up, and what alerts alone can tell."""

from collections.abc import Sequence
from dataclasses import replace

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander._core.ports import Series
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Alert, AlertStatus
from incident_commander.api.statement import CitationKind, Diagnosis
from tests.unit.agents.diagnosis.analysers.batch.test_jobs import job
from tests.unit.agents.diagnosis.builders import NOW, NS, ago, evidence, incident, pod, running, told
from tests.unit.agents.diagnosis.measured_shop import SINCE, larger, measured, stepped
from tests.unit.agents.diagnosis.shop import Shop, shop, tier


def test_a_workload_that_is_throttled_is_short_of_cpu() -> None:
    found = measured(
        larger(),
        service_cpu={"web": (0.05, 0.05), "orders": (0.01, 0.2), "search": (0.02, 0.02)},
        service_cpu_throttled={"orders": (0.0, 0.7), "web": (0.0, 0.0)},
        service_p95_latency={"web": (30, 90), "orders": (5, 70), "search": (4, 4)},
    )
    top = found.hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.CPU_SATURATED, "Deployment/shop/orders"), told(found)
    assert top.confidence >= 85


def test_a_cited_series_is_told_in_the_unit_of_its_name() -> None:
    def cited(name: str, factor: float) -> list[str]:
        levels = {"web": (30 * factor, 900 * factor), "orders": (5 * factor, 700 * factor), "search": (4, 4)}
        found = measured(larger(), **{name: levels})
        return [c.value for h in found.hypotheses for c in h.evidence if c.kind is CitationKind.METRIC]

    assert any(" s at " in value and value.startswith("0.005") for value in cited("latency_p95_seconds", 1e-3))
    assert not any(" ms" in value for value in cited("latency_p95_seconds", 1e-3))
    assert any(" ms at " in value and value.startswith("5") for value in cited("latency_p95_milliseconds", 1))


def test_a_little_throttling_that_slows_nothing_is_everyday_life() -> None:
    late = {"web": (30.0, 30.0), "orders": (5.0, 5.0)}
    found = measured(larger(), service_cpu_throttled={"orders": (0.02, 0.18)}, service_p95_latency=late)
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), told(found)
    late["orders"] = (5.0, 60.0)
    found = measured(larger(), service_cpu_throttled={"orders": (0.02, 0.18)}, service_p95_latency=late)
    assert found.hypotheses[0].cause is Cause.CPU_SATURATED, told(found)
    assert "throttled periods rose from 0.02 to 0.18" in found.hypotheses[0].summary


def test_few_segments_that_are_sent_again_are_an_effect_of_who_has_no_processor() -> None:
    found = measured(
        larger(),
        service_cpu_throttled={"orders": (0.02, 0.8)},
        service_p95_latency={"web": (30.0, 300.0), "orders": (5.0, 250.0)},
        node_tcp_retransmits_ratio={"node-a": (0.001, 0.009)},
    )
    assert found.hypotheses[0].cause is Cause.CPU_SATURATED, told(found)


def test_more_requests_explain_more_cpu() -> None:
    found = measured(
        larger(),
        service_cpu={"web": (0.05, 0.05), "orders": (0.05, 0.9)},
        service_rps={"web": (10, 10), "orders": (10, 200)},
    )
    assert found.hypotheses[0].cause is Cause.TRAFFIC_SURGE, told(found)


def test_a_new_pod_that_gets_its_share_of_requests_is_no_surge() -> None:
    made = larger()
    made.pods["orders"]["status"]["startTime"] = ago(seconds=700)
    levels = {"web": (0.05, 0.05), "orders": (0.05, 0.9)}
    rates = {"web": (10.0, 10.0), "orders": (1.0, 10.0)}
    late = {"web": (30.0, 30.0), "orders": (5.0, 900.0)}
    found = measured(made, service_cpu=levels, service_rps=rates, service_p95_latency=late)
    assert found.hypotheses[0].cause is Cause.CPU_SATURATED, told(found)
    little = {"web": (0.05, 0.05), "orders": (0.05, 0.4)}
    well = measured(made, service_cpu=little, service_rps=rates, service_p95_latency={"web": (30, 30)})
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in well.hypotheses), told(well)


def test_delay_at_a_workload_slows_it_and_its_callers() -> None:
    found = measured(
        larger(), latency_p90={"web": (30, 900), "orders": (5, 800), "search": (4, 4), "db": (1, 1), "cart": (2, 2)}
    )
    top = found.hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.NETWORK_LATENCY, "Deployment/shop/orders"), told(found)


def test_delay_at_a_node_slows_who_is_called_there_from_elsewhere() -> None:
    found = measured(
        larger(), latency_p90={"web": (30, 900), "orders": (5, 800), "search": (4, 700), "db": (1, 1), "cart": (2, 2)}
    )
    top = found.hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.NETWORK_LATENCY, "Node/node-b"), told(found)


def test_delay_at_a_node_slows_who_calls_from_there_what_is_elsewhere() -> None:
    """portal → a, b, c → db, and reports → db from node-b; ledger → db within node-a."""
    made = shop()
    calls_db = dict.fromkeys(("a", "b", "c", "reports"), "node-b") | {"ledger": "node-a"}
    for name, place in calls_db.items():
        made.add(name, tier(name, f"registry.example.com/{name}:1", 7002, DB_ADDR="db:3306"), 7002, on=place)
    urls = {f"{name.upper()}_ADDR": f"{name}:7002" for name in ("a", "b", "c")}
    made.add("portal", tier("portal", "registry.example.com/portal:1", 7003, **urls), 7003, on="node-b")
    late = dict.fromkeys(("a", "b", "c", "reports", "portal"), (5.0, 400.0))
    found = measured(made, latency_p90={**late, "ledger": (6, 6)})
    top = found.hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.NETWORK_LATENCY, "Node/node-b"), told(found)


def test_a_few_retransmissions_tell_where_packets_are_late() -> None:
    """Loss brings many more, and goes on."""
    slow = [stepped(30, 900, service="web"), stepped(5, 800, service="orders"), stepped(4, 4, service="cart")]
    for many, cause in ((2.9, Cause.NETWORK_LATENCY), (8.5, Cause.PACKET_LOSS)):
        again = [stepped(0.0, many, node="node-b"), stepped(0.1, 0.1, node="node-a")]
        top = larger().diagnose(series={"latency_p90": slow, "node_tcp_retransmissions": again}).hypotheses[0]
        assert (top.cause, str(top.object)) == (cause, "Node/node-b")


@pytest.mark.parametrize(
    ("env", "cause"),
    [
        ({"PAYMENTS_URL": "https://api.payments.example"}, Cause.DEPENDENCY_SLOW),
        ({"SENTRY_DSN": "https://key@errors.example.com/7"}, Cause.NETWORK_LATENCY),
        ({"PUBLIC_URL": "https://shop.example.com"}, Cause.NETWORK_LATENCY),
    ],
)
def test_who_is_slow_and_calls_out_of_the_cluster_waits_there(env: dict[str, str], cause: Cause) -> None:
    made = larger()
    variables = made.pods["orders"]["spec"]["containers"][0]["env"]
    variables += [{"name": name, "value": value} for name, value in env.items()]
    found = measured(made, latency_p90={"web": (30, 900), "orders": (5, 800), "search": (4, 4), "cart": (2, 2)})
    top = found.hypotheses[0]
    assert top.cause is cause, told(found)
    assert top.facts.get("dependency", "") == ("api.payments.example" if cause is Cause.DEPENDENCY_SLOW else "")


def test_retransmissions_make_it_loss() -> None:
    made = larger()
    series: dict[str, Sequence[Series]] = {
        "latency_p90": [
            stepped(30, 900, service="web"),
            stepped(5, 800, service="orders"),
            stepped(4, 700, service="search"),
            stepped(1, 1, service="db"),
            stepped(2, 2, service="cart"),
        ],
        "node_tcp_retransmissions": [stepped(0.0, 40.0, node="node-b"), stepped(0.1, 0.1, node="node-a")],
    }
    top = made.diagnose(series=series).hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.PACKET_LOSS, "Node/node-b")


def test_retransmissions_that_slow_nobody_are_a_suspicion() -> None:
    made = larger()
    again = [stepped(0.0, 9.0, node="node-b"), stepped(0.1, 0.1, node="node-a")]
    slow: dict[str, Sequence[Series]] = {
        "latency_p90": [stepped(30, 900, service="web"), stepped(5, 800, service="db")]
    }
    well: dict[str, Sequence[Series]] = {"latency_p90": [stepped(30, 31, service="web"), stepped(5, 5, service="db")]}
    for timed, sure in ((slow, True), (well, False), ({}, True)):
        found = made.diagnose(series={**timed, "node_tcp_retransmissions": again})
        blamed = [h for h in found.hypotheses if h.cause is Cause.PACKET_LOSS]
        assert (blamed[0].confidence >= CONFIDENCE_THRESHOLD) is sure, told(found)


def test_delay_that_is_going_back_is_over_unless_somebody_is_still_called() -> None:
    """A mean over five minutes follows."""
    series = {}
    for who, usual in {"web": 30.0, "orders": 5.0, "search": 4.0, "cart": 2.0}.items():
        points = stepped(usual, 800 if who in ("web", "orders") else usual, service=who).points
        back = [value * (1 - 0.16 * n) for n, (_, value) in enumerate([points[-6]] * 6)]
        ends = [(t, max(usual, value)) for (t, _), value in zip(points[-6:], back, strict=True)]
        series[who] = Series({"service": who}, (*points[:-6], *ends))
    found = larger().diagnose(series={"latency_p90": list(series.values())})
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), told(found)
    called = replace(
        larger().evidence(series={"latency_p90": list(series.values())}), alerts=alerts("HighLatency", "web")
    )
    assert diagnose(called, incident(), NOW).hypotheses[0].cause is Cause.NETWORK_LATENCY


def test_a_steady_application_is_well() -> None:
    found = measured(larger(), latency_p90={"web": (30, 32), "orders": (5, 6)}, service_cpu={"web": (0.2, 0.21)})
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), told(found)


def test_delay_at_the_entry_slows_all_that_it_calls() -> None:
    found = measured(
        larger(),
        latency_p90={"web": (30, 900), "orders": (5, 800), "search": (4, 700), "db": (1, 1), "cart": (2, 600)},
    )
    top = found.hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.NETWORK_LATENCY, "Deployment/shop/web"), told(found)


def alerts(name: str, *services: str, **annotations: str) -> tuple[Alert, ...]:
    """One for each service, without figures unless the annotations have them."""
    return tuple(
        Alert(
            fingerprint=f"f{n}",
            status=AlertStatus.FIRING,
            labels={"alertname": name, "namespace": "shop", "service": who},
            annotations=annotations,
            starts_at=ago(seconds=SINCE),
        )
        for n, who in enumerate(services)
    )


@pytest.mark.parametrize(("after", "blamed"), [("37.6", False), ("376", True)])
def test_an_alert_about_a_little_delay_names_nobody(after: str, blamed: bool) -> None:
    told_ = alerts("HighLatency", "orders", description=f"p95 26.0ms -> {after}ms")
    found = diagnose(replace(larger().evidence(), alerts=told_), None, NOW)
    assert (found.hypotheses[0].confidence >= CONFIDENCE_THRESHOLD) is blamed, told(found)


class TestWhatAlertsAloneTell:
    """Nothing was measured: an alert's name is all there is."""

    def told_by(self, made: Shop, said: tuple[Alert, ...], **series: Sequence[Series]) -> Diagnosis:
        return diagnose(replace(made.evidence(series=series), alerts=said), incident(), NOW)

    def test_several_that_agree_tell_who_is_slow_but_not_for_sure(self) -> None:
        found = self.told_by(larger(), alerts("LatencyHigh", "web", "orders", "search"))
        top = found.hypotheses[0]
        assert (top.cause, str(top.object)) == (Cause.NETWORK_LATENCY, "Node/node-b"), told(found)
        assert top.confidence < 60

    def test_one_is_a_suspicion(self) -> None:
        found = self.told_by(larger(), alerts("LatencySLOBurn", "orders"))
        assert Cause.NETWORK_LATENCY in {h.cause for h in found.hypotheses}, told(found)
        assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), told(found)

    def test_one_that_says_from_what_to_what_it_rose_has_measured_it(self) -> None:
        found = self.told_by(larger(), alerts("LatencyHigh", "web", "orders", description="p90 30ms -> 900ms"))
        assert found.hypotheses[0].confidence >= 60, told(found)

    @pytest.mark.parametrize("name", ["HighErrorRate", "PaymentFailures", "Http5xxHigh", "CheckoutErrors"])
    def test_one_of_errors_says_nothing_about_the_network(self, name: str) -> None:
        found = self.told_by(larger(), alerts(name, "orders"))
        assert Cause.NETWORK_LATENCY not in {h.cause for h in found.hypotheses}, told(found)

    def test_a_latency_measured_to_be_flat_contradicts_it(self) -> None:
        flat = [stepped(30, 31, service="orders")]
        found = self.told_by(larger(), alerts("LatencySLOBurn", "orders"), latency_p95=flat)
        assert Cause.NETWORK_LATENCY not in {h.cause for h in found.hypotheses}, told(found)


def test_a_counter_is_read_as_what_it_grows_by() -> None:
    end = NOW.timestamp()
    times = [end - 15 * n for n in range(40)][::-1]
    total, points = 0.0, []
    for t in times:
        total += 15 * (0.9 if t >= end - SINCE else 0.05)
        points.append((t, total))
    made = larger()
    labels = {"namespace": "shop", "pod": made.pods["orders"]["metadata"]["name"]}
    series = {"container_cpu_usage_seconds_total": [Series(labels, tuple(points))]}
    top = made.diagnose(series=series).hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.CPU_SATURATED, "Deployment/shop/orders")


class TestAsGatheredLive:
    """Under the names and labels of ``evidence.surroundings``."""

    def labels(self, style: str, who: str, made: Shop) -> dict[str, str]:
        return {
            "pods": {"namespace": NS, "pod": made.pods[who]["metadata"]["name"]},
            "mesh": {"destination_workload_namespace": NS, "destination_workload": who},
            "linkerd": {"namespace": NS, "deployment": who},
            "ingress": {"exported_namespace": NS, "exported_service": who, "ingress": "shop"},
        }[style]

    @pytest.mark.parametrize("style", ["pods", "mesh", "linkerd", "ingress"])
    def test_delay_is_found_whoever_measures_the_requests(self, style: str) -> None:
        made = larger()
        levels = {"web": (30, 900), "orders": (5, 800), "search": (4, 4), "db": (1, 1), "cart": (2, 2)}
        series = [stepped(low, high, **self.labels(style, who, made)) for who, (low, high) in levels.items()]
        found = made.diagnose(series={"request_latency_milliseconds": series})
        assert (found.hypotheses[0].cause, str(found.hypotheses[0].object)) == (
            Cause.NETWORK_LATENCY,
            "Deployment/shop/orders",
        ), told(found)

    def test_more_requests_than_ever_are_a_surge(self) -> None:
        made = larger()
        pod = self.labels("pods", "orders", made)
        found = made.diagnose(
            series={"pods_cpu_usage": [stepped(0.05, 0.9, **pod)], "request_rate": [stepped(10, 200, **pod)]}
        )
        assert found.hypotheses[0].cause is Cause.TRAFFIC_SURGE, told(found)

    def test_a_busy_node_is_found_by_its_exporter(self) -> None:
        made = larger()
        made.nodes[0]["status"]["addresses"] = [{"type": "InternalIP", "address": "10.0.0.1"}]
        found = made.diagnose(series={"node_cpu_percent": [stepped(30, 97, instance="10.0.0.1:9100")]})
        assert (found.hypotheses[0].cause, str(found.hypotheses[0].object)) == (
            Cause.CPU_SATURATED,
            "Node/node-a",
        ), told(found)


SLOW_ON_B = {"web": (30.0, 900.0), "orders": (5.0, 800.0), "search": (4.0, 4.0), "db": (1.0, 1.0), "cart": (2.0, 2.0)}


class TestWhatExplainsTheSlowness:
    """A delay of the network is what remains when nothing else explains who is slow."""

    @pytest.mark.parametrize("label", ["node", "instance"])
    @pytest.mark.parametrize(
        ("name", "whole"),
        [
            ("node_cpu_utilisation_ratio", 1.0),
            ("node_cpu_usage_ratio", 1.0),
            ("instance:node_cpu_utilisation:rate5m", 1.0),
            ("node_cpu_seconds_rate", 1.0),
            ("node_cpu_percent", 100.0),
        ],
    )
    def test_the_cpu_of_a_node_whatever_it_is_called(self, name: str, whole: float, label: str) -> None:
        series: dict[str, Sequence[Series]] = {
            "latency_p90": [stepped(*levels, service=who) for who, levels in SLOW_ON_B.items()],
            name: [
                stepped(0.35 * whole, 0.985 * whole, **{label: "node-b"}),
                stepped(0.34 * whole, 0.35 * whole, **{label: "node-a"}),
            ],
        }
        found = larger().diagnose(series=series)
        top = found.hypotheses[0]
        assert (top.cause, str(top.object)) == (Cause.CPU_SATURATED, "Node/node-b"), told(found)
        assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses if h.cause is Cause.NETWORK_LATENCY), (
            told(found)
        )

    def test_a_node_at_one_per_cent_is_not_busy(self) -> None:
        found = larger().diagnose(series={"node_cpu_percent": [stepped(0.3, 0.99, node="node-b")]})
        assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), told(found)

    def test_a_disk_that_is_busy(self) -> None:
        series: dict[str, Sequence[Series]] = {
            "latency_p90": [stepped(*levels, service=who) for who, levels in SLOW_ON_B.items()],
            "node_disk_io_time_ratio": [stepped(0.15, 0.98, node="node-b"), stepped(0.1, 0.1, node="node-a")],
        }
        found = larger().diagnose(series=series)
        assert found.hypotheses[0].cause is Cause.DISK_SATURATED, told(found)
        assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses if h.cause is Cause.NETWORK_LATENCY), (
            told(found)
        )


@pytest.mark.parametrize(("used", "sure"), [(0.33, False), (0.49, True)])
def test_more_cpu_is_no_want_of_it_while_the_limit_is_far(used: float, sure: bool) -> None:
    made = larger()
    limits = {"resources": {"limits": {"cpu": "500m"}}}
    made.pods["orders"]["spec"]["containers"][0].update(limits)
    found = measured(made, service_cpu={"orders": (0.1, used)})
    said = [h for h in found.hypotheses if h.cause is Cause.CPU_SATURATED]
    assert [h.confidence >= CONFIDENCE_THRESHOLD for h in said] == [sure], told(found)


def _with_cache() -> Shop:
    """cart and search both keep their sessions in a cache that speaks no HTTP."""
    made = larger()
    made.add("sessions", tier("sessions", "redis:7", 6379), 6379)
    for name in ("cart", "search"):
        made.pods[name]["spec"]["containers"][0].setdefault("env", []).append(
            {"name": "REDIS_ADDR", "value": "sessions:6379"}
        )
    return made


@pytest.mark.parametrize("of_cache", [{}, {"sessions": (0.0, 0.0)}])
def test_delay_at_what_nobody_measures_slows_all_who_call_it(of_cache: dict[str, tuple[float, float]]) -> None:
    found = measured(
        _with_cache(),
        service_cpu=dict.fromkeys(("web", "orders", "cart", "search", "sessions"), (0.05, 0.05)),
        service_p95_latency={"web": (30, 400), "cart": (5, 300), "search": (4, 310), "orders": (5, 5), **of_cache},
    )
    assert found.hypotheses[0].cause is Cause.NETWORK_LATENCY, told(found)
    assert str(found.hypotheses[0].object) == "Deployment/shop/sessions", told(found)


def test_who_alone_is_slow_is_blamed_before_a_cache_behind_it_that_nobody_measures() -> None:
    found = measured(
        _with_cache(),
        service_cpu=dict.fromkeys(("web", "orders", "cart", "search", "sessions"), (0.05, 0.05)),
        service_p95_latency={"web": (30, 400), "cart": (5, 300), "search": (4, 4), "orders": (5, 5)},
    )
    assert str(found.hypotheses[0].object) == "Deployment/shop/cart", told(found)


def test_somebody_elses_burst_of_cpu_does_not_hide_where_packets_are_late() -> None:
    late = {"web": (30.0, 900.0), "orders": (5.0, 800.0), "search": (4.0, 4.0), "db": (1.0, 1.0), "cart": (2.0, 2.0)}
    for who, cause in (("cart", Cause.NETWORK_LATENCY), ("orders", Cause.CPU_SATURATED)):
        found = measured(larger(), latency_p90=late, service_cpu_throttled={who: (0.0, 0.7), "web": (0.0, 0.0)})
        top = found.hypotheses[0]
        assert (top.cause, str(top.object)) == (cause, "Deployment/shop/orders"), told(found)


def test_all_requests_are_late_at_the_place_itself_and_some_at_whom_it_asks() -> None:
    """orders and search both wait, and the median tells whose requests are late always."""
    for orders, search, place in ((700.0, 5.0, "orders"), (6.0, 600.0, "search")):
        found = measured(
            larger(),
            latency_p50={"web": (20.0, 25.0), "orders": (5.0, orders), "search": (4.0, search), "cart": (2.0, 2.0)},
            latency_p90={"web": (30.0, 900.0), "orders": (9.0, 800.0), "search": (7.0, 700.0), "cart": (3.0, 3.0)},
        )
        assert str(found.hypotheses[0].object) == f"Deployment/shop/{place}", told(found)


def test_a_batch_job_may_use_all_the_cpu_that_it_is_given_unless_it_is_asked_about() -> None:
    made = job("report-1", None, failed=False, minutes=1)
    made["status"] = {"active": 1}
    working = pod(made, "abcde", running("report"))
    series = {"service_cpu": [stepped(0.01, 0.5, pod="report-1-abcde")]}
    for target, told_of in ((None, False), (made, True)):
        found = replace(evidence(target, made, working), series=series)
        sure = [h.cause for h in diagnose(found, None, NOW).hypotheses if h.confidence >= CONFIDENCE_THRESHOLD]
        assert (Cause.CPU_SATURATED in sure) is told_of


def test_jitter_in_a_nearly_idle_service_is_neither_a_surge_nor_cpu_saturation() -> None:
    levels = {"service_rps": (0.003, 0.012), "service_cpu": (0.003, 0.08), "service_p95_latency": (20.0, 300.0)}
    found = measured(larger(), **{name: {"cart": pair} for name, pair in levels.items()})
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), told(found)


class TestWithoutNetworkMeasurements:
    """cart is slow, and shares a Redis without request metrics with search."""

    def diagnose(self, made: Shop, errors: float = 0.0, **series: Sequence[Series]) -> Diagnosis:
        series["request_latency_milliseconds"] = [stepped(18, 1739, service="cart")]
        series["request_error_ratio"] = [stepped(0.0, errors, service="cart")]
        series["service_cpu"] = [stepped(0.05, 0.05, service="cart")]
        return diagnose(replace(made.evidence(series=series), alerts=alerts("SLOBurn", "cart")), None, NOW)

    def test_the_summary_separates_the_measurement_from_the_inference(self) -> None:
        top = self.diagnose(_with_cache()).hypotheses[0]
        assert top.summary.startswith("requests are slow (cart), possibly because of network latency")
        assert "no network measurement confirms this" in top.summary
        assert top.confidence < 70

    def test_failing_requests_are_located_without_a_cause(self) -> None:
        found = self.diagnose(_with_cache(), errors=0.3)
        top = found.hypotheses[0]
        assert (top.cause, str(top.object)) == (Cause.UNKNOWN, "Deployment/shop/cart"), told(found)
        assert Cause.NETWORK_LATENCY not in {h.cause for h in found.hypotheses}, told(found)

    @pytest.mark.parametrize(("released", "is_inferred"), [("sessions", False), ("search", False), ("orders", True)])
    def test_a_release_that_requests_may_wait_for_prevents_the_inference(
        self, released: str, is_inferred: bool
    ) -> None:
        made = _with_cache()
        made.release(released, SINCE + 30)
        found = self.diagnose(made)
        causes = {h.cause for h in found.hypotheses if h.confidence >= CONFIDENCE_THRESHOLD}
        assert (Cause.NETWORK_LATENCY in causes) is is_inferred, told(found)

    def test_a_network_measurement_outweighs_failures_and_releases(self) -> None:
        made = _with_cache()
        made.release("search", SINCE + 30)
        resent = [stepped(0.0, 40.0, node="node-a"), stepped(0.1, 0.1, node="node-b")]
        found = self.diagnose(made, errors=0.3, node_tcp_retransmissions=resent)
        assert found.hypotheses[0].cause is Cause.PACKET_LOSS, told(found)
