"""A report as JSON."""

from math import isfinite
from typing import Annotated, Literal

from pydantic import Field

from incident_commander._reporting.reports.document import Bars, Block, Diff, Document, Items, Plot, Prose, Table
from incident_commander._reporting.views.base import View
from incident_commander._reporting.views.plan import DiffLine
from incident_commander.api.meta import Timestamp
from incident_commander.api.outcomes import Tone


class FigureView(View):
    """A formatted headline value."""

    value: str
    label: str
    basis: str = ""


class ProseBlock(View):
    """A paragraph."""

    type: Literal["prose"] = "prose"
    text: str


class ListItem(View):
    """A list item, with an optional quotation or command."""

    text: str
    code: str


class ListBlock(View):
    """A list."""

    type: Literal["list"] = "list"
    items: list[ListItem]
    is_checklist: bool


class TableBlock(View):
    """A table of formatted values."""

    type: Literal["table"] = "table"
    columns: list[str]
    rows: list[list[str]]
    is_numeric: bool
    """Whether all columns but the first hold numbers."""


class DiffBlock(View):
    """A diff."""

    type: Literal["diff"] = "diff"
    title: str
    lines: list[DiffLine]


class Bar(View):
    """One bar of a chart."""

    label: str
    value: float


class BarsBlock(View):
    """A bar chart."""

    type: Literal["bars"] = "bars"
    title: str
    bars: list[Bar]


class PlotSeries(View):
    """One line of a plot."""

    label: str
    values: list[float | None]
    """One value per timestamp of the plot; null where there is no finite sample."""
    is_limit: bool = False


class PlotMarker(View):
    """An event on a plot's time axis."""

    at: Timestamp
    label: str
    tone: Tone


class PlotBlock(View):
    """Time series on a shared time axis."""

    type: Literal["plot"] = "plot"
    title: str
    unit: str
    """A base unit such as bytes, cores, seconds or ratio; may be empty."""
    timestamps: list[float]
    """Unix seconds, ascending."""
    series: list[PlotSeries]
    markers: list[PlotMarker]


BlockView = Annotated[
    ProseBlock | ListBlock | TableBlock | DiffBlock | BarsBlock | PlotBlock, Field(discriminator="type")
]


class SectionView(View):
    """A heading and its content."""

    title: str
    blocks: list[BlockView]


class DocumentView(View):
    """A report, with the same content as its HTML, Markdown and PDF forms."""

    title: str
    verdict: str
    tone: Tone
    summary: list[FigureView]
    figures: list[FigureView]
    sections: list[SectionView]
    footer: str


def build_document_view(document: Document) -> DocumentView:
    """Convert a report that is already redacted."""
    return DocumentView(
        title=document.title,
        verdict=document.verdict,
        tone=document.tone,
        summary=[FigureView(label=label, value=text) for label, text in document.summary],
        figures=[FigureView(value=item.value, label=item.meaning, basis=item.basis) for item in document.figures],
        sections=[
            SectionView(title=section.title, blocks=[_build_block(block) for block in section.blocks])
            for section in document.sections
        ],
        footer=document.footer,
    )


def build_plot_block(plot: Plot) -> PlotBlock:
    """Align a plot's series on the union of their timestamps."""
    timestamps = sorted({at for _, series in plot.series for at, _ in series.points})
    aligned: list[PlotSeries] = []
    for label, series in plot.series:
        samples = {at: value for at, value in series.points if isfinite(value)}
        is_limit = len(aligned) >= len(plot.series) - plot.limit_count
        aligned.append(PlotSeries(label=label, is_limit=is_limit, values=[samples.get(at) for at in timestamps]))
    markers = [PlotMarker(at=marker.at, label=marker.name, tone=marker.tone) for marker in plot.markers]
    return PlotBlock(title=plot.title, unit=plot.unit, timestamps=timestamps, series=aligned, markers=markers)


def _build_block(block: Block) -> BlockView:
    match block:
        case Prose():
            return ProseBlock(text=block.text)
        case Items():
            items = [ListItem(text=line.text, code=line.quote) for line in block.lines]
            return ListBlock(items=items, is_checklist=block.is_checklist)
        case Table():
            return TableBlock(
                columns=list(block.headers), rows=[list(row) for row in block.rows], is_numeric=block.numbers
            )
        case Diff():
            return DiffBlock(title=block.title, lines=[DiffLine(mark=mark, text=text) for mark, text in block.lines])
        case Bars():
            return BarsBlock(title=block.title, bars=[Bar(label=label, value=value) for label, value in block.bars])
        case Plot():
            return build_plot_block(block)
