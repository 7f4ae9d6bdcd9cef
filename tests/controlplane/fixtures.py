"""A pytest plugin with fixtures for a real API server.

Without a control plane, dependent tests are skipped and listed in the summary. With CI=true they fail.
"""

import os
from collections.abc import Iterator
from typing import NoReturn

import pytest

from tests import programs
from tests.controlplane.assets import Assets, find
from tests.controlplane.server import ControlPlane
from tests.units import shared

_NO_CONTROL_PLANE = "no control plane: "


@pytest.fixture(scope="session")
def control_plane_assets() -> Assets:
    """Return the control plane binaries, waiting for `make test-all` to install them."""
    programs.wait()
    assets = find()
    return assets if isinstance(assets, Assets) else _give_up(assets.reason)


@pytest.fixture(scope="module")
def control_plane(control_plane_assets: Assets) -> ControlPlane:
    """Return the control plane shared by a test group. Isolate tests with `fresh_namespace`."""
    plane: ControlPlane = shared("control plane", lambda: ControlPlane(control_plane_assets))
    return plane


@pytest.fixture(scope="module")
def control_plane_with_controllers(control_plane: ControlPlane) -> ControlPlane:
    """Return the control plane for tests that need controllers: Deployments, Jobs, garbage collection."""
    if not control_plane.has_controller_manager:
        _give_up(f"{control_plane.assets.source} has no kube-controller-manager")
    return control_plane


@pytest.fixture
def fresh_namespace(control_plane: ControlPlane) -> Iterator[str]:
    """The name of an empty namespace for this test alone, deleted after it."""
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"generateName": "test-"}}
    name: str = control_plane.request("POST", "/api/v1/namespaces", namespace)["metadata"]["name"]
    yield name
    control_plane.request("DELETE", f"/api/v1/namespaces/{name}")


def pytest_report_header(config: pytest.Config) -> str | None:
    if config.getoption("suite", None) == "quick":
        return None
    found = find()
    coming = programs.api_server_is_to_come()
    return f"control plane: {'installing, see out/programs.log' if coming else found}"


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """List the tests skipped for lack of a control plane, so that they are not mistaken for passes."""
    skipped = [report for report in terminalreporter.getreports("skipped") if _NO_CONTROL_PLANE in str(report.longrepr)]
    if skipped:
        terminalreporter.section("NOT RUN: no real API server", red=True)
        reason = str(skipped[0].longrepr).split(_NO_CONTROL_PLANE, 1)[1].rstrip("')")
        terminalreporter.write_line(f"{len(skipped)} tests need a real API server, and there is none here: {reason}")
        for report in skipped:
            terminalreporter.write_line(f"  {report.nodeid}")


def _give_up(reason: str) -> NoReturn:
    if os.environ.get("CI", "").lower() == "true":
        pytest.fail(f"{_NO_CONTROL_PLANE}{reason}", pytrace=False)
    pytest.skip(f"{_NO_CONTROL_PLANE}{reason}")
