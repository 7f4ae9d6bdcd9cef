"""The only facts that the page table may read. Each has its own type and exactly one value."""

from dataclasses import dataclass
from datetime import timedelta
from enum import Flag, auto

POLL_INTERVAL = timedelta(seconds=30)


class Request(Flag):
    """The last request to users. It stays while a recurrence is diagnosed or a proposed fix is voted on."""

    NONE = auto()
    """Nothing has been asked of users."""
    APPROVAL = auto()
    """A plan awaits an approval, or its pull request a merge."""
    REPORT = auto()
    """A plan was offered or recommended in a notification, because its harm is [mild](approval-rules.md#harm)."""
    PREVENTION = auto()
    """A plan for a [forecast](forecasting.md#notifications) awaits an approval, or its request has expired."""
    RECOMMENDATION = auto()
    """A plan was recorded but not applied, as in mode Observe or a long freeze window."""
    TAKEOVER = auto()
    """The Incident was escalated, for example without a cause or after a fix that did not pass."""
    UNBLOCKING = auto()
    """A claim for another failure stops the fix, a GitOps pause cannot end, or an undo has timed out."""
    DECLINED = auto()
    """A user rejected the plan or had the fix undone, or a change to a healthy service was undone without an alert."""
    ENDED = auto()
    """The Incident was remediated, healed by itself, or was closed with nothing left to do."""


class Problem(Flag):
    """The state of the problem, which can outlast the Incident."""

    ONGOING = auto()
    """It is neither silenced nor recovered."""
    SILENCED = auto()
    """Every firing alert is [silenced](paging.md#silenced-alerts) in Alertmanager."""
    RECOVERED = auto()
    """The Incident has finished, and the target has since [recovered](paging.md#recovery)."""


class Claim(Flag):
    """Whether a user has claimed the current failure. A claim for an earlier failure does not apply."""

    NONE = auto()
    """No user has."""
    HELD = auto()
    """A user has, and has not released the claim."""


class Fix(Flag):
    """The progress of the fix."""

    PENDING = auto()
    """None is in effect. It may wait for a diagnosis, a guard, a Job, a GitOps sync, Helm or the operator itself."""
    APPLIED = auto()
    """It is being verified."""
    HARMFUL = auto()
    """It made the service worse, and is being undone."""
    OUTDATED = auto()
    """Its Job is still running, and the workload has a [new failure](lifecycle.md#new-failures)."""


class Deadline(Flag):
    """The state of the [page deadline](#when-the-deadline-falls)."""

    NONE = auto()
    """The Incident is only a forecast without a request, a start that shows progress or client errors that may be
    intended. Or its fix is applied and has been followed neither by a Critical alert nor by a failing pod with an
    alert of its own."""
    AHEAD = auto()
    """It has not been reached."""
    PASSED = auto()
    """It has been reached."""


class Outage(Flag):
    """Whether users are affected. It is measured every 30 seconds once the deadline has passed."""

    UNREAD = auto()
    """It has not been measured, because the deadline is ahead or an earlier row decides."""
    ABSENT = auto()
    """None of the below, or the failure [has ended](paging.md#ended-failures) and its alerts only linger. While only
    a release without traffic fails, two kinds of alert apply: those on errors or latency, and those from before the
    release for which no fix has been tried."""
    BRIEF = auto()
    """It began after the deadline or just after a cover ended, has no new alert, and adds up to under three minutes."""
    ALERTED = auto()
    """A Critical alert fires, or a Warning that no request metric can dismiss and for which no Job is running."""
    MEASURED = auto()
    """The workload has lost pods, or it or its callers have more errors or higher latency than before the alert.
    A Critical alert that began after a fix and has fired for four minutes applies too, unless its series improves."""
    REPORTED = auto()
    """It has already paged, and since then no fix was applied and the failure has not changed."""


class Cover(Flag):
    """The state of another Incident for which this one [waits](cascades.md)."""

    NONE = auto()
    """It waits for no Incident, or that one has neither paged nor applied a fix."""
    PAGE = auto()
    """It has paged the same audience for this failure, at the same severity or higher."""
    FIX = auto()
    """Its fix was applied less than eight minutes ago, after this Incident's first alert."""
    EARLIER_FIX = auto()
    """Its fix was applied less than eight minutes ago, but before this Incident's first alert or an overdue one."""


@dataclass(frozen=True, slots=True)
class PageFacts:
    """The inputs of the page table."""

    request: Request
    problem: Problem
    claim: Claim
    fix: Fix
    deadline: Deadline
    outage: Outage
    cover: Cover


@dataclass(frozen=True, slots=True)
class OutageReading:
    """The facts that need a costly read, and the measured impact in words."""

    outage: Outage = Outage.UNREAD
    cover: Cover = Cover.NONE
    impact: str = ""
