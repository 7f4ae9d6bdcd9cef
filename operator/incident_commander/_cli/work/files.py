"""Read untrusted YAML or JSON exports with bounded time and memory."""

import sys
from contextlib import nullcontext
from pathlib import Path
from typing import Any

from incident_commander._cli.work.failure import CommandError
from incident_commander._core.ports import Object
from incident_commander._facts.kube.manifests.loader import Dialect, DocumentError, LimitError, load_documents
from incident_commander._facts.kube.manifests.scalars import resolve_stored_scalar
from incident_commander._facts.text.decoding import decode_text

MAX_FILE = 4 * 1024 * 1024
"""Bytes. An Incident stays under 256 KiB; a List of them may be exported."""
MAX_VALUES = 150_000
"""The limit on keys plus values in a file. A 256 KiB Incident has about 10,000."""
MAX_DEPTH = 64
"""The deepest path of our resources has about 15 parts."""
_SYNTAX_HINT = "correct it, or export it again with kubectl -o yaml"
_EXPORT_HINT = "export one Incident only: `kubectl get incident NAME -n NAMESPACE -o yaml`"


def read_objects(path: Path) -> list[Object]:
    """Return the objects in a YAML or JSON file, flattening Lists.

    Raises ``CommandError`` if the file is unreadable, malformed or too large.
    """
    objects: list[Object] = []
    for document in read_documents(path):
        if isinstance(document, dict):
            items = document.get("items")
            objects += [i for i in items if isinstance(i, dict)] if isinstance(items, list) else [document]
    return objects


def read_documents(path: Path) -> list[Any]:
    """Return the documents in a YAML or JSON file, or in standard input for ``-``. Raises ``CommandError``."""
    return parse_text(read_text(path), str(path), Dialect(MAX_VALUES, MAX_DEPTH, resolve_stored_scalar))


def read_text(path: Path) -> str:
    """Return the text of a file, or of standard input for ``-``. Raises ``CommandError``."""
    try:
        # Limit the read itself: devices and pipes report no size and may never end.
        with nullcontext(sys.stdin.buffer) if str(path) == "-" else path.open("rb") as file:
            content = file.read(MAX_FILE + 1)
        if len(content) > MAX_FILE:
            raise CommandError(f"read {path}", f"the file has more than {MAX_FILE} bytes", _EXPORT_HINT)
        return decode_text(content)
    except (OSError, UnicodeError) as error:
        problem = error.strerror if isinstance(error, OSError) else None
        raise CommandError(f"read {path}", problem or str(error), "specify a YAML or JSON file") from None


def parse_text(text: str, source: str, dialect: Dialect) -> list[Any]:
    """Return the documents in the text of a file. Raises ``CommandError``."""
    try:
        return load_documents(text, dialect)
    except LimitError as error:
        raise CommandError(f"read {source}", f"the file {error}", _EXPORT_HINT) from None
    except DocumentError as error:
        raise CommandError(f"read {source}", f"invalid YAML: {error}", _SYNTAX_HINT) from None
