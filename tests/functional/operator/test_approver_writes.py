"""An approver's writes on a real API server, with real Helm and the operator's own permissions."""

import asyncio
import base64
import gzip
import hashlib
import json
import os
import socket
import subprocess
import time
from pathlib import Path

import pytest

from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._core.ports import PatchType
from incident_commander.api import kinds
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.plan import ActionName
from tests.functional.deployments.tools import Deployer
from tests.functional.house import COMMAND, House, alert, writes_to

ALERT = "KubeDeploymentReplicasMismatch"
PASSWORD = "correct-horse-battery"
RBAC = "rbac.authorization.k8s.io"


def edit_history(request, namespace: str, revision: int, change) -> None:
    """Replace fields of Helm's record of the release shop, as a tenant can."""
    path = kinds.SECRET.path(namespace, f"sh.helm.release.v1.shop.v{revision}")
    record = json.loads(gzip.decompress(base64.b64decode(base64.b64decode(request("GET", path)["data"]["release"]))))
    packed = base64.b64encode(gzip.compress(json.dumps(record | change(record)).encode()))
    patch = {"stringData": {"release": packed.decode()}}
    request("PATCH", f"{path}?fieldManager=kubectl-edit", patch, "application/merge-patch+json")


class Outage:
    """One namespace whose policy lists every action."""

    def __init__(self, house: House, prometheus, folder: Path, tool: str = "helm-4") -> None:
        self.house, self.prometheus, self.request = house, prometheus, house.plane.request
        self.namespace = f"own-{abs(hash(folder)) % 10**8}"
        self.helm = Deployer(tool, house.plane, self.namespace, folder)
        house.namespace(self.namespace)
        verification = {"windowSeconds": 25, "settleSeconds": 10, "pollSeconds": 2}
        house.policy(self.namespace, self.namespace, actions=list(ActionName), verification=verification)
        self.since = house.plane.audit_position()

    def await_ready(self, count: int = 1) -> None:
        path = kinds.DEPLOYMENT.path(self.namespace, "web")
        self.house.wait("web", lambda: self.request("GET", path)["status"].get("readyReplicas", 0) == count)

    def fire(self) -> dict:
        self.await_ready(0)
        time.sleep(6)  # Both journals must have the change.
        self.prometheus.firing.add((ALERT, self.namespace, "web"))
        self.house.post([alert(ALERT, self.namespace, "web")], group_key=self.namespace)
        return self.await_request()

    def await_request(self) -> dict:
        status = self.await_phase("AwaitingApproval", "Escalated")
        causes = [(h["cause"], h["confidence"], h["summary"], h.get("facts")) for h in status.get("hypotheses", ())]
        assert status["phase"] == "AwaitingApproval", f"{causes} {[entry['message'] for entry in status['timeline']]}"
        assert {step["verb"] for step in status["plan"]["steps"]} == {"Delegate"}, status["message"]
        return status

    def await_phase(self, *phases: str) -> dict:
        def read_status():
            status = (self.house.incident(self.namespace) or {}).get("status", {})
            return status if status.get("phase") in phases else None

        return self.house.wait(f"{self.namespace} in {phases}", read_status, seconds=180)

    def await_remediation(self, writers=frozenset()) -> None:
        """``writers`` are the users as whom a component may have written the Deployment."""
        self.await_ready()
        self.prometheus.firing.discard((ALERT, self.namespace, "web"))
        status = self.await_phase("Resolved", "Escalated", "Closed")
        assert status["outcome"] == "Remediated", status["message"]
        writes = writes_to(self.house.plane, self.namespace, "deployments", self.since)
        assert {entry.get("impersonatedUser", entry["user"])["username"] for entry in writes} == writers

    def build_command(self, verb: str, kubeconfig: Path | None = None) -> list[str]:
        name, config = (
            self.house.incident(self.namespace)["metadata"]["name"],
            kubeconfig or self.house.plane.kubeconfig,
        )
        return [str(COMMAND), verb, name, "-n", self.namespace, "--yes", "--kubeconfig", str(config)]

    def run(self, verb: str, *, code: int = 0, kubeconfig: Path | None = None, has_helm: bool = True) -> str:
        variables = {"PATH": str(self.helm.helm_folder) if has_helm else os.devnull, "HOME": str(self.helm.folder)}
        command = self.build_command(verb, kubeconfig)
        done = subprocess.run(command, env=variables, capture_output=True, text=True, check=False, timeout=240)
        assert done.returncode == code, done.stdout + done.stderr
        return " ".join((done.stdout + done.stderr).split())

    def add_tenant(self) -> Path:
        """Return the kubeconfig of a user who may edit the namespace, and approve and verify its Incidents."""
        self.request("POST", kinds.SERVICE_ACCOUNT.path(self.namespace), {"metadata": {"name": "tenant"}})
        subjects = [{"kind": "ServiceAccount", "name": "tenant", "namespace": self.namespace}]
        for role in ("edit", "incident-approver", "incident-verifier"):
            body = {"roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": role}, "subjects": subjects}
            kind = kinds.CLUSTER_ROLE_BINDING if role == "incident-verifier" else kinds.ROLE_BINDING
            self.request("POST", kind.path(self.namespace), {"metadata": {"name": f"{self.namespace}-{role}"}, **body})
        return self.house.plane.kubeconfig_for(f"{self.namespace}/tenant")


def build_release(tag: str, *others: dict) -> list[dict]:
    """The application's settings are in a Secret, which a checksum rolls out."""
    secret = kinds.SECRET.body(metadata={"name": "web"}, stringData={"IMAGE_TAG": tag, "PASSWORD": PASSWORD})
    metadata = {"labels": {"app": "web"}, "annotations": {"checksum/secret": hashlib.sha256(tag.encode()).hexdigest()}}
    container = {"name": "app", "image": "app:1", "envFrom": [{"secretRef": {"name": "web"}}]}
    template = {"metadata": metadata, "spec": {"containers": [container]}}
    spec = {"selector": {"matchLabels": {"app": "web"}}, "strategy": {"type": "Recreate"}, "template": template}
    return [secret, kinds.DEPLOYMENT.body(metadata={"name": "web"}, spec=spec), *others]


def break_secret(outage: Outage, *, before=(), after=()) -> None:
    outage.helm.deploy(build_release("1", *before))
    outage.await_ready()
    time.sleep(12)  # Otherwise the installation and the upgrade are one change.
    outage.helm.deploy(build_release("crash", *after))
    outage.fire()


@pytest.mark.parametrize("tool", ["helm-3", "helm-4"])
def test_helm_rolls_back_a_secret_and_the_undo_applies_it_again(house, prometheus, tmp_path, tool):
    outage = Outage(house, prometheus, tmp_path, tool)
    hook = kinds.CONFIG_MAP.body(metadata={"name": "note", "annotations": {"helm.sh/hook": "post-rollback"}})
    break_secret(outage, before=[hook], after=[hook])
    assert "helm is not on your PATH" in outage.run("approve", code=1, has_helm=False)
    output = outage.run("approve")
    assert "helm rollback shop 1, from revision 2" in output
    assert f"Patch Secret/{outage.namespace}/web changes key IMAGE_TAG Patch" in output
    assert f"Run the post-rollback hook ConfigMap/{outage.namespace}/note" in output
    assert PASSWORD not in output
    outage.await_remediation()
    assert "helm rollback shop 2, from revision 3" in outage.run("undo")
    assert outage.await_phase("Closed", "Escalated")["outcome"] == "RolledBack"
    outage.await_ready(0)


def rotate_password(outage: Outage, password: str) -> None:
    path = f"{kinds.SECRET.path(outage.namespace, 'web')}?fieldManager=kubectl-patch"
    outage.request("PATCH", path, {"stringData": {"PASSWORD": password}}, "application/merge-patch+json")


@pytest.mark.parametrize("tool", ["helm-3", "helm-4"])
def test_a_later_edit_is_reset_only_if_the_preview_showed_it(house, prometheus, tmp_path, tool):
    outage = Outage(house, prometheus, tmp_path, tool)
    break_secret(outage)
    house.kill("executor")
    variables = {"PATH": str(outage.helm.helm_folder), "HOME": str(outage.helm.folder)}
    with subprocess.Popen(outage.build_command("approve"), env=variables, stderr=subprocess.PIPE, text=True) as command:
        try:
            outage.await_phase("Executing")
            rotate_password(outage, "rotated")
        finally:
            house.start("executor")
        errors = " ".join(command.communicate(timeout=200)[1].split())
    assert f"Secret/{outage.namespace}/web changed after the preview" in errors
    assert "resets key PASSWORD, which was edited after the upgrade" in outage.run("approve")
    outage.await_remediation()


CLAIM = kinds.PERSISTENT_VOLUME_CLAIM.body(
    metadata={"name": "data"}, spec={"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
)
BINDING = kinds.CLUSTER_ROLE_BINDING.body(
    metadata={"name": "from-helm-history"}, roleRef={"apiGroup": RBAC, "kind": "ClusterRole", "name": "view"}
)


@pytest.mark.parametrize(
    ("objects", "refusal"),
    [
        ({"after": [CLAIM]}, "would delete PersistentVolumeClaim/"),
        ({"before": [BINDING]}, "would write ClusterRoleBinding/from-helm-history with your permissions"),
    ],
    ids=["claim", "privilege"],
)
def test_a_dangerous_rollback_is_refused(house, prometheus, tmp_path, objects, refusal):
    outage = Outage(house, prometheus, tmp_path)
    break_secret(outage, **objects)
    assert refusal in outage.run("approve", code=1)
    assert "approval" not in house.incident(outage.namespace)["spec"]


def test_a_release_that_was_upgraded_again_is_not_touched(house, prometheus, tmp_path):
    outage = Outage(house, prometheus, tmp_path)
    break_secret(outage)
    outage.helm.deploy(build_release("crash", kinds.CONFIG_MAP.body(metadata={"name": "later"})))
    assert "it was upgraded again" in outage.run("approve", code=1)


def test_an_undo_does_not_deploy_a_later_upgrade_that_was_rolled_back(house, prometheus, tmp_path):
    outage = Outage(house, prometheus, tmp_path)
    break_secret(outage)
    outage.run("approve")
    outage.await_remediation()
    outage.helm.deploy(build_release("2"))
    outage.helm.roll_back()
    assert "changed again after the rollback" in outage.run("undo", code=1)


def break_admission(outage: Outage) -> None:
    """Make a webhook whose Service does not exist mandatory for the namespace's pods, and lose the pod."""
    webhook = {
        "name": "guard.example.com",
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
        "failurePolicy": "Ignore",
        "clientConfig": {"service": {"namespace": outage.namespace, "name": "guard"}},
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": outage.namespace}},
        "objectSelector": {"matchLabels": {"case": outage.namespace}},
        "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}],
    }
    body = {"metadata": {"name": outage.namespace}, "webhooks": [webhook]}
    outage.request("POST", kinds.VALIDATING_WEBHOOK.path(), body)
    labels = {"app": "web", "case": outage.namespace}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "app", "image": "app:1"}]}}
    spec = {"selector": {"matchLabels": labels}, "template": template}
    outage.request("POST", kinds.DEPLOYMENT.path(outage.namespace), {"metadata": {"name": "web"}, "spec": spec})
    outage.await_ready()
    time.sleep(12)  # Otherwise the creation and the edit are one change.
    patch = [{"op": "replace", "path": "/webhooks/0/failurePolicy", "value": "Fail"}]
    outage.request("PATCH", kinds.VALIDATING_WEBHOOK.path(name=outage.namespace), patch, "application/json-patch+json")
    time.sleep(2)  # The API server loads a webhook configuration asynchronously.
    outage.request("DELETE", kinds.POD.path(outage.namespace))
    outage.fire()


def is_mandatory(outage: Outage) -> bool:
    configuration = outage.request("GET", kinds.VALIDATING_WEBHOOK.path(name=outage.namespace))
    return configuration["webhooks"][0]["failurePolicy"] == "Fail"


def test_a_webhook_is_reverted_by_an_administrator_and_not_by_a_tenant(house, prometheus, tmp_path):
    outage = Outage(house, prometheus, tmp_path)
    tenant = outage.add_tenant()
    break_admission(outage)
    refusal = outage.run("approve", code=4, kubeconfig=tenant)
    assert ("cluster administrator" in refusal, "namespaceSelector" in refusal) == (True, False)
    assert "namespaceSelector" not in repr(house.incident(outage.namespace))
    assert "- failurePolicy: Fail + failurePolicy: Ignore" in outage.run("approve")
    outage.await_remediation()
    outage.run("undo")
    assert (outage.await_phase("Closed", "Escalated")["outcome"], is_mandatory(outage)) == ("RolledBack", True)


async def edit_as_coordinator(house: House, metadata: dict, status: dict) -> None:
    kubeconfig = house.plane.kubeconfig_for(f"{OPERATOR_NAMESPACE}/coordinator")
    cluster = await KubernetesCluster.connect(str(kubeconfig), None)
    try:
        address = (kinds.INCIDENT, metadata["namespace"], metadata["name"])
        await cluster.patch(*address, {"status": status}, patch_type=PatchType.MERGE, subresource="status")
    finally:
        await cluster.close()


def test_an_edited_incident_gets_nothing_written(house, prometheus, tmp_path):
    outage = Outage(house, prometheus, tmp_path)
    break_admission(outage)
    incident = house.incident(outage.namespace)
    plan = incident["status"]["plan"]
    plan["steps"][0]["delegation"]["revert"]["object"]["name"] = "another"
    house.kill("coordinator")
    try:
        asyncio.run(edit_as_coordinator(house, incident["metadata"], {"plan": plan}))
        assert "modified after the vote" in outage.run("approve", code=1)
    finally:
        house.start("coordinator")
    assert is_mandatory(outage)


def test_a_command_that_is_killed_before_its_write_can_be_run_again(house, prometheus, tmp_path):
    outage = Outage(house, prometheus, tmp_path)
    break_admission(outage)
    house.kill("executor")
    try:
        with subprocess.Popen(outage.build_command("approve"), stdout=subprocess.DEVNULL) as command:
            outage.await_phase("Executing")
            command.kill()
    finally:
        house.start("executor")
    assert is_mandatory(outage)
    outage.run("approve")
    outage.await_remediation()


def test_a_revert_that_does_not_help_pages_with_its_undo(house, prometheus, tmp_path):
    outage = Outage(house, prometheus, tmp_path)
    break_admission(outage)
    outage.run("approve")
    status = outage.await_phase("Resolved", "Escalated", "Closed")  # The alert keeps firing.
    assert (status["phase"], is_mandatory(outage)) == ("Escalated", False), status["message"]
    assert f"kubectl incident undo {house.incident(outage.namespace)['metadata']['name']}" in status["message"]
    outage.run("undo")
    assert is_mandatory(outage)


def hold_deployments(outage: Outage, port: int) -> None:
    """Make each real creation of a Deployment in the namespace wait for a response from a local port."""
    webhook = {
        "name": "hold.example.com",
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
        "timeoutSeconds": 30,
        "clientConfig": {"url": f"https://127.0.0.1:{port}"},
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": outage.namespace}},
        "matchConditions": [{"name": "real", "expression": "!request.dryRun"}],
        "rules": [
            {"apiGroups": ["apps"], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["deployments"]}
        ],
    }
    body = {"metadata": {"name": outage.namespace}, "webhooks": [webhook]}
    outage.request("POST", kinds.VALIDATING_WEBHOOK.path(), body)


def delete_application(outage: Outage) -> None:
    labels, paths = {"app": "web"}, [kind.path(outage.namespace) for kind in (kinds.SERVICE, kinds.DEPLOYMENT)]
    template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "app", "image": "app:1"}]}}
    specs = [{"selector": labels, "ports": [{"port": 80}]}, {"selector": {"matchLabels": labels}, "template": template}]
    for path, spec in zip(paths, specs, strict=True):
        outage.request("POST", path, {"metadata": {"name": "web"}, "spec": spec})
    outage.await_ready()
    time.sleep(12)  # Otherwise the creation and the deletion are one change.
    for path in paths:
        outage.request("DELETE", f"{path}/web")
    time.sleep(6)  # Both journals must have the change.
    spec = {"severity": "Critical", "targetRef": kinds.DEPLOYMENT.body(namespace=outage.namespace, name="web")}
    outage.request(
        "POST", kinds.INCIDENT.path(outage.namespace), kinds.INCIDENT.body(metadata={"name": "down"}, spec=spec)
    )


def test_a_command_that_is_killed_between_two_steps_makes_only_the_second(house, prometheus, tmp_path):
    outage = Outage(house, prometheus, tmp_path)
    delete_application(outage)
    steps = outage.await_request()["plan"]["steps"]
    assert {step["delegation"]["revert"]["object"]["kind"] for step in steps} == {"Deployment", "Service"}
    with socket.create_server(("127.0.0.1", 0)) as listener:
        hold_deployments(outage, listener.getsockname()[1])
        listener.settimeout(120)
        with subprocess.Popen(outage.build_command("approve"), stdout=subprocess.DEVNULL) as command:
            connection, _ = listener.accept()
            command.kill()
        connection.close()
    outage.request("DELETE", kinds.VALIDATING_WEBHOOK.path(name=outage.namespace))
    counts = [
        len(outage.request("GET", kind.path(outage.namespace))["items"]) for kind in (kinds.SERVICE, kinds.DEPLOYMENT)
    ]
    assert counts == [1, 0]
    time.sleep(6)  # Both journals must have the first write.
    output = outage.run("approve")
    assert f"Service/{outage.namespace}/web is already reverted" in output
    assert f"Created Deployment/{outage.namespace}/web" in output
    outage.await_remediation()
