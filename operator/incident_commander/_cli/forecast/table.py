"""Parse the CSV that Grafana and spreadsheets export. Separator, decimal mark and date order are inferred."""

import csv
import io
import re
from collections.abc import Iterator, Sequence
from datetime import UTC, datetime
from itertools import islice

from dateutil import parser as dates

from incident_commander._facts.forecasting.usage import LabelledPoints

_Row = tuple[int, list[str]]
"""A line number and its cells."""

_MAX_CELL_LENGTH = 64
_MAX_COLUMNS, _MAX_CELLS = 5_000, 20_000_000
_MISSING = frozenset({"", "-", "null", "nan", "none", "undefined", "n/a", "#n/a", "na", "no data", "inf", "+inf"})
_NUMBER = re.compile(r"([-+]?[.,]?\d(?:[.,'\s]?\d)*)([eE][-+]?\d+)?\s*([A-Za-z%/µ°]*)")
_GROUPED = re.compile(r"[-+]?[1-9]\d{0,2}[.,]\d{3}")
"""A number whose mark may separate either thousands or decimals."""
_DATE = re.compile(r"\b\d{1,4}([-/.])(?:\d\d?|[A-Za-z]{3})\1\d{1,4}(?![\d.])|[A-Za-z]{3}\W+(?:\d\d?\W+)?\d{4}\b")
_CLOCK = re.compile(r"\d\d?:\d\d[\d:.]*(?:\s?[AaPp][Mm])?")
_EPOCH = re.compile(r"([12]\d{9})(?:\d{3}){0,3}(?:[.,]\d+)?")
_SERIAL_DAY = re.compile(r"[45]\d{4}(?:[.,]\d+)?")
_SERIAL_DAY_OF_EPOCH = 25569
_UNITS = {"": 1, "B": 1, "k": 10**3, "kB": 10**3, "Mil": 10**6, "Bil": 10**9, "Tri": 10**12} | {
    prefix + suffix: (1024 if "i" in suffix else 1000) ** power
    for power, prefix in enumerate("KMGTP", 1)
    for suffix in ("", "B", "i", "iB")
}


def parse_table(text: str) -> list[LabelledPoints]:
    """Return a series for each numeric column and each combination of text cells. Raises ``ValueError``."""
    separator, rows, first, time_column = _find_layout(text)
    sample = rows[first][1]
    while first and len(rows[first - 1][1]) > time_column and _is_time(rows[first - 1][1][time_column]):
        first -= 1  # leading rows without values
    has_header = first > 0 and len(rows[first - 1][1]) > 1
    header = rows[first - 1][1] if has_header else [f"column {n + 1}" for n in range(len(sample))]
    rows = rows[first:]
    if len(rows) * len(header) > _MAX_CELLS:
        raise ValueError(f"CSV has {len(rows):,} rows of {len(header):,} columns; export at most {_MAX_CELLS:,} cells")
    for line, cells in rows:
        if any(cells[len(header) :]):
            raise ValueError(f"CSV line {line} has more cells than the header; quote values that contain {separator!r}")
        cells += [""] * (len(header) - len(cells))
    clock = [time_column, *(n for n, cell in enumerate(sample) if _CLOCK.fullmatch(cell))]
    times = _parse_times([(line, " ".join(cells[n] for n in clock)) for line, cells in rows])
    columns = [n for n in range(len(header)) if n not in clock and any(c[n].lower() not in _MISSING for _, c in rows)]
    numeric = [n for n in columns if any(_NUMBER.fullmatch(cells[n]) for _, cells in rows)]
    labels = [n for n in columns if n not in numeric and not _is_time(sample[n])]
    mark = _infer_decimal_mark(cells[n] for _, cells in rows for n in numeric) or ("," if separator == ";" else ".")
    series: dict[tuple[int, str], list[tuple[float, float]]] = {}
    for n in numeric:
        title = [header[n]] if len(numeric) > 1 or not labels else []
        for (_, cells), at, value in zip(rows, times, _parse_column(rows, n, mark), strict=True):
            if value is not None:
                series.setdefault((n, "/".join([*(cells[k] for k in labels), *title])), []).append((at, value))
    return [
        ({"id": name} | ({"column": str(n + 1)} if header.count(header[n]) > 1 else {}), points)
        for (n, name), points in series.items()
    ]


def _read_rows(text: str, separator: str) -> Iterator[_Row]:
    reader = csv.reader(io.StringIO(text, newline=""), delimiter=separator, skipinitialspace=True)
    try:
        for cells in reader:
            if len(cells) > _MAX_COLUMNS:
                raise ValueError(
                    f"CSV line {reader.line_num} has {len(cells):,} columns; export at most {_MAX_COLUMNS:,}"
                )
            if "".join(cells).strip():
                yield reader.line_num, [cell.strip() for cell in cells]
    except csv.Error as error:
        raise ValueError(f"CSV line {reader.line_num}: {error}") from error


def _find_layout(text: str) -> tuple[str, list[_Row], int, int]:
    """Return the separator, the rows, the index of the first row with a value, and the time column."""
    for separator in (candidate for candidate in "\t;|," if candidate in text):  # commas also occur inside cells
        for index, (_, cells) in enumerate(islice(_read_rows(text, separator), 20_000)):
            candidates = [n for n, cell in enumerate(cells) if _is_time(cell)] if len(cells) > 1 else []
            column = min(candidates, key=lambda n: not _DATE.search(cells[n]), default=None)
            if column is not None and any(_NUMBER.fullmatch(cell) for n, cell in enumerate(cells) if n != column):
                return separator, list(_read_rows(text, separator)), index, column
    raise ValueError("neither JSON nor CSV with samples: no row has a date and a number")


def _is_time(cell: str) -> bool:
    return _parse_time(cell, day_first=False) is not None


def _parse_time(cell: str, *, day_first: bool) -> float | None:
    """Return Unix seconds, or None. A time without an offset is taken as UTC."""
    if epoch := _EPOCH.fullmatch(cell):
        return float(epoch[1])
    if _SERIAL_DAY.fullmatch(cell):
        return float(round((float(cell.replace(",", ".")) - _SERIAL_DAY_OF_EPOCH) * 86400))
    if len(cell) > _MAX_CELL_LENGTH or not _DATE.search(cell):
        return None
    try:
        try:
            at = datetime.fromisoformat(cell)
        except ValueError:
            plain = " ".join(cell.replace("@", " ").replace(", ", " ").split())
            day_first = day_first and not cell[:4].isdigit()
            at = dates.parse(
                plain, default=datetime(2000, 1, 1, tzinfo=UTC), dayfirst=day_first, tzinfos=lambda _, o: o or 0
            )
        return at.replace(tzinfo=at.tzinfo or UTC).timestamp()
    except ValueError, ArithmeticError:
        return None


def _parse_times(cells: Sequence[tuple[int, str]]) -> list[float]:
    """Parse a time column, with the order of day and month that keeps the samples closest together."""
    readings = []
    for day_first in (True, False) if "." in cells[0][1][:3] else (False, True):
        times = []
        for line, cell in cells:
            if (at := _parse_time(cell, day_first=day_first)) is None:
                raise ValueError(f"CSV line {line}: {cell[:_MAX_CELL_LENGTH]!r} is not a date; remove or correct it")
            times.append(at)
        readings.append(times)
    return min(readings, key=lambda times: max(times) - min(times))


def _infer_decimal_mark(cells: Iterator[str]) -> str | None:
    """Return the decimal mark of the first number that reveals it."""
    for number in filter(None, map(_NUMBER.fullmatch, cells)):
        marks: list[str] = re.findall("[.,]", number[1])
        if marks and (number[2] or not _GROUPED.fullmatch(number[1])):
            return marks[-1] if marks.count(marks[-1]) == 1 else ".,".replace(marks[-1], "")
    return None


def _parse_column(rows: Sequence[_Row], column: int, mark: str) -> Iterator[float | None]:
    """Yield each row's value. Size units are converted; any other unit must be the same throughout."""
    units = set()
    grouping = "[ '\u00a0\u202f" + ".,".replace(mark, "") + "]"
    spelling = re.compile(rf"([-+]?\d*(?:{grouping}\d{{3}})*)(?:[{mark}](\d+))?")
    for line, cells in rows:
        if cells[column].lower() in _MISSING:
            yield None
            continue
        number = _NUMBER.fullmatch(cells[column])
        if number is None or (parts := spelling.fullmatch(number[1])) is None:
            shown = cells[column][:_MAX_CELL_LENGTH]
            raise ValueError(f"CSV line {line}: {shown!r} is not a number with {mark!r} as the decimal mark")
        unit = number[3].removesuffix("/s")
        units.add("" if unit in _UNITS else unit)
        if len(units) > 1:
            raise ValueError(f"CSV line {line}: column {column + 1} mixes the units {sorted(units)}; export raw values")
        yield float(f"{re.sub(grouping, '', parts[1])}.{parts[2] or 0}{number[2] or ''}") * _UNITS.get(unit, 1)
