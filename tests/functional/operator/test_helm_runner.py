"""The Helm runner on a real API server, with real Helm, the chart's permissions and a team's lent account."""

import json
import os
import subprocess
import time

import pytest
import yaml

from charts.helm import template
from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._core.ports import PatchType
from incident_commander._fixes.journal.revision_recorder import MIN_SERVING_TIME
from incident_commander.api import kinds
from incident_commander.api.delegation import HELM_RUNNER
from incident_commander.api.names import ANNOTATION_DEPLOY_ACCOUNT, ANNOTATION_HELM_ROLLBACK, OPERATOR_NAMESPACE
from tests.functional.house import COMMAND, alert
from tests.functional.installed import apply_manifests
from tests.functional.operator.test_approver_writes import ALERT, PASSWORD, RBAC, Outage, build_release, edit_history
from tests.ports import free_port

MERGE = "application/merge-patch+json"
BOTH = pytest.mark.parametrize("tool", ["helm-3", "helm-4"])


class Team(Outage):
    """A declared namespace whose pipeline's account may edit it."""

    def lend(self, *, is_granted=True):
        self.request("POST", kinds.SERVICE_ACCOUNT.path(self.namespace), {"metadata": {"name": "deployer"}})
        subjects = [{"kind": "ServiceAccount", "name": "deployer", "namespace": self.namespace}]
        binding = {"roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "edit"}, "subjects": subjects}
        self.request("POST", kinds.ROLE_BINDING.path(self.namespace), {"metadata": {"name": "deployer"}, **binding})
        patch = {"metadata": {"annotations": {ANNOTATION_DEPLOY_ACCOUNT: "deployer"}}}
        self.request("PATCH", kinds.NAMESPACE.path(None, self.namespace), patch, MERGE)
        if is_granted:
            grant = subprocess.check_output([COMMAND, "lend", "deployer", "-n", self.namespace], text=True)
            self.helm.run("kubectl", "apply", "--validate=false", "-f", "-", stdin=grant)

    def break_secret(self, *others, password=PASSWORD, served_seconds=12):
        self.helm.deploy(build_release("1", *others))
        self.await_ready()
        time.sleep(served_seconds)  # Otherwise the installation and the upgrade are one change.
        secret, *rest = build_release("crash", *others)
        self.helm.deploy([{**secret, "stringData": secret["stringData"] | {"PASSWORD": password}}, *rest])
        self.await_ready(0)
        time.sleep(6)  # Both journals must have the change.
        self.prometheus.firing.add((ALERT, self.namespace, "web"))
        self.house.post([alert(ALERT, self.namespace, "web")], group_key=self.namespace)

    def approve_requests(self, *phases):
        """Approve without Helm, as from a phone, until the phase is reached. Return the reasons of the requests."""
        reasons = []
        while (status := self.await_phase("AwaitingApproval", *phases))["phase"] == "AwaitingApproval":
            reasons.append(status["plan"].get("approvalReason", ""))
            self.run("approve", has_helm=False)
            self.house.wait("the next step", lambda asked=status: self.read_status() != asked)
            self.house.wait(
                "an attempt", lambda: len(self.read_status()["execution"].get("attempts", ())) >= len(reasons)
            )
            self.house.wait("the next plan", lambda asked=status: self.has_moved_on(asked))
        return reasons, status

    def has_moved_on(self, asked):
        status = self.read_status()
        return status["phase"] != "AwaitingApproval" or status["plan"]["digest"] != asked["plan"]["digest"]

    def read_status(self):
        status = self.house.incident(self.namespace)["status"]
        return {"execution": {}} | status

    def list_statuses(self):
        records = self.request("GET", kinds.SECRET.path(self.namespace) + "?labelSelector=owner%3Dhelm")["items"]
        return [record["metadata"]["labels"]["status"] for record in records]

    def require_no_values(self, *values):
        texts = [json.dumps(self.house.incident(self.namespace)), (self.house.folder / "helm-runner.log").read_text()]
        assert not [value for value in values for text in texts if value in text]


@pytest.fixture
def tool():
    return "helm-4"


@pytest.fixture
def team(house, prometheus, tool, tmp_path, monkeypatch):
    team = Team(house, prometheus, tmp_path, tool)
    manifests = template("--set=helmRunner.enabled=true", "--show-only=templates/rbac/helm-runner.yaml")
    apply_manifests(house.plane, list(filter(None, yaml.safe_load_all(manifests))))
    monkeypatch.setitem(house.settings, "PATH", f"{team.helm.helm_folder}{os.pathsep}{os.environ['PATH']}")
    monkeypatch.setitem(house.settings, "HOME", str(tmp_path))
    monkeypatch.setitem(house.ports, HELM_RUNNER, free_port())
    house.start(HELM_RUNNER)
    yield team
    house.kill(HELM_RUNNER)


def build_hook(image):
    metadata = {"name": "check", "annotations": {"helm.sh/hook": "pre-rollback"}}
    pod = {"restartPolicy": "Never", "containers": [{"name": "check", "image": image}]}
    return kinds.JOB.body(metadata=metadata, spec={"template": {"spec": pod}})


@BOTH
def test_a_wrong_secret_is_rolled_back_as_a_helm_revision_without_an_approval(team):
    team.lend()
    team.break_secret(served_seconds=MIN_SERVING_TIME.total_seconds() + 20)
    status = team.await_phase("Verifying", "AwaitingApproval", "Escalated")
    assert status["phase"] == "Verifying", (status["message"], status.get("plan", {}).get("approvalReason"))
    team.await_remediation(writers={f"system:serviceaccount:{team.namespace}:deployer"})
    assert team.list_statuses() == ["superseded", "superseded", "deployed"]
    team.require_no_values(PASSWORD)
    team.helm.deploy(build_release("1", kinds.CONFIG_MAP.body(metadata={"name": "unrelated"})))
    team.await_ready()


def test_a_changed_credential_asks_and_only_its_key_is_named(team):
    team.lend()
    team.break_secret(password="staple-battery-horse")
    reasons, status = team.approve_requests("Verifying", "Escalated")
    assert status["phase"] == "Verifying", status["message"]
    assert f"a credential in Secret/{team.namespace}/web (key PASSWORD)" in reasons[-1]
    team.require_no_values(PASSWORD, "staple-battery-horse")


def test_an_account_that_is_named_but_not_lent_pages_before_any_write(team):
    team.lend(is_granted=False)
    team.break_secret()
    _, status = team.approve_requests("Verifying", "Escalated")
    assert "ServiceAccount deployer is not lent" in status["message"]
    assert team.list_statuses() == ["superseded", "deployed"]


@BOTH
def test_an_interrupted_rollback_pages_and_leaves_the_release_unlocked(team):
    team.lend()
    team.break_secret(build_hook("app:missing"))
    team.approve_requests("Escalated", "Verifying", "Executing")
    team.house.wait("Helm to start", lambda: _approve_until_pending(team), seconds=180)
    runner = team.house.processes[HELM_RUNNER].pid
    children = subprocess.check_output(["ps", "-o", "pid=", "--ppid", str(runner)], text=True).split()
    team.house.kill(HELM_RUNNER)
    for child in children:  # A container's processes end with it.
        os.kill(int(child), 9)
    team.house.start(HELM_RUNNER)
    assert "it was interrupted" in team.await_phase("Escalated")["message"]
    assert team.list_statuses()[-1] == "failed"
    team.helm.deploy(build_release("2"))


def _approve_until_pending(team):
    if team.read_status()["phase"] == "AwaitingApproval":
        team.approve_requests("Executing", "Escalated")
    return "pending-rollback" in team.list_statuses()


def test_an_edited_history_writes_nothing_that_the_account_could_not(team):
    team.lend()
    team.break_secret()
    marker = kinds.CONFIG_MAP.body(metadata={"name": team.namespace, "namespace": "default"})
    hook = {"name": team.namespace, "kind": "ConfigMap", "events": ["pre-rollback"], "manifest": json.dumps(marker)}
    edit_history(team.request, team.namespace, 1, lambda _: {"hooks": [hook]})
    _, status = team.approve_requests("Verifying", "Escalated")
    assert "AccountDenied" in status["message"]
    assert team.list_statuses() == ["superseded", "deployed"]
    others = team.request("GET", kinds.CONFIG_MAP.path("default"))["items"]
    assert team.namespace not in {obj["metadata"]["name"] for obj in others}


async def test_the_executors_credentials_start_no_rollback_of_an_unapproved_plan(team):
    patch = {"spec": {"mode": "Approve"}}
    team.request("PATCH", kinds.REMEDIATION_POLICY.path(None, team.namespace), patch, MERGE)
    team.lend()
    team.break_secret()
    status = team.await_request()
    plan, name = status["plan"], team.house.incident(team.namespace)["metadata"]["name"]
    path = kinds.INCIDENT.path(team.namespace, name)
    steps = [{key: step[key] for key in ("name", "action", "target", "verb", "delegation")} for step in plan["steps"]]
    attempt = {
        "id": "1-forged",
        "round": status["consensus"]["round"],
        "planDigest": plan["digest"],
        "outcome": "Intended",
    }
    attempt |= {"startedAt": plan["issuedAt"], "steps": [step | {"outcome": "Intended"} for step in steps]}
    team.house.kill("coordinator", "executor")
    try:
        for user, forged in (
            ("coordinator", {"phase": "Executing"}),
            ("executor", {"execution": {"attempts": [attempt]}}),
        ):
            client = await KubernetesCluster.connect(
                str(team.house.plane.kubeconfig_for(f"{OPERATOR_NAMESPACE}/{user}"))
            )
            patch = {"status": forged}
            await client.patch(
                kinds.INCIDENT, team.namespace, name, patch, patch_type=PatchType.MERGE, subresource="status"
            )
            await client.close()
        report = team.house.wait(
            "a report", lambda: team.request("GET", path)["metadata"]["annotations"].get(ANNOTATION_HELM_ROLLBACK)
        )
    finally:
        team.house.start("coordinator", "executor")
    assert (json.loads(report)["reason"], team.list_statuses()) == ("NotApproved", ["superseded", "deployed"])


def test_the_runner_has_no_rights_of_its_own_and_doctor_checks_the_grant(team):
    team.lend(is_granted=False)
    team.helm.deploy(build_release("1"))
    user = f"system:serviceaccount:{OPERATOR_NAMESPACE}:{HELM_RUNNER}"
    for verb, resource in (("get", "secrets"), ("list", "pods"), ("impersonate", "serviceaccounts")):
        spec = {"user": user, "resourceAttributes": {"verb": verb, "resource": resource, "namespace": team.namespace}}
        assert not team.request("POST", kinds.SUBJECT_ACCESS_REVIEW.path(None), {"spec": spec})["status"]["allowed"]
    command = [COMMAND, "doctor", "-n", team.namespace, "--kubeconfig", team.house.plane.kubeconfig]
    output = " ".join(subprocess.run(command, capture_output=True, text=True, check=False).stdout.split())
    assert "rollbacks would fail: set the chart value helmRunner.enabled" in output
