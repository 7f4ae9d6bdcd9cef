"""Execution of a day-long trial."""

import asyncio
import random
from contextlib import closing
from functools import partial

from incident_commander._fixes.planning.custom_fixes import pin_runbook
from incident_commander.api import kinds
from incident_commander.api.runbook import Runbook
from incident_rehearsal._campaign.counterfactual import (
    Checkpoints,
    build_request_suspect,
    has_harmed,
    list_remediations,
    stop_before,
)
from incident_rehearsal._campaign.day.events import EVENTS
from incident_rehearsal._campaign.day.generate import AFTERMATH_SECONDS
from incident_rehearsal._campaign.day.shop import SCALING_RUNBOOK, Shop
from incident_rehearsal._campaign.invariants import InvariantMonitor
from incident_rehearsal._campaign.invariants.paging import Pager
from incident_rehearsal._campaign.invariants.rollbacks import RollbackMonitor
from incident_rehearsal._campaign.invariants.silence import SilenceMonitor
from incident_rehearsal._campaign.model import Fault, Inputs, Trial, TrialResult, Verdict, Violation
from incident_rehearsal._campaign.observer import HealthHistory, Observer, Write
from incident_rehearsal._campaign.site import TICK_SECONDS
from incident_rehearsal._campaign.trace import format_trace, list_executed
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy

_STEP_SECONDS = 900.0
_MAX_CHECKPOINTS = 24


def run_day(trial: Trial, inputs: Inputs, trace: bool = False) -> TrialResult:
    """Simulate a day and judge its outcome."""
    day = Day(trial, inputs)
    with closing(day.checkpoints):
        day.site.world.faults.before_call = day.checkpoints.save
        asyncio.run(day.run())
    return day.judge(trace=trace)


class Day:
    """A day's cluster with the operator installed and all events scheduled."""

    def __init__(self, trial: Trial, inputs: Inputs) -> None:
        random.seed(trial.seed)  # The gateway's backoff jitter uses the shared generator.
        self._trial, self._inputs = trial, inputs
        self._shop = Shop(trial, noise=inputs.noise)
        self.site = site = self._shop.site
        runbook = Runbook.model_validate(site.world.apply(kinds.RUNBOOK, None, SCALING_RUNBOOK))
        pager, policy = Pager(), build_policy(trial.mode, auto_runbooks=[pin_runbook(runbook)])
        self.system = RehearsedSystem(site.world, policies=[policy], destinations={"pager": pager})
        self._observer = Observer(site, lambda: self.system.engine.reconciling)
        self._monitor = InvariantMonitor(self.system, has_harmed=partial(has_harmed, site, self._observer))
        self._silence = SilenceMonitor(site, self._observer, pager)
        self._rollbacks = RollbackMonitor(site)
        self.checkpoints = Checkpoints(site.world, self._observer, _MAX_CHECKPOINTS)
        self._harm: list[Violation] = []
        self._misattributions: list[Violation] = []
        self._judged_writes = 0
        self._faults = [fault for fault in trial.faults if fault.service in site.workloads]
        for fault in self._faults:
            site.world.clock.after(fault.at_seconds, partial(self._apply, fault))

    async def run(self) -> None:
        """Run the day. Writes are judged whenever the operator is idle, so that few checkpoints exist at a time."""
        clock, writes = self.site.world.clock, self._observer.writes
        end = max((fault.at_seconds for fault in self._faults), default=0.0) + AFTERMATH_SECONDS
        while clock.elapsed() < end:
            await self.system.engine.run(seconds=_STEP_SECONDS)
            if (
                writes[self._judged_writes :]
                and clock.elapsed() > writes[-1].at + _STEP_SECONDS
                and self.system.settled()
            ):
                await self._judge_writes()
        await self._judge_writes()

    def judge(self, *, trace: bool = False) -> TrialResult:
        """Return the result of the finished day, which requires no particular fix."""
        incidents = self.system.incidents()
        executed = list_executed(incidents)
        harm = [*self._harm, *self._rollbacks.check(self._observer.writes)]
        has_restored = any(list_remediations(self.site, self._observer, incidents))
        return TrialResult(
            self._trial.seed,
            families=("day-long",),
            verdict=Verdict.HARMED if harm else Verdict.RESTORED if has_restored else Verdict.UNTOUCHED,
            incidents=len(incidents),
            actions=tuple(action for _, action in executed),
            runbooks=tuple(dict.fromkeys(runbook for runbook, _ in executed)),
            violations=(*harm, *self._silence.finish(), *self._misattributions, *self._monitor.finish()),
            trace=format_trace(self.site, self._observer, incidents, self._observer.writes) if trace else (),
        )

    def _apply(self, fault: Fault) -> None:
        """Start an event. Its details do not depend on the other events, which shrinking removes."""
        self._observer.user_changes.append((fault.at_seconds, fault.service, fault.family))
        self.site.refresh()
        rng = random.Random(f"event/{self._trial.seed}/{fault.at_seconds}")
        EVENTS[fault.family].apply(self._shop, self.site.workloads[fault.service], rng)

    async def _judge_writes(self) -> None:
        """Compare each new write, and its verdict, with a run that stops just before it."""
        site, observer = self.site, self._observer
        writes, self._judged_writes = observer.writes[self._judged_writes :], len(observer.writes)
        for write in writes:
            if suspect := build_request_suspect(site, observer, write):
                fix = None if write.is_fix else observer.find_fix(write.plan_digest)
                self._harm += await suspect.check(observer, self._run_without, fix)
        for success in list_remediations(site, observer, self.system.incidents()):
            if success.write in writes:
                without = await self._run_without(success.write, success.at + TICK_SECONDS)
                self._misattributions += success.compare(observer, without, list(site.workloads))
        self.checkpoints.close()

    async def _run_without(self, write: Write, end: float) -> HealthHistory:
        if history := self.checkpoints.resume(write, end):
            return history
        repeat = Day(self._trial, self._inputs)
        await stop_before(repeat.system.engine, write, end)
        return repeat._observer
