"""A target and its related objects, as ``collect.situation`` reads them for an action. Pure."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from functools import cached_property

from incident_commander._core.ports import Object, Version
from incident_commander._core.ports.job_runs import JobHistory, JobRun
from incident_commander._core.ports.revision_records import RevisionRecords
from incident_commander._facts.kube.revisions import Revision
from incident_commander._facts.workloads.dependants import Dependant
from incident_commander._facts.workloads.revisions import RevisionHistory


@dataclass(frozen=True)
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
    other_backends: Sequence[Object] = ()
    """The other Deployments with ready pods that all Services of a Deployment select. Read with its callers."""
    stateful_services: Collection[str] = ()
    """The names of the namespace's Services whose pods have a volume claim. Read with the target's callers."""
    config_maps: Sequence[Object] = ()
    """Metadata of the ConfigMaps that the target's pods read."""
    secret_edits: Mapping[str, datetime] = field(default_factory=dict)
    """When each Secret that the target's pods read last changed, if the change journal records it."""
    config_versions: Mapping[str, Sequence[Version]] = field(default_factory=dict)
    """The change journal's versions of each of ``config_maps``, by name."""
    switched_config: Mapping[str, Mapping[str, str]] = field(default_factory=dict, repr=False)
    """Data of the ConfigMaps that only some of the target's revisions read, by name."""
    namespace: Object | None = field(default=None, repr=False)
    """The target's Namespace, which may have a default for the rollback declaration."""
    config_keys: Mapping[str, Collection[str]] = field(default_factory=dict)
    """The keys of each readable ConfigMap of any revision, by name."""
    cordoned_nodes: Sequence[str] = ()
    """The names of the cordoned nodes. Read only for a workload that rolls out without surge pods."""
    missing_objects: Collection[str] = ()
    """The ConfigMaps, Secrets and claims of any revision that are known to be deleted, as ``Kind/name``."""
    revision_records: RevisionRecords = field(default_factory=dict)
    """The change journals' records of the target's revisions."""
    is_deleted: bool = False
    """Whether the target no longer exists. ``target`` is then its last recorded manifest, with its last UID."""
    remote_callers: Sequence[Dependant] = field(default=(), repr=False)
    """Callers in other namespaces, which agents read for an automatic revert. No message may name them."""
    scale_target: Situation | None = field(default=None, repr=False)
    """The workload that the target scales, if the target is an HPA."""
    job_history: JobHistory = field(default=JobHistory(), repr=False)
    """The Jobs that the change journals recorded in a workload's namespace."""
    job_runs: Sequence[JobRun] = field(default=(), repr=False)
    """The Jobs whose pods are still in a workload's namespace. Read with its callers."""
    producers: Sequence[Dependant] = field(default=(), repr=False)
    """The workloads that may produce for a queue that the target consumes. Read with its callers."""

    @cached_property
    def revision_history(self) -> RevisionHistory:
        """The target's revisions, with what is known about each."""
        return RevisionHistory(self.target, self.related, self.revision_records)

    @cached_property
    def restored_revisions(self) -> dict[str, Revision | None]:
        """The cached results of ``find_restored_revision``, by serialised step. A new read starts without any."""
        return {}
