"""Progress output: one line per step, with a spinner on a terminal and periodic updates in a log."""

import asyncio
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import asynccontextmanager
from pathlib import Path

from rich.console import Console
from rich.status import Status
from rich.text import Text

from e2e.harness.processes import Program
from e2e.harness.waiting import Failure, Teller, meanwhile

_LOG_INTERVAL_SECONDS = 30
_MAX_LOG_LINE_LENGTH = 300


class Progress(Teller):
    """Shows the harness's messages as the detail of the current step."""

    def __init__(self) -> None:
        super().__init__()
        self.console = Console(highlight=False, markup=False, emoji=False)
        self._detail = ""

    def __call__(self, text: str) -> None:
        self._detail = text

    def heading(self, title: str) -> None:
        self.console.print()
        self.console.rule(Text(title, style="bold"), align="left", style="dim")

    @asynccontextmanager
    async def step(self, title: str, *, transient: bool = False) -> AsyncIterator[None]:
        """Show a step while it runs, and then its duration unless it is ``transient``."""
        started, self._detail = self.elapsed(), ""
        try:
            with self.console.status(Text(title)) as status:
                async with meanwhile(self._refresh(status, title, started)):
                    yield
        except BaseException:
            self.console.print(Text(f"✗ {title}", style="bold red"))
            raise
        if not transient:
            duration = format_duration(self.elapsed() - started)
            self.console.print(Text.assemble(("✓ ", "bold green"), title, (f"  {duration}", "dim")), soft_wrap=True)

    async def _refresh(self, status: Status, title: str, started: float) -> None:
        while True:
            await asyncio.sleep(1 if self.console.is_terminal else _LOG_INTERVAL_SECONDS)
            line = Text.assemble(title, (f"  {format_duration(self.elapsed() - started)}  {self._detail}", "dim"))
            if self.console.is_terminal:
                line.truncate(self.console.width - 3, overflow="ellipsis")
                status.update(line)
            else:
                line.truncate(_MAX_LOG_LINE_LENGTH, overflow="ellipsis")
                self.console.print("…", line, soft_wrap=True)


async def follow(command: Sequence[str], environment: Mapping[str, str], log: Path, say: Teller) -> None:
    """Run a slow command and report its latest output line. Raises ``Failure`` with the end of ``log``."""
    log.parent.mkdir(parents=True, exist_ok=True)
    log.unlink(missing_ok=True)
    program = Program(command[0], command, environment, log)
    await program.start()
    assert program.process is not None
    exited = asyncio.ensure_future(program.process.wait())
    try:
        while not exited.done():
            await asyncio.wait([exited], timeout=1)
            if log.stat().st_size:
                say(program.tail(1).strip())
    finally:
        await program.end()
    if exited.result():
        raise Failure(f"`{' '.join(command)}` failed. The end of {log}:\n{program.tail(20)}")


def format_duration(seconds: float) -> str:
    minutes, rest = divmod(round(seconds), 60)
    return f"{minutes} min {rest:02d} s" if minutes else f"{rest} s"
