"""Preview, confirm, apply and verify a revert."""

from __future__ import annotations

import shlex
import sys
from collections import defaultdict
from collections.abc import Collection, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

from incident_commander.actions._deployers.identify import find_previous_applier
from incident_commander.actions._deployers.release import describe_failed_handover, hand_over_fields
from incident_commander.actions._patch.merge import merge
from incident_commander.actions._restore.allocations import release_taken_ports
from incident_commander.actions._restore.combine import combine_changes, has_autoscaler
from incident_commander.actions._restore.compute import Obstacle, Restore, RestoreRefused
from incident_commander.actions._restore.diff import diff_fields
from incident_commander.actions._restore.table import Method
from incident_commander.actions.fields import read
from incident_commander.actions.handover import prepare_handover, prepare_recreation
from incident_commander.actions.send import send
from incident_commander.actions.write import Address
from incident_commander.actions.write import Write as Request
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import TargetRef, format_time
from incident_commander.api.names import ANNOTATION_RESTARTED_AT, ANNOTATION_RETRIED_AT, FIELD_MANAGER_REVERT
from incident_commander.api.plan import Verb
from incident_commander.cli._revert import plan, recovery
from incident_commander.cli._revert.preview import render_preview
from incident_commander.cli._revert.undo_file import Write, load_changes, save_writes
from incident_commander.cli.render.text import styled
from incident_commander.cli.work.changes import read_confirmed_change
from incident_commander.cli.work.failure import CommandError, ExitCode
from incident_commander.cli.work.gather import Addresses, open_prometheus
from incident_commander.cli.work.session import CommandContext
from incident_commander.cli.work.span import parse_duration_option
from incident_commander.errors import ClusterError, Forbidden, MetricsUnavailable, NotFound
from incident_commander.evidence._service.pods import MEASURED_KINDS
from incident_commander.evidence._workloads.ownership import selects_template
from incident_commander.evidence.dependants import find_dependants
from incident_commander.evidence.edited import ObjectChange, list_edits
from incident_commander.evidence.evidence import build_target_ref, reference
from incident_commander.evidence.kube import fields
from incident_commander.evidence.kube.content import get_content
from incident_commander.evidence.kube.owners import Objects
from incident_commander.evidence.kube.topology import LONG_RUNNING_KINDS
from incident_commander.evidence.redaction.outbound import redact
from incident_commander.ports import Object, Version
from incident_commander.views._change_advice import describe_revert_risks, parse_incidents

_History = dict[str, Sequence[Version]]
_VERBS = {Method.CREATE: "Created", Method.DELETE: "Deleted"}
_MAX_CHANGES, _MAX_MEASURED_WORKLOADS = 50, 20
_EXIT_CODES = {recovery.Result.RECOVERED: ExitCode.DONE, recovery.Result.INCONCLUSIVE: ExitCode.UNDECIDED}


@dataclass(frozen=True, slots=True, kw_only=True)
class Options:
    """The command's arguments."""

    ids: Sequence[str]
    undo: Path | None
    undo_file: Path | None
    dry_run: bool
    restart: bool
    yes: bool
    timeout: str
    addresses: Addresses
    operator_namespace: str


async def revert(ctx: CommandContext, options: Options) -> ExitCode:
    """Revert the changes after confirmation, and report whether the service recovered."""
    max_wait = parse_duration_option(options.timeout, "--timeout", "revert")
    path = options.undo_file or Path(f"revert-{ctx.now():%Y%m%dT%H%M%SZ}.json")
    if path.exists():
        raise CommandError(f"save the undo file {path}", "it exists", "choose another --undo-file", ExitCode.USAGE)
    changes, history = await _read_changes(ctx, options)
    changed_at = min(change.version.at for change in changes)
    namespaces = {change.version.namespace or ctx.namespace for change in changes}
    stored = await _list_incidents(ctx)
    incidents = _select_incidents(stored or [], options.ids, namespaces, changed_at)
    objects = await _read_objects(ctx, namespaces | set(map(fields.namespace, incidents)))
    restores = await _compute_writes(ctx, changes, history, objects, options)
    leftovers = plan.list_leftovers(restores, history, is_undo=options.undo is not None)
    needed = plan.list_follow_ups(restores, objects, changed_at)
    follow_ups = [f for f in needed if options.restart or f.obstacle or not f.is_restart]
    for change in changes:
        ctx.out.print(styled(f"{format_time(change.version.at)}  {change.ref}  {change.summary}"), soft_wrap=True)
    for line in render_preview(restores, follow_ups, () if options.undo else changes):
        ctx.out.print(line, soft_wrap=True)
    await _test_writes(ctx, restores, follow_ups, history)
    _print_leftovers(ctx, leftovers)
    if not options.undo:
        _print_risks(ctx, changes, stored)
    if options.dry_run:
        ctx.out.print(styled("The dry run passed. Nothing was written."))
        return ExitCode.DONE
    ctx.set_operation("revert")
    ctx.confirm("Make these changes with your own credentials?", yes=options.yes)
    async with open_prometheus(options.addresses) as metrics:
        workloads = _list_affected(restores, follow_ups, incidents, objects) if max_wait else []
        try:
            baselines = [
                await recovery.read_baseline(ctx, metrics, workload, changed_at, incidents) for workload in workloads
            ]
            unmeasured = "" if max_wait else "--timeout is 0"
        except (ClusterError, MetricsUnavailable) as error:  # Failed monitoring must not block the fix.
            baselines, unmeasured = [], str(error)
        await _apply(ctx, restores, follow_ups, history, path)
        result, message = recovery.Result.INCONCLUSIVE, f"the service was not measured: {unmeasured}"
        if not unmeasured:
            ctx.out.print(styled(f"Waiting up to {options.timeout} for a recovery. Ctrl-C keeps the revert."))
            result, message = await recovery.wait_for_recovery(ctx, metrics, baselines, incidents, max_wait)
    ctx.out.print(styled(f"{result}: {message}. The revert stays in place.", "bold"), soft_wrap=True)
    if not options.yes:
        _print_leftovers(ctx, leftovers)
    if metrics is None and not unmeasured:
        ctx.out.print(styled("Errors and latency were not measured, because --prometheus-url is not set."))
    return _EXIT_CODES.get(result, ExitCode.REGRESSED)


def _print_leftovers(ctx: CommandContext, leftovers: Sequence[str]) -> None:
    for note in leftovers:
        ctx.out.print(styled(f"Warning: {note}.", "yellow", sys.maxsize), soft_wrap=True)


async def _read_changes(ctx: CommandContext, options: Options) -> tuple[list[ObjectChange], _History]:
    """Return the requested changes and their objects' versions, newest first."""
    if bool(options.ids) == bool(options.undo) or len(options.ids) > _MAX_CHANGES:
        problem = f"name either 1 to {_MAX_CHANGES} change IDs, or --undo FILE"
        raise CommandError("revert", problem, f"`{ctx.program} changes {ctx.flag()}` lists the IDs", ExitCode.USAGE)
    if options.undo:
        changes = load_changes(options.undo)
        return changes, {change.ref: [change.before] if change.before else [] for change in changes}
    confirmed = [await read_confirmed_change(ctx, id_, options.operator_namespace) for id_ in set(options.ids)]
    changes = sorted((c for c, _ in confirmed), key=lambda c: (c.version.at, c.version.order, c.ref), reverse=True)
    return changes, {change.ref: versions for change, versions in confirmed}


def _print_risks(ctx: CommandContext, changes: Sequence[ObjectChange], incidents: Sequence[Object] | None) -> None:
    """Print the evidence against the revert last, so that a long diff cannot hide it."""
    if incidents is None:
        ctx.out.print(styled("Note: you cannot list Incidents, so a migration that they recorded is not shown."))
    elif risks := describe_revert_risks(changes, parse_incidents(incidents)):
        ctx.out.print(styled(f"Caution: {redact(risks)}", "bold red", sys.maxsize), soft_wrap=True)


async def _list_incidents(ctx: CommandContext) -> list[Object] | None:
    """Return the Incidents that the user may list, or None if there is no permission."""
    for scope in (None, ctx.namespace):
        try:
            return await ctx.cluster.list(kinds.INCIDENT, scope)
        except Forbidden:
            continue
        except NotFound:
            return []
    return None


def _select_incidents(
    incidents: Sequence[Object], ids: Sequence[str], namespaces: Collection[str], changed_at: datetime
) -> list[Object]:
    """Return the firing Incidents that suspect the changes, or else followed them. They supply no written value."""
    firing = list(filter(recovery.is_firing, incidents))
    return [
        incident
        for incident in firing
        for hypothesis in fields.items(incident, "status", "hypotheses")
        if set(ids) & set(fields.text(hypothesis, "facts", "revertCommand").split())
    ] or [i for i in firing if fields.namespace(i) in namespaces and (fields.created(i) or changed_at) >= changed_at]


async def _read_objects(ctx: CommandContext, namespaces: Collection[str]) -> Objects:
    objects: defaultdict[str, list[Object]] = defaultdict(list)
    for namespace in sorted(namespaces):
        for kind in (*LONG_RUNNING_KINDS, kinds.REPLICA_SET, kinds.POD, kinds.SERVICE, kinds.HORIZONTAL_POD_AUTOSCALER):
            try:
                objects[kind.resource] += await ctx.cluster.list(kind, namespace)
            except Forbidden:
                ctx.out.print(styled(f"Note: you cannot list {kind.plural} in {namespace}, so they are ignored."))
    return objects


async def _compute_writes(
    ctx: CommandContext, changes: Sequence[ObjectChange], history: _History, objects: Objects, options: Options
) -> list[Restore]:
    restores = []
    for ref in dict.fromkeys(change.ref for change in changes):
        own = [change for change in changes if change.ref == ref]
        version, live = own[0].version, None
        ctx.set_operation(f"revert {ref}", version.namespace)
        with suppress(NotFound):
            live = version.kind.body(**await ctx.cluster.get(version.kind, version.namespace, version.name))
        if options.undo and live and fields.text(live, "metadata", "uid") != version.uid:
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
            if live and not options.dry_run and plan.has_unreleased_fields(live):
                await _hand_over(ctx, version.kind, live)  # An earlier run was interrupted after its write.
    if not restores:
        raise ctx.build_error("there is nothing to change", "check whether the change was already reverted")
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


def _list_affected(
    restores: Sequence[Restore], follow_ups: Sequence[plan.FollowUp], incidents: Sequence[Object], objects: Objects
) -> list[TargetRef]:
    written = [restore.result or plan.get_subject(restore) for restore in restores]
    dependants = [dependant.workload for obj in written for dependant in find_dependants(obj, objects)]
    refs = [TargetRef.model_validate(ref) for i in incidents if (ref := fields.mapping(i, "spec", "targetRef"))]
    refs += map(build_target_ref, (*written, *(follow_up.workload for follow_up in follow_ups), *dependants))
    stopped = {reference(obj) for obj in written if fields.integer(obj, "spec", "replicas") == 0}
    for old, new in ((r.live, r.result) for r in restores if r.kind == kinds.SERVICE and r.live and r.result):
        backends = (dependant.workload for dependant in find_dependants(old, objects))
        stopped |= {reference(obj) for obj in backends if selects_template(old, obj) and not selects_template(new, obj)}
    workloads = {str(ref): ref for ref in refs if ref.kind in MEASURED_KINDS and str(ref) not in stopped}
    return list(workloads.values())[:_MAX_MEASURED_WORKLOADS]


async def _test_writes(
    ctx: CommandContext, restores: Sequence[Restore], follow_ups: Sequence[plan.FollowUp], history: _History
) -> None:
    """Dry-run the writes. Those after a change to admission are skipped, because they may depend on it."""
    for restore in restores:
        await _write(ctx, restore, history, dry_run=True)
        if restore.kind in (kinds.VALIDATING_WEBHOOK, kinds.MUTATING_WEBHOOK, kinds.RESOURCE_QUOTA):
            return
    for follow_up in follow_ups:
        await _annotate(ctx, follow_up, dry_run=True)


async def _apply(
    ctx: CommandContext, restores: Sequence[Restore], follow_ups: Sequence[plan.FollowUp], history: _History, path: Path
) -> None:
    for restore in restores:
        await _read_unchanged(ctx, restore)
    writes = [Write(kind=r.kind, at=ctx.now().replace(microsecond=0), before=r.live, after=r.result) for r in restores]
    for index, restore in enumerate(restores):
        save_writes(path, writes[: index + 1])
        if not index:
            ctx.print_command("To undo", f"{ctx.program} revert --undo {shlex.quote(str(path))}")
        stored = await _write(ctx, restore, history)
        if restore.live is None:  # The response to a patch may include edits by others, which an undo must keep.
            writes[index].after = stored
        ctx.out.print(styled(f"{_VERBS.get(restore.method, 'Reverted')} {reference(plan.get_subject(restore))}."))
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


async def _write(ctx: CommandContext, restore: Restore, history: _History, *, dry_run: bool = False) -> Object | None:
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
