"""The plan step that restores recorded versions, within what the executor may write."""

from collections.abc import Sequence
from dataclasses import replace

from incident_commander._core.ports import Version
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.backends import list_backend_names
from incident_commander._facts.kube.content import get_content
from incident_commander._facts.kube.mounts import get_sources
from incident_commander._facts.kube.ownership import selects
from incident_commander._facts.kube.storage import has_claims
from incident_commander._facts.redaction.markers import has_marker, redact_content
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions import objects, rollouts
from incident_commander._fixes.actions.action import StepRequest
from incident_commander._fixes.actions.edits import MAX_EDIT_AGE
from incident_commander._fixes.actions.fields import pointer, read
from incident_commander._fixes.actions.restore.compute import (
    Obstacle,
    Restore,
    RestoreRefused,
    compute_restore,
    format_paths,
)
from incident_commander._fixes.actions.restore.diff import MAX_CHANGED_FIELDS, is_within
from incident_commander._fixes.actions.restore.span import VERSIONS, Span, get_span, recreates_target
from incident_commander._fixes.actions.restore.table import Method, Reverter, find_reverter, get_rules
from incident_commander._fixes.actions.restore.zero_replicas import require_may_start
from incident_commander._fixes.actions.steps import build_patch_step, build_step
from incident_commander._fixes.actions.withheld import iter_strings
from incident_commander.api import kinds
from incident_commander.api.meta import format_time
from incident_commander.api.names import ANNOTATION_RETRIED_AT
from incident_commander.api.plan import Risk, Step, Undo, Verb
from incident_commander.errors import Refusal

_TEMPLATE, _REPLICAS = pointer("spec", "template"), pointer("spec", "replicas")
_SUMMARIES = {
    Method.PATCH: "restore {name} to an earlier recorded state: {fields}",
    Method.CREATE: "create the deleted {name} again",
    Method.DELETE: "delete the newly created {name}",
    Method.SCALE_TO_ZERO: "scale the newly created {name} to zero",
    Method.SUSPEND: "suspend the newly created {name}",
}


def build_restore_step(request: StepRequest) -> Step:
    """Build the step that takes back the changes between the versions in the parameter ``versions``."""
    situation, span = request.situation, Span.parse(request.parameters[VERSIONS])
    target, name = situation.target, reference(situation.target)
    reverter = find_reverter(fields.text(target, "kind"), fields.namespace(target), span.change_type)
    if reverter in (Reverter.USER, Reverter.NOBODY):
        raise Refusal("KindNotSupported", f"only a user can revert this change to {name}; use kubectl incident revert")
    if request.issued_at - span.select(situation.versions or ())[1].at > MAX_EDIT_AGE:
        raise Refusal("ChangedLongAgo", f"{name} was changed more than a day ago; use kubectl incident revert")
    restore = _compute(span, situation)
    _require_replica_bounds(restore, name, request.bounds.max_replicas)
    if _REPLICAS in restore.values and read(target, _REPLICAS) == 0:
        require_may_start(situation)
    summary = _SUMMARIES[restore.method].format(name=name, fields=format_paths(list(restore.values)))
    summary = f"{summary} ({'; '.join(restore.hazards)})"[:1024] if restore.hazards else summary
    marker = objects.compute_step_marker(request)
    if restore.method is Method.CREATE:
        return objects.build_create_step(request, objects.add_marker(restore.result or {}, marker), summary)
    if restore.method is Method.DELETE:
        _require_recorded(restore, situation)
        undo = Undo(possible=True, operations=[objects.make(objects.add_marker(restore.undo_manifest, marker))])
        return build_step(
            request, Verb.DELETE, operations=[objects.remove()], undo=undo, risk=Risk.MEDIUM, summary=summary
        )
    if any(is_within(path, _TEMPLATE) for path in restore.values):
        rollouts.require_rolling(target)
    _require_no_changed_secret(restore, name)
    values, pins = _fit_in_step(restore)
    return build_patch_step(request, values=values, pins=pins, risk=Risk.MEDIUM, summary=summary)


def build_retry_step(request: StepRequest) -> Step:
    """Build the step that annotates a workload, so that its controller creates refused pods without further backoff.

    The Deployment controller copies the annotation to the newest ReplicaSet. No pod is replaced.
    """
    target = request.situation.target
    if fields.text(target, "kind") not in rollouts.KINDS:
        raise Refusal(
            "KindNotSupported", f"retry needs a Deployment, StatefulSet or DaemonSet, not {reference(target)}"
        )
    values = {pointer("metadata", "annotations", ANNOTATION_RETRIED_AT): format_time(request.issued_at)}
    summary = f"make {reference(target)} try again to create its pods"
    return build_patch_step(request, values=values, risk=Risk.LOW, summary=summary)


def explain_doubt(step: Step, situation: Situation, steps: Sequence[Step] = ()) -> str:
    """Return why a step may not bring back the recorded state's behaviour, or an empty string.

    ``steps`` are the plan's steps, which may create what is missing.
    """
    if (span := get_span(step)) is None:
        return ""
    restore = _compute(span, situation)
    result, name = restore.result or {}, step.target.short_ref
    if restore.skipped:
        return f"{name} is restored without {format_paths(restore.skipped)}"
    if _REPLICAS in restore.values and has_claims(situation.target):
        return f"{name} uses PersistentVolumeClaims, and its data may depend on the number of replicas"
    missing = {f"{kind.kind}/{source}" for kind, source in get_sources(dict(result))} & set(situation.missing_objects)
    if restore.kind in (kinds.INGRESS, kinds.HTTP_ROUTE):
        existing = set(map(fields.name, situation.related.get(kinds.SERVICE.resource, ())))
        missing = {f"Service/{backend}" for backend in list_backend_names(result) - existing}
    if missing := missing - {other.target.short_ref for other in steps if recreates_target(other)}:
        return f"the restored {name} refers to {min(missing)}, which does not exist"
    if restore.kind == kinds.SERVICE and (selector := fields.strings(result, "spec", "selector")):
        ready = filter(pods.is_ready, situation.related.get(kinds.POD.resource, ()))
        if not any(selects(selector, fields.strings(pod, "metadata", "labels")) for pod in ready):
            return f"the restored {name} selects no ready pod"
    return f"a redacted value of {name} may have changed too" if _may_hide_edit(span, situation.versions or ()) else ""


def _may_hide_edit(span: Span, versions: Sequence[Version]) -> bool:
    before, after = span.select(versions)
    crossed = versions[versions.index(after) : versions.index(before)] if before and before.redacted else ()
    return any(version.redacted and version.changed_redactions != () for version in crossed)


def _compute(span: Span, situation: Situation) -> Restore:
    versions, target = situation.versions or (), situation.target
    before, after = span.select(versions)
    if before and not after.is_deletion:
        # A plan stores the lines that it edits, and a span cannot tell versions apart by their addresses.
        before, after = replace(before, email_fields={}), replace(after, email_fields={})
    if versions[0].uid != fields.text(target, "metadata", "uid"):
        raise RestoreRefused(Obstacle.NOT_RECORDED, f"the change journals lack the current {reference(target)}")
    # An autoscaler is inactive at zero replicas.
    is_autoscaled = situation.related.get(kinds.HORIZONTAL_POD_AUTOSCALER.resource) and read(target, _REPLICAS) != 0
    live, paths = None if situation.is_deleted else target, get_rules(after.kind.kind).paths
    return compute_restore(after.kind, live, before, after, paths=paths, keep=[_REPLICAS] if is_autoscaled else [])


def _require_replica_bounds(restore: Restore, name: str, limit: int) -> None:
    if restore.method is Method.PATCH and restore.values.get(_REPLICAS) == 0:
        raise Refusal("WouldScaleDown", f"{name} had no replicas before: reverting would stop it")
    for key in ("replicas", "minReplicas", "maxReplicas"):
        current, restored = (fields.integer(obj, "spec", key) or 0 for obj in (restore.live, restore.result))
        if restored > max(current, limit):
            message = f"{key} of {name} was {restored}, and the policy allows {limit} (spec.limits.maxReplicas)"
            raise Refusal("AboveBound", message)


def _require_recorded(restore: Restore, situation: Situation) -> None:
    """Refuse a deletion unless the journals have the whole object, because its undo reads the values from them."""
    if (situation.versions or ())[0].restorable_content != get_content(restore.kind, situation.target):
        raise RestoreRefused(
            Obstacle.NOT_RECORDED,
            f"the change journals lack some values of {reference(situation.target)}, so its deletion could not be"
            " undone; use kubectl incident revert",
        )


def _require_no_changed_secret(restore: Restore, name: str) -> None:
    """Refuse to remove a secret that only the plan could keep for the undo. Revisions keep a pod template's."""
    sides = [redact_content(restore.kind, obj or {}) for obj in (restore.live, restore.result)]
    for path in (path for path in restore.values if not is_within(path, _TEMPLATE)):
        old, new = (
            sorted(line for text in iter_strings(read(side, path)) for line in text.split("\n") if has_marker(line))
            for side in sides
        )
        if old != new:
            raise RestoreRefused(Obstacle.REDACTED, f"a plan cannot store the secret in this field of {name}", [path])


def _fit_in_step(restore: Restore) -> tuple[dict[str, object], list[str]]:
    """Return the values and pins, replacing whole sections if a step cannot hold the single fields."""
    if len(restore.values) + len(restore.pins) <= MAX_CHANGED_FIELDS:
        return dict(restore.values), list(restore.pins)
    sections = ("/data" if is_within(path, "/data") else "/".join(path.split("/")[:3]) for path in restore.values)
    return {section: read(restore.result, section) for section in sections}, []
