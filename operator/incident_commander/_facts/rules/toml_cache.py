"""A cache of parsed TOML files beside Python's bytecode. JSON loads about twenty times faster."""

import contextlib
import hashlib
import json
import sys
import tomllib
from pathlib import Path
from typing import Any


def load_packaged_toml(path: Path) -> dict[str, Any]:
    """Parse a file of an installed package. A stale, truncated or unwritable cache only costs time."""
    content, cache = path.read_bytes(), path.parent / "__pycache__" / f"{path.name}.json"
    digest = hashlib.sha256(content).hexdigest()
    with contextlib.suppress(OSError, ValueError, KeyError, TypeError):
        return dict(json.loads(cache.read_bytes())[digest])
    tables = tomllib.loads(content.decode())
    if not sys.dont_write_bytecode:
        with contextlib.suppress(OSError):
            cache.parent.mkdir(exist_ok=True)
            cache.write_text(json.dumps({digest: tables}), encoding="ascii")
    return tables
