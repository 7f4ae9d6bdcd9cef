"""Read pasted text from files and standard input, up to a size limit."""

import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from datetime import UTC, datetime
from itertools import chain
from typing import BinaryIO

from rich.text import Text

from incident_commander._cli.work.session import create_console
from incident_commander._facts.bundles.bundle import Bundle
from incident_commander._facts.bundles.dump.files import read_chunks
from incident_commander._facts.bundles.dump.loader import is_dump, open_stream
from incident_commander._facts.bundles.pasted.paste import MAX_BYTES, build_bundle, describe_invalid_bytes
from incident_commander._facts.redaction.lines import clean_line
from incident_commander.errors import BundleError

STDIN = "-"


def open_inputs(names: Sequence[str], namespace: str | None) -> Bundle:
    """Open pasted texts, or a single archive or dump stream, as a bundle. Raises ``BundleError``."""
    if len(names) > 1:
        return _open_texts(read_texts(names))
    with _open_input(names[0]) as file:
        content = file.read(MAX_BYTES + 1)
        if is_dump(content):
            return open_stream(names[0], chain([content], read_chunks(file)), namespace)
    return _open_texts([(names[0], _check_size(content, MAX_BYTES))])


def _open_texts(texts: Sequence[tuple[str, bytes]]) -> Bundle:
    """Build a bundle, and warn of invalid bytes: the short report lists only some of the missing evidence."""
    for problem in describe_invalid_bytes(texts):
        create_console(stderr=True).print(Text(f"warning: {clean_line(problem)}"))
    return build_bundle(texts, datetime.now(UTC))


def read_texts(names: Sequence[str]) -> list[tuple[str, bytes]]:
    """Return each input's name and content. Raises ``BundleError`` if one is unreadable or the total is too large."""
    inputs: list[tuple[str, bytes]] = []
    remaining_bytes = MAX_BYTES
    for name in names:
        with _open_input(name) as file:
            content = _check_size(file.read(remaining_bytes + 1), remaining_bytes)
        inputs.append((name, content))
        remaining_bytes -= len(content)
    return inputs


@contextmanager
def _open_input(name: str) -> Iterator[BinaryIO]:
    try:
        if name == STDIN:
            if sys.stdin.isatty():
                create_console(stderr=True).print("Paste, then press Enter and Ctrl-D.")
            yield sys.stdin.buffer
        else:
            with open(name, "rb") as file:
                yield file
    except OSError as error:
        raise BundleError(f"{name}: {error.strerror}") from error


def _check_size(content: bytes, max_bytes: int) -> bytes:
    if len(content) > max_bytes:
        raise BundleError(
            f"the input exceeds {MAX_BYTES // 1024 // 1024} MiB; use the part around the failure, or create a bundle"
        )
    return content
