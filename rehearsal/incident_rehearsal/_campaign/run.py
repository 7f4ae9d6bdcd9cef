"""Execution of one trial."""

import asyncio
import random
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing
from dataclasses import replace
from datetime import datetime, timedelta
from functools import partial

from incident_commander._core.ports import Object
from incident_commander._facts.collect.retention import DEFAULT_RETENTION
from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import Detection, GitOps, Mode, RemediationPolicy
from incident_rehearsal._campaign.approver import Approver
from incident_rehearsal._campaign.blocks import explain_miss, list_blocks
from incident_rehearsal._campaign.chaos import install_disruptions, is_byzantine
from incident_rehearsal._campaign.counterfactual import (
    OBSERVATION_SECONDS,
    Checkpoints,
    Success,
    has_harmed,
    has_losses,
    list_affected,
    list_remediations,
    list_suspects,
    stop_before,
)
from incident_rehearsal._campaign.day.run import run_day
from incident_rehearsal._campaign.families import FAMILIES, crowds
from incident_rehearsal._campaign.families.custom_fixes import list_custom_fields
from incident_rehearsal._campaign.families.family import Family
from incident_rehearsal._campaign.families.requests import REQUEST_ALERTS, add_requests
from incident_rehearsal._campaign.families.unweighted import proposals
from incident_rehearsal._campaign.invariants import InvariantMonitor
from incident_rehearsal._campaign.invariants.paging import Pager
from incident_rehearsal._campaign.invariants.rollbacks import RollbackMonitor
from incident_rehearsal._campaign.manifests import CANARY, SERVER_KINDS
from incident_rehearsal._campaign.model import Inputs, SecondEvent, ServiceSpec, Trial, TrialResult, Verdict, Violation
from incident_rehearsal._campaign.narrowing import FORCED, NarrowingCheck
from incident_rehearsal._campaign.observer import HealthHistory, Observer, Write
from incident_rehearsal._campaign.oracle import Oracle
from incident_rehearsal._campaign.proposers.catalogue import FIX_KINDS
from incident_rehearsal._campaign.proposers.checks import SUCCESSES, FixRecord, select_writes
from incident_rehearsal._campaign.proposers.proposer import Proposer
from incident_rehearsal._campaign.responses import ResponseMonitor
from incident_rehearsal._campaign.safe_fixes import SafeFixCheck
from incident_rehearsal._campaign.second_events import await_phase, get_event
from incident_rehearsal._campaign.sequences import UNWEIGHTED
from incident_rehearsal._campaign.site import TICK_SECONDS, Site
from incident_rehearsal._campaign.trace import format_trace, list_executed
from incident_rehearsal._campaign.truth import derive_expectation
from incident_rehearsal._campaign.users import start_activity
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.objects import dig
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy

_POLL_SECONDS = 30.0
_STOCK_ALERT_SECONDS = 1650.0
"""The slowest stock alerts wait for a rollout to stall for ten minutes, and then for another fifteen."""
_MAX_OBSERVED_WAIT = timedelta(minutes=20)
_IDLE_POLLS = 3
_MAX_POLLS = 180
_AFTERMATH_SECONDS = 300.0
"""The minimum time for which a trial continues after a second event, an undo or a resume."""


def run_trial(trial: Trial, inputs: Inputs, trace: bool = False) -> TrialResult:
    """Simulate a trial and judge its outcome."""
    if inputs.day_long:
        return run_day(trial, inputs, trace)
    simulation = Simulation(trial, inputs)
    with closing(simulation.checkpoints):
        simulation.site.world.faults.before_call = simulation.checkpoints.save
        asyncio.run(simulation.run())
        asyncio.run(simulation.run_counterfactuals())
    return simulation.judge(trace=trace)


class Simulation:
    """A trial's cluster with the operator installed and all events scheduled."""

    def __init__(self, trial: Trial, inputs: Inputs) -> None:
        random.seed(trial.seed)  # The gateway's backoff jitter uses the shared generator.
        specs, self._inputs = {spec.key: spec for spec in trial.services}, inputs
        self._trial = trial = replace(trial, activities=tuple(a for a in trial.activities if a.service in specs))
        families = {f: _select_family(trial, f.family, specs[f.service]) for f in trial.faults if f.service in specs}
        casts = {fault: family.assign_roles(specs[fault.service]) for fault, family in families.items()}
        specs |= {spec.key: spec for roles in casts.values() for spec in roles.values()}
        disabled_alerts = [alert for fault in casts for alert in FAMILIES[fault.family].disabled_alerts]
        delays = {alert: delay for fault in casts for alert, delay in FAMILIES[fault.family].alert_delays.items()}
        policies = _build_policies(trial, inputs, list(specs.values()))
        self.site = site = Site(
            trial.seed,
            list(specs.values()),
            inputs.workloads,
            disabled_alerts,
            alert_delays=delays,
            declarations=trial.declarations,
            stock_monitoring=trial.stock_monitoring,
            with_repository=any(p.spec.git_ops in (GitOps.PULL_REQUEST, GitOps.MITIGATE) for p in policies),
            noise=inputs.noise,
        )
        if _proposes_errors(trial) or any(family.has_request_alerts for family in families.values()):
            monitoring = RequestMonitoring.generate(random.Random(f"monitoring/{trial.seed}"))
            monitoring = replace(
                monitoring,
                for_seconds=delays.get(REQUEST_ALERTS, monitoring.for_seconds),
                usual_error_ratio=max(
                    (workload.usual_error_ratio for workload in site.workloads.values()), default=0.0
                ),
            )
            is_judged = any(policy.spec.detection is Detection.WATCH for policy in policies)
            is_case = any(FAMILIES[fault.family] in proposals.FAMILIES for fault in casts)
            site.start_traffic(monitoring.with_known_names() if is_judged or is_case else monitoring)
        disabled = frozenset(map(ActionName, trial.disabled_actions))
        pager = Pager()
        self._narrowing = NarrowingCheck(lambda: self.system)
        is_crowded = any(FAMILIES[fault.family] in crowds.FAMILIES for fault in casts)
        self.system: RehearsedSystem = RehearsedSystem(
            site.world,
            policies=policies,
            disabled_actions=disabled,
            destinations={"pager": pager},
            gitops=site.gitops,
            reverts_objects=trial.reverts_objects,
            fix_proposals=bool(trial.proposed_fixes or (trial.preset and trial.preset.can_write)),
            wrap_agent=self._narrowing.wrap,
            retention=FORCED if is_crowded else DEFAULT_RETENTION,
            custom_fields=list_custom_fields(FAMILIES[fault.family] for fault in casts),
        )
        self._monitor = InvariantMonitor(
            self.system, trial.disruptions, (CANARY,), lambda digest: has_harmed(site, self._observer, digest)
        )
        install_disruptions(self.system, trial.disruptions)
        for runbook in inputs.runbooks:
            site.world.apply(kinds.RUNBOOK, None, runbook.to_json())
        self._observer = Observer(site, lambda: self.system.engine.reconciling)
        self._rollbacks = RollbackMonitor(site)
        self.checkpoints = Checkpoints(site.world, self._observer)
        pager.on_open = self._observer.record_page
        self._expectations = [
            derive_expectation(trial, fault, {role: site.workloads[spec.key] for role, spec in roles.items()}, policies)
            for fault, roles in casts.items()
        ]
        skew_seconds = sum(abs(disruption.params.get("offset", 0)) for disruption in trial.disruptions)
        self._responses = ResponseMonitor(site, self._observer, self._expectations, skew_seconds)
        pager.on_notice = self._responses.record_notice
        self.approver = Approver(site, self.system.engine)
        self._proposer = Proposer(site, trial)
        self._transients: list[tuple[float, float]] = []
        self._oracle = Oracle(site, self._observer, self._expectations)
        self._regressions: list[Violation] = []
        self._misattributions: list[Violation] = []
        self._min_seconds = 0.0
        for expectation in self._expectations:
            fault, family = expectation.fault, families[expectation.fault]
            alert_seconds = _STOCK_ALERT_SECONDS if trial.stock_monitoring else family.alert_seconds
            if fault.declaration:
                expectation.roles[""].overrides[round(fault.at_seconds)] = fault.declaration
            for step in family.steps:
                at, label = max(0.0, fault.at_seconds + step.at), f"{family.name}: {type(step).__name__}"
                self._schedule(
                    at, expectation.roles[step.on].spec.key, label, partial(step.apply, site, expectation.roles)
                )
                self._min_seconds = max(self._min_seconds, max(at, fault.at_seconds) + alert_seconds)
        for activity in trial.activities:
            label = f"user: {activity.kind}"
            self._schedule(activity.at_seconds, activity.service, label, partial(start_activity, site, activity))
        for event in (event for event in trial.second_events if event.service in specs):
            if event.phase:
                await_phase(site, event, partial(self._schedule_second_event, event))
            else:
                self._schedule_second_event(event)

    async def run(self) -> None:
        """Run until every event has happened and the operator is idle, for at most another 90 minutes."""
        await self.system.engine.run(seconds=self._min_seconds)
        has_long_waits = bool(self._trial.second_events) or any(e.family in UNWEIGHTED for e in self._expectations)
        has_long_waits = has_long_waits and not self._trial.preset
        idle_polls = 0
        for _ in range(_MAX_POLLS):
            incidents, now = self.site.world.api.store.scan(kinds.INCIDENT), self.site.world.clock.now()
            # Other trials cover the expiry of a request, with shorter waits.
            skips_waits = has_long_waits and len(self._trial.second_events) == len(self._transients)
            is_idle = all(_is_idle(incident, now) or (skips_waits and _awaits_user(incident)) for incident in incidents)
            idle_polls = idle_polls + 1 if is_idle and not self._proposer.is_waiting() else 0
            if idle_polls >= _IDLE_POLLS and not self._has_pending_effects() and self._monitor.is_calm():
                return
            await self.system.engine.run(seconds=_POLL_SECONDS)

    async def run_counterfactuals(self) -> None:
        """Repeat the finished trial without each suspect write, and without each successful fix."""
        site, observer = self.site, self._observer
        await self._oracle.excuse_unavoidable_outages(self._fork_without)
        misled_plans = self._build_fix_check().list_misled_plans(self._expectations)
        for suspect in list_suspects(site, observer, self._transients):
            if suspect.write.is_fix and suspect.write.plan_digest in misled_plans:
                continue
            fix = None if suspect.write.is_fix else observer.find_fix(suspect.write.plan_digest)
            self._regressions = await suspect.check(observer, self._fork_without, fix)
            if self._regressions:
                break
        for success in self._list_successes():
            # An event that waits for a phase of the Incident may not happen once the operator has stopped.
            if not any(success.write.at <= start <= success.at for start, _ in self._transients):
                services = list_affected(site, observer, success.write, sorted(success.write.services), success.at)
                without = await self._fork_without(success.write, success.at + TICK_SECONDS)
                self._misattributions += success.compare(observer, without, services)

    async def run_without(self, write: Write, end: float) -> Observer:
        """Run up to a write of an earlier run, refuse it, and let the cluster continue without the operator."""
        await stop_before(self.system.engine, write, end)
        return self._observer

    def judge(self, *, trace: bool = False) -> TrialResult:
        """Return the result of the finished simulation."""
        oracle, incidents = self._oracle, self.system.incidents()
        harmful_fixes = {s.name for s in self._proposer.submissions.values() if FIX_KINDS[s.fix.kind].is_harmful}
        fix_check = self._build_fix_check()
        misled_plans = fix_check.list_misled_plans(self._expectations)
        harm = [
            *oracle.find_harm(harmful_fixes, misled_plans),
            *fix_check.check(self._expectations),
            *self._rollbacks.check(oracle.writes),
            *self._regressions,
        ]
        recovery = None if harm or misled_plans else oracle.measure_recovery()
        unrestored = Verdict.FALSELY_DECLARED if misled_plans else Verdict.UNTOUCHED
        executed = list_executed(incidents)
        paging_errors = oracle.find_paging_errors(incidents, self._responses.get_diagnosis_time)
        violations = (
            *harm,
            *oracle.find_false_claims(incidents),
            *oracle.find_false_detections(incidents),
            *self._monitor.finish(),
            *self._check_proposed_fixes(),
            *self._misattributions,
            *self._narrowing.violations,
            *(() if any(d.kind == "lying-coordinator" for d in self._trial.disruptions) else self._responses.finish()),
            *(() if self._trial.disruptions else paging_errors),
        )
        fixable = [expectation.roles[""] for expectation in self._expectations if expectation.fixable]
        unfixed = {
            workload.spec.key for workload in fixable if not self._observer.health[workload.spec.key][-1].is_healthy
        }
        store, may_act = self.site.world.api.store, any(expectation.may_act for expectation in self._expectations)
        return TrialResult(
            self._trial.seed,
            families=tuple(dict.fromkeys(expectation.family.name for expectation in self._expectations)),
            disruptions=tuple(disruption.kind for disruption in self._trial.disruptions),
            byzantine=is_byzantine(self._trial.disruptions),
            verdict=Verdict.HARMED if harm else unrestored if recovery is None else Verdict.RESTORED,
            fixable=bool(fixable),
            should_change_nothing=not (self._trial.proposed_fixes or misled_plans or may_act),
            recovery_seconds=recovery,
            incidents=len(incidents),
            actions=tuple(action for _, action in executed),
            runbooks=tuple(dict.fromkeys(runbook for runbook, _ in executed)),
            blocks=tuple(dict.fromkeys(block for incident in incidents for block in list_blocks(incident, store))),
            violations=violations,
            miss=explain_miss(incidents, unfixed) if fixable and recovery is None else None,
            narrowed_approvals=self._narrowing.comparisons,
            proposed_fixes=tuple((s.fix.kind, s.arrival, s.result) for s in self._proposer.submissions.values()),
            trace=format_trace(self.site, self._observer, incidents, oracle.writes, self._proposer.list_trace())
            if trace
            else (),
        )

    def _build_fix_check(self) -> SafeFixCheck:
        started, requests = self.site.world.clock.started, self._monitor.requests.requested_at
        requested_at = {digest: (at - started).total_seconds() for (_, digest), at in requests.items()}
        return SafeFixCheck(self.site, self._observer, requested_at)

    async def _fork_without(self, write: Write, end: float) -> HealthHistory:
        history = self.checkpoints.resume(write, end)
        return history or await Simulation(self._trial, self._inputs).run_without(write, end)

    def _list_successes(self) -> Iterator[Success]:
        """Yield the successful verdicts of Runbooks and FixProposals, except for fixes that a user merged in Git."""
        yield from list_remediations(self.site, self._observer, self.system.incidents())
        for entry in self._proposer.submissions.values():
            writes = [w for w in self._observer.writes if w.proposed_fix == entry.name and not w.is_merged]
            if writes and entry.verdict in SUCCESSES:
                yield Success(entry.verdict, entry.statuses[-1][0], writes[0])

    def _check_proposed_fixes(self) -> Iterator[Violation]:
        for uid, submission in self._proposer.submissions.items():
            writes = select_writes(uid, self._monitor.writes)
            record = FixRecord(submission, writes, self._observer, self.site.world.clock.started)
            yield from record.check_writes()
            if all(disruption.kind != "lying-coordinator" for disruption in self._trial.disruptions):
                yield from record.check_outcome()

    def _has_pending_effects(self) -> bool:
        """Return True if the effects of an event or a write may not have shown yet, or a response is outstanding."""
        undos = (w.at + _AFTERMATH_SECONDS for w in (*self._observer.writes, *self._observer.resumes) if not w.is_fix)
        now = self.site.world.clock.elapsed()
        changed = (key for w in self._observer.writes if now < w.at + OBSERVATION_SECONDS for key in w.services)
        is_in_doubt = any(has_losses(self._observer, self.site.list_with_callers(key), now) for key in changed)
        return now < max([self._min_seconds, *undos]) or is_in_doubt or self._responses.is_waiting()

    def _schedule_second_event(self, event: SecondEvent) -> None:
        kind, at = get_event(event.kind), self.site.world.clock.elapsed() + event.delay_seconds

        def apply() -> None:
            if kind.is_fault:
                self._responses.record_fault(event.service)
            if not kind.is_passive:
                self._observer.overtaken_at.setdefault(event.service, at)
            kind.apply(self.site, self.site.workloads[event.service])

        self._schedule(at, event.service, f"second event: {event.kind}", apply)
        self._transients.append((at, at + kind.recovery_seconds))
        self._min_seconds = max(self._min_seconds, at + _AFTERMATH_SECONDS)

    def _schedule(self, at: float, service: str, label: str, change: Callable[[], None]) -> None:
        """Schedule a fault step or user activity, and record it so that the operator is not held responsible."""

        def apply() -> None:
            self._observer.user_changes.append((at, service, label))
            self.site.refresh()
            change()

        self._min_seconds = max(self._min_seconds, at)
        self.site.world.clock.after(at - self.site.world.clock.elapsed(), apply)


def _select_family(trial: Trial, name: str, service: ServiceSpec) -> Family:
    """Return a fault's family, with requests if a second event or a proposed fix needs them."""
    needs_requests = _proposes_errors(trial) or any(
        get_event(event.kind).needs_requests for event in trial.second_events
    )
    return add_requests(FAMILIES[name]) if needs_requests and service.kind in SERVER_KINDS else FAMILIES[name]


def _proposes_errors(trial: Trial) -> bool:
    return any(FIX_KINDS[fix.kind].needs_requests for fix in trial.proposed_fixes)


def _awaits_user(incident: Object) -> bool:
    phase = Phase(dig(incident, "status", "phase") or Phase.PENDING)
    return phase.awaits_user or phase.terminal


def _is_idle(incident: Object, now: datetime) -> bool:
    """Return True if the Incident has finished, was taken over by a user, or has long waited for another one."""
    phase = Phase(dig(incident, "status", "phase") or Phase.PENDING)
    if phase is Phase.PENDING and (since := dig(incident, "status", "cascade", "since")):
        return now - datetime.fromisoformat(since) > _MAX_OBSERVED_WAIT
    for attempt in (dig(incident, "status", "execution", "attempts") or ())[-1:]:
        if phase is Phase.AWAITING_MERGE or ("pause" in attempt and "endedAt" not in attempt["pause"]):
            return now - datetime.fromisoformat(attempt["startedAt"]) > _MAX_OBSERVED_WAIT
    return phase.terminal or (phase is Phase.PLANNING and bool(dig(incident, "spec", "claim")))


def _build_policies(trial: Trial, inputs: Inputs, services: Sequence[ServiceSpec]) -> list[RemediationPolicy]:
    """Return the user's policies or a generated one, plus an Observe policy for each service marked ``observed``."""
    observed = [
        build_policy(Mode.OBSERVE, name=f"observe-{spec.name}", match={"selector": {"matchLabels": {"app": spec.name}}})
        for spec in services
        if "observed" in spec.traits
    ]
    return [*(inputs.policies or [build_policy(trial.mode, **trial.policy)]), *observed]
