"""The action interface: a pure function from live objects to one fully specified step."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime

from incident_commander.api.plan import ActionName, Step
from incident_commander.evidence._workloads.revisions import RevisionHistory
from incident_commander.evidence.dependants import Dependant
from incident_commander.ports import Object, Version
from incident_commander.ports._revision_records import RevisionRecords


@dataclass(frozen=True, slots=True)
class Bounds:
    """The policy limits that apply to actions. Sizes are Kubernetes quantities."""

    max_replicas: int = 20
    max_memory: str = "4Gi"
    max_cpu: str = "4"
    min_healthy_percent: int = 51
    max_volume: str = ""
    """The maximum volume size. Empty forbids expansion, which is irreversible."""
    delete_empty_dir_data: bool = False
    """Whether pods whose emptyDir volumes would be lost may be evicted (as ``--delete-emptydir-data`` of kubectl)."""
    network_policies_enforced: bool = False
    """Whether the cluster's network plugin enforces NetworkPolicies. The API server stores them in any case."""


@dataclass(frozen=True, slots=True)
class Situation:
    """The live objects available to an action.

    ``related`` holds the target's ReplicaSets or ControllerRevisions, Pods, HPAs and owner, keyed by ``Kind.resource``.
    ``resize_offered`` is True if the API server serves ``pods/resize`` (KEP-1287).
    """

    target: Object
    related: Mapping[str, Sequence[Object]] = field(default_factory=dict)
    resize_offered: bool = False
    versions: Sequence[Version] | None = None
    """The target's versions from ``ChangeHistory.versions``, or None if they were not read."""
    callers: Sequence[Dependant] = ()
    """Workloads that call the target through one of its Services."""
    config_maps: Sequence[Object] = ()
    """Metadata of the ConfigMaps that the target's pods read."""
    secret_edits: Mapping[str, datetime] = field(default_factory=dict)
    """When each Secret that the target's pods read last changed, if the change journal records it."""
    config_versions: Mapping[str, Sequence[Version]] = field(default_factory=dict)
    """The change journal's versions of each of ``config_maps``, by name."""
    switched_config: Mapping[str, Mapping[str, str]] = field(default_factory=dict, repr=False)
    """Data of the ConfigMaps that only some of the target's revisions read, by name."""
    config_keys: Mapping[str, Collection[str]] = field(default_factory=dict)
    """The keys of each readable ConfigMap of any revision, by name."""
    cordoned_nodes: Sequence[str] = ()
    """The names of the cordoned nodes. Read only for a workload that rolls out without surge pods."""
    missing_objects: Collection[str] = ()
    """The ConfigMaps, Secrets and claims of any revision that are known to be deleted, as ``Kind/name``."""
    revision_records: RevisionRecords = field(default_factory=dict)
    """The change journals' records of the target's revisions."""

    @property
    def revision_history(self) -> RevisionHistory:
        """The target's revisions, with what is known about each."""
        return RevisionHistory(self.target, self.related, self.revision_records)


@dataclass(frozen=True, slots=True)
class Parameters:
    """An action's parameter names.

    All of ``needed`` are required, and at least one of ``at_least_one`` if any are listed.
    """

    needed: tuple[str, ...] = ()
    at_least_one: tuple[str, ...] = ()
    optional: tuple[str, ...] = ()

    @property
    def known(self) -> tuple[str, ...]:
        """All accepted parameter names."""
        return (*self.needed, *self.at_least_one, *self.optional)


@dataclass(frozen=True, slots=True)
class StepRequest:
    """The input of an action. ``parameters`` come from the Runbook step."""

    action: Action
    situation: Situation
    parameters: Mapping[str, str]
    bounds: Bounds
    issued_at: datetime
    step_name: str


class Action(ABC):
    """One entry of the catalogue. Deterministic: executor and voters recompute the step and compare."""

    name: ActionName
    kinds: frozenset[str]
    """The supported target kinds."""
    on_any_kind: bool = False
    """Whether custom resources are also supported."""
    takes: Parameters = Parameters()

    def plan(
        self,
        situation: Situation,
        parameters: Mapping[str, str],
        *,
        bounds: Bounds,
        issued_at: datetime,
        step_name: str,
    ) -> Step:
        """Build the step, including its operations, pre-image, undo and risk.

        Raises ``Refusal`` if a parameter is invalid, a precondition fails, a limit would be exceeded, or there is
        nothing to change (reason ``NothingToChange``).
        """
        return self.step(StepRequest(self, situation, parameters, bounds, issued_at, step_name))

    @abstractmethod
    def step(self, request: StepRequest) -> Step:
        """Build the step for a request. Raises ``Refusal`` as described in ``plan``."""
