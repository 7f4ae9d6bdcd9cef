"""The earliest time at which an expression has results, so that range queries can skip the steps before it."""

import math
from dataclasses import replace

from incident_commander._facts.promql.syntax import Aggregate, Binary, Call, Node, Selector, Subquery
from incident_rehearsal._simulator.prometheus.tsdb import Tsdb

_FUNCTIONS_WITHOUT_INPUT_DATA = frozenset({"time", "vector", "scalar", "absent", "absent_over_time"})


def get_earliest_time(node: Node, tsdb: Tsdb) -> float:
    """Return a time before which the expression is always empty, or minus infinity if there is no such bound."""
    if isinstance(node, Selector):
        first = min((points.times[0] for points in tsdb.select(node.matchers)), default=math.inf)
        return first if first == math.inf else math.floor(first + node.offset_seconds)
    if isinstance(node, Aggregate | Subquery):
        return get_earliest_time(node.expression, tsdb)
    if isinstance(node, Call) and node.function not in _FUNCTIONS_WITHOUT_INPUT_DATA:
        return max((get_earliest_time(argument, tsdb) for argument in node.arguments), default=-math.inf)
    if isinstance(node, Binary):
        left, right = get_earliest_time(node.left, tsdb), get_earliest_time(node.right, tsdb)
        if node.operator == "unless":
            return left
        return min(left, right) if node.operator == "or" else max(left, right)
    return -math.inf


def drop_empty_alternatives(node: Node, tsdb: Tsdb) -> Node:
    """Remove the operands of each ``or`` that have no data. Queries list one for each metrics library."""
    if isinstance(node, Aggregate):
        return replace(node, expression=drop_empty_alternatives(node.expression, tsdb))
    if isinstance(node, Call) and node.function not in _FUNCTIONS_WITHOUT_INPUT_DATA:
        return replace(node, arguments=tuple(drop_empty_alternatives(argument, tsdb) for argument in node.arguments))
    if not isinstance(node, Binary):
        return node
    left, right = (drop_empty_alternatives(operand, tsdb) for operand in (node.left, node.right))
    if node.operator != "or":
        return replace(node, left=left, right=right)
    if get_earliest_time(right, tsdb) == math.inf:
        return left
    return right if get_earliest_time(left, tsdb) == math.inf else replace(node, left=left, right=right)
