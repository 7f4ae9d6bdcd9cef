"""`make test-argocd`: Helm refuses to uninstall the chart while an Application is paused.

The API server has no kubelet, so the hook's command runs as a local process under the pod's ServiceAccount.
"""

import json
import os
import subprocess

import pytest

from charts.helm import CHART, NAMESPACE, helm, program
from incident_commander._fixes.gitops.pause import format_resume_command, is_suspended
from incident_commander._fixes.gitops.source import APPLICATION
from tests.chart import test_release
from tests.chart.test_gitops import REPOSITORY
from tests.chart.test_release import COMMAND, SetupJob, left_of_the_release
from tests.functional.argocd.server import API, install_argocd
from tests.functional.installed import MERGE_PATCH, wait
from tests.unit.fixes.gitops.test_pause import APP, HOLD, hold

pytestmark = pytest.mark.apiserver
plane, kubectl = test_release.plane, test_release.kubectl
RELEASE = ("incident-commander", "--namespace", NAMESPACE)


def uninstall(plane, env):
    """Return Helm's exit code and the hook's output."""

    def list_pending():
        return [pod for pod in SetupJob(plane).pods() if pod["status"]["phase"] == "Pending"]

    with subprocess.Popen([program(), "uninstall", *RELEASE, "--timeout=180s"], env=env) as process:
        wait("the hook has no pod", list_pending, 120)
        (pod,) = list_pending()
        kubeconfig = plane.kubeconfig_for(f"{NAMESPACE}/{pod['spec']['serviceAccountName']}")
        command = [COMMAND, *pod["spec"]["containers"][0]["args"]]
        hook = subprocess.run(
            command, env=env | {"KUBECONFIG": kubeconfig}, stdout=subprocess.PIPE, text=True, check=False
        )
        path = f"/api/v1/namespaces/{NAMESPACE}/pods/{pod['metadata']['name']}/status"
        plane.request("PATCH", path, {"status": {"phase": "Failed" if hook.returncode else "Succeeded"}}, MERGE_PATCH)
        return process.wait(), hook.stdout


def test_uninstall_fails_until_the_pause_has_ended(plane, kubectl):
    path = f"{plane.assets.kubectl.parent}:{os.environ['PATH']}"
    env = os.environ | {"KUBECONFIG": str(plane.kubeconfig), "PATH": path}
    install_argocd(str(plane.assets.kubectl), plane.kubeconfig)
    values = json.dumps({"repositories": [REPOSITORY], "pause": True})
    helm("install", *RELEASE, str(CHART), "--create-namespace", "--no-hooks", f"--set-json=gitOps={values}", env=env)
    application = APPLICATION.body(metadata={"name": "shop"}, spec=APP["spec"])
    paused = plane.request("POST", f"{API}/applications", hold(application, HOLD))

    code, output = uninstall(plane, env)
    assert code != 0
    assert "Application/argocd/shop was paused" in output
    assert kubectl("get", "deployment/executor", "-n", NAMESPACE)
    assert is_suspended(plane.request("GET", f"{API}/applications/shop"))

    subprocess.run(["sh", "-c", format_resume_command(paused)], env=env, check=True)
    assert plane.request("GET", f"{API}/applications/shop")["spec"] == APP["spec"]
    assert uninstall(plane, env)[0] == 0
    assert left_of_the_release(kubectl) == []
