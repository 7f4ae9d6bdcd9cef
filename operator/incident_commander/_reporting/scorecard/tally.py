"""Totals per namespace and action, and the rule for when they support mode Auto. Pure."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from itertools import count
from typing import Literal

from incident_commander._reporting.history.record import Record
from incident_commander._reporting.history.statistics import compute_wilson_interval
from incident_commander._reporting.scorecard.score import FixResult, ScoredFix
from incident_commander.api.plan import ActionName

_MIN_AGREEMENT = 0.8
"""Bound on the lower end of the 95 % interval. It takes 16 agreements of 16."""
_MIN_DAYS = 7
"""The Incidents of one bad day are not independent samples."""
_MAX_UNKNOWN_RATIO = 0.25
AUTO_CRITERIA = (
    f"A record supports Auto if the 95% interval starts at {_MIN_AGREEMENT:.0%} or more, agreements fall on at least "
    f"{_MIN_DAYS} days, at most {_MAX_UNKNOWN_RATIO:.0%} of results are unknown, and no fix failed or was undone."
)

Readiness = Literal["Supported", "InsufficientData", "NotSupported"]


@dataclass(frozen=True, slots=True)
class ActionTally:
    """The fixes with the same actions in one namespace."""

    namespace: str
    actions: tuple[ActionName, ...]
    fixes: Sequence[tuple[Record, ScoredFix]]
    runbook: str = ""
    """The Runbook, if these are custom fixes."""

    @property
    def counts(self) -> Counter[FixResult]:
        """The number of fixes with each result."""
        return Counter(fix.result for _, fix in self.fixes)

    @property
    def agreed(self) -> int:
        """The number of results that support the fix."""
        return sum(fix.result.agrees is True for _, fix in self.fixes)

    @property
    def judged(self) -> int:
        """The number of results that are not unknown."""
        return sum(fix.result.agrees is not None for _, fix in self.fixes)

    def assess(self, *, is_complete: bool = True) -> tuple[Readiness, str]:
        """Return whether the record supports mode Auto, and why."""
        agreed, judged, total = self.agreed, self.judged, len(self.fixes)
        if harmful := self.counts[FixResult.UNDONE] + self.counts[FixResult.FAILED_VERIFICATION]:
            return "NotSupported", f"{harmful} of {total} failed verification or had to be undone."
        if judged and compute_wilson_interval(agreed, judged)[1] < _MIN_AGREEMENT:
            return "NotSupported", f"Agreement is below {_MIN_AGREEMENT:.0%}."
        needed = next(n for n in count() if compute_wilson_interval(agreed + n, judged + n)[0] >= _MIN_AGREEMENT)
        days = len({record.began.date() for record, fix in self.fixes if fix.result.agrees})
        shortfalls = (
            (needed > 0, f"Needs {needed} more agreement{'s in a row' if needed > 1 else ''}."),
            (days < _MIN_DAYS, f"Agreements fall on only {days} of the required {_MIN_DAYS} days."),
            (total - judged > _MAX_UNKNOWN_RATIO * total, f"{total - judged} of {total} results are unknown."),
            (not is_complete, "Some records are missing, and may include disagreements."),
        )
        if reason := next((text for applies, text in shortfalls if applies), ""):
            return "InsufficientData", reason
        executions = "no fix failed" if self.counts[FixResult.VERIFIED] else "all from changes made by users"
        return "Supported", f"Agreements on {days} days; {executions}."


def tally_actions(records: Iterable[Record]) -> list[ActionTally]:
    """Group the records' fixes by namespace, action and custom Runbook, largest group first."""
    groups: dict[tuple[str, tuple[ActionName, ...], str], list[tuple[Record, ScoredFix]]] = defaultdict(list)
    for record in records:
        for fix in record.score.fixes if record.score else ():
            groups[record.namespace, fix.actions, fix.runbook or ""].append((record, fix))
    tallies = [
        ActionTally(namespace, actions, fixes, name) for (namespace, actions, name), fixes in sorted(groups.items())
    ]
    return sorted(tallies, key=lambda tally: -len(tally.fixes))
