"""Both journals on a real API server, each with its agent's own token: watches, redaction, writes, a restart."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import pytest
from prometheus_client import CollectorRegistry

from incident_commander._adapters.clock import SystemClock
from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._adapters.telemetry.registry import PrometheusTelemetry
from incident_commander._core.ports import Version
from incident_commander._core.ports.revision_records import Observed
from incident_commander._facts.kube.revisions_order import identify_template
from incident_commander._fixes.journal.memory import Memory
from incident_commander._fixes.journal.watched import WRITERS
from incident_commander._processes.runtime.journaling import Journaling
from incident_commander.api.kinds import CONFIG_MAP, DEPLOYMENT
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.role import Role
from tests.functional.installed import MERGE_PATCH, Installed
from tests.functional.resources.incidents import deployment

pytestmark = pytest.mark.apiserver


@asynccontextmanager
async def kept(installed: Installed, *writers: Role) -> AsyncIterator[None]:
    """Journals of these writers, until the block ends."""
    stop = asyncio.Event()
    telemetry = PrometheusTelemetry(CollectorRegistry())
    clusters = []
    journals = []
    tasks = []
    for writer in writers:
        file = installed.plane.kubeconfig_for(f"{OPERATOR_NAMESPACE}/agent-{writer.value}")
        clusters.append(await KubernetesCluster.connect(str(file)))
        journaling = Journaling(
            writer,
            clusters[-1],
            SystemClock(),
            namespace=OPERATOR_NAMESPACE,
            is_leader=lambda: True,
            telemetry=telemetry,
        )
        journals.append(journaling)
        tasks.append(asyncio.create_task(journaling.run(stop)))
    try:
        async with asyncio.timeout(60):
            while not all(journal.has_started() for journal in journals):  # noqa: ASYNC110 there is no event to await
                await asyncio.sleep(0.1)
        yield
    finally:
        stop.set()
        await asyncio.gather(*tasks)
        for cluster in clusters:
            await cluster.close()


async def remembered(installed: Installed, namespace: str, name: str) -> list[Version]:
    file = installed.plane.kubeconfig_for(f"{OPERATOR_NAMESPACE}/executor")
    cluster = await KubernetesCluster.connect(str(file))
    try:
        kind = DEPLOYMENT if name == "web" else CONFIG_MAP
        return list(await Memory(cluster, SystemClock().now, OPERATOR_NAMESPACE).versions(kind, namespace, name))
    finally:
        await cluster.close()


async def test_what_was_changed_is_remembered_by_both_and_survives_them(
    installed_cluster: Installed, installed_namespace: str
) -> None:
    request, namespace = installed_cluster.plane.request, installed_namespace
    maps = f"/api/v1/namespaces/{namespace}/configmaps"
    deployments = f"/apis/apps/v1/namespaces/{namespace}/deployments"
    request("POST", maps, {"metadata": {"name": "settings"}, "data": {"size": "10", "PASSWORD": "hunter2222"}})
    request("POST", maps, {"metadata": {"name": "plain"}, "data": {"size": "10"}})
    request("POST", deployments, deployment())
    async with kept(installed_cluster, *WRITERS):
        request("PATCH", f"{maps}/settings", {"data": {"size": "0"}}, MERGE_PATCH)
        request("PATCH", f"{deployments}/web", {"spec": {"replicas": 3}}, MERGE_PATCH)
        request("PATCH", f"{deployments}/web/status", {"status": {"observedGeneration": 1}}, MERGE_PATCH)
        await asyncio.sleep(2)
    now, before = await remembered(installed_cluster, namespace, "settings")
    assert (now.content["data"]["size"], before.content["data"]["size"]) == ("0", "10")
    assert now.redacted
    assert "hunter" not in str(now)
    assert now.by
    replicas = [v.content["spec"]["replicas"] for v in await remembered(installed_cluster, namespace, "web")]
    assert replicas == [3, deployment()["spec"]["replicas"]]

    # Nobody watches: one of the two notices it later, and that is not enough.
    request("PATCH", f"{maps}/plain", {"data": {"size": "0"}}, MERGE_PATCH)
    async with kept(installed_cluster, Role.DETECTION):
        pass
    assert await remembered(installed_cluster, namespace, "plain") == []
    async with kept(installed_cluster, Role.VERIFICATION):
        pass
    found, *earlier = await remembered(installed_cluster, namespace, "plain")
    # If another test has left journals in this cluster, they also record the creation that they missed.
    assert [version.content["data"] for version in earlier] in ([], [{"size": "10"}])
    assert (found.content["data"], found.created) == ({"size": "0"}, False)


async def test_a_withdrawal_is_recorded_across_a_restart(
    installed_cluster: Installed, installed_namespace: str
) -> None:
    request, path = installed_cluster.plane.request, f"/apis/apps/v1/namespaces/{installed_namespace}/deployments"
    created = request("POST", path, deployment())
    uid, old = created["metadata"]["uid"], created["spec"]["template"]
    new = {"spec": {"containers": [old["spec"]["containers"][0] | {"image": "registry.example/web:next"}]}}
    digests = []
    for template in (new, old):
        async with kept(installed_cluster, *WRITERS):
            stored = request("PATCH", f"{path}/web", {"spec": {"template": template}}, MERGE_PATCH)
            digests.append(identify_template(stored["spec"]["template"]).digest)
            await asyncio.sleep(2)
    file = installed_cluster.plane.kubeconfig_for(f"{OPERATOR_NAMESPACE}/executor")
    cluster = await KubernetesCluster.connect(str(file))
    try:
        records = await Memory(cluster, SystemClock().now, OPERATOR_NAMESPACE).read_revisions([uid])
    finally:
        await cluster.close()
    assert [Observed.WITHDRAWN in records[uid][digest] for digest in digests] == [True, False]
