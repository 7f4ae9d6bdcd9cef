"""Detect and describe a fix that the target's Helm release does not contain. Pure."""

from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.authorship import list_overwritten_authors
from incident_commander._fixes.actions.deployers.overwrites import is_replaced_by_upgrade
from incident_commander._fixes.actions.ownership import OwnershipKind, causes_drift, get_ownership
from incident_commander._fixes.actions.write import RESTORING_ACTIONS
from incident_commander.api.incident import Incident, StepOutcome
from incident_commander.api.plan import Step, Verb

_MAX_HELM_WAIT = timedelta(minutes=15)
"""Three times Helm's default timeout. The executor cannot read a release's status, which is in a Secret."""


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


def may_helm_be_waiting(step: Step, target: Object, now: datetime) -> bool:
    """Return True if the step overrides values that Helm wrote so recently that it may be waiting for the rollout."""
    authors = list_overwritten_authors(target, (operation.path for operation in step.operations))
    times = (fields.parse_moment(author.time) for author in authors if not author.manager.startswith("kubectl"))
    is_recent = any(now - at <= _MAX_HELM_WAIT for at in times if at is not None)
    return is_recent and find_outdated_release(step, target) is not None


def describe_waiting_commands(incident: Incident) -> list[str]:
    """Return a sentence for each release whose Helm command may take a fix for the success of its own upgrade."""
    return [_describe_waiting(release) for release, is_waiting in _list_releases(incident) if is_waiting]


def describe_outdated_releases(incident: Incident) -> str:
    """Describe each Helm release that lacks a fix still in effect; empty if there is none."""
    advice = "still has the wrong values: correct them, or the next helm upgrade may undo this fix."
    return " ".join(
        f"{_describe_waiting(release)} Unless Helm rolls back, the release {advice}"
        if is_waiting
        else f"Helm release {release} {advice}"
        for release, is_waiting in _list_releases(incident)
    )


def _describe_waiting(release: str) -> str:
    return f"A command that was waiting for Helm release {release} may now report success."


def _list_releases(incident: Incident) -> list[tuple[str, bool]]:
    """Return each release that an applied step overrides, and whether Helm may have been waiting for it."""
    if is_replaced_by_upgrade(incident):
        return []
    steps = [s for a in incident.status.execution.attempts for s in a.steps if s.outcome is StepOutcome.APPLIED]
    waiting = {step.helm_release for step in steps if step.helm_may_be_waiting}
    return [(release, release in waiting) for release in sorted({s.helm_release for s in steps if s.helm_release})]
