"""Memory leak: mitigated by a restart and escalated; the limit is not raised."""

import json

from e2e.harness.stage import Stage

LETTER = "3"


async def play(stage: Stage) -> None:
    await stage.deploy()
    before = await stage.snapshot("session-store")
    stage.broken("the container leaks 256 KiB/s")
    incident = await stage.ended(await stage.incident(360), "Escalated", "Escalated")
    stage.diagnosed(incident, "MemoryLeak")
    limits = [
        json.loads(snapshot.wanted)["spec"]["template"]["spec"]["containers"][0]["resources"]
        for snapshot in (before, await stage.snapshot("session-store"))
    ]
    stage.check(limits[0] == limits[1], "the limit is unchanged", str(limits))
    attempts = incident["status"].get("execution", {}).get("attempts", [])
    actions = {step["action"] for attempt in attempts for step in attempt["steps"] if step["verb"] != "None"}
    stage.check(actions <= {"RestartRollout"}, "no action other than a restart ran", str(actions))
