"""Local processes that the suite starts and stops."""

import asyncio
import contextlib
import os
import signal
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from e2e.harness.waiting import Failure

_END_SECONDS = 25
"""Longer than the gateway takes to drain in-flight requests."""


@dataclass
class Program:
    """A command, and where its output goes."""

    name: str
    command: Sequence[str]
    environment: Mapping[str, str]
    log: Path
    process: asyncio.subprocess.Process | None = None

    async def start(self) -> None:
        """Start the process, appending its output to its log."""
        with self.log.open("ab") as log:
            # A separate session keeps Ctrl-C from reaching the process, so the suite controls the shutdown order.
            self.process = await asyncio.create_subprocess_exec(
                *self.command,
                env={**_inherited(), **self.environment},
                stdin=asyncio.subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    def check(self) -> None:
        """Raise ``Failure`` with the log tail if the process is not running."""
        if self.process is None or self.process.returncode is not None:
            code = None if self.process is None else self.process.returncode
            raise Failure(f"{self.name} is not running (exit code {code}); its log ends with:\n{self.tail(15)}")

    async def kill(self) -> None:
        """Kill the process with SIGKILL."""
        self.check()
        assert self.process is not None
        self.process.kill()
        await self.process.wait()

    async def end(self) -> None:
        """Stop the process with SIGTERM, then SIGKILL after a timeout."""
        process = self.process
        if process is None or process.returncode is not None:
            return
        with contextlib.suppress(ProcessLookupError):
            process.send_signal(signal.SIGTERM)
        try:
            await asyncio.wait_for(process.wait(), _END_SECONDS)
        except TimeoutError:
            with contextlib.suppress(ProcessLookupError):
                process.kill()
            await process.wait()

    def tail(self, lines: int) -> str:
        """Return the last lines of the log."""
        if not self.log.exists():
            return "(no log)"
        text = self.log.read_bytes()[-65536:].decode(errors="replace").splitlines()
        return "\n".join(f"    {line[:400]}" for line in text[-lines:]) or "    (empty)"


def _inherited() -> dict[str, str]:
    """Return the environment without cluster credentials or operator settings."""
    return {
        name: text
        for name, text in os.environ.items()
        if name != "KUBECONFIG" and not name.startswith(("INCIDENT_COMMANDER_", "KUBERNETES_"))
    }
