"""File and directory names in a bundle."""

from pathlib import Path

from incident_commander._core.ports import LogRef
from incident_commander.api.kinds import Kind

VERSION = 1
MANIFEST, ALERTS, CHANGES = "bundle.json", "alerts.json", "changes.json"
OBJECTS, LOGS, METRICS, EXTRA = "objects", "logs", "metrics", "extra"
TRACES, BASELINE = "traces", "baseline"
FOLDERS = frozenset((OBJECTS, LOGS, METRICS, EXTRA, TRACES, BASELINE))
PREVIOUS = ".previous.log"


def get_stem(path: str) -> str:
    """Return a file name without its extension."""
    return path.rsplit("/", 1)[-1].rsplit(".", 1)[0]


def objects_path(kind: Kind) -> str:
    """Return the path of a kind's objects file."""
    return f"{OBJECTS}/{kind.resource}.json"


def log_path(ref: LogRef, folder: str = LOGS) -> str:
    """Return the path of a container's log."""
    suffix = PREVIOUS if ref.previous else ".log"
    return f"{folder}/{ref.namespace}/{ref.pod}/{ref.container}{suffix}"


def describe_nesting(root: Path) -> str:
    """Return a hint if the directory contains bundles or is a subdirectory of one."""
    if root.resolve().name in FOLDERS:
        return f"; it appears to be inside the bundle {root.resolve().parent}"
    below = sorted(path.name for path in root.iterdir() if (path / MANIFEST).is_file())
    return f"; it contains bundles, such as {root / below[0]}" if below else ""
