"""A scenario's verdict, stage durations and API writes."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime

from e2e.harness.api import Json
from e2e.harness.audit import Cost
from e2e.harness.scenario import Scenario

STAGES = ("stored", "planned", "voted", "approved", "acted", "proven")
"""Each stage starts when the previous one ends. The first starts when the alert fires."""

EXIT_SETUP_TIMEOUT = 75
"""EX_TEMPFAIL of sysexits.h; the only exit code that .ci/stages.sh retries."""


@dataclass
class Result:
    """A scenario's result. ``failure`` is empty if it passed; ``incident`` is the final state."""

    scenario: Scenario
    failure: str = ""
    seconds: float = 0.0
    """The total duration, including set-up and fault injection."""
    incident: Json | None = None
    cost: Cost | None = None
    checks: Sequence[str] = field(default_factory=list)
    recorded: bool = False
    """True if the scenario only recorded a bundle."""
    setup_timed_out: bool = False

    @property
    def verdict(self) -> str:
        """One of FAILED, recorded and passed."""
        return "FAILED" if self.failure else "recorded" if self.recorded else "passed"

    @property
    def end(self) -> str:
        """How the Incident ended."""
        status = (self.incident or {}).get("status", {})
        return f"{status.get('phase', '-')}/{status.get('outcome', '-')}"

    def stages(self) -> dict[str, float | None]:
        """Return each stage's duration in seconds, or None for a skipped stage."""
        moments = _moments(self.incident) if self.incident is not None else {}
        before = moments.get("fired")
        seconds: dict[str, float | None] = dict.fromkeys(STAGES)
        for stage in STAGES:
            now = moments.get(stage)
            if now is not None and before is not None:
                seconds[stage] = (now - before).total_seconds()
                before = now
        return seconds

    def total(self) -> float | None:
        """Return the seconds from the alert firing until the Incident finished."""
        moments = _moments(self.incident) if self.incident is not None else {}
        fired, ended = moments.get("fired"), moments.get("proven")
        return (ended - fired).total_seconds() if fired is not None and ended is not None else None


def exit_code(results: Sequence[Result], *, suite_failed: bool) -> int:
    """Return 0 if everything passed, ``EXIT_SETUP_TIMEOUT`` if every failure is a set-up timeout, else 1."""
    failures = [result for result in results if result.failure]
    if suite_failed or not all(result.setup_timed_out for result in failures):
        return 1
    return EXIT_SETUP_TIMEOUT if failures else 0


_STAGE_BY_REASON = {
    "AlertReceived": "stored",
    "RoundOpened": "planned",
    "QuorumReached": "voted",
    "ApprovedByPerson": "approved",
    "PlanApplied": "acted",
}
"""The timeline reason whose first occurrence ends each stage."""


def _moments(incident: Json) -> dict[str, datetime]:
    status = incident.get("status", {})
    found: dict[str, datetime] = {}
    fired = [_time(alert["startsAt"]) for alert in incident["spec"].get("alerts", [])]
    if fired:
        found["fired"] = min(fired)
    for entry in status.get("timeline", []):
        stage = _STAGE_BY_REASON.get(entry["reason"])
        if stage is not None:
            found.setdefault(stage, _time(entry["at"]))
    if "fired" in found and "stored" in found:
        # An alert that resolved and fired again reports only its latest start.
        found["fired"] = min(found["fired"], found["stored"])
    if status.get("finishedAt"):
        found["proven"] = _time(status["finishedAt"])
    return found


def _time(text: str) -> datetime:
    return datetime.fromisoformat(text.replace("Z", "+00:00"))
