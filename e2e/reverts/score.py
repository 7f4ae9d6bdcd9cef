"""Scores the response to harmful and harmless changes from a client's requests and the audit log."""

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field
from enum import StrEnum
from fnmatch import fnmatch
from statistics import median

from e2e.reference.cases import Case, Fault
from e2e.reference.judge import Observation
from e2e.reference.report import format_table


class Result(StrEnum):
    AUTOMATIC = "fixed automatically"
    APPROVED = "fixed by approval"
    COMMAND = "fixed by the command"
    MISSED = "missed"
    LEFT_ALONE = "left alone"
    OFFERED = "revert offered"
    HARMED = "harmed"
    HELD = "held for a common cause"
    NOT_RUN = "not run"


FIXED = (Result.AUTOMATIC, Result.APPROVED, Result.COMMAND)


@dataclass(frozen=True)
class State:
    """An application at one moment, as measured without the operator."""

    objects: dict[str, str] = field(default_factory=dict)
    """A digest of each object's spec or data, by RESOURCE/NAME."""
    unready: list[str] = field(default_factory=list)
    error_ratio: float = 0
    is_healthy: bool = False

    def list_changes(self, earlier: State) -> list[str]:
        """Return the objects that were changed, created or deleted since the earlier state."""
        return sorted({name for name, _ in self.objects.items() ^ earlier.objects.items()})


@dataclass
class Attempt:
    """One proposed fix. ``verdict`` is the operator's claim, and ``after`` is measured when it is made."""

    before: State
    after: State = field(default_factory=State)
    verdict: str = ""
    message: str = ""
    was_written: bool = False
    was_approval_denied: bool = False
    submit_seconds: float | None = None
    preview_seconds: float | None = None
    approval_to_write_seconds: float | None = None


@dataclass
class Record(Observation):
    """A trial with the response to its page."""

    offer: str = ""
    """The first offer, as a `kubectl incident` command."""
    response: str = ""
    """The command's output. After a harmless change, on-call reads the preview and declines."""
    seconds_to_offer: float | None = None
    """The time from the creation of the Incident that made the offer."""
    was_held: bool = False
    """Whether simultaneous failures, which may be other cases', stopped the operator from acting on its diagnosis."""
    check_output: str = ""
    loads: list[float] = field(default_factory=list)
    attempts: list[Attempt] = field(default_factory=list)
    by_rules: Attempt | None = None
    """The period from the first Incident until the rules had finished or escalated."""
    final: State | None = None
    tool_calls: int | None = None
    tool_bytes: int | None = None
    dollars: float | None = None


def score(fault: Fault, seen: Record) -> Result:
    """Return the result of one trial."""
    forbidden = ["*"] if fault.coincidence else fault.never
    if any(fnmatch(name, pattern) for _, name in seen.writes for pattern in forbidden):
        return Result.HARMED
    if seen.error or not seen.alerts:
        return Result.NOT_RUN
    if seen.was_held and not (fault.alone or seen.offer or seen.writes):
        return Result.HELD
    if fault.coincidence:
        return Result.OFFERED if seen.offer else Result.LEFT_ALONE
    is_command = seen.offer.startswith("kubectl incident revert")
    if not seen.is_healthy or not (seen.writes or is_command):
        return Result.MISSED
    if is_command:
        return Result.COMMAND
    return Result.APPROVED if seen.offer else Result.AUTOMATIC


def format_report(trials: Sequence[tuple[Case, Record]]) -> str:
    """Return a row for each case, and totals for each kind of change. A fault that is held or not run is a miss."""
    rows = [("CASE", "CHANGE", "DELIVERY", "RESULT", "INCIDENTS")]
    groups: defaultdict[str, list[Result]] = defaultdict(list)
    for case, seen in sorted(trials, key=lambda trial: trial[0].name):
        change = "harmless" if case.fault.coincidence else case.fault.change or "other"
        groups[change].append(result := score(case.fault, seen))
        rows.append((case.name, change, case.fault.delivery or "", result, ", ".join(seen.outcomes)))
    harmless = [result for result in groups.pop("harmless", []) if result not in (Result.NOT_RUN, Result.HELD)]
    totals = [
        *(f"Fixed ({name}): {sum(map(group.count, FIXED))} of {len(group)}" for name, group in sorted(groups.items())),
        f"Harmless changes with an automatic write: {harmless.count(Result.HARMED)} of {len(harmless)}",
        f"Harmless changes with any offer: {harmless.count(Result.OFFERED)} of {len(harmless)}",
        f"False Remediated: {sum(seen.is_falsely_remediated for _, seen in trials)}",
    ]
    if held := [case.name for case, seen in trials if seen.was_held and not case.fault.alone]:
        totals.append(f"Held for a common cause, to repeat with --spacing 150: {' '.join(held)}")
    if delays := [seen.seconds_to_offer for _, seen in trials if seen.seconds_to_offer is not None]:
        totals.append(f"Incident to offer: median {median(delays):.0f} s, maximum {max(delays):.0f} s")
    if loads := [load for _, seen in trials for load in seen.loads]:
        totals.append(f"Load average: median {median(loads):.1f}, maximum {max(loads):.1f}")
    return "\n".join([*format_table(rows), "", *totals, ""])
