"""Detect and describe a fix that the target's Helm release does not contain. Pure."""

from collections.abc import Iterable

from incident_commander._core.ports import Object
from incident_commander._facts.changes.helm_upgrade import format_rollback_command
from incident_commander._fixes.actions.authorship import list_overwritten_authors
from incident_commander._fixes.actions.deployers.overwrites import is_replaced_by_upgrade
from incident_commander._fixes.actions.ownership import OwnershipKind, causes_drift, get_ownership
from incident_commander._fixes.actions.write import RESTORING_ACTIONS
from incident_commander.api.incident import Attempt, Incident, StepOutcome, StepRecord
from incident_commander.api.plan import Step, Verb


def find_outdated_release(step: Step, target: Object) -> str | None:
    """Return the Helm release whose values the step overrides. ``target`` is the object before the write.

    A restart overrides no value. Neither does reverting a kubectl edit, which was never part of the release.
    """
    owner = get_ownership(target)
    if owner.kind is not OwnershipKind.HELM or step.verb is not Verb.PATCH or not causes_drift(step):
        return None
    if step.action in RESTORING_ACTIONS:
        authors = list_overwritten_authors(target, (operation.path for operation in step.operations))
        if authors and all(author.manager.startswith("kubectl") for author in authors):
            return None
    return owner.name[:253]


def describe_outdated_releases(incident: Incident) -> str:
    """Describe each Helm release that lacks a fix still in effect; empty if there is none."""
    attempts = () if is_replaced_by_upgrade(incident) else incident.status.execution.attempts
    steps = list_overriding_steps(attempts)
    releases = {step.helm_release: step for step in sorted(steps, key=lambda step: step.action in RESTORING_ACTIONS)}
    return " ".join(describe_outdated_release(step) for _, step in sorted(releases.items()))


def list_overriding_steps(attempts: Iterable[Attempt]) -> list[StepRecord]:
    """Return the applied steps that override a Helm release's values."""
    return [s for attempt in attempts for s in attempt.steps if s.outcome is StepOutcome.APPLIED and s.helm_release]


def describe_outdated_release(step: StepRecord) -> str:
    """Say how to bring the Helm release in line with a step that overrides it."""
    release = step.helm_release or ""
    command = format_rollback_command(release, step.target.namespace or "")
    remedy = f"run `{command}` or correct them" if step.action in RESTORING_ACTIONS else "correct them"
    return f"Helm release {release} still has the wrong values: {remedy}, or the next helm upgrade may undo this fix."
