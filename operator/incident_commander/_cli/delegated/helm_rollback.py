"""The write of RollbackHelmRelease: find the certified upgrade in Helm's history, and check its rollback."""

from collections.abc import Awaitable, Callable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander._cli.delegated.access import require_access
from incident_commander._cli.delegated.helm import HelmRelease, HistoryEntry
from incident_commander._cli.delegated.helm_diff import (
    Effect,
    ReleaseObject,
    explain_refusal,
    is_subset,
    list_rollback_events,
    render_rollback,
)
from incident_commander._cli.render.text import styled
from incident_commander._cli.revert.barriers import Reversal, explain_barrier
from incident_commander._cli.revert.writes import read_objects
from incident_commander._cli.work.failure import CommandError
from incident_commander._cli.work.session import FIELD_MANAGER, CommandContext
from incident_commander._core.ports import Object
from incident_commander._core.ports.cluster import Discovery
from incident_commander._facts.collect.situation import read_situation
from incident_commander._facts.kube import fields
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.actions.delegated.progress import Progress, assess_rollback
from incident_commander._fixes.actions.send import fetch_object
from incident_commander._fixes.actions.write import Address
from incident_commander._fixes.planning.recompute import confirm_step
from incident_commander._fixes.planning.replacement.order import find_restored_revision
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import Plan, Step
from incident_commander.errors import Refusal

_SUCCEEDED = ("deployed", "superseded")
_MAX_CLOCK_SKEW = timedelta(seconds=10)
_MAY_BE_FROZEN = (kinds.PERSISTENT_VOLUME_CLAIM, kinds.SECRET, kinds.CONFIG_MAP)
"""A claim cannot shrink, and the others can be immutable. Helm would fail on one and still write the rest."""
_Key = tuple[Kind, str | None, str]


@dataclass(frozen=True, slots=True)
class _Revisions:
    """Everything in Helm's history that decides what a rollback writes."""

    last: HistoryEntry
    wanted: int
    wanted_at: datetime | None
    replaced_at: datetime | None
    """When the revision after the wanted one was made."""
    current_objects: Sequence[Object]
    wanted_objects: Sequence[Object]
    hooks: Sequence[Object]


async def prepare_rollback(
    ctx: CommandContext, plan: Plan, steps: Sequence[Step], operator_namespace: str, *, is_undo: bool
) -> Callable[[], Awaitable[None]] | None:
    """Print and check the rollback or its undo. Return the function that runs it, or None if it has already run."""
    names = {step.delegation.helm_release for step in steps if step.delegation}
    if len(names) != 1 or any(step.target.namespace != ctx.namespace for step in steps):
        raise ctx.build_error("the plan does not name one Helm release in this namespace", "do not approve it")
    release = HelmRelease(ctx, names.pop() or "")
    operation = f"roll back Helm release {release.name}"
    ctx.set_operation(operation, ctx.namespace)
    situations = [await read_situation(ctx.cluster, step.target, with_callers=False) for step in steps]
    progress = {assess_rollback(step, situation.target) for step, situation in zip(steps, situations, strict=True)}
    revisions = await _read_revisions(ctx, release, is_undo=is_undo)
    is_rollback = revisions.last.description.startswith("Rollback")
    if is_rollback and revisions.last.status not in _SUCCEEDED:
        raise _refuse(ctx, release, f"revision {revisions.last.revision} is a rollback that failed")
    if progress == {Progress.IN_EFFECT if is_undo else Progress.REVERTED}:
        ctx.out.print(styled(f"Note: Helm release {release.name} already has that state."))
        return None
    replaced_upgrade = revisions.wanted_at is not None and revisions.wanted_at <= plan.issued_at + _MAX_CLOCK_SKEW
    if is_undo and not (progress == {Progress.REVERTED} and is_rollback and replaced_upgrade):
        raise _refuse(ctx, release, "it was changed again after the rollback")
    for step, situation in () if is_undo else zip(steps, situations, strict=True):
        await _require_certified_upgrade(ctx, release, revisions, plan, step, situation)
    objects = await _pair_objects(ctx, revisions.current_objects, revisions.wanted_objects)
    await _require_no_barrier(ctx, release, revisions, () if is_undo else objects, operator_namespace)
    hooks = await _pair_objects(ctx, (), revisions.hooks)
    ctx.out.print(
        styled(f"helm rollback {release.name} {revisions.wanted}, from revision {revisions.last.revision}", "bold")
    )
    for line in render_rollback(objects, hooks):
        ctx.out.print(line, soft_wrap=True)
    if problem := explain_refusal(objects, hooks, ctx.namespace):
        raise _refuse(ctx, release, problem)
    await require_access(ctx, _list_requests(ctx.namespace, objects, hooks))
    for obj in (obj for obj in objects if obj.effect is Effect.PATCH and obj.kind in _MAY_BE_FROZEN):
        await ctx.merge(obj.kind, obj.namespace, obj.name, obj.wanted or {}, FIELD_MANAGER, dry_run=True)

    async def roll_back() -> None:
        ctx.set_operation(operation, ctx.namespace)
        if await _read_revisions(ctx, release, is_undo=is_undo) != revisions:
            raise _refuse(ctx, release, "its history changed after the preview")
        latest = await _pair_objects(ctx, revisions.current_objects, revisions.wanted_objects)
        if edited := next((new for new, old in zip(latest, objects, strict=True) if new.has_changed_since(old)), None):
            advice = "nothing was written; run this again to see the new difference"
            raise ctx.build_error(f"{edited} changed after the preview", advice)
        ctx.out.print(styled("Running helm rollback. It continues if this command is interrupted."))
        await release.roll_back(revisions.wanted)
        ctx.out.print(styled(f"Rolled Helm release {release.name} back to revision {revisions.wanted}."))

    return roll_back


async def _read_revisions(ctx: CommandContext, release: HelmRelease, *, is_undo: bool) -> _Revisions:
    """Read the last revision and the one to return to: the last that succeeded or, for an undo, the previous one."""
    last, *earlier = await release.read_history() or [HistoryEntry(0, "", "")]
    if last.status.startswith("pending"):
        problem = f"revision {last.revision} is {last.status}, so a Helm command is running or was interrupted"
        advice = (
            "nothing was written; wait until it ends, and run this again. If no Helm command is running, "
            f"`helm history {release.name} {ctx.flag()}` lists the revisions for a manual rollback"
        )
        raise ctx.build_error(problem, advice)
    wanted = next((entry for entry in earlier if is_undo or entry.status in _SUCCEEDED), None)
    if wanted is None:
        raise _refuse(ctx, release, "its history has no earlier revision that was deployed")
    return _Revisions(
        last,
        wanted.revision,
        wanted.updated,
        [last, *earlier][earlier.index(wanted)].updated,
        await release.read_objects("manifest", last.revision),
        await release.read_objects("manifest", wanted.revision),
        list(filter(list_rollback_events, await release.read_objects("hooks", wanted.revision))),
    )


async def _require_certified_upgrade(
    ctx: CommandContext, release: HelmRelease, revisions: _Revisions, plan: Plan, step: Step, situation: Situation
) -> None:
    """Raise unless Helm's last revision made the workload's rollout, and the wanted one has its earlier template."""
    try:
        confirm_step(plan, step, situation, Bounds())
    except Refusal as refusal:
        raise _refuse(ctx, release, str(refusal)) from None
    number, name = revisions.last.revision, step.target.short_ref
    previous = (
        revisions.wanted_objects
        if revisions.wanted == number - 1
        else await release.read_objects("manifest", number - 1)
    )
    current, before, wanted = (
        _find_template(objects, step.target)
        for objects in (revisions.current_objects, previous, revisions.wanted_objects)
    )
    if not current or not wanted:
        raise _refuse(ctx, release, f"{name} is not in both revision {number} and revision {revisions.wanted}")
    if current == before or not _has_annotations(current, fields.mapping(situation.target, "spec", "template")):
        raise _refuse(ctx, release, f"it was upgraded again: revision {number} did not make the rollout of {name}")
    restored = find_restored_revision(step, situation)
    if restored is None or not _has_annotations(wanted, restored.template):
        raise _refuse(ctx, release, f"revision {revisions.wanted} does not have the planned pod template of {name}")


async def _require_no_barrier(
    ctx: CommandContext,
    release: HelmRelease,
    revisions: _Revisions,
    objects: Sequence[ReleaseObject],
    operator_namespace: str,
) -> None:
    """Raise if the rollback crosses a deployment marked ``never``. Helm also writes objects that the plan lacks."""
    manifests = list(revisions.current_objects)
    for number in range(revisions.wanted + 1, revisions.last.revision):
        manifests += await release.read_objects("manifest", number)
    reversals = [
        Reversal(
            obj.kind.body(**obj.live),
            obj.wanted,
            revisions.replaced_at or ctx.now(),
            [m for m in manifests if (fields.text(m, "kind"), fields.name(m)) == (obj.kind.kind, obj.name)],
        )
        for obj in objects
        if obj.live and obj.effect is not Effect.NONE
    ]
    workloads = await read_objects(ctx, [ctx.namespace] if reversals else [])
    if barrier := await explain_barrier(ctx, reversals, workloads, operator_namespace, is_undo=False):
        raise ctx.build_error(barrier, "nothing was written; fix it forward with another helm upgrade")


def _find_template(objects: Sequence[Object], ref: TargetRef) -> Object:
    named = (obj for obj in objects if (fields.text(obj, "kind"), fields.name(obj)) == (ref.kind, ref.name))
    return fields.mapping(
        next((o for o in named if fields.namespace(o) in ("", ref.namespace)), None), "spec", "template"
    )


def _has_annotations(rendered: Object, template: Object) -> bool:
    return is_subset(*(fields.mapping(side, "metadata", "annotations") for side in (rendered, template)))


async def _pair_objects(
    ctx: CommandContext, current: Sequence[Object], wanted: Sequence[Object]
) -> list[ReleaseObject]:
    """Match the objects of two revisions, and read each from the cluster."""
    old, new = [{await _identify(ctx, obj): obj for obj in side} for side in (current, wanted)]
    if (len(old), len(new)) != (len(current), len(wanted)):
        raise ctx.build_error("a revision declares an object twice", "review it, and run helm rollback yourself")
    return [
        ReleaseObject(*key, old.get(key), new.get(key), await fetch_object(ctx.cluster, Address(*key)))
        for key in old | new
    ]


async def _identify(ctx: CommandContext, obj: Object) -> _Key:
    api_version, name = fields.text(obj, "apiVersion"), fields.text(obj, "kind")
    kind = kinds.find_kind(api_version, name)
    if kind is None and isinstance(ctx.cluster, Discovery):
        kind = await ctx.cluster.discover_kind(api_version, name)
    if kind is None or "items" in obj:  # Helm would write the items of a list.
        problem = f"the release has a {api_version} {name}, which cannot be compared with the cluster"
        raise ctx.build_error(problem, "nothing was written; review the release, and run helm rollback yourself")
    return kind, (fields.namespace(obj) or ctx.namespace) if kind.namespaced else None, fields.name(obj)


def _list_requests(
    namespace: str, objects: Sequence[ReleaseObject], hooks: Sequence[ReleaseObject]
) -> Iterator[tuple[str, Address]]:
    yield from ((verb, Address(kinds.SECRET, namespace, "")) for verb in ("create", "update"))  # Helm's history.
    for obj in (obj for obj in objects if obj.effect is not Effect.NONE or obj.is_relabelled):
        yield (Effect.PATCH if obj.is_relabelled else obj.effect).lower(), Address(obj.kind, obj.namespace, obj.name)
    for hook in hooks:
        yield from ((verb, Address(hook.kind, hook.namespace, hook.name)) for verb in ("create", "delete"))


def _refuse(ctx: CommandContext, release: HelmRelease, problem: str) -> CommandError:
    advice = (
        f"nothing was written; `helm history {release.name} {ctx.flag()}` lists the revisions for a manual rollback"
    )
    return ctx.build_error(problem, advice)
