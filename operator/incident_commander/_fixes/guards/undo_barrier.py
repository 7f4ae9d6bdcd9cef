"""Find the deployment marked ``never`` that an undo would go back across. No request overrides it."""

from contextlib import suppress

from incident_commander._core.ports import ChangeHistory, Cluster, Object
from incident_commander._facts.collect.situation import read_situation
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import SAME_APPLY
from incident_commander._facts.kube.revisions_order import identify_template
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.barriers import (
    describe_barrier,
    has_barrier_since,
    is_return_forbidden,
    list_concerned_workloads,
)
from incident_commander._facts.workloads.revisions import RevisionHistory
from incident_commander._fixes.actions.patch.effects import only_resizes
from incident_commander._fixes.actions.send import is_in_effect
from incident_commander._fixes.planning.replacement.references import predict_workload
from incident_commander.api import kinds
from incident_commander.api.incident import Attempt, StepRecord
from incident_commander.api.plan import ActionName, Risk, Step, Undo, Verb
from incident_commander.errors import NotFound


async def explain_forbidden_undo(cluster: Cluster, attempt: Attempt, history: ChangeHistory | None = None) -> str:
    """Return why the attempt must not be undone, or an empty string. Raises ``ClusterError``.

    An undo crosses the releases since the fix, and the fix itself if that deployed a new image.
    """
    for record in attempt.steps:
        undo = _invert(record)
        if undo is None or not await is_in_effect(cluster, record):
            continue
        since = (record.finished_at or attempt.started_at) + SAME_APPLY
        with suppress(NotFound):
            namespace = await cluster.get(kinds.NAMESPACE, None, record.target.namespace or "")
            for revisions in await _read_histories(cluster, undo, history):
                if has_barrier_since(revisions, namespace, since) or _is_own_image_barred(undo, revisions, namespace):
                    return describe_barrier(revisions.workload)
    return ""


def _invert(record: StepRecord) -> Step | None:
    """Return the step's undo if that restores code or settings. Restarts, replicas and resources are neither."""
    if record.verb is not Verb.PATCH or record.action is ActionName.RESTART_ROLLOUT:
        return None
    fix = Step(
        name=record.name,
        action=record.action,
        target=record.target,
        verb=record.verb,
        operations=record.operations,
        pre_image=record.pre_image,
        undo=Undo(possible=False),
        risk=Risk.MEDIUM,
    )
    is_config = record.target.kind == kinds.CONFIG_MAP.kind
    is_relevant = is_config or (fix.changes_pod_template and not only_resizes(fix))
    return fix.model_copy(update={"operations": record.undo_operations}) if is_relevant else None


async def _read_histories(cluster: Cluster, undo: Step, history: ChangeHistory | None) -> list[RevisionHistory]:
    situation = await read_situation(cluster, undo.target, history, with_callers=False)
    if undo.changes_pod_template:
        return [situation.revision_history]
    readers = map(build_target_ref, list_concerned_workloads(situation.target, situation.related))
    histories = []
    for reader in readers:
        with suppress(NotFound):
            histories.append((await read_situation(cluster, reader, history, with_callers=False)).revision_history)
    return histories


def _is_own_image_barred(undo: Step, revisions: RevisionHistory, namespace: Object) -> bool:
    """Return True if the fix went forward to another image under ``never``. Undoing a rollback goes forward."""
    states = (revisions.workload, predict_workload([undo], revisions.workload))
    current, restored = (fields.mapping(state, "spec", "template") for state in states)
    is_other_image = identify_template(current).images != identify_template(restored).images
    goes_back = is_other_image and not revisions.is_rollback_from(restored)
    return goes_back and is_return_forbidden(revisions, namespace, restored)
