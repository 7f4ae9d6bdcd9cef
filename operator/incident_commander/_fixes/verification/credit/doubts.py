"""A reason other than a recorded change why a step in the service may not be the fix's own."""

import math
from collections.abc import Collection
from dataclasses import dataclass

from incident_commander._core.tables.attribution.facts import Harm
from incident_commander._facts.metrics.service.comparison import Trend
from incident_commander._fixes.verification.credit.steps import ServiceStep


@dataclass(frozen=True, slots=True)
class Doubt:
    """Applies to the steps of one trend, in a workload or its callers, that began between two Unix times."""

    workload: str
    trend: Trend
    message: str
    start: float = -math.inf
    end: float = math.inf
    harms: Harm = ~Harm.NONE
    """The kinds of step that it can explain."""

    def covers(self, step: ServiceStep, path: Collection[str]) -> bool:
        """Return True if the doubt applies to a step whose requests pass through the workloads of ``path``."""
        overlaps = self.start <= step.onset[1] and step.onset[0] <= self.end
        return overlaps and step.trend is self.trend and step.harm in self.harms and self.workload in path
