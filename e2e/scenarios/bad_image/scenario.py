"""A release uses an image that does not exist: rolled back on a proof, without a declaration."""

from e2e.harness.stage import Stage

LETTER = "a"
CORE = True
ROLLBACK = None


async def play(stage: Stage) -> None:
    await stage.deploy("web")
    before = await stage.snapshot("web")
    await stage.roll_out("web", image=stage.variables["MISSING_IMAGE"])

    name = await stage.incident()
    incident = await stage.ended(name, "Resolved", "Remediated")

    await stage.as_before("web", before, "the rollout")
    await stage.available("web")
    stage.check(
        incident["status"]["cause"] == "ImageNotFound", "the cause is ImageNotFound", incident["status"]["cause"]
    )
    proof = incident["status"]["plan"]["autonomy"]["proof"]
    stage.check(proof == "NeverServed", "the proof is NeverServed", proof)
    await stage.resolved_for_kubectl_wait(name)
    await stage.verified_offline(incident)
