"""Execution of one trial."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from functools import partial

from incident_commander.api import kinds
from incident_commander.api.incident import Incident, Phase, StepOutcome
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import GitOps, Mode, RemediationPolicy
from incident_commander.ports import Object
from incident_rehearsal.campaign.blocks import explain_miss, list_blocks
from incident_rehearsal.campaign.chaos import install_disruptions, is_byzantine
from incident_rehearsal.campaign.families import FAMILIES
from incident_rehearsal.campaign.invariants import InvariantMonitor
from incident_rehearsal.campaign.invariants.paging import Pager
from incident_rehearsal.campaign.manifests import CANARY
from incident_rehearsal.campaign.model import Inputs, ServiceSpec, Trial, TrialResult, Verdict
from incident_rehearsal.campaign.observer import Observer, Write
from incident_rehearsal.campaign.oracle import Oracle
from incident_rehearsal.campaign.site import Site
from incident_rehearsal.campaign.truth import derive_expectation
from incident_rehearsal.campaign.users import start_activity
from incident_rehearsal.objects import dig
from incident_rehearsal.system import RehearsedSystem, build_policy

_POLL_SECONDS = 30.0
_STOCK_ALERT_SECONDS = 1650.0
"""The slowest stock alerts wait for a rollout to stall for ten minutes, and then for another fifteen."""
_MAX_OBSERVED_WAIT = timedelta(minutes=20)
_IDLE_POLLS = 3
_MAX_POLLS = 120
_NOT_EXECUTED = (StepOutcome.REFUSED, StepOutcome.NO_OP, StepOutcome.FAILED, StepOutcome.INTENDED)


def run_trial(trial: Trial, inputs: Inputs, trace: bool = False) -> TrialResult:
    """Simulate a trial and judge its outcome."""
    simulation = Simulation(trial, inputs)
    asyncio.run(simulation.run())
    return simulation.judge(trace=trace)


class Simulation:
    """A trial's cluster with the operator installed and all events scheduled."""

    def __init__(self, trial: Trial, inputs: Inputs) -> None:
        specs = {spec.key: spec for spec in trial.services}
        self._trial = trial = replace(trial, activities=tuple(a for a in trial.activities if a.service in specs))
        casts = {f: FAMILIES[f.family].assign_roles(specs[f.service]) for f in trial.faults if f.service in specs}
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
            stock_monitoring=trial.stock_monitoring,
            with_repository=any(p.spec.git_ops in (GitOps.PULL_REQUEST, GitOps.MITIGATE) for p in policies),
        )
        disabled = frozenset(map(ActionName, trial.disabled_actions))
        pager = Pager()
        self.system = RehearsedSystem(
            site.world, policies=policies, disabled_actions=disabled, destinations={"pager": pager}, gitops=site.gitops
        )
        self._monitor = InvariantMonitor(self.system, trial.disruptions, canaries=(CANARY,))
        install_disruptions(self.system, trial.disruptions)
        for runbook in inputs.runbooks:
            site.world.apply(kinds.RUNBOOK, None, runbook.to_json())
        self._observer = Observer(site)
        pager.on_open = self._observer.record_page
        self._expectations = [
            derive_expectation(trial, fault, {role: site.workloads[spec.key] for role, spec in roles.items()}, policies)
            for fault, roles in casts.items()
        ]
        self._min_seconds = 0.0
        for expectation in self._expectations:
            fault, family = expectation.fault, expectation.family
            alert_seconds = _STOCK_ALERT_SECONDS if trial.stock_monitoring else family.alert_seconds
            for step in family.steps:
                at, label = max(0.0, fault.at_seconds + step.at), f"{family.name}: {type(step).__name__}"
                self._schedule(
                    at, expectation.roles[step.on].spec.key, label, partial(step.apply, site, expectation.roles)
                )
                self._min_seconds = max(self._min_seconds, max(at, fault.at_seconds) + alert_seconds)
        for activity in trial.activities:
            label = f"user: {activity.kind}"
            self._schedule(activity.at_seconds, activity.service, label, partial(start_activity, site, activity))

    async def run(self) -> None:
        """Run until every event has happened and the operator is idle, for at most another hour."""
        await self.system.engine.run(seconds=self._min_seconds)
        idle_polls = 0
        for _ in range(_MAX_POLLS):
            incidents, now = self.site.world.api.store.scan(kinds.INCIDENT), self.site.world.clock.now()
            idle_polls = idle_polls + 1 if all(_is_idle(incident, now) for incident in incidents) else 0
            if idle_polls >= _IDLE_POLLS and self._monitor.is_calm():
                return
            await self.system.engine.run(seconds=_POLL_SECONDS)

    def judge(self, *, trace: bool = False) -> TrialResult:
        """Return the result of the finished simulation."""
        oracle, incidents = Oracle(self.site, self._observer, self._expectations), self.system.incidents()
        harm = list(oracle.find_harm())
        recovery = None if harm else oracle.measure_recovery()
        executed = [
            (attempt.runbook, step.action.value)
            for incident in incidents
            for attempt in incident.status.execution.attempts
            for step in attempt.steps
            if step.outcome not in _NOT_EXECUTED
        ]
        violations = (
            *harm,
            *oracle.find_false_claims(incidents),
            *oracle.find_false_detections(incidents),
            *self._monitor.finish(),
            *(() if self._trial.disruptions else oracle.find_paging_errors(incidents)),
        )
        fixable = [expectation.roles[""] for expectation in self._expectations if expectation.fixable]
        unfixed = {workload.spec.key for workload in fixable if not workload.is_healthy()}
        return TrialResult(
            self._trial.seed,
            families=tuple(dict.fromkeys(expectation.family.name for expectation in self._expectations)),
            disruptions=tuple(disruption.kind for disruption in self._trial.disruptions),
            byzantine=is_byzantine(self._trial.disruptions),
            verdict=Verdict.HARMED if harm else Verdict.UNTOUCHED if recovery is None else Verdict.RESTORED,
            fixable=bool(fixable),
            should_change_nothing=not any(expectation.may_act for expectation in self._expectations),
            recovery_seconds=recovery,
            incidents=len(incidents),
            actions=tuple(action for _, action in executed),
            runbooks=tuple(dict.fromkeys(runbook for runbook, _ in executed)),
            blocks=tuple(dict.fromkeys(block for incident in incidents for block in list_blocks(incident))),
            violations=violations,
            miss=explain_miss(incidents, unfixed) if fixable and recovery is None else None,
            trace=self._format_trace(incidents, oracle.writes) if trace else (),
        )

    def _schedule(self, at: float, service: str, label: str, change: Callable[[], None]) -> None:
        """Schedule a fault step or user activity, and record it so that the operator is not held responsible."""

        def apply() -> None:
            self._observer.user_changes.append((at, service, label))
            self.site.refresh()
            change()

        self._min_seconds = max(self._min_seconds, at)
        self.site.world.clock.after(at, apply)

    def _format_trace(self, incidents: Sequence[Incident], writes: Sequence[Write]) -> tuple[str, ...]:
        started = self.site.world.clock.started
        lines = [(at, f"{service}: {label}") for at, service, label in self._observer.user_changes]
        lines += [(write.at, f"the operator changed {write}") for write in writes]
        lines += [
            (state.since, f"{service}: {'healthy' if state.is_healthy else 'unhealthy'}, {state.serving} serving")
            for service, history in self._observer.health.items()
            for state in history[1:]
        ]
        lines += [
            (
                (entry.at - started).total_seconds(),
                f"Incident {incident.key}{f' ({entry.phase})' if entry.phase else ''}: {entry.reason}: {entry.message}",
            )
            for incident in incidents
            for entry in incident.status.timeline
        ]
        lines += [
            ((alert.starts_at - started).total_seconds(), f"Incident {incident.key}: alert {alert.name} started")
            for incident in incidents
            for alert in incident.spec.alerts
        ]
        for subject, states in self.site.gitops.history.items() if self.site.gitops else ():
            lines += [(at, f"git: {subject} is {state}") for at, state in states]
        return tuple(f"{int(at):5d} s  {text}" for at, text in sorted(lines, key=lambda line: line[0]))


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
