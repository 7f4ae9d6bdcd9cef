"""A revert races with a real Helm command that is waiting for the broken release."""

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from incident_commander._core.ports import Object
from incident_commander.api import kinds
from tests.functional.deployments.tools import Deployer
from tests.functional.house import COMMAND, House, writes_to
from tests.functional.operator.test_detection import detector  # noqa: F401

pytestmark = [pytest.mark.usefixtures("detector"), pytest.mark.parametrize("tool", ["helm-3", "helm-4"])]
ROLLBACK_FLAGS = {"helm-3": "--atomic", "helm-4": "--rollback-on-failure"}
REQUESTS_PER_FIX = 2
"""The patch, and the handover of its fields to Helm's field manager."""


def build_deployment(name: str, image: str) -> Object:
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [{"name": "app", "image": image}]}}
    spec = {"selector": {"matchLabels": {"app": name}}, "strategy": {"type": "Recreate"}, "template": template}
    return kinds.DEPLOYMENT.body(metadata={"name": name}, spec=spec | {"replicas": 1})


class Release:
    """A healthy release in a namespace of its own.

    The fake Prometheus cannot show that the earlier revision served, so the revert needs an approval.
    """

    def __init__(self, house: House, tool: str, folder: Path) -> None:
        self.house, self.namespace = house, f"race-{abs(hash(folder)) % 10**8}"
        self.helm = Deployer(tool, house.plane, self.namespace, folder)
        house.namespace(self.namespace)
        house.policy(self.namespace, self.namespace, mode="Approve", detection="Watch")
        with self.helm.start_upgrade([build_deployment("web", "app:1")], "--wait") as command:
            assert command.wait(120) == 0
        self.since = house.plane.audit_position()

    @contextmanager
    def break_web(self, *flags: str, others: tuple[Object, ...] = ()) -> Iterator[subprocess.Popen[str]]:
        """Upgrade to a missing image, and approve its revert while Helm is waiting."""
        with self.helm.start_upgrade([build_deployment("web", "app:missing"), *others], *flags) as command:
            self.await_phase("AwaitingApproval")
            assert command.poll() is None
            name = self.house.incident(self.namespace)["metadata"]["name"]
            self.helm.run(COMMAND, "approve", name, "-n", self.namespace, "--yes")
            yield command

    def await_phase(self, *phases: str) -> Object:
        def read_status() -> Object | None:
            status = (self.house.incident(self.namespace) or {}).get("status", {})
            return status if status.get("phase") in phases else None

        return self.house.wait(f"{self.namespace} in {phases}", read_status, seconds=180)

    def read_result(self) -> tuple[str, float, list[str]]:
        """Return the running image, the number of the operator's fixes, and the status of each Helm revision."""
        web = self.house.plane.request("GET", kinds.DEPLOYMENT.path(self.namespace, "web"))
        assert web["metadata"]["annotations"]["deployment.kubernetes.io/revision"] == "3"  # One return, by either.
        records = self.house.plane.request("GET", kinds.SECRET.path(self.namespace))["items"]
        writes = list(writes_to(self.house.plane, self.namespace, "deployments", self.since))
        statuses = [record["metadata"]["labels"]["status"] for record in records]
        return web["spec"]["template"]["spec"]["containers"][0]["image"], len(writes) / REQUESTS_PER_FIX, statuses


def has_escalated(status: Object) -> bool:
    return any(entry.get("phase") == "Escalated" for entry in status["timeline"])


@pytest.mark.parametrize("rolls_back", [False, True])
def test_a_waiting_command_reports_success_after_the_revert(
    house: House, tool: str, rolls_back: bool, tmp_path: Path
) -> None:
    release = Release(house, tool, tmp_path)
    with release.break_web(ROLLBACK_FLAGS[tool] if rolls_back else "--wait") as command:
        output, _ = command.communicate(timeout=240)
    assert (command.returncode, "STATUS: deployed" in output) == (0, True), output
    status = release.await_phase("Resolved", "Escalated", "Closed")
    assert (status["outcome"], has_escalated(status)) == ("Remediated", False), status["message"]
    assert "waiting for Helm release shop may now report success" in status["message"]
    assert release.read_result() == ("app:1", 1, ["superseded", "deployed"])


def test_a_rollback_after_the_revert_changes_nothing(house: House, tool: str, tmp_path: Path) -> None:
    release = Release(house, tool, tmp_path)
    # The added workload never becomes ready, so Helm keeps waiting. Helm rolls back when it is interrupted.
    with release.break_web(ROLLBACK_FLAGS[tool], others=(build_deployment("added", "app:missing"),)) as command:
        release.await_phase("Verifying")
        command.terminate()
        output, _ = command.communicate(timeout=120)
    assert (command.returncode, "has been rolled back" in output) == (1, True), output
    status = release.await_phase("Resolved", "Escalated", "Closed")
    assert (status["outcome"], has_escalated(status)) == ("Remediated", False), status["message"]
    # Helm's interrupted wait can store the first revision as deployed again, after its rollback has superseded it.
    image, fixes, (_, *statuses) = release.read_result()
    assert (image, fixes, statuses) == ("app:1", 1, ["failed", "deployed"])


def test_a_rollback_between_the_vote_and_the_write_gets_the_credit(house: House, tool: str, tmp_path: Path) -> None:
    release = Release(house, tool, tmp_path)
    house.kill("executor")
    try:
        with release.break_web(ROLLBACK_FLAGS[tool]) as command:
            release.await_phase("Executing")
            command.terminate()
            output, _ = command.communicate(timeout=120)
    finally:
        house.start("executor")
    assert (command.returncode, "has been rolled back" in output) == (1, True), output
    status = release.await_phase("Resolved", "Escalated", "Closed")
    assert (status["outcome"], has_escalated(status)) == ("SelfHealed", False), status["message"]
    assert release.read_result() == ("app:1", 0, ["superseded", "failed", "deployed"])
