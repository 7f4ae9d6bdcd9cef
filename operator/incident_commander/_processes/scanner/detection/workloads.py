"""A namespace's workloads with their pods and revisions. Pure."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import Objects, Ownership, selects_template
from incident_commander._facts.kube.revisions import Revision, is_in_newest_revision, list_revisions, pods_of_revision
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._facts.workloads.pod_history import has_crashed_recently
from incident_commander._processes.scanner.detection.store import WORKLOAD_KINDS
from incident_commander.api import kinds


@dataclass(frozen=True, eq=False)
class Workload:
    """A workload and the objects that it owns, at the time ``now``."""

    object: Object
    owned: Objects
    now: datetime
    namespace_pods: Sequence[Object]
    """All pods of the namespace, whatever owns them."""
    namespace_services: Sequence[Object] = ()

    @cached_property
    def pods(self) -> Sequence[Object]:
        """The pods that are neither finished nor being deleted."""
        return [pod for pod in self.owned[kinds.POD.resource] if not pods.is_terminating(pod)]

    @cached_property
    def serving(self) -> Sequence[Object]:
        """The pods that are ready, other than briefly between crashes."""
        return [pod for pod in self.pods if pods.is_ready(pod) and not has_crashed_recently(pod, self.now)]

    @cached_property
    def revisions(self) -> Sequence[Revision]:
        """The revisions, newest first."""
        return list_revisions(self.object, self.owned)

    @cached_property
    def new_pods(self) -> Sequence[Object]:
        """The pods of the newest revision."""
        return [pod for pod in self.pods if is_in_newest_revision(pod, self.object, self.revisions)]

    @property
    def released_at(self) -> datetime | None:
        """When the newest revision replaced an earlier one; None for a first installation."""
        return self.revisions[0].since if self.revisions and self.revisions[0].number > 1 else None

    @property
    def completed_at(self) -> datetime | None:
        """When the Progressing condition reported a complete rollout.

        Under ``Recreate``, the controller can keep the previous revision's condition, so this may precede the release.
        """
        progress = fields.condition(self.object, "Progressing")
        is_complete = progress.get("reason") == "NewReplicaSetAvailable"
        return fields.moment(progress, "lastUpdateTime") if is_complete else None

    @property
    def is_rolled_out(self) -> bool:
        """Whether the Progressing condition reports that the newest revision's rollout is complete."""
        return self.completed_at is not None and self.completed_at >= (self.released_at or self.completed_at)

    @cached_property
    def stopped_at(self) -> datetime | None:
        """When a Service's backend was scaled to zero, at the latest; None for any other workload."""
        if desired_pods(self.object) or not any(map(self.is_behind, self.namespace_services)):
            return None
        writes = (fields.moment(entry, "time") for entry in fields.items(self.object, "metadata", "managedFields"))
        return max(filter(None, writes), default=self.now)

    @property
    def stops_all_pods(self) -> bool:
        """Whether a rolling update may stop every pod before a new one is ready."""
        desired = desired_pods(self.object)
        if self.object["kind"] == kinds.STATEFUL_SET.kind:
            return desired == 1
        limit = str(fields.mapping(self.object, "spec", "strategy", "rollingUpdate").get("maxUnavailable", ""))
        return limit == "100%" or (limit.isdigit() and int(limit) >= desired > 0)

    @property
    def is_removing_pods(self) -> bool:
        """Whether a pod is being deleted and is not stuck."""
        terminating = filter(pods.is_terminating, self.owned[kinds.POD.resource])
        return any(not pods.is_stuck_terminating(pod, self.now) for pod in terminating)

    @property
    def is_refused(self) -> bool:
        """Whether the API server refuses to create its pods."""
        return fields.condition(self.object, "ReplicaFailure").get("status") == "True"

    @property
    def is_healthy(self) -> bool:
        """Whether every desired pod exists and serves."""
        return not self.is_refused and desired_pods(self.object) <= len(self.serving) == len(self.pods)

    def is_behind(self, service: Object) -> bool:
        """Return True if the Service selects the pod template."""
        return selects_template(service, self.object)

    def find_revision(self, members: Sequence[Object]) -> str:
        """Return the name of the newest revision that one of the pods belongs to, or the empty string."""
        return next((revision.name for revision in self.revisions if pods_of_revision(revision, members)), "")


def list_workloads(objects: Objects, now: datetime) -> list[Workload]:
    """Group a namespace's objects by workload, in linear time. Workloads that are being deleted are left out."""
    ownership, revision_kinds = Ownership(objects), (kinds.REPLICA_SET, kinds.CONTROLLER_REVISION)
    workloads, namespace_pods = [], objects.get(kinds.POD.resource, ())
    services = objects.get(kinds.SERVICE.resource, ())
    for obj in (obj for kind in WORKLOAD_KINDS for obj in objects.get(kind.resource, ())):
        owned = {kind.resource: ownership.list_children(obj, kind) for kind in revision_kinds}
        members = [pod for pod in ownership.pods_of(obj) if not pods.is_finished(pod)]
        if not pods.is_terminating(obj):
            workloads.append(Workload(obj, owned | {kinds.POD.resource: members}, now, namespace_pods, services))
    return workloads
