"""Judge whether going from one pod template to another endangers data. Pure.

Rollbacks, restores, patches and undos all describe their write as a ``Transition``, so only its direction counts.
"""

import enum
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import NamedTuple

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.revisions import (
    Revision,
    has_same_template,
    list_skipped_revisions,
    list_skipped_upgrades,
    list_upgraded_containers,
)
from incident_commander._facts.kube.revisions_order import identify_template, is_rollback
from incident_commander._facts.kube.storage import list_claim_writers
from incident_commander._facts.workloads.revisions import RevisionHistory
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.planning.replacement.order import find_restored_revision
from incident_commander.api.approval_reason import DATA_ON_VOLUME
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import Step

MIGRATION_FACTS = ("migrated", "migrationUnknown")
"""The facts of a diagnosis that show a migration by the current release, or why one cannot be ruled out."""
FIRST_LOG_LOST = "firstLogLost"
"""The fact that repeats ``migrationUnknown`` if there is no sign of a migration, but the first log is unavailable."""


def find_lost_log(facts: Mapping[str, str]) -> str | None:
    """Return the doubt about a migration if it rests only on an unavailable log."""
    doubt = facts.get("migrationUnknown")
    return doubt if doubt == facts.get(FIRST_LOG_LOST) else None


def omit_lost_log(facts: Mapping[str, str]) -> dict[str, str]:
    """Return the facts without a doubt that rests only on an unavailable log."""
    omitted = (FIRST_LOG_LOST, "migrationUnknown") if find_lost_log(facts) else (FIRST_LOG_LOST,)
    return {name: value for name, value in facts.items() if name not in omitted}


def merge_migration_facts(facts: Mapping[str, str], other: Mapping[str, str]) -> dict[str, str]:
    """Add the migration facts of ``other`` to ``facts``. A sign of a migration replaces a lost log."""
    signs = {k: v for k, v in omit_lost_log(other).items() if k in MIGRATION_FACTS}
    merged, lost = signs | omit_lost_log(facts), find_lost_log(facts) or find_lost_log(other)
    if lost and "migrationUnknown" not in merged:
        return {"migrationUnknown": lost, FIRST_LOG_LOST: lost} | merged
    return merged


class Direction(enum.Enum):
    """Where a transition leads, by the order in which the workload first used its templates."""

    BACK = enum.auto()
    UNKNOWN = enum.auto()
    """To an image that the history lacks, or to earlier settings of the same images."""
    ONWARD = enum.auto()
    """To a later release, or to new settings of the same images."""


@dataclass(frozen=True)
class Transition:
    """A change of a workload's pod template from ``source``, the current one, to ``destination``."""

    workload: TargetRef
    history: RevisionHistory
    source: Object
    destination: Object
    has_run: bool = False
    """Whether the write restores an earlier state. The history may have been pruned since."""
    restored: Revision | None = None
    """The revision that the write restores, wholly or in part, if the caller knows it."""
    recorded_upgrades: Sequence[Revision] | None = None
    """The releases in between according to the change journal, which replace those of the revision history."""

    @cached_property
    def direction(self) -> Direction:
        """Whether the destination ran before the source."""
        old, new = identify_template(self.source), identify_template(self.destination)
        order = [*self.history.introduced, old, new]
        if is_rollback(old, new, order):
            return Direction.BACK if self.has_run or old.images != new.images else Direction.UNKNOWN
        if self.has_run:
            return Direction.ONWARD if new in order[:-1] and is_rollback(new, old, order) else Direction.BACK
        is_known = {*new.images} <= {image for template in order[:-1] for image in template.images}
        return Direction.ONWARD if is_known else Direction.UNKNOWN

    @cached_property
    def anchor(self) -> Revision | None:
        """The revision that the write restores, or else the latest one with the destination's images."""
        new, known = identify_template(self.destination), self.history.revisions
        same_images = [(r, old) for r in known if (old := identify_template(r.template)).images == new.images]
        exact = (revision for revision, old in same_images if old == new)
        return self.restored or next(exact, same_images[0][0] if same_images else None)


class Downgrade(NamedTuple):
    """Why a transition endangers data. Only a user may make it, and ``is_certain`` marks an observed migration."""

    reason: str
    is_certain: bool = False


def find_downgrade(transition: Transition, facts: Mapping[str, str] | None = None) -> Downgrade | None:
    """Return why the destination may be unable to read the workload's data, or None.

    ``facts`` are the ``MIGRATION_FACTS`` about the source. Everything else comes from the workload's history.
    """
    migrated, doubt = ((facts or {}).get(name) for name in MIGRATION_FACTS)
    if transition.direction is Direction.BACK and migrated:
        reason = f"this revision has migrated its data, which the previous revision could corrupt: {migrated}"
        return Downgrade(reason, is_certain=True)
    if transition.direction is Direction.UNKNOWN and migrated:
        return Downgrade(f"the release has migrated its data; check that the new pods can read it: {migrated}")
    if transition.direction is not Direction.ONWARD and doubt:
        return Downgrade(f"the release may have migrated its data: {doubt}")
    risk = explain_crossed_migration(transition) or _explain_upgrade(transition)
    return Downgrade(risk) if risk else None


def explain_crossed_migration(transition: Transition) -> str | None:
    """Name a revision that the transition leaves behind, and that was recorded to have migrated data."""
    known, anchor = transition.history.revisions, transition.anchor
    current = known[:1] if transition.direction is not Direction.ONWARD else ()
    destination = as_revision(transition.destination)
    for left in (*current, *(list_skipped_revisions(known, anchor) if anchor else known[1:])):
        if transition.history.has_migrated(left.template) and not has_same_template(left, destination):
            return f"revision {left.number} migrated data; check that the new pods of {transition.workload} can read it"
    return None


def _explain_upgrade(transition: Transition) -> str | None:
    """Describe a release that may have changed data unseen: on a volume, or in pods whose logs are gone.

    A skipped release leaves no pods to inspect, so its images are assumed to have run.
    """
    history, anchor, recorded = transition.history, transition.anchor, transition.recorded_upgrades
    destination = as_revision(transition.destination)
    skipped = list_skipped_upgrades(history.revisions, anchor) if anchor and recorded is None else recorded or ()
    started = {name for revision in skipped for name in list_upgraded_containers(revision, destination)}
    if transition.direction is not Direction.ONWARD:
        upgraded = list_upgraded_containers(as_revision(transition.source), destination)
        started |= {name for name in upgraded if not history.is_unused or history.has_started(name) is not False}
    if started & list_claim_writers(history.workload):
        return describe_volume_upgrade(transition.workload)
    if recorded:
        return f"the plan reverts an earlier release of {transition.workload}, which may have migrated data"
    return f"the rollback also discards revision {skipped[0].number}, which may have migrated data" if skipped else None


def as_revision(template: Object, number: int = 0) -> Revision:
    """Wrap a pod template that has no revision object."""
    return Revision(number, "", None, dict(template), {})


def explain_downgrade(step: Step, situation: Situation) -> str | None:
    """Return why the step needs approval if it restores a revision that may be unable to read the data, or None."""
    if (restored := find_restored_revision(step, situation)) is None:
        return None
    source = fields.mapping(situation.target, "spec", "template")
    downgrade = find_downgrade(
        Transition(step.target, situation.revision_history, source, restored.template, has_run=True, restored=restored)
    )
    return downgrade.reason if downgrade else None


def describe_volume_upgrade(workload: TargetRef) -> str:
    """Explain why an older image needs approval on a workload with a persistent volume."""
    return (
        f"the new image of {workload} may have upgraded {DATA_ON_VOLUME}; check that the previous version can read it"
    )
