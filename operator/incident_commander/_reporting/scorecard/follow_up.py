"""Comparison of an unexecuted plan with the changes that users made before the recovery. Pure."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._facts.kube.revisions import RESTART_ANNOTATIONS
from incident_commander._fixes.actions.fields import decode, has_recorded_value, pointer, read
from incident_commander._fixes.journal.watched import WATCHED
from incident_commander._reporting.history.audience import select_related_edits, select_visible_edits
from incident_commander._reporting.reports.verdicts import has_changes, has_shared_fix
from incident_commander.api.feedback import FollowUp, FollowUpResult
from incident_commander.api.incident import Incident, Outcome
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.api.plan import ActionName, Plan, Step, Verb
from incident_commander.api.quantity import parse_quantity

_DECLINED = frozenset({Outcome.RECOMMENDED, Outcome.EXPIRED, Outcome.REJECTED})
_SIZING_ACTIONS = frozenset({ActionName.SCALE_WORKLOAD, ActionName.SET_RESOURCES, ActionName.PATCH_HPA})
_JOURNALED_KINDS = frozenset(kind.kind for kind in WATCHED)
_POD_ANNOTATIONS = "/spec/template/metadata/annotations"
_RESTART_PATHS = frozenset(_POD_ANNOTATIONS + pointer(name) for name in RESTART_ANNOTATIONS)


@dataclass(frozen=True, slots=True)
class Aftermath:
    """Observations between a plan and the recovery. Objects are named ``Kind/namespace/name``."""

    edits: Sequence[ObjectChange]
    """Newest first."""
    done_steps: Collection[str] = ()
    """Names of the steps whose result the live objects show."""
    configuration: Collection[str] = ()
    """The ConfigMaps and Secrets that the workload reads."""
    autoscaled: Collection[str] = ()
    has_new_pods: bool = False


def get_recommendation(incident: Incident) -> Plan | None:
    """Return the fix that a quorum approved for an outage, if the operator changed nothing."""
    status, plan = incident.status, incident.status.plan
    if plan is None or not list_writes(plan) or incident.spec.is_forecast_only:
        return None
    certificate = status.consensus.certificate
    is_certified = status.outcome in _DECLINED or (certificate is not None and certificate.plan_digest == plan.digest)
    was_fixed = status.outcome is Outcome.REMEDIATED or has_changes(incident) or has_shared_fix(incident)
    return plan if is_certified and not was_fixed else None


def list_writes(plan: Plan) -> list[Step]:
    """Return the steps that make up the fix, without those that only deliver it to a stuck pod."""
    return [step for step in plan.steps if step.verb is not Verb.NONE and not step.replaces_stuck_pod]


def classify_follow_up(incident: Incident, plan: Plan, aftermath: Aftermath) -> FollowUp:
    """Classify a recovery. It is the same change only if the net effect of all related edits is the plan's."""
    edits = [edit for edit in select_visible_edits(aftermath.edits, incident) if _list_changed_paths(edit, aftermath)]
    net = _combine_edits(edits)
    changes = {change.ref: change for change in net}
    related = {change.ref for change in select_related_edits(net, incident)} | set(aftermath.configuration)
    relevant = [change for ref, change in changes.items() if ref in related]
    if any(edit.version.by == FIELD_MANAGER_EXECUTOR for edit in edits if edit.ref in related):
        return build_unknown("the operator changed the workload for another Incident")
    if not all(change.version.confirmed and change.version.content is not None for change in relevant):
        return build_unknown("a related object was deleted, or its change was not fully recorded")
    steps = list_writes(plan)
    unplanned = [change for change in relevant if _exceeds_plan(change, steps, aftermath)]
    if not unplanned and all(_is_applied(step, changes.get(str(step.target)), aftermath) for step in steps):
        return _build_result(FollowUpResult.SAME_CHANGE, relevant, relevant[0].version.at if relevant else None)
    if relevant:
        return _build_result(FollowUpResult.DIFFERENT_CHANGE, unplanned or relevant, relevant[0].version.at)
    if net:
        return build_unknown(f"{_describe(net[0])}, which may be unrelated")
    if plan.job or aftermath.has_new_pods or any(step.target.kind not in _JOURNALED_KINDS for step in steps):
        return build_unknown("the change journal does not cover replaced pods, Jobs or volumes")
    return FollowUp(result=FollowUpResult.RECOVERED_UNAIDED, message="no change was recorded before the recovery")


def build_unknown(reason: str) -> FollowUp:
    """Build the result for missing or ambiguous data."""
    return FollowUp(result=FollowUpResult.UNKNOWN, message=reason[:1024])


def _build_result(result: FollowUpResult, changes: Sequence[ObjectChange], at: datetime | None) -> FollowUp:
    message = "; ".join(map(_describe, changes[:2])) or "the live objects show the plan's result"
    return FollowUp(result=result, changed_at=at, message=message[:1024])


def _describe(change: ObjectChange) -> str:
    text = f"{change.version.kind.kind}/{change.version.name} {change.summary}"
    return f"{text} ({change.differences[0]})" if change.differences and change.change_type == "Changed" else text


def _combine_edits(edits: Sequence[ObjectChange]) -> list[ObjectChange]:
    """Return one change per object, from its state before the oldest edit to its state after the newest."""
    net: dict[str, ObjectChange] = {}
    for edit in edits:
        net[edit.ref] = ObjectChange(net.get(edit.ref, edit).version, edit.before)
    return list(net.values())


def _list_changed_paths(change: ObjectChange, aftermath: Aftermath) -> list[str]:
    """Return JSON Pointers to the changed fields, except the object's metadata and an autoscaler's replica count."""
    before, after = change.before.content if change.before else None, change.version.content
    if before is None or after is None or (before == after and change.version.redacted):
        return ["/"]  # The changed field is unknown.
    ignored = ("/metadata", "/spec/replicas") if change.ref in aftermath.autoscaled else ("/metadata",)
    return [path for path in _iter_differences(before, after, "") if not path.startswith(ignored)]


def _iter_differences(before: object, after: object, path: str) -> Iterator[str]:
    if isinstance(before, list) and isinstance(after, list) and len(before) == len(after):
        before, after = dict(enumerate(before)), dict(enumerate(after))
    if isinstance(before, dict | None) and isinstance(after, dict | None):
        old, new = before or {}, after or {}
        for key in old.keys() | new.keys():
            yield from _iter_differences(old.get(key), new.get(key), path + pointer(key))
    elif before != after:
        yield path


def _exceeds_plan(change: ObjectChange, steps: Sequence[Step], aftermath: Aftermath) -> bool:
    """Return True if the change touches a field that no step writes. A restart of a planned target is harmless."""
    written = [f"{op.path}/" for step in steps if str(step.target) == change.ref for op in step.operations]
    paths = [f"{path}/" for path in _list_changed_paths(change, aftermath) if path not in _RESTART_PATHS]
    return not written or not all(any(a.startswith(b) or b.startswith(a) for b in written) for a in paths)


def _is_applied(step: Step, change: ObjectChange | None, aftermath: Aftermath) -> bool:
    if step.verb is not Verb.PATCH or step.target.kind not in _JOURNALED_KINDS:
        return step.name in aftermath.done_steps
    if change is None:
        return False
    if step.action is ActionName.RESTART_ROLLOUT:
        return bool(paths := _list_changed_paths(change, aftermath)) and _RESTART_PATHS.issuperset(paths)
    content = change.version.content
    return (
        all(has_recorded_value(content, op) for op in step.operations if op.path not in _RESTART_PATHS)
        or (change.version.redacted and step.name in aftermath.done_steps)
        or (step.action in _SIZING_ACTIONS and _is_smaller_step(step, content))
    )


def _is_smaller_step(step: Step, content: object) -> bool:
    """Return True if users moved the same quantities part of the way, which shows that the plan was sufficient."""
    previous = {field.path: field.value for field in step.pre_image}
    values = [(decode(previous.get(op.path)), read(content, op.path), decode(op.value)) for op in step.operations]
    try:
        moves = [[parse_quantity(str(value)) for value in triple] for triple in values]
    except ValueError:
        return False
    return any(old != new for old, new, _ in moves) and all(sorted(move)[1] == move[1] for move in moves)
