"""No fix is planned while a real Helm command waits for the broken release, and none waits after it has ended."""

import threading
import time
from collections import defaultdict

import pytest

from incident_commander._facts.metrics.secret_versions import SCRAPE_LAG
from incident_commander.api import kinds
from tests.functional.deployments.tools import Deployer
from tests.functional.house import writes_to
from tests.functional.operator.test_detection import detector  # noqa: F401

pytestmark = [pytest.mark.usefixtures("detector"), pytest.mark.parametrize("tool", ["helm-3", "helm-4"])]
ROLLBACK_FLAGS = {"helm-3": "--atomic", "helm-4": "--rollback-on-failure"}
TIMEOUT = f"--timeout={SCRAPE_LAG.total_seconds() + 15:.0f}s"
HOOK = kinds.CONFIG_MAP.body(metadata={"name": "announcement", "annotations": {"helm.sh/hook": "post-upgrade"}})


def build_deployment(image):
    template = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "app", "image": image}]}}
    spec = {"selector": {"matchLabels": {"app": "web"}}, "strategy": {"type": "Recreate"}, "template": template}
    return kinds.DEPLOYMENT.body(metadata={"name": "web"}, spec=spec | {"replicas": 1})


class Release:
    """A release in a namespace of its own, under a policy that asks."""

    def __init__(self, house, tool, folder):
        self.house, self.namespace = house, f"race-{abs(hash(folder)) % 10**8}"
        self.helm = Deployer(tool, house.plane, self.namespace, folder)
        house.namespace(self.namespace)
        house.policy(self.namespace, self.namespace, mode="Approve", detection="Watch")
        self.since = house.plane.audit_position()

    def list(self, kind):
        return [obj["metadata"] for obj in self.house.plane.request("GET", kind.path(self.namespace))["items"]]

    def scrape(self, prometheus, stopped):
        """Export the versions of the Secrets, as kube-state-metrics does."""
        points = defaultdict(list)
        while not stopped.wait(2):
            at = time.time()
            for secret in self.list(kinds.SECRET):
                points[secret["name"]].append([at, secret["resourceVersion"]])
            matrix = [{"metric": {"secret": name}, "values": list(values)} for name, values in points.items()]
            prometheus.ranges[f'namespace="{self.namespace}",secret=~"sh[.]helm'] = matrix

    def break_web(self, *flags):
        return self.helm.start_upgrade([build_deployment("app:missing"), HOOK], *flags)

    def read_status(self):
        return (self.house.incident(self.namespace) or {}).get("status", {})

    def await_phase(self, *phases):
        self.house.wait(f"{self.namespace} in {phases}", lambda: self.read_status().get("phase") in phases, seconds=180)
        return self.read_status()

    def has_waited(self):
        return any(entry.get("reason") == "AwaitingRollback" for entry in self.read_status().get("timeline", ()))


@pytest.fixture
def release(house, prometheus, tool, tmp_path):
    release, stopped = Release(house, tool, tmp_path), threading.Event()
    (scraper := threading.Thread(target=release.scrape, args=(prometheus, stopped))).start()
    try:
        with release.helm.start_upgrade([build_deployment("app:1")], "--wait") as command:
            assert command.wait(120) == 0
        time.sleep(12)  # Otherwise the installation and the upgrade are one change.
        yield release
    finally:
        stopped.set()
        scraper.join()


def test_an_upgrade_that_has_ended_is_not_taken_for_a_pending_one(release):
    with release.break_web() as command:
        assert command.wait(120) == 0
    status = release.await_phase("AwaitingApproval")
    assert [step["action"] for step in status["plan"]["steps"]] == ["RollbackRollout"]


def test_the_fix_is_planned_only_after_a_waiting_command_has_failed(release):
    with release.break_web("--wait", TIMEOUT) as command:
        assert command.wait(240) == 1
    assert (release.has_waited(), release.read_status().get("plan")) == (True, None)
    release.await_phase("AwaitingApproval")
    assert HOOK["metadata"]["name"] not in {obj["name"] for obj in release.list(kinds.CONFIG_MAP)}


def test_helms_own_rollback_gets_the_credit(release, tool):
    with release.break_web(ROLLBACK_FLAGS[tool]) as command:
        release.house.wait("the wait for Helm", release.has_waited, seconds=180)
        command.terminate()  # Helm rolls back when it is interrupted.
        output, _ = command.communicate(timeout=120)
    assert (command.returncode, "has been rolled back" in output) == (1, True), output
    status = release.await_phase("Resolved", "Escalated", "Closed")
    assert status["outcome"] == "SelfHealed", status["message"]
    assert not list(writes_to(release.house.plane, release.namespace, "deployments", release.since))
