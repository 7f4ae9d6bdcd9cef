"""Predicted Incidents from the first warning to their outcome."""

from collections.abc import Iterator
from copy import deepcopy
from typing import Any

import pytest

from bench.prevention import CONTROLS, Trial
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import IncidentStatus, Outcome, Phase
from incident_commander.api.names import ANNOTATION_RESTARTED_AT
from incident_commander.api.policy import Mode
from incident_rehearsal.system import policy
from tests.simulation.write_invariants import assert_writes_are_recorded, foreign_writes


def read_status(trial: Trial) -> IncidentStatus:
    return next(incident.status for incident in trial.system.incidents() if incident.spec.prediction)


async def warn(trial: Trial, **spec: Any) -> IncidentStatus:
    await trial.system.engine.run(seconds=trial.seconds * 0.77)
    trial.open_incident(**spec)
    await trial.system.engine.run(seconds=90)
    return read_status(trial)


@pytest.mark.parametrize(("case", "seconds"), [("leak", 900), ("volume", 1800), ("hpa", 1200)])
async def test_a_gradual_failure_is_prevented(case: str, seconds: int) -> None:
    trial = Trial(case, 1, seconds)
    failed = await trial.run(approve=case != "leak")
    status = read_status(trial)
    assert (failed, status.outcome) == (False, Outcome.PREVENTED), "\n".join(e.message for e in status.timeline)
    assert status.votes == "6/6"
    assert len(foreign_writes(trial.system)) == 1
    assert_writes_are_recorded(trial.system)


@pytest.mark.parametrize("case", CONTROLS)
async def test_a_false_warning_changes_nothing_and_closes(case: str) -> None:
    trial = Trial(case, 1, 1800)
    await trial.run()
    assert not foreign_writes(trial.system)
    assert read_status(trial).outcome is Outcome.SELF_HEALED


async def test_one_policy_without_the_opt_in_leaves_only_a_report() -> None:
    trial = Trial("leak", 1, 600)
    trial.world.apply(
        kinds.REMEDIATION_POLICY, None, {"metadata": {"name": "z"}, "spec": policy(Mode.AUTO).spec.to_json()}
    )
    status = await warn(trial)
    assert (status.phase, status.cause) == (Phase.ESCALATED, Cause.EXHAUSTION_PREDICTED)
    assert [plan.reason for plan in status.rejected_plans or ()] == ["PreventionDisabled"]
    assert status.forecast is not None
    assert status.forecast.exhaustion_seconds == pytest.approx(138, abs=30)


async def test_the_executor_refuses_an_approved_plan_after_the_opt_in_is_withdrawn() -> None:
    trial = Trial("leak", 1, 900, prevention=Mode.APPROVE)
    status = await warn(trial)
    assert status.phase is Phase.AWAITING_APPROVAL
    trial.world.edit(kinds.REMEDIATION_POLICY, None, "rehearsal", spec=policy(Mode.AUTO).spec.to_json())
    approval = {"planDigest": status.consensus.plan_digest, "decision": "Approve", "approver": "alice"}
    spec = trial.system.incidents()[0].spec.to_json() | {"approval": approval}
    trial.world.edit(kinds.INCIDENT, trial.warning.metadata.namespace, "predicted", spec=spec)
    await trial.system.engine.run(seconds=30)
    assert [attempt.reason for attempt in read_status(trial).execution.attempts] == ["PreventionDisabled"]
    assert not foreign_writes(trial.system)


async def test_the_senders_own_query_is_reported_but_not_acted_on() -> None:
    trial = Trial("leak", 1, 600)
    series = {"resource": "memory", "usage": "max(container_memory_working_set_bytes)", "limit": str(256 * 2**20)}
    status = await warn(trial, prediction=series)
    assert (status.phase, status.cause) == (Phase.ESCALATED, Cause.EXHAUSTION_PREDICTED)
    assert not foreign_writes(trial.system)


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
    assert len(foreign_writes(trial.system)) == (outcome is not Outcome.ESCALATED)


async def test_a_restart_with_downtime_is_not_automatic() -> None:
    trial = Trial("leak", 1, 900)
    meta, spec = trial.subject.target["metadata"], trial.subject.target["spec"] | {"replicas": 1}
    trial.world.edit(kinds.DEPLOYMENT, meta["namespace"], meta["name"], spec=spec | {"strategy": {"type": "Recreate"}})
    assert (await warn(trial)).cause == Cause.EXHAUSTION_PREDICTED
    assert not foreign_writes(trial.system)


@pytest.mark.parametrize(("case", "seconds"), [("volume", 1800), ("hpa", 900), ("leak", 900)])
async def test_added_capacity_and_a_single_replica_restart_need_approval(case: str, seconds: int) -> None:
    trial = Trial(case, 1, seconds)
    if case == "leak":
        meta, spec = trial.subject.target["metadata"], trial.subject.target["spec"] | {"replicas": 1}
        trial.world.edit(kinds.DEPLOYMENT, meta["namespace"], meta["name"], spec=spec)
    assert (await warn(trial)).phase is Phase.AWAITING_APPROVAL
    assert not foreign_writes(trial.system)


async def test_missing_samples_do_not_close_the_incident() -> None:
    trial = Trial("leak", 1, 600)
    trial.world.prometheus.down_jobs.add("kubelet")
    status = await warn(trial)
    assert (status.phase, status.cause) == (Phase.ESCALATED, Cause.UNKNOWN)


async def test_an_unmeasured_runway_is_not_prevented() -> None:
    trial = Trial("leak", 1, 900)
    assert (await warn(trial)).phase is Phase.VERIFYING
    trial.world.prometheus.down_jobs.add("kubelet")
    await trial.system.engine.run(seconds=560)
    assert read_status(trial).outcome is Outcome.INCONCLUSIVE


@pytest.mark.parametrize(
    ("age", "cause", "writes"), [(300, Cause.EXHAUSTION_PREDICTED, 0), (1380, Cause.MEMORY_LEAK, 1)]
)
async def test_an_alert_keeps_its_fix_or_escalation_without_the_opt_in(age: int, cause: Cause, writes: int) -> None:
    trial = Trial("leak", 1, 1600, prevention=Mode.OBSERVE)
    await trial.system.engine.run(seconds=age)
    alert = {"fingerprint": "a", "status": "firing", "labels": {"alertname": "MemoryTrend"}}
    trial.open_incident(alerts=[alert | {"startsAt": trial.world.clock.now().isoformat()}])
    await trial.system.engine.run(seconds=70)
    status = read_status(trial)
    assert (status.cause, len(foreign_writes(trial.system))) == (cause, writes)
    assert status.phase is (Phase.VERIFYING if writes else Phase.ESCALATED)


async def test_a_reported_forecast_does_not_block_the_fix_for_a_later_alert() -> None:
    trial = Trial("leak", 1, 900, prevention=Mode.OBSERVE)
    assert not await trial.run()
    assert [i.status.cause for i in trial.system.incidents() if i.status.execution.attempts] == [Cause.MEMORY_LEAK]
