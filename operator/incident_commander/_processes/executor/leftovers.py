"""Removal of the failing pods that an undone rollout created.

Restoring the template is not enough. A Deployment keeps them while the restored pods are unready too, and a StatefulSet
waits for them to become ready. No agent votes on this, so any doubt leaves the pods in place.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime

import structlog

from incident_commander._core.ports import Clock, Cluster, Object
from incident_commander._core.ports.freshness import require_fresh_reads
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.revisions import is_in_newest_revision, list_revisions, pods_of_revision
from incident_commander._facts.kube.rollouts import is_generation_observed
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander._facts.workloads.pod_history import find_working_container
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.rollouts import require_rolling
from incident_commander._fixes.actions.send import send
from incident_commander._fixes.actions.write import Write, get_address
from incident_commander._fixes.guards.gather import read_target_context
from incident_commander._fixes.planning.replacement.order import list_active_pods
from incident_commander._fixes.planning.stuck_pods import MAX_REPLACED_PODS, is_failing
from incident_commander._fixes.verification.delivery import list_stale_readers
from incident_commander._processes.executor import journal, record
from incident_commander._processes.executor.check import GuardDeferred
from incident_commander._processes.executor.clearance import Clearance
from incident_commander._processes.executor.cluster import cache_reads
from incident_commander.api import kinds
from incident_commander.api.incident import Attempt, CheckResult, Incident, StepOutcome, StepRecord
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.api.plan import Verb
from incident_commander.api.reasons import Reason
from incident_commander.errors import ClusterError, Conflict, NotFound, Refusal

_log = structlog.get_logger(__name__)

_MAX_TRIES = 10


@dataclass(slots=True)
class LeftoverRemoval:
    """The cleanup after one undo. ``incident`` is the latest stored version, and ``attempt`` the record to store."""

    cluster: Cluster
    clock: Clock
    clearance: Clearance
    incident: Incident
    attempt: Attempt

    async def run(self) -> None:
        """Remove the failing pods of each undone rollout, or note in its step why they remain."""
        for index, step in enumerate(self.attempt.steps):
            rolled_out = any(operation.path.startswith("/spec/template") for operation in step.operations)
            is_affected = rolled_out and step.target.kind in ("Deployment", "StatefulSet")
            if is_affected and step.reason == Reason.UNDONE and (problem := await self._remove(index)):
                self._add_note(index, f"check for failing pods of the undone revision ({problem})")
            if self.attempt.fix_proposal and step.target.kind == "ConfigMap" and step.reason == Reason.UNDONE:
                await self._remove_stale_readers(index)

    async def _remove_stale_readers(self, index: int) -> None:
        """Delete the unready pods that started with a failed fix's data. The coordinator reports the Ready ones."""
        step, verification = self.attempt.steps[index], self.incident.status.verification
        if verification is None or (verification.attempt_id, verification.result) != (
            self.attempt.id,
            CheckResult.FAIL,
        ):
            return
        try:
            with require_fresh_reads():
                unready = [p for p in await self.cluster.list(kinds.POD, step.target.namespace) if not pods.is_ready(p)]
                for pod in list_stale_readers(self.attempt, step, unready)[:MAX_REPLACED_PODS]:
                    ref, version = (
                        build_target_ref(kinds.POD.body(**pod)),
                        fields.text(pod, "metadata", "resourceVersion"),
                    )
                    await self.clearance.clear_leftover(cache_reads(self.cluster), self.incident, ref)
                    write = Write(Verb.DELETE, get_address(ref), uid=ref.uid, resource_version=version)
                    await send(self.cluster, write, dry_run=True, field_manager=FIELD_MANAGER_EXECUTOR)
                    await self._write(index, [write])
        except (Refusal, GuardDeferred, ClusterError) as error:
            self._add_note(index, f"pods that started with the undone data were not replaced ({error})")

    async def _remove(self, index: int) -> str:
        """Remove one step's leftover pods, and return the obstacle or an empty string."""
        problem = ""
        for _ in range(_MAX_TRIES):
            try:
                with require_fresh_reads():
                    writes = await self._prepare_writes(self.attempt.steps[index])
                if writes:
                    await self._write(index, writes)
            except (Conflict, NotFound) as error:
                problem = str(error)
            except (Refusal, GuardDeferred, ClusterError) as error:
                return str(error)
            else:
                return ""
            await self.clock.sleep(record.CONTROLLER_POLL_SECONDS)
        return problem

    async def _prepare_writes(self, step: StepRecord) -> list[Write]:
        """Return the removals once the guards allow the deletion of every pod and the dry runs pass."""
        snapshot = cache_reads(self.cluster)
        situation = (await read_target_context(snapshot, self.incident, step.target)).situation
        if not is_generation_observed(situation.target):
            raise Conflict("the controller has not observed the undo")
        leftovers = _list_leftovers(situation, self.attempt, self.clock.now())
        for pod in leftovers:
            await self.clearance.clear_leftover(snapshot, self.incident, build_target_ref(pod))
        writes = list(_build_removals(situation, leftovers))[:MAX_REPLACED_PODS]
        for write in writes:
            await send(self.cluster, write, dry_run=True, field_manager=FIELD_MANAGER_EXECUTOR)
        return writes

    async def _write(self, index: int, writes: Sequence[Write]) -> None:
        """Store the intent, then send the writes."""
        names = ", ".join(f"{write.at.kind.kind}/{write.at.name}" for write in writes)
        self._add_note(index, f"removing failing pods: {names}")
        intent = self.attempt.model_copy(update={"outcome": StepOutcome.UNDOING})
        execution = record.with_attempt(self.incident.status.execution, intent)
        checked, self.incident = self.incident, await journal.store_outcome(self.cluster, self.incident, execution)
        if self.incident.status.phase is not checked.status.phase or self.incident.spec.claim is not None:
            raise Refusal(Reason.CHANGED_SINCE, "the Incident was claimed or has ended")
        for write in writes:
            await send(self.cluster, write, dry_run=False, field_manager=FIELD_MANAGER_EXECUTOR)
            _log.info("Removed failing pods", incident=self.incident.key, step="undo", target=str(write.at))

    def _add_note(self, index: int, note: str) -> None:
        if note not in (message := self.attempt.steps[index].message):
            self.attempt = record.with_step(self.attempt, index, message=f"{message}; {note}"[:1024])


def _list_leftovers(situation: Situation, attempt: Attempt, now: datetime) -> list[Object]:
    """Return the failing pods that the attempt created. Raises ``Refusal`` if they must stay."""
    workload, since = situation.target, attempt.started_at.replace(microsecond=0)
    history = list_revisions(workload, situation.related)
    new = (pod for pod in list_active_pods(situation) if (at := fields.created(pod)) is not None and at >= since)
    leftovers = [pod for pod in new if is_failing(pod) and is_in_newest_revision(pod, workload, history) is False]
    if not leftovers:
        return []
    require_rolling(workload)
    # An undo alone returns to a revision that existed before the fix.
    if not history or (fields.created(history[0].source) or since) >= since:
        raise Refusal(Reason.CHANGED_SINCE, f"another client has changed {reference(workload)} since the fix")
    if working := next((pod for pod in leftovers if find_working_container(pod, now)), None):
        raise Refusal("RestartUnwanted", f"{reference(working)} is still running and may be starting or recovering")
    return leftovers


def _build_removals(situation: Situation, leftovers: Sequence[Object]) -> Iterator[Write]:
    """Yield writes that delete a StatefulSet's leftover pods, or empty the ReplicaSets that have no other pods."""
    if fields.text(situation.target, "kind") == "StatefulSet":
        for pod in leftovers:
            ref, version = build_target_ref(pod), fields.text(pod, "metadata", "resourceVersion")
            yield Write(Verb.DELETE, get_address(ref), uid=ref.uid, resource_version=version)
        return
    live = list_active_pods(situation)
    for revision in list_revisions(situation.target, situation.related)[1:]:
        members, replica_set = pods_of_revision(revision, live), kinds.REPLICA_SET.body(**revision.source)
        if fields.integer(replica_set, "spec", "replicas") and members and all(pod in leftovers for pod in members):
            version = fields.text(replica_set, "metadata", "resourceVersion")
            patch = [
                {"op": "test", "path": "/metadata/resourceVersion", "value": version},
                {"op": "replace", "path": "/spec/replicas", "value": 0},
            ]
            yield Write(Verb.PATCH, get_address(build_target_ref(replica_set)), patch)
