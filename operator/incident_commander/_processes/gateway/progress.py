"""Stream an investigation as JSON lines."""

import asyncio
from collections.abc import AsyncGenerator, Callable, Coroutine
from typing import Any

from incident_commander._core.ports.investigator import OnStep
from incident_commander._facts.snapshot.citing import redact_and_truncate
from incident_commander.api.investigation import Progress, Transcript
from incident_commander.errors import IncidentCommanderError

MEDIA_TYPE = "application/x-ndjson"
_HEARTBEAT_SECONDS = 15
"""Proxies close a response that is silent for a minute."""


async def stream_progress(run: Callable[[OnStep], Coroutine[Any, Any, Transcript]]) -> AsyncGenerator[bytes]:
    """Yield each step, then the transcript or an error. Closing the stream cancels the investigation."""
    updates: asyncio.Queue[Progress | None] = asyncio.Queue()
    task = asyncio.create_task(run(lambda step: updates.put_nowait(Progress(step=step))))
    task.add_done_callback(lambda _: updates.put_nowait(None))
    try:
        update: Progress | None = Progress()
        while update is not None:
            yield _encode(update)
            try:
                update = await asyncio.wait_for(updates.get(), _HEARTBEAT_SECONDS)
            except TimeoutError:
                update = Progress()
        yield _encode(Progress(transcript=task.result()))
    except IncidentCommanderError as error:
        yield _encode(Progress(error=redact_and_truncate(str(error))))
    finally:
        task.cancel()


def _encode(progress: Progress) -> bytes:
    return progress.model_dump_json(by_alias=True, exclude_none=True).encode() + b"\n"
