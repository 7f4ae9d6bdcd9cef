"""A report as Markdown, for a wiki, a repository or a ticket. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from incident_commander.evidence.redaction.outbound import redact
from incident_commander.evidence.series import plot as drawn
from incident_commander.history.reports.document import Bars, Block, Diff, Document, Items, Line, Plot, Prose, Table
from incident_commander.history.words.markdown import code, escaped
from incident_commander.history.words.text import safe

_LONG = 2000
_BAR = 30


def markdown(document: Document) -> str:
    """In the order in which it is read."""
    return "\n".join(_lines(redact(document))) + "\n"


def _lines(document: Document) -> Iterator[str]:
    yield from (f"# {escaped(document.title)}", "", f"**{escaped(document.verdict)}.**", "")
    for figure in document.figures:
        basis = f" ({escaped(figure.basis)})" if figure.basis else ""
        yield f"- **{escaped(figure.value)}** {escaped(figure.meaning)}{basis}"
    for question, answer in document.summary:
        yield from ("", f"**{escaped(question)}:** {escaped(answer, _LONG)}")
    for section in document.sections:
        yield from ("", f"## {escaped(section.title)}")
        for block in section.blocks:
            yield from ("", *_block(block))
    yield from ("", "---", "", escaped(document.footer, _LONG))


def _block(block: Block) -> Iterator[str]:
    match block:
        case Prose():
            yield escaped(block.text, _LONG)
        case Items():
            yield from (f"- {'[ ] ' if block.to_do else ''}{_item(line)}" for line in block.lines)
        case Table():
            yield _row(block.heads)
            yield _row(["--:" if block.numbers and place else "---" for place in range(len(block.heads))], raw=True)
            yield from map(_row, block.rows)
        case Diff():
            lines = [f"{mark or ' '} {safe(text)}" for mark, text in block.lines]
            yield from (escaped(block.title, _LONG), "", *_fenced("diff", lines))
        case Plot():
            yield from (escaped(block.title), "", *_fenced("text", [*_plot(block)]))
        case Bars():
            most = max((amount for _, amount in block.bars), default=0) or 1
            width = max((len(name) for name, _ in block.bars), default=0)
            bars = [f"{safe(n):{width}} {'█' * round(a / most * _BAR)} {a:g}".rstrip() for n, a in block.bars]
            yield from (escaped(block.title), "", *_fenced("text", bars))


def _fenced(kind: str, lines: Sequence[str]) -> Iterator[str]:
    """A fence that nothing inside can end."""
    fence = "`" * max(3, 1 + max(map(len, re.findall("`+", "\n".join(lines))), default=0))
    yield from (f"{fence}{kind}", *lines, fence)


def _item(line: Line) -> str:
    return escaped(line.text, _LONG) + (f": {code(line.said, _LONG)}" if line.said else "")


def _row(cells: Sequence[str], *, raw: bool = False) -> str:
    return f"| {' | '.join(cells if raw else [escaped(cell, _LONG) for cell in cells])} |"


def _plot(plot: Plot) -> Iterator[str]:
    began = next((marker.at.timestamp() for marker in plot.markers if marker.name == "alert"), None)
    for name, series in plot.series:
        yield from [safe(name)] if len(plot.series) > 1 else []
        yield from drawn(series.points, unit=plot.unit, at=began, width=90)
