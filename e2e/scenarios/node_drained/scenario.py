"""A node is under memory pressure: after approval, its pods are evicted within their disruption budget."""

import asyncio
from collections.abc import Awaitable, Callable
from datetime import UTC, datetime

from e2e.harness.stage import Stage

LETTER = "v"
CORE = True
ABOUT_NODES = True


async def play(stage: Stage) -> None:
    await check_drain(stage)


async def check_drain(stage: Stage, meanwhile: Callable[[Stage], Awaitable[None]] | None = None) -> None:
    """Assert that a node under pressure is drained. ``meanwhile`` runs as soon as the Incident exists."""
    await stage.deploy("drained")
    node, other = [f"/api/v1/nodes/{name}" for name in stage.nodes]
    before = await stage.snapshot("web")
    original_pods = await stage.pods("web")
    node_names = {pod["spec"]["nodeName"] for pod in original_pods}
    stage.check(node_names == {stage.nodes[0]}, "all pods start on the node that will fail", str(node_names))
    await stage.add("../node_drained/other-node.yaml")
    await stage.ready(other)

    now = datetime.now(UTC).isoformat()
    pressure = {
        "type": "MemoryPressure",
        "status": "True",
        "reason": "KubeletHasInsufficientMemory",
        "message": "kubelet has insufficient memory available",
        "lastHeartbeatTime": now,
        "lastTransitionTime": now,
    }
    await stage.change(f"{node}/status", {"status": {"conditions": [pressure]}})
    name = await stage.incident()
    await asyncio.gather(stage.approve(name), *([meanwhile(stage)] if meanwhile else []))
    incident = await stage.ended(name, "Escalated", "Escalated")
    stage.diagnosed(incident, "NodePressure")
    stage.attempted(incident, "DrainNode", *["EvictPod"] * len(original_pods))
    stage.check(await stage.cordoned(node), "the node is cordoned", "not cordoned")
    stage.check(not await stage.cordoned(other), "the other node is not cordoned", "cordoned")
    await stage.available("web")
    pods = await stage.pods("web")
    node_names = {pod["spec"]["nodeName"] for pod in pods}
    stage.check(node_names == {stage.nodes[1]}, "all pods are on the other node", str(node_names))
    agents = await stage.pods("agent")
    stage.check(
        sorted(pod["spec"]["nodeName"] for pod in agents) == sorted(stage.nodes),
        "the DaemonSet's pods are not evicted",
        str([pod["spec"]["nodeName"] for pod in agents]),
    )
    await stage.untouched("web", before)
