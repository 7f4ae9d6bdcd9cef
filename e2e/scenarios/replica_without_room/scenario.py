"""A rollback works, but an added replica has no room: the rollback stays, and the shortfall is escalated."""

import json

from e2e.harness.stage import Stage

LETTER = "c"


async def play(stage: Stage) -> None:
    await stage.deploy("web")
    before = json.loads((await stage.snapshot("web")).wanted)["spec"]["template"]
    await stage.roll_out("web", command=["sh", "-c", "echo 'panic: nil map' >&2; exit 2"])
    name = await stage.incident()
    await stage.phase(name, ["Verifying"])
    await stage.available("web")
    await stage.create("quota.yaml")
    await stage.kubectl("scale", "deployment/web", "--replicas=3")

    status = (await stage.ended(name, "Escalated", "Escalated"))["status"]
    effect = status["verification"].get("effect")
    stage.check(effect == "Better", "the rollback is recorded as an improvement", str(effect))
    after = json.loads((await stage.snapshot("web")).wanted)["spec"]["template"]
    stage.check(after == before, "the crashing release was not restored", json.dumps(after))
    await stage.delete("web")
    # The quota is a second cause, which may have its own Incident.
    stage.seen[:] = [i["metadata"]["name"] for i in await stage.incidents() if not i.get("status", {}).get("cascade")]
