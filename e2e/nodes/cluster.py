"""A kind cluster of three schedulable nodes, and the faults that can be injected into its nodes."""

import json
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace
from pathlib import Path

import yaml

from e2e.harness.api import Api, Json, deployment
from e2e.harness.commands import run
from e2e.harness.manifests import ROOT
from e2e.harness.waiting import NotYet, Teller, wait_for
from e2e.trial.kind import AUDIT_LOG, CONFIG, Kind

NAME = "incident-commander-nodes"
_NETWORK = ROOT / "e2e" / "kind" / "node" / "network.conflist"
_POD_NETWORK = "10.244.0.0/16"
_CONTROL_PLANE_TAINT = "node-role.kubernetes.io/control-plane"
# On a loaded machine, a lost election or a slow disk would add control plane restarts to every case.
_STABLE_CONTROL_PLANE = """\
kind: ClusterConfiguration
apiVersion: kubeadm.k8s.io/v1beta3
controllerManager: {extraArgs: {leader-elect: "false"}}
scheduler: {extraArgs: {leader-elect: "false"}}
etcd: {local: {extraArgs: {unsafe-no-fsync: "true"}}}
"""
_READY_SECONDS = 300


def add_workers(trial: Kind) -> Kind:
    """Return a cluster like the trial's with two workers. Its configuration is written beside its kubeconfig."""
    folder = trial.kubeconfig.parent
    kind = replace(trial, name=NAME, config=folder / "cluster.yaml", audit_log=folder / "audit" / AUDIT_LOG.name)
    config = yaml.safe_load(CONFIG.read_text())
    (control_plane,) = config["nodes"]
    for mount in control_plane["extraMounts"]:
        is_audit_log = Path(mount["hostPath"]) == AUDIT_LOG.parent
        mount["hostPath"] = str(kind.audit_log.parent if is_audit_log else ROOT / mount["hostPath"])
    control_plane["kubeadmConfigPatches"].append(_STABLE_CONTROL_PLANE)
    config["nodes"] += [{"role": "worker"}, {"role": "worker"}]
    kind.config.write_text(yaml.safe_dump(config))
    return kind


@dataclass(frozen=True)
class Nodes:
    """The nodes of a running cluster. Each Node has the name of its container."""

    kind: Kind
    api: Api
    log: Teller

    @property
    def control_plane(self) -> str:
        return self.kind.control_plane

    @property
    def workers(self) -> tuple[str, str]:
        return f"{self.kind.name}-worker", f"{self.kind.name}-worker2"

    @property
    def names(self) -> tuple[str, ...]:
        return *self.workers, self.control_plane

    async def prepare(self) -> None:
        """Start stopped workers, connect the pod networks and make every node schedulable. Safe to repeat."""
        await run(self.kind.engine, "start", *self.workers)
        for node in self.names:
            network = json.loads(_NETWORK.read_text())
            network["plugins"][0]["ipam"]["ranges"] = [[{"subnet": await self._read_pod_range(node)}]]
            await self._execute(node, "tee", f"/etc/cni/net.d/{_NETWORK.name}", stdin=json.dumps(network))
        await self._add_routes()
        await self.api.merge(deployment("kube-system", "coredns"), self.build_pin())
        await run("kubectl", "taint", "node", self.control_plane, f"{_CONTROL_PLANE_TAINT}-", check=False)
        await self.uncordon()

    def build_pin(self) -> Json:
        """Return a Deployment patch that moves its pods to the control plane, which no case stops."""
        return {"spec": {"template": {"spec": {"nodeSelector": {"kubernetes.io/hostname": self.control_plane}}}}}

    async def uncordon(self) -> None:
        await run("kubectl", "uncordon", *self.names)

    async def wait_until_ready(self) -> None:
        """Wait until every node is Ready and untainted."""

        async def poll() -> None:
            for node in await self.api.items("/api/v1/nodes"):
                conditions = {condition["type"]: condition["status"] for condition in node["status"]["conditions"]}
                if conditions["Ready"] != "True" or node["spec"].get("taints"):
                    raise NotYet(f"{node['metadata']['name']} is not ready, or has taints")

        await wait_for("the nodes", poll, seconds=_READY_SECONDS, say=self.log, every=2)

    @asynccontextmanager
    async def power_off(self, node: str) -> AsyncIterator[None]:
        """Kill a worker without warning, and boot it again afterwards."""
        # Without a network interface, the dying processes cannot close their connections, as after a power failure.
        await self._execute(node, "ip", "link", "set", "eth0", "down")
        try:
            await run(self.kind.engine, "kill", node)
            self.log(f"powered off {node}")
            yield
        finally:
            await run(self.kind.engine, "wait", node)
            await run(self.kind.engine, "start", node)
            await self._add_routes()
            self.log(f"started {node}")

    @asynccontextmanager
    async def cut_off_api_server(self, pod: Json) -> AsyncIterator[None]:
        """Drop the packets from a worker's pod to the API server.

        The pod still receives watch events, and its queued requests arrive once it is reconnected.
        """
        match = ("--source", pod["status"]["podIP"], "--protocol", "tcp", "--dport", "6443")
        async with self._drop_packets(pod["spec"]["nodeName"], [match]):
            yield

    @asynccontextmanager
    async def isolate_pods(self, node: str) -> AsyncIterator[None]:
        """Drop the packets between a node's pods and other nodes' pods. Its kubelet and the API server are spared."""
        matches = [("--out-interface", "eth0", "--destination", _POD_NETWORK)]
        matches += [("--in-interface", "eth0", "--match", "conntrack", "--ctdir", "ORIGINAL")]
        async with self._drop_packets(node, matches):
            yield

    async def restart_container(self, namespace: str, selector: str) -> None:
        """SIGKILL the container of the only matching pod, and wait until its replacement is ready."""
        path = f"/api/v1/namespaces/{namespace}/pods"
        (pod,) = await self.api.items(path, labelSelector=selector)
        killed = pod["status"]["containerStatuses"][0]["containerID"]
        kill = ("ctr", "--namespace=k8s.io", "tasks", "kill", "--signal=SIGKILL", killed.rpartition("/")[2])
        await self._execute(pod["spec"]["nodeName"], *kill)
        self.log(f"killed {pod['metadata']['name']}")

        async def poll() -> None:
            result = await run("kubectl", "get", f"--raw={path}/{pod['metadata']['name']}", check=False)
            if result.code:
                raise NotYet(result.said[-200:])
            (status,) = json.loads(result.out)["status"]["containerStatuses"]
            if status.get("containerID") == killed or not status["ready"]:
                raise NotYet("not ready")

        await wait_for(f"{pod['metadata']['name']} to restart", poll, seconds=_READY_SECONDS, say=self.log, every=2)

    async def load_image(self, image: str) -> None:
        """Load an image into the nodes unless they all have it."""
        listings = [await self._execute(node, "ctr", "--namespace=k8s.io", "images", "list") for node in self.names]
        if not all(image in listing.split() for listing in listings):
            self.log(f"loading {image}")
            await self.kind.load(image)

    @asynccontextmanager
    async def _drop_packets(self, node: str, matches: Sequence[Sequence[str]]) -> AsyncIterator[None]:
        # kube-proxy puts its own rules first in the filter table, but leaves the mangle table alone.
        rules = [("FORWARD", "--table=mangle", *match, "--jump", "DROP") for match in matches]
        for rule in rules:
            await self._execute(node, "iptables", "--insert", *rule)
        self.log(f"{node} drops packets: {'; '.join(map(' '.join, matches))}")
        try:
            yield
        finally:
            for rule in rules:
                await self._execute(node, "iptables", "--delete", *rule)
            self.log(f"{node} forwards all packets again")

    async def _add_routes(self) -> None:
        """Route each node's pod range to its address, which can change when the node starts."""
        routes = {}
        for node in self.names:
            template = "{{.NetworkSettings.Networks.kind.IPAddress}}"
            address = (await run(self.kind.engine, "container", "inspect", f"--format={template}", node)).out.strip()
            routes[node] = f"route replace {await self._read_pod_range(node)} via {address}\n"
        for node in self.names:
            commands = "".join(route for other, route in routes.items() if other != node)
            await self._execute(node, "ip", "-batch", "-", stdin=commands)

    async def _read_pod_range(self, node: str) -> str:
        async def poll() -> str:
            if pod_range := (await self.api.get(f"/api/v1/nodes/{node}"))["spec"].get("podCIDR"):
                return str(pod_range)
            raise NotYet("none is assigned")

        return await wait_for(f"the pod range of {node}", poll, seconds=_READY_SECONDS, say=self.log)

    async def _execute(self, node: str, *command: str, stdin: str = "") -> str:
        return (await run(self.kind.engine, "exec", "--interactive", node, *command, stdin=stdin)).out
