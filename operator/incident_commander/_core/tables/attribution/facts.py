"""The only facts that the attribution table may read. Each has its own type and exactly one value."""

from dataclasses import dataclass
from enum import Flag, auto


class Timing(Flag):
    """When the change took effect, compared with the step in the service. A setting takes effect when it is loaded."""

    AT_ONSET = auto()
    """Between the last sign of the old level and the first sign of the new one."""
    DELAYED = auto()
    """Minutes earlier, and the failure built up, or caches and open connections can hide such a change."""
    EARLIER = auto()
    """Minutes earlier, and the service ran normally with it before it failed abruptly."""
    UNDATED = auto()
    """Shortly before the alert, and neither a series nor a pod dates the failure."""
    DORMANT = auto()
    """Long before the failure, but no pod has started successfully since."""
    OUTLIVED = auto()
    """So long before the failure that the service is known to work with it."""
    HIDDEN = auto()
    """During the failure, which has since outlasted this operator's revert of another change."""
    LATER = auto()
    """After the failure began, or not yet."""


class Link(Flag):
    """The connection between the change and the failure, apart from timing."""

    PROOF = auto()
    """Only its pods fail, or the scheduler or the kubelet reports the edited field or value."""
    SYMPTOM = auto()
    """A refusal, a finding or the kind of error names the changed object, or a caller has lost its backend."""
    LOGGED = auto()
    """The application's errors quote the edited value, or the released pods have used up a resource."""
    PATH = auto()
    """The failing requests pass through something that it changed."""
    NEIGHBOUR = auto()
    """It started or stopped a user of a service or volume on that path, changed a caller whose requests fail,
    or changed another part of the failing workload's Helm release, Argo CD application or Flux Kustomization."""
    NONE = auto()
    """No connection is known."""


class Reach(Flag):
    """Whether the failure has the kind and the breadth that the change could cause."""

    FITS = auto()
    """The failing workloads depend on the change, and such a change can cause this kind of failure."""
    UNCERTAIN = auto()
    """Something that does not depend on it got worse too, or something that does is unaffected."""
    MISFITS = auto()
    """Pods without it fail too, pods with it work, or such a change cannot cause this kind of failure."""


class Alternative(Flag):
    """The best other explanation of the failure."""

    NONE = auto()
    """Nothing else is known to explain it."""
    EFFECT = auto()
    """A finding describes how the service fails, which may be the effect of the change."""
    POSSIBLE = auto()
    """Another change or an unhealthy dependency fits about as well."""
    FINDING = auto()
    """A finding blames something else, but the change would produce the same evidence."""
    LIKELY = auto()
    """A finding or a measurement locates the fault in something that the change did not touch."""
    CERTAIN = auto()
    """The traffic changed, or the failing pods have a cause on their node or outside the cluster."""


class Harm(Flag):
    """How well the harm is established."""

    REQUESTS = auto()
    """Requests fail or are slow, and did not before."""
    PODS = auto()
    """Healthy pods were replaced by pods that fail, and capacity is lost."""
    DOUBTFUL = auto()
    """The failure may be intended, random or temporary, no capacity is lost, or the change is this operator's fix."""
    INDIRECT = auto()
    """An alert fires, but nothing shows that requests are served worse."""
    NONE = auto()
    """The changed pods are still starting, or the alert already has an explanation."""


class Content(Flag):
    """The kind of difference that the change made."""

    EDIT = auto()
    """It replaced or removed something."""
    ADDITION = auto()
    """It only added settings, metadata or capacity."""
    CREATION = auto()
    """It created an object."""
    STOP = auto()
    """It scaled a workload to zero, suspended a CronJob or deleted either."""
    JOB = auto()
    """It ran a Job, whose work cannot be reverted."""
    RUNNING_JOB = auto()
    """It started a Job that still runs. Suspending it releases its locks and connections, and ends its load."""
    RESTART = auto()
    """It replaced pods without changing a setting."""


class Revert(Flag):
    """The way back from the change."""

    DIRECT = auto()
    """It is a new image, or the last edit of a workload with ready pods or of its routing."""
    RESTORE = auto()
    """It needs an earlier recorded state, a user's command or new pods for failing ones."""
    NEEDLESS = auto()
    """It was already reverted, it is itself an undo by this operator, or it is another team's to revert."""
    USELESS = auto()
    """It was reverted during this failure, and that changed nothing."""
    TOO_LATE = auto()
    """Its revert did not help, but it may have left lasting damage, such as a migration."""
    KEEPS_SUSPECT = auto()
    """The restored pods would load a suspected Secret or setting that no plan can revert."""


@dataclass(frozen=True, slots=True)
class ChangeFacts:
    """One change, compared with one step in a service."""

    timing: Timing
    link: Link
    reach: Reach = Reach.FITS
    alternative: Alternative = Alternative.NONE
    harm: Harm = Harm.REQUESTS
    content: Content = Content.EDIT
    revert: Revert = Revert.DIRECT
