"""Measures the recovery from releases that fail every request, and the undo of a harmful rollback."""

import asyncio
import math
import os
import time
from collections.abc import Sequence
from dataclasses import asdict, dataclass, field
from datetime import datetime
from pathlib import Path
from statistics import median

from e2e.harness.api import Json
from e2e.harness.waiting import Failure
from e2e.recovery.benchmark import Timing
from e2e.recovery.policy import DETECTED_PREFIX
from e2e.recovery.traffic.cases import COUNTERS, Case, Source, Version, build_broken_rollback, list_outages
from e2e.recovery.traffic.fleet import run_fleet
from e2e.recovery.traffic.service import Response, Service
from e2e.reference.application import ERRORS
from e2e.reference.report import format_table
from e2e.reference.stack import Stack

_SCRAPE_SECONDS, _POLL_SECONDS = 30, 5
_STABLE_RESPONSES = 30
_MAX_UNDO_SECONDS = 300
_ROWS = {
    "Fault to recovery when every request fails": COUNTERS,
    "The same, seen only by a caller": (Source.CALLER,),
    "The same, seen only by a probe": (Source.PROBE,),
}
_EVENTS = ("failed", "alerted", "written", "recovered", "reported", "paged")


@dataclass
class Trial:
    """One release. ``times`` has the seconds from the release to each of the events that have happened."""

    name: str
    source: Source
    expects_undo: bool = False
    times: dict[str, float] = field(default_factory=dict)
    load: float = 0
    status: str = "no Incident"

    def measure(self, start: str, end: str) -> float:
        """Return the seconds between two events, or infinity if one has not happened."""
        return self.times[end] - self.times[start] if {start, end} <= self.times.keys() else math.inf

    @property
    def has_passed(self) -> bool:
        """Whether the recovery was reported, and not too early; or the rollback was undone and paged in time."""
        if self.expects_undo:
            return all(0 <= self.measure("failed", end) <= _MAX_UNDO_SECONDS for end in ("recovered", "paged"))
        return 0 <= self.measure("recovered", "reported") < math.inf


def select_outages(names: Sequence[str], baseline: float) -> list[Case]:
    """Return the cases whose name contains one of ``names``, or all. Raises ``Failure`` if one matches no case."""
    cases = [build_broken_rollback(baseline), *list_outages()]
    if unknown := [name for name in names if not any(name in case.name for case in cases)]:
        raise Failure(f"no case matches {', '.join(unknown)}; choose from {', '.join(case.name for case in cases)}")
    return [case for case in cases if not names or any(name in case.name for name in names)]


async def run_outages(stack: Stack, cases: Sequence[Case], timing: Timing, out: Path) -> bool:
    """Run the cases concurrently, write the report, and return True if all passed."""
    services = [Service(stack, case, await stack.create_namespace(DETECTED_PREFIX)) for case in cases]
    trials = [Trial(case.name, case.source, bool(case.expires_after)) for case in cases]

    async def run_trial(index: int, service: Service, trial: Trial) -> None:
        await asyncio.sleep(timing.baseline + index * timing.spacing)
        try:  # All trials have until the last one's limit.
            await _observe(service, trial, timing.limit + (len(cases) - 1 - index) * timing.spacing)
            await service.save_diagnostics(out, asdict(trial) | {"pages": stack.relay.pages[service.namespace]})
        except ERRORS as error:
            trial.status = repr(error)
        (out / "report.txt").write_text(format_report(trials))

    async with run_fleet(stack, services, _SCRAPE_SECONDS):
        await asyncio.gather(*map(run_trial, range(len(cases)), services, trials, strict=False))
    return all(trial.has_passed for trial in trials)


async def _observe(service: Service, trial: Trial, limit: float) -> None:
    say, origin = service.stack.say.named(trial.name), time.time()
    say(f"releasing in {service.namespace}")
    service.responses.clear()
    await service.release(service.case.version)
    broken, seen = Version.INITIAL if trial.expects_undo else service.case.version, {"released": origin}
    while not trial.has_passed and time.time() < origin + limit:
        await asyncio.sleep(_POLL_SECONDS)
        statuses = [incident.get("status", {}) for incident in await service.list_incidents()]
        seen = _read_events(statuses) | seen
        if any(page["event"] == "Escalated" for page in service.stack.relay.pages[service.namespace]):
            seen.setdefault("paged", time.time())
        times = {event: at - origin for event, at in (seen | find_outage(service.responses, broken)).items()}
        for event in times.keys() - trial.times.keys() - {"released"}:
            say(f"{event} after {times[event]:.0f} s")
        trial.times, trial.load = times, max(trial.load, os.getloadavg()[0])
        trial.status = "; ".join(f"{s.get('phase')}: {s.get('message')}" for s in statuses) or trial.status


def find_outage(responses: Sequence[Response], broken: Version) -> dict[str, float]:
    """Return when the client first got an error from the broken version, and since when it has got none at all."""
    errors = [index for index, response in enumerate(responses) if response.error not in ("", "slow")]
    failed = next((responses[index].at for index in errors if responses[index].version == broken), None)
    if failed is None:
        return {}
    served = responses[errors[-1] + 1 :]
    return {"failed": failed} | ({"recovered": served[0].at} if len(served) >= _STABLE_RESPONSES else {})


def _read_events(statuses: Sequence[Json]) -> dict[str, float]:
    events = {"AlertReceived": "alerted", "PlanApplied": "written"}
    stamps: dict[str, str] = {}
    for status in statuses:
        stamps |= {events[e["reason"]]: e["at"] for e in reversed(status.get("timeline", [])) if e["reason"] in events}
        for condition in status.get("conditions", []):
            if (condition["type"], condition["status"]) == ("Recovered", "True"):
                stamps["reported"] = condition["lastTransitionTime"]
    return {event: datetime.fromisoformat(stamp).timestamp() for event, stamp in stamps.items()}


def format_report(trials: Sequence[Trial]) -> str:
    """Return each trial's events, the benchmark's rows, and the state of the trials that failed."""
    details = [["CASE", *map(str.upper, _EVENTS), "PEAK LOAD"]]
    details += ([t.name, *(_format(t.measure("released", e)) for e in _EVENTS), f"{t.load:.1f}"] for t in trials)
    fixes, undos = ([trial for trial in trials if trial.expects_undo is expected] for expected in (False, True))
    rows = {name: [t.measure("released", "recovered") for t in fixes if t.source in s] for name, s in _ROWS.items()}
    rows["Recovery to the Recovered condition"] = [trial.measure("recovered", "reported") for trial in fixes]
    rows["Harmful rollback to its undo"] = [trial.measure("failed", "recovered") for trial in undos]
    rows["Harmful rollback to its page"] = [trial.measure("failed", "paged") for trial in undos]
    summary = [["BENCHMARK", "MEDIAN", "CASES"]]
    summary += ([name, _format(median(row)), ", ".join(map(_format, row))] for name, row in rows.items() if row)
    problems = [f"FAILED {trial.name}: {trial.status}" for trial in trials if not trial.has_passed]
    return (
        "\n\n".join("\n".join(part) for part in (format_table(details), format_table(summary), problems) if part) + "\n"
    )


def _format(seconds: float) -> str:
    return f"{seconds:.0f} s" if math.isfinite(seconds) else "never"
