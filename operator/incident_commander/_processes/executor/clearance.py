"""Atomic guard evaluation and reservation of a plan's target and concurrency slot."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from datetime import timedelta
from itertools import takewhile

from incident_commander._core.ports import ChangeHistory, Clock, Cluster
from incident_commander._core.ports.freshness import require_fresh_reads
from incident_commander._facts.collect.service import read_state
from incident_commander._facts.metrics.service.pods import measure_state
from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander._fixes.actions.deployers.leftovers import describe_step_leftovers
from incident_commander._fixes.actions.helm_drift import find_outdated_release
from incident_commander._fixes.guards.chain import AFTER_UNDO, CHAIN
from incident_commander._fixes.guards.gather import read_breaker, read_runbook, read_target_context
from incident_commander._fixes.guards.guard import Guard
from incident_commander._fixes.guards.past_attempts import is_being_written, touches
from incident_commander._fixes.planning.blast_radius import compute_impact
from incident_commander._fixes.planning.policy import get_bounds
from incident_commander._fixes.verification.service.baseline import choose_pods_before
from incident_commander._processes.executor import gather, record
from incident_commander._processes.executor.check import (
    Cleared,
    Reading,
    dry_run_step,
    evaluate_guards,
    read_step,
    verify_plan,
)
from incident_commander._processes.executor.claims import Claims
from incident_commander._processes.executor.cluster import cache_reads
from incident_commander._processes.executor.ledger import Ledger
from incident_commander._processes.executor.overtaken import require_current_evidence
from incident_commander._processes.executor.undo_check import find_workload
from incident_commander.api.custom_fields import NO_CUSTOM_FIELDS, CustomFields
from incident_commander.api.effect import WorkloadState
from incident_commander.api.incident import Attempt, Incident
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, Plan, Step
from incident_commander.errors import Refusal

MAX_READ_AGE = timedelta(seconds=2)
"""Maximum age of a read before a write. Older data is read again."""

_MAX_CONCURRENT_READS = 4
"""Each read holds all pods of a namespace, so this bounds memory."""


class Clearance:
    """Clears plans for execution, one at a time.

    ``gate`` is held only while the guards run and the ledger records the reservation. Limits are therefore exact, and
    no Incident waits for another's dry runs or writes.
    """

    def __init__(
        self,
        cluster: Cluster,
        clock: Clock,
        ledger: Ledger,
        claims: Claims,
        gate: asyncio.Lock,
        operator_namespace: str,
        disabled_actions: frozenset[ActionName],
        history: ChangeHistory | None,
        custom_fields: CustomFields = NO_CUSTOM_FIELDS,
        reverts_objects: bool = False,
        fix_proposals: bool = False,
    ) -> None:
        self._cluster = cluster
        self._clock = clock
        self._ledger = ledger
        self._claims = claims
        self._gate = gate
        self._read_slots = asyncio.Semaphore(_MAX_CONCURRENT_READS)
        self._operator_namespace = operator_namespace
        self._disabled = disabled_actions
        self._custom_fields = custom_fields
        self._reverts_objects = reverts_objects
        self.fix_proposals = fix_proposals
        self.history = history

    @property
    def operator_namespace(self) -> str:
        """The namespace of the circuit breaker."""
        return self._operator_namespace

    async def clear_plan(self, incident: Incident) -> tuple[Plan, Attempt, list[Cleared]]:
        """Run all pre-write checks on the Incident's plan and reserve its targets.

        Returns the plan, a new execution attempt and the checked steps.

        Raises ``GuardDeferred``, ``Denied``, ``Refusal`` (InvalidCertificate, PlanStale, ...) or ``ClusterError``.
        """

        async def read() -> tuple[Plan, list[Reading], WorkloadState | None]:
            """Verify the plan's quorum certificate and recompute each step from live objects."""
            snapshot, unverified = cache_reads(self._cluster), incident.status.plan
            if unverified is not None:
                # Prefetch concurrently. No result is used until the certificate has been verified.
                step_reads = (
                    self._read_step(snapshot, incident, unverified, step) for step in _list_required_steps(unverified)
                )
                other_reads = (gather.read_agents(snapshot), read_runbook(snapshot, unverified.runbook))
                targets = (incident.spec.target_ref, unverified.object, *(step.target for step in unverified.steps))
                await asyncio.gather(
                    asyncio.gather(*step_reads, *other_reads, return_exceptions=True),
                    self._ledger.recall(filter(None, targets)),
                )
            plan = await verify_plan(
                snapshot, incident, self._clock.now(), self.history, fix_proposals=self.fix_proposals
            )
            readings = [await self._read_step(snapshot, incident, plan, step) for step in _list_required_steps(plan)]
            return plan, readings, await self._read_state(snapshot, find_workload(incident, plan), readings)

        def decide(inputs: tuple[Plan, list[Reading], WorkloadState | None]) -> tuple[Plan, Attempt, list[Cleared]]:
            """Evaluate the guards for every step, then create the attempt and reserve its targets."""
            plan, readings, before = inputs
            require_current_evidence(incident, plan, self._ledger.history())
            cleared = [self._evaluate_guards(reading, incident, plan) for reading in readings]
            if before is not None and plan.fix_proposal:
                before = choose_pods_before(
                    before, (past.attempt for past in self._ledger.history()), self._clock.now()
                )
            attempt = record.new_attempt(incident, plan, self._clock.now()).model_copy(update={"before": before})
            for index, checked in enumerate(cleared):
                release = find_outdated_release(checked.step, checked.target)
                leftovers = describe_step_leftovers(checked.step, readings[index].context.situation) or None
                attempt = record.with_step(attempt, index, helm_release=release, leftovers=leftovers)
            self._ledger.reserve(incident, attempt)
            return plan, attempt, cleared

        plan, attempt, cleared = await self._decide_under_lock(read, decide)
        try:
            for cleared_step in cleared:
                await dry_run_step(
                    self._cluster, cleared_step, is_for_git=plan.delivery is not None, history=self.history
                )
        except BaseException:
            self._ledger.release(incident, attempt)
            raise
        return plan, attempt, cleared

    async def clear_step(self, incident: Incident, plan: Plan, step: Step, *, is_for_git: bool = False) -> Cleared:
        """Re-check the guards and dry-run one step of a running attempt. Raises the same errors as ``clear_plan``."""

        async def read() -> Reading:
            return await self._read_step(cache_reads(self._cluster), incident, plan, step)

        cleared = await self._decide_under_lock(read, lambda reading: self._evaluate_guards(reading, incident, plan))
        await dry_run_step(self._cluster, cleared, is_for_git=is_for_git, history=self.history)
        return cleared

    async def clear_leftover(self, snapshot: Cluster, incident: Incident, pod: TargetRef) -> None:
        """Check the removal of an undone fix's pod as a DeletePod step. Raises the same errors as ``clear_plan``."""
        if incident.status.plan is None:
            raise Refusal("NoCertificate", "the Incident's status has no plan")
        context = await read_target_context(snapshot, incident, pod)
        breaker, _ = await read_breaker(snapshot, self._operator_namespace)
        now, bounds = self._clock.now(), get_bounds(context.policy)
        step = CATALOGUE[ActionName.DELETE_POD].plan(
            context.situation, {}, bounds=bounds, issued_at=now, step_name="remove"
        )
        plan = incident.status.plan.model_copy(update={"steps": [step], "blast_radius": None, "issued_at": now})
        self._evaluate_guards(Reading(step, context, breaker), incident, plan, AFTER_UNDO)
        impact = compute_impact(plan, step, context.situation)
        if impact.differences:
            raise Refusal("RestartUnwanted", impact.differences[0])
        if impact.replica_data:
            raise Refusal("LocalData", f"{pod} keeps data in {impact.replica_data[0]}, an emptyDir")

    def is_target_busy(self, attempt: Attempt) -> bool:
        """Return True if a fix or an undo is running on a target of this finished attempt."""
        uids = [step.target.uid for step in attempt.steps if step.target.uid]
        others = (past for past in self._ledger.history() if past.attempt.id != attempt.id)
        return any(is_being_written(past) and touches(past.attempt, uids) for past in others)

    def expired(self, cleared: Cleared) -> bool:
        """Return True if a step's guard checks are too old and must be repeated before the write."""
        return self._clock.now() - cleared.at > MAX_READ_AGE

    async def _read_step(self, snapshot: Cluster, incident: Incident, plan: Plan, step: Step) -> Reading:
        """Recompute a step from live objects, including ConfigMaps if the RevertChange action is enabled."""
        with_config = ActionName.REVERT_CHANGE not in self._disabled
        return await read_step(
            snapshot, incident, plan, step, self._operator_namespace, self.history, with_config=with_config
        )

    async def _read_state(
        self, snapshot: Cluster, workload: TargetRef | None, readings: Sequence[Reading]
    ) -> WorkloadState | None:
        """Return the workload's state before the fix, reading it only if no step has."""
        situation = next((r.context.situation for r in readings if r.step.target == workload), None)
        if situation is not None:
            return measure_state(situation.target, situation.related, self._clock.now())
        return await read_state(snapshot, workload, self._clock.now()) if workload is not None else None

    async def _decide_under_lock[T, R](self, read: Callable[[], Awaitable[R]], decide: Callable[[R], T]) -> T:
        """Call ``read``, then ``decide`` while holding the lock. Read again if the inputs went stale meanwhile."""
        while True:
            async with self._read_slots:
                with require_fresh_reads():
                    inputs, read_at = await read(), self._clock.now()
            async with self._gate:
                if self._clock.now() - read_at <= MAX_READ_AGE:
                    return decide(inputs)

    def _evaluate_guards(
        self, reading: Reading, incident: Incident, plan: Plan, chain: Sequence[tuple[str, Guard]] = CHAIN
    ) -> Cleared:
        history, now = self._ledger.history(), self._clock.now()
        taken_over = self._claims.list_active(now)
        return evaluate_guards(
            reading,
            incident,
            plan,
            history,
            now,
            self._operator_namespace,
            self._disabled,
            taken_over,
            chain,
            self._custom_fields,
            self._reverts_objects,
        )


def _list_required_steps(plan: Plan) -> list[Step]:
    """Return the steps before the trailing pod replacements, which can only be cleared once the fix is written."""
    return [plan.steps[0], *takewhile(lambda step: not step.replaces_stuck_pod, plan.steps[1:])]
