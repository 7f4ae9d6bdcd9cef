"""The only facts that the cause table may read. Each has its own type and exactly one value."""

from dataclasses import dataclass
from enum import Flag, auto


class Standing(Flag):
    """How the failure is known. No finding contributes to this fact."""

    NEW = auto()
    """A status, a series or a log shows it."""
    CHRONIC = auto()
    """An operation has failed for as long as its log reaches back."""
    ALERT_ONLY = auto()
    """An alert fires, and nothing else shows a failure."""
    REPORTED = auto()
    """A user pasted output, or asked about an object that is not seen to work."""
    NONE = auto()
    """Nothing is seen to fail."""


class Path(Flag):
    """How the finding's objects are connected to the failure."""

    DIRECT = auto()
    """They or their callers fail, in a way that this cause can produce."""
    LOCAL = auto()
    """Their own status, Events, metrics or logs show a fault, with no known effect on a workload."""
    UNMEASURED = auto()
    """It is about a route, a schedule or another object whose failure would show in no pod, and no metric covers it."""
    UNKNOWN = auto()
    """Something else fails. Not every dependency is known, so there may be a connection."""
    OTHER_KIND = auto()
    """They fail, but in a way that this cause cannot produce."""
    NONE = auto()
    """Nothing that they could affect fails, or the failure is known to begin elsewhere."""


class Timing(Flag):
    """How the finding's evidence compares with the time before the failure."""

    CHANGED = auto()
    """It differs from an earlier revision, an earlier level or the healthy workloads."""
    UNKNOWN = auto()
    """It is current, and there is nothing to compare it with."""
    UNCHANGED = auto()
    """It was the same while the service worked, or it follows from another fault."""
    ENDED = auto()
    """The operation has since succeeded, or the object has changed."""


class Basis(Flag):
    """The finding's main evidence."""

    REPORTED = auto()
    """The deciding component states the cause, or the failure itself identifies the change."""
    OBSERVED = auto()
    """A spec, status or metric shows the defect."""
    LOGGED = auto()
    """Only a log shows it."""
    LATENT = auto()
    """It is a defect that is often harmless."""
    CIRCUMSTANTIAL = auto()
    """Timing, names or elimination suggest it."""


class Fit(Flag):
    """Whether an error belongs to the failure. A finding has the best fit of the errors that it cites."""

    ONSET = auto()
    """It began with the failure. The start of a pod's log is not a beginning."""
    RATE = auto()
    """It occurs about as often as requests fail."""
    LOCATION = auto()
    """It occurs only in the failing pods."""
    UNKNOWN = auto()
    """There is no error, or too little to compare it with."""
    WEAK = auto()
    """It is on the failure's path, but has long been steady, has another rate, or is logged at start-up."""
    STEADY = auto()
    """It has long been steady, and no metric shows whether it does harm."""
    SPORADIC = auto()
    """It did not become more frequent at the onset, beyond chance."""
    BACKGROUND = auto()
    """It was as frequent while the service worked, or is too rare to explain the failed requests."""


FITS = Fit.ONSET | Fit.RATE | Fit.LOCATION
"""The ways in which an error belongs to the failure."""


class Rival(Flag):
    """The best other explanation of the failure."""

    NONE = auto()
    """No other explanation is likely."""
    POSSIBLE = auto()
    """Another explanation fits too, or evidence is missing."""
    FITTING = auto()
    """Another error belongs to the failure, or another finding on its path rests on more than a weak error."""
    BETTER = auto()
    """The finding is an effect of another, or ranks too low to be a cause."""


class FixResult(Flag):
    """The measured result of reverting the change that the finding suspects."""

    UNTESTED = auto()
    """No revert has taken effect and been measured."""
    RECOVERED = auto()
    """The revert was verified."""
    UNCHANGED = auto()
    """The revert took effect, and the failure continued."""
    LASTING = auto()
    """The failure continued, but the change may have left lasting damage, such as a migration."""


@dataclass(frozen=True, slots=True)
class CauseFacts:
    """One finding, compared with the failure."""

    standing: Standing = Standing.NEW
    path: Path = Path.UNKNOWN
    timing: Timing = Timing.UNKNOWN
    basis: Basis = Basis.CIRCUMSTANTIAL
    fit: Fit = Fit.UNKNOWN
    rival: Rival = Rival.POSSIBLE
    result: FixResult = FixResult.UNTESTED
