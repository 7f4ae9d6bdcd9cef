"""One operator for all tests of this folder; each test has a namespace and a policy of its own."""

import pytest

from tests.controlplane import Assets
from tests.controlplane.stub_prometheus import StubPrometheus
from tests.functional.house import House, at_work
from tests.units import shared


@pytest.fixture(scope="module")
def prometheus() -> StubPrometheus:
    """Return the fake Prometheus, which reports only firing alerts."""
    stub: StubPrometheus = shared("Prometheus", StubPrometheus)
    return stub


@pytest.fixture(scope="module")
def house(control_plane_assets: Assets, prometheus: StubPrometheus, tmp_path_factory: pytest.TempPathFactory) -> House:
    """Nine processes on an API server of their own, with controllers and a hollow kubelet; one for a unit of tests."""
    folder = tmp_path_factory.mktemp("house")
    made: House = shared("house", lambda: at_work(control_plane_assets, prometheus.url, folder, forked=True))
    return made
