"""Totals that carry their coverage: how many outages were measured, unknown or ongoing. Pure."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta

from incident_commander._facts.text.phrases import format_duration
from incident_commander._reporting.history.outages import list_members, list_outage_durations
from incident_commander._reporting.history.record import Record
from incident_commander._reporting.reports.by_hand import list_recovery_times, median_duration

Ongoing = Mapping[str, timedelta]
"""The time since the onset of each outage that continues, by Incident UID."""


@dataclass(frozen=True, slots=True)
class Aggregate:
    """One duration across a set of outages. Each outage is in exactly one field."""

    measured: Sequence[timedelta]
    ongoing: Sequence[timedelta]
    unknown: int
    harmless: int

    @property
    def median(self) -> timedelta | None:
        """The median of the measured durations."""
        return median_duration(self.measured) if self.measured else None

    @property
    def total(self) -> timedelta:
        """The sum of the measured durations."""
        return sum(self.measured, timedelta())

    @property
    def coverage(self) -> str:
        """The text that must accompany the median or total."""
        outages = len(self.measured) + len(self.ongoing) + self.unknown
        parts = [f"known for {len(self.measured)} of {outages}"] if outages else []
        parts += [describe_ongoing(self.ongoing)] if self.ongoing else []
        parts += [f"excludes {self.harmless} without user impact"] if self.harmless else []
        return "; ".join(parts)


def describe_ongoing(durations: Sequence[timedelta]) -> str:
    """Describe outages that have not ended, with the longest duration so far."""
    longest = ", the longest" if len(durations) > 1 else ""
    return f"{len(durations)} ongoing{longest} for at least {format_duration(max(durations))}"


def aggregate_outages(outages: Sequence[Record], ongoing: Ongoing) -> Aggregate:
    """Aggregate the time from the failure's onset to recovery."""
    return _aggregate(outages, ongoing, list_outage_durations)


def aggregate_recoveries(outages: Sequence[Record], ongoing: Ongoing) -> Aggregate:
    """Aggregate the time from the first alert to recovery."""
    return _aggregate(outages, ongoing, list_recovery_times)


def aggregate_impact(outages: Sequence[Record], ongoing: Ongoing) -> Aggregate:
    """Aggregate the time in which metrics show that users were affected."""
    return _aggregate(outages, ongoing, _list_impact_times)


def _list_impact_times(outages: Sequence[Record]) -> list[timedelta]:
    return [timedelta(minutes=float(o.minutes)) for o in outages if o.minutes and not o.minutes_unmeasured]


def _aggregate(
    outages: Sequence[Record], ongoing: Ongoing, measure: Callable[[Sequence[Record]], list[timedelta]]
) -> Aggregate:
    ended, running, harmless = [], [], 0
    for outage in outages:
        if so_far := [ongoing[member.uid] for member in list_members(outage) if member.uid in ongoing]:
            running.append(max(so_far))
        elif outage.harmless or (outage.prediction and outage.over is None and not any(_list_impact_times([outage]))):
            harmless += 1
        else:
            ended.append(outage)
    measured = measure(ended)
    return Aggregate(measured, running, len(ended) - len(measured), harmless)
