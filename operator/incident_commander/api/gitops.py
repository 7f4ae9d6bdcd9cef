"""The records of a fix that goes through git: its source, repository change, pull request and pause."""

import enum
from typing import Annotated

from pydantic import Field

from incident_commander.api.meta import LongText, Model, ShortText, TargetRef, Text, Timestamp

FORGE_UNAVAILABLE = "ForgeUnavailable"
"""The reason of an attempt that waits for the forge to respond."""
HEALTH_CHECK_RUNNING = "HealthCheckRunning"
"""The reason of an attempt whose merge waits for Flux to finish checking an earlier revision."""


class Delivery(enum.StrEnum):
    """How the fix reaches a GitOps-managed object. Absent for a direct change."""

    PULL_REQUEST = "PullRequest"
    MITIGATE = "Mitigate"


class SourceCommit(Model):
    """The last deployed commit that changed the failing object."""

    sha: ShortText
    """Commit ID."""
    author: ShortText
    """Author, as written in the commit."""
    subject: ShortText
    """First line of the commit message."""
    url: Text
    """Link to the commit."""


class GitSource(Model):
    """Where the target is declared in git."""

    reconciler: ShortText
    """The Application, Kustomization or HelmRelease, as Kind/namespace/name."""
    repository: Text
    """URL of the repository."""
    branch: ShortText = ""
    """The tracked branch. Empty for the default branch."""
    path: Text = ""
    """Directory in the repository."""
    revision: ShortText = ""
    """The revision that was deployed at the time of the diagnosis."""
    last_healthy_revision: ShortText = ""
    """The last revision at which the reconciler's workloads stayed healthy. Empty if unknown."""
    commit: SourceCommit | None = None
    files: Annotated[dict[str, Annotated[list[ShortText], Field(max_length=8)]], Field(max_length=8)] | None = None
    """The files that configure the target and its ConfigMaps, by Kind/namespace/name, highest precedence first."""


class PlannedChange(Model):
    """The change to the repository. File contents are not stored, because they may hold secrets."""

    repository: Text
    """URL of the repository."""
    branch: ShortText
    """The branch that the pull request targets."""
    digest: ShortText
    """SHA-256 of the repository, the branch, and each file before and after the change."""
    diff: LongText
    """Redacted unified diff."""
    warnings: Annotated[list[Text], Field(max_length=8)] = []
    """Caveats for approvers and reviewers."""
    pauses: TargetRef | None = None
    """The reconciler to pause before the cluster is patched. Absent if nothing is paused."""
    manual_sync: TargetRef | None = None
    """The Application that a user must sync after the merge. It needs no pause."""
    patch_problem: Text | None = None
    """Why the cluster is not patched although the policy allows it."""
    edit_problem: Text | None = None
    """Why there is no pull request, so that a user must commit the fix. The digest and diff are then empty."""
    ends_at_next_revision: bool | None = None
    """True if the repository cannot be read, and any new revision ends the pause, whether or not it has a fix."""
    reverts: SourceCommit | None = None
    """The commit whose change is reverted."""
    other_changes: Annotated[list[Text], Field(max_length=32)] | None = None
    """The other objects that the merge changes."""
    environments: Annotated[list[Text], Field(max_length=32)] | None = None
    """The other environments that read an edited file."""


class ForgeOutage(enum.StrEnum):
    """State of a forge outage that turned the plan into a proposal. The Incident reopens once it has Ended."""

    ONGOING = "Ongoing"
    ENDED = "Ended"


class Preparation(Model):
    """The repository change for a proposed plan, computed before the vote."""

    plan_digest: ShortText
    """Digest of the plan as proposed."""
    change: PlannedChange | None = None
    problem: Text = ""
    """Why the plan cannot become a pull request."""
    forge_outage: ForgeOutage | None = None


class PullRequestState(enum.StrEnum):
    """State of the pull request. Closed is a reviewer's rejection; Withdrawn means that it was no longer needed."""

    OPEN = "Open"
    MERGED = "Merged"
    CLOSED = "Closed"
    WITHDRAWN = "Withdrawn"


class PullRequestRecord(Model):
    """The attempt's pull request."""

    number: int
    """Number of the request in its repository."""
    url: Text
    """Link to the request."""
    state: PullRequestState
    merge_commit: ShortText = ""
    """The request's commit on the tracked branch."""
    repository: Text | None = None
    """URL of the repository."""
    digest: ShortText | None = None
    """SHA-256 of the description when it was last updated."""
    syncing_since: Timestamp | None = None
    """Time a mitigation's merge was detected. Absent once it is deployed."""
    deployed_at: Timestamp | None = None
    """Time a mitigation's merge was deployed."""


class Pause(Model):
    """The attempt's pause of GitOps reconciliation. Recorded before it is set."""

    reconciler: TargetRef
    """The Application, Kustomization or HelmRelease."""
    revision: ShortText = ""
    """The revision that ends the pause: it contains the fix, or a possible fix-forward."""
    ended_at: Timestamp | None = None
    """Time the pause ended. Absent while it is in effect."""
    problem: Text = ""
    """Why the pause needs attention. On-call is paged while this is set."""
    waiting: Text | None = None
    """Pending GitOps operation that delays the end of the pause."""
