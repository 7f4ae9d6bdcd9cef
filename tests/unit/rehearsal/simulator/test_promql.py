"""The rehearsal's Prometheus answers PromQL as the real one does."""

import math

import pytest

from incident_commander._facts.promql import queries
from incident_commander._facts.promql.syntax import PromQLError, parse
from incident_commander.api.meta import TargetRef
from incident_rehearsal._simulator.prometheus.beginning import get_earliest_time
from incident_rehearsal._simulator.prometheus.evaluator import Evaluator
from incident_rehearsal._simulator.prometheus.functions import quantile
from incident_rehearsal._simulator.prometheus.rules import DEFAULT_RULES
from incident_rehearsal._simulator.prometheus.tsdb import Tsdb

STEP = 15.0
END = 600.0


@pytest.fixture
def tsdb() -> Tsdb:
    """A counter that rises by 1 a second (pod a) and 2 (pod b, reset at 300 s); gauges; a series that went away."""
    found = Tsdb()
    for number in range(41):
        now = number * STEP
        reset = now if now < 300 else now - 300
        samples = [
            ("requests_total", {"pod": "a", "code": "200"}, now),
            ("requests_total", {"pod": "b", "code": "500"}, reset * 2),
            ("memory_bytes", {"pod": "a"}, 100 + now),
            ("memory_bytes", {"pod": "b"}, 50.0),
            ("limit_bytes", {"pod": "a", "node": "n1"}, 1000.0),
            ("limit_bytes", {"pod": "b", "node": "n2"}, 1000.0),
        ]
        if now < 500:
            samples.append(("gone", {"pod": "a"}, 1.0))
        found.append("job", now, samples)
    return found


def ask(tsdb: Tsdb, promql: str, at: float = END) -> list[tuple[dict[str, str], float]]:
    return [(dict(s.labels), s.value) for s in Evaluator(tsdb).vector(parse(promql), at)]


def values(tsdb: Tsdb, promql: str, at: float = END) -> list[float]:
    return [value for _, value in ask(tsdb, promql, at)]


class TestSelecting:
    def test_by_name_and_labels(self, tsdb: Tsdb) -> None:
        assert ask(tsdb, 'memory_bytes{pod="b"}') == [({"__name__": "memory_bytes", "pod": "b"}, 50)]
        assert len(ask(tsdb, 'memory_bytes{pod!="b"}')) == 1
        assert len(ask(tsdb, 'memory_bytes{pod=~"a|b"}')) == 2
        assert ask(tsdb, 'memory_bytes{pod=~"[ab]x"}') == []
        assert len(ask(tsdb, '{__name__=~"memory.*"}')) == 2

    def test_a_series_that_went_away_is_stale_at_once(self, tsdb: Tsdb) -> None:
        assert len(ask(tsdb, "gone", at=494)) == 1
        assert ask(tsdb, "gone", at=511) == []
        assert ask(tsdb, "absent(gone)", at=511) == [({}, 1)]

    def test_a_sample_older_than_five_minutes_is_no_answer(self, tsdb: Tsdb) -> None:
        assert len(ask(tsdb, "memory_bytes", at=END + 299)) == 2
        assert ask(tsdb, "memory_bytes", at=END + 300) == []

    def test_offset_looks_back(self, tsdb: Tsdb) -> None:
        assert values(tsdb, 'memory_bytes{pod="a"} offset 5m') == [400]

    def test_a_series_that_comes_later_is_found_by_the_same_selector(self, tsdb: Tsdb) -> None:
        assert len(ask(tsdb, "memory_bytes")) == 2
        tsdb.append("other", END, [("memory_bytes", {"pod": "c"}, 1.0)])
        assert len(ask(tsdb, "memory_bytes")) == 3


class TestBeginning:
    """``early`` is there from 100 s on, ``late`` from 300 s on, ``never`` not at all."""

    @pytest.fixture
    def tsdb(self) -> Tsdb:
        found = Tsdb()
        for now in range(100, 600, 10):
            found.append("early", now, [("early", {"pod": "a"}, float(now))])
            if now >= 300:
                found.append("late", now, [("late", {"pod": "a"}, float(now))])
        return found

    @pytest.mark.parametrize(
        ("promql", "expected"),
        [
            ("early", 100),
            ("early offset 1m", 160),
            ("sum by (pod) (rate(late[1m])) * 2", 300),
            ("early / on (pod) late", 300),
            ("early and late", 300),
            ("early or late", 100),
            ("early unless late", 100),
            ("late unless early", 300),
            ("clamp_min(late, scalar(early))", 300),
            ("max_over_time(sum(late)[1m:10s])", 300),
            ("quantile_over_time(0.5, late[1m])", 300),
            ("never", math.inf),
            ("absent(late)", -math.inf),
            ("late or vector(0)", -math.inf),
            ("time()", -math.inf),
            ("1 + 1", -math.inf),
        ],
    )
    def test_before_it_there_is_no_answer(self, tsdb: Tsdb, promql: str, expected: float) -> None:
        found = get_earliest_time(parse(promql), tsdb)
        assert found == expected
        assert not any(ask(tsdb, promql, at=moment) for moment in range(0, 600, 10) if moment < found)


class TestRanges:
    def test_rate_and_increase_extrapolate_to_the_window(self, tsdb: Tsdb) -> None:
        assert values(tsdb, 'rate(requests_total{pod="a"}[5m])') == pytest.approx([1.0])
        assert values(tsdb, 'increase(requests_total{pod="a"}[5m])') == pytest.approx([300.0])

    def test_a_counter_reset_is_no_decrease(self, tsdb: Tsdb) -> None:
        assert values(tsdb, 'resets(requests_total{pod="b"}[10m])') == [1]
        assert values(tsdb, 'rate(requests_total{pod="b"}[10m])') == pytest.approx([2.0], rel=0.06)

    def test_one_sample_gives_no_rate(self, tsdb: Tsdb) -> None:
        assert ask(tsdb, "rate(requests_total[10s])") == []

    def test_deriv_and_predict_linear(self, tsdb: Tsdb) -> None:
        assert values(tsdb, 'deriv(memory_bytes{pod="a"}[5m])') == pytest.approx([1.0])
        assert values(tsdb, 'predict_linear(memory_bytes{pod="a"}[5m], 300)') == pytest.approx([1000.0])

    @pytest.mark.parametrize(
        ("function", "expected"),
        [("min", 415.0), ("max", 700.0), ("avg", 557.5), ("count", 20.0), ("last", 700.0)],
    )
    def test_over_time(self, tsdb: Tsdb, function: str, expected: float) -> None:
        assert values(tsdb, f'{function}_over_time(memory_bytes{{pod="a"}}[5m])') == [expected]

    def test_subqueries(self, tsdb: Tsdb) -> None:
        assert values(tsdb, "max_over_time(sum(memory_bytes)[5m:1m])") == [750]


class TestOperators:
    def test_arithmetic_matches_labels_one_to_one(self, tsdb: Tsdb) -> None:
        found = ask(tsdb, "memory_bytes / on (pod) limit_bytes")
        assert found == [({"pod": "a"}, 0.7), ({"pod": "b"}, 0.05)]

    def test_group_left_keeps_the_many_side_and_includes_labels(self, tsdb: Tsdb) -> None:
        found = ask(tsdb, "requests_total * on (pod) group_left (node) limit_bytes")
        assert [labels for labels, _ in found] == [
            {"pod": "a", "code": "200", "node": "n1"},
            {"pod": "b", "code": "500", "node": "n2"},
        ]

    def test_comparisons_filter_and_bool_does_not(self, tsdb: Tsdb) -> None:
        assert ask(tsdb, "memory_bytes > 100") == [({"__name__": "memory_bytes", "pod": "a"}, 700)]
        assert values(tsdb, "memory_bytes > bool 100") == [1, 0]

    def test_sets(self, tsdb: Tsdb) -> None:
        assert len(ask(tsdb, 'memory_bytes and on (pod) limit_bytes{node="n1"}')) == 1
        assert len(ask(tsdb, 'memory_bytes unless on (pod) limit_bytes{node="n1"}')) == 1
        assert len(ask(tsdb, 'memory_bytes{pod="a"} or memory_bytes')) == 2

    def test_precedence_and_unary_minus(self, tsdb: Tsdb) -> None:
        assert values(tsdb, "1 + 2 * 3 ^ 2 - -4") == [23]
        assert values(tsdb, "-(1 + 2)") == [-3]
        assert values(tsdb, "2 ^ 3 ^ 2") == [512]

    def test_division_by_zero_is_infinite_not_an_error(self, tsdb: Tsdb) -> None:
        assert values(tsdb, "1 / 0") == [math.inf]
        assert math.isnan(values(tsdb, "0 / 0")[0])

    def test_many_to_many_is_refused(self, tsdb: Tsdb) -> None:
        with pytest.raises(PromQLError, match="many"):
            ask(tsdb, "memory_bytes * on () requests_total")


class TestAggregation:
    def test_by_and_without(self, tsdb: Tsdb) -> None:
        assert ask(tsdb, "sum(memory_bytes)") == [({}, 750)]
        assert ask(tsdb, "max by (pod) (requests_total)")[0] == ({"pod": "a"}, 600)
        assert ask(tsdb, "count(requests_total) without (code)")[0] == ({"pod": "a"}, 1)
        assert values(tsdb, "avg(memory_bytes)") == [375]

    def test_topk_keeps_the_whole_series(self, tsdb: Tsdb) -> None:
        assert ask(tsdb, "topk(1, memory_bytes)") == [({"__name__": "memory_bytes", "pod": "a"}, 700)]

    def test_quantile_interpolates(self, tsdb: Tsdb) -> None:
        assert values(tsdb, "quantile(0.5, memory_bytes)") == [375]
        assert quantile(0.25, [1, 2, 3, 4, 5]) == 2


class TestFunctions:
    def test_time_and_timestamp(self, tsdb: Tsdb) -> None:
        assert values(tsdb, 'time() - max(timestamp(memory_bytes{pod="a"}))', at=END + 7) == [7]

    def test_label_replace(self, tsdb: Tsdb) -> None:
        promql = 'label_replace(memory_bytes{pod="a"}, "name", "pod-$1", "pod", "(.*)")'
        assert ask(tsdb, promql)[0][0]["name"] == "pod-a"

    def test_what_is_not_known_is_refused_by_name(self, tsdb: Tsdb) -> None:
        with pytest.raises(PromQLError, match="histogram_count"):
            ask(tsdb, "histogram_count(memory_bytes)")

    @pytest.mark.parametrize("text", ["sum(", "a{b=}", "rate(a)", "1 +", "a[5x]", "a b", "sum(a, b)"])
    def test_what_is_no_promql_is_refused(self, tsdb: Tsdb, text: str) -> None:
        with pytest.raises(PromQLError):
            ask(tsdb, text)

    def test_durations(self) -> None:
        assert parse("up[1h30m]").range_seconds == 5400
        assert parse("up[300ms]").range_seconds == 0.3


def test_every_query_that_code_can_name_and_every_rule_can_be_parsed() -> None:
    target = TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name="web")
    named = [
        queries.memory_working_set(target),
        queries.cpu_usage(target),
        queries.cpu_throttled(target),
        queries.restarts(target),
        queries.volume_used("shop"),
        queries.volume_capacity("shop"),
        queries.alert({"alertname": "A", "pod": "web-1"}, target),
        queries.sources_up(),
        queries.sample_age(target),
    ]
    for promql in [query.promql for query in named] + [rule.expression for rule in DEFAULT_RULES]:
        Evaluator(Tsdb()).vector(parse(promql), 0.0)
