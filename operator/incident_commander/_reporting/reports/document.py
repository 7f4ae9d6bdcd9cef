"""The format-independent content of a report. All strings are plain text, which renderers escape."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_commander._core.ports import Series
from incident_commander.api.outcomes import Tone


@dataclass(frozen=True, slots=True)
class Figure:
    """A headline number, with its caption and basis."""

    value: str
    meaning: str
    basis: str = ""


@dataclass(frozen=True, slots=True)
class Prose:
    """A paragraph."""

    text: str


@dataclass(frozen=True, slots=True)
class Line:
    """A list item. ``quote`` is an optional quotation or command, rendered as code."""

    text: str
    quote: str = ""


@dataclass(frozen=True, slots=True)
class Items:
    """A list, with checkboxes if ``is_checklist`` is set."""

    lines: Sequence[Line]
    is_checklist: bool = False


@dataclass(frozen=True, slots=True)
class Table:
    """A table. The last column may hold long text."""

    headers: Sequence[str]
    rows: Sequence[Sequence[str]]
    numbers: bool = False
    """Whether all columns but the first are numbers."""


@dataclass(frozen=True, slots=True)
class Diff:
    """A diff. Each line is marked ``-``, ``+``, or blank for a field path."""

    title: str
    lines: Sequence[tuple[str, str]]


@dataclass(frozen=True, slots=True)
class Marker:
    """A labelled point in time on a plot."""

    at: datetime
    name: str
    tone: Tone = Tone.PLAIN


@dataclass(frozen=True, slots=True)
class Plot:
    """Time series that share a unit and a time range."""

    title: str
    unit: str
    series: Sequence[tuple[str, Series]]
    """Pairs of legend label and series."""
    start: datetime
    end: datetime
    markers: Sequence[Marker] = ()
    limit_count: int = 0
    """The number of series, at the end, that are limits."""


@dataclass(frozen=True, slots=True)
class Bars:
    """A bar chart, in the order given."""

    title: str
    bars: Sequence[tuple[str, float]]


Block = Prose | Items | Table | Diff | Plot | Bars


@dataclass(frozen=True, slots=True)
class Section:
    """A heading and its content. Empty sections are omitted."""

    title: str
    blocks: Sequence[Block]


@dataclass(frozen=True, slots=True)
class Document:
    """A report. ``verdict`` is its headline, and ``summary`` holds the key facts as pairs of label and text."""

    title: str
    verdict: str
    tone: Tone
    summary: Sequence[tuple[str, str]]
    figures: Sequence[Figure]
    sections: Sequence[Section]
    footer: str
