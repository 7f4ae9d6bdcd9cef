"""Once a change is blamed, its plan and its command restore the state that last worked."""

import asyncio
from dataclasses import replace

import pytest
from typer.testing import CliRunner

from incident_agents._diagnosis.attribution.findings import build_change_finding
from incident_agents._diagnosis.engine import build_case, build_hypothesis
from incident_agents._voters import evidence_source
from incident_commander._cli.apps import full_app
from incident_commander._cli.work.session import Connection, Session
from incident_commander._facts.changes.workload_changes import Change, list_all_changes
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase, StepOutcome
from incident_commander.api.role import LOG_READERS
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from tests.simulation.test_deliberate_edits import merge
from tests.simulation.test_last_working_state import ROLLBACK, Site, add_client, describe, list_writes
from tests.simulation.test_proposed_fix_verdicts import Store, patch

SCRIPT = "#!/bin/sh\npsql postgres://app:hunter2hunter2@db/orders\n"


@pytest.fixture
def blame(monkeypatch):
    """Return a function that makes the diagnosis blame all edits of the named objects, as proven harm."""

    def install(*names, needs_logs=False, diagnose=evidence_source.diagnose):
        def diagnose_edits(evidence, incident, now):
            diagnosis = diagnose(evidence, incident, now)
            edits = (edit for change in list_all_changes(evidence) for edit in change.edits)
            blamed = sorted((edit for edit in edits if edit.object.short_ref in names), key=lambda edit: edit.at)
            if incident.status.phase is Phase.VERIFYING or not blamed:
                return diagnosis
            if needs_logs and not evidence.logs:
                return diagnosis.model_copy(update={"hypotheses": []})
            case = build_case(evidence, incident, now)
            workload = case.by_ref[str(evidence.target)]
            finding = build_change_finding(
                case, Change(tuple(blamed)), confidence=90, summary="-", evidence=(), measured=True, workload=workload
            )
            return diagnosis.model_copy(update={"hypotheses": [build_hypothesis(finding.shorten())]})

        monkeypatch.setattr(evidence_source, "diagnose", diagnose_edits)

    return install


def read_spec(site, kind=kinds.DEPLOYMENT, name="api"):
    return site.world.api.get(kind, "shop", name)["spec"]


async def undo(site):
    attempt = site.incident.status.execution.attempts[-1]
    permissions = [step.undo_permission.to_json() for step in attempt.steps if step.undo_permission]
    request = {"requester": "kim", "planDigest": attempt.plan_digest, "permissions": permissions}
    site.patch(kinds.INCIDENT, site.name, spec={"undo": request})
    await site.system.engine.run(seconds=60)
    assert site.incident.status.execution.attempts[0].outcome is StepOutcome.UNDONE, describe(site.incident.status)


async def preview(site):
    async def connect(_):
        return Connection(site.world.cluster(), "shop", lambda: asyncio.sleep(0))

    arguments = [*site.incident.status.hypotheses[0].facts["revertCommand"].split()[2:], "--dry-run"]
    session = Session(connect=connect, now=site.world.clock.now)
    result = await asyncio.to_thread(CliRunner().invoke, full_app(), arguments, obj=session)
    assert "The dry run passed" in result.output, result.output
    return result.output


def stop(site, **metadata):
    site.patch(kinds.DEPLOYMENT, spec={"replicas": 0}, metadata=metadata)


async def test_scaling_back_from_zero_needs_an_approver_who_could_do_it(blame):
    blame("Deployment/api")
    site = Site()
    status = await site.run(stop)
    assert [(p.verb, p.resource, p.name) for p in status.approval.permissions] == [("patch", "deployments", "api")]
    await preview(site)
    await site.approve("RevertChange Deployment/api")
    await undo(site)
    assert read_spec(site)["replicas"] == 0


async def test_the_runbook_for_a_scale_to_zero_asks_the_same_approver():
    status = await Site().run(stop)
    assert [permission.verb for permission in status.approval.permissions] == ["patch"]


def stop_for_keda(site):
    owner = {"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "name": "api", "uid": "1", "controller": True}
    spec = {"scaleTargetRef": kinds.DEPLOYMENT.body(name="api"), "minReplicas": 1, "maxReplicas": 3}
    stop(site)
    body = {"metadata": {"name": "keda-api", "ownerReferences": [owner]}, "spec": spec}
    site.world.apply(kinds.HORIZONTAL_POD_AUTOSCALER, "shop", body)


@pytest.mark.parametrize("change", [stop_for_keda, lambda site: stop(site, annotations={"ticket": "SEC-7"})])
async def test_workload_that_was_stopped_on_purpose_is_not_offered(blame, change):
    blame("Deployment/api")
    status = await Site().run(change)
    assert status.phase is Phase.ESCALATED, describe(status)
    assert [plan.reason for plan in status.rejected_plans] == ["StoppedOnPurpose"]


async def test_suspended_cron_job_is_resumed(blame):
    blame("CronJob/export")
    site = Site()
    add_client(kinds.CRON_JOB)(site)
    await site.run(lambda s: s.patch(kinds.CRON_JOB, "export", spec={"suspend": True}), Site.fail_requests)
    assert "a run that it missed" in site.incident.status.plan.summary, describe(site.incident.status)
    site.world.clock.after(30, site.lose_pods)  # That ends the errors, so the revert gets no credit.
    await site.approve("RevertChange CronJob/export", outcome=Outcome.INCONCLUSIVE)
    assert not read_spec(site, kinds.CRON_JOB, "export").get("suspend")
    await undo(site)
    assert read_spec(site, kinds.CRON_JOB, "export")["suspend"]


async def test_external_name_is_restored_after_approval():
    def point_to(host):
        return lambda site: site.patch(kinds.SERVICE, "stock", spec={"externalName": host})

    site = Site(address={"STOCK_URL": "http://stock"})
    site.create(kinds.SERVICE, "stock", spec={"type": "ExternalName", "externalName": "api.shop.svc.cluster.local"})
    await site.run(point_to("apl.shop.svc.cluster.local"), Site.fail_requests, pause=2)
    site.world.clock.after(30, site.lose_pods)  # That ends the errors, so the revert gets no credit.
    await site.approve("RevertChange Service/stock", outcome=Outcome.INCONCLUSIVE)
    await undo(site)
    assert read_spec(site, kinds.SERVICE, "stock")["externalName"].startswith("apl.")


async def test_setting_and_the_release_that_loaded_it_are_reverted_together(blame):
    blame("ConfigMap/api", "Deployment/api")
    site = Site()
    await site.run(lambda s: s.patch(kinds.CONFIG_MAP, data={"BACKEND": "none"}), lambda s: s.release(args=["-v"]))
    effects = site.incident.status.hypotheses[0].facts["revertEffects"]
    assert effects == "restores ConfigMap/api, restores Deployment/api"
    await preview(site)
    await site.approve("RevertChange ConfigMap/api", ROLLBACK)
    await undo(site)
    assert site.get_container()["args"] == ["-v"]


def replace_config(site):
    site.create(kinds.CONFIG_MAP, "db-settings", data={"POOL": "0", "DB_HOST": "db"})
    site.release(envFrom=[{"configMapRef": {"name": "db-settings"}}])
    site.delete(kinds.CONFIG_MAP)


async def test_pruned_config_map_returns_with_its_release():
    site = Site()
    status = await site.run(replace_config)
    assert list_writes(status) == ["RevertChange ConfigMap/api", ROLLBACK], describe(status)
    for false_reason in ("database address", "cannot start", "does not exist"):
        assert false_reason not in status.plan.approval_reason
    await site.approve("RevertChange ConfigMap/api", ROLLBACK)
    await undo(site)


async def test_without_the_charts_opt_in_the_command_restores_both(blame):
    blame("Deployment/api")
    site = Site(reverts_objects=False)
    status = await site.run(replace_config)
    assert status.phase is Phase.ESCALATED, describe(status)
    assert status.hypotheses[0].facts["revertEffects"] == "creates ConfigMap/api, restores Deployment/api"
    assert "ConfigMap/shop/api" in await preview(site)


@pytest.mark.parametrize("change", [replace_config, lambda s: (s.delete(kinds.CONFIG_MAP), s.lose_pods())])
async def test_config_map_with_a_password_gets_no_offer_and_names_the_key(change):
    site = Site(container={"args": ["/scripts/run.sh"]})
    site.patch(kinds.CONFIG_MAP, data={"run.sh": SCRIPT})
    await site.system.engine.run(seconds=700)
    status = await site.run(change)
    assert (status.phase, status.execution.attempts) == (Phase.ESCALATED, []), describe(status)
    assert "key run.sh of ConfigMap/api is missing" in status.message, describe(status)
    assert "incident revert" not in status.message


async def test_voters_without_logs_confirm_a_deletion_that_only_a_log_links():
    def fail_lookups(site):
        for _, container in site.world.kubelet.running():
            container.behaviour = replace(container.behaviour, upstreams=())  # No metric shows the call.
        site.delete(kinds.SERVICE)
        site.fail_requests('ERROR Get "http://api/x": dial tcp: lookup api on 10.96.0.10:53: no such host', name="web")
        for _, container in site.world.kubelet.running():
            container.behaviour = replace(container.behaviour, error_ratio=0)

    def alert(site):
        labels = {"alertname": "WebErrors", "namespace": "shop", "deployment": "web"}
        firing = {"fingerprint": "1" * 16, "status": "firing", "labels": labels}
        firing["startsAt"] = f"{site.world.clock.now():%FT%TZ}"
        target = kinds.DEPLOYMENT.body(namespace="shop", name="web")
        site.create(kinds.INCIDENT, "down", spec={"severity": "Critical", "targetRef": target, "alerts": [firing]})

    site = Site(address={"ZONE": "east"})
    await site.system.engine.run(seconds=700)
    status = await site.run(fail_lookups, alert, pause=30)
    assert (status.phase, list_writes(status)) == (Phase.AWAITING_APPROVAL, ["RevertChange Service/api"]), describe(
        status
    )
    assert status.consensus.round == 1


async def test_voters_without_logs_abstain_on_a_change_that_nothing_ties_to_the_failure(blame):
    blame("CronJob/export", needs_logs=True)
    site = Site()
    add_client(kinds.CRON_JOB)(site)
    status = await site.run(lambda s: s.patch(kinds.CRON_JOB, "export", spec={"suspend": True}), Site.fail_requests)
    assert status.phase is Phase.ESCALATED, describe(status)
    assert {vote.decision for vote in status.consensus.votes if vote.role not in LOG_READERS} == {"Abstain"}


def add_canary(store, replicas=1):
    spec = store.world.api.get(kinds.DEPLOYMENT, "shop", "api")["spec"]
    labels = {"app": "api", "track": "canary"}
    container = spec["template"]["spec"]["containers"][0] | {"env": [{"name": "MODE", "value": "errors"}]}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
    spec = merge(spec, {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template})
    store.world.apply(kinds.DEPLOYMENT, "shop", {"metadata": {"name": "canary"}, "spec": spec})
    return store


def scale(name, replicas):
    return patch("Deployment", name, spec={"replicas": replicas})


class CanaryMonitoring(RequestMonitoring):
    """The alerts name the canary instead of its Service, so their series end with its pods."""

    def build_rules(self):
        for rule in super().build_rules():
            yield replace(rule, expression=rule.expression.replace("service)", "pod)"))


@pytest.mark.parametrize(
    ("monitoring", "verdict"), [(RequestMonitoring, "Remediated"), (CanaryMonitoring, "Unverified")]
)
async def test_faulty_canary_is_removed(monitoring, verdict):
    store = add_canary(Store("ok", monitoring=monitoring().with_known_names()))
    status = await store.propose(scale("canary", 0))
    assert (status.verdict, read_spec(store, name="canary")["replicas"]) == (verdict, 0), status.message


@pytest.mark.parametrize(
    ("steps", "monitoring", "reason"),
    [
        ([scale("api", 0)], None, "BelowHealthyFloor"),
        ([scale("canary", 0)], RequestMonitoring(), "HidesSymptom"),
    ],
    ids=["larger backend", "unmeasured"],
)
async def test_backend_stays_unless_measured_ones_take_its_traffic(steps, monitoring, reason):
    status = await add_canary(Store("ok", monitoring=monitoring)).propose(*steps)
    assert (status.verdict, status.reason) == ("Refused", reason), status.message


async def test_two_backends_do_not_vouch_for_each_other():
    status = await add_canary(Store("ok"), replicas=2).propose(scale("canary", 0), scale("api", 0))
    assert (status.verdict, status.reason) == ("Refused", "HidesSymptom"), status.message


async def test_proposed_start_from_zero_is_applied_after_approval():
    store = Store("ok")
    await store.wait(60)
    store.world.api.change(kinds.DEPLOYMENT, "shop", "api", lambda old: merge(old, {"spec": {"replicas": 0}}))
    step = {"target": {"kind": "Deployment", "name": "api"}, "action": "ScaleWorkload", "parameters": {"replicas": "2"}}
    status = await store.propose(step)
    assert store.world.api.get(kinds.DEPLOYMENT, "shop", "api")["spec"]["replicas"] == 2, status.message
