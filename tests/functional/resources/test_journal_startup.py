"""A change that follows the agents' readiness is recorded, even on a first installation."""

import asyncio
from pathlib import Path

import pytest

from incident_commander._adapters.clock import SystemClock
from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._core.ports import Version
from incident_commander._fixes.journal.memory import Memory
from incident_commander._fixes.journal.watched import WRITERS
from incident_commander.api.kinds import DEPLOYMENT
from incident_commander.api.names import OPERATOR_NAMESPACE
from tests.controlplane import Assets, ControlPlane
from tests.controlplane.stub_prometheus import StubPrometheus
from tests.functional.house import House
from tests.functional.installed import install

pytestmark = pytest.mark.apiserver


async def _read_versions(plane: ControlPlane) -> list[Version]:
    cluster = await KubernetesCluster.connect(str(plane.kubeconfig))
    try:
        return list(await Memory(cluster, SystemClock().now, OPERATOR_NAMESPACE).versions(DEPLOYMENT, "shop", "web"))
    finally:
        await cluster.close()


def test_a_creation_right_after_readiness_is_recorded(control_plane_assets: Assets, tmp_path: Path) -> None:
    with ControlPlane(control_plane_assets) as plane, StubPrometheus() as prometheus:
        install(plane)
        house = House(plane, prometheus.url, tmp_path, forked=True)
        house.furnish()
        house.namespace("shop")
        try:
            house.start(*(f"agent-{writer.value}" for writer in WRITERS))
            house.deploy("shop", "web")
            (version,) = house.wait("the creation is recorded", lambda: asyncio.run(_read_versions(plane)), seconds=20)
        finally:
            house.end()
    assert (version.created, version.gap) == (True, None)
