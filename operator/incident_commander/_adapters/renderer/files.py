"""Size and path checks for untrusted files, archives and YAML. Files stay in memory until a tool runs."""

import gzip
import io
import json
import posixpath
import re
import tarfile
import zlib
from functools import lru_cache
from typing import Any

from incident_commander._core.ports.renderer import Files, RenderFailure, RenderRefusal
from incident_commander._fixes.gitops.documents import Node

MIB = 1 << 20
MAX_FILES = 20_000
MAX_CHECKOUT_BYTES = 16 * MIB
MAX_TREE_BYTES = 64 * MIB
"""The checkout together with its charts and bases."""
MAX_OUTPUT_BYTES = 16 * MIB
_MAX_CACHED_DOCUMENT_LENGTH = 32_000


def check_size(files: Files, max_bytes: int = MAX_TREE_BYTES) -> None:
    """Refuse too many or too large files."""
    if len(files) > MAX_FILES or sum(len(path) + len(content) for path, content in files.items()) > max_bytes:
        raise RenderRefusal(RenderFailure.OVER_LIMIT, f"the source exceeds {MAX_FILES} files or {max_bytes // MIB} MiB")


def resolve_path(directory: str, path: str) -> str:
    """Join the paths, refusing a result outside the first component of ``directory``, which is one repository."""
    resolved = posixpath.normpath(posixpath.join(directory, path))
    if resolved.partition("/")[0] != directory.partition("/")[0]:
        raise RenderRefusal(RenderFailure.INVALID, f"{path} is outside the repository; use a relative path inside it")
    if resolved.count("/") > 64:
        raise RenderRefusal(RenderFailure.OVER_LIMIT, f"{path} is nested in too many directories")
    return resolved


def mount_files(directory: str, files: Files) -> dict[str, bytes]:
    """Return the files with their paths below a directory."""
    return {directory + resolve_path("_", path)[1:]: content for path, content in files.items()}


def select_directory(files: Files, directory: str) -> dict[str, bytes]:
    """Return the files below a directory, with paths relative to it."""
    prefix = f"{directory}/"
    return {path.removeprefix(prefix): content for path, content in files.items() if path.startswith(prefix)}


def read_document(files: Files, path: str) -> Node:
    """Return the first YAML document of a file. Its value is None if there is none."""
    return next(iter(Node(path, (), files.get(path, b"").decode(errors="replace")).parse()), Node(path, (), None))


def unpack_archive(archive: bytes) -> dict[str, bytes]:
    """Return the regular files of a gzipped tar archive, without its top directory. Links are omitted."""
    files = {}
    too_large = RenderRefusal(
        RenderFailure.OVER_LIMIT, f"an archive exceeds {MAX_FILES} files or {MAX_TREE_BYTES // MIB} MiB"
    )
    try:
        content = gzip.GzipFile(fileobj=io.BytesIO(archive)).read(MAX_TREE_BYTES + 1)
        if len(content) > MAX_TREE_BYTES:
            raise too_large
        with tarfile.open(fileobj=io.BytesIO(content), mode="r:") as tar:
            for index, member in enumerate(tar):
                if index >= MAX_FILES:
                    raise too_large
                if member.isfile() and not member.issparse() and "/" in member.name:
                    start = member.offset_data
                    files[member.name.partition("/")[2]] = content[start : start + member.size]
    except OSError, EOFError, zlib.error, tarfile.TarError:
        raise RenderRefusal(RenderFailure.NOT_FETCHABLE, "a downloaded chart or base is not a tar.gz archive") from None
    return files


def parse_objects(output: bytes) -> list[dict[str, Any]]:
    """Return the objects in a tool's output as JSON values, with each ``List`` expanded."""
    objects, size = [], 0
    for text in re.split(r"(?m)^---$", output.decode(errors="replace")):
        # Successive renders differ in few documents. An anchor can make a short document large.
        is_small = len(text) <= _MAX_CACHED_DOCUMENT_LENGTH and "&" not in text
        encoded = (_convert_cached if is_small else _convert_to_json)(text)
        check_output_size(size := size + len(encoded))
        for document in json.loads(encoded):
            node = Node("", (), document)
            objects += [item.value for item in node.items("items")] if node.text("kind") == "List" else [document]
    return [item for item in objects if item and isinstance(item, dict)]


def check_output_size(size: int) -> None:
    """Refuse output that has reached its limit."""
    if size >= MAX_OUTPUT_BYTES:
        raise RenderRefusal(RenderFailure.OVER_LIMIT, f"the rendered output exceeds {MAX_OUTPUT_BYTES // MIB} MiB")


def _convert_to_json(text: str) -> str:
    encoded = io.StringIO()
    for chunk in json.JSONEncoder().iterencode([node.value for node in Node("the rendered output", (), text).parse()]):
        encoded.write(chunk)
        check_output_size(encoded.tell())
    return encoded.getvalue()


_convert_cached = lru_cache(maxsize=512)(_convert_to_json)
