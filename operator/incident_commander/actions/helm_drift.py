"""Detect and describe a fix that the target's Helm release does not contain. Pure."""

from __future__ import annotations

from incident_commander.actions.authorship import list_overwritten_authors
from incident_commander.actions.ownership import OwnershipKind, causes_drift, get_ownership
from incident_commander.actions.write import RESTORING_ACTIONS
from incident_commander.api.incident import Incident, StepOutcome
from incident_commander.api.plan import Step, Verb
from incident_commander.ports import Object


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
    """Return a sentence for each Helm release that lacks a fix still in effect; empty if there is none."""
    steps = (step for attempt in incident.status.execution.attempts for step in attempt.steps)
    releases = {step.helm_release for step in steps if step.helm_release and step.outcome is StepOutcome.APPLIED}
    return " ".join(
        f"Helm release {release} still has the wrong values: correct them, or the next helm upgrade may undo this fix."
        for release in sorted(releases)
    )
