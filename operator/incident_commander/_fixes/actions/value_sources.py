"""Reads the values that a plan withholds, with the caller's own permissions."""

from collections.abc import Sequence
from contextlib import suppress
from typing import Any

from incident_commander._core.consensus.canonical import canonical_text
from incident_commander._core.ports import ChangeHistory, Cluster, Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.revisions import list_revisions
from incident_commander._fixes.actions import withheld
from incident_commander._fixes.actions.fields import decode
from incident_commander._fixes.actions.withholding import has_withheld_values
from incident_commander._fixes.actions.write import Address, get_address
from incident_commander.api import kinds
from incident_commander.api.plan import ActionName, FieldValue, Operation, Plan, Step, Verb
from incident_commander.errors import ClusterError, NotFound, Refusal

_REVISION_KINDS = {
    kinds.DEPLOYMENT: kinds.REPLICA_SET,
    kinds.STATEFUL_SET: kinds.CONTROLLER_REVISION,
    kinds.DAEMON_SET: kinds.CONTROLLER_REVISION,
}


async def restore_values(cluster: Cluster, at: Address, body: Any, history: ChangeHistory | None = None) -> Any:
    """Resolve the references in a request body for the object at ``at``.

    Raises ``Refusal`` (``ValueUnavailable``) or ``ClusterError``.
    """
    if not withheld.has_references(body):
        return body
    sources = await (_read_cron_jobs(cluster, at, body) if at.kind == kinds.JOB else _read_with_revisions(cluster, at))
    if history is not None:
        with suppress(Refusal):
            return withheld.resolve(body, sources)
        # A deleted or re-created object has lost its revisions.
        sources += [v.restorable_content or {} for v in await history.versions(at.kind, at.namespace, at.name)]
    return withheld.resolve(body, sources)


async def restore_step(cluster: Cluster, step: Step) -> Step:
    """Return the step with literal operations and pre-image. Raises as ``restore_values`` does."""
    if not has_withheld_values(step):
        return step
    parts: dict[str, Sequence[Operation | FieldValue]] = {"operations": step.operations, "pre_image": step.pre_image}
    values = {entry.value: decode(entry.value) for part in parts.values() for entry in part if entry.value}
    restored = await restore_values(cluster, get_address(step.target), values)
    texts = {text: canonical_text(value) for text, value in restored.items()}
    return step.model_copy(
        update={
            name: [entry.model_copy(update={"value": texts.get(entry.value)}) for entry in part]
            for name, part in parts.items()
        }
    )


async def read_diff_sources(cluster: Cluster, plan: Plan | None) -> dict[str, object]:
    """Return each target that the user may get, with its revisions, so that the diff can show its masked values."""
    sources: dict[str, object] = {}
    for step in (s for s in plan.steps if plan.is_proposed_fix or _edits_configuration(s)) if plan else ():
        with suppress(ClusterError, Refusal):
            at = get_address(step.target)
            sources[str(step.target)] = await cluster.get(at.kind, at.namespace, at.name)
            if at.kind in _REVISION_KINDS and has_withheld_values(step):
                sources[str(step.target)] = await _read_with_revisions(cluster, at)
    return sources


def _edits_configuration(step: Step) -> bool:
    is_edit = step.verb is Verb.PATCH or step.action is ActionName.GITOPS_PROPOSAL
    return is_edit and (step.target.kind == kinds.CONFIG_MAP.kind or has_withheld_values(step))


async def _read_cron_jobs(cluster: Cluster, at: Address, job: Object) -> list[Object]:
    cron_jobs = []
    for owner in fields.items(job, "metadata", "ownerReferences"):
        if fields.text(owner, "kind") == kinds.CRON_JOB.kind:
            with suppress(NotFound):
                cron_jobs.append(await cluster.get(kinds.CRON_JOB, at.namespace, fields.text(owner, "name")))
    return cron_jobs


async def _read_with_revisions(cluster: Cluster, at: Address) -> list[Object]:
    try:
        target = at.kind.body(**await cluster.get(at.kind, at.namespace, at.name))
    except NotFound:
        return []
    kind = _REVISION_KINDS.get(at.kind)
    if kind is None:
        return [target]
    labels = fields.strings(target, "spec", "selector", "matchLabels")
    selector = ",".join(f"{key}={value}" for key, value in labels.items())
    listed = await cluster.list(kind, at.namespace, labels=selector or None)
    return [target, *(revision.template for revision in list_revisions(target, {kind.resource: listed}))]
