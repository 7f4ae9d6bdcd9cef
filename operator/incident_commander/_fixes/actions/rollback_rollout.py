"""RollbackRollout: restore an earlier revision's pod template, like ``kubectl rollout undo``."""

import copy
from collections.abc import Iterable
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.revisions import Revision, list_revisions, normalise_template
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions import rollouts
from incident_commander._fixes.actions.action import Action, Parameters, StepRequest
from incident_commander._fixes.actions.fields import pointer, same
from incident_commander._fixes.actions.restore.compute import format_paths
from incident_commander._fixes.actions.restore.diff import diff_or_replace
from incident_commander._fixes.actions.restore.rollout_settings import WITH_SETTINGS, restore_rollout_settings
from incident_commander._fixes.actions.restore.span import Span
from incident_commander._fixes.actions.steps import build_patch_step, check, parse_whole_number, require_related
from incident_commander._fixes.actions.values import parse_count
from incident_commander.api import kinds
from incident_commander.api.plan import ActionName, Step
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal

_TEMPLATE = pointer("spec", "template")
_HASH_LABEL = "pod-template-hash"


class RollbackRollout(Action):
    """Parameter ``toRevision``: the number of a revision; without it, the one before the current.

    Deployments keep revisions as ReplicaSets, StatefulSets and DaemonSets as ControllerRevisions.

    The planner may add ``withSettings``, which names the versions around the release. The same write then
    restores the strategy, ``minReadySeconds`` and ``progressDeadlineSeconds`` that it changed.
    """

    name = ActionName.ROLLBACK_ROLLOUT
    takes = Parameters(
        optional=("toRevision", WITH_SETTINGS), parsers={"toRevision": parse_count, WITH_SETTINGS: Span.parse}
    )
    kinds = rollouts.KINDS

    def step(self, request: StepRequest) -> Step:
        """Build the rollback step. Refuse if the revision is missing or unreadable."""
        target = check(request)
        rollouts.require_rolling(target)
        number = parse_whole_number(request, "toRevision") if "toRevision" in request.parameters else None
        current, previous = select_revisions(request.situation, number)
        values, pins = diff_or_replace(_TEMPLATE, fields.mapping(target, "spec", "template"), get_template(previous))
        summary = f"roll {reference(target)} back from revision {current.number} to revision {previous.number}"
        summary += _describe_image_changes(current, previous)
        if WITH_SETTINGS in request.parameters:
            settings = restore_rollout_settings(request.situation, Span.parse(request.parameters[WITH_SETTINGS]))
            values, pins, target = {**values, **settings.values}, [*pins, *settings.pins], settings.result or target
            summary += f", and restore {format_paths(list(settings.values))}"
        return build_patch_step(
            request,
            values=values,
            pins=pins,
            risk=rollouts.assess_rollout_risk(target),
            summary=summary,
        )


def select_revisions(situation: Situation, number: int | None = None) -> tuple[Revision, Revision]:
    """Return the current revision and the revision to roll back to.

    Raises ``Refusal``: ``NotObserved``, ``RolloutNotObserved`` (the controller has not seen the last change),
    ``NoSuchRevision``, ``NoPreviousRevision``, ``RevisionUnreadable`` or ``NothingToChange``.
    """
    target = situation.target
    deployment = fields.text(target, "kind") == "Deployment"
    require_related(situation, kinds.REPLICA_SET if deployment else kinds.CONTROLLER_REVISION)
    history = list_revisions(target, situation.related)
    current = _find_current_revision(target, history)
    if number is not None:
        previous = next((r for r in history if r.number == number), None)
        if previous is None:
            available = ", ".join(str(r.number) for r in history)
            raise Refusal("NoSuchRevision", f"{reference(target)} has no revision {number} any more, only {available}")
    else:
        older = [r for r in history if r.number < current.number and not _differ_only_by_restart(r, current)]
        if not older:
            raise Refusal(
                "NoPreviousRevision",
                f"{reference(target)} has no revision before {current.number} that differs by more than a restart "
                "(see spec.revisionHistoryLimit)",
            )
        previous = older[0]
    if _differ_only_by_restart(previous, current):
        raise Refusal(
            Reason.NO_OP,
            f"{reference(target)} already runs the template of revision {previous.number}: it would only restart",
        )
    return current, previous


def _differ_only_by_restart(left: Revision, right: Revision) -> bool:
    return same(_TEMPLATE, normalise_template(_view_template(left)), normalise_template(_view_template(right)))


def get_template(revision: Revision) -> dict[str, Any]:
    """Return a revision's pod template as it appeared in the workload.

    Raises ``Refusal`` (``RevisionUnreadable``) if it has no containers.
    """
    return copy.deepcopy(_view_template(revision))


def _view_template(revision: Revision) -> dict[str, Any]:
    """Return the result of ``get_template`` for reading only. It shares nested values with the revision."""
    template = dict(revision.template)
    template.pop("$patch", None)  # a ControllerRevision is stored as a strategic merge patch
    if labels := fields.mapping(template, "metadata", "labels"):
        template["metadata"] = {**template["metadata"], "labels": {k: v for k, v in labels.items() if k != _HASH_LABEL}}
    if not fields.items(template, "spec", "containers"):
        raise Refusal("RevisionUnreadable", f"revision {revision.number} ({revision.name}) holds no pod template")
    return template


def find_revision(workload: Object, history: Iterable[Revision]) -> Revision | None:
    """Return the revision that has the workload's pod template. May raise ``Refusal`` (``RevisionUnreadable``)."""
    template = fields.mapping(workload, "spec", "template")
    return next((revision for revision in history if same(_TEMPLATE, _view_template(revision), template)), None)


def _find_current_revision(target: Object, history: list[Revision]) -> Revision:
    if not history:
        raise Refusal("NoPreviousRevision", f"{reference(target)} has no recorded revisions")
    matching = find_revision(target, history)
    if matching is not None:
        return matching
    if fields.integer(target, "status", "observedGeneration") != fields.integer(target, "metadata", "generation"):
        raise Refusal("RolloutNotObserved", f"the controller has not yet seen the last change of {reference(target)}")
    return history[0]


def _describe_image_changes(current: Revision, previous: Revision) -> str:
    """Describe changed images as ``: web 1.5 → 1.4``. Kept short because an Incident repeats the summary."""
    before, after = (
        {fields.text(c, "name"): fields.text(c, "image") for c in fields.items(revision.template, "spec", "containers")}
        for revision in (current, previous)
    )
    changed = [name for name, image in after.items() if before.get(name, image) != image]
    changes = ", ".join(f"{name} {_format_image_change(before[name], after[name])}" for name in changed)
    return f": {changes}"[:600] if changes else ""


def _format_image_change(before: str, after: str) -> str:
    (name, _, tag), (new_name, _, new_tag) = before.rpartition(":"), after.rpartition(":")
    return f"{tag} → {new_tag}" if name == new_name and "/" not in tag + new_tag else f"{before} → {after}"
