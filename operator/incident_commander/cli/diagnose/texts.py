"""Read pasted text from files and standard input, up to a size limit."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from typing import BinaryIO

from incident_commander.adapters.bundle.pasted.paste import MAX_BYTES
from incident_commander.cli.work.session import console
from incident_commander.errors import BundleError

STDIN = "-"


def texts(names: Sequence[str]) -> list[tuple[str, bytes]]:
    """Return each input's name and content. Raises ``BundleError`` if one is unreadable or the total is too large."""
    inputs: list[tuple[str, bytes]] = []
    remaining_bytes = MAX_BYTES
    for name in names:
        try:
            if name == STDIN:
                if sys.stdin.isatty():
                    console(stderr=True).print("Paste, then press Enter and Ctrl-D.")
                content = _read_limited(sys.stdin.buffer, remaining_bytes)
            else:
                with open(name, "rb") as file:
                    content = _read_limited(file, remaining_bytes)
        except OSError as error:
            raise BundleError(f"{name}: {error.strerror}") from error
        inputs.append((name, content))
        remaining_bytes -= len(content)
    return inputs


def _read_limited(file: BinaryIO, max_bytes: int) -> bytes:
    content = file.read(max_bytes + 1)
    if len(content) > max_bytes:
        raise BundleError(
            f"the input exceeds {MAX_BYTES // 1024 // 1024} MiB; use the part around the failure, or create a bundle"
        )
    return content
