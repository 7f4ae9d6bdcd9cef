"""Splitting of a file into JSON or YAML documents and the log sections of ``kubectl cluster-info dump``."""

import re
from collections.abc import Iterator
from typing import BinaryIO

from incident_commander._core.ports import LogRef
from incident_commander._facts.bundles.dump.files import CHUNK_BYTES, Extent

LOG_START = re.compile(rb"==== START logs for container ([\w.-]+) of pod ([\w.-]+)/([\w.-]+) ====")
_DOCUMENT_START = re.compile(rb"\s*[{\[]|[a-z]\w*:\s|- ")


def split_sections(content: Extent) -> Iterator[tuple[LogRef | None, Extent]]:
    """Yield each log with its container, and each document with None. Text between them is skipped."""
    start: int | None = None
    position, has_api_version = 0, False
    with content.open() as file:
        while line := file.readline(CHUNK_BYTES):
            line_start, position = position, position + len(line)
            if start is not None and line.startswith(b" "):
                continue
            marker, is_api_version = LOG_START.match(line), line.startswith(b"apiVersion:")
            is_boundary = marker or line.startswith((b"---", b"```")) or (is_api_version and has_api_version)
            if start is not None and is_boundary:
                yield None, content.slice(start, line_start)
                start, has_api_version = None, False
            if marker:
                container, namespace, pod = (name.decode() for name in marker.groups())
                end = _skip_log(file, marker[0].replace(b"START", b"END", 1))
                yield LogRef(namespace, pod, container, False), content.slice(position, end)
                position = file.tell()
                continue
            has_api_version |= is_api_version
            if start is None and _DOCUMENT_START.match(line):
                start = line_start
            is_one_line = start == line_start and line.startswith(b"{") and line.endswith((b"}\n", b"}\r\n"))
            if start is not None and (is_one_line or line.rstrip() in (b"}", b"]")):
                yield None, content.slice(start, position)
                start = None
    if start is not None:
        yield None, content.slice(start, position)


def _skip_log(file: BinaryIO, end_marker: bytes) -> int:
    """Read past a log's end marker and return its offset. The last log line may lack a newline."""
    while line := file.readline(CHUNK_BYTES):
        if (index := line.find(end_marker)) >= 0:
            return file.tell() - len(line) + index
    return file.tell()
