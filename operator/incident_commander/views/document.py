"""A report as JSON."""

from __future__ import annotations

from typing import Annotated, Literal

from pydantic import Field

from incident_commander.api.meta import Timestamp
from incident_commander.api.outcomes import Tone
from incident_commander.views.base import View
from incident_commander.views.plan import DiffLine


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
