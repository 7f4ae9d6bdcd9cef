"""Estimates of avoided downtime, compared with a baseline of manual recovery times. Pure."""

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import timedelta
from statistics import median, quantiles

from incident_commander._facts.text.phrases import format_signed_duration
from incident_commander._reporting.history.record import Record
from incident_commander._reporting.history.records import format_month
from incident_commander.api.impact import ByHand
from incident_commander.api.incident import Outcome
from incident_commander.api.phrases import split_camel_case

MIN_BASELINE_SAMPLES = 5
"""Minimum number of Incidents for a meaningful median."""
RECOVERED_OUTCOMES = frozenset({Outcome.REMEDIATED, Outcome.PREVENTED, Outcome.SELF_HEALED})
_MANUAL_OUTCOMES = frozenset({Outcome.RECOMMENDED, Outcome.EXPIRED, Outcome.REJECTED})
"""Outcomes in which a fix existed but was not applied, so the Incident is comparable to remediated ones."""


@dataclass(frozen=True, slots=True)
class ManualBaseline:
    """A baseline of manual recovery time. ``low`` and ``high`` are the quartiles, if known."""

    median: timedelta
    basis: str
    low: timedelta | None = None
    high: timedelta | None = None

    def avoided(self, times: Sequence[timedelta]) -> Avoided:
        """Return the total time by which these recovery times beat the baseline. Slower ones are subtracted."""

        def sooner(than: timedelta | None) -> timedelta | None:
            """Return the total time saved compared with a recovery time of ``than``, or None if that is unknown."""
            return sum((than - time for time in times), timedelta(0)) if than is not None else None

        return Avoided(sooner(self.median) or timedelta(0), sooner(self.low), sooner(self.high))


@dataclass(frozen=True, slots=True)
class Avoided:
    """An estimate of avoided downtime, with its bounds if known."""

    time: timedelta
    low: timedelta | None
    high: timedelta | None

    @property
    def range_text(self) -> str:
        """The range of avoided downtime as text, or an empty string if unknown."""
        return (
            f"{format_signed_duration(self.low)} to {format_signed_duration(self.high)}"
            if self.low is not None and self.high is not None
            else ""
        )


def find_manual_baseline(
    records: Sequence[Record], namespace: str, cause: str, estimate: ByHand | None
) -> ManualBaseline | None:
    """Return the baseline for the cause in the namespace, else for the namespace, else the team's estimate, if any."""
    manual = [
        record
        for record in records
        if record.namespace == namespace and record.changed is None and record.outcome in _MANUAL_OUTCOMES
    ]
    for sample, qualifier in (
        ([record for record in manual if cause and record.cause == cause], f" of {split_camel_case(cause)}"),
        (manual, ""),
    ):
        times = list_recovery_times(sample)
        if len(times) >= MIN_BASELINE_SAMPLES:
            low, _, high = quantiles([time.total_seconds() for time in times], n=4, method="inclusive")
            since = min(format_month(record.began) for record in sample)
            basis = f"median of {len(times)} incidents{qualifier} in {namespace} fixed manually since {since}"
            return ManualBaseline(median_duration(times), basis, timedelta(seconds=low), timedelta(seconds=high))
    return ManualBaseline(timedelta(minutes=float(estimate.minutes)), estimate.basis) if estimate is not None else None


@dataclass(frozen=True, slots=True)
class BaselineComparison:
    """Remediated Incidents grouped by baseline, largest saving first."""

    groups: Sequence[tuple[ManualBaseline, Sequence[timedelta], Avoided]]
    unknown: int
    """The number of remediated Incidents without a baseline."""

    @property
    def total(self) -> timedelta:
        """The total avoided downtime."""
        return sum((avoided.time for _, _, avoided in self.groups), timedelta(0))

    def describe_coverage(self, incidents: int) -> str:
        """State how many of the incidents the total covers, and how many of those were losses."""
        slower = [time > baseline.median for baseline, times, _ in self.groups for time in times]
        losses = f"; net of {sum(slower)} slower than manual recovery" if any(slower) else ""
        return f"estimated for {len(slower)} of {incidents}{losses}"


def compare_with_baselines(selected: Sequence[Record], records: Sequence[Record]) -> BaselineComparison:
    """Compare each remediated Incident in ``selected`` with its baseline from ``records``."""
    groups: dict[tuple[str, str, str], list[Record]] = defaultdict(list)
    for record in selected:
        if record.outcome == Outcome.REMEDIATED and record.over is not None and not _lacks_impact(record):
            estimate = record.by_hand.model_dump_json() if record.by_hand is not None else ""
            groups[record.namespace, record.cause, estimate].append(record)
    by_baseline: dict[ManualBaseline | None, list[timedelta]] = defaultdict(list)
    for (namespace, cause, _), group in groups.items():
        by_baseline[find_manual_baseline(records, namespace, cause, group[0].by_hand)] += list_recovery_times(group)
    unknown = len(by_baseline.pop(None, []))
    savings = (
        (baseline, times, baseline.avoided(times)) for baseline, times in by_baseline.items() if baseline is not None
    )
    return BaselineComparison(sorted(savings, key=lambda saving: -saving[2].time), unknown)


def _lacks_impact(record: Record) -> bool:
    """Return True if the record shows that user impact was zero or was not measured."""
    return bool(record.minutes_unmeasured) or (bool(record.minutes) and not float(record.minutes))


def list_recovery_times(records: Sequence[Record]) -> list[timedelta]:
    """Return the recovery time of each record whose outage has a known end."""
    return [max(timedelta(0), record.over - record.began) for record in records if record.over is not None]


def median_duration(times: Sequence[timedelta]) -> timedelta:
    """Return the median duration."""
    return timedelta(seconds=median(time.total_seconds() for time in times))
