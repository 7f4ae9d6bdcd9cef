"""The only facts that the table of proofs may read. Each defaults to a value that proves nothing."""

from dataclasses import dataclass
from enum import Flag, auto


class Declaration(Flag):
    """The annotation `incidentcommander.io/rollback` of the deployments that the write rolls back. A workload's
    value replaces its Namespace's, and the strictest of several deployments counts.
    """

    SAFE = auto()
    """The previous version works with whatever this one leaves behind."""
    NONE = auto()
    """Nothing is declared, or the write takes nothing back."""
    ASK = auto()
    """No rollback is automatic. Any value other than `safe` and `never` counts as this one."""
    NEVER = auto()
    """No plan goes back across the deployment."""


class Crossing(Flag):
    """The deployments that the write takes back. Any edit of an object counts as one, except a restart."""

    NOTHING = auto()
    """None."""
    RECENT = auto()
    """One, which is at most 30 minutes old."""
    OLD = auto()
    """One that is older, or whose time is unknown."""
    SEVERAL = auto()
    """More than one, or an earlier one while a later one stays."""


class Effect(Flag):
    """The difference that the write makes, by Kubernetes' own fields. Labels and annotations follow the rest."""

    ADDS_CAPACITY = auto()
    """It only raises replicas, autoscaler bounds or the size of a volume, or the CPU or memory of pods that have no
    volume claim or folder of their node."""
    REPLACES_POD = auto()
    """It replaces one failing pod without those."""
    RESTARTS = auto()
    """It restarts a Deployment or Rollout without those, and no release or edit came before the failure."""
    RESTORES_POD_FIELDS = auto()
    """It restores only resources or probes."""
    RESTORES_SETTINGS = auto()
    """It restores a ConfigMap or other fields of a pod template, with the same images and executables."""
    RESTORES_RELEASE = auto()
    """It restores an image or an executable."""
    OTHER = auto()
    """Anything else."""


class NewPods(Flag):
    """The state of all pods that have the change."""

    NOT_STARTED = auto()
    """No changed container has started, for lack of a node, its image or something that it refers to."""
    REFUSING = auto()
    """Each exits before it is ready, and the error names a changed setting."""
    NEVER_READY = auto()
    """None was ever ready. They crash, have a wrong probe or have passed their deadline."""
    OTHER = auto()
    """One may have served, or may still be starting."""


class OtherPods(Flag):
    """The state of the pods that the write leaves or returns to."""

    SERVING = auto()
    """For a revert, they provide every replica, so no pod starts, and their requests succeed. Each voter reads the
    last minute of up to three request counters and one probe job, for the workload and for each caller. If there are
    none, readiness decides. For one pod, all its peers of the same revision are ready."""
    SOME = auto()
    """For a revert, at least one is ready, and the requests succeed likewise."""
    OTHER = auto()
    """Anything else."""


class Symptom(Flag):
    """The kind of failure that was measured."""

    FIELD_BLAMED = auto()
    """The scheduler or the kubelet blames a changed field: a request that fits no node, a limit that kills or
    throttles, or a probe that fails."""
    EXHAUSTION = auto()
    """An OOM kill, saturated CPU, a full volume or an autoscaler at its maximum."""
    LEAK = auto()
    """The process's memory, connections, files or threads grow until they run out."""
    OTHER = auto()
    """Anything else."""


class Dependencies(Flag):
    """The health of everything that the workload is known to call."""

    HEALTHY = auto()
    """All of it, if anything, runs in the cluster, and every pod is ready."""
    UNKNOWN = auto()
    """Something is unhealthy or cannot be seen, or a Secret may hold an address and no ServiceProfile lists them."""


class DataChange(Flag):
    """Whether anything other than the application's own containers may have changed data for the deployment."""

    NONE = auto()
    """Jobs were being watched, and no Job, hook or changed init container ran with it. No log mentions a migration."""
    POSSIBLE = auto()
    """Anything else."""


class Listing(Flag):
    """Whether the team has chosen this fix itself."""

    LISTED = auto()
    """It is the team's own Runbook, a proposed fix or a preventive restart. Each asks unless the policy lists it."""
    NONE = auto()
    """The operator derived it from a diagnosis."""


@dataclass(frozen=True, slots=True)
class WayBackFacts:
    """The inputs of the table of proofs, for one write."""

    declaration: Declaration = Declaration.NONE
    crossing: Crossing = Crossing.SEVERAL
    effect: Effect = Effect.OTHER
    new_pods: NewPods = NewPods.OTHER
    other_pods: OtherPods = OtherPods.OTHER
    symptom: Symptom = Symptom.OTHER
    dependencies: Dependencies = Dependencies.UNKNOWN
    data_change: DataChange = DataChange.POSSIBLE
    listing: Listing = Listing.NONE
