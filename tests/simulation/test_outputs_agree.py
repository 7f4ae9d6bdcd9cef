"""List, detail, statistics, report and notifications agree with each other and with the simulated world."""

import os
from datetime import timedelta
from unittest.mock import Mock

import pytest

from incident_commander._processes.console.rest.listing import build_page
from incident_commander._processes.console.rest.models import IncidentQuery
from incident_commander._processes.coordinator.accounts import ImpactRecorder
from incident_commander._processes.notifier.messages import build_notice
from incident_commander._processes.notifier.pages import last_phase_entry
from incident_commander._processes.user_requests.rules import Action, DecisionRequest, evaluate_decision
from incident_commander._reporting.history.records import format_month
from incident_commander._reporting.reports.month_data import Month, read_month
from incident_commander._reporting.reports.surroundings import ReportContext
from incident_commander._reporting.views.detail import build_detail
from incident_commander._reporting.views.incident_report import incident_report
from incident_commander._reporting.views.statistics import build_statistics
from incident_commander._reporting.views.summary import build_summary
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.outcomes import Tone
from incident_rehearsal._campaign.families import FAMILIES
from incident_rehearsal._campaign.generate import compose_trial, generate_trial
from incident_rehearsal._campaign.model import Inputs
from incident_rehearsal._campaign.run import Simulation
from incident_rehearsal._campaign.situations import SITUATIONS
from incident_rehearsal._simulator.behaviour import Behaviour
from tests.simulation.test_related_incidents import Platform
from tests.unit.reporting.views.summary_rules import check_rules

INPUTS = Inputs(operator_faults=False)
SEEDS = range(int(os.environ.get("AGREEMENT_TRIALS", "3")))
CASES = [
    ("connection-leak", "unattended"),
    ("deadlock-in-shared-service", "unattended"),
    ("crashing-release", "rejected"),
]


async def read_statistics(system, telemetry=None):
    """Record all finished Incidents, as if the wait for their recovery had passed."""
    world = system.world
    later = Mock(now=lambda: world.clock.now() + timedelta(hours=1), sleep=world.clock.sleep)
    recorder = ImpactRecorder(world.cluster(), world.metrics(), later, OPERATOR_NAMESPACE, telemetry)
    for incident in system.incidents():
        await recorder.reconcile(incident.metadata.namespace, incident.metadata.name)
    scope = Month(format_month(world.clock.now()), None, None, OPERATOR_NAMESPACE)
    return build_statistics(await read_month(world.cluster(), scope, later.now()))


def check_incident(incident, simulation):
    now, status = simulation.site.world.clock.now(), incident.status
    row, detail = build_summary(incident), build_detail(incident)
    report = incident_report(incident, ReportContext(now, now), now)
    assert detail.summary == row
    check_rules(incident)
    assert (report.verdict, dict(report.summary)["Summary"]) == (row.verdict, row.headline)
    assert ". " not in row.headline
    notice = build_notice(incident, last_phase_entry(incident).serial, "Ended", now)
    texts = " ".join([row.headline, notice.message, *detail.next_steps, *(entry.message for entry in detail.timeline)])
    assert not any(f"{check.name}: " in texts for check in (status.verification.checks if status.verification else ()))
    if status.phase is Phase.RESOLVED:
        assert notice.message.startswith(row.headline)
    if "manual" in f"{row.verdict} {notice.summary.next}".lower() or "needs" in row.headline:
        assert row.needs_attention, row.headline
    if row.needs_attention and not row.claimed_by:
        evaluate_decision(incident, DecisionRequest(Action.CLAIM, "ann"), now)
        if status.phase.terminal:
            closure = evaluate_decision(incident, DecisionRequest(Action.CLOSE, "ann"), now).value
            closed = incident.model_copy(update={"spec": incident.spec.model_copy(update={"closure": closure})})
            assert not build_summary(closed).is_open
    service, observer = f"{row.namespace}/{row.target.partition('/')[2]}", simulation._observer
    if row.tone is Tone.GOOD and service in observer.health:
        finished = (row.finished_at - simulation.site.world.clock.started).total_seconds()
        assert observer.get_health(service, finished).is_healthy, row.headline
    return row


async def check_trial(trial):
    simulation = Simulation(trial, INPUTS)
    await simulation.run()
    telemetry = Mock()
    statistics = await read_statistics(simulation.system, telemetry)
    rows = [check_incident(incident, simulation) for incident in simulation.system.incidents()]
    print(*(f"{row.label} | {row.fix} | {row.headline}" for row in rows), sep="\n")

    writes = simulation._observer.writes
    assert bool(writes) == any("the operator" in row.headline and "changed nothing" not in row.headline for row in rows)
    for write in writes[-1:]:
        if write.event.kind not in (kinds.POD, kinds.JOB, kinds.NETWORK_POLICY):
            assert build_page(rows, IncidentQuery(q=f"{write.event.kind.kind}/{write.event.key[1]}")).items
    for key, workload in simulation.site.workloads.items():
        own = [row for row in rows if f"{row.namespace}/{row.target.partition('/')[2]}" == key]
        if own and not workload.is_healthy():
            assert any(row.is_open for row in own), [row.headline for row in own]

    totals, finished = statistics.totals, [row for row in rows if row.outcome]
    assert bool(finished) <= totals.incidents <= len(finished)
    assert totals.incidents == sum(outcome.count for outcome in totals.outcomes)
    assert totals.prevented == sum(row.outcome is Outcome.PREVENTED for row in rows)
    assert totals.automatic <= sum(row.tone is Tone.GOOD for row in rows)
    assert totals.failed_fixes >= sum(row.label == "Fix undone" for row in rows)
    if finished:
        assert statistics.report.verdict.startswith(f"{totals.automatic} of {totals.incidents} ")
    if totals.incidents == 1:
        minutes = [float(i.status.impact.minutes.value) for i in simulation.system.incidents() if i.status.impact]
        assert sum(call.args[1] for call in telemetry.felt.call_args_list) == pytest.approx(max(minutes))
    if totals.median_outage_seconds is not None:
        assert totals.median_recovery_seconds <= totals.median_outage_seconds <= simulation.site.world.clock.elapsed()
    return totals


@pytest.mark.parametrize("seed", SEEDS)
async def test_random_trials(seed):
    await check_trial(generate_trial(seed, INPUTS))


@pytest.mark.parametrize(("family", "situation"), CASES)
async def test_one_fault_is_one_outage(family, situation):
    totals = await check_trial(compose_trial(1, INPUTS, [FAMILIES[family]], SITUATIONS[situation]))
    assert totals.incidents == 1


async def test_a_users_undo_after_the_recovery_starts_a_second_outage():
    trial = compose_trial(1, INPUTS, [FAMILIES["crashing-release"]], SITUATIONS["undo"])
    assert (await check_trial(trial)).incidents == 2


async def test_simultaneous_faults_are_separate_outages():
    trial = compose_trial(1, INPUTS, [FAMILIES["simultaneous-bad-releases"]], SITUATIONS["unattended"])
    assert (await check_trial(trial)).incidents == 3


async def test_a_critical_caller_after_its_dependency_has_paged_counts_once():
    platform = Platform()
    platform.deploy("redis")
    full = ("ERROR redis:8080 OOM command not allowed when used memory > 'maxmemory'.",) * 5
    platform.deploy("web", lambda _: Behaviour(start_lines=full), env={"REDIS_URL": "redis://redis:8080"})
    await platform.run(seconds=60)
    for number, (name, severity) in enumerate([("redis", "warning"), ("web", "critical")]):
        await platform.fire(number, alertname="Errors", deployment=name, severity=severity)
        await platform.run(seconds=100)
    assert [notice.severity for notice in platform.pager.notices] == ["Warning", "Critical"]
    assert (await read_statistics(platform.system)).totals.incidents == 1
