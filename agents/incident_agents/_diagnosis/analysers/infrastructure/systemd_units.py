"""Stopped systemd units on nodes, parsed from saved ``systemctl status`` output."""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Note
from incident_commander.api import kinds
from incident_commander.api.statement import Citation

_UNIT = re.compile(r"(?P<unit>[A-Za-z0-9@_.-]{1,80})\.service\b")
_ACTIVE = re.compile(r"^\s*Active: (?P<state>inactive|failed|activating|deactivating)\b")
_NODE = re.compile(r"^\s*(?:Node|Host(?:name)?): (?P<node>\S{1,253})")
_DISABLED = re.compile(r"^\s*Loaded: .*(?:; disabled;|masked|not-found)")
_HEADER_LINES = 20
"""The unit state is in the first lines; the rest is journal output."""


@dataclass(frozen=True, slots=True)
class Unit:
    """A systemd unit that is enabled but not running."""

    node: Object
    name: str
    state: str
    citations: tuple[Citation, ...]


def find_stopped_units(case: Case) -> Iterator[Unit]:
    """Yield each enabled unit that is not running on a known node."""
    nodes = {fields.name(n): n for n in case.evidence.list_objects(kinds.NODE)}
    for note in case.evidence.notes:
        unit = _parse_status(note, nodes)
        if unit is not None:
            yield unit


def _parse_status(note: Note, nodes: dict[str, Object]) -> Unit | None:
    """Parse the unit, node and state from ``systemctl status`` output. Disabled units are ignored."""
    unit = node = state = None
    cited: list[Citation] = []
    for line in note.lines[:_HEADER_LINES]:
        if _DISABLED.search(line):
            return None
        if unit is None and (match := _UNIT.search(line)) is not None:
            unit = match["unit"]
            cited.append(citing.cite_note(note, line))
        if node is None and (match := _NODE.search(line)) is not None:
            node = nodes.get(match["node"])
        if state is None and (match := _ACTIVE.search(line)) is not None:
            state = match["state"]
            cited.append(citing.cite_note(note, line))
    if node is None:
        # Fall back to the file name, which has the form PREFIX.NODE.UNIT.
        node = next((n for name, n in nodes.items() if f".{name}." in f".{note.name}."), None)
    if unit is None or node is None or state is None:
        return None
    return Unit(node, unit, state, tuple(cited))
