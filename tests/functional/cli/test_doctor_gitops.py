"""A real executor checks a real Gitea with the chart's permissions, and a tenant reads the result with doctor."""

import contextlib
import json
import os
import subprocess

import httpx
import pytest
import yaml

from incident_commander._fixes.gitops.source import APPLICATION, APPLICATION_SET
from incident_commander.api import kinds
from tests.chart.test_gitops import build_crd, render
from tests.controlplane import ApiError, ControlPlane
from tests.functional.cli.test_doctor import COMMAND
from tests.functional.installed import MERGE_PATCH, Installed, install, wait
from tests.gitea import run_gitea
from tests.ports import free_port

APPLICATIONS = {
    "web": {"syncPolicy": {"automated": {}}},
    "manual": {},
    "generated": {"syncPolicy": {"automated": {}}},
    "foreign": {"source": {"repoURL": "https://git.example/other/team", "path": "."}},
}


def build_deployment(name):
    container = {"name": name, "image": f"{name}:2", "resources": {"limits": {"memory": "128Mi"}}}
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [container]}}
    metadata = {"name": name, "namespace": "shop", "labels": {"argocd.argoproj.io/instance": name}}
    return kinds.DEPLOYMENT.body(
        metadata=metadata, spec={"selector": {"matchLabels": {"app": name}}, "template": template}
    )


def deploy(cluster, url, revision):
    own = [m for m in render(pause=True) if "gitops" in m["metadata"]["name"] and m["kind"] not in ("Job", "Runbook")]
    own += [kinds.NAMESPACE.body(metadata={"name": name}) for name in ("shop", "argocd")]
    own += [*map(build_crd, (APPLICATION, APPLICATION_SET)), *map(build_deployment, APPLICATIONS)]
    cluster.kubectl("apply", "-f", "-", stdin=yaml.safe_dump_all(own)).check_returncode()
    for command in (
        "create serviceaccount tenant",
        "create role tenant --verb=get,list --resource=events,deployments,statefulsets,daemonsets",
        "create rolebinding tenant --role=tenant --serviceaccount=shop:tenant",
    ):
        cluster.kubectl("-n", "shop", *command.split()).check_returncode()
    parent = APPLICATION_SET.body(metadata={"name": "shops"})
    uid = cluster.plane.request("POST", APPLICATION_SET.path("argocd"), parent)["metadata"]["uid"]
    for name, spec in APPLICATIONS.items():
        owners = [APPLICATION_SET.body(name="shops", uid=uid, controller=True)] if name == "generated" else []
        application = APPLICATION.body(
            metadata={"name": name, "ownerReferences": owners},
            spec={"source": {"repoURL": url, "path": name}, "destination": {"namespace": "shop"}} | spec,
            status={
                "sync": {"revision": revision},
                "resources": [{"kind": "Deployment", "namespace": "shop", "name": name}],
            },
        )
        cluster.plane.request("POST", APPLICATION.path("argocd"), application)


@pytest.mark.apiserver
async def test_a_tenant_sees_the_executors_dry_run(control_plane_assets, tmp_path):
    with contextlib.ExitStack() as stack:
        gitea, plane = stack.enter_context(run_gitea(tmp_path)), stack.enter_context(ControlPlane(control_plane_assets))
        install(plane)
        cluster, team = stack.enter_context(contextlib.closing(Installed(plane))), await gitea.create_repository("shop")
        files = {f"{name}/app.yaml": yaml.safe_dump(build_deployment(name)) for name in APPLICATIONS}
        deploy(cluster, team.url, await team.push(files, "Add"))
        await team.call("POST", "branch_protections", {"rule_name": "incident-commander/*"})
        assert "Inconclusive: no recent result" in run_doctor(plane, "table")

        (tmp_path / "token").write_text(gitea.operator_token)
        assert 'gitops_repositories{state="Valid"} 1.0' in run_executor(plane, team.url, tmp_path)
        assert "web (image, memory limit): edits web/app.yaml" in run_doctor(plane, "wide")
        report = json.loads(run_doctor(plane, "json"))
        results = {
            name: [c["result"] for c in check["capabilities"].values()] for name, check in report["gitOps"].items()
        }
        assert results == {
            "Deployment/web": ["Yes", "Yes", "Yes"],
            "Deployment/manual": ["Yes", "Yes", "NotNeeded"],
            "Deployment/generated": ["Yes", "Yes", "No"],
            "Deployment/foreign": ["No", "No", "No"],
        }
        for setting in ("branchPrefix", "ignoreApplicationDifferences", "gitOps.repositories"):
            assert setting in str(report)
        assert [branch["name"] for branch in await team.call("GET", "branches")] == ["main"]

        event, executor = list_events(plane)[0], cluster.service_account("executor")
        path = kinds.EVENT.path("shop", event["metadata"]["name"])
        executor.request("PATCH", path, {"count": 2}, MERGE_PATCH)
        with pytest.raises(ApiError, match="only its own"):
            executor.request("PATCH", path, {"reason": "BackOff"}, MERGE_PATCH)


def list_events(plane):
    return plane.request("GET", kinds.EVENT.path("shop") + "?fieldSelector=reason=GitOpsChecked")["items"]


def run_doctor(plane, output):
    command = [COMMAND, "doctor", "-n", "shop", "-o", output, "--kubeconfig", plane.kubeconfig_for("shop/tenant")]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    return result.stdout or result.stderr


def run_executor(plane, url, folder):
    """Run the executor for one round of checks, and return its metrics."""
    (folder / "forge").symlink_to(folder)
    address = f"127.0.0.1:{free_port()}"
    repository = {"url": url, "provider": "Gitea", "namespaces": ["shop"], "credentials": "forge"}
    settings = {
        "GITOPS_REPOSITORIES": json.dumps([repository]),
        "GITOPS_CREDENTIALS_DIR": folder,
        "HEALTH_BIND": address,
    }
    env = os.environ | {f"INCIDENT_COMMANDER_{name}": str(value) for name, value in settings.items()}
    env["KUBECONFIG"] = str(plane.kubeconfig_for("incident-commander/executor"))
    with subprocess.Popen([COMMAND, "executor"], env=env) as process:
        try:
            wait("no results", lambda: process.poll() is not None or len(list_events(plane)) == len(APPLICATIONS), 120)
            return httpx.get(f"http://{address}/metrics").text
        finally:
            process.kill()
