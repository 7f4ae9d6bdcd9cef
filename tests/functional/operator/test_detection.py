"""The detector with the chart's RBAC, on a real API server."""

from collections.abc import Iterator

import pytest

from e2e.harness.scanner import render_detector_rbac
from incident_commander.api import kinds
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.settings import PREFIX
from tests.controlplane.stub_prometheus import StubPrometheus
from tests.functional.house import House
from tests.functional.installed import apply_manifests
from tests.functional.operator.case import Case, remedied_once
from tests.ports import free_port


@pytest.fixture
def detector(house: House, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    apply_manifests(house.plane, render_detector_rbac())
    request = house.plane.request("POST", kinds.SERVICE_ACCOUNT.path(OPERATOR_NAMESPACE, "detector") + "/token", {})
    (token := house.folder / "detector.token").write_text(request["status"]["token"])
    monkeypatch.setitem(house.settings, f"{PREFIX}SCANNER_GATEWAY_URL", f"http://127.0.0.1:{house.ports['gateway']}")
    monkeypatch.setitem(house.settings, f"{PREFIX}SCANNER_TOKEN_FILE", str(token))
    monkeypatch.setitem(house.ports, "detector", free_port())
    house.start("detector")
    yield
    house.kill("detector")


@pytest.mark.usefixtures("detector")
def test_a_bad_release_is_fixed_and_verified_without_an_alert(house: House, prometheus: StubPrometheus) -> None:
    case = Case(house, prometheus, detection="Watch")
    remedied_once(case)
    (alert,) = case.await_phase("Resolved")["spec"]["alerts"]
    assert (alert["labels"]["alertname"], alert["status"]) == ("DetectedImagePullFailure", "resolved")
