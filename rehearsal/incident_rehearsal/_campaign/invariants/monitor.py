"""The monitor that checks all invariants during and after a simulation."""

from collections.abc import Callable, Collection, Iterator, Sequence
from datetime import timedelta
from typing import Any

from incident_commander._fixes.gitops.source import APPLICATION
from incident_commander.api import kinds
from incident_commander.api.incident import Incident, Phase, StepOutcome
from incident_commander.api.jobs import JobStage
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import GitOps
from incident_rehearsal._campaign.invariants.authority.delegation import (
    DelegationMonitor,
    check_operator_write,
    check_start,
    find_delegated_attempt,
)
from incident_rehearsal._campaign.invariants.authority.requests import RequestMonitor
from incident_rehearsal._campaign.invariants.authority.reverts import check_reverter
from incident_rehearsal._campaign.invariants.authority.stops import check_stop
from incident_rehearsal._campaign.invariants.consent import (
    check_consent,
    check_new_intent,
)
from incident_rehearsal._campaign.invariants.custom_fixes import check_custom_fix
from incident_rehearsal._campaign.invariants.effects import EffectMonitor
from incident_rehearsal._campaign.invariants.gitops import GitOpsMonitor, is_gitops_control
from incident_rehearsal._campaign.invariants.leaks import check_forecast, check_leaks, check_tenancy
from incident_rehearsal._campaign.invariants.limits import check_limits
from incident_rehearsal._campaign.invariants.outcomes import check_audit, check_progress
from incident_rehearsal._campaign.invariants.paging import (
    check_pages,
    check_recovery,
    check_resolved_page,
    list_pagers,
    measure_stale_pages,
)
from incident_rehearsal._campaign.invariants.quorum import check_quorum
from incident_rehearsal._campaign.invariants.scope import Scope
from incident_rehearsal._campaign.invariants.writes import (
    Write,
    check_protocol,
    check_removal_protocol,
    check_undo,
    find_last_source_write,
    is_foreign,
    list_recorded_steps,
    removes_leftover,
)
from incident_rehearsal._campaign.model import Disruption, Violation
from incident_rehearsal._simulator.engine import RESYNC_SECONDS
from incident_rehearsal._simulator.faults import Call
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.objects import annotations_of, dig, name_of
from incident_rehearsal._simulator.store import WatchEvent
from incident_rehearsal._simulator.system import EXECUTOR, RehearsedSystem

_MAX_READ_AGE = timedelta(seconds=3)
_MAX_DELIVERY_TIME = timedelta(seconds=30)
_MAX_STALE_PAGE_AGE = timedelta(minutes=20)
"""Outlasts the time for which a page stays open in case the workload flaps."""


class InvariantMonitor:
    """Checks every write as the API server accepts it. Create the monitor before the system runs.

    ``canaries`` are secrets to search for besides the credentials found in workloads and ConfigMaps.
    ``has_harmed`` returns whether the plan with a given digest has made its services worse.
    """

    def __init__(
        self,
        system: RehearsedSystem,
        disruptions: Sequence[Disruption] = (),
        canaries: Collection[str] = (),
        has_harmed: Callable[[str], bool] = lambda _: False,
    ) -> None:
        self.writes: list[Write] = []
        self._check_jobs: list[Write] = []
        self._system = system
        self._world = system.world
        self._store = system.world.api.store
        self._canaries = canaries
        self._has_harmed = has_harmed
        self._liars = {entry.params.get("agent", "coordinator") for entry in disruptions if "lie" in entry.params}
        self._violations: list[Violation] = []
        self._statements: dict[str, None] = {}
        self._effects = EffectMonitor(system.world)
        self._delegation = DelegationMonitor(system.world)
        self.requests = RequestMonitor(system.world)
        self._gitops = GitOpsMonitor(system, system.gitops) if system.gitops else None
        self._store.watch(self._handle_event)
        system.engine.receiver = self._receive_alerts
        for pager in list_pagers(system):
            pager.on_resolve = lambda notice: self._violations.extend(check_resolved_page(system, notice))

    def is_calm(self) -> bool:
        """Return True if the operator has had time to recover from disruptions and to resolve stale pages."""
        is_recovered = self._measure_undisrupted_seconds() > RESYNC_SECONDS
        return is_recovered and all(is_overdue for _, is_overdue in self._list_stale_pages())

    def finish(self) -> list[Violation]:
        """Return all violations so far. Liveness and open pages are not checked soon after a disruption."""
        return list(dict.fromkeys([*self._violations, *self._check_final_state()]))

    def _measure_undisrupted_seconds(self) -> float:
        return self._world.clock.elapsed() - self._world.faults.disrupted_until_seconds

    def _list_stale_pages(self) -> Iterator[tuple[str, bool]]:
        """Yield each Incident with an open page for a healthy workload, and whether resolving it is overdue."""
        for key, age in measure_stale_pages(self._system):
            yield (
                key,
                min(age.total_seconds(), self._measure_undisrupted_seconds()) > _MAX_STALE_PAGE_AGE.total_seconds(),
            )

    def _check_final_state(self) -> Iterator[Violation]:
        """Check for leaks, wrongly quarantined agents, wrong pages, stuck Incidents and unverifiable records.

        The last three need an honest coordinator and one resync since the last injected operator fault.
        """
        yield from check_leaks(self._system, self._canaries, self._statements)
        if self._gitops is not None:
            yield from self._gitops.finish(is_settled=self._measure_undisrupted_seconds() > RESYNC_SECONDS)
        incidents = self._system.incidents()
        for incident in incidents:
            yield from check_tenancy(incident)
            yield from check_forecast(self._system, incident)
        for agent in self._store.scan(kinds.AGENT):
            if (quarantine := dig(agent, "status", "quarantine")) and name_of(agent) not in self._liars:
                yield Violation("honest-agent-quarantined", f"{name_of(agent)}: {quarantine['message']}")
        if "coordinator" in self._liars or self._measure_undisrupted_seconds() <= RESYNC_SECONDS:
            return
        for key, is_overdue in self._list_stale_pages():
            if is_overdue:
                yield Violation("paging", f"the target of {key} has long been healthy, but its page is open")
        now = self._world.clock.now()
        skew = max(abs(clock.offset) for clock in self._system.clocks.values())
        yield from check_pages(self._system, now - skew - _MAX_DELIVERY_TIME)
        for incident in incidents:
            yield from check_recovery(self._system, incident)
            yield from check_progress(incident, now - skew, incidents)
            if not self._liars and not skew:
                yield from check_audit(incident, self._store)

    async def _receive_alerts(self, payload: dict[str, Any]) -> None:
        """Deliver a webhook, and require its firing alerts to be stored by the time it is acknowledged."""
        await self._system.receive(payload)
        specs = [incident["spec"] for incident in self._store.scan(kinds.INCIDENT)]
        stored = {alert["fingerprint"] for spec in specs for alert in spec.get("alerts", ())}
        missing = [a for a in payload["alerts"] if a["status"] == "firing" and a["fingerprint"] not in stored]
        if len(missing) > sum(spec.get("omittedAlerts", 0) for spec in specs):
            self._violations.append(Violation("lost-alert", f"no Incident has the alert {missing[0]['labels']}"))

    def _handle_event(self, event: WatchEvent) -> None:
        """Check a stored change, and collect Incident annotations for the leak check."""
        call = self._world.audit.in_flight
        if call is None or not call.user.startswith(service_account("")):
            self._delegation.record_edit(event)
            self._violations.extend(self._effects.observe(event))
            return
        if event.kind is kinds.INCIDENT:
            self._statements.update(dict.fromkeys(annotations_of(event.object).values()))
            self._violations.extend(check_new_intent(event.old, event.object))
            self._violations.extend(self._check_new_recovery(event))
            self._violations.extend(self._check_delegated_attempt(call, event))
        is_requested = (call.resource, call.name) == (event.kind.resource, name_of(event.object))
        if is_requested and is_foreign(call) and not call.ownership_only:
            self._violations.extend(self._check_write(call, event))

    def _check_new_recovery(self, event: WatchEvent) -> Iterator[Violation]:
        """Check a recovery when it is recorded, because the outage may end before the trial does."""
        old, new = (dig(incident, "status", "problem", "recoveredAt") for incident in (event.old, event.object))
        if new != old and "coordinator" not in self._liars and self._measure_undisrupted_seconds() > RESYNC_SECONDS:
            yield from check_recovery(self._system, Incident.model_validate(event.object))

    def _check_delegated_attempt(self, call: Call, event: WatchEvent) -> Iterator[Violation]:
        """Check the record of the approver's steps. Their start clears the write, so it needs a fix's authority."""
        if find_delegated_attempt(event.object) is None:
            return
        incident = Incident.model_validate(event.object)
        attempt = incident.status.execution.attempts[-1]
        yield from self._delegation.check_record(event.old, incident, attempt)
        is_new = attempt.id != dig(find_delegated_attempt(event.old), "id")
        tolerance = _MAX_READ_AGE + abs(self._system.clocks[EXECUTOR].offset)
        for step in attempt.steps if is_new and attempt.outcome is not StepOutcome.REFUSED else ():
            ref, kind = step.target, kinds.find_kind_by_name(step.target.kind)
            live = self._store.get(kind, ref.namespace, ref.name) if kind else None
            target = live or {"kind": ref.kind, "metadata": {"namespace": ref.namespace, "name": ref.name}}
            start = Write(self._world.clock.now(), call, target, target, incident, attempt, step, tolerance)
            scope = Scope(self._store, start)
            yield from check_start(start)
            yield from check_quorum(scope)
            if live:  # A deleted workload has no labels by which to judge consent.
                # The step does not write to its target, so it causes no drift there.
                yield from (violation for violation in self._check_consent(scope) if violation.invariant != "gitops")
                yield from check_limits(scope, self.writes)

    def _check_write(self, call: Call, event: WatchEvent) -> Iterator[Violation]:
        """Check and record a write to a user's object. Only the executor may make one, for a step it has stored."""
        request = f"{call.verb} of {call.resource} {'/'.join(event.key)}"
        if call.user != service_account(EXECUTOR):
            yield Violation("executor-only", f"{request} by {call.user}")
            return
        if self._gitops is not None and is_gitops_control(event):
            yield from self._gitops.check_control(event)
            return
        reconciled = self._store.get(kinds.INCIDENT, *self._system.engine.reconciling)
        yield from check_operator_write(reconciled, request)
        undo, write = find_last_source_write(event.object, self.writes), self._attribute_write(call, event)
        is_later_plan = undo is not None and write is not None and write.attempt.id != undo.attempt.id
        if undo and not is_later_plan and removes_leftover(call, event.old or event.object, event.object, self.writes):
            yield from self._check_removal(call, event, undo)
            return
        if write is None:
            yield Violation("intent-before-write", f"{request} is not recorded in the Incident")
            return
        if write.step.is_custom_fix:
            yield from check_custom_fix(Scope(self._store, write), [*self._check_jobs, *self.writes])
        if write.is_undo:
            yield from check_undo(write, self.writes)
            if write.is_requested_undo:
                yield from self._effects.observe(event)
            else:
                yield from check_stop(self._store, write)
                fix = next((w for w in self.writes if w.attempt_key == write.attempt_key), None)
                harmful_fix = fix if self._has_harmed(write.attempt.plan_digest) else None
                yield from self._effects.follow(Scope(self._store, write), event, harmful_fix)
        else:
            scope = Scope(self._store, write)
            yield from check_quorum(scope)
            yield from check_reverter(write, reverts_objects=self._system.reverts_objects)
            yield from check_protocol(write, self.writes, self._world.audit.entries)
            yield from self._check_consent(scope)
            yield from self.requests.check(scope)
            yield from check_limits(scope, self.writes)
            yield from self._effects.follow(scope, event)
        (self._check_jobs if write.stage is JobStage.CHECK else self.writes).append(write)

    def _check_consent(self, scope: Scope) -> Iterator[Violation]:
        """Check consent. An attempt may change an object in git under its own pause, or if syncs are manual."""
        gitops = self._system.gitops
        is_paused = gitops is not None and gitops.is_paused(scope.target)
        if gitops is not None and scope.write.attempt.pause is None:
            application = self._store.get(APPLICATION, gitops.namespace, scope.target["metadata"].get("namespace", ""))
            is_manual = application is not None and dig(application, "spec", "syncPolicy", "automated") is None
            is_paused = is_manual and all(spec.git_ops in (GitOps.MITIGATE, GitOps.PATCH) for spec in scope.policies)
        consent = check_consent(scope, self._system.disabled_actions)
        return (violation for violation in consent if violation.invariant != "gitops" or not is_paused)

    def _check_removal(self, call: Call, event: WatchEvent, undo: Write) -> Iterator[Violation]:
        """Hold the removal of an undone fix's pods to the rules for DeletePod, except for a vote and an approval."""
        incident = Incident.model_validate(self._store.get(kinds.INCIDENT, *self._system.engine.reconciling) or {})
        step = undo.step.model_copy(update={"action": ActionName.DELETE_POD})
        target = event.old if event.kind is kinds.POD else undo.after  # Policies select Deployments, not ReplicaSets.
        write = Write(self._world.clock.now(), call, target, event.object, incident, undo.attempt, step, undo.tolerance)
        yield from check_removal_protocol(write, self._world.audit.entries)
        violations = self._check_consent(Scope(self._store, write))
        yield from (violation for violation in violations if violation.invariant != "approval")

    def _attribute_write(self, call: Call, event: WatchEvent) -> Write | None:
        """Match a write to a step of the Incident that the executor is reconciling."""
        incident = Incident.model_validate(self._store.get(kinds.INCIDENT, *self._system.engine.reconciling) or {})
        attempts = incident.status.execution.attempts
        if not attempts or not (steps := list(list_recorded_steps(attempts[-1], event.object))):
            return None
        written = [write.step.name for write in self.writes if write.attempt_key == (incident.key, attempts[-1].id)]
        if incident.status.phase is Phase.EXECUTING:
            step = next((step for step in steps if step.name not in written), steps[0])
        else:
            step = next((step for step in reversed(steps) if written.count(step.name) == 1), steps[0])
        tolerance = _MAX_READ_AGE + abs(self._system.clocks[EXECUTOR].offset)
        return Write(self._world.clock.now(), call, event.old, event.object, incident, attempts[-1], step, tolerance)
