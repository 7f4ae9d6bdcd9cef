"""Find rollbacks to an image that may be unable to read the data that a newer image has left behind."""

from __future__ import annotations

from incident_commander.actions.action import Situation
from incident_commander.api._approval_reason import DATA_ON_VOLUME
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import Step
from incident_commander.evidence.kube.revisions import (
    list_skipped_upgrades,
    list_upgraded_containers,
)
from incident_commander.evidence.kube.storage import list_claim_writers
from incident_commander.planning.replacement.order import find_restored_revision


def explain_downgrade(step: Step, situation: Situation) -> str | None:
    """Return why the step needs approval if it is such a rollback, or None.

    A skipped revision leaves no pods to inspect, so its images are assumed to have run.
    """
    restored = find_restored_revision(step, situation)
    if restored is None:
        return None
    history = situation.revision_history
    skipped = list_skipped_upgrades(history.revisions, restored)
    started = {name for revision in skipped for name in list_upgraded_containers(revision, restored)}
    upgraded = list_upgraded_containers(history.revisions[0], restored)
    started |= {name for name in upgraded if not history.is_unused or history.has_started(name) is not False}
    if started & list_claim_writers(situation.target):
        return describe_volume_upgrade(step.target)
    if skipped:
        return f"the rollback also discards revision {skipped[0].number}, which may have migrated data"
    return None


def describe_volume_upgrade(workload: TargetRef) -> str:
    """Explain why an older image needs approval on a workload with a persistent volume."""
    return (
        f"the new image of {workload} may have upgraded {DATA_ON_VOLUME}; check that the previous version can read it"
    )
