"""Parsing of ``kubectl describe`` output into an indentation tree."""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

_KEYED = re.compile(r"(?P<key>[^:]+):(?:\s+(?P<value>.*))?", re.DOTALL)
_GAP = re.compile(r"\s{2,}")
_DASHES = re.compile(r"\s*-{2,}(?:\s+-{2,})*\s*")
_LAST = "Events"
"""The final section, in which unindented lines continue the previous message."""
_STATES = ("Running", "Terminated", "Waiting")
_STATE_DETAILS = ("Reason", "Message", "Exit Code", "Signal", "Started", "Finished")
_AFTER_MESSAGE = frozenset(
    ("Exit Code", "Started", "Finished", "State", "Last State", "Ready", "Restart Count", "Limits", "Requests")
) | {"Liveness", "Readiness", "Environment", "Mounts", "Containers", "Conditions", "Volumes", "Events"}
"""Fields that can follow a termination message in an abridged description."""
_MAX_MESSAGE_LINES = 100
"""The kubelet copies up to 80 log lines into a termination message."""
_EMPTY_VALUES = frozenset(("<none>", "<unset>", "<unknown>", "<nil>", ""))


@dataclass(slots=True)
class Node:
    """``key: value``, or a line without a colon (``key`` is empty)."""

    key: str
    value: str
    line: str
    children: list[Node] = field(default_factory=list)

    def __getitem__(self, key: str) -> str:
        """Return a child's value, or an empty string if it is missing or ``<none>``."""
        child = self.at(key)
        return "" if child is None or child.value in _EMPTY_VALUES else child.value

    def __contains__(self, key: str) -> bool:
        return self.at(key) is not None

    def keys(self) -> frozenset[str]:
        """Return the children's keys."""
        return frozenset(node.key for node in self.children)

    def at(self, key: str) -> Node | None:
        """Return the first child with the key."""
        return next((node for node in self.children if node.key == key), None)

    def get_children(self, key: str) -> list[Node]:
        """Return the nodes nested under a key."""
        child = self.at(key)
        return child.children if child is not None else []

    def get_lines(self, key: str) -> list[str]:
        """Return the lines of a multi-line value, such as labels."""
        child = self.at(key)
        values = [child.value, *(node.line.strip() for node in child.children)] if child is not None else []
        return [value for value in values if value not in _EMPTY_VALUES]

    def rows(self, key: str) -> Sequence[Mapping[str, str]]:
        """Parse the table under a key."""
        return parse_table([node.line for node in flatten(self.get_children(key))])


def build_tree(lines: Sequence[str]) -> Node:
    """Build a tree from the lines' indentation."""
    root = Node("", "", "")
    stack: list[tuple[int, Node]] = [(-1, root)]
    for line in _join_termination_messages(lines):
        if not line.strip():
            continue
        indent = len(line) - len(line.lstrip())
        last = root.children[-1] if root.children else root
        if not indent and last.key == _LAST and last.children:
            last.children.append(Node("", "", line))
            continue
        match = _KEYED.fullmatch(line.strip())
        node = Node(match["key"], (match["value"] or "").strip(), line) if match else Node("", "", line)
        if node.key in _STATE_DETAILS and any(
            depth == indent and above.key in ("State", "Last State") and above.value in _STATES
            for depth, above in stack
        ):
            indent += 1  # the paste lost its indentation
        while stack[-1][0] >= indent:
            stack.pop()
        stack[-1][1].children.append(node)
        stack.append((indent, node))
    return root


def _join_termination_messages(lines: Sequence[str]) -> Iterator[str]:
    """Yield the lines, with each termination message as one. kubectl prints it verbatim, before the exit code."""
    keys, start = [line.partition(":")[0].strip() for line in lines], 0
    while start < len(lines):
        end = start + 1
        if keys[start] == "Message" and any(line.endswith(" Terminated") for line in lines[max(0, start - 2) : start]):
            window = range(end, min(len(lines), end + _MAX_MESSAGE_LINES))
            end = next((n for n in window if keys[n] in _AFTER_MESSAGE), window.stop)
        yield "\n".join(lines[start:end])
        start = end


def flatten(nodes: Sequence[Node]) -> Iterator[Node]:
    """Yield the nodes and their descendants in line order."""
    for node in nodes:
        yield node
        yield from flatten(node.children)


def parse_table(lines: Sequence[str]) -> Sequence[Mapping[str, str]]:
    """Parse a table into rows keyed by heading.

    Cells are cut at the heading positions and may be empty. Misaligned rows are split at double spaces. An indented or
    single-cell line continues the previous row's last cell, as does a line without a type among described events.
    """
    if not lines:
        return []
    heading, *rest = lines
    starts = [match.start() for match in re.finditer(r"(?<!\S)\S+(?: \S+)*", heading)]
    names = _GAP.split(heading.strip())
    is_events = names[:3] == ["Type", "Reason", "Age"]
    rows: list[dict[str, str]] = []
    for line in rest:
        if _DASHES.fullmatch(line) or not line.strip():
            continue
        indent = len(line) - len(line.lstrip())
        if rows and is_events and _GAP.search(line.strip()) and not line.lstrip().startswith(("Normal", "Warning")):
            rows[-1][names[-1]] = f"{rows[-1].get(names[-1], '')}\n{line.strip()}"
        elif rows and abs(indent - starts[0]) > 1:
            rows[-1][names[-1]] = f"{rows[-1].get(names[-1], '')} {line.strip()}".strip()
        elif rows and _GAP.search(line.strip()) is None:
            rows[-1][names[-1]] = rows[-1].get(names[-1], "") + line.strip()
        else:
            rows.append(dict(zip(names, _split_cells(line, starts), strict=False)))
    return rows


def parse_columns(lines: Sequence[str]) -> Sequence[Mapping[str, str]]:
    """Parse a strictly aligned table, whose first cell may be empty."""
    starts = [match.start() for match in re.finditer(r"(?<!\S)\S+(?: \S+)*", lines[0])] if lines else []
    rows = [[line[a:b].strip() for a, b in zip(starts, [*starts[1:], None], strict=True)] for line in lines]
    return [dict(zip(rows[0], cells, strict=True)) for cells in rows[1:]]


def _split_cells(line: str, starts: Sequence[int]) -> list[str]:
    cells = [line[a:b] for a, b in zip(starts, [*starts[1:], None], strict=True)]
    aligned = all(start > len(line) or line[start - 1].isspace() for start in starts[1:])
    if aligned and not any(cell.strip() and cell[0].isspace() for cell in cells):
        return [cell.strip() for cell in cells]
    return _GAP.split(line.strip(), maxsplit=len(starts) - 1)
