"""The only facts that the verdict and undo tables may read. Each has its own type and exactly one value."""

from dataclasses import dataclass
from enum import Flag, auto


class Window(Flag):
    """How much of the verification window has passed."""

    SETTLING = auto()
    """The Runbook's `settleSeconds` have not passed."""
    OPEN = auto()
    """Its `windowSeconds` have not passed, or healthy pods may only be between two crashes."""
    EXTENDED = auto()
    """The window has ended, but a starting pod, a lagging alert or missing data gets more time."""
    OVER = auto()
    """The window and its extension have ended."""


class Service(Flag):
    """How users are served now."""

    HEALTHY = auto()
    """Every check passes."""
    UNKNOWN = auto()
    """Nothing is seen to fail, but data is missing or a check has a doubt, such as an idle backend."""
    ALERTING = auto()
    """Nothing is seen to fail, but an alert still fires."""
    UNSETTLED = auto()
    """Requests are served worse, but that is recent or fading."""
    DEGRADED = auto()
    """Requests are served worse, but [an undo may not repair that](verification.md#harm-thresholds)."""
    RECOVERING = auto()
    """Pods are unhealthy, but more time may cure them."""
    FAILING = auto()
    """Requests, an alert's series, pods, Jobs or the plan's queries fail, even if less than before."""
    FAILED = auto()
    """They have failed [for long enough](verification.md#the-window) that waiting cannot change the result."""


class Effect(Flag):
    """How the service compares with its state before the fix."""

    BETTER = auto()
    """Requests, an alert's series, a query or the pods have improved, even if only partly."""
    PODS_ONLY = auto()
    """The pods have improved, but the series that showed the failure has not."""
    TEMPORARY = auto()
    """The series that showed the failure recovered, and is as bad as before again."""
    UNCHANGED = auto()
    """The service is neither better nor worse, or the fix only hides the failure."""
    WORSE = auto()
    """Requests, dependants or pods fail that did not before, or the symptom has grown."""
    UNKNOWN = auto()
    """Data is missing, and neither pods nor requests are seen to fail."""


class Attribution(Flag):
    """The change to which the present state of the service is attributed."""

    THIS_FIX = auto()
    """It began with the fix and no other change fits as well, or the original cause is diagnosed again."""
    UNCLEAR = auto()
    """The service recovered in between, or the fix only added capacity under a growing load."""
    DOUBTFUL = auto()
    """Another change, traffic or capacity [fits as well](verification.md#credit-and-blame), or the timing does not."""
    OTHER = auto()
    """Another change fits better, or has scaled the workload to zero."""


class Change(Flag):
    """Whether the workload runs with the fix."""

    IN_EFFECT = auto()
    """The fix is applied, and none of the other values describes it."""
    ARRIVING = auto()
    """Its rollout advances, or the failing pods have yet to start with it."""
    BLOCKED = auto()
    """Old pods keep it from rolling out: they fail in a StatefulSet, or hold what their replacements need."""
    UNLOADED = auto()
    """A reader of the changed ConfigMap has started no pod with it."""
    IDLE = auto()
    """The workload has no pods."""
    REVERTED = auto()
    """Another client has restored the previous values, or the write had no effect."""
    PARTLY_REVERTED = auto()
    """Another client has reverted a plan that patched several objects, so some patches may remain."""
    OVERWRITTEN = auto()
    """Another client has set a field of the fix to a third value, or changed an object before a revert reached it."""


class Evidence(Flag):
    """The kind of evidence that the fix ended a failure."""

    MEASURED = auto()
    """Requests or the alerts' own series have improved."""
    INDIRECT = auto()
    """Only pods, alerts and the plan's queries can show it."""
    NOTHING_FAILED = auto()
    """No alert, pod or request showed a failure before the fix."""
    INCOMPLETE = auto()
    """A measurement is missing."""


class Basis(Flag):
    """Why the fix was chosen."""

    DIAGNOSED = auto()
    """A Runbook matched a diagnosed cause, whether or not a user approved its plan."""
    UNDIAGNOSED = auto()
    """A FixProposal or a standing Runbook, which no diagnosis supports."""
    CONTAINMENT = auto()
    """The plan only limits the damage, and escalates even if it passes."""


class FollowUp(Flag):
    """The result of a new diagnosis after the fix."""

    PENDING = auto()
    """There is none yet."""
    CLEAR = auto()
    """It found no remaining cause and no new errors."""
    UNCONFIRMED = auto()
    """The agent did not respond, or could not read the logs."""
    CAUSE_REMAINS = auto()
    """The plan's own cause is still there, or the next pod may be unable to start."""
    ERRORS_LOGGED = auto()
    """Pods keep logging errors that they did not log before the outage."""
    SIDE_FINDING = auto()
    """Another likely cause still holds."""


class Failure(Flag):
    """Whether a failure has appeared that no diagnosis has seen."""

    KNOWN = auto()
    """None has."""
    NEW_RELEASE = auto()
    """A user's release since the fix is failing."""
    NEW_ALERT = auto()
    """An alert has begun during a proposed change to a workload that had no Incident."""


@dataclass(frozen=True, slots=True)
class OutageState:
    """The inputs of the verdict table."""

    window: Window
    service: Service
    effect: Effect
    attribution: Attribution
    change: Change
    evidence: Evidence
    basis: Basis
    follow_up: FollowUp
    failure: Failure = Failure.KNOWN


class Reversal(Flag):
    """The way in which the fix can be undone."""

    AUTOMATIC = auto()
    """The executor can restore the previous values."""
    NOTHING = auto()
    """It has left nothing to restore, as when it deleted a pod or its restart has completed."""
    REVERTED = auto()
    """Another client has already reverted it."""
    IMPOSSIBLE = auto()
    """It is a custom fix without an undo."""
    MANUAL = auto()
    """Its Runbook sets `undo: Manual`."""
    GIT = auto()
    """Git has the fix or a newer change."""


class Hold(Flag):
    """Whether a user's claim or an emergency stop covers the Incident."""

    NONE = auto()
    """Neither does. A freeze window never holds an undo."""
    HELD = auto()
    """One of them does."""


class Destination(Flag):
    """The state to which an undo returns."""

    SAFE = auto()
    """It was not seen to fail, or only had errors that no change was proven to cause."""
    UNCHECKED = auto()
    """The fix patched an image whose logs have yet to be searched for a migration."""
    FAILED = auto()
    """It had an invalid value or failing pods, or is a change whose harm the diagnosis measured."""
    UNSAFE = auto()
    """Its pods could not start, or may be unable to read the data that the fix has left."""


class Disruption(Flag):
    """The cost of an undo in serving pods."""

    NONE = auto()
    """It replaces no serving pod, or rolls out within `minHealthyPercent` and the PodDisruptionBudgets."""
    ALLOWED = auto()
    """It stops only pods that the fix added or that serve nothing, or as many as the fix's approver accepted."""
    EXCESSIVE = auto()
    """It costs more serving pods [than that](undo.md#the-safety-gate)."""
    OUTAGE = auto()
    """It stops pods that still carry the service, while their peers fail for an unknown reason."""


class Support(Flag):
    """Whether anything but its effect speaks for keeping the fix."""

    POSSIBLE = auto()
    """A diagnosis supports it, or verification has not judged it."""
    CAPACITY = auto()
    """It only added replicas, CPU or memory, its pods may yet run, and the symptom lasts."""
    NONE = auto()
    """It is a proposed fix that verification has failed, or has passed before its author withdrew it."""


@dataclass(frozen=True, slots=True)
class UndoState:
    """The inputs of the undo table. The coordinator leaves the defaults to the executor, which reads live objects."""

    effect: Effect
    reversal: Reversal
    hold: Hold
    destination: Destination = Destination.SAFE
    disruption: Disruption = Disruption.NONE
    support: Support = Support.POSSIBLE
