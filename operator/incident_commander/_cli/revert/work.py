"""Preview, confirm, apply and verify a revert."""

import sys
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

from incident_commander._cli.render.text import styled
from incident_commander._cli.revert import plan, recovery
from incident_commander._cli.revert.barriers import IGNORE_FLAG, explain_barrier, list_reversals
from incident_commander._cli.revert.preview import render_preview
from incident_commander._cli.revert.undo_file import load_changes
from incident_commander._cli.revert.writes import History, apply_writes, compute_writes, dry_run_writes, read_objects
from incident_commander._cli.work.changes import read_confirmed_change
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.gather import Addresses, open_prometheus
from incident_commander._cli.work.session import CommandContext
from incident_commander._cli.work.span import parse_duration_option
from incident_commander._core.ports import Object
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import Objects, selects_template
from incident_commander._facts.metrics.service.pods import MEASURED_KINDS
from incident_commander._facts.redaction.outbound import redact
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander._facts.workloads.dependants import find_dependants
from incident_commander._fixes.actions.restore.compute import Restore
from incident_commander._processes.user_requests.barriers import Reversal
from incident_commander._reporting.views.change_advice import describe_revert_risks, parse_incidents
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef, format_time
from incident_commander.errors import ClusterError, Forbidden, MetricsUnavailable, NotFound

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
    ignore_never: bool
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
    objects = await read_objects(ctx, namespaces | set(map(fields.namespace, incidents)))
    is_undo_file = options.undo is not None
    restores = await compute_writes(ctx, changes, history, objects, is_undo_file=is_undo_file, dry_run=options.dry_run)
    if not restores:
        raise ctx.build_error("there is nothing to change", "check whether the change was already reverted")
    leftovers = plan.list_leftovers(restores, history, is_undo=is_undo_file)
    needed = plan.list_follow_ups(restores, objects, changed_at)
    follow_ups = [f for f in needed if options.restart or f.obstacle or not f.is_restart]
    for change in changes:
        ctx.out.print(styled(f"{format_time(change.version.at)}  {change.ref}  {change.summary}"), soft_wrap=True)
    for line in render_preview(restores, follow_ups, () if options.undo else changes):
        ctx.out.print(line, soft_wrap=True)
    await dry_run_writes(ctx, restores, follow_ups, history)
    _print_leftovers(ctx, leftovers)
    if not options.undo:
        _print_risks(ctx, changes, stored)
    await _check_barrier(ctx, list_reversals(restores, changes, history), objects, options)
    if options.dry_run:
        ctx.out.print(styled("The dry run passed. Nothing was written."))
        return ExitCode.DONE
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
        await apply_writes(ctx, restores, follow_ups, history, path)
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


async def _check_barrier(
    ctx: CommandContext, reversals: Sequence[Reversal], objects: Objects, options: Options
) -> None:
    ctx.set_operation("revert")
    barrier = await explain_barrier(ctx, reversals, objects, options.operator_namespace, is_undo=bool(options.undo))
    if barrier and not options.ignore_never:
        advice = (
            f"nothing was written; fix it forward, or add {IGNORE_FLAG} if the earlier state works with today's data"
        )
        raise ctx.build_error(barrier, advice)
    if barrier:
        ctx.out.print(styled(f"Caution: {barrier}.", "bold red", sys.maxsize), soft_wrap=True)


def _print_leftovers(ctx: CommandContext, leftovers: Sequence[str]) -> None:
    for note in leftovers:
        ctx.out.print(styled(f"Warning: {note}.", "yellow", sys.maxsize), soft_wrap=True)


async def _read_changes(ctx: CommandContext, options: Options) -> tuple[list[ObjectChange], History]:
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
