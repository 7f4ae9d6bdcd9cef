"""Parsing of Prometheus query results, from its API or a bundle."""

import math
from collections.abc import Mapping
from typing import Any

from incident_commander._core.ports import Series


def parse_result(data: Mapping[str, Any]) -> list[Series]:
    """Parse a response's ``data``, dropping NaN points, native histograms and empty series.

    Raises KeyError, TypeError or ValueError if it is malformed.
    """
    kind, result = data["resultType"], data["result"]
    if kind == "scalar":
        rows: list[tuple[Mapping[str, str], list[Any]]] = [({}, [result])]
    elif kind == "vector":
        rows = [(row["metric"], [row["value"]] if "value" in row else []) for row in result]
    elif kind == "matrix":
        rows = [(row["metric"], row.get("values") or []) for row in result]
    else:
        raise ValueError(f"resultType {kind!r}")
    series = (Series(labels=labels, points=tuple(_points(points))) for labels, points in rows)
    return [item for item in series if item.points]


def _points(points: list[Any]) -> list[tuple[float, float]]:
    """Convert Prometheus samples to pairs of timestamp and value, dropping NaN values."""
    parsed = [(float(at), float(value)) for at, value in points]
    return [point for point in parsed if not math.isnan(point[1])]
