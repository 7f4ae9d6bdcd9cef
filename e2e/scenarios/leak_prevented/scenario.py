"""A forecast leak is restarted before the OOM kill, and the time left grows."""

import asyncio

from e2e.harness.scanner import run_scanner
from e2e.harness.stage import Stage
from e2e.harness.waiting import NotYet, wait_for

LETTER = "3"
_HISTORY_SECONDS = 255
_RESTART_SECONDS = 120
_VERIFICATION_SECONDS = 500


async def play(stage: Stage) -> None:
    # The threshold alert would otherwise get the workload restarted first.
    async with stage.monitoring.silence(namespace=stage.namespace, alertname="ContainerMemoryNearLimit"):
        await _prevent_leak(stage)


async def _prevent_leak(stage: Stage) -> None:
    await stage.deploy()
    stage.broken("the container leaks 48 KiB/s")
    await asyncio.sleep(_HISTORY_SECONDS)
    if stage.operator.in_pods:
        name = await stage.predict("Deployment", "sessions", "memory")
    else:
        async with run_scanner(stage):
            name = await stage.incident()

    async def check_verifying() -> None:
        # The Incident is Escalated until usage has stayed above the restart threshold.
        status = (await stage.read(name))["status"]
        if status["phase"] != "Verifying":
            raise NotYet(f"{status['phase']}: {status.get('message')}")

    await wait_for("the preventive restart", check_verifying, seconds=_RESTART_SECONDS, say=stage.say)
    incident = await stage.ended(name, "Resolved", "Prevented", seconds=_VERIFICATION_SECONDS)
    restarts = f'max_over_time(kube_pod_container_status_restarts_total{{namespace="{stage.namespace}"}}[15m])'
    stage.check(await stage.monitoring.has_series(f"max({restarts}) == 0"), "no container was killed", restarts)
    stage.diagnosed(incident, "ExhaustionPredicted")
    stage.attempted(incident, "RestartRollout")
    await stage.verified_offline(incident)
