"""Predicted Incidents from the first warning to their outcome."""

from collections.abc import Iterator
from copy import deepcopy
from dataclasses import replace
from typing import Any
from urllib.parse import urlencode

import pytest

from bench.prevention import Trial
from incident_commander._facts.collect.runway import read_runway
from incident_commander._processes.coordinator.accounts import ImpactRecorder
from incident_commander._processes.notifier.policies import build_default_policy
from incident_commander._processes.notifier.schedule import Rules
from incident_commander._reporting.formatting.forecast import build_forecast_rows
from incident_commander._reporting.history.current import list_blocking_reasons
from incident_commander._reporting.history.records import format_month, read_records
from incident_commander._reporting.reports.month import month_report
from incident_commander._reporting.views.detail import build_detail
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident, IncidentStatus, Outcome, Phase
from incident_commander.api.meta import format_time
from incident_commander.api.names import ANNOTATION_RESTARTED_AT, OPERATOR_NAMESPACE
from incident_commander.api.policy import Limits, Mode
from incident_rehearsal._campaign.invariants import InvariantMonitor
from incident_rehearsal._campaign.invariants.writes import list_foreign_writes
from incident_rehearsal._simulator.prometheus.rules import DEFAULT_RULES, Rule
from incident_rehearsal._simulator.system import build_policy
from incident_rehearsal._simulator.world import World

MEMORY_TREND = f"predict_linear(container_memory_working_set_bytes[5m], 3600) > {256 * 2**20}"


def build_alert(trial: Trial, expression: str, name: str = "MemoryTrend") -> dict[str, Any]:
    pod, _ = next(iter(trial.world.kubelet.running()))
    return {
        "fingerprint": name.encode().hex()[:16],
        "status": "firing",
        "labels": {"alertname": name, "pod": pod["metadata"]["name"]},
        "startsAt": trial.world.clock.now().isoformat(),
        "generatorURL": "/graph?" + urlencode({"g0.expr": expression}),
    }


def read_status(trial: Trial) -> IncidentStatus:
    return next(incident.status for incident in trial.system.incidents() if incident.spec.prediction)


async def warn(trial: Trial, **spec: Any) -> IncidentStatus:
    is_memory = trial.subject.resource == "memory"
    await trial.system.engine.run(seconds=trial.seconds - 40 if is_memory else trial.seconds * 0.77)
    trial.open_incident(**spec)
    await trial.system.engine.run(seconds=30 if is_memory else 90)
    return read_status(trial)


@pytest.mark.parametrize(("case", "seconds"), [("leak", 600), ("volume", 1800), ("hpa", 1200)])
async def test_a_gradual_failure_is_prevented(case: str, seconds: int) -> None:
    trial = Trial(case, 1, seconds)
    monitor = InvariantMonitor(trial.system)
    failed = await trial.run(approve=case != "leak", lifetimes=1 + 540 / seconds)
    status = read_status(trial)
    assert (failed, status.outcome) == (False, Outcome.PREVENTED), "\n".join(e.message for e in status.timeline)
    assert status.votes == "6/6"
    incident = next(incident for incident in trial.system.incidents() if incident.spec.prediction)
    assert "runs out at" in dict(build_forecast_rows(incident))["Forecast"]
    assert build_detail(incident).forecast == status.forecast
    assert len(list_foreign_writes(trial.system)) == 1
    assert monitor.finish() == []


@pytest.mark.parametrize("case", ["plateau", "sawtooth"])
async def test_a_false_warning_changes_nothing_and_closes(case: str) -> None:
    trial = Trial(case, 1, 1800)
    await trial.run()
    assert not list_foreign_writes(trial.system)
    assert read_status(trial).outcome is Outcome.SELF_HEALED


async def test_an_earlier_oom_kill_allows_a_restart_below_90_percent() -> None:
    trial = Trial("leak", 1, 900, rules=[])
    await trial.system.engine.run(seconds=1650)
    trial.open_incident()
    assert all(container.memory < 0.88 * 256 * 2**20 for _, container in trial.world.kubelet.running())
    await trial.system.engine.run(seconds=30)
    assert read_status(trial).phase is Phase.VERIFYING, read_status(trial).hypotheses


@pytest.mark.slow
@pytest.mark.parametrize("for_seconds", [0, 15, 30, 45])
async def test_a_forecast_and_a_threshold_alert_restart_only_once(for_seconds: int) -> None:
    rules = [replace(r, for_seconds=for_seconds) for r in DEFAULT_RULES if r.alert == "ContainerMemoryNearLimit"]
    trial = Trial("leak", 1, 1200, rules=rules, limits=Limits(cooldown_seconds=0))
    assert not await trial.run(lifetimes=1.7)
    assert {incident.spec.is_forecast_only for incident in trial.system.incidents()} == {True, False}
    assert len(list_foreign_writes(trial.system)) == 1


@pytest.mark.parametrize("resumed", [False, True], ids=["scrape-still-fails", "scrape-resumed"])
async def test_a_failed_scrape_does_not_cancel_the_restart_for_a_threshold_alert(resumed: bool) -> None:
    rules = [replace(r, for_seconds=60) for r in DEFAULT_RULES if r.alert == "ContainerMemoryNearLimit"]
    trial = Trial("leak", 1, 2400, rules=rules)
    prometheus, engine = trial.world.prometheus, trial.system.engine
    assert await engine.run(seconds=2400, until=lambda: bool(trial.system.incidents()))
    prometheus.down_jobs.add("kubelet")
    prometheus._scrape()
    prometheus._evaluate()
    prometheus.down_jobs.clear()
    if resumed:
        prometheus._scrape()
    await engine.run(seconds=45)
    assert [incident.status.phase for incident in trial.system.incidents()] == [Phase.VERIFYING]


async def test_one_policy_without_the_opt_in_leaves_only_a_report() -> None:
    trial = Trial("leak", 1, 600)
    trial.world.apply(
        kinds.REMEDIATION_POLICY,
        None,
        {"metadata": {"name": "z"}, "spec": build_policy(Mode.AUTO, prevention="Observe").spec.to_json()},
    )
    status = await warn(trial)
    assert (status.phase, status.cause) == (Phase.ESCALATED, Cause.EXHAUSTION_PREDICTED)
    assert [plan.reason for plan in status.rejected_plans or ()] == ["PreventionDisabled"]
    assert status.forecast is not None
    assert status.forecast.exhaustion_seconds == pytest.approx(40, abs=15)


async def test_the_executor_refuses_an_approved_plan_after_the_opt_in_is_withdrawn() -> None:
    trial = Trial("leak", 1, 900, prevention=Mode.APPROVE)
    status = await warn(trial)
    assert status.phase is Phase.AWAITING_APPROVAL
    trial.world.edit(
        kinds.REMEDIATION_POLICY, None, "rehearsal", spec=build_policy(Mode.AUTO, prevention="Observe").spec.to_json()
    )
    approval = {"planDigest": status.consensus.plan_digest, "decision": "Approve", "approver": "alice"}
    spec = trial.system.incidents()[0].spec.to_json() | {"approval": approval}
    trial.world.edit(kinds.INCIDENT, trial.warning.metadata.namespace, "predicted", spec=spec)
    await trial.system.engine.run(seconds=30)
    assert [attempt.reason for attempt in read_status(trial).execution.attempts] == ["PreventionDisabled"]
    assert not list_foreign_writes(trial.system)


async def test_the_senders_own_query_is_reported_but_not_acted_on() -> None:
    trial = Trial("leak", 1, 600)
    series = {"resource": "memory", "usage": "max(container_memory_working_set_bytes)", "limit": str(256 * 2**20)}
    status = await warn(trial, prediction=series)
    assert (status.phase, status.cause) == (Phase.ESCALATED, Cause.EXHAUSTION_PREDICTED)
    assert not list_foreign_writes(trial.system)


@pytest.mark.parametrize(
    ("issued_days", "served_days", "outcome"),
    [(80, 80, Outcome.PREVENTED), (80, 3, Outcome.INCONCLUSIVE), (3, 3, Outcome.ESCALATED)],
)
async def test_pods_restart_only_for_a_renewed_certificate(
    issued_days: int, served_days: int, outcome: Outcome
) -> None:
    trial = Trial("plateau", 1, 100)
    world, namespace = trial.world, trial.warning.metadata.namespace or ""
    began, spec = world.clock.now().timestamp(), deepcopy(trial.subject.target["spec"])
    spec["template"]["spec"]["volumes"] = [{"name": "tls", "secret": {"secretName": "tls"}}]
    spec["template"]["spec"]["containers"][0]["volumeMounts"] = [{"name": "tls", "mountPath": "/tls"}]
    world.apply(kinds.SECRET, namespace, {"metadata": {"name": "tls"}})
    world.edit(kinds.DEPLOYMENT, namespace, trial.subject.target["metadata"]["name"], spec=spec)

    def scrape() -> Iterator[tuple[str, dict[str, str], float]]:
        labels = {"namespace": namespace}
        yield (
            "certmanager_certificate_expiration_timestamp_seconds",
            labels | {"name": "tls"},
            began + issued_days * 86400,
        )
        for pod, _ in world.kubelet.running():
            days = served_days if ANNOTATION_RESTARTED_AT in pod["metadata"].get("annotations", {}) else 3
            yield "probe_ssl_earliest_cert_expiry", labels | {"pod": pod["metadata"]["name"]}, began + days * 86400

    world.prometheus.exporters["certificates"] = scrape
    await trial.system.engine.run(seconds=120)
    await warn(trial, prediction={"resource": "served-certificate"})
    await trial.system.engine.run(seconds=600, until=trial.system.settled)
    assert read_status(trial).outcome is outcome, read_status(trial).rejected_plans
    assert len(list_foreign_writes(trial.system)) == (outcome is not Outcome.ESCALATED)


async def test_a_restart_with_downtime_is_not_automatic() -> None:
    trial = Trial("leak", 1, 900)
    meta, spec = trial.subject.target["metadata"], trial.subject.target["spec"] | {"replicas": 1}
    trial.world.edit(kinds.DEPLOYMENT, meta["namespace"], meta["name"], spec=spec | {"strategy": {"type": "Recreate"}})
    assert (await warn(trial)).cause == Cause.EXHAUSTION_PREDICTED
    assert not list_foreign_writes(trial.system)


@pytest.mark.parametrize(("case", "seconds"), [("volume", 1800), ("hpa", 900), ("leak", 900)])
async def test_added_capacity_and_a_single_replica_restart_need_approval(case: str, seconds: int) -> None:
    trial = Trial(case, 1, seconds)
    if case == "leak":
        meta, spec = trial.subject.target["metadata"], trial.subject.target["spec"] | {"replicas": 1}
        trial.world.edit(kinds.DEPLOYMENT, meta["namespace"], meta["name"], spec=spec)
    assert (await warn(trial)).phase is Phase.AWAITING_APPROVAL
    assert not list_foreign_writes(trial.system)


async def test_missing_samples_do_not_close_the_incident() -> None:
    trial = Trial("leak", 1, 600)
    trial.world.prometheus.down_jobs.add("kubelet")
    await warn(trial)
    await trial.system.engine.run(seconds=60)
    status = read_status(trial)
    assert (status.phase, status.cause) == (Phase.ESCALATED, Cause.UNKNOWN)


async def test_an_unmeasured_runway_is_not_prevented() -> None:
    trial = Trial("leak", 1, 900)
    assert (await warn(trial)).phase is Phase.VERIFYING
    trial.world.prometheus.down_jobs.add("kubelet")
    await trial.system.engine.run(seconds=620)
    assert read_status(trial).outcome is Outcome.INCONCLUSIVE


@pytest.mark.parametrize(
    ("age", "cause", "writes"), [(300, Cause.EXHAUSTION_PREDICTED, 0), (1380, Cause.MEMORY_LEAK, 1)]
)
async def test_an_alert_keeps_its_fix_or_escalation_without_the_opt_in(age: int, cause: Cause, writes: int) -> None:
    trial = Trial("leak", 1, 1600, rules=DEFAULT_RULES, prevention=Mode.OBSERVE)
    await trial.system.engine.run(seconds=age)
    trial.open_incident(alerts=[build_alert(trial, MEMORY_TREND)])
    await trial.system.engine.run(seconds=70)
    status = read_status(trial)
    assert (status.cause, len(list_foreign_writes(trial.system))) == (cause, writes)
    assert status.phase is (Phase.VERIFYING if writes else Phase.ESCALATED)


async def test_a_reported_forecast_does_not_block_the_fix_for_a_later_alert() -> None:
    trial = Trial("leak", 1, 900, rules=DEFAULT_RULES, prevention=Mode.OBSERVE)
    assert not await trial.run()
    assert [i.status.cause for i in trial.system.incidents() if i.status.execution.attempts] == [Cause.MEMORY_LEAK]


@pytest.mark.slow
@pytest.mark.parametrize("mode", [Mode.OBSERVE, Mode.AUTO])
@pytest.mark.parametrize("case", ["leak", "volume"])
async def test_an_early_warning_adds_no_write_and_loses_no_page(case: str, mode: Mode) -> None:
    results, pager = [], build_default_policy(["pager"])
    for spec in ({"prediction": None}, {}):
        trial = Trial(case, 1, 1600, mode=mode, prevention=Mode.OBSERVE)
        await trial.system.engine.run(seconds=300)
        trial.open_incident(alerts=[build_alert(trial, MEMORY_TREND)], predicted=False, **spec)
        await trial.system.engine.run(seconds=150)
        (incident,) = trial.system.incidents()
        results.append(
            (
                incident.status.outcome,
                len(list_foreign_writes(trial.system)),
                Rules((), pager).select_policies(incident),
            )
        )
    assert results[0] == results[1]


async def test_an_alert_on_a_falling_series_gets_a_forecast_and_no_write() -> None:
    trial = Trial("leak", 1, 10**6)
    world, namespace = trial.world, trial.warning.metadata.namespace
    empty_at = world.clock.now().timestamp() + 1800
    world.prometheus.exporters["pool"] = lambda: [
        ("free_slots", {"namespace": namespace}, empty_at - world.clock.now().timestamp())
    ]
    await trial.system.engine.run(seconds=600)
    series = {"resource": "free_slots", "usage": "free_slots", "limit": "0"}
    alert = build_alert(trial, "predict_linear(free_slots[5m], 3600) < 0")
    alert["labels"]["namespace"] = namespace
    trial.open_incident(alerts=[alert], predicted=False, prediction=series)
    await trial.system.engine.run(seconds=30)
    status = read_status(trial)
    assert status.cause == Cause.EXHAUSTION_PREDICTED
    assert status.forecast.exhaustion_seconds == pytest.approx(1200, rel=0.1)
    assert "certificate" not in status.hypotheses[0].facts["nextStep"]
    assert not list_foreign_writes(trial.system)


async def test_a_forecast_does_not_explain_an_outage_alert_that_joined_it() -> None:
    trial = Trial("leak", 1, 1600)
    await trial.system.engine.run(seconds=300)
    trial.open_incident(alerts=[build_alert(trial, MEMORY_TREND), build_alert(trial, "errors > 1", "HighErrorRate")])
    await trial.system.engine.run(seconds=150)
    assert read_status(trial).cause == Cause.UNKNOWN


async def test_an_early_warning_supersedes_the_scanners_incident() -> None:
    rule = Rule("ContainerMemoryTrend", MEMORY_TREND, for_seconds=480)
    trial = Trial("leak", 1, 900, rules=[rule], prevention=Mode.OBSERVE)
    await trial.run(lifetimes=0.9)
    states = sorted((bool(i.spec.alerts), i.status.phase) for i in trial.system.incidents())
    assert states == [(False, Phase.CLOSED), (True, Phase.ESCALATED)]


@pytest.mark.slow
async def test_a_leak_is_not_restarted_a_third_time() -> None:
    trial = Trial("leak", 1, 1500, rules=[])
    assert await trial.run(lifetimes=3)
    incidents = sorted(trial.system.incidents(), key=lambda incident: str(incident.metadata.creation_timestamp))
    assert [i.status.outcome for i in incidents] == [Outcome.PREVENTED, Outcome.PREVENTED, Outcome.ESCALATED]
    assert "LoopDetected" in list_blocking_reasons(incidents[-1])
    assert len(list_foreign_writes(trial.system)) == 2


@pytest.mark.parametrize(("namespace", "count"), [("shop", 0), ("operator", 1)])
async def test_only_the_operators_namespace_reads_node_series(namespace: str, count: int) -> None:
    world, labels = World(1), {"instance": "node", "mountpoint": "/", "fstype": "xfs"}
    samples = [("node_filesystem_size_bytes", labels, 9.0), ("node_filesystem_avail_bytes", labels, 4.0)]
    world.prometheus.exporters["node"] = lambda: samples
    await world.clock.sleep(60)
    body = {"metadata": {"namespace": namespace}, "spec": {"prediction": {"resource": "node-disk"}}}
    runway = await read_runway(world.cluster(), world.metrics(), world.clock, Incident.model_validate(body), "operator")
    assert runway is not None
    assert len(runway.series) == count


async def test_a_late_outage_reaches_the_monthly_hit_rate() -> None:
    trial = Trial("leak", 1, 600, rules=[], prevention=Mode.OBSERVE)
    await warn(trial)
    world, namespace = trial.world, trial.warning.metadata.namespace or ""
    recorder, now = ImpactRecorder(world.cluster(), None, world.clock, OPERATOR_NAMESPACE), world.clock.now()
    body = world.api.get(kinds.INCIDENT, namespace, "predicted")
    impact = {"since": format_time(now), "until": format_time(now)}
    world.api.change_status(kinds.INCIDENT, body, body["status"] | {"impact": impact, "outage": "oom"})
    assert recorder.interest(world.api.get(kinds.INCIDENT, namespace, "predicted"))
    await recorder.reconcile(namespace, "predicted")
    records, _ = await read_records(world.cluster(), OPERATOR_NAMESPACE, [format_month(now)])
    records += [records[0].model_copy(update={"prediction": result}) for result in ("Passed", "Prevented", "Open")]
    figures = month_report(records, format_month(now), "all", [], now).figures
    assert [figure.value for figure in figures if figure.meaning == "forecast hit rate"] == ["50%"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("prevention", "phase"),
    [(Mode.AUTO, Phase.VERIFYING), (Mode.APPROVE, Phase.AWAITING_APPROVAL), (Mode.OBSERVE, Phase.ESCALATED)],
)
async def test_an_early_warning_with_too_few_samples_reopens_under_the_opt_in(prevention: Mode, phase: Phase) -> None:
    trial = Trial("leak", 1, 900, rules=[Rule("ContainerMemoryTrend", MEMORY_TREND)], prevention=prevention)
    await trial.system.engine.run(seconds=300)
    assert (read_status(trial).phase, read_status(trial).cause) == (Phase.ESCALATED, Cause.UNKNOWN)
    await trial.system.engine.run(seconds=580)
    assert read_status(trial).phase is phase, "\n".join(entry.message for entry in read_status(trial).timeline)
    assert len(list_foreign_writes(trial.system)) == (prevention is Mode.AUTO)
