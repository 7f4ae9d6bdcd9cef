"""The detector reports a bad release, which is rolled back and verified although no rule's alert arrives."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from e2e.harness.manifests import OUT
from e2e.harness.scanner import run_detector
from e2e.harness.stage import Stage

LETTER = "3"


async def play(stage: Stage) -> None:
    await stage.deploy("web")
    before = await stage.snapshot("web")
    # The suite's rules fire within seconds. They are silenced, and this detector does not read silences.
    async with stage.monitoring.silence(namespace=stage.namespace), _enable_detector(stage):
        await stage.roll_out("web", command=["/srv/start"])
        incident = await stage.ended(await stage.incident(), "Resolved", "Remediated")
    alerts = [alert["labels"]["alertname"] for alert in incident["spec"]["alerts"]]
    stage.check(alerts == ["DetectedCrashLoop"], "only the detector reports the failure", str(alerts))
    stage.diagnosed(incident, "BadCommand")
    stage.attempted(incident, "RollbackRollout")
    await stage.as_before("web", before, "the rollout")
    await stage.available("web")


@asynccontextmanager
async def _enable_detector(stage: Stage) -> AsyncIterator[None]:
    """Run the detector as a local process, unless the chart's pod runs."""
    if stage.operator.in_pods:
        yield
    else:
        log = OUT / "logs" / f"detector-{stage.namespace}.log"
        async with run_detector(stage.api, stage.operator.gateway, "", log):
            yield
