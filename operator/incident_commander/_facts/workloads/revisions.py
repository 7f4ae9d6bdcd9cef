"""Whether each revision of a workload started, served, failed, migrated data or was rolled back. Pure.

Live pods take precedence over the journals' records. Without records, the answers are inferred from the objects.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime
from functools import cached_property, partial

from incident_commander._core.ports import Object
from incident_commander._core.ports.revision_records import Observed, RevisionRecords
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.owners import list_pods
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.kube.pods import Container
from incident_commander._facts.kube.revisions import (
    Revision,
    ends_with_restart,
    has_same_template,
    has_served_traffic,
    is_in_newest_revision,
    list_revisions,
    merge_restart_revisions,
    pods_of_revision,
)
from incident_commander._facts.kube.revisions_order import (
    TemplateId,
    find_user_template_edit,
    identify_content,
    identify_template,
    is_rollback,
)
from incident_commander._facts.workloads.config_state import readiness_changed_at
from incident_commander._facts.workloads.pod_history import (
    has_crashed_recently,
    has_lost_readiness,
    has_only_crashed,
    has_run,
    may_have_served,
)
from incident_commander.api import kinds
from incident_commander.api.onset import MIN_HEALTHY_RUN


@dataclass(frozen=True)
class RevisionHistory:
    """A workload's revisions. ``objects`` holds its pods and its ReplicaSets or ControllerRevisions.

    Methods that take a pod template also accept one whose revision object was pruned.
    """

    workload: Object
    objects: Objects
    records: RevisionRecords = field(default_factory=dict)
    owned_pods: Sequence[Object] | None = None
    """The workload's pods, if the caller has already selected them."""

    @cached_property
    def revisions(self) -> Sequence[Revision]:
        """The revisions, newest first."""
        return list_revisions(self.workload, self.objects)

    @cached_property
    def releases(self) -> Sequence[Revision]:
        """The revisions without plain restarts, newest first."""
        return merge_restart_revisions(self.revisions)

    @property
    def released_at(self) -> datetime | None:
        """When the current release was rolled out. It may be the first installation."""
        return self.releases[0].since if self.releases else None

    @cached_property
    def pods(self) -> Sequence[Object]:
        """The pods that are neither finished nor terminating."""
        return [pod for pod in self.all_pods if not pods.is_finished(pod) and not pods.is_terminating(pod)]

    @cached_property
    def release_pods(self) -> Sequence[Object]:
        """The pods that are not known to run an earlier release. A restart is not a release."""
        return self._exclude_earlier(self.pods)

    @cached_property
    def is_unused(self) -> bool:
        """Whether no pod has been ready since the template was last edited. A plain restart is not an edit."""
        return self.is_unused_at(None)

    def is_unused_at(self, now: datetime | None) -> bool:
        """Return ``is_unused``. Given the time, the answer does not alternate with the states of a crash loop.

        Without a probe, a pod is ready for the moment before each OOM kill at startup. That readiness is ignored.
        """
        if len(self.revisions) < 2 or ends_with_restart(self.revisions) or kinds.POD.resource not in self.objects:
            return False
        newest = self.revisions[0]
        if Observed.SERVED in self._get_record(newest.template):
            return False
        once_ready = list(filter(may_have_served, pods_of_revision(newest, self.all_pods)))
        if not once_ready:
            # A completed rollout had ready pods, even if all of them have since been replaced.
            return (
                fields.condition(self.workload, "Progressing").get("reason") != "NewReplicaSetAvailable"
                and fields.text(self.workload, "status", "currentRevision") != newest.name
            )
        # A later pod may have replaced one that served.
        has_first_pod = newest.since is not None and any(
            abs(created - newest.since) < MIN_HEALTHY_RUN for created in filter(None, map(fields.created, once_ready))
        )
        return has_first_pod and all(
            any(has_only_crashed(pod, c, now) for c in pods.containers(pod)) for pod in once_ready
        )

    @cached_property
    def is_restored(self) -> bool:
        """Whether the newest template is recorded to have served, and was first used before the one it replaced."""
        if not self.revisions or Observed.SERVED not in self._get_record(self.revisions[0].template):
            return False
        current = self._ids[self.revisions[0].name]
        replaced = next((other for other in self._ids.values() if other != current), current)
        return self.introduced.index(current) < self.introduced.index(replaced)

    def has_started(self, container: str | None = None) -> bool | None:
        """Return whether the newest release ran this container, or any. None if it has no pod to show that."""
        if self.revisions and Observed.SERVED in self._get_record(self.revisions[0].template):
            return True
        released = self._exclude_earlier(self.all_pods)
        selected = (c for pod in released for c in pods.containers(pod) if container in (None, c.name))
        return any(map(has_run, selected)) if released else None

    def may_have_run(self, container: str) -> bool:
        """Return whether the newest release ran this container. Without its pods, it did unless it is unused."""
        has_started = self.has_started(container)
        return not self.is_unused if has_started is None else has_started

    def is_stuck_starting(self, failing: Sequence[tuple[Object, Container]]) -> bool:
        """Return True if these containers have not been ready since they started, and neither is any new pod.

        They must all belong to the newest revision.
        """
        is_new = partial(is_in_newest_revision, workload=self.workload, known=self.revisions)
        are_starting = all(is_new(pod) and not has_lost_readiness(pod, container) for pod, container in failing)
        return are_starting and not any(is_new(pod) for pod in self.pods if pods.is_ready(pod))

    def has_served(self, revision: Revision, *, measured: bool | None = None) -> bool | None:
        """Return whether an earlier revision was healthy when it last ran, or None if that is unknown.

        ``measured`` is the result of readiness metrics, which also reveal intermittent failures.
        """
        inferred = has_served_traffic(revision, self.workload, self.revisions, self.all_pods)
        # A later revision may have failed with the same template and another ConfigMap or Secret.
        record = self.records.get(identify_content(revision.template)) or self._get_record(revision.template)
        if Observed.FAILED in record and not (inferred and pods_of_revision(revision, self.pods)):
            return False
        return next((known for known in (inferred, measured) if known is not None), Observed.SERVED in record or None)

    def has_failed(self, template: Object, now: datetime) -> bool:
        """Return True if the template's pods fail or were last seen failing, and none of them serves now."""
        members = [pod for revision in self._find(template) for pod in pods_of_revision(revision, self.pods)]
        ready = [pod for pod in members if pods.is_ready(pod) and not has_crashed_recently(pod, now)]
        if any(now - (readiness_changed_at(pod) or now) >= MIN_HEALTHY_RUN for pod in ready):
            return False
        return Observed.FAILED in self._get_record(template) or (
            not ready and any(map(pods.has_container_error, members))
        )

    def has_migrated(self, template: Object) -> bool:
        """Return True if the template was recorded to have migrated data."""
        return Observed.MIGRATED in self._get_record(template)

    def was_rolled_back(self, template: Object) -> bool:
        """Return True if a user or the operator replaced the template with something older, and it was not retried."""
        latest = next(iter(self._find(template)), None)
        if latest is not None and latest is self.revisions[0]:
            return False
        if Observed.ROLLED_BACK in self._get_record(template):
            return True
        return latest is not None and any(
            is_rollback(self._ids[latest.name], self._ids[later.name], self.introduced)
            for later in self.revisions
            if later.number > latest.number
        )

    def is_rollback_from(self, template: Object) -> bool:
        """Return True if the workload's template is older than this one, even before its controller has reacted."""
        old, new = map(identify_template, (template, fields.mapping(self.workload, "spec", "template")))
        return old in self.introduced and is_rollback(old, new, [*self.introduced, new])

    def was_withdrawn(self, template: Object) -> bool:
        """Return True if the template was rolled back by a user or a deployment tool, not by the operator."""
        if not self.was_rolled_back(template):
            return False
        if Observed.ROLLED_BACK in (record := self._get_record(template)):
            return Observed.WITHDRAWN in record
        edited_at, released_at = find_user_template_edit(self.workload), self._find(template)[0].since
        return edited_at is not None and released_at is not None and edited_at > released_at

    @cached_property
    def all_pods(self) -> Sequence[Object]:
        """The pods of all revisions, including finished and terminating ones."""
        return list_pods(self.workload, self.objects) if self.owned_pods is None else self.owned_pods

    @cached_property
    def _ids(self) -> dict[str, TemplateId]:
        return {revision.name: identify_template(revision.template) for revision in self.revisions}

    @cached_property
    def introduced(self) -> list[TemplateId]:
        """The templates in the order of their first use."""
        by_age = sorted(
            self.revisions, key=lambda r: (fields.text(r.source, "metadata", "creationTimestamp"), r.number)
        )
        return [self._ids[revision.name] for revision in by_age]

    def _exclude_earlier(self, members: Sequence[Object]) -> list[Object]:
        earlier = (revision for revision in self.revisions[1:] if not has_same_template(self.revisions[0], revision))
        old = {fields.name(pod) for revision in earlier for pod in pods_of_revision(revision, members)}
        return [pod for pod in members if fields.name(pod) not in old]

    def _find(self, template: Object) -> list[Revision]:
        wanted = identify_template(template)
        return [revision for revision in self.revisions if self._ids[revision.name] == wanted]

    def _get_record(self, template: Object) -> Observed:
        if not self.records:
            return Observed.NOTHING
        return self.records.get(identify_template(template).digest, Observed.NOTHING)


def date_last_update(known: Sequence[Revision]) -> datetime | None:
    """Return when the newest of these revisions or releases replaced another; None for a first installation."""
    return known[0].since if len(known) > 1 else None
