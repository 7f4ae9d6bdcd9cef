"""Storage failure: a volume fills and its StorageClass forbids expansion, which the escalation explains."""

from e2e.harness import volume
from e2e.harness.stage import Stage

LETTER = "5"
LOCAL = True


async def play(stage: Stage) -> None:
    claim = f"/api/v1/namespaces/{stage.namespace}/persistentvolumeclaims/ledger"
    async with volume.mounted(stage.namespace, gibibytes=1):
        await stage.add("class.yaml")
        await stage.deploy("ledger")
        before, deployed = (await stage.api.get(claim))["spec"], await stage.snapshot("ledger")
        await stage.execute("ledger", volume.FILL)
        incident = await stage.ended(await stage.incident(), "Escalated", "Escalated")
        stage.diagnosed(incident, "VolumeFull")
        stage.attempted(incident)
        messages = str(incident["status"]["timeline"]) + incident["status"].get("message", "")
        stage.check(
            "expandable: false" in messages, "the escalation reports that the volume cannot be expanded", messages
        )
        stage.check((await stage.api.get(claim))["spec"] == before, "the claim is unchanged", str(before))
        await stage.untouched("ledger", deployed)
