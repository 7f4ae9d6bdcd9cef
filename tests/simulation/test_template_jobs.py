"""A custom fix's Jobs, as the coordinator follows them and as users see them."""

import pytest
from rich.console import Console, Group

from incident_commander._cli.render.details import iter_details
from incident_commander._cli.render.incident import render_incident_page
from incident_commander._reporting.formatting.plans import plan_rows
from incident_commander._reporting.history.record import record_of
from incident_commander._reporting.reports.markdown import render_markdown
from incident_commander._reporting.scorecard.gather import ScorecardData
from incident_commander._reporting.views.detail import build_detail
from incident_commander._reporting.views.incident_report import ReportContext, incident_report
from incident_commander._reporting.views.scorecard import build_scorecard
from incident_commander.api import kinds
from incident_commander.api.impact import Impact
from incident_rehearsal._simulator.behaviour import Behaviour, Exit
from tests.simulation.test_symptom_runbooks import Database
from tests.unit.fixes.planning.symptom_fix import MANIFESTS

LOG = "[red]ended <b>3</b> sessions"


class Reversible(Database):
    def __init__(self, after_fix=0, seconds=2.0, code=0, **spec):
        manifests = MANIFESTS.replace("      target:", "      check: [ping]\n      undo: [restore]\n      target:")
        manifests = manifests.replace("      template:\n", "      activeDeadlineSeconds: 900\n      template:\n")
        super().__init__(after_fix, manifests, **spec)
        self.fix = Behaviour(exit_after=seconds, exit=Exit(code, (LOG,)))

    def _run_job(self, container):
        self.runs += container.pod["spec"]["containers"][0]["command"]
        if self.runs[-1] != "end-idle":
            return Behaviour(exit_after=2.0, exit=Exit(0))
        self.sessions = self.after_fix
        return self.fix


async def test_a_fix_that_does_not_help_is_undone():
    database = Reversible(after_fix=9)
    assert {("Check", "ping"), ("Command", "end-idle"), ("Undo", "restore")} <= {
        *plan_rows((await database.leak()).plan)
    }
    status = await database.approve()
    assert (database.runs, status.phase) == (["ping", "end-idle", "restore"], "Escalated")
    assert status.execution.attempts[-1].outcome == "Undone"


async def test_a_long_fix_is_verified_and_undone_on_request():
    database = Reversible(seconds=700.0)
    await database.leak()
    status = await database.approve()
    assert status.outcome == "Remediated", status.message
    database.decide(database.system.incidents()[0], undo={"requester": "ana", "planDigest": status.plan.digest})
    await database.wait(60)
    assert (database.runs, database.system.incidents()[0].status.outcome) == (
        ["ping", "end-idle", "restore"],
        "RolledBack",
    )


async def test_an_edited_template_needs_a_new_approval():
    database = Reversible()
    before = await database.leak()
    spec = database.world.api.get(kinds.CRON_JOB, "shop", "end-idle")["spec"]
    spec["jobTemplate"]["spec"]["template"]["spec"]["serviceAccountName"] = "admin"
    database.world.edit(kinds.CRON_JOB, "shop", "end-idle", spec=spec)
    approval = {"approver": "ana", "decision": "Approve", "planDigest": before.plan.digest}
    database.decide(database.system.incidents()[0], approval=approval)
    await database.wait(60)
    status = database.system.incidents()[0].status
    assert (database.runs, status.phase, status.plan.job.service_account) == ([], "AwaitingApproval", "admin")


async def test_a_killed_job_escalates_and_is_shown_and_scored():
    database = Reversible(after_fix=9, code=137)
    await database.leak()
    status = await database.approve()
    assert (database.runs, status.outcome) == (["ping", "end-idle"], "Escalated")
    incident, console = database.system.incidents()[0], Console(record=True, width=110)
    now = database.world.clock.now()
    console.print(Group(render_incident_page(incident, now=now), *iter_details(incident)))
    assert console.export_text().count(LOG) == 2
    assert LOG in render_markdown(incident_report(incident, ReportContext(now, now), now))
    assert build_detail(incident).attempts[0].runs[1].log == LOG
    (row,) = (
        build_scorecard(ScorecardData(30, [record_of(incident, Impact(since=now, until=now), None, followed=None)], []))
        .namespaces[0]
        .actions
    )
    assert (row.action, row.readiness) == ("RunJob (end-sessions)", "NotSupported")


@pytest.mark.parametrize("checks_health", [True, False])
async def test_an_alert_with_other_label_values_does_not_undo_a_fix(checks_health):
    database = Reversible(verification={"windowSeconds": 300, "workloadHealthy": checks_health})
    labels = database.labels | {"db": "users"}
    database.world.prometheus.exporters["other"] = lambda: [
        ("idle_sessions", labels, 9.0 if database.sessions or database.runs else 0.0)
    ]
    await database.wait(300)
    status = await database.leak()
    if status.plan.job.variables["DB"] == "users":
        labels["db"], database.labels["db"] = "orders", "users"
    status = await database.approve()
    assert (database.runs, status.phase) == (["ping", "end-idle"], "Escalated"), status.message


class SlowCheck(Reversible):
    def _run_job(self, container):
        super()._run_job(container)
        self.sessions = self.after_fix
        return Behaviour(exit_after=90.0, exit=Exit(0))


@pytest.mark.parametrize(("sessions", "outcome"), [(0, "SelfHealed"), (3, "Escalated")])
async def test_the_fix_does_not_start_if_the_symptom_clears_during_the_check(sessions, outcome):
    database = SlowCheck(sessions)
    await database.leak()
    await database.approve()
    await database.wait(900)
    status = database.system.incidents()[0].status
    assert (database.runs, status.outcome) == (["ping"], outcome), status.message
    assert [attempt.outcome for attempt in status.execution.attempts] == ["Refused"]
