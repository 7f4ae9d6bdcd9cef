"""Find rollbacks to an image that may be unable to read the data that a newer image has left behind."""

from __future__ import annotations

from incident_commander.actions.action import Situation
from incident_commander.api.plan import Step
from incident_commander.evidence.kube import pods
from incident_commander.evidence.kube.pod_history import has_run, was_never_ready
from incident_commander.evidence.kube.revisions import (
    Revision,
    list_revisions,
    list_skipped_upgrades,
    list_upgraded_containers,
    pods_of_revision,
)
from incident_commander.evidence.kube.storage import list_claim_writers
from incident_commander.planning.replacement.order import find_restored_revision, list_active_pods


def explain_downgrade(step: Step, situation: Situation) -> str | None:
    """Return why the step needs approval if it is such a rollback, or None.

    A skipped revision leaves no pods to inspect, so its images are assumed to have run.
    """
    restored = find_restored_revision(step, situation)
    if restored is None:
        return None
    history = list_revisions(situation.target, situation.related)
    skipped = list_skipped_upgrades(history, restored)
    started = {name for revision in skipped for name in list_upgraded_containers(revision, restored)}
    started |= {n for n in list_upgraded_containers(history[0], restored) if _may_have_run(n, history[0], situation)}
    if started & list_claim_writers(situation.target):
        return (
            f"the new image of {step.target} may have upgraded the data on its volume; "
            "check that the previous version can read it"
        )
    if skipped:
        return f"the rollback also discards revision {skipped[0].number}, which may have migrated data"
    return None


def _may_have_run(name: str, newest: Revision, situation: Situation) -> bool:
    """Return False only if the newest revision's pods show that the container has never started."""
    released = pods_of_revision(newest, list_active_pods(situation))
    if not released or not was_never_ready(situation.target, situation.related):
        return True
    return any(map(has_run, filter(None, (pods.container(pod, name) for pod in released))))
