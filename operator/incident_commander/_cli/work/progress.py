"""A progress indicator for operations that take more than two seconds."""

import threading
from collections.abc import Iterator
from contextlib import contextmanager

from rich.console import Console
from rich.status import Status

from incident_commander._cli.render.text import styled

DELAY_SECONDS = 2.0


@contextmanager
def show_progress(console: Console, message: str) -> Iterator[None]:
    """Show ``message`` after two seconds: as a spinner on a terminal, otherwise as one line."""
    shown: list[Status] = []
    lock = threading.Lock()
    finished = False

    def show() -> None:
        with lock:
            if finished:
                return
            if console.is_terminal:
                status = Status(styled(message), console=console)
                shown.append(status)
                status.start()
            else:
                console.print(styled(f"{message} ..."))

    timer = threading.Timer(DELAY_SECONDS, show)
    timer.daemon = True
    timer.start()
    try:
        yield
    finally:
        timer.cancel()
        with lock:
            finished = True
        for status in shown:
            status.stop()
