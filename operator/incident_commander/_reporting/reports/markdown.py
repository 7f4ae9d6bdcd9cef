"""A report as Markdown, for a wiki, a repository or a ticket. Pure."""

import re
from collections.abc import Iterator, Sequence

from incident_commander._facts.redaction.outbound import redact
from incident_commander._facts.text.phrases import to_printable
from incident_commander._reporting.formatting.markdown import escape_markdown, format_code
from incident_commander._reporting.reports.document import Bars, Block, Diff, Document, Items, Line, Plot, Prose, Table
lazy from incident_commander._facts.metrics.series import plot as drawn

_MAX_TEXT_LENGTH = 2000
_MAX_BAR_WIDTH = 30


def render_markdown(document: Document) -> str:
    """Render a redacted report as Markdown."""
    return "\n".join(_render_document(redact(document))) + "\n"


def _render_document(document: Document) -> Iterator[str]:
    yield from (f"# {escape_markdown(document.title)}", "", f"**{escape_markdown(document.verdict)}.**", "")
    for figure in document.figures:
        basis = f" ({escape_markdown(figure.basis)})" if figure.basis else ""
        yield f"- **{escape_markdown(figure.value)}** {escape_markdown(figure.meaning)}{basis}"
    for question, answer in document.summary:
        yield from ("", f"**{escape_markdown(question)}:** {escape_markdown(answer, _MAX_TEXT_LENGTH)}")
    for section in document.sections:
        yield from ("", f"## {escape_markdown(section.title)}")
        for block in section.blocks:
            yield from ("", *_render_block(block))
    yield from ("", "---", "", escape_markdown(document.footer, _MAX_TEXT_LENGTH))


def _render_block(block: Block) -> Iterator[str]:
    match block:
        case Prose():
            yield escape_markdown(block.text, _MAX_TEXT_LENGTH)
        case Items():
            yield from (f"- {'[ ] ' if block.is_checklist else ''}{_render_item(line)}" for line in block.lines)
        case Table():
            yield _render_row(block.headers)
            yield _render_row(
                ["--:" if block.numbers and column else "---" for column in range(len(block.headers))], raw=True
            )
            yield from map(_render_row, block.rows)
        case Diff():
            lines = [f"{mark or ' '} {to_printable(text)}" for mark, text in block.lines]
            yield from (escape_markdown(block.title, _MAX_TEXT_LENGTH), "", *_render_code_block("diff", lines))
        case Plot():
            yield from (escape_markdown(block.title), "", *_render_code_block("text", [*_render_plot(block)]))
        case Bars():
            largest = max((amount for _, amount in block.bars), default=0) or 1
            width = max((len(name) for name, _ in block.bars), default=0)
            bars = [
                f"{to_printable(n):{width}} {'█' * round(a / largest * _MAX_BAR_WIDTH)} {a:g}".rstrip()
                for n, a in block.bars
            ]
            yield from (escape_markdown(block.title), "", *_render_code_block("text", bars))


def _render_code_block(kind: str, lines: Sequence[str]) -> Iterator[str]:
    """Yield a code block whose fence is longer than any run of backticks inside it."""
    fence = "`" * max(3, 1 + max(map(len, re.findall("`+", "\n".join(lines))), default=0))
    yield from (f"{fence}{kind}", *lines, fence)


def _render_item(line: Line) -> str:
    return escape_markdown(line.text, _MAX_TEXT_LENGTH) + (
        f": {format_code(line.quote, _MAX_TEXT_LENGTH)}" if line.quote else ""
    )


def _render_row(cells: Sequence[str], *, raw: bool = False) -> str:
    return f"| {' | '.join(cells if raw else [escape_markdown(cell, _MAX_TEXT_LENGTH) for cell in cells])} |"


def _render_plot(plot: Plot) -> Iterator[str]:
    began = next((marker.at.timestamp() for marker in plot.markers if marker.name == "alert"), None)
    for name, series in plot.series:
        yield from [to_printable(name)] if len(plot.series) > 1 else []
        yield from drawn(series.points, unit=plot.unit, at=began, width=90)
