"""`make test-argocd`: install, upgrade and uninstall the chart with the example Application.

The API server has no kubelet. The setup Job's commands run as local processes under its ServiceAccount, and the
operator's pods stay Pending.
"""

import json
import shutil
import subprocess

import pytest
import yaml

from charts.helm import NAMESPACE, ROOT
from incident_commander._fixes.actions.ownership import get_ownership
from tests.chart import test_release
from tests.chart.test_release import HELD, RIGHTS, History, SetupJob, left_of_the_hook, left_of_the_release
from tests.functional.argocd.server import API, run_argocd
from tests.functional.installed import MERGE_PATCH, wait

pytestmark = pytest.mark.apiserver
plane, kubectl = test_release.plane, test_release.kubectl
APPLICATION = f"{API}/applications/incident-commander"
TIMEOUT_SECONDS = 300


class Release:
    """A git repository with the chart, and the Application that follows it."""

    def __init__(self, plane, repository):
        self.plane, self.repository, self.job = plane, repository, SetupJob(plane)
        self.seen_pods = set()
        shutil.copytree(ROOT / "charts", repository / "charts", symlinks=True)
        self.git("init", "--initial-branch=main")

    def git(self, *arguments):
        identity = ["-c", "user.name=Test", "-c", "user.email=test@example.com"]
        return subprocess.check_output(["git", *identity, *arguments], cwd=self.repository, text=True).strip()

    def commit(self, tag):
        (self.repository / "charts/incident-commander/site.yaml").write_text(json.dumps({"image": {"tag": tag}}))
        self.git("add", ".")
        self.git("commit", "--message", tag)

    def install(self, tag):
        self.commit(tag)
        application = yaml.safe_load((ROOT / "deploy/argocd/application.yaml").read_text())
        application["spec"]["source"]["repoURL"] = self.repository.as_uri()
        application["spec"]["source"]["helm"]["valueFiles"] = ["site.yaml"]
        application["spec"]["syncPolicy"]["retry"] = {"limit": 0}
        self.plane.request("POST", f"{API}/applications", application)
        self.wait_for_setup()

    def upgrade(self, tag):
        self.commit(tag)
        self.patch({"metadata": {"annotations": {"argocd.argoproj.io/refresh": "normal"}}})
        self.wait_for_setup()

    def patch(self, body):
        self.plane.request("PATCH", APPLICATION, body, MERGE_PATCH)

    def read_status(self):
        return self.plane.request("GET", APPLICATION).get("status", {})

    def wait(self, problem, is_done):
        try:
            wait(problem, is_done, TIMEOUT_SECONDS)
        except TimeoutError as error:
            status = self.read_status()
            drifted = [f"{r['kind']}/{r['name']}" for r in status.get("resources", ()) if r.get("status") != "Synced"]
            message = status.get("operationState", {}).get("message")
            pytest.fail(f"{error}: {message}; conditions: {status.get('conditions')}; not synced: {drifted}")

    def wait_for_setup(self):
        def list_uids():
            return {pod["metadata"]["uid"] for pod in self.job.pods()}

        self.wait("no new setup pod", lambda: bool(uids := list_uids()) and uids.isdisjoint(self.seen_pods))
        self.seen_pods |= list_uids()

    def wait_for_result(self, phase):
        self.wait("the sync is still running", lambda: "finishedAt" in self.read_status()["operationState"])
        state = self.read_status()["operationState"]
        assert state["phase"] == phase, state["message"]

    def finish_sync(self):
        self.job.run()
        self.job.succeed()
        self.wait_for_result("Succeeded")
        self.wait("the Application is OutOfSync", lambda: self.read_status()["sync"]["status"] == "Synced")
        assert self.read_status()["sync"]["revision"] == self.git("rev-parse", "HEAD")
        assert not self.read_status().get("conditions")


@pytest.fixture
def release(plane, tmp_path):
    with run_argocd(plane, tmp_path):
        yield Release(plane, tmp_path / "repository")


def test_install_upgrade_and_uninstall(release, plane, kubectl):
    def read(resource):
        return json.loads(kubectl("get", resource, "-n", NAMESPACE, "-o", "json"))["items"]

    def read_keys():
        return {obj["metadata"]["uid"]: obj.get("data") or obj["spec"] for obj in read("secrets,agents")}

    def read_tags():
        return {d["spec"]["template"]["spec"]["containers"][0]["image"].split(":")[1] for d in read("deployments")}

    def wait_for_revocation():
        release.wait("the setup hook keeps its permissions", lambda: left_of_the_hook(kubectl) == HELD)

    history = History(kubectl)
    release.install("first")
    assert left_of_the_hook(kubectl) == HELD | RIGHTS
    assert not read("deployments")
    release.finish_sync()
    wait_for_revocation()
    keys = read_keys()
    assert (len(read("secrets")), len(read("agents")), read_tags()) == (6, 6, {"first"})
    assert read("runbooks")
    assert str(get_ownership(read("deployments")[0])) == "Argo CD application incident-commander"

    release.upgrade("broken")
    release.job.fail()
    release.wait_for_result("Failed")
    wait_for_revocation()
    assert read_tags() == {"first"}

    release.upgrade("second")
    release.finish_sync()
    wait_for_revocation()
    assert (read_tags(), read_keys()) == ({"second"}, keys)

    release.upgrade("terminated")
    release.patch({"status": {"operationState": {"phase": "Terminating"}}})  # argocd app terminate-op
    release.wait_for_result("Failed")

    plane.request("DELETE", APPLICATION)
    release.wait("the Application still exists", lambda: not plane.request("GET", f"{API}/applications")["items"])
    assert left_of_the_hook(kubectl) == set()
    assert left_of_the_release(kubectl) == []
    assert read_keys() == keys
    events = history.events()
    assert len(events) >= 20
    assert history.unguarded(events) == []
