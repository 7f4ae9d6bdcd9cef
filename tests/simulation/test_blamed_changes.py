"""The change that is blamed is the one that fits the failure, and nothing else is written or offered."""

from dataclasses import replace

import pytest

from incident_commander._facts.collect.gaps import OWN_DNS_FAILURE
from incident_commander._fixes.planning.change_steps import find_offer
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Phase
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.errors import MetricsUnavailable
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.scenarios.scenario import Service
from tests.simulation.test_deliberate_edits import merge
from tests.simulation.test_last_working_state import (
    MISTAKES,
    RESTORE,
    ROLLBACK,
    Site,
    add_webhook,
    assert_command,
    build_site_with_dns,
    describe,
    edit_dns,
    extend_simulator,  # noqa: F401
    list_writes,
    report_api_down,
)


def assert_offer(status, *writes):
    assert (status.phase, status.execution.attempts) == (Phase.AWAITING_APPROVAL, []), describe(status)
    assert list_writes(status) == list(writes), describe(status)


def after(seconds, step):
    return lambda site: site.world.clock.after(seconds, lambda: step(site))


def scale(name, replicas):
    return lambda site: site.patch(kinds.DEPLOYMENT, name, spec={"replicas": replicas})


async def test_dependency_that_was_scaled_to_zero_is_the_cause_of_its_empty_service():
    site, team = Site(), {"team": "orders"}
    for name in ("api", "web"):
        site.patch(kinds.DEPLOYMENT, name, spec={"template": {"metadata": {"labels": team}}})
    site.patch(kinds.SERVICE, spec={"selector": team})
    await site.system.engine.run(seconds=700)
    status = await site.run(scale("api", 0))
    assert all(h.confidence < 50 for h in status.hypotheses if h.cause is Cause.SERVICE_SELECTS_NOTHING)
    assert_offer(status, RESTORE)


async def test_dependency_behind_a_service_registry_is_scaled_back():
    site = Site()
    Service(site.world, "shop", "stock", lambda _: Behaviour(), ("1",), 2, port=None).deploy()
    status = await site.run(scale("stock", 0), lambda s: s.fail_requests("ERROR no instance", name="web"), pause=2)
    assert_offer(status, "RevertChange Deployment/stock")
    assert status.hypotheses[0].explanation.command == "kubectl incident changes Deployment/stock -n shop"


def restart_dns(site):
    annotations = {"kubectl.kubernetes.io/restartedAt": site.world.clock.now().isoformat()}
    template = {"metadata": {"annotations": annotations}}
    site.patch(kinds.DEPLOYMENT, "coredns", "kube-system", spec={"template": template})


FAULTS = {
    "credentials": lambda s: s.fail_requests('ERROR password authentication failed for user "api"'),
    "gateway": lambda s: s.fail_requests("ERROR request failed status=502"),
    "one name": lambda s: s.fail_requests("ERROR lookup vendor.example: no such host"),
    "silent": lambda s: s.fail_requests("INFO request"),
}


@pytest.mark.parametrize(("change", "fault"), [*((edit_dns, fault) for fault in FAULTS), (restart_dns, "gateway")])
async def test_cluster_dns_is_not_blamed_for_a_failure_minutes_later(change, fault):
    site = build_site_with_dns()
    Service(site.world, "kube-system", "coredns", lambda _: Behaviour(), ("1",), 1).deploy()
    status = await site.run(change, after(240, FAULTS[fault]))
    assert "coredns" not in describe(status)


async def test_cluster_dns_is_not_blamed_for_pods_that_fail_to_start_minutes_later():
    status = await build_site_with_dns().run(edit_dns, after(300, lambda s: s.recreate(**MISTAKES["command"])))
    assert "coredns" not in describe(status)


async def test_cluster_dns_is_blamed_when_the_operator_cannot_resolve_prometheus_either(monkeypatch):
    async def fail(*_):
        raise MetricsUnavailable(f"http://prometheus: cannot resolve the host; {OWN_DNS_FAILURE}")

    def break_lookups(_):
        monkeypatch.setattr("incident_rehearsal._simulator.prometheus.server.RehearsedMetrics._simulate_request", fail)

    status = await build_site_with_dns().run(edit_dns, break_lookups, report_api_down)
    assert_command(status, OWN_DNS_FAILURE, " -n kube-system")


async def test_setting_and_the_release_that_loaded_it_are_reverted_together():
    site = Site()
    status = await site.run(
        lambda s: s.patch(kinds.CONFIG_MAP, data={"BACKEND": "none"}), lambda s: s.release(args=["-v"]), pause=60
    )
    assert_offer(status, "RevertChange ConfigMap/api", ROLLBACK)


async def test_release_that_loads_a_fatal_setting_is_not_rolled_back_alone():
    status = await Site().run(
        lambda s: s.patch(kinds.CONFIG_MAP, data={"POOL": "0"}), lambda s: s.release(args=["-v"]), pause=60
    )
    assert "RevertChange ConfigMap/api" in list_writes(status), describe(status)


async def test_release_that_exhausts_its_pool_after_minutes_is_rolled_back_instead_of_restarted():
    line = "ERROR HikariPool-1 - Connection is not available, request timed out after 30000ms"
    status = await Site().run(lambda s: s.release(args=["--pool"]), after(290, lambda s: s.fail_requests(line)))
    assert_offer(status, ROLLBACK)


def run_job(*args, annotations=None):
    def create(site):
        container = {"name": "job", "image": f"{site.api.repository}:1", "args": [*args]}
        template = {"spec": {"restartPolicy": "Never", "containers": [container]}}
        site.create(
            kinds.JOB,
            "rename",
            spec={"template": template},
            metadata={"name": "rename", "annotations": annotations or {}},
        )

    return create


@pytest.mark.parametrize(("host", "is_named"), [("api", True), ("mail", False)])
async def test_job_at_the_onset_is_named_instead_of_the_release_before_it(host, is_named):
    line = 'ERROR column "total" does not exist (SQLSTATE 42703)'
    status = await Site().run(
        lambda s: s.release(args=["-v"]),
        after(60, run_job("psql", "-h", host)),
        after(22, lambda s: s.fail_requests(line)),
    )
    assert ("Job/rename" in status.hypotheses[0].summary, status.execution.attempts) == (is_named, []), describe(status)


async def test_hook_of_a_release_does_not_prevent_its_rollback():
    hook = run_job("curl", "http://api", annotations={"helm.sh/hook": "post-upgrade"})
    status = await Site().run(lambda s: s.release(image=f"{s.api.repository}:2"), hook, pause=3)
    assert "Job/rename" not in describe(status)
    assert status.hypotheses[0].facts["measuredHarm"] == "true", describe(status)


async def test_suspended_cron_job_is_resumed_when_its_output_goes_stale():
    site = Site()
    container = {"name": "prices", "image": f"{site.api.repository}:1"}
    job = {"spec": {"template": {"spec": {"restartPolicy": "Never", "containers": [container]}}}}
    site.create(kinds.CRON_JOB, "prices", spec={"schedule": "0 0 1 1 *", "jobTemplate": job})
    status = await site.run(
        lambda s: s.patch(kinds.CRON_JOB, "prices", spec={"suspend": True}),
        after(140, lambda s: s.fail_requests("ERROR the price list is stale")),
    )
    assert_offer(status, "RevertChange CronJob/prices")


TAINT = {"key": "maintenance", "value": "true", "effect": "NoSchedule"}


def tolerate(*keys):
    return lambda site: site.release({"tolerations": [{"key": key, "operator": "Exists"} for key in keys]})


def taint(site):
    site.patch(kinds.NODE, "a", None, spec={"taints": [TAINT]})


async def test_unrelated_toleration_is_not_rolled_back_for_a_new_taint():
    status = await Site().run(taint, tolerate("gpu"))
    assert (status.phase, status.execution.attempts) == (Phase.ESCALATED, []), describe(status)
    assert "Node/a" in find_offer(status.hypotheses).summary


async def test_removed_toleration_is_rolled_back_although_the_taint_is_recent():
    site = Site()
    tolerate("maintenance")(site)
    status = await site.run(taint, tolerate("gpu"))
    assert (status.phase, list_writes(status)) == (Phase.VERIFYING, [ROLLBACK]), describe(status)


async def test_webhook_that_lowers_a_limit_ranks_above_the_release(monkeypatch):
    def lower(pod):
        pod["spec"] = pod["spec"] | {"containers": [merge(pod["spec"]["containers"][0], MISTAKES["limit"])]}

    status = await Site().run(add_webhook(monkeypatch, kinds.MUTATING_WEBHOOK, lower), lambda s: s.release(args=["-v"]))
    assert "MutatingWebhookConfiguration/guard" in status.hypotheses[0].summary, describe(status)


QUOTED = {
    "claim": MISTAKES["claim"],
    "selector": {"pod": {"nodeSelector": {"disk": "nvme"}}},
    "request": {"resources": {"requests": {"cpu": "64"}, "limits": {"cpu": "64"}}},
}


@pytest.mark.parametrize("edit", QUOTED)
async def test_edit_that_the_scheduler_reports_is_proven(edit):
    status = await Site().run(lambda s: s.recreate(**QUOTED[edit]))
    assert (status.phase, list_writes(status)) == (Phase.VERIFYING, [RESTORE]), describe(status)


async def test_taint_of_another_pool_is_not_blamed_for_a_lack_of_capacity():
    site = Site()
    site.world.add_node("gpu", cpu="1")
    status = await site.run(
        lambda s: s.patch(kinds.NODE, "gpu", None, spec={"taints": [TAINT]}),
        lambda s: s.release(resources={"requests": {"cpu": "20"}, "limits": {"cpu": "20"}}),
    )
    assert "Node/gpu" not in describe(status)


async def test_recreation_with_a_replica_that_does_not_fit_is_offered_although_one_serves():
    def recreate(site):
        site.delete(kinds.DEPLOYMENT)
        container = site.api.build_deployment()["spec"]["template"]["spec"]["containers"][0]
        container |= {"resources": {"requests": {"cpu": "20"}}}
        spec = {"replicas": 2, "template": {"spec": {"containers": [container]}}}
        site.world.apply(kinds.DEPLOYMENT, "shop", merge(site.api.build_deployment(), {"spec": spec}))

    assert_offer(await Site().run(recreate), RESTORE)


async def test_error_that_quotes_a_value_selects_one_of_two_close_changes():
    status = await Site().run(
        lambda s: s.release(env=[{"name": "REGION", "value": "moon-7"}]),
        lambda s: s.release(workload="web", manager="another-pipeline", args=["-q"]),
        lambda s: s.fail_requests('ERROR unknown region "moon-7"'),
        pause=8,
    )
    assert_offer(status, ROLLBACK)
    assert "moon-7" not in status.hypotheses[0].facts["failureLink"], "the value could be a secret"


async def test_blip_before_a_release_does_not_clear_it():
    def set_errors(ratio):
        def step(site):
            for _, container in site.world.kubelet.running():
                if container.name == "api":
                    container.behaviour = replace(container.behaviour, error_ratio=ratio)

        return step

    status = await Site().run(
        set_errors(0.5), set_errors(0), after(100, lambda s: s.release(image=f"{s.api.repository}:2")), pause=20
    )
    assert list_writes(status) == [ROLLBACK], describe(status)


async def test_setting_that_this_operator_wrote_is_an_ordinary_suspect():
    def edit(site):
        patch, manager = {"data": {"BACKEND": "none"}}, FIELD_MANAGER_EXECUTOR
        site.world.api.change(kinds.CONFIG_MAP, "shop", "api", lambda old: merge(old, patch), manager=manager)

    status = await Site().run(edit, after(600, Site.restart))
    assert_offer(status, "RevertChange ConfigMap/api", "RestartRollout Deployment/api")


async def test_callers_of_a_deleted_service_are_within_its_reach():
    status = await Site().run(lambda s: s.delete(kinds.SERVICE))
    assert "does not depend on it" not in describe(status)
