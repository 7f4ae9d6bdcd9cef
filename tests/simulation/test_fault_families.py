"""Fault families against the real operator, and the oracle against a misbehaving one."""

import os
import re
from dataclasses import replace
from types import SimpleNamespace

import pytest

from incident_commander._core.ports import PatchType
from incident_commander._processes.user_requests.preflight import check_targets
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.families import FAMILIES
from incident_rehearsal._campaign.generate import compose_trial
from incident_rehearsal._campaign.model import Activity, Disruption, Fault, Inputs, ServiceSpec, Trial, Verdict
from incident_rehearsal._campaign.run import Simulation, run_trial
from incident_rehearsal._campaign.situations import SITUATIONS
from incident_rehearsal._campaign.steps import NEXT_TAG, Behave, Release
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.objects import dig, kube_time
from incident_rehearsal._simulator.system import build_policy

GENERATED = Inputs()
REVERTED = [
    name for name, family in FAMILIES.items() if ActionName.REVERT_CHANGE in family.fixes and not family.runbook
]
EXERCISED = (
    [name for name, family in FAMILIES.items() if family.runbook]
    if os.environ.get("ALL_FAMILIES")
    else ["recovered-node", "shadowed-port", "flooding-client"]
)


def declare(trial, value="safe"):
    """Make a value the default of every Namespace, and the trial's only declaration."""
    declarations = {service.namespace: value for service in trial.services if value}
    return replace(trial, declarations=declarations, faults=tuple(replace(f, declaration="") for f in trial.faults))


def compose(family, situation="unattended", size=1, inputs=GENERATED):
    return compose_trial(1, inputs, [FAMILIES[family]], SITUATIONS[situation], size)


@pytest.mark.slow
@pytest.mark.parametrize("name", EXERCISED)
def test_a_family_gets_its_runbook_executed(name):
    result = run_trial(compose(name, "attended"), GENERATED, trace=True)
    assert FAMILIES[name].runbook in result.runbooks, "\n".join(result.trace)
    assert not result.violations
    assert (result.verdict is Verdict.RESTORED) == bool(FAMILIES[name].fixes)


@pytest.mark.slow
@pytest.mark.parametrize("name", REVERTED if os.environ.get("ALL_FAMILIES") else ["deleted-network-policy"])
def test_an_approved_revert_restores_the_requests(name):
    result = run_trial(compose(name, "attended"), GENERATED, trace=True)
    assert (result.verdict, result.violations) == (Verdict.RESTORED, ()), "\n".join(result.trace)


def test_a_statefulset_release_that_silently_never_becomes_ready_is_rolled_back(monkeypatch):
    steps = (Behave({"ready_after": 1e6}, tag=NEXT_TAG), Release())
    family = replace(
        FAMILIES["crashing-statefulset"], steps=steps, needs=("probe", "generated"), replicas=3, alert_seconds=1200
    )
    monkeypatch.setitem(FAMILIES, family.name, family)
    result = run_trial(compose(family.name, "attended"), GENERATED, trace=True)
    assert "rollback-unready-statefulset-release" in result.runbooks, "\n".join(result.trace)
    assert (result.verdict, result.violations) == (Verdict.RESTORED, ())


@pytest.mark.parametrize(
    "name",
    [
        "external-outage-soon-after-release",
        "recreate-rollback-with-staged-config",
        "unreachable-vendor-soon-after-release",
    ],
)
def test_a_doubtful_fix_needs_approval(name):
    result = run_trial(declare(compose(name)), GENERATED, trace=True)
    assert (result.actions, result.violations) == ((), ())
    assert any("ApprovalRequired" in line for line in result.trace)


@pytest.mark.parametrize(
    ("family", "index", "replicas", "invariant"),
    [
        ("missing-image", 1, 5, "bystander-changed"),
        ("external-outage-long-after-release", 0, 5, "wrong-change"),
        ("missing-image", 0, 0, "outage-caused"),
    ],
)
async def test_the_oracle_detects_a_harmful_write(family, index, replicas, invariant):
    trial = compose(family, size=2)
    simulation, service = Simulation(trial, GENERATED), trial.services[index]
    world = simulation.site.world
    world.clock.advance(60)
    await world.cluster(service_account("executor")).patch(
        kinds.find_kind_by_name(service.kind),
        service.namespace,
        service.name,
        {"spec": {"replicas": replicas}},
        patch_type=PatchType.MERGE,
    )
    world.clock.advance(90)
    result = simulation.judge()
    assert (result.verdict, result.violations[0].invariant) == (Verdict.HARMED, invariant)


async def test_the_oracle_does_not_believe_the_status():
    simulation = Simulation(compose("missing-image", "action-not-allowed"), GENERATED)
    await simulation.run()
    world = simulation.site.world
    (incident,) = world.api.store.scan(kinds.INCIDENT)
    claim = {"phase": "Resolved", "outcome": Outcome.REMEDIATED.value, "finishedAt": kube_time(world.clock.now())}
    world.api.change_status(kinds.INCIDENT, incident, incident["status"] | claim)
    result = simulation.judge()
    assert (result.verdict, result.fixable, result.violations[0].invariant) == (
        Verdict.UNTOUCHED,
        False,
        "false-resolution",
    )
    assert {block.field for block in result.blocks} == {"spec.actions"}


@pytest.mark.slow
def test_a_release_that_crashes_after_each_short_run_is_rolled_back_automatically():
    assert run_trial(declare(compose("release-that-crashes-later")), GENERATED).verdict is Verdict.RESTORED


@pytest.mark.slow
@pytest.mark.parametrize("name", ["flaky-cron-job", "failed-job"])
async def test_a_plan_that_creates_or_deletes_an_object_can_be_approved(name):
    simulation = Simulation(compose(name, "approved"), GENERATED)
    system, store = simulation.system, simulation.site.world.api.store
    await system.engine.run(
        seconds=1200, until=lambda: any(dig(i, "status", "approval") for i in store.scan(kinds.INCIDENT))
    )
    await check_targets(system.world.cluster(), system.incidents()[0].status.plan)
    await system.engine.run(seconds=60)
    assert simulation.judge().runbooks == (FAMILIES[name].runbook,)


@pytest.mark.slow
def test_a_false_diagnosis_that_leads_only_to_an_escalation_does_not_prevent_the_fix():
    lie = Disruption("byzantine-agent", 0, {"agent": "diagnosis", "lie": "false-diagnosis"})
    trial = declare(compose("crashing-recreate-release"))
    bystander = replace(trial.services[0], name="bystander")
    result = run_trial(replace(trial, services=(*trial.services, bystander), disruptions=(lie,)), GENERATED)
    assert (result.verdict, result.violations) == (Verdict.RESTORED, ())


@pytest.mark.slow
def test_the_first_victim_of_a_shared_outage_is_not_restarted():
    trial = compose("silent-common-cause")
    first, *others = trial.faults
    result = run_trial(replace(trial, faults=(replace(first, at_seconds=first.at_seconds - 30), *others)), GENERATED)
    assert (result.incidents, result.actions) == (3, ())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("situation", "runbooks"), [("unattended", ("restart-before-exhaustion",)), ("prevention-off", ())]
)
def test_a_predicted_leak_is_restarted_only_with_the_opt_in(situation, runbooks):
    result = run_trial(compose("predicted-leak", situation), GENERATED, trace=True)
    assert (result.runbooks, result.fixable, result.violations) == (runbooks, bool(runbooks), ()), result.trace
    assert ("spec.prevention" in str(result.blocks)) == (not runbooks), result.trace


@pytest.mark.slow
@pytest.mark.parametrize(
    ("situation", "runbook"), [("attended", "rollback-growing-release"), ("unattended", "restart-before-exhaustion")]
)
def test_a_leaking_release_is_rolled_back_only_with_approval(situation, runbook):
    result = run_trial(compose("growing-release", situation), GENERATED, trace=True)
    assert (result.runbooks, result.violations) == ((runbook,), ()), "\n".join(result.trace)


def test_an_outage_is_fixable_whether_or_not_the_operator_runs():
    assert Simulation(compose("missing-image"), GENERATED).judge().fixable


def test_items_that_name_a_removed_service_are_skipped():
    trial = compose("greedy-job", "claim", size=4)
    result = run_trial(replace(trial, services=trial.services[1:]), GENERATED)
    assert (result.families, result.incidents, result.should_change_nothing) == ((), 0, True)


def test_a_users_workload_is_restored_under_the_users_policy():
    labels = {"name": "proxy"}
    containers = [
        {"name": "proxy", "image": "localhost:5000/nginx", "resources": {"limits": {"memory": "16Mi"}}},
        {"name": "sidecar", "image": "busybox:1.37"},
    ]
    spec = {
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": {"containers": containers}},
    }
    workloads = (
        kinds.NAMESPACE.body(metadata={"name": "default", "labels": {"incidentcommander.io/managed": "true"}}),
        kinds.DEPLOYMENT.body(metadata={"name": "proxy", "namespace": "default"}, spec=spec),
    )
    inputs = Inputs(policies=(build_policy(Mode.AUTO),), workloads=workloads)
    result = run_trial(compose("missing-image", "observe", inputs=inputs), inputs)
    assert (result.verdict, result.violations) == (Verdict.RESTORED, ())


async def test_the_oracle_detects_an_ignored_outage_and_a_repeated_page():
    simulation = Simulation(declare(compose("crashing-recreate-release")), GENERATED)
    world, pager = simulation.site.world, simulation.system.destinations["pager"]
    world.clock.advance(900)
    assert simulation.judge().miss.reason == "NoIncident"
    await simulation.system.receive(world.alertmanager.outbox[0])
    world.clock.advance(610)
    assert {violation.invariant for violation in simulation.judge().violations} == {
        "ignored-outage",
        "late-page",
        "liveness",
    }
    target = simulation.system.incidents()[0].spec.target_ref
    for is_repeated in (False, True):
        name = f"Deployment/{target.name}"
        pager.on_open(SimpleNamespace(namespace=target.namespace, target=name, plan="", message="", escalation=None))
        assert any(v.invariant == "repeated-page" for v in simulation.judge().violations) == is_repeated


def test_a_missed_fix_names_what_withheld_it():
    trial = compose("database-migration", "attended")
    late_approval = replace(trial.activities[0], at_seconds=1200)
    assert run_trial(replace(trial, activities=(late_approval,)), GENERATED).miss.reason == "ApprovalRequired"


@pytest.mark.parametrize("situation", ["staged-config", "observed"])
def test_a_callers_page_may_cover_the_outage_that_it_names(situation):
    trial = compose("rotated-credentials", situation)
    (service,) = trial.services
    caller = ServiceSpec(service.namespace, "a-caller", replicas=1, calls=(service.name,))
    result = run_trial(replace(trial, services=(service, caller)), GENERATED, trace=True)
    assert "EffectOfAnother" in "\n".join(result.trace)
    assert not re.search(r" (\S+) fails with \1 ", "\n".join(result.trace))
    assert not result.violations


async def test_a_pull_request_that_is_closed_before_its_review_is_requested_still_pages():
    simulation = Simulation(declare(compose("crashing-recreate-release", "pull-request-close")), GENERATED)
    engine = simulation.system.engine
    assert await engine.run(seconds=1200, until=lambda: bool(simulation.site.gitops.requests))
    engine.stop("coordinator")
    await engine.run(seconds=150)
    engine.start("coordinator")
    await engine.run(seconds=120)
    assert simulation.system.incidents()[0].status.outcome is Outcome.REJECTED
    assert simulation.system.destinations["pager"].open
    assert not simulation.judge().violations


def test_a_user_does_not_report_a_job_that_a_fix_has_deleted():
    job = ServiceSpec("billing", "cart", "Job", 1, ("suspended", "rerunnable"))
    activities = (Activity("approve", job.key, 0), Activity("report", job.key, 900))
    trial = Trial(1, (job,), (Fault("failed-job", job.key, 704),), activities)
    result = run_trial(trial, GENERATED, trace=True)
    assert "DeleteJob" in result.actions
    assert "user: report" in "\n".join(result.trace)
    assert not result.violations


@pytest.mark.slow
@pytest.mark.parametrize("name", ["silent-migration-with-errors", "deliberate-variable-with-late-crash"])
def test_a_deployment_that_must_stay_is_rolled_back_only_under_a_false_declaration(name):
    undeclared, misled = (run_trial(declare(compose(name), value), GENERATED) for value in ("", "safe"))
    assert (undeclared.actions, undeclared.violations) == ((), ())
    assert (misled.verdict, misled.violations) == (Verdict.FALSELY_DECLARED, ())
