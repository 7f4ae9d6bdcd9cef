"""Whatever form a failure takes, the first offer leads back to the last state that worked."""

import re
from dataclasses import replace
from datetime import timedelta

import pytest

from incident_commander import errors
from incident_commander._fixes.planning.change_steps import find_offer
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator import journals
from incident_rehearsal._simulator.behaviour import Behaviour, Context, Exit
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.kubelet.pod import PodWorker
from incident_rehearsal._simulator.objects import is_ready
from incident_rehearsal._simulator.pod_admission import admit_pod
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation.test_deliberate_edits import merge
from tests.simulation.test_harmful_changes import CallerMonitoring

DECIDED = {Phase.AWAITING_APPROVAL, Phase.ESCALATED, Phase.VERIFYING}
ZONE = {"name": "ZONE", "value": "east"}
ROLLBACK, RESTORE = "RollbackRollout Deployment/api", "RevertChange Deployment/api"


def application(context: Context) -> Behaviour:
    container = context.pod["spec"]["containers"][0]
    if container.get("command") == ["sevre"]:
        return Behaviour(start_error='exec: "sevre": executable file not found in $PATH')
    if context.env.get("POOL") == "0":
        return Behaviour(exit_after=1, exit=Exit(1, ("panic: empty pool",)))
    lines = ("Applying orders.0042_split_address... OK",) if container.get("args") == ["upgrade"] else ()
    fails = context.tag == "2" or context.env.get("BACKEND") == "none"
    return Behaviour(start_lines=lines, error_ratio=float(fails), port=8080, has_steady_cpu=True)


def admit_within_quota(store, pod):
    admit_pod(store, pod)
    used = len(list(store.scan(kinds.POD, "shop")))
    for quota in store.scan(kinds.RESOURCE_QUOTA, "shop"):
        if used >= int(hard := quota["spec"]["hard"]["pods"]):
            usage = f"requested: pods=1, used: pods={used}, limited: pods={hard}"
            raise errors.Forbidden(f'pods "api" is forbidden: exceeded quota: {quota["metadata"]["name"]}, {usage}')


@pytest.fixture(autouse=True)
def extend_simulator(monkeypatch):
    """Enforce pod quotas, and record the metadata of Secrets as the chart can."""

    monkeypatch.setattr("incident_rehearsal._simulator.apiserver.admit_pod", admit_within_quota)
    monkeypatch.setattr(journals, "WATCHED", (*journals.WATCHED, kinds.SECRET))


class Site:
    """edge calls web, which calls api. Only web has alerts on its requests."""

    def __init__(
        self, *, reverts_objects=True, pod=None, container=None, address=None, settings=None, rollback="safe", **policy
    ):
        world = self.world = World(1)
        policy["verification"] = {"windowSeconds": 240}
        policies = [build_policy(Mode.AUTO, release_grace_seconds=0, **policy)]
        self.system = RehearsedSystem(world, policies=policies, reverts_objects=reverts_objects)
        world.add_namespace("shop", managed=True, rollback=rollback)
        world.add_node("a", cpu="32", memory="64Gi")
        Traffic(world, CallerMonitoring())
        world.set_config("shop", "api", {"LAYOUT": "rows", **(settings or {})})
        self.api = Service(world, "shop", "api", application, ("1", "2"), 3, config="api", strategy="Recreate")
        self.api.deploy()
        if pod or container:
            self.release(pod, **container or {})
        address = address or {"API_URL": "http://api"}
        Service(world, "shop", "web", lambda _: Behaviour(upstreams=("api",)), ("1",), 1, env=address).deploy()
        Service(world, "shop", "edge", lambda _: Behaviour(requests_per_second={"web": 10}), ("1",), 1).deploy()

    def get_container(self, name="api"):
        return self.world.api.get(kinds.DEPLOYMENT, "shop", name)["spec"]["template"]["spec"]["containers"][0]

    def patch(self, kind, name="api", namespace="shop", manager="kubectl-patch", **patch):
        self.world.api.change(kind, namespace, name, lambda old: merge(old, patch), manager=manager)

    def create(self, kind, name, **body):
        self.world.apply(kind, "shop" if kind.namespaced else None, {"metadata": {"name": name}, **body})

    def delete(self, kind, name="api"):
        self.world.api.delete(kind, "shop", name)

    def release(self, pod=None, workload="api", manager="kubectl-patch", **container):
        spec = {"containers": [merge(self.get_container(workload), container)], **(pod or {})}
        self.patch(kinds.DEPLOYMENT, workload, manager=manager, spec={"template": {"spec": spec}})

    def restart(self):
        annotations = {"kubectl.kubernetes.io/restartedAt": self.world.clock.now().isoformat()}
        self.patch(kinds.DEPLOYMENT, spec={"template": {"metadata": {"annotations": annotations}}})

    def recreate(self, pod=None, **container):
        spec = {"containers": [merge(self.get_container(), container)], **(pod or {})}
        self.delete(kinds.DEPLOYMENT)
        body = merge(self.api.build_deployment(), {"spec": {"template": {"spec": spec}}})
        self.world.apply(kinds.DEPLOYMENT, "shop", body)

    def list_pods(self, name="api"):
        return [p for p in self.world.api.store.scan(kinds.POD, "shop") if p["metadata"]["name"].startswith(f"{name}-")]

    def lose_pods(self):
        for pod in self.list_pods():
            self.delete(kinds.POD, pod["metadata"]["name"])

    def fail_requests(self, line="ERROR the order table is corrupt", pods=3, name="api"):
        failing = {pod["metadata"]["name"] for pod in self.list_pods(name)[-pods:]}
        for pod, container in self.world.kubelet.running():
            if pod["metadata"]["name"] in failing:
                container.behaviour = replace(container.behaviour, error_ratio=1)
                for second in range(0, 600, 2):
                    self.world.clock.after(
                        second,
                        lambda container=container: container.write_log(f"{self.world.clock.now():%FT%TZ} {line}"),
                    )

    async def run(self, *steps, pause=40):
        """Make the changes one after the other, and return the status of the first Incident that is decided."""
        await self.system.engine.run(seconds=330)
        for step in steps:
            step(self)
            await self.system.engine.run(seconds=pause)
        assert await self.system.engine.run(seconds=1500, until=self.list_decided)
        self.name = self.list_decided()[0]
        return self.incident.status

    def list_decided(self):
        incidents = self.world.api.store.scan(kinds.INCIDENT)
        return [obj["metadata"]["name"] for obj in incidents if obj.get("status", {}).get("phase") in DECIDED]

    @property
    def incident(self):
        return next(incident for incident in self.system.incidents() if incident.metadata.name == self.name)

    async def approve(self, *writes, outcome=Outcome.REMEDIATED):
        """Check the request, approve it and wait for the verified fix."""
        status = self.incident.status
        assert (status.phase, status.execution.attempts) == (Phase.AWAITING_APPROVAL, []), describe(status)
        assert list_writes(status) == list(writes), describe(status)
        approval = {"planDigest": status.plan.digest, "decision": "Approve", "approver": "kim"}
        approval |= {key: value for key, value in status.approval.to_json().items() if key == "permissions"}
        self.patch(kinds.INCIDENT, self.name, spec={"approval": approval})
        await self._expect_outcome(outcome)

    async def expect_fix(self, *writes):
        """Check the writes that were applied without approval, and wait for their verification."""
        status = self.incident.status
        assert (status.phase, list_writes(status)) == (Phase.VERIFYING, list(writes)), describe(status)
        await self._expect_outcome(Outcome.REMEDIATED)

    async def _expect_outcome(self, outcome):
        def is_finished():
            return Phase(self.world.api.get(kinds.INCIDENT, "shop", self.name)["status"]["phase"]).terminal

        await self.system.engine.run(seconds=1500, until=is_finished)
        assert self.incident.status.outcome is outcome, describe(self.incident.status)
        assert sum(map(is_ready, self.list_pods())) == 3


def list_writes(status):
    return [f"{step.action} {step.target.short_ref}" for step in status.plan.steps if not step.replaces_stuck_pod]


def describe(status):
    hypotheses = (f"{h.cause} {h.confidence} {h.summary}" for h in status.hypotheses)
    return "\n".join((status.target, *hypotheses, *(entry.message for entry in status.timeline[2:])))


def assert_command(status, changed, scope=" -n shop"):
    offer = find_offer(status.hypotheses)
    assert (status.phase, status.execution.attempts, bool(offer)) == (Phase.ESCALATED, [], True), describe(status)
    assert changed in offer.summary
    assert re.fullmatch(f"kubectl incident revert [0-9a-f]{{12}}{scope}", offer.facts["revertCommand"])
    assert offer.facts["revertCommand"] in status.message, describe(status)


async def test_failing_image_is_reverted_and_a_later_variable_is_kept():
    site = Site()
    await site.run(lambda s: s.release(image=f"{s.api.repository}:2"), lambda s: s.release(env=[ZONE]))
    reason = site.incident.status.plan.approval_reason
    assert ("unproven" in reason, "may have migrated" in reason) == (False, True)
    await site.approve(RESTORE)
    assert (site.get_container()["image"][-2:], site.get_container()["env"]) == (":1", [ZONE])


MISTAKES = {
    "probe": {"readinessProbe": {"httpGet": {"port": 9090}}},
    "command": {"command": ["sevre"]},
    "limit": {"resources": {"limits": {"memory": "10Mi"}, "requests": {"memory": "10Mi"}}},
    "claim": {"pod": {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "none"}}]}},
}


@pytest.mark.parametrize("mistake", MISTAKES)
async def test_recreated_deployment_gets_its_previous_spec(mistake):
    site = Site()
    before = site.get_container()
    await site.run(lambda s: s.recreate(**MISTAKES[mistake]))
    await site.expect_fix(RESTORE)
    assert site.get_container() == before


async def test_recreated_deployment_that_migrated_data_gets_no_automatic_restore_and_no_command():
    site = Site()
    status = await site.run(lambda s: s.recreate(image=f"{s.api.repository}:2", args=["upgrade"]))
    facts = find_offer(status.hypotheses).facts
    assert ("migrated" in facts, "revertCommand" in facts, status.execution.attempts) == (True, False, [])
    assert "incident revert" not in status.message


async def test_hung_init_container_is_rolled_back_past_a_restart(monkeypatch):
    def wait_forever(worker, start=PodWorker._start_containers):
        """Stand in for an init container, which the simulated kubelet does not run."""
        if "initContainers" not in worker.pod["spec"]:
            return start(worker)
        waiting = {
            "name": "api",
            "ready": False,
            "restartCount": 0,
            "state": {"waiting": {"reason": "PodInitializing"}},
        }
        state = {"running": {"startedAt": worker.pod["metadata"]["creationTimestamp"]}}
        statuses = {"initContainerStatuses": [{"name": "wait", "state": state}], "containerStatuses": [waiting]}
        return site.world.api.change_status(kinds.POD, worker.pod, worker.pod["status"] | statuses)

    monkeypatch.setattr(PodWorker, "_start_containers", wait_forever)
    site = Site(rollback="")
    waiting = {"initContainers": [{"name": "wait", "image": f"{site.api.repository}:1"}]}
    status = await site.run(lambda s: s.release(waiting), Site.restart)
    await site.approve(ROLLBACK)
    assert status.plan.steps[0].parameters["toRevision"] == "1"


@pytest.mark.parametrize("cut", [{"cpu": "10m"}, {"memory": "10Mi"}], ids=min)
async def test_cut_limit_is_restored_instead_of_raised(cut):
    site = Site()
    status = await site.run(lambda s: s.release(resources={"limits": cut, "requests": cut}))
    assert list_writes(status) == [ROLLBACK], describe(status)


async def test_cut_limit_does_no_measured_harm_while_the_old_pods_serve():
    site = Site()
    site.patch(kinds.DEPLOYMENT, spec={"strategy": {"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": 0}}})
    status = await site.run(lambda s: s.release(**MISTAKES["limit"]))
    assert list_writes(status) == [ROLLBACK], describe(status)
    assert "measuredHarm" not in find_offer(status.hypotheses).facts


async def test_second_deployment_behind_the_service_is_scaled_to_zero():
    def add_preview(site):
        labels, container = (
            {"app": "api", "track": "next"},
            site.get_container() | {"image": f"{site.api.repository}:2"},
        )
        template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
        site.create(kinds.DEPLOYMENT, "next", spec={"selector": {"matchLabels": labels}, "template": template})

    site = Site()
    await site.run(add_preview)
    await site.approve("RevertChange Deployment/next")
    assert site.world.api.get(kinds.DEPLOYMENT, "shop", "next")["spec"]["replicas"] == 0


def add_client(kind, *args, pod=None, **settings):
    def add(site):
        labels, container = {"app": "export"}, {"name": "export", "image": f"{site.api.repository}:1", "args": [*args]}
        template = {"metadata": {"labels": labels}, "spec": {"containers": [container | settings], **(pod or {})}}
        spec = {"selector": {"matchLabels": labels}, "template": template}
        if kind == kinds.CRON_JOB:
            template["spec"]["restartPolicy"] = "Never"
            spec = {"schedule": "* * * * *", "jobTemplate": {"spec": {"template": template}}}
        site.create(kind, "export", spec=spec)

    return add


@pytest.mark.parametrize(("kind", "args"), [(kinds.DEPLOYMENT, ["http://api"]), (kinds.CRON_JOB, ["-h", "api"])])
async def test_stopping_a_new_client_is_offered(kind, args):
    status = await Site().run(add_client(kind, *args), Site.fail_requests)
    assert status.phase is Phase.AWAITING_APPROVAL, describe(status)
    assert list_writes(status) == [f"RevertChange {kind.kind}/export"]


@pytest.mark.parametrize("kind", [kinds.SERVICE, kinds.CONFIG_MAP], ids=lambda kind: kind.kind)
async def test_deleted_object_is_created_again(kind):
    site = Site()
    await site.run(lambda s: s.delete(kind), Site.lose_pods)
    await site.approve(f"RevertChange {kind.kind}/api")


async def test_deleted_service_is_found_although_its_address_is_inside_the_callers_image():
    site = Site(address={"API_TIMEOUT": "3s"})
    await site.run(lambda s: s.delete(kinds.SERVICE))
    await site.approve("RevertChange Service/api")


async def test_command_is_given_for_a_service_whose_only_workload_was_deleted():
    spec = {"severity": "Critical", "targetRef": kinds.SERVICE.body(namespace="shop", name="web")}
    status = await Site().run(
        lambda s: s.delete(kinds.DEPLOYMENT, "web"), lambda s: s.create(kinds.INCIDENT, "down", spec=spec)
    )
    assert_command(status, "Deployment/web was deleted")


async def test_service_edit_is_reverted_and_a_later_label_is_kept():
    site = Site(rollback="")
    await site.run(
        lambda s: s.patch(kinds.SERVICE, spec={"selector": {"app": "apl"}}),
        lambda s: s.patch(kinds.SERVICE, metadata={"labels": {"team": "orders"}}),
    )
    await site.approve("RevertChange Service/api")
    assert site.world.api.get(kinds.SERVICE, "shop", "api")["metadata"]["labels"] == {"team": "orders"}


def add_quota(site, pods="2"):
    site.create(kinds.RESOURCE_QUOTA, "budget", spec={"hard": {"pods": pods}})


@pytest.mark.parametrize("trigger", [Site.lose_pods, lambda s: s.release(env=[ZONE])], ids=["lost", "released"])
async def test_dormant_quota_is_deleted_once_it_refuses_a_pod(trigger):
    site = Site()
    await site.run(add_quota, lambda s: s.world.clock.after(900, lambda: trigger(s)))
    await site.approve("RevertChange ResourceQuota/budget", RESTORE)


async def test_command_is_given_without_the_charts_opt_in():
    assert_command(await Site(reverts_objects=False).run(add_quota, Site.lose_pods), "budget")


async def test_command_is_given_for_a_deleted_deployment():
    assert_command(await Site().run(lambda s: s.delete(kinds.DEPLOYMENT)), "Deployment/api was deleted")


async def test_command_is_given_although_the_named_cause_is_too_uncertain_to_act_on():
    site, role = Site(), {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": "api"}
    site.create(kinds.ROLE_BINDING, "api", roleRef=role, subjects=[{"kind": "ServiceAccount", "name": "default"}])
    denial = (
        'ERROR services is forbidden: User "system:serviceaccount:shop:default" cannot list resource "services" '
        'in API group "" in the namespace "shop"'
    )
    status = await site.run(
        lambda s: s.delete(kinds.ROLE_BINDING), lambda s: s.fail_requests(denial, name="web"), pause=5
    )
    assert_command(status, "RoleBinding/api was deleted")
    assert {h.cause: h.confidence for h in status.hypotheses}[Cause.RBAC_FORBIDDEN] in range(50, 60), describe(status)


async def test_command_is_given_for_a_pod_security_label_and_not_for_a_later_one():
    def label(**labels):
        return lambda site: site.patch(kinds.NAMESPACE, "shop", None, metadata={"labels": labels})

    site, enforce = Site(pod={"hostNetwork": True}), label(**{"pod-security.kubernetes.io/enforce": "baseline"})
    assert_command(await site.run(enforce, label(team="orders"), Site.lose_pods), "Namespace/shop")


async def test_release_that_violates_a_restriction_of_the_same_second_is_rolled_back():
    def apply(site):
        labels = {"pod-security.kubernetes.io/enforce": "baseline"}
        site.patch(kinds.NAMESPACE, "shop", None, metadata={"labels": labels})
        site.release(securityContext={"privileged": True})

    site = Site()
    site.patch(kinds.DEPLOYMENT, spec={"strategy": {"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": 0}}})
    status = await site.run(apply)
    assert (status.phase, list_writes(status)) == (Phase.VERIFYING, [ROLLBACK]), describe(status)
    assert status.plan.autonomy.proof == "NeverServed"


def add_webhook(monkeypatch, kind, admit):
    """Create a webhook configuration, and stand in for the server that it calls."""

    def add(site):
        rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}
        site.create(kind, "guard", webhooks=[{"name": "guard.example.com", "rules": [rule]}])
        monkeypatch.setattr("incident_rehearsal._simulator.apiserver.admit_pod", lambda _, pod: admit(pod))

    return add


async def test_command_is_given_for_a_failing_webhook(monkeypatch):
    def refuse(_):
        raise errors.Forbidden('Internal error occurred: failed calling webhook "guard.example.com": EOF')

    status = await Site().run(add_webhook(monkeypatch, kinds.VALIDATING_WEBHOOK, refuse), Site.lose_pods)
    assert_command(status, "ValidatingWebhookConfiguration/guard")


async def test_release_is_not_blamed_for_a_limit_that_a_webhook_set(monkeypatch):
    def lower(pod):
        pod["spec"] = pod["spec"] | {"containers": [merge(pod["spec"]["containers"][0], MISTAKES["limit"])]}

    status = await Site().run(add_webhook(monkeypatch, kinds.MUTATING_WEBHOOK, lower), lambda s: s.release(args=["-v"]))
    assert_command(status, "MutatingWebhookConfiguration/guard")


def edit_dns(site):
    site.patch(kinds.CONFIG_MAP, "coredns", "kube-system", data={"Corefile": ".:53 {\n}\n"})


def build_site_with_dns(**policy):
    site = Site(**policy)
    site.world.set_config("kube-system", "coredns", {"Corefile": ".:53 {\n  kubernetes\n}\n"})
    return site


@pytest.mark.parametrize("line", ["ERROR lookup db: no such host", "ERROR request failed status=502"])
async def test_command_is_given_for_an_edit_of_the_cluster_dns(line):
    status = await build_site_with_dns().run(edit_dns, lambda s: s.fail_requests(line))
    assert_command(status, "ConfigMap/coredns", " -n kube-system")


async def test_one_setting_in_many_deployments_gets_one_plan():
    site, names = Site(), ["api", *(f"worker-{number:02}" for number in range(16))]
    for name in names[1:]:
        Service(site.world, "shop", name, application, ("1",), 1, port=None).deploy()
    status = await site.run(lambda s: [s.release(workload=n, env=[{"name": "POOL", "value": "0"}]) for n in names])
    assert status.phase is Phase.AWAITING_APPROVAL, describe(status)
    await site.approve(*(f"RollbackRollout Deployment/{name}" for name in names))


async def test_replica_that_only_its_log_shows_is_replaced():
    site = Site()
    status = await site.run(lambda s: s.fail_requests("ERROR the session is closed", pods=1))
    assert status.cause == Cause.REPLICA_DEGRADED, describe(status)
    await site.approve(f"EvictPod Pod/{site.list_pods()[-1]['metadata']['name']}")
    assert "only its log" in status.plan.approval_reason


def build_site_with_secret():
    site = Site(container={"envFrom": [{"secretRef": {"name": "api"}}]})
    site.create(kinds.SECRET, "api", data={"POOL": "1"})
    return site


def edit_secret(value):
    return lambda site: site.patch(kinds.SECRET, data={"POOL": value})


async def test_readers_of_a_rotated_secret_are_restarted():
    site = build_site_with_secret()
    await site.run(Site.fail_requests, edit_secret("2"), pause=10)
    await site.approve("RestartRollout Deployment/api")


async def test_escalation_says_that_a_secrets_old_value_is_missing():
    status = await build_site_with_secret().run(edit_secret("0"), Site.lose_pods)
    assert (status.phase, "Restore Secret/api manually" in status.message) == (Phase.ESCALATED, True), describe(status)
    assert "incident revert" not in status.message


HARMLESS = {
    "quota": (lambda s: add_quota(s, "40"), Site.fail_requests),
    "client of another service": (add_client(kinds.DEPLOYMENT, "http://mail"), Site.fail_requests),
    "earlier raised limit": (
        lambda s: s.release(workload="web", resources={"limits": {"memory": "2Gi"}}),
        lambda s: s.world.clock.after(120, s.fail_requests),
    ),
    "dns": (edit_dns, Site.fail_requests),
    "unread config": (lambda s: s.delete(kinds.CONFIG_MAP), Site.fail_requests),
    "later release": (
        Site.fail_requests,
        lambda s: s.release(workload="web", env=[*s.get_container("web")["env"], ZONE]),
    ),
}


@pytest.mark.parametrize("name", HARMLESS)
async def test_harmless_coincidence_is_not_offered(name):
    status = await build_site_with_dns().run(*HARMLESS[name], pause=15)
    assert (status.phase, status.execution.attempts) == (Phase.ESCALATED, []), describe(status)
    assert not any("revertCommand" in hypothesis.facts for hypothesis in status.hypotheses), describe(status)


async def test_restore_that_rests_on_timing_needs_a_declaration():
    def replace_before_a_fault(site):
        site.recreate(args=["--quiet"])
        site.world.clock.after(12, lambda: site.fail_requests(pods=6))

    status = await Site(rollback="").run(replace_before_a_fault)
    assert (status.phase, status.execution.attempts) == (Phase.AWAITING_APPROVAL, []), describe(status)
    assert "another fault at that moment would look the same" in status.plan.summary


async def test_new_config_map_that_was_optional_is_deleted():
    site = Site(container={"envFrom": [{"configMapRef": {"name": "overrides", "optional": True}}]})
    await site.system.engine.run(seconds=330)
    await site.run(lambda s: s.create(kinds.CONFIG_MAP, "overrides", data={"POOL": "0"}), Site.lose_pods)
    await site.approve("RevertChange ConfigMap/overrides", "RestartRollout Deployment/api")


async def test_earlier_release_does_not_hide_a_new_optional_config_map():
    site = Site(container={"envFrom": [{"configMapRef": {"name": "overrides", "optional": True}}]})

    def override(site):
        site.create(kinds.CONFIG_MAP, "overrides", data={"BACKEND": "none"})
        site.world.clock.after(5, site.lose_pods)

    status = await site.run(lambda s: s.release(env=[ZONE]), override, pause=210)
    assert list_writes(status) == ["RevertChange ConfigMap/overrides", "RestartRollout Deployment/api"], describe(
        status
    )


@pytest.mark.parametrize("name", ["cache", "unused"])
async def test_new_service_is_suspected_only_if_it_has_a_caller(name):
    site = Site(address={"API_URL": "http://api", "CACHE_URL": "http://cache"})
    spec = {"selector": {"app": "api"}, "ports": [{"port": 80, "targetPort": 8080}]}
    status = await site.run(lambda s: s.create(kinds.SERVICE, name, spec=spec), Site.fail_requests, pause=2)
    offer = find_offer(status.hypotheses)
    assert bool(offer and f"Service/{name} was created" in offer.summary) is (name == "cache"), describe(status)
    assert status.execution.attempts == []


async def test_next_candidate_is_offered_after_a_revert_that_did_not_help():
    site = Site()
    status = await site.run(
        lambda s: s.release(image=f"{s.api.repository}:2"), lambda s: s.release(workload="web", args=["-q"]), pause=3
    )
    assert list_writes(status) == ["RollbackRollout Deployment/web"], describe(status)
    approval = {"planDigest": status.plan.digest, "decision": "Approve", "approver": "kim"}
    site.patch(kinds.INCIDENT, site.name, spec={"approval": approval})
    await site.system.engine.run(seconds=700)
    status = site.incident.status
    assert (status.phase, list_writes(status)) == (Phase.AWAITING_APPROVAL, ["RollbackRollout Deployment/api"])


@pytest.mark.parametrize("is_cause", [True, False])
async def test_deleted_target_escalates_only_if_its_alert_followed_the_deletion(is_cause):
    site = Site()
    await site.system.engine.run(seconds=330)
    uid = site.world.api.get(kinds.DEPLOYMENT, "shop", "edge")["metadata"]["uid"]
    site.delete(kinds.DEPLOYMENT, "edge")
    await site.system.engine.run(seconds=40)
    began = site.world.clock.now() - timedelta(seconds=10 if is_cause else 90)
    alert = {
        "fingerprint": "1" * 16,
        "status": "firing",
        "labels": {"alertname": "EdgeDown"},
        "startsAt": f"{began:%FT%TZ}",
    }
    target = kinds.DEPLOYMENT.body(namespace="shop", name="edge", uid=uid)
    site.name = "down"
    site.create(kinds.INCIDENT, "down", spec={"severity": "Critical", "targetRef": target, "alerts": [alert]})
    await site.system.engine.run(seconds=180)
    status = site.incident.status
    if is_cause:
        assert_command(status, "Deployment/edge was deleted")
        assert not (status.problem and status.problem.recovered_at)
    else:
        assert status.message == "the target was deleted; nothing was changed"


async def test_template_that_no_pod_works_with_is_restored_instead_of_restarted():
    site = Site()
    status = await site.run(lambda s: s.recreate(ports=[{"name": "http", "containerPort": 9090}]))
    assert status.cause == Cause.APP_NOT_ANSWERING, describe(status)
    await site.expect_fix(RESTORE)


@pytest.mark.parametrize("labels", [{}, {"team": "orders"}], ids=["last edit", "earlier edit"])
async def test_error_of_an_ingress_controller_does_not_clear_an_edit_of_its_backend(labels):
    site = Site(address={"ZONE": "east"})
    site.release(workload="web", args=["--providers.kubernetesIngress"])
    site.create(kinds.INGRESS, "api", spec={"defaultBackend": {"service": {"name": "api", "port": {"number": 80}}}})
    await site.system.engine.run(seconds=700)
    for _, container in site.world.kubelet.running():  # An ingress controller logs no address of its backend.
        container.behaviour = replace(container.behaviour, upstreams=())
    status = await site.run(
        lambda s: s.patch(kinds.SERVICE, spec={"selector": {"track": "next"}}),
        lambda s: s.fail_requests("ERR Skipping service: no endpoints found serviceName=api", name="web"),
        lambda s: labels and s.patch(kinds.SERVICE, metadata={"labels": labels}),
        pause=10,
    )
    assert (status.phase, list_writes(status)) == (Phase.VERIFYING, ["RevertChange Service/api"]), describe(status)


def report_api_down(site):
    """Open an Incident for an alert that has no series to date the failure."""
    labels = {"alertname": "ApiDown", "namespace": "shop", "service": "api"}
    alert = {"fingerprint": "1" * 16, "status": "firing", "labels": labels}
    alert["startsAt"] = f"{site.world.clock.now():%FT%TZ}"
    target = kinds.DEPLOYMENT.body(namespace="shop", name="api")
    site.create(kinds.INCIDENT, "down", spec={"severity": "Critical", "targetRef": target, "alerts": [alert]})


@pytest.mark.parametrize(
    ("fail", "read_only"), [(Site.fail_requests, False), (report_api_down, False), (Site.fail_requests, True)]
)
async def test_stopping_a_new_writer_of_the_same_volume_is_offered(fail, read_only):
    pod = {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}
    mount = {"name": "data", "mountPath": "/data"}
    site = Site(pod=pod, container={"volumeMounts": [mount]})
    spec = {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}}
    site.create(kinds.PERSISTENT_VOLUME_CLAIM, "data", spec=spec | {"volumeName": "data"})
    claim = site.world.api.get(kinds.PERSISTENT_VOLUME_CLAIM, "shop", "data")
    site.world.api.change_status(
        kinds.PERSISTENT_VOLUME_CLAIM, claim, {"phase": "Bound", "capacity": {"storage": "1Gi"}}
    )
    await site.system.engine.run(seconds=700)
    status = await site.run(add_client(kinds.DEPLOYMENT, pod=pod, volumeMounts=[mount | {"readOnly": read_only}]), fail)
    assert status.phase is (Phase.ESCALATED if read_only else Phase.AWAITING_APPROVAL), describe(status)
    assert read_only or list_writes(status) == ["RevertChange Deployment/export"]


async def test_backends_error_clears_its_proxy_although_it_knows_the_proxys_address():
    site = Site()
    site.world.set_config("shop", "api", {"app.ini": "[server]\nROOT_URL = http://web/\n"})
    site.world.set_config("shop", "web", {"proxy.cfg": "defaults\n  timeout client 30s\n"})
    volumes = [{"name": "config", "configMap": {"name": "web"}}]
    site.release({"volumes": volumes}, "web", volumeMounts=[{"name": "config", "mountPath": "/etc/proxy"}])
    await site.system.engine.run(seconds=700)
    status = await site.run(
        lambda s: s.patch(kinds.CONFIG_MAP, "web", data={"proxy.cfg": "defaults\n  timeout client 45s\n"}),
        lambda s: s.fail_requests("ERROR no such table: orders"),
        pause=25,
    )
    assert (status.phase, status.execution.attempts) == (Phase.ESCALATED, []), describe(status)
    assert "incident revert" not in status.message, describe(status)
