"""Removal of the failing pods that an undone rollout created.

Restoring the template is not enough. A Deployment keeps them while the restored pods are unready too, and a StatefulSet
waits for them to become ready.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime

from incident_commander.actions.rollouts import require_rolling
from incident_commander.actions.send import send
from incident_commander.actions.write import Write, get_address
from incident_commander.api import kinds
from incident_commander.api.incident import Incident, StepRecord
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.api.plan import ActionName, Verb
from incident_commander.errors import ClusterError, Conflict, NotFound, Refusal
from incident_commander.evidence import fields, pods
from incident_commander.evidence.evidence import build_target_ref
from incident_commander.evidence.revisions import is_in_newest_revision, list_revisions, pods_of_revision
from incident_commander.executor.record import CONTROLLER_POLL_SECONDS
from incident_commander.guards.gather import TargetContext, read_target_context
from incident_commander.planning.stuck_pods import is_failing, is_generation_observed
from incident_commander.ports import Clock, Cluster

_MAX_TRIES = 10


async def remove_leftover_pods(
    cluster: Cluster, clock: Clock, incident: Incident, step: StepRecord, since: datetime
) -> str:
    """Remove the failing pods created by an undone step's rollout, and return a note for the step's message."""
    rolled_out = any(operation.path.startswith("/spec/template") for operation in step.operations)
    if not rolled_out or step.target.kind not in ("Deployment", "StatefulSet"):
        return ""
    note, problem = "", "the controller has not observed the undo"
    for _ in range(_MAX_TRIES):
        try:
            context = await read_target_context(cluster, incident, step.target)
            if is_generation_observed(context.situation.target):
                for write in _plan_removals(context, since):
                    await send(cluster, write, dry_run=False, field_manager=FIELD_MANAGER_EXECUTOR)
                    note += f"; {'deleted' if write.verb is Verb.DELETE else 'scaled down'} failing {write.at}"
                return note
        except (Conflict, NotFound) as error:
            problem = str(error)
        except (Refusal, ClusterError) as error:
            problem = str(error)
            break
        await clock.sleep(CONTROLLER_POLL_SECONDS)
    return f"{note}; check for failing pods of the undone revision ({problem})"


def _plan_removals(context: TargetContext, since: datetime) -> Iterator[Write]:
    """Yield the writes that remove failing pods of a superseded revision, if they were created after ``since``."""
    workload, related = context.situation.target, context.situation.related
    history = list_revisions(workload, related)
    live = [pod for pod in related[kinds.POD.resource] if not pods.is_terminating(pod) and not pods.is_finished(pod)]
    new = (pod for pod in live if (at := fields.created(pod)) is not None and at >= since.replace(microsecond=0))
    leftovers = [pod for pod in new if is_failing(pod) and is_in_newest_revision(pod, workload, history) is False]
    if not leftovers:
        return
    require_rolling(workload)
    if fields.text(workload, "kind") == "StatefulSet":
        if context.policy is None or ActionName.DELETE_POD not in context.policy.spec.actions:
            raise Refusal("ActionNotAllowed", "the policy does not allow DeletePod")
        for pod in leftovers:
            ref, version = build_target_ref(pod), fields.text(pod, "metadata", "resourceVersion")
            yield Write(Verb.DELETE, get_address(ref), uid=ref.uid, resource_version=version)
        return
    for revision in history[1:]:
        members, replica_set = pods_of_revision(revision, live), kinds.REPLICA_SET.body(**revision.source)
        if fields.integer(replica_set, "spec", "replicas") and members and all(pod in leftovers for pod in members):
            version = fields.text(replica_set, "metadata", "resourceVersion")
            patch = [
                {"op": "test", "path": "/metadata/resourceVersion", "value": version},
                {"op": "replace", "path": "/spec/replicas", "value": 0},
            ]
            yield Write(Verb.PATCH, get_address(build_target_ref(replica_set)), patch)
