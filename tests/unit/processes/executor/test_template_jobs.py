"""A custom fix starts each Job at most once, and only from the template that was voted on."""

from contextlib import suppress
from datetime import timedelta
from typing import Any

import pytest

from incident_commander._core.consensus.digest import with_digest
from incident_commander._core.ports import Object, PatchType, Propagation
from incident_commander._fixes.guards.attempt_record import from_text, past_attempts, to_text
from incident_commander._fixes.guards.past_attempts import has_unknown_job_result
from incident_commander._fixes.planning.custom_fixes import pin_runbook
from incident_commander.api import kinds
from incident_commander.api.incident import Attempt, Phase, StepOutcome
from incident_commander.api.jobs import JOB_RESULT_UNKNOWN
from incident_commander.api.names import ANNOTATION_ALLOWED_SINCE
from incident_commander.api.plan import MatchedSymptom, Plan
from incident_commander.api.runbook import Runbook
from incident_commander.errors import Forbidden, Unavailable
from incident_rehearsal._simulator.behaviour import Behaviour, Context, Exit, Image
from incident_rehearsal._simulator.faults import Crash
from tests.unit.fixes.actions.test_job_template import PARAMETERS, PASSWORD, build_template
from tests.unit.processes.executor.stage import EXECUTOR, Stage


class Site(Stage):
    """A certified custom fix. ``started`` lists the command of every container that ran."""

    def __init__(self, **exit_codes: int | None) -> None:
        super().__init__(action="RunJob", parameters=PARAMETERS)
        self.started: list[str] = []
        self.exit_codes = exit_codes
        self.world.registry.publish(Image("flags", frozenset({"1"}), self._start))
        self.world.apply(kinds.CRON_JOB, "shop", build_template())

    def _start(self, context: Context) -> Behaviour:
        self.started.append(command := context.pod["spec"]["containers"][0]["command"][0])
        code = self.exit_codes.get(command, 0)
        lines = (f"connecting with {PASSWORD}", f"{command} [red]{context.env['FLAG']}\x1b[2J")
        return Behaviour(start_lines=lines, exit_after=None if code is None else 8, exit=Exit(code or 0))

    def runbook(self, **step: Any) -> Object:
        runbook = super().runbook(**step)
        runbook["spec"]["match"]["alerts"] = ["Errors"]
        return runbook

    async def plan(self) -> Plan:
        alert = {"fingerprint": "a", "status": "firing", "labels": {"alertname": "Errors"}, "startsAt": self.now()}
        await self.merge(kinds.INCIDENT, self.inc, spec={"alerts": [alert]})
        entry = pin_runbook(Runbook.model_validate(self.runbook()))
        await self.merge(kinds.REMEDIATION_POLICY, "p", spec={"autoRunbooks": [entry]})
        symptom = MatchedSymptom(alert="Errors", scope={"namespace": "shop"})
        return with_digest((await super().plan()).model_copy(update={"symptom": symptom}))

    async def merge(self, kind: kinds.Kind, name: str, **body: Any) -> None:
        await self.admin.patch(kind, "shop" if kind.namespaced else None, name, body, patch_type=PatchType.MERGE)

    async def run(self, until: str = "") -> Attempt:
        """Reconcile with a new process each time, until the attempt finishes or the named command starts."""
        for _ in range(60):
            with suppress(Crash, Unavailable):
                if until in self.started or await self.executor().reconcile("shop", self.inc) is None:
                    return await self.attempt()
            await self.settle(5)
        raise AssertionError("the attempt did not finish")

    async def undo(self) -> Attempt:
        await self.status(phase=Phase.ROLLING_BACK.value)
        return await self.run()

    async def delete_all(self, kind: kinds.Kind) -> None:
        for obj in await self.admin.list(kind, "shop"):
            await self.admin.delete(kind, "shop", obj["metadata"]["name"], propagation=Propagation.BACKGROUND)


async def prepare(**exit_codes: int | None) -> Site:
    site = Site(**exit_codes)
    await site.prepare()
    return site


async def test_check_fix_and_undo_run_in_order_with_redacted_logs() -> None:
    site = await prepare()
    assert (await site.run()).outcome is StepOutcome.APPLIED
    attempt = await site.undo()
    await site.run()
    assert (attempt.outcome, site.started) == (StepOutcome.UNDONE, ["check", "fix", "undo"])
    assert [run.log.splitlines()[-1] for run in attempt.runs] == [f"{name} [red]search [2J" for name in site.started]
    assert PASSWORD not in (await site.incident()).model_dump_json()


@pytest.mark.parametrize("after", [False, True], ids=["before", "after"])
@pytest.mark.parametrize("write", range(1, 14))
async def test_a_crash_at_any_write_starts_nothing_twice(write: int, after: bool) -> None:
    site = await prepare()
    fault = site.world.faults.crash(EXECUTOR, at_write=write, after=after)
    if (attempt := await site.run()).outcome is StepOutcome.APPLIED:
        attempt = await site.undo()
    # After the intent, each Job takes four writes: its start, its creation, its UID and its result.
    lost = {3: (0, "CheckFailed"), 7: (1, JOB_RESULT_UNKNOWN), 11: (2, JOB_RESULT_UNKNOWN)}
    count, reason = lost.get(write + after, (3, "Undone"))
    assert (fault.raised, site.started, attempt.reason) == (1, ["check", "fix", "undo"][:count], reason)


@pytest.mark.parametrize("is_deleted", [False, True])
async def test_a_lost_response_does_not_repeat_the_fix(is_deleted: bool) -> None:
    site = await prepare()
    site.world.faults.inject(lambda: Unavailable("timeout"), user=EXECUTOR, writes=True, nth=7, after=True)
    assert (await site.run(until="fix")).runs[-1].uid is None
    if is_deleted:
        await site.delete_all(kinds.JOB)
    assert (await site.run()).reason == (JOB_RESULT_UNKNOWN if is_deleted else "Applied")
    assert site.started == ["check", "fix"]


async def test_a_rejected_job_is_known_not_to_have_run() -> None:
    site = await prepare()
    site.world.faults.inject(lambda: Forbidden("exceeded quota"), user=EXECUTOR, writes=True, nth=7)
    assert ((await site.run()).reason, site.started) == ("JobNotStarted", ["check"])


@pytest.mark.parametrize("kind", [kinds.JOB, kinds.POD], ids=["job", "pod"])
async def test_a_deleted_job_or_pod_is_not_replaced(kind: kinds.Kind) -> None:
    site = await prepare(fix=None)
    await site.run(until="fix")
    await site.delete_all(kind)
    assert ((await site.run()).reason, site.started) == (JOB_RESULT_UNKNOWN, ["check", "fix"])


@pytest.mark.parametrize(
    ("command", "code", "reason"),
    [
        ("check", 1, "CheckFailed"),
        ("check", None, "CheckFailed"),
        ("fix", 1, "JobFailed"),
        ("fix", 137, JOB_RESULT_UNKNOWN),
        ("fix", None, JOB_RESULT_UNKNOWN),
    ],
)
async def test_nothing_follows_a_failed_or_overdue_job(command: str, code: int | None, reason: str) -> None:
    site = await prepare(**{command: code})
    await site.run()
    attempt = await site.undo()
    assert (attempt.reason, site.started) == (reason, sorted({"check", command}))
    assert f"{command} [red]search" in attempt.runs[-1].log


@pytest.mark.parametrize("started", [[], ["check"], ["check", "fix"]], ids=["check", "fix", "undo"])
async def test_an_edited_template_does_not_run(started: list[str]) -> None:
    site = await prepare()
    if started:
        await site.run(until=started[-1])
    await site.merge(kinds.CRON_JOB, "flag", spec=build_template(args=["--all"])["spec"])
    await site.run()
    assert ((await site.undo()).reason, site.started) == ("PlanStale", started)


@pytest.mark.parametrize(
    ("kind", "name", "edit", "reason"),
    [
        (kinds.REMEDIATION_POLICY, "p", {"spec": {"autoRunbooks": None}}, "PlanStale"),
        (kinds.RUNBOOK, "r", {"spec": {"verification": {"alertResolved": False}}}, "PlanStale"),
        (kinds.RUNBOOK, "r", {"spec": {"match": {"alerts": ["Errors", "Other"]}}}, "NotOffered"),
        (kinds.DEPLOYMENT, "web", {"metadata": {"labels": {"incidentcommander.io/managed": "false"}}}, "OptedOut"),
    ],
)
async def test_permission_is_checked_again_after_the_check(
    kind: kinds.Kind, name: str, edit: Object, reason: str
) -> None:
    site = await prepare()
    await site.run(until="check")
    await site.merge(kind, name, **edit)
    assert ((await site.run()).reason, site.started) == (reason, ["check"])


async def test_an_escalated_incident_starts_no_fix() -> None:
    site = await prepare()
    await site.run(until="check")
    await site.status(phase=Phase.ESCALATED.value)
    assert ((await site.run()).outcome, site.started) == (StepOutcome.REFUSED, ["check"])


async def test_a_running_job_locks_its_workload() -> None:
    site = await prepare(fix=None)
    await site.run(until="fix")
    await open_next_incident(site)
    await site.executor().reconcile("shop", site.inc)
    assert "TargetLocked" in [guard.reason for guard in (await site.incident()).status.execution.guards]


async def open_next_incident(site: Site) -> None:
    site.inc += "-next"
    site.world.apply(kinds.INCIDENT, "shop", kinds.INCIDENT.body(metadata={"name": site.inc}, spec={}))
    await site.certify(await site.plan())


@pytest.mark.parametrize("until", ["", "fix"], ids=["killed", "abandoned"])
async def test_an_unknown_result_blocks_later_incidents_until_allowed(until: str) -> None:
    site = await prepare(fix=137)
    await site.run(until)
    await site.status(phase=Phase.ESCALATED.value)
    history, _ = past_attempts((await site.incident()).to_json())
    assert has_unknown_job_result(*from_text(to_text(history, site.world.clock.now() + timedelta(days=400))))
    await site.settle(1000)
    await open_next_incident(site)
    assert ((await site.run()).reason, site.started) == (JOB_RESULT_UNKNOWN, ["check", "fix"])
    await site.merge(kinds.DEPLOYMENT, "web", metadata={"annotations": {ANNOTATION_ALLOWED_SINCE: site.now()}})
    site.exit_codes.clear()
    await open_next_incident(site)
    assert (await site.run()).outcome is StepOutcome.APPLIED


async def test_an_alert_that_prometheus_did_not_confirm_runs_nothing() -> None:
    site = await prepare()
    plan = with_digest((await site.plan()).model_copy(update={"symptom": None}))
    await site.status(plan=None)
    await site.certify(plan)
    assert ((await site.run()).reason, site.started) == ("RunbookDiffers", [])


async def test_a_built_in_fix_lists_no_templates() -> None:
    stage = Stage()
    await stage.prepare()
    stage.world.faults.inject(lambda: AssertionError("listed CronJobs"), resource=kinds.CRON_JOB.resource)
    await stage.executor().reconcile("shop", stage.inc)
    assert (await stage.attempt()).outcome is StepOutcome.APPLIED
