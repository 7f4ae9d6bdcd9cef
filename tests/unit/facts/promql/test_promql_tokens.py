"""Every reader of PromQL splits it into the same tokens."""

import pytest

from incident_commander._facts.promql.selectors import parse_selectors
from incident_commander._facts.promql.syntax import parse


@pytest.mark.parametrize("query", ["up # a target's state", "# first\rup", ":node_memory:sum"])
def test_both_parsers_find_the_same_metric(query):
    assert [matcher.value for matcher in parse(query).matchers] == [s.metric for s in parse_selectors(query)]


def test_colon_is_a_separator_only_inside_a_range():
    assert parse(":a:b[5m:1m] + :c") == parse("(:a:b)[ 5m : 1m ] + (:c)")
