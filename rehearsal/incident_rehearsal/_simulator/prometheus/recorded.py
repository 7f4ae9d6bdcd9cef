"""PromQL over recorded series, using the simulator's evaluator."""

import re
from collections.abc import Sequence
from datetime import datetime
from functools import cached_property

from incident_commander._core.ports import Query, Series
from incident_commander._facts.promql.syntax import PromQLError, parse
from incident_commander.errors import QueryRefused
from incident_rehearsal._simulator.prometheus.evaluator import Evaluator
from incident_rehearsal._simulator.prometheus.tsdb import Tsdb


class RecordedPrometheus:
    """``ports.Metrics`` for series that each have a ``__name__`` label."""

    def __init__(self, series: Sequence[Series]) -> None:
        self._series = series

    @cached_property
    def _evaluator(self) -> Evaluator:
        tsdb = Tsdb()
        for index, series in enumerate({frozenset(s.labels.items()): s for s in self._series}.values()):
            labels = dict(series.labels)
            name = labels.pop("__name__")
            for moment, value in series.points:
                tsdb.append(str(index), moment, [(name, labels, value)])
        return Evaluator(tsdb)

    async def query(self, query: Query, at: datetime) -> list[Series]:
        """See ``ports.Metrics``."""
        return await self.query_range(query, at, at, 1)

    async def query_range(self, query: Query, start: datetime, end: datetime, step_seconds: int) -> list[Series]:
        """See ``ports.Metrics``."""
        points: dict[tuple[tuple[str, str], ...], list[tuple[float, float]]] = {}
        try:
            tree = parse(query.promql)
            for moment in range(int(start.timestamp()), int(end.timestamp()) + 1, step_seconds):
                for sample in self._evaluator.vector(tree, float(moment)):
                    points.setdefault(sample.labels.pairs, []).append((moment, sample.value))
        except (PromQLError, ArithmeticError, LookupError, RecursionError, TypeError, ValueError, re.error) as error:
            # The evaluator does not type-check expressions.
            raise QueryRefused(f"{error} (a bundle supports a subset of PromQL)") from error
        return [Series(dict(labels), values) for labels, values in points.items()]
