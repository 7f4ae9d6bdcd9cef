"""What a report says, whatever it is written as. All texts are text: no writer reads markup in them."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_commander.api.outcomes import Tone
from incident_commander.ports import Series


@dataclass(frozen=True, slots=True)
class Figure:
    """A number that counts, with what it means, and what it rests on."""

    value: str
    meaning: str
    basis: str = ""


@dataclass(frozen=True, slots=True)
class Prose:
    """A paragraph."""

    text: str


@dataclass(frozen=True, slots=True)
class Line:
    """``text`` is ours, ``said`` the words of others or a command."""

    text: str
    said: str = ""


@dataclass(frozen=True, slots=True)
class Items:
    """A list. ``to_do``: with a box for each."""

    lines: Sequence[Line]
    to_do: bool = False


@dataclass(frozen=True, slots=True)
class Table:
    """Rows below their heads; the last column may hold long text."""

    heads: Sequence[str]
    rows: Sequence[Sequence[str]]
    numbers: bool = False
    """Whether all columns but the first are numbers."""


@dataclass(frozen=True, slots=True)
class Diff:
    """What was changed: each line with ``-``, ``+``, or a blank for where it stands."""

    title: str
    lines: Sequence[tuple[str, str]]


@dataclass(frozen=True, slots=True)
class Marker:
    """A moment that matters."""

    at: datetime
    name: str
    tone: Tone = Tone.PLAIN


@dataclass(frozen=True, slots=True)
class Plot:
    """Series of one unit over one time."""

    title: str
    unit: str
    series: Sequence[tuple[str, Series]]
    """By what tells them apart."""
    start: datetime
    end: datetime
    markers: Sequence[Marker] = ()


@dataclass(frozen=True, slots=True)
class Bars:
    """How many there are of each, in the order given."""

    title: str
    bars: Sequence[tuple[str, float]]


Block = Prose | Items | Table | Diff | Plot | Bars


@dataclass(frozen=True, slots=True)
class Section:
    """A heading, and what stands below it. One without blocks is left out."""

    title: str
    blocks: Sequence[Block]


@dataclass(frozen=True, slots=True)
class Document:
    """``verdict`` is what who reads nothing else should know, ``summary`` the next answers by their question."""

    title: str
    verdict: str
    tone: Tone
    summary: Sequence[tuple[str, str]]
    figures: Sequence[Figure]
    sections: Sequence[Section]
    footer: str
