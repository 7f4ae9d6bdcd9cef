"""A node becomes unreachable: only that node is cordoned, and uncordoned on recovery, each after approval."""

from datetime import UTC, datetime

from e2e.harness.stage import Stage

LETTER = "u"
ABOUT_NODES = True


async def play(stage: Stage) -> None:
    await stage.deploy()
    node, other = [f"/api/v1/nodes/{name}" for name in stage.nodes]
    for path in (node, other):
        await stage.ready(path)
    # Take over the Lease so that kwok stops renewing it. To the cluster, this looks like a power failure.
    lease = f"/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/{stage.nodes[0]}"
    held = {"holderIdentity": "nobody", "leaseDurationSeconds": 3600, "renewTime": f"{datetime.now(UTC):%FT%T.%fZ}"}
    await stage.change(lease, {"spec": held})
    name = await stage.incident()
    await stage.approve(name)
    incident = await stage.ended(name, "Escalated", "Escalated")
    stage.diagnosed(incident, "NodeNotReady")
    stage.attempted(incident, "CordonNode")
    stage.check(await stage.cordoned(node), "the node is cordoned", "not cordoned")

    await stage.api.delete(lease)
    stage.say("the node has recovered")
    name = await stage.incident()
    await stage.approve(name)
    incident = await stage.ended(name, "Resolved", "Remediated")
    stage.diagnosed(incident, "NodeCordoned")
    stage.attempted(incident, "UncordonNode")
    stage.check(not await stage.cordoned(node), "the node is uncordoned", "cordoned")
    stage.check(not await stage.cordoned(other), "the other node is not cordoned", "cordoned")
