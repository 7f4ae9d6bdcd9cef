"""Pods crash after an unrelated release: the rollback does not help, and only a user can undo it."""

from e2e.harness.stage import Stage

LETTER = "c"
CORE = True


async def play(stage: Stage) -> None:
    await stage.deploy("worker")
    # Pods check the licence only at start-up, so the expiry first affects the next release.
    await stage.execute("licences", "echo expired > /tmp/www/worker")
    await stage.roll_out("worker", env=[{"name": "RELEASE", "value": "1.1.0"}])
    before = await stage.snapshot("worker")

    name = await stage.incident()
    kept = await stage.ended(name, "Escalated", "Escalated")
    attempts = [(a["outcome"], a["reason"]) for a in kept["status"]["execution"]["attempts"]]
    stage.check(attempts == [("Applied", "NotTakenBack")], "the crashing release is not restored", str(attempts))
    await stage.verified_offline(kept)

    await stage.cli("undo", name, "--yes", "--reason", "the licence expired", person=stage.people.approver)
    incident = await stage.outcome(name, "RolledBack")
    await stage.as_before("worker", before, "the fix")
    status = incident["status"]
    attempts = [(a["outcome"], a["runbook"]) for a in status["execution"]["attempts"]]
    stage.check([outcome for outcome, _ in attempts] == ["Undone"], "the only attempt is Undone", str(attempts))
    reasons = [entry["reason"] for entry in status["timeline"]]
    expected = ["PlanApplied", "VerificationFailed", "Undone"]
    actual = list(dict.fromkeys(reason for reason in reasons if reason in expected))
    stage.check(
        actual == expected,
        "the timeline shows the fix, failed verification and undo in order",
        str(reasons),
    )
    resolved = next(c for c in status["conditions"] if c["type"] == "Resolved")
    stage.check(resolved["status"] == "False", "the condition Resolved is False", str(resolved))
    # A repeated alert would cause another failed fix, which could trip the circuit breaker for concurrent scenarios.
    await stage.delete("worker")
