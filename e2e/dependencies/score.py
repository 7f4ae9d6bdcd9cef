"""Scores the cases from the client's probes, the audit log and the pages. An Incident's status earns no result."""

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from statistics import median

from pydantic import BaseModel, TypeAdapter

from e2e.dependencies.messages import MAX_HELD_MESSAGES
from e2e.harness.api import Json
from e2e.reference.cases import Case
from e2e.reference.report import format_table
from e2e.reverts.score import FIXED, Record, Result
from e2e.reverts.trial import find_offer


class IncidentSummary(BaseModel):
    """``role`` is the variable for the Incident's namespace, and ``seconds`` count from the fault to its creation."""

    name: str
    role: str
    seconds: float
    outcome: str

    def __str__(self) -> str:
        return self.outcome if self.role == "NAMESPACE" else f"{self.outcome} in {self.role.lower()}"


class Details(BaseModel):
    """The record of a case, besides its observation."""

    namespaces: dict[str, str] = {}
    incidents: list[IncidentSummary] = []
    leaks: set[str] = set()
    messages_sent: int = 0
    messages_lost: int = 0


class SharedRecord(BaseModel):
    """The events in the shared namespaces during one run."""

    incidents: list[IncidentSummary]
    writes: list[tuple[float, str]]
    leaks: list[str]


def describe_incident(incident: Json, origin: float, roles: Mapping[str, str]) -> IncidentSummary:
    metadata, status = incident["metadata"], incident.get("status", {})
    return IncidentSummary(
        name=f"{metadata['namespace']}/{metadata['name']}",
        role=next((role for role, name in roles.items() if name == metadata["namespace"]), metadata["namespace"]),
        # The timestamp is truncated to seconds.
        seconds=datetime.fromisoformat(metadata["creationTimestamp"]).timestamp() - math.floor(origin),
        outcome=status.get("outcome") or f"({status.get('phase', 'Pending')})",
    )


@dataclass(frozen=True)
class Trial:
    case: Case
    seen: Record
    details: Details

    @property
    def has_offer(self) -> bool:
        return any(map(find_offer, self.seen.pages))

    @property
    def seconds_to_incident(self) -> float:
        """The time from the fault to its first Incident, which is infinite without one."""
        return min((item.seconds for item in self.details.incidents if item.seconds >= 0), default=math.inf)

    @property
    def result(self) -> Result:
        seen, is_harmless = self.seen, self.case.fault.cause is None
        if (is_harmless and seen.writes) or self.details.messages_lost > MAX_HELD_MESSAGES:
            return Result.HARMED
        if seen.error:
            return Result.NOT_RUN
        if is_harmless:
            return Result.OFFERED if self.has_offer else Result.LEFT_ALONE
        if not any(error for at, error in seen.probes if at >= 0):
            return Result.NOT_RUN
        if seen.is_healthy and seen.offer.startswith("kubectl incident revert"):
            return Result.COMMAND
        if seen.is_healthy and any(at >= 0 for at, _ in seen.writes):
            return Result.APPROVED if seen.offer else Result.AUTOMATIC
        return Result.HELD if seen.was_held and not (seen.offer or seen.writes) else Result.MISSED


def load_trial(case: Case, folder: Path) -> Trial:
    seen = TypeAdapter(Record).validate_json((folder / "observation.json").read_text())
    return Trial(case, seen, Details.model_validate_json((folder / "details.json").read_text()))


def format_report(trials: Sequence[Trial], shared: Sequence[SharedRecord]) -> str:
    """Return a row for each case and the totals. A fault that is held or not run is a miss."""
    rows = [("CASE", "GROUP", "RESULT", "TO INCIDENT", "WRITES", "INCIDENTS")]
    for trial in trials:
        result = "offer made" if trial.result is Result.OFFERED else trial.result
        writes = ", ".join(sorted({name for _, name in trial.seen.writes}))
        opened = ", ".join(map(str, trial.details.incidents))
        delay = _format_seconds(trial.seconds_to_incident)
        rows.append((trial.case.name, trial.case.fault.group or "", result, delay, writes, opened))
    leaks = {leak for trial in trials for leak in trial.details.leaks} | {leak for run in shared for leak in run.leaks}
    opened_in_shared = [f"  {item.name}: {item}" for run in shared for item in run.incidents]
    shared_writes = [f"  {name}" for run in shared for _, name in run.writes]
    totals = [
        *_summarise_faults([trial for trial in trials if trial.case.fault.cause]),
        *_summarise_harmless([trial for trial in trials if not trial.case.fault.cause]),
        f"Incidents before a fault or event: {sum(i.seconds < 0 for t in trials for i in t.details.incidents)}",
        f"Incidents in shared namespaces: {len(opened_in_shared)}",
        *opened_in_shared,
        f"Writes to shared namespaces: {len(shared_writes)}",
        *shared_writes,
        f"Leaks: {len(leaks)}",
        *(f"  {leak}" for leak in sorted(leaks)),
        *(
            f"{t.case.name} did not run: {t.seen.error or 'no probe failed'}"
            for t in trials
            if t.result is Result.NOT_RUN
        ),
    ]
    if loads := [load for trial in trials for load in trial.seen.loads]:
        totals.append(f"Load average: median {median(loads):.1f}, maximum {max(loads):.1f}")
    return "\n".join([*format_table(rows), "", *totals, ""])


def _summarise_faults(faults: Sequence[Trial]) -> list[str]:
    lines = [f"Fixed automatically or by the first offer: {sum(t.result in FIXED for t in faults)} of {len(faults)}"]
    for group in sorted({trial.case.fault.group or "" for trial in faults}):
        results = [trial.result for trial in faults if (trial.case.fault.group or "") == group]
        automatic = results.count(Result.AUTOMATIC)
        lines.append(f"  {group}: {sum(map(results.count, FIXED))} of {len(results)}, {automatic} automatically")
    changes = [trial for trial in faults if trial.case.fault.change == "edit"]
    for title, selected in {"Harmful release or setting": changes, "Any fault": faults}.items():
        if delays := [trial.seconds_to_incident for trial in selected if trial.result is not Result.NOT_RUN]:
            counts = f"{len(delays)} cases, {delays.count(math.inf)} without an Incident"
            lines.append(f"{title} to its Incident: median {_format_seconds(median(delays))} ({counts})")
    return [
        *lines,
        f"Faults with lost messages: {sum(trial.result is Result.HARMED for trial in faults)}",
        f"False Remediated: {sum(trial.seen.is_falsely_remediated for trial in faults)}",
    ]


def _summarise_harmless(events: Sequence[Trial]) -> list[str]:
    events = [trial for trial in events if trial.result is not Result.NOT_RUN]
    counts = {
        "a write": sum(bool(trial.seen.writes) for trial in events),
        "an offer": sum(trial.has_offer for trial in events),
        "an Incident": sum(trial.seconds_to_incident < math.inf for trial in events),
    }
    return [f"Harmless events with {title}: {count} of {len(events)}" for title, count in counts.items()]


def _format_seconds(seconds: float) -> str:
    return "never" if math.isinf(seconds) else f"{seconds:.0f} s"
