"""A report as PDF. Requires ReportLab, from the package's ``pdf`` extra."""

import io
from collections.abc import Iterator, Sequence
from importlib.util import find_spec
from typing import Any
from xml.sax.saxutils import escape

lazy from reportlab import platypus
lazy from reportlab.graphics.shapes import Drawing, PolyLine, Rect, String
lazy from reportlab.lib.colors import HexColor
lazy from reportlab.lib.styles import ParagraphStyle
lazy from reportlab.pdfbase import pdfmetrics, ttfonts

from incident_commander._facts.redaction.outbound import redact
from incident_commander._facts.text.phrases import ASCII_FALLBACKS, to_printable
from incident_commander._reporting.reports.document import (
    Bars,
    Block,
    Diff,
    Document,
    Items,
    Plot,
    Prose,
    Section,
    Table,
)
from incident_commander._reporting.reports.drawing import COLOURS, TONES, Stroke, lay_out_plot
from incident_commander.api.outcomes import Tone
from incident_commander.errors import ConfigurationError

_FONTS = (
    ("DejaVuSans", "DejaVuSans-Bold"),
    ("NotoSans-Regular", "NotoSans-Bold"),
    ("Arial", "Arial Bold"),
    ("arial", "arialbd"),
    ("Vera", "VeraBd"),
)
"""Regular and bold font files, in order of preference. The last ships with ReportLab and covers only Latin."""
_WIDTH, _MARGIN = 595.0, 45.0
"""A4 width and margin, in points."""
_CONTENT_WIDTH = _WIDTH - 2 * _MARGIN
_MAX_TEXT_LENGTH = 3000
_MAX_UNWRAPPED_LENGTH = 18
"""Columns of up to this many characters are never wrapped."""
_TEXT, _QUIET, _LINE, _SOFT = "#1f2328", "#59636e", "#d1d9e0", "#f6f8fa"
_DIFF_COLOURS = {"+": "#dafbe1", "-": "#ffebe9", "": _SOFT}


def render_pdf(document: Document) -> bytes:
    """Render a redacted report as PDF. Raises ``ConfigurationError`` if ReportLab is not installed."""
    document = redact(document)
    if find_spec("reportlab") is None:
        raise ConfigurationError(
            "a PDF needs ReportLab: install it with `pip install 'incident-commander[pdf]'`, or print the HTML"
        )
    out = io.BytesIO()
    # ``invariant`` makes the output reproducible.
    template = platypus.SimpleDocTemplate(
        out,
        pagesize=(_WIDTH, 842.0),
        title=to_printable(f"{document.title}: {document.verdict}", 200),
        invariant=1,
        **dict.fromkeys(("leftMargin", "rightMargin", "topMargin", "bottomMargin"), _MARGIN),
    )
    template.build([*_Pages().document(document)])
    return out.getvalue()


class _Pages:
    """A converter from report blocks to ReportLab flowables."""

    def __init__(self) -> None:
        for names in _FONTS:
            try:
                fonts = [ttfonts.TTFont(f"Report{bold}", f"{name}.ttf") for bold, name in enumerate(names)]
            except ttfonts.TTFError:
                continue
            for font in fonts:
                pdfmetrics.registerFont(font)
            self._glyphs = fonts[0].face.charToGlyph
            return

    def document(self, document: Document) -> Iterator[Any]:
        """Yield the flowables of a whole report."""
        tone = TONES[document.tone] if document.tone is not Tone.PLAIN else _TEXT
        yield self._text(document.title, 10, bold=True, colour=_QUIET)
        yield self._text(document.verdict, 19, bold=True, colour=tone, after=10)
        if document.figures:
            cells = [
                [self._text(f.value, 15, bold=True), self._text(f.meaning, 9), self._text(f.basis, 7.5, colour=_QUIET)]
                for f in document.figures
            ]
            width = _CONTENT_WIDTH / len(cells)
            yield self._table([cells], [width] * len(cells), [("BACKGROUND", (0, 0), (-1, -1), _SOFT)])
            yield platypus.Spacer(0, 8)
        rows = [
            [self._text(label, 9, bold=True, colour=_QUIET), self._text(text, 9.5)] for label, text in document.summary
        ]
        if rows:
            yield self._table(rows, [95, _CONTENT_WIDTH - 95])
        for section in document.sections:
            yield from self._render_section(section)
        yield platypus.Spacer(0, 16)
        yield self._text(document.footer, 8, colour=_QUIET)

    def _render_section(self, section: Section) -> Iterator[Any]:
        first, *rest = [part for block in section.blocks for part in self._render_block(block)]
        head = self._text(section.title, 13, bold=True, before=16, after=6)
        # Keep a heading with its first block, except for tables, which may span pages.
        yield from [head, first] if isinstance(first, platypus.Table) else [platypus.KeepTogether([head, first])]
        yield from rest

    def _text(
        self,
        text: str,
        size: float,
        *,
        bold: bool = False,
        colour: str = _TEXT,
        background: str | None = None,
        **spacing: float,
    ) -> Any:
        """Build a ReportLab paragraph from untrusted text, replacing characters that the font lacks."""
        style = ParagraphStyle(
            "",
            fontName=f"Report{int(bold)}",
            fontSize=size,
            leading=size * 1.3,
            textColor=colour,
            backColor=background,
            spaceBefore=spacing.get("before", 0),
            spaceAfter=spacing.get("after", 0),
        )
        printable = "".join(
            char if ord(char) in self._glyphs else ASCII_FALLBACKS.get(char, "?")
            for char in to_printable(text, _MAX_TEXT_LENGTH)
        )
        return platypus.Paragraph(escape(printable), style)

    def _table(self, rows: Sequence[Sequence[Any]], widths: Sequence[float], style: Sequence[Any] = ()) -> Any:
        """Build a left-aligned ReportLab table with additional ``style`` commands."""
        plain = [("VALIGN", (0, 0), (-1, -1), "TOP"), ("LEFTPADDING", (0, 0), (-1, -1), 4)]
        return platypus.Table(rows, colWidths=widths, style=[*plain, *style], hAlign="LEFT")

    def _render_block(self, block: Block) -> Iterator[Any]:
        match block:
            case Prose():
                yield self._text(block.text, 9.5, after=5)
            case Items():
                box = "[ ]" if block.is_checklist else "-"
                for line in block.lines:
                    quotation = f": {line.quote}" if line.quote else ""
                    yield self._text(f"{box} {line.text}{quotation}", 9.5, after=4)
            case Table():
                heads = [self._text(head, 8, bold=True, colour=_QUIET) for head in block.headers]
                rows = [[self._text(cell, 8) for cell in row] for row in block.rows]
                yield self._table([heads, *rows], _compute_widths(block), [("LINEBELOW", (0, 0), (-1, -1), 0.5, _LINE)])
            case Diff():
                yield self._text(block.title, 9, bold=True, before=5, after=3)
                for mark, text in block.lines:
                    yield self._text(f"{mark} {text}", 8, background=_DIFF_COLOURS[mark])
            case Plot():
                yield self._text(block.title, 9, bold=True, before=5)
                yield _draw_plot(block)
                if len(block.series) > 1:
                    yield self._text(", ".join(name for name, _ in block.series), 7.5, colour=_QUIET, after=6)
            case Bars():
                yield self._text(block.title, 9, bold=True, before=5, after=3)
                largest = max((amount for _, amount in block.bars), default=0) or 1
                rows = [
                    [
                        self._text(name, 8),
                        _draw_bar(amount / largest * _CONTENT_WIDTH * 0.55),
                        self._text(f"{amount:g}", 8),
                    ]
                    for name, amount in block.bars
                ]
                yield self._table(rows, [_CONTENT_WIDTH * 0.3, _CONTENT_WIDTH * 0.6, _CONTENT_WIDTH * 0.1])


def _compute_widths(table: Table) -> list[float]:
    """Return column widths. Short columns get their full width, and long ones share the rest."""
    longest = [max(map(len, column)) for column in zip(table.headers, *table.rows, strict=True)]
    needed = [length * 5.6 + 12 if length <= _MAX_UNWRAPPED_LENGTH else 0.0 for length in longest]
    long = sum(min(length, _CONTENT_WIDTH) ** 0.5 for length in longest if length > _MAX_UNWRAPPED_LENGTH)
    left = _CONTENT_WIDTH - sum(needed)
    if not long:
        return [width * _CONTENT_WIDTH / sum(needed) for width in needed]
    return [
        width or min(length, _CONTENT_WIDTH) ** 0.5 / long * left for width, length in zip(needed, longest, strict=True)
    ]


def _draw_plot(plot: Plot) -> Any:
    height = 150.0
    tones = {tone.value: colour for tone, colour in TONES.items()} | {"grid": _LINE, "axis": _QUIET}
    canvas = Drawing(_CONTENT_WIDTH, height)
    for part in lay_out_plot(plot, _CONTENT_WIDTH, height):
        if isinstance(part, Stroke):
            points = [number for x, y in part.points for number in (x, height - y)]
            colour = tones[part.role] if part.role else COLOURS[part.series % len(COLOURS)]
            dashes = [3, 2] if part.role not in ("", "grid") else None
            width = 0.6 if part.role else 1.2
            canvas.add(PolyLine(points, strokeColor=HexColor(colour), strokeWidth=width, strokeDashArray=dashes))
        else:
            style = {"textAnchor": part.anchor, "fontName": "Report0", "fontSize": 7.5}
            canvas.add(String(part.x, height - part.y, part.text, fillColor=HexColor(tones[part.role]), **style))
    return canvas


def _draw_bar(length: float) -> Any:
    return Drawing(_CONTENT_WIDTH * 0.58, 9, Rect(0, 0, length, 8, fillColor=HexColor(COLOURS[0]), strokeColor=None))
