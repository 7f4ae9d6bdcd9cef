"""The writes of RevertAsApprover, computed as ``kubectl incident revert`` computes them."""

from collections.abc import Awaitable, Callable, Iterator, Sequence
from functools import partial

from incident_commander._cli.render.text import styled
from incident_commander._cli.revert import plan
from incident_commander._cli.revert.barriers import IGNORE_FLAG, explain_barrier, list_reversals
from incident_commander._cli.revert.preview import render_preview
from incident_commander._cli.revert.writes import History, apply_writes, compute_writes, dry_run_writes, read_objects
from incident_commander._cli.work.changes import read_confirmed_change
from incident_commander._cli.work.session import CommandContext
from incident_commander._core.ports import Version
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.delegated.progress import Progress, assess_revert, find_reverting_change
from incident_commander._fixes.actions.restore.compute import Restore
from incident_commander._fixes.actions.write import Address
from incident_commander._processes.user_requests.access import require_access
from incident_commander.api.delegation import RecordedRevert


async def prepare_reverts(
    ctx: CommandContext, reverts: Sequence[RecordedRevert], operator_namespace: str, *, is_undo: bool
) -> Callable[[], Awaitable[None]] | None:
    """Print and dry-run the remaining writes. Return the function that makes them, or None if none is left."""
    changes: list[ObjectChange] = []
    history: History = {}
    for revert in reverts:
        entries, versions = await _read_entries(ctx, revert, operator_namespace)
        history[str(revert.object)] = versions
        changes += _select_remaining(ctx, revert, entries, versions, is_undo=is_undo)
    if not changes:
        return None
    changes.sort(key=lambda change: (change.version.at, change.version.order, change.ref), reverse=True)
    objects = await read_objects(ctx, {ctx.namespace, *filter(None, (c.version.namespace for c in changes))})
    if not (restores := await compute_writes(ctx, changes, history, objects)):
        return None
    reversals = list_reversals(restores, changes, history)
    if barrier := await explain_barrier(ctx, reversals, objects, operator_namespace, is_undo=is_undo):
        command = " ".join([ctx.program, "revert", *(change.id for change in changes), ctx.flag(), IGNORE_FLAG])
        raise ctx.build_error(barrier, f"nothing was written; fix it forward, or override that with `{command}`")
    follow_ups = list(plan.list_follow_ups(restores, objects, min(change.version.at for change in changes)))
    for line in render_preview(restores, follow_ups, () if is_undo else changes):
        ctx.out.print(line, soft_wrap=True)
    for note in plan.list_leftovers(restores, history, is_undo=is_undo):
        ctx.out.print(styled(f"Warning: {note}.", "yellow"), soft_wrap=True)
    await require_access(ctx.cluster, _list_requests(restores, follow_ups))
    await dry_run_writes(ctx, restores, follow_ups, history)
    return partial(apply_writes, ctx, restores, follow_ups, history, None)


async def _read_entries(
    ctx: CommandContext, revert: RecordedRevert, operator_namespace: str
) -> tuple[list[ObjectChange], Sequence[Version]]:
    """Read the entries that both journals confirm, and the object's versions. The user must be able to read it."""
    scoped = ctx.with_cluster(ctx.cluster, revert.object.namespace or ctx.namespace)
    confirmed = [await read_confirmed_change(scoped, id_, operator_namespace) for id_ in revert.changes]
    for change, _ in confirmed:
        if change.ref != str(revert.object) or change.version.kind != revert.kind:
            problem = f"change {change.id} belongs to {change.ref}, not to {revert.object}"
            raise ctx.build_error(problem, "nothing was written; do not approve this plan")
    return [change for change, _ in confirmed], confirmed[-1][1]


def _select_remaining(
    ctx: CommandContext,
    revert: RecordedRevert,
    entries: Sequence[ObjectChange],
    versions: Sequence[Version],
    *,
    is_undo: bool,
) -> Sequence[ObjectChange]:
    """Return the entries that are still to be reverted. An undo reverts the entry of the approver's write."""
    if assess_revert(revert, versions) is (Progress.IN_EFFECT if is_undo else Progress.REVERTED):
        state = "is already in effect again" if is_undo else "is already reverted"
        ctx.out.print(styled(f"Note: {revert.description} {state}."), soft_wrap=True)
        return []
    if not is_undo:
        return entries
    if (write := find_reverting_change(revert, versions)) is None or write.obstacle:
        advice = f"nothing was written; `{ctx.program} changes {ctx.flag()}` shows the object's history"
        raise ctx.build_error(f"the change journals lack the write that reverted {revert.description}", advice)
    return [write]


def _list_requests(restores: Sequence[Restore], follow_ups: Sequence[plan.FollowUp]) -> Iterator[tuple[str, Address]]:
    for restore in restores:
        subject = plan.get_subject(restore)
        verb = "create" if restore.live is None else "delete" if restore.result is None else "patch"
        yield verb, Address(restore.kind, fields.namespace(subject) or None, fields.name(subject))
    for each in (each for each in follow_ups if not each.obstacle):
        yield "patch", Address(each.kind, fields.namespace(each.workload), fields.name(each.workload))
