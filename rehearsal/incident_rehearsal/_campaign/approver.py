"""The writes that ``kubectl incident approve`` and ``undo`` make for a delegated plan, as on-call's own requests."""

from collections.abc import Sequence
from contextlib import suppress

from incident_commander._core.ports import Object, PatchType
from incident_commander._facts.changes.edited import list_edits
from incident_commander._fixes.actions.delegated.progress import Progress, find_reverting_change, read_progress
from incident_commander._fixes.actions.restore.combine import combine_changes
from incident_commander._fixes.actions.restore.compute import Restore, RestoreRefused
from incident_commander._fixes.journal.memory import Memory
from incident_commander.api import kinds
from incident_commander.api.delegation import RecordedRevert
from incident_commander.api.incident import Attempt, Incident, Phase, StepOutcome, StepRecord
from incident_commander.api.kinds import Kind
from incident_commander.api.names import (
    ANNOTATION_RESTARTED_AT,
    ANNOTATION_RETRIED_AT,
    FIELD_MANAGER_REVERT,
    OPERATOR_NAMESPACE,
)
from incident_rehearsal._campaign.site import Site
from incident_rehearsal._campaign.users import ON_CALL
from incident_rehearsal._campaign.workload import KINDS, Workload
from incident_rehearsal._simulator.engine import Engine
from incident_rehearsal._simulator.objects import dig, kube_time, name_of, namespace_of
from incident_rehearsal._simulator.store import WatchEvent

_COMPONENT = "approver"


class Approver:
    """Carries out each delegated plan that a user approved or asked to undo. A refused revert writes nothing.

    It joins the engine with the first such plan, so that it does not change the schedule of other trials.
    """

    def __init__(self, site: Site, engine: Engine) -> None:
        self._site, self._engine, self._world = site, engine, site.world
        self._cluster = site.world.cluster(ON_CALL)
        self._finished: set[tuple[str, str, bool]] = set()
        site.world.api.store.watch(self._join_engine)

    async def reconcile(self, namespace: str, name: str) -> None:
        """Write the steps that the executor has cleared, or undo the applied ones. A failed request is retried."""
        incident = Incident.model_validate(self._world.api.store.get(kinds.INCIDENT, namespace, name) or {})
        for attempt in (a for a in incident.status.execution.attempts[-1:] if a.is_delegated):
            is_undo = attempt.outcome is StepOutcome.APPLIED and incident.undo_asked(attempt)
            key = (incident.key, attempt.id, is_undo)
            if key not in self._finished and (is_undo or _is_cleared(incident, attempt)):
                with suppress(RestoreRefused):
                    await self._carry_out(attempt.steps, is_undo=is_undo)
                self._finished.add(key)

    def _join_engine(self, event: WatchEvent) -> None:
        is_first = event.kind is kinds.INCIDENT and _COMPONENT not in self._engine.components
        if is_first and dig(event.object, "status", "execution", "attempts", -1, "steps", 0, "delegation"):
            self._world.clock.after(0, self._start)

    def _start(self) -> None:
        if _COMPONENT not in self._engine.components:
            self._engine.add(_COMPONENT, lambda: self)

    async def _carry_out(self, steps: Sequence[StepRecord], *, is_undo: bool) -> None:
        history = Memory(self._cluster, self._world.clock.now, OPERATOR_NAMESPACE)
        expected = Progress.REVERTED if is_undo else Progress.IN_EFFECT
        steps = [step for step in steps if await read_progress(self._cluster, history, step) is expected]
        reverts = [(step, step.delegation.revert) for step in steps if step.delegation]
        restores = [await self._compute(history, revert, is_undo=is_undo) for _, revert in reverts if revert]
        for restore in filter(None, restores):
            await self._write(restore)
        for key in dict.fromkeys(f"{step.target.namespace}/{step.target.name}" for step in steps):
            if (workload := self._site.workloads.get(key)) and workload.read():
                await (self._follow_up(workload, restores) if restores else self._roll_back(workload))

    async def _compute(self, history: Memory, revert: RecordedRevert, *, is_undo: bool) -> Restore | None:
        ref = revert.object
        versions = await history.versions(revert.kind, ref.namespace, ref.name)
        newest = {change.id: change for change in reversed(list_edits(versions))}
        changes = [find_reverting_change(revert, versions)] if is_undo else list(map(newest.get, revert.changes))
        live = self._world.api.store.get(revert.kind, ref.namespace, ref.name)
        return combine_changes(live, list(filter(None, changes)), is_autoscaled=False) if all(changes) else None

    async def _write(self, restore: Restore) -> None:
        subject = restore.live or restore.result or {}
        address = (restore.kind, namespace_of(subject))
        if restore.live is None:
            await self._cluster.create(*address, subject, field_manager=FIELD_MANAGER_REVERT)
        elif restore.result is None:
            await self._cluster.delete(*address, name_of(subject))
        else:
            await self._patch(restore.kind, subject, list(restore.patch), FIELD_MANAGER_REVERT)

    async def _follow_up(self, workload: Workload, restores: Sequence[Restore | None]) -> None:
        """Restart the reader of a reverted ConfigMap, or end the backoff of a controller that lacks pods."""
        now, kind = kube_time(self._world.clock.now()), KINDS[workload.spec.kind]
        configs = {name_of(r.live) for r in restores if r and r.live and r.kind == kinds.CONFIG_MAP}
        if workload.parts.get("ConfigMap") in configs and "template" in workload.read()["spec"]:
            restart = {"spec": {"template": {"metadata": {"annotations": {ANNOTATION_RESTARTED_AT: now}}}}}
            await self._patch(kind, workload.read(), restart, FIELD_MANAGER_REVERT)
        elif dig(workload.read(), "status", "replicas") != dig(workload.read(), "spec", "replicas"):
            retry = {"metadata": {"annotations": {ANNOTATION_RETRIED_AT: now}}}
            await self._patch(kind, workload.read(), retry, FIELD_MANAGER_REVERT)

    async def _roll_back(self, workload: Workload) -> None:
        """Restore what Helm's last revision replaced. As with Helm, a second rollback undoes the first."""
        replaced = {kind: workload.read(kind) for kind in workload.before_upgrade}
        for kind, old in sorted(workload.before_upgrade.items(), key=lambda item: "spec" in item[1]):
            path = ("spec", "template") if "spec" in old else ("data",)
            operation = {"op": "replace", "path": "/" + "/".join(path), "value": dig(old, *path)}
            await self._patch(KINDS[kind], old, [operation], "helm")
        workload.before_upgrade, workload.declared = replaced, workload.read()

    async def _patch(self, kind: Kind, obj: Object, patch: object, manager: str) -> None:
        patch_type = PatchType.JSON if isinstance(patch, list) else PatchType.MERGE
        await self._cluster.patch(
            kind, namespace_of(obj), name_of(obj), patch, patch_type=patch_type, field_manager=manager
        )


def _is_cleared(incident: Incident, attempt: Attempt) -> bool:
    approval = incident.spec.approval
    is_approved = approval is not None and (approval.decision, approval.plan_digest) == ("Approve", attempt.plan_digest)
    return is_approved and attempt.outcome is StepOutcome.INTENDED and incident.status.phase is Phase.EXECUTING
