"""Pastes for tests, and the objects that are read from them."""

from datetime import UTC, datetime

from incident_commander._core.ports import Object
from incident_commander._facts.bundles.pasted.paste import build_bundle
from incident_commander.api.kinds import Kind

NOW = datetime(2026, 6, 23, 7, 0, tzinfo=UTC)


def objects(text: str, kind: Kind) -> list[Object]:
    """Those of a kind, in their order."""
    return build_bundle([("paste.txt", text.encode())], NOW).objects(kind)


def only(text: str, kind: Kind) -> Object:
    """The one object of a kind."""
    (found,) = objects(text, kind)
    return found
