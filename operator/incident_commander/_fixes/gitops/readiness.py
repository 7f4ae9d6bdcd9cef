"""The result of the executor's dry run for one workload. It reaches doctor in an Event on that workload."""

import enum
from datetime import timedelta

from pydantic import AwareDatetime

from incident_commander.api import kinds
from incident_commander.api.meta import Model
from incident_commander.api.names import GROUP

EVENT_REASON = "GitOpsChecked"
ANNOTATION = f"{GROUP}/gitops-check"
INTERVAL = timedelta(minutes=15)
WORKLOAD_KINDS = (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.ROLLOUT)
IMAGE, LIMIT, PAUSE = "image", "memory limit", "pause"


class AccessState(enum.StrEnum):
    """Whether the credentials can open a pull request."""

    VALID = "Valid"
    EXPIRING = "Expiring"
    REJECTED = "Rejected"
    UNAVAILABLE = "Unavailable"


class Result(enum.StrEnum):
    """Whether an edit or a pause is possible."""

    YES = "Yes"
    NO = "No"
    NOT_NEEDED = "NotNeeded"
    INCONCLUSIVE = "Inconclusive"


class RepositoryCheck(Model):
    """The credentials and push rules of a repository."""

    url: str
    state: AccessState
    checked_at: AwareDatetime
    problem: str = ""
    expires_at: AwareDatetime | None = None
    violations: list[str] = []
    unverified: list[str] = []


class Capability(Model):
    """``files`` are those that an edit would change. ``detail`` is the obstacle or a caveat."""

    result: Result
    detail: str = ""
    files: list[str] = []


class WorkloadCheck(Model):
    """``checked_at`` is the time of the oldest part."""

    checked_at: AwareDatetime
    source: str = ""
    repository: RepositoryCheck | None = None
    capabilities: dict[str, Capability] = {}
