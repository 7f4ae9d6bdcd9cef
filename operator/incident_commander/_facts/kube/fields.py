"""Typed accessors for untrusted objects. A field of the wrong type is treated as absent and never raises."""

from datetime import UTC, datetime
from decimal import Decimal
from typing import Any

from incident_commander.api.quantity import parse_quantity


def value(obj: Any, *path: str | int) -> Any:
    """Return the value at the path, or None. Integers index lists."""
    return _follow_path(obj, path)


def _follow_path(obj: Any, path: tuple[str | int, ...]) -> Any:
    """Walk a path. The accessors call this directly, because unpacking the path again costs as much as the walk."""
    for step in path:
        if isinstance(obj, dict):
            obj = obj.get(step)
        elif isinstance(obj, list) and isinstance(step, int) and 0 <= step < len(obj):
            obj = obj[step]
        else:
            return None
    return obj


def text(obj: Any, *path: str | int) -> str:
    """Return the string at the path, or an empty string."""
    raw = _follow_path(obj, path)
    return raw if isinstance(raw, str) else ""


def integer(obj: Any, *path: str | int) -> int | None:
    """Return the integer at the path, or None."""
    raw = _follow_path(obj, path)
    return raw if isinstance(raw, int) and not isinstance(raw, bool) else None


def flag(obj: Any, *path: str | int) -> bool | None:
    """Return the boolean at the path, or None."""
    raw = _follow_path(obj, path)
    return raw if isinstance(raw, bool) else None


def mapping(obj: Any, *path: str | int) -> dict[str, Any]:
    """Return the dict at the path, or an empty dict."""
    raw = _follow_path(obj, path)
    return raw if isinstance(raw, dict) else {}


def strings(obj: Any, *path: str | int) -> dict[str, str]:
    """Return the string entries of the map at the path, such as labels or annotations."""
    return {k: v for k, v in mapping(obj, *path).items() if isinstance(k, str) and isinstance(v, str)}


def items(obj: Any, *path: str | int) -> list[dict[str, Any]]:
    """Return the dicts in the list at the path, skipping other items."""
    raw = _follow_path(obj, path)
    return [item for item in raw if isinstance(item, dict)] if isinstance(raw, list) else []


def get_strings(obj: Any, *path: str | int) -> list[str]:
    """Return the strings in the list at the path, skipping other items."""
    raw = _follow_path(obj, path)
    return [item for item in raw if isinstance(item, str)] if isinstance(raw, list) else []


def moment(obj: Any, *path: str | int) -> datetime | None:
    """Return the RFC 3339 timestamp at the path in UTC, or None."""
    return parse_moment(text(obj, *path))


def parse_moment(written: str) -> datetime | None:
    """Parse an RFC 3339 timestamp into UTC. Return None if it is invalid or has no time zone."""
    try:
        parsed = datetime.fromisoformat(written.replace("Z", "+00:00"))
        return parsed.astimezone(UTC) if parsed.tzinfo is not None else None
    except ValueError, OverflowError:
        return None


def quantity(obj: Any, *path: str | int) -> Decimal | None:
    """Return the Kubernetes quantity (string or integer) at the path, or None."""
    raw = _follow_path(obj, path)
    if isinstance(raw, int) and not isinstance(raw, bool):
        return Decimal(raw)
    if not isinstance(raw, str):
        return None
    try:
        return parse_quantity(raw)
    except ValueError:
        return None


def name(obj: Any) -> str:
    """Return ``metadata.name``."""
    return _read_metadata(obj, "name")


def namespace(obj: Any) -> str:
    """Return ``metadata.namespace``."""
    return _read_metadata(obj, "namespace")


def _read_metadata(obj: Any, key: str) -> str:
    """Return a metadata string. This hot path is several times faster than ``text``."""
    try:
        raw = obj["metadata"][key]
    except KeyError, TypeError, IndexError:
        return ""
    return raw if isinstance(raw, str) else ""


def condition(obj: Any, type_: str) -> dict[str, Any]:
    """Return the status condition of the given type, or an empty dict."""
    return next((c for c in items(obj, "status", "conditions") if c.get("type") == type_), {})


def created(obj: Any) -> datetime | None:
    """Return ``metadata.creationTimestamp``."""
    return moment(obj, "metadata", "creationTimestamp")
