"""Compute, validate and make the writes of a revert with the user's credentials."""

import shlex
from collections import defaultdict
from collections.abc import Collection, Sequence
from contextlib import suppress
from pathlib import Path

from incident_commander._cli.render.text import styled
from incident_commander._cli.revert import plan
from incident_commander._cli.revert.undo_file import Write, save_writes
from incident_commander._cli.work.session import CommandContext
from incident_commander._core.ports import Object, Version
from incident_commander._facts.changes.edited import ObjectChange, list_edits
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.content import get_content
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS
from incident_commander._fixes.actions.deployers.identify import find_previous_applier
from incident_commander._fixes.actions.deployers.release import describe_failed_handover, hand_over_fields
from incident_commander._fixes.actions.fields import read
from incident_commander._fixes.actions.handover import prepare_handover, prepare_recreation
from incident_commander._fixes.actions.patch.merge import merge
from incident_commander._fixes.actions.restore.allocations import release_taken_ports
from incident_commander._fixes.actions.restore.combine import combine_changes, has_autoscaler
from incident_commander._fixes.actions.restore.compute import Obstacle, Restore, RestoreRefused
from incident_commander._fixes.actions.restore.diff import diff_fields
from incident_commander._fixes.actions.restore.table import Method
from incident_commander._fixes.actions.send import send
from incident_commander._fixes.actions.write import Address
from incident_commander._fixes.actions.write import Write as Request
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import format_time
from incident_commander.api.names import ANNOTATION_RESTARTED_AT, ANNOTATION_RETRIED_AT, FIELD_MANAGER_REVERT
from incident_commander.api.plan import Verb
from incident_commander.errors import ClusterError, Forbidden, NotFound

History = dict[str, Sequence[Version]]
"""The versions of each changed object, newest first."""
_VERBS = {Method.CREATE: "Created", Method.DELETE: "Deleted"}


async def read_objects(ctx: CommandContext, namespaces: Collection[str]) -> Objects:
    """List the workloads, pods and Services of the namespaces, as far as the user may."""
    objects: defaultdict[str, list[Object]] = defaultdict(list)
    for namespace in sorted(namespaces):
        for kind in (*LONG_RUNNING_KINDS, kinds.REPLICA_SET, kinds.POD, kinds.SERVICE, kinds.HORIZONTAL_POD_AUTOSCALER):
            try:
                objects[kind.resource] += await ctx.cluster.list(kind, namespace)
            except Forbidden:
                ctx.out.print(styled(f"Note: you cannot list {kind.plural} in {namespace}, so they are ignored."))
    return objects


async def compute_writes(
    ctx: CommandContext,
    changes: Sequence[ObjectChange],
    history: History,
    objects: Objects,
    *,
    is_undo_file: bool = False,
    dry_run: bool = False,
) -> list[Restore]:
    """Return the writes in order, without those that were already made. ``changes`` are newest first."""
    restores = []
    for ref in dict.fromkeys(change.ref for change in changes):
        own = [change for change in changes if change.ref == ref]
        version, live = own[0].version, None
        ctx.set_operation(f"revert {ref}", version.namespace)
        with suppress(NotFound):
            live = version.kind.body(**await ctx.cluster.get(version.kind, version.namespace, version.name))
        if is_undo_file and live and fields.text(live, "metadata", "uid") != version.uid:
            raise ctx.build_error("it is not the object in the undo file", "check the cluster and --context")
        is_autoscaled = has_autoscaler(ref, objects)
        try:
            restores.append(combine_changes(live, own, is_autoscaled=is_autoscaled))
        except RestoreRefused as refusal:
            if refusal.obstacle is not Obstacle.NOTHING_TO_CHANGE:
                advice = f"nothing was written; `{ctx.program} changes {ctx.flag()}` shows the object's history"
                if later := plan.find_blocking_ids(
                    live, own, list_edits(history.get(ref, ())), is_autoscaled=is_autoscaled
                ):
                    command = " ".join([ctx.program, "revert", *(change.id for change in changes), *later, ctx.flag()])
                    advice = f"nothing was written; to also revert the later {', '.join(later)}, run `{command}`"
                raise ctx.build_error(str(refusal), advice) from refusal
            ctx.out.print(styled(f"Note: {refusal}."), soft_wrap=True)
            if live and not dry_run and plan.has_unreleased_fields(live):
                await _hand_over(ctx, version.kind, live)  # An earlier run was interrupted after its write.
    return plan.sort_writes([await _check_allocations(ctx, restore, objects) for restore in restores])


async def _check_allocations(ctx: CommandContext, restore: Restore, objects: Objects) -> Restore:
    """Compare a Service that is created again with the Services that the user may list."""
    if restore.kind != kinds.SERVICE or restore.method is not Method.CREATE:
        return restore
    ctx.set_operation(f"revert {reference(plan.get_subject(restore))}")
    services = objects.get(kinds.SERVICE.resource, ())
    with suppress(Forbidden):
        services = await ctx.cluster.list(kinds.SERVICE, None)
    try:
        return release_taken_ports(restore, [kinds.SERVICE.body(**service) for service in services])
    except RestoreRefused as refusal:
        raise ctx.build_error(str(refusal), "nothing was written") from refusal


async def dry_run_writes(
    ctx: CommandContext, restores: Sequence[Restore], follow_ups: Sequence[plan.FollowUp], history: History
) -> None:
    """Dry-run the writes. Those after a change to admission are skipped, because they may depend on it."""
    for restore in restores:
        await _write(ctx, restore, history, dry_run=True)
        if restore.kind in (kinds.VALIDATING_WEBHOOK, kinds.MUTATING_WEBHOOK, kinds.RESOURCE_QUOTA):
            return
    for follow_up in follow_ups:
        await _annotate(ctx, follow_up, dry_run=True)


async def apply_writes(
    ctx: CommandContext,
    restores: Sequence[Restore],
    follow_ups: Sequence[plan.FollowUp],
    history: History,
    path: Path | None,
) -> None:
    """Make the writes, and record them in the undo file ``path``, if there is one."""
    for restore in restores:
        await _read_unchanged(ctx, restore)
    writes = [Write(kind=r.kind, at=ctx.now().replace(microsecond=0), before=r.live, after=r.result) for r in restores]
    for index, restore in enumerate(restores):
        if path:
            save_writes(path, writes[: index + 1])
        if path and not index:
            ctx.print_command("To undo", f"{ctx.program} revert --undo {shlex.quote(str(path))}")
        stored = await _write(ctx, restore, history)
        if restore.live is None:  # The response to a patch may include edits by others, which an undo must keep.
            writes[index].after = stored
        ctx.out.print(styled(f"{_VERBS.get(restore.method, 'Reverted')} {reference(plan.get_subject(restore))}."))
    if path:
        save_writes(path, writes)
    for follow_up in follow_ups:
        await _annotate(ctx, follow_up)


async def _read_unchanged(ctx: CommandContext, restore: Restore) -> Object:
    """Return the live object, unless something that the write removes has changed since the preview."""
    subject, kind = plan.get_subject(restore), restore.kind
    ctx.set_operation(f"revert {reference(subject)}", fields.namespace(subject))
    if restore.live is None:
        return {}
    live = await ctx.cluster.get(kind, fields.namespace(subject) or None, fields.name(subject))
    old, new = get_content(kind, subject), get_content(kind, live)
    if any(read(old, path) != read(new, path) for path in restore.values) if restore.values else old != new:
        raise ctx.build_error("it changed after the preview", "run the command again")
    return live


async def _write(ctx: CommandContext, restore: Restore, history: History, *, dry_run: bool = False) -> Object | None:
    subject, kind = plan.get_subject(restore), restore.kind
    namespace, name = fields.namespace(subject) or None, fields.name(subject)
    live = await _read_unchanged(ctx, restore)
    if restore.live is None:
        manifest = prepare_recreation(subject, find_previous_applier(history[reference(subject)]))
        stored = await ctx.cluster.create(
            kind, namespace, manifest, dry_run=dry_run, field_manager=FIELD_MANAGER_REVERT
        )
        if not dry_run:
            await _hand_over(ctx, kind, stored, recreated=True)
        return stored
    if restore.result is None:
        uid, version = fields.text(subject, "metadata", "uid"), fields.text(live, "metadata", "resourceVersion")
        await ctx.cluster.delete(kind, namespace, name, uid=uid, resource_version=version, dry_run=dry_run)
        return None
    return await _patch(ctx, restore, live, dry_run=dry_run)


async def _annotate(ctx: CommandContext, follow_up: plan.FollowUp, *, dry_run: bool = False) -> None:
    if follow_up.obstacle:
        return
    namespace, name = fields.namespace(follow_up.workload), fields.name(follow_up.workload)
    ctx.set_operation(f"{'restart' if follow_up.is_restart else 'annotate'} {reference(follow_up.workload)}", namespace)
    key = ANNOTATION_RESTARTED_AT if follow_up.is_restart else ANNOTATION_RETRIED_AT
    metadata: Object = {"metadata": {"annotations": {key: format_time(ctx.now())}}}
    live = await ctx.cluster.get(follow_up.kind, namespace, name)
    result = merge(live, {"spec": {"template": metadata}} if follow_up.is_restart else metadata)
    await _patch(
        ctx, Restore(follow_up.kind, Method.PATCH, live, result, *diff_fields("", live, result)), live, dry_run=dry_run
    )


async def _patch(ctx: CommandContext, restore: Restore, live: Object, *, dry_run: bool) -> Object:
    at = Address(restore.kind, fields.namespace(live) or None, fields.name(live))
    request = Request(Verb.PATCH, at, [*restore.patch, *prepare_handover(live, restores=True)])
    stored = await send(ctx.cluster, request, dry_run=dry_run, field_manager=FIELD_MANAGER_REVERT)
    if not dry_run:
        await _hand_over(ctx, restore.kind, stored)
    return stored


async def _hand_over(ctx: CommandContext, kind: Kind, obj: Object, *, recreated: bool = False) -> None:
    """Return field ownership. A failure only warns, because the remaining writes of the revert are more urgent."""
    at = Address(kind, fields.namespace(obj) or None, fields.name(obj))
    try:
        warning = await hand_over_fields(ctx.cluster, at, obj, recreated=recreated)
    except ClusterError as error:
        warning = f"{describe_failed_handover(error.reason)}, unless you run this command again"
    if warning:
        ctx.out.print(styled(f"Warning: {at}: {warning}.", "yellow"), soft_wrap=True)
