"""Pods still use old credentials after a rotation: restarted after approval."""

from e2e.harness.stage import Stage

LETTER = "h"


async def play(stage: Stage) -> None:
    await stage.deploy()
    config_maps = f"/api/v1/namespaces/{stage.namespace}/configmaps"
    await stage.api.merge(f"{config_maps}/settings", {"data": {"DB_LOGIN": "orders-2"}})
    await stage.change(f"{config_maps}/store", {"data": {"login": "orders-2"}})
    # A database rejects all clients at once. A pod update makes the kubelet refresh the volume without its usual delay.
    await stage.kubectl("annotate", "pods", "--all", "example.com/rotated=true")
    name = await stage.incident(240)
    await stage.approve(name)
    incident = await stage.ended(name, "Resolved", "Remediated")
    stage.diagnosed(incident, "DatabaseCredentialsInvalid")
    stage.attempted(incident, "RestartRollout")
    await stage.available("orders")
