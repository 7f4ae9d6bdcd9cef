"""Prepare a rollback, run it, and compare the cluster with its preview."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_commander._core.ports import Cluster, Object, PatchType
from incident_commander._core.ports.helm import Helm
from incident_commander._facts.collect.situation import read_situation
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.delegated.progress import Progress, assess_rollback
from incident_commander._fixes.actions.send import fetch_object
from incident_commander._fixes.actions.write import Address, get_address
from incident_commander._fixes.helm.objects import Effect, ReleaseObject
from incident_commander._fixes.helm.patches import FIELD_MANAGER
from incident_commander._fixes.helm.refusals import HookRun, explain_refusal, explain_unrestored_hook
from incident_commander._fixes.helm.revisions import is_same_template
from incident_commander._processes.user_requests.access import require_access
from incident_commander._processes.user_requests.barriers import Reversal
from incident_commander._processes.user_requests.helm import history
from incident_commander._processes.user_requests.helm.dry_run import DryRun
from incident_commander.api import kinds
from incident_commander.api.delegation import UNSAFE_ROLLBACK
from incident_commander.api.plan import Plan, Step
from incident_commander.errors import ClusterError, HelmFailed, IncidentCommanderError, Refusal

_MAX_LISTED = 5


class RollbackIncomplete(IncidentCommanderError):
    """Writing has begun, but the release is not as the preview showed. Its attributes quote nothing from Helm."""

    def __init__(self, problem: str, advice: str, summary: str = "Helm failed, as it does if a hook fails") -> None:
        super().__init__(problem)
        self.advice, self.summary = advice, summary


@dataclass(frozen=True, slots=True)
class Rollback:
    """A rollback that the API server has accepted as a dry run."""

    cluster: Cluster
    helm: Helm
    revisions: history.Revisions
    objects: Sequence[ReleaseObject]
    hooks: Sequence[HookRun]
    templates: Sequence[tuple[Step, Object]]
    """The certified pod templates. An undo has none."""

    def require_safe(self) -> None:
        """Raise ``Refusal`` unless the rollback is harmless in itself, and gives the certified result."""
        current, wanted = self.revisions.current, self.revisions.wanted
        problem = explain_refusal(self.objects, self.hooks, self.helm.namespace)
        if problem := problem or explain_unrestored_hook(current, wanted):
            raise Refusal(UNSAFE_ROLLBACK, problem)
        results = {obj.address: fields.mapping(obj.result, "spec", "template") for obj in self.objects}
        for step, template in self.templates:
            if not is_same_template(results.get(get_address(step.target), {}), template):
                problem = f"revision {wanted.revision} would not restore the planned pod template of {step.target}"
                raise Refusal("NoSuchRevision", problem)

    def list_reversals(self, now: datetime) -> list[Reversal]:
        """Describe each write for the check of barriers. Helm also writes objects that the plan lacks."""
        discarded = self.revisions.discarded
        manifests = [manifest for record in discarded for manifest in record.objects]
        return [
            Reversal(
                at.kind.body(**obj.live),
                obj.result,
                discarded[-1].updated or now,
                [m for m in manifests if (fields.text(m, "kind"), fields.name(m)) == (at.kind.kind, at.name)],
            )
            for obj in self.objects
            if (at := obj.address) and obj.live and obj.effect is not Effect.NONE
        ]

    async def run(self) -> None:
        """Roll back. Raises ``RollbackIncomplete``, or any other error if nothing was written."""
        await self._require_unchanged()
        wanted = self.revisions.wanted
        try:
            for obj in (obj for obj in self.objects if obj.leftover_keys):
                at, patch = obj.address, {"data": dict.fromkeys(obj.leftover_keys)}
                await self.cluster.patch(
                    at.kind, at.namespace, at.name, patch, patch_type=PatchType.MERGE, field_manager=FIELD_MANAGER
                )
            await self.helm.roll_back(wanted.revision, is_server_side=wanted.is_server_side)
            surprises = await self._list_surprises()
        except (HelmFailed, ClusterError, Refusal) as error:
            raise RollbackIncomplete(str(error), await self._advise_after_failure()) from error
        if surprises:
            listed = "; ".join(surprises[:_MAX_LISTED]) + ("; and more" if surprises[_MAX_LISTED:] else "")
            advice = f"compare the objects with `helm get manifest {self.helm.release} -n {self.helm.namespace}`"
            raise RollbackIncomplete(f"the rollback did not do what it showed: {listed}", advice, listed)

    async def _require_unchanged(self) -> None:
        for obj in (*self.objects, *(obj for _, obj in self.hooks)):
            live = await fetch_object(self.cluster, obj.address)
            if obj.list_edits(live):
                raise Refusal("ReleaseChanged", f"{obj} changed after the preview")
        current, wanted = self.revisions.current, self.revisions.wanted
        if [await history.read_record(self.helm, number) for number in (0, wanted.revision)] != [current, wanted]:
            raise Refusal("ReleaseChanged", "its history changed after the preview")

    async def _list_surprises(self) -> list[str]:
        made, wanted = await history.read_record(self.helm), self.revisions.wanted
        if (made.objects, made.hooks) != (wanted.objects, wanted.hooks):
            return [f"revision {made.revision} is not a copy of the previewed revision {wanted.revision}"]
        found = [(obj, await fetch_object(self.cluster, obj.address)) for obj in self.objects]
        return [surprise for obj, live in found for surprise in obj.list_surprises(live)]

    async def _advise_after_failure(self) -> str:
        wanted = self.revisions.wanted
        command = format_command(self.helm, wanted.revision, is_server_side=wanted.is_server_side)
        try:
            last = await history.read_record(self.helm)
        except HelmFailed, Refusal:
            last = None
        if last and last.status == "pending-rollback":
            return (
                f"a hook failed, and Helm refuses every upgrade while revision {last.revision} is pending-rollback; "
                f"correct the hook and run `{command}`, or add --no-hooks to skip it"
            )
        return f"some objects may be rolled back and others not; correct the cause, and run `{command}`"


def format_command(helm: Helm, revision: int, *, is_server_side: bool) -> str:
    """Return the command with which a user repeats a rollback."""
    return (
        f"helm rollback {helm.release} {revision} -n {helm.namespace}{' --force-conflicts' if is_server_side else ''}"
    )


async def prepare_rollback(
    cluster: Cluster, helm: Helm, plan: Plan, steps: Sequence[Step], *, is_undo: bool
) -> Rollback | None:
    """Dry-run the steps' rollback or its undo, or return None if it has already run.

    Raises ``Refusal``, ``AccessDenied``, ``HelmFailed`` or ``ClusterError``.
    """
    workloads = [(step, await read_situation(cluster, step.target, with_callers=False)) for step in steps]
    progress = {assess_rollback(step, situation.target) for step, situation in workloads}
    current = await history.read_record(helm)
    history.require_settled(current)
    if progress == {Progress.IN_EFFECT if is_undo else Progress.REVERTED}:
        return None
    if not is_undo:
        revisions = await history.find_upgrade(helm, current, plan, workloads)
    elif progress == {Progress.REVERTED}:
        revisions = await history.find_undo(helm, current, plan)
    else:
        raise Refusal("ReleaseChanged", "it was changed again after the rollback")
    wanted = revisions.wanted
    dry_run = DryRun(cluster, helm.namespace, helm.release, wanted.is_server_side)
    objects = await dry_run.pair(current.objects, wanted.objects)
    hooks = [hook for hook in wanted.hooks if hook.rollback_events]
    runs = list(zip(hooks, await dry_run.pair((), [hook.manifest for hook in hooks]), strict=True))
    await require_access(cluster, _iter_requests(dry_run, objects, runs))
    templates = [(step, history.get_restored_template(plan, step, s)) for step, s in workloads if not is_undo]
    return Rollback(cluster, helm, revisions, [await dry_run.predict(obj) for obj in objects], runs, templates)


def _iter_requests(
    dry_run: DryRun, objects: Sequence[ReleaseObject], hooks: Sequence[HookRun]
) -> Iterator[tuple[str, Address]]:
    yield from ((verb, Address(kinds.SECRET, dry_run.namespace, "")) for verb in ("create", "update"))  # The history.
    for obj in objects:
        yield from dry_run.iter_requests(obj)
    for at in (obj.address for _, obj in hooks):
        yield from ((verb, at) for verb in ("create", "delete", *(["patch"] if dry_run.is_server_side else [])))
        yield from ((verb, Address(at.kind, at.namespace, "")) for verb in ("list", "watch"))
