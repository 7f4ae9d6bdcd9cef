"""Check a revert with the user's credentials for a deployment marked ``never``."""

from collections.abc import Mapping, Sequence

from incident_commander._cli.revert.plan import get_subject
from incident_commander._cli.work.session import CommandContext
from incident_commander._core.ports import Version
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions.restore.compute import Restore
from incident_commander._fixes.journal.memory import Memory
from incident_commander._processes.user_requests import barriers
from incident_commander._processes.user_requests.barriers import Reversal

IGNORE_FLAG = "--ignore-never"


def list_reversals(
    restores: Sequence[Restore], changes: Sequence[ObjectChange], history: Mapping[str, Sequence[Version]]
) -> list[Reversal]:
    """Describe the writes that revert the changes."""
    reversals = []
    for restore in restores:
        ref = reference(get_subject(restore))
        first = min((change.version for change in changes if change.ref == ref), key=lambda v: (v.at, v.order))
        later = (version for version in history[ref] if (version.at, version.order) >= (first.at, first.order))
        crossed = [version.content for version in later if version.content]
        reversals.append(Reversal(get_subject(restore), restore.result, first.at, crossed))
    return reversals


async def explain_barrier(
    ctx: CommandContext, reversals: Sequence[Reversal], objects: Objects, operator_namespace: str, *, is_undo: bool
) -> str:
    """Return why the writes are forbidden, or an empty string."""
    journal = Memory(ctx.cluster, ctx.now, operator_namespace)
    return await barriers.explain_barrier(ctx.cluster, journal, reversals, objects, is_undo=is_undo)
