"""Records each scenario's evidence as a bundle while its fault is active."""

import asyncio
from dataclasses import dataclass, field
from pathlib import Path

from e2e.harness.commands import run
from e2e.harness.monitoring import Monitoring
from e2e.harness.operator import PROGRAMS

_SECONDS = 120


class Recorded(Exception):
    """Stops a scenario after its bundle is recorded, leaving the fault in place."""


@dataclass(frozen=True)
class Recorder:
    """Writes one bundle for each scenario below ``folder``."""

    folder: Path
    monitoring: Monitoring
    slots: asyncio.Semaphore = field(default_factory=lambda: asyncio.Semaphore(2))
    """Limits concurrency. Otherwise each recording takes minutes on two cores and is no longer a snapshot."""

    def place(self, scenario: str) -> Path:
        """Return the directory of a scenario's bundle."""
        return self.folder / scenario

    async def record(self, scenario: str, namespace: str, incident: str, kubeconfig: Path) -> None:
        """Record an Incident's bundle with the CLI. Raises ``Failure``."""
        self.folder.mkdir(parents=True, exist_ok=True)
        async with self.slots:
            await run(
                str(PROGRAMS / "incident-commander"),
                "bundle",
                incident,
                f"--namespace={namespace}",
                f"--output={self.place(scenario)}",
                f"--kubeconfig={kubeconfig}",
                f"--prometheus-url={self.monitoring.prometheus}",
                f"--alertmanager-url={self.monitoring.alertmanager}",
                seconds=_SECONDS,
            )
