"""The environment that the cases share: the nodes, the release, the monitoring stack and the pager."""

import asyncio
from dataclasses import dataclass
from pathlib import Path

from e2e.harness import chart
from e2e.harness.api import INCIDENTS, Api, ApiError, Json, deployment, incidents, path_of
from e2e.harness.commands import run
from e2e.harness.manifests import read
from e2e.harness.suite import delete_leftovers
from e2e.harness.waiting import NotYet, Teller, wait_for
from e2e.lifecycle.context import Context
from e2e.nodes.cluster import Nodes
from e2e.nodes.releases import Releases
from e2e.trial import installation
from incident_commander.api.names import OPERATOR_NAMESPACE

OPERATOR_PODS = f"app.kubernetes.io/instance={chart.RELEASE}"
"""A label selector."""
_PODS = f"/api/v1/namespaces/{OPERATOR_NAMESPACE}/pods"
_LEASES = f"/apis/coordination.k8s.io/v1/namespaces/{OPERATOR_NAMESPACE}/leases"
_SERVICES = f"/api/v1/namespaces/{installation.MONITORING_NAMESPACE}/services"
_SETTLE_SECONDS = 300


@dataclass(frozen=True)
class Lab:
    context: Context
    nodes: Nodes
    releases: Releases

    @property
    def api(self) -> Api:
        return self.context.api

    @property
    def log(self) -> Teller:
        return self.context.log

    async def install_monitoring(self) -> None:
        """Run the trial's monitoring stack and the pager on the control plane."""
        pager = read(Path(__file__).with_name("pager.yaml"), {"PYTHON": self.releases.image})
        documents = [*installation.build_monitoring(), *installation.read_manifest("operator"), *pager]
        for document in documents:
            if document["kind"] == "Deployment":
                document["spec"]["template"]["spec"] |= self.nodes.build_pin()["spec"]["template"]["spec"]
        await installation.deploy(self.api, documents, self.log)

    async def clean_up(self) -> None:
        """Remove a case's workloads, policies, cordons and node Incidents, and reset the circuit breaker."""
        await self.nodes.uncordon()
        await delete_leftovers(self.api, self.log)
        await self.api.delete(incidents(OPERATOR_NAMESPACE))
        # Undos count as failed fixes, so those of one case trip the breaker.
        await self.context.run_cli("resume", "--reason", "the next case begins", "--yes")

    async def settle(self) -> None:
        """Wait until the nodes and the operator have recovered, and every component has a leader."""
        await self.nodes.wait_until_ready()
        paths = [deployment(OPERATOR_NAMESPACE, component) for component in chart.COMPONENTS]
        await installation.wait_for_rollouts(self.api, paths, self.log)
        for component in chart.COMPONENTS:
            if component != "gateway":
                await self.find_leader(component)

    async def find_leader(self, component: str) -> Json:
        """Return the pod that holds the component's Lease."""

        async def poll() -> Json:
            lease = await self.api.find(f"{_LEASES}/{component}") or {"spec": {}}
            name = lease["spec"].get("holderIdentity", "").rpartition("_")[0]
            pod = await self.api.find(f"{_PODS}/{name}") if name else None
            if pod is None or "deletionTimestamp" in pod["metadata"]:
                raise NotYet(f"the holder is {name or 'unset'}")
            return pod

        return await wait_for(f"a leader of {component}", poll, seconds=_SETTLE_SECONDS, say=self.log)

    async def move_leader_to_worker(self, component: str) -> None:
        """Replace the component's pods on the control plane until a pod on a worker leads."""
        while (pod := await self.find_leader(component))["spec"]["nodeName"] == self.nodes.control_plane:
            self.log(f"moving {pod['metadata']['name']} off the control plane")
            await run("kubectl", "cordon", self.nodes.control_plane)
            await self.api.delete(path_of(pod))
            await asyncio.sleep(3)  # Its replacement is scheduled meanwhile.
            await self.nodes.uncordon()
            await self.settle()

    async def list_operator_pods(self, node: str) -> list[str]:
        pods = await self.api.items(_PODS, labelSelector=OPERATOR_PODS, fieldSelector=f"spec.nodeName={node}")
        return sorted(pod["metadata"]["labels"]["app.kubernetes.io/component"] for pod in pods)

    async def list_incidents(self) -> list[Json]:
        return await self.api.items(f"{INCIDENTS}/incidents")

    async def list_pages(self) -> list[Json]:
        """Return each notification's ``text`` and Unix time ``at``. Raises ``NotYet`` if the pager is unreachable."""
        return list((await self._get_from_service("pager", ""))["items"])

    async def list_alerts(self) -> list[Json]:
        """Return the pending and firing alerts. Raises ``NotYet`` if Prometheus is unreachable."""
        return list((await self._get_from_service("prometheus", "api/v1/alerts"))["data"]["alerts"])

    async def read_logs(
        self, seconds: float, namespace: str = OPERATOR_NAMESPACE, selector: str = OPERATOR_PODS
    ) -> str:
        """Return the recent logs of the selected pods."""
        flags = (f"--selector={selector}", f"--since={seconds:.0f}s", "--tail=-1", "--prefix", "--ignore-errors")
        return (await run("kubectl", "logs", "-n", namespace, *flags, seconds=180, check=False)).said

    async def _get_from_service(self, name: str, path: str) -> Json:
        # Unlike a port forward, the API server's proxy outlives a restart of either end.
        try:
            return await self.api.get(f"{_SERVICES}/{name}:http/proxy/{path}")
        except ApiError as error:
            raise NotYet(str(error)) from error
