"""Whether each revision of a workload started, served, failed, migrated data or was rolled back. Pure.

Live pods take precedence over the journals' records, which take precedence over inference from other objects.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime
from functools import cached_property

from incident_commander.api.onset import MIN_HEALTHY_RUN
from incident_commander.evidence._workloads.revisions_order import (
    TemplateId,
    find_user_template_edit,
    identify_template,
    is_rollback,
)
from incident_commander.evidence.config_state import readiness_changed_at
from incident_commander.evidence.kube import fields, pods
from incident_commander.evidence.kube.owners import Objects, list_pods
from incident_commander.evidence.kube.pod_history import has_crashed_recently
from incident_commander.evidence.kube.revisions import Revision, has_served_traffic, list_revisions, pods_of_revision
from incident_commander.ports import Object
from incident_commander.ports._revision_records import Observed, RevisionRecords


@dataclass(frozen=True)
class RevisionHistory:
    """A workload's revisions. ``objects`` holds its pods and its ReplicaSets or ControllerRevisions.

    Methods that take a pod template also accept one whose revision object was pruned.
    """

    workload: Object
    objects: Objects
    records: RevisionRecords = field(default_factory=dict)

    @cached_property
    def revisions(self) -> Sequence[Revision]:
        """The revisions, newest first."""
        return list_revisions(self.workload, self.objects)

    @cached_property
    def pods(self) -> Sequence[Object]:
        """The pods that are neither finished nor terminating."""
        return [pod for pod in self._all_pods if not pods.is_finished(pod) and not pods.is_terminating(pod)]

    def has_served(self, revision: Revision) -> bool | None:
        """Return whether an earlier revision was healthy when it last ran, or None if that is unknown."""
        inferred = has_served_traffic(revision, self.workload, self.revisions, self._all_pods)
        if inferred is not None and pods_of_revision(revision, self.pods):
            return inferred
        record = self._get_record(revision.template)
        return False if Observed.FAILED in record else Observed.SERVED in record or inferred

    def has_failed(self, template: Object, now: datetime) -> bool:
        """Return True if the template's pods fail or were last seen failing, and none of them serves now."""
        members = [pod for revision in self._find(template) for pod in pods_of_revision(revision, self.pods)]
        ready = [pod for pod in members if pods.is_ready(pod) and not has_crashed_recently(pod, now)]
        if any(now - (readiness_changed_at(pod) or now) >= MIN_HEALTHY_RUN for pod in ready):
            return False
        return Observed.FAILED in self._get_record(template) or (not ready and any(map(_has_error, members)))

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
        by_age = sorted(
            self.revisions, key=lambda r: (fields.text(r.source, "metadata", "creationTimestamp"), r.number)
        )
        introduced = [self._ids[revision.name] for revision in by_age]
        return latest is not None and any(
            is_rollback(self._ids[latest.name], self._ids[later.name], introduced)
            for later in self.revisions
            if later.number > latest.number
        )

    def was_withdrawn(self, template: Object) -> bool:
        """Return True if the template was rolled back by a user or a deployment tool, not by the operator."""
        if not self.was_rolled_back(template):
            return False
        if Observed.ROLLED_BACK in (record := self._get_record(template)):
            return Observed.WITHDRAWN in record
        edited_at, released_at = find_user_template_edit(self.workload), self._find(template)[0].since
        return edited_at is not None and released_at is not None and edited_at > released_at

    @cached_property
    def _all_pods(self) -> Sequence[Object]:
        return list_pods(self.workload, self.objects)

    @cached_property
    def _ids(self) -> dict[str, TemplateId]:
        return {revision.name: identify_template(revision.template) for revision in self.revisions}

    def _find(self, template: Object) -> list[Revision]:
        wanted = identify_template(template)
        return [revision for revision in self.revisions if self._ids[revision.name] == wanted]

    def _get_record(self, template: Object) -> Observed:
        if not self.records:
            return Observed.NOTHING
        return self.records.get(identify_template(template).digest, Observed.NOTHING)


def _has_error(pod: Object) -> bool:
    """Return True if a container crashes or cannot start. A pod that is merely unready may still be starting."""
    return any(problem.restarts or problem.reason != "NotReady" for problem in pods.find_container_problems(pod))
