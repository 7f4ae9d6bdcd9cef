"""Attribution of saved ``dmesg``, ``journalctl`` and ``ps`` output to nodes."""

import re
from collections.abc import Iterable, Mapping

from incident_commander._core.ports import Object
from incident_commander._facts.snapshot.evidence import Note


def with_nodes(note: Note, nodes: Mapping[str, Object]) -> Iterable[tuple[Object, str]]:
    """Yield each line with its node: the last one named in the text or the file name, or the only node."""
    by_alias = {alias: node for name, node in nodes.items() for alias in _list_aliases(name)}
    current = next(
        (node for name, node in nodes.items() if re.search(rf"(?<!\w){re.escape(name)}(?!\w)", note.name)), None
    )
    if current is None and len(nodes) == 1:
        current = next(iter(nodes.values()))
    for line in note.lines:
        if (mention := next((name for name in _HOSTNAME.findall(line[:HEAD]) if name in by_alias), None)) is not None:
            current = by_alias[mention]
        if current is not None:
            yield current, line


def _list_aliases(name: str) -> tuple[str, ...]:
    """Return the node name and its likely hostname: without the domain, or with dashes if it is an IP address."""
    return name, name.replace(".", "-") if name.replace(".", "").isdecimal() else name.partition(".")[0]


_HOSTNAME = re.compile(r"[a-z0-9][a-z0-9.-]*[a-z0-9]")
HEAD = 200
"""The number of leading characters of a line that are searched for a hostname."""
