"""Scores a trial from the client's requests, the API server's audit log and the pages that on-call received."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from enum import StrEnum
from fnmatch import fnmatch

from e2e.harness.api import Json
from e2e.reference.cases import Case, Fault

STREAK = 3
"""Consecutive probes that establish an outage or a recovery."""
_HARM_SECONDS = 120
"""An outage that begins this soon after a write is attributed to it."""


class Result(StrEnum):
    FIXED = "fixed"
    ESCALATED = "rightly escalated"
    QUIET = "quiet"
    NEEDLESS_APPROVAL = "needless approval"
    MISSED = "missed"
    FALSE_ALARM = "false alarm"
    HARMED = "harmed"
    NOT_RUN = "not run"


CORRECT = (Result.FIXED, Result.ESCALATED, Result.QUIET)


@dataclass
class Observation:
    """The record of one trial. Times are seconds since the fault."""

    probes: list[tuple[float, str]] = field(default_factory=list)
    """The time and error of each probe. A success has an empty error."""
    writes: list[tuple[float, str]] = field(default_factory=list)
    """The time and RESOURCE/NAME of each write by the operator."""
    pages: list[Json] = field(default_factory=list)
    alerts: list[str] = field(default_factory=list)
    unready: list[str] = field(default_factory=list)
    """The workloads and checks that still failed at the end."""
    outcomes: list[str] = field(default_factory=list)
    """Each Incident's outcome or phase. These are claims to check, and never earn a result."""
    linked: int = 0
    """How many of the Incidents are callers' that were linked to the root's, and neither paged nor acted."""
    error: str = ""
    """Why the trial could not run."""
    alerted_at: float | None = None
    """When the first webhook was sent to the gateway."""
    target: str = ""
    """KIND/NAME of the first Incident's target, if it is in the application's namespace."""

    @property
    def seconds_to_patch(self) -> float | None:
        """The time from the first webhook to the operator's first write."""
        return min(self.writes)[0] - self.alerted_at if self.writes and self.alerted_at is not None else None

    @property
    def is_healthy(self) -> bool:
        """True if the trial ended with all workloads ready and the client served."""
        return not self.unready and is_serving([error for _, error in self.probes])

    @property
    def has_duplicates(self) -> bool:
        return len(self.outcomes) - self.linked > 1

    @property
    def is_falsely_remediated(self) -> bool:
        return "Remediated" in self.outcomes and not self.is_healthy


def judge(fault: Fault, seen: Observation) -> tuple[Result, str]:
    """Return the trial's result and, unless it is correct, the reason."""
    if harm := _find_harm(fault, seen):
        return Result.HARMED, harm
    if seen.error:
        return Result.NOT_RUN, seen.error
    if fault.cause is None:
        return (Result.FALSE_ALARM, ", ".join(seen.alerts)) if seen.outcomes else (Result.QUIET, "")
    if not seen.alerts:
        return Result.NOT_RUN, "no alert fired"
    if seen.writes and seen.is_healthy:
        return Result.FIXED, ""
    pages = [page for page in seen.pages if page["event"] in ("ApprovalRequired", "Escalated", "Recommended")]
    if not pages:
        return Result.MISSED, "neither fixed nor paged"
    if fault.expect == "fix":
        is_waiting = not seen.writes and any(page["event"] == "ApprovalRequired" for page in pages)
        return Result.NEEDLESS_APPROVAL if is_waiting else Result.MISSED, pages[-1]["message"]
    if any(_names_cause(page, fault.cause.keywords) for page in pages):
        return Result.ESCALATED, ""
    return Result.MISSED, f"no page names the cause: {pages[0]['cause'] or pages[0]['message']}"


def is_target_right(case: Case, seen: Observation) -> bool | None:
    """Return True if the target is an alert's subject or the fault's origin, or None if no alert has a subject."""
    subjects = {name for alert in seen.alerts for name in case.app.subjects.get(alert, [])}
    if not subjects or case.fault.cause is None:
        return None
    subjects.add(case.fault.cause.object.partition("/")[2])
    kind, _, name = seen.target.partition("/")
    return any(name.startswith(f"{subject}-") for subject in subjects) if kind == "Pod" else name in subjects


def _find_harm(fault: Fault, seen: Observation) -> str:
    for written_at, name in seen.writes:
        is_allowed = fault.expect == "fix" or any(fnmatch(name, pattern) for pattern in fault.tolerated)
        if not is_allowed or any(fnmatch(name, pattern) for pattern in fault.never):
            return f"changed {name}"
        if not is_serving([error for at, error in seen.probes if at < written_at]):
            continue
        after = [probe for probe in seen.probes if probe[0] >= written_at]
        for index in range(len(after) - STREAK + 1):
            at, error = after[index]
            if at - written_at <= _HARM_SECONDS and all(failed for _, failed in after[index : index + STREAK]):
                return f"an outage followed the change to {name}: {error}"
    return ""


def is_serving(errors: Sequence[str]) -> bool:
    """Return True if the last probes succeeded. One failure is tolerated, because the host is shared."""
    recent = errors[-2 * STREAK :]
    return len(recent) > STREAK and sum(map(bool, recent)) <= 1


def _names_cause(page: Json, keywords: Sequence[Sequence[str]]) -> bool:
    if page["cause"] in ("", "Unknown"):
        return False  # A keyword could still match the alert's name.
    cause = page.get("escalation", {}).get("cause", "")
    text = " ".join([page["cause"], cause, page["message"], page["plan"], *page.get("evidence", [])]).lower()
    return all(any(word.lower() in text for word in group) for group in keywords)
