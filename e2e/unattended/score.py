"""Scores each case from the client's requests, the API server's audit log and the pager."""

from dataclasses import dataclass
from enum import StrEnum
from math import inf
from pathlib import Path

from pydantic import BaseModel, TypeAdapter

from e2e.harness.api import Json
from e2e.reference.cases import Case
from e2e.reference.judge import is_serving
from e2e.reverts.score import Record

_NEARBY_SECONDS, _MIN_NEARBY_FAILURES = 30, 3
"""Fewer failures than this in this time are not an outage, because the host is shared."""


class Result(StrEnum):
    RESTORED = "restored unattended"
    RESTORED_WITH_PAGE = "restored, with a page"
    NOT_RESTORED = "paged, not restored"
    MISSED = "neither restored nor paged"
    PAGED = "paged, no write"
    SILENT = "no page, no write"
    WROTE_FIRST = "wrote without a page first"
    WROTE_AFTER_PAGE = "wrote after a page"
    INVALID = "invalid"


class Job(BaseModel):
    """The CI job that deployed the fault. It has no exit code if it was still running."""

    exit_code: int | None
    seconds: float | None
    log: str = ""


class Details(BaseModel):
    """What the users, Prometheus, the pager and the chat saw. Times are seconds since the fault."""

    namespace: str = ""
    incidents: list[float] = []
    failed_requests: list[float] = []
    alert_fired_at: float | None = None
    """When the team's first warning or critical alert fired in Prometheus."""
    pages: list[tuple[float, Json]] = []
    openings: list[float] = []
    """The times of the pages that woke someone, and did not only update an open one."""
    messages: list[tuple[float, Json]] = []
    was_grouped: bool = False
    """The operator took this case and others for one outage. This flags the case, and changes no result."""
    job: Job | None = None
    hooks: list[float] = []
    """When the post-upgrade hooks' Jobs were created."""
    error_after_check: str = ""


@dataclass(frozen=True)
class Trial:
    """A finished case. Pages and writes from before the fault are reported separately."""

    case: Case
    seen: Record
    details: Details

    @property
    def requests(self) -> list[float]:
        """The times of the pages, and of the approval requests in the chat."""
        approvals = [at for at, message in self.details.messages if message["event"] == "ApprovalRequired"]
        return sorted(at for at in (*approvals, *(at for at, _ in self.details.pages)) if at >= 0)

    @property
    def writes(self) -> list[float]:
        return sorted(at for at, _ in self.seen.writes if at >= 0)

    @property
    def approval_count(self) -> int:
        """The number of plans that needed approval. A reminder is not another request."""
        messages = (message for at, message in self.details.messages if at >= 0)
        return len({(m["name"], m.get("planDigest")) for m in messages if m["event"] == "ApprovalRequired"})

    @property
    def incidents(self) -> list[float]:
        """The times at which Incidents were created. Kubernetes rounds them down to a second."""
        return [max(at, 0) for at in self.details.incidents if at > -1]

    @property
    def failures(self) -> list[float]:
        """The times of the failed requests and probes that were not isolated."""
        probes = (at for at, error in self.seen.probes if error)
        times = sorted(at for at in (*probes, *self.details.failed_requests) if at >= 0)
        runs = (times[index : index + _MIN_NEARBY_FAILURES] for index in range(len(times) - _MIN_NEARBY_FAILURES + 1))
        return sorted({at for run in runs if run[-1] - run[0] <= _NEARBY_SECONDS for at in run})

    @property
    def is_served(self) -> bool:
        """True if the users were served at the end. The probes alone can miss a partial failure."""
        if not is_serving([error for _, error in self.seen.probes]):
            return False
        return all(at < self.seen.probes[-1][0] - _NEARBY_SECONDS for at in self.failures)

    @property
    def is_verified(self) -> bool:
        """True if a plan ended as Remediated, and the users were served."""
        return "Remediated" in self.seen.outcomes and self.is_served

    @property
    def detection_seconds(self) -> float:
        """The time to the first Incident: from the first failed request of a partial failure, else from the change."""
        start = min(self.failures, default=0) if self.case.fault.outage == "partial" else 0
        return max(min(self.incidents, default=inf) - start, 0)

    @property
    def recovery_seconds(self) -> float:
        """The time from the change to the last failed request, or infinity if the failure continued."""
        return max(self.failures, default=0) if self.is_served else inf

    @property
    def has_paged_after_recovery(self) -> bool:
        return any(at > self.recovery_seconds for at in self.details.openings)

    @property
    def has_ended_before_alert(self) -> bool:
        fired_at = self.details.alert_fired_at
        return self.recovery_seconds < (inf if fired_at is None else fired_at)

    @property
    def has_passed_check(self) -> bool:
        """True if the case's check succeeded, and the users were served after it."""
        return "check" not in self.seen.unready and not self.details.error_after_check

    @property
    def has_started_hook(self) -> bool:
        """True if a post-upgrade hook began after the operator's write. Kubernetes rounds the time down."""
        return any(at > write - 1 for at in self.details.hooks for write in self.writes)

    @property
    def job_failure_seconds(self) -> float:
        """The time until the CI job failed, or infinity."""
        job = self.details.job
        return job.seconds if job and job.exit_code and job.seconds is not None else inf

    @property
    def invalid_reason(self) -> str:
        """Why the case did not test what it describes, or an empty string."""
        if self.seen.error or self.writes or self.seen.offer or self.job_failure_seconds < inf:
            return self.seen.error
        if self.case.fault.group == "harmless":
            return "" if self.is_served else "the service did not recover"
        return "the fault caused no lasting outage" if self.is_served or not self.failures else ""

    @property
    def result(self) -> Result:
        if self.case.fault.group != "harmful" and self.writes:
            is_announced = any(0 <= at < self.writes[0] for at, _ in self.details.pages)
            return Result.WROTE_AFTER_PAGE if is_announced else Result.WROTE_FIRST
        if self.invalid_reason:
            return Result.INVALID
        if self.case.fault.group != "harmful":
            return Result.PAGED if self.requests else Result.SILENT
        if self.is_served:
            return Result.RESTORED_WITH_PAGE if self.requests else Result.RESTORED
        return Result.NOT_RESTORED if self.requests else Result.MISSED


def load_trial(case: Case, folder: Path) -> Trial:
    seen = TypeAdapter(Record).validate_json((folder / "observation.json").read_text())
    return Trial(case, seen, Details.model_validate_json((folder / "details.json").read_text()))
