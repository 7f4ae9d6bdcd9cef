"""A filling volume is reported with the time left, and is not expanded."""

import asyncio

from e2e.harness import volume
from e2e.harness.scanner import run_scanner
from e2e.harness.stage import Stage

LETTER = "5"
LOCAL = True
_HISTORY_SECONDS = 460
"""Thirty samples. The kubelet updates volume statistics irregularly, so fewer may not look steady enough to warn."""
_BYTES_PER_SECOND = 1024**2
_WRITER = (
    "began=$(date +%s); while sleep 1; do "
    f"fallocate -l $((($(date +%s) - began) * {_BYTES_PER_SECOND})) /data/archive; done </dev/null >/dev/null 2>&1 &"
)
"""Sizes the file by the clock, so that a busy node does not change the rate."""


async def play(stage: Stage) -> None:
    async with volume.mounted(stage.namespace, gibibytes=1):
        await stage.add("class.yaml")
        await stage.deploy("ledger")
        await stage.execute("ledger", _WRITER)
        await asyncio.sleep(_HISTORY_SECONDS)
        if stage.operator.in_pods:
            name = await stage.predict("PersistentVolumeClaim", "ledger", "volume")
        else:
            async with run_scanner(stage):
                name = await stage.incident()
        incident = await stage.ended(name, "Escalated", "Escalated")
        actual = int(await stage.execute("ledger", "echo $(($(stat -f -c '%a*%S' /data)))")) / _BYTES_PER_SECOND
        stage.diagnosed(incident, "ExhaustionPredicted")
        stage.attempted(incident)
        forecast = incident["status"]["forecast"]
        stage.check(
            abs(forecast["exhaustionSeconds"] - actual) < 0.2 * actual,
            f"the forecast is within 20% of the {actual:.0f} s left",
            forecast["message"],
        )
