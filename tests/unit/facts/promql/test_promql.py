"""Which series an expression asks for, in every way that Prometheus and VictoriaMetrics let one write it."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from incident_commander._facts.promql.selectors import Matcher, Selector, inject_label_matchers, parse_selectors
from incident_commander.errors import QueryRefused

EAST = {"cluster": "east"}


@pytest.mark.parametrize(
    ("asked", "expected"),
    [
        ("up", 'up{cluster="east"}'),
        ("up{}", 'up{cluster="east"}'),
        ('up {job="a"} offset 5m', 'up {job="a",cluster="east"} offset 5m'),
        ('{__name__=~"a|b",}', '{__name__=~"a|b",cluster="east",}'),
        ('{"my.metric"}', '{"my.metric",cluster="east"}'),
        ('{"my.metric", "a.b"!="c"}', '{"my.metric", "a.b"!="c",cluster="east"}'),
        ("a / on (a, b) group_left (c) b", 'a{cluster="east"} / on (a, b) group_left (c) b{cluster="east"}'),
        ("a * ON(x) group_right b", 'a{cluster="east"} * ON(x) group_right b{cluster="east"}'),
        ("a > bool ignoring(x) b", 'a{cluster="east"} > bool ignoring(x) b{cluster="east"}'),
        ("a + fill_left(0) fill_right(-1) b", 'a{cluster="east"} + fill_left(0) fill_right(-1) b{cluster="east"}'),
        ("sum by (pod) (a) > 1e-3", 'sum by (pod) (a{cluster="east"}) > 1e-3'),
        ("SUM(a) WITHOUT (pod, \"x.y\") AND b", 'SUM(a{cluster="east"}) WITHOUT (pod, "x.y") AND b{cluster="east"}'),
        ("topk by (x) (3, a)", 'topk by (x) (3, a{cluster="east"})'),
        ("max(a[1h30m:5m] @ end() offset -1d)", 'max(a{cluster="east"}[1h30m:5m] @ end() offset -1d)'),
        ("a offset (2 * step()) - b @ 1e9", 'a{cluster="east"} offset (2 * step()) - b{cluster="east"} @ 1e9'),
        ("a[max(step(), 5m)::1m]", 'a{cluster="east"}[max(step(), 5m)::1m]'),
        ("increase(a[5m] smoothed)", 'increase(a{cluster="east"}[5m] smoothed)'),
        ("time() - -Inf + nan", "time() - -Inf + nan"),
        ("a # b {\n + b", 'a{cluster="east"} # b {\n + b{cluster="east"}'),
        ("a{x='}\"',y=`{\\`,z=\"\\\"}\"}", "a{x='}\"',y=`{\\`,z=\"\\\"}\",cluster=\"east\"}"),
        ("label_replace(a, \"x\", \"$1\", 'y', `b{}`)", 'label_replace(a{cluster="east"}, "x", "$1", \'y\', `b{}`)'),
        ("sum + offset offset 5m", 'sum{cluster="east"} + offset{cluster="east"} offset 5m'),
        ("by or or or without", 'by{cluster="east"} or or{cluster="east"} or without{cluster="east"}'),
        ("job:a:rate5m", 'job:a:rate5m{cluster="east"}'),
        ('a{x="1" or y="2",or="3"}[5i]', 'a{x="1",cluster="east" or y="2",or="3",cluster="east"}[5i]'),
        ("sum(a) by (b) limit 5 default 0", 'sum(a{cluster="east"}) by (b) limit 5 default 0'),
    ],
)  # fmt: skip
def test_every_selector_gets_the_labels_and_nothing_else_changes(asked: str, expected: str) -> None:
    assert inject_label_matchers(asked, EAST) == expected
    assert inject_label_matchers(expected, EAST) == expected
    assert inject_label_matchers(asked, {}) == asked


def test_names_and_values_are_written_so_that_they_stay_text() -> None:
    assert (
        inject_label_matchers("up", {"k8s.cluster": 'a"b\\', "region": "eu"})
        == r'up{"k8s.cluster"="a\"b\\",region="eu"}'
    )


def test_another_value_of_the_same_label_is_left_to_find_nothing() -> None:
    assert inject_label_matchers('up{cluster="west"}', EAST) == 'up{cluster="west",cluster="east"}'


def test_a_selector_is_its_matchers_and_the_metric_one_of_them() -> None:
    (first, second, third) = parse_selectors("""a{b!="1", c=~'x.+', "d e"!~`\\d`} + {"é"} + {__name__=~"f.*"}""")
    assert first.matchers == (
        Matcher("__name__", "=", "a"),
        Matcher("b", "!=", "1"),
        Matcher("c", "=~", "x.+"),
        Matcher("d e", "!~", r"\d"),
    )
    assert [s.metric for s in (first, second, third)] == ["a", "é", None]


def test_alternatives_are_selectors_of_the_same_metric() -> None:
    found = parse_selectors('a{b="1" or c="2"}')
    assert found == tuple(
        Selector((Matcher("__name__", "=", "a"), Matcher(label, "=", value)))
        for label, value in (("b", "1"), ("c", "2"))
    )


@pytest.mark.parametrize(
    ("written", "text"), [(r'"\x41\101\u00e9\U0001f600\n\""', 'AAé😀\n"'), (r"'\xc3\xa9\''", "é'"), (r"`\n`", r"\n")]
)
def test_strings_are_read_with_the_escapes_of_go(written: str, text: str) -> None:
    assert parse_selectors(f"a{{b={written}}}")[0].matchers[1].value == text


@pytest.mark.parametrize(
    "wrong",
    ["", "a b", "a +", "a{", "a{b}", "a{b=c}", 'a{b="1" c="2"}', 'a{b=="1"}', "a[5m", "sum by (x", '"a', r'a{b="\q"}',
     "a $x", "a; b", "é", 'a{b="\\ud800"}', "WITH (x = a) x", "a }", "a(b) c", 'a{b="1" or }', "sum by (a)",
     "a * on (x) group_right (up @ end())", "sum by (a{}) (b)"],
)  # fmt: skip
def test_what_cannot_be_read_with_certainty_is_refused_with_its_place(wrong: str) -> None:
    with pytest.raises(QueryRefused, match=r"cannot parse PromQL at .*(character \d+|end of input)"):
        inject_label_matchers(wrong, EAST)


def test_a_function_that_reads_series_of_its_own_is_refused_where_they_cannot_be_narrowed() -> None:
    assert inject_label_matchers("info(up)", {}) == "info(up)"
    assert inject_label_matchers("info + up", EAST) == 'info{cluster="east"} + up{cluster="east"}'
    with pytest.raises(QueryRefused, match="target_info of other clusters"):
        inject_label_matchers("info(rate(up[5m]))", EAST)


_NAMES = st.sampled_from(["up", "sum", "by", "offset", "or", "and", "a:b", "start", "rate", "fill", "limit", "default"])
_BLANKS = st.sampled_from([" ", "\n", " # {a b\n", "  "])
_STRINGS = st.sampled_from(['"x"', "'}'", '"\\"{"', "`,#\\`", '"or"'])
_LABELS = st.sampled_from(["a", "or", "by", '"b.c"', "le"])


@st.composite
def _selector(draw: st.DrawFn) -> tuple[str, str]:
    """One, and the same with the label."""
    matchers = draw(st.lists(st.tuples(_LABELS, st.sampled_from(["=", "!=", "=~", "!~"]), _STRINGS), max_size=3))
    inside = ",".join("".join(matcher) for matcher in matchers)
    name = draw(_NAMES) if not matchers or draw(st.booleans()) else ""
    blank = draw(_BLANKS) if name else ""
    asked = f"{name}{blank}{{{inside}}}" if matchers else name
    narrow = f'{name}{blank}{{{inside},cluster="east"}}' if matchers else f'{name}{{cluster="east"}}'
    after = draw(st.sampled_from(["", "[5m]", "[1h:1m]", " offset -5m", " @ end()", "[5m] @ 1.5e9 offset 1d"]))
    return asked + after, narrow + after


def _larger(smaller: st.SearchStrategy[tuple[str, str]]) -> st.SearchStrategy[tuple[str, str]]:
    wraps = st.sampled_from(
        ["(%s)", "-%s", "rate(%s)", "sum by (a, or) (%s)", "max(%s) without (by)", "quantile(0.9, %s)", "%s + 1e3",
         "inf > bool %s", 'label_join(%s, "a{", `,`)', "(%s)[1h:5m]", "0x1f - %s"]
    )  # fmt: skip
    joins = st.sampled_from(
        ["%s / %s", "%s AND on(a) %s", "%s * on() group_left (b) %s", "%s != ignoring(or) group_right() %s", "f(%s,%s)",
         "%s unless %s", "%s atan2 %s"]
    )  # fmt: skip
    return st.one_of(
        st.tuples(wraps, smaller).map(lambda p: (p[0] % p[1][0], p[0] % p[1][1])),
        st.tuples(joins, smaller, smaller).map(lambda p: (p[0] % (p[1][0], p[2][0]), p[0] % (p[1][1], p[2][1]))),
    )


@given(st.recursive(_selector(), _larger, max_leaves=6))
def test_no_selector_of_any_expression_is_overlooked(pair: tuple[str, str]) -> None:
    asked, expected = pair
    assert inject_label_matchers(asked, EAST) == expected
    assert len(parse_selectors(asked)) == expected.count('cluster="east"')
