"""The Jobs of a custom fix: what a plan will run, and the result of each run."""

import enum
from typing import Annotated

from pydantic import Field

from incident_commander.api.meta import Model, ShortText, Text, Timestamp

MAX_JOB_TEXT_LENGTH = 2048
MAX_ENVIRONMENT_LENGTH = 4096
MAX_CHECK_SECONDS = 120
"""Limit of a check's deadline, so that the votes are still valid when the fix starts."""
TEMPLATE_TARGET_KINDS = ("Deployment", "StatefulSet", "DaemonSet", "Rollout", "Pod", "Service", "PersistentVolumeClaim")
JOB_RESULT_UNKNOWN = "JobResultUnknown"

_JobText = Annotated[str, Field(max_length=MAX_JOB_TEXT_LENGTH)]


class JobStage(enum.StrEnum):
    """The purpose of a Job."""

    CHECK = "Check"
    FIX = "Fix"
    UNDO = "Undo"


class JobResult(enum.StrEnum):
    """The state of a Job. Running is recorded before it is created. Unknown means that it was interrupted or lost."""

    RUNNING = "Running"
    SUCCEEDED = "Succeeded"
    FAILED = "Failed"
    NOT_STARTED = "NotStarted"
    UNKNOWN = "Unknown"


class PlannedJob(Model):
    """The template and parameters of a custom fix. Commands are redacted and only displayed."""

    template: ShortText
    """Name of the CronJob, in the target's namespace."""
    digest: ShortText
    """Digest of the CronJob's UID, Job template and offer."""
    runbook: ShortText
    """The Runbook to which the template is offered."""
    alerts: Annotated[list[ShortText], Field(max_length=32)]
    """The alerts for which the template is offered."""
    variables: Annotated[dict[str, ShortText], Field(max_length=16)] = {}
    """The parameters, by environment variable."""
    deadline_seconds: Annotated[int, Field(ge=1, le=3600)]
    """Time limit of each Job."""
    image: Text
    """Image of the container."""
    service_account: ShortText
    """ServiceAccount of the pod."""
    check: _JobText | None = None
    """Command that must succeed before the fix starts."""
    fix: _JobText
    """Command of the fix."""
    undo: _JobText | None = None
    """Command that reverses the fix."""
    environment: Annotated[str, Field(max_length=MAX_ENVIRONMENT_LENGTH)] | None = None
    """The template's variables that the commands refer to, such as a script, as redacted ``NAME=value`` lines."""

    def get_deadline_seconds(self, stage: JobStage) -> int:
        """Return the time limit of one stage."""
        return min(self.deadline_seconds, MAX_CHECK_SECONDS) if stage is JobStage.CHECK else self.deadline_seconds


class JobRun(Model):
    """The only start of one Job."""

    stage: JobStage
    name: ShortText
    """Name of the Job."""
    uid: ShortText | None = None
    """UID of the Job, once it has been seen."""
    started_at: Timestamp
    """When the start was recorded."""
    result: JobResult = JobResult.RUNNING
    detail: Text = "is running"
    """Description of the result."""
    log: _JobText = ""
    """The redacted end of the container's log."""

    def __str__(self) -> str:
        """Describe the run, as in ``check Job defrag-1a2b exited with code 1``."""
        return f"{self.stage.lower()} Job {self.name} {self.detail}"
