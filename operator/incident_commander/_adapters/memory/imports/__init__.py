"""Import of incident history from other tools, with one module per format."""

import csv
import json
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import PurePath
from typing import Any

from pydantic import ValidationError

from incident_commander._adapters.memory.imports import exported, incident_io, pagerduty, post_mortem
from incident_commander._adapters.memory.imports.entry import Unusable
from incident_commander._facts.bundles.parsing import is_too_deep
from incident_commander._facts.text.decoding import decode_output, decode_text
from incident_commander.api.pattern import Pattern

MAX_IMPORT_BYTES = 64 * 1024 * 1024
"""Maximum file size, about 50,000 incidents."""


_BEGIN = re.compile(r"^(?=[{\[])", re.MULTILINE)
"""The start of a JSON document. Nested values are indented and do not match."""
_NEXT = re.compile(r"[\s,]*(?=[{\[])")
"""The gap between documents. curl writes no newline after a page."""
_MAX_JSON_ERRORS = 200
"""Bounded because each parse error rescans the preceding text."""
_UID = re.compile(r"[-._a-zA-Z0-9]{1,253}")
"""A valid ConfigMap key."""
_JSON_START = re.compile(r'\s*(?:\{(?![{%])|(?:\[\s*)+(?:[{"\]]|\d+\s*,|\Z))')
"""Not a Markdown link, a ``[[_TOC_]]`` or a template tag."""
_LAST_PAGE = "last page"
_UNSUPPORTED = frozenset(
    {"csv", "tsv", "xls", "xlsx", "html", "htm", "xml", "pdf", "doc", "docx", "rtf", "yaml", "yml"}
)
_SIGNATURES = {
    "%pdf": "PDF",
    "pk\x03\x04": "ZIP",
    "{\\rtf": "RTF",
    "<!doctype": "HTML",
    "<html": "HTML",
    "<?xml": "XML",
}


@dataclass(frozen=True, slots=True)
class Read:
    """An import result. ``refused`` lists the skipped entries with reasons."""

    patterns: Sequence[Pattern]
    refused: Sequence[str]


def read(name: str, content: bytes, source_id: str = "") -> Read:
    """Parse a file, skipping invalid entries. ``source_id`` identifies the file so that a reimport replaces it."""
    try:
        text = decode_text(content).replace("\r\n", "\n").replace("\r", "\n")
    except UnicodeError as error:
        other = _detect_unsupported(decode_output(content))
        return Read([], [f"{name}: {_describe_unsupported(other) if other else error}"])
    patterns: list[Pattern] = []
    refused: list[str] = []
    for location, make in _parse(name, text, source_id):
        try:
            patterns.append(_validate_uid(make()))
        except Unusable as error:
            message = f"{location}: {error}" if location == name else f"{name}: {location}: {error}"
            # Missing pages come first, because a long list is truncated.
            refused.insert(0 if location == _LAST_PAGE else len(refused), message)
        except ValidationError as error:
            first = error.errors(include_url=False, include_context=False, include_input=False)[0]
            path = ".".join(str(part) for part in first["loc"])
            refused.append(f"{name}: {location}: {path}: {first['msg']}")
    return Read(patterns, refused)


def _validate_uid(pattern: Pattern) -> Pattern:
    """Return the pattern, or raise ``Unusable`` if its UID is invalid."""
    if not _UID.fullmatch(pattern.uid):
        raise Unusable(f"{pattern.uid!r} is not a valid UID: letters, digits, '-', '_' and '.' only")
    return pattern


_Entry = tuple[str, Callable[[], Pattern]]


def _parse(name: str, text: str, source_id: str) -> Iterator[_Entry]:
    """Choose the format by the file's suffix, or by its content if the suffix is unknown."""
    suffix = PurePath(name).suffix.lower().lstrip(".")
    markdown = suffix in ("md", "markdown")
    other = "" if markdown else _detect_unsupported(text)
    if suffix in ("json", "jsonl", "ndjson") or (not markdown and not other and _JSON_START.match(text)):
        yield from _parse_json(text)
    elif other or suffix in _UNSUPPORTED:
        yield name, _reject_with(_describe_unsupported(other or suffix.upper()))
    else:
        yield name, lambda: post_mortem.parse_post_mortem(name, text, source_id=source_id)


def _describe_unsupported(format_name: str) -> str:
    return f"{format_name} is not supported: import Markdown (.md), or JSON from the PagerDuty or incident.io API"


def _detect_unsupported(text: str) -> str:
    """Return the name of the text's format if it is recognisably neither Markdown nor JSON."""
    head = text.lstrip()[:20_000]
    for signature, name in _SIGNATURES.items():
        if head.lower().startswith(signature):
            return name
    if _JSON_START.match(head) or re.search(r"\A---|\n##+ ", head):
        return ""
    for delimiter in ",;\t":
        rows = [row for row in csv.reader(head.splitlines(), delimiter=delimiter) if row][:20]
        widths = [len(row) for row in rows]
        width = max(widths, key=widths.count, default=0)
        if width > 1 and widths.count(width) > max(1, len(rows) // 2):
            header = rows[widths.index(width)]
            # Prose has a space after each comma, and its clauses are longer than column names.
            if not header[1].startswith(" ") or (width > 2 and all(len(cell.split()) <= 3 for cell in header)):
                return "CSV"
    return ""


def _has_more_pages(last_page: Any, entries: int) -> bool:
    """Return True if PagerDuty's ``more`` or incident.io's total shows that the export stops early."""
    if not isinstance(last_page, dict):
        return False
    paging = last_page.get("pagination_meta")
    total = paging.get("total_record_count") if isinstance(paging, dict) and paging.get("after") else None
    return last_page.get("more") is True or (isinstance(total, int) and entries < total)


def _parse_json(text: str) -> Iterator[_Entry]:
    """Yield entries from a JSON document, JSON Lines or concatenated API pages."""
    decoder, at, number, line, broken, whole = json.JSONDecoder(), 0, 0, 1, 0, False
    document: Any = None
    while match := (_NEXT.match(text, at) if whole else None) or _BEGIN.search(text, at):
        line += text.count("\n", at, match.end())
        at = match.end()
        try:
            document, end = decoder.raw_decode(text, at)
            if is_too_deep(document):
                raise ValueError("nested too deeply")
        except (ValueError, RecursionError) as error:
            yield f"line {line}", _reject_with(f"invalid JSON: {error}")
            broken += 1
            if broken == _MAX_JSON_ERRORS:
                yield f"line {line}", _reject_with("too many JSON errors; the rest of the file was skipped")
                return
            end, whole = text.find("\n", at) + 1 or len(text), False
        else:
            whole = True
            for entry in _entries(document):
                number += 1
                yield f"entry {number}", _select_parser(entry)
        line += text.count("\n", at, end)
        at = end
    if _has_more_pages(document, number):
        yield _LAST_PAGE, _reject_with("this file is incomplete: the API has more pages; import those too")


def _entries(document: Any) -> Sequence[Any]:
    """Unwrap the entries from an envelope such as ``{"incidents": [...]}`` or ``{"incident": {...}}``."""
    if isinstance(document, dict):
        for name in ("incidents", "items", "similar"):
            if isinstance(document.get(name), list):
                return list(document[name])
        return [document["incident"] if isinstance(document.get("incident"), dict) else document]
    return document if isinstance(document, list) else [document]


def _select_parser(entry: Any) -> Callable[[], Pattern]:
    if isinstance(entry, Mapping):
        for format_ in (exported, pagerduty, incident_io):
            if entry.keys() >= format_.KNOWN_BY:
                return lambda: format_.parse_incident(entry)
    return _reject_with("unknown format; expected an export from Incident Commander, PagerDuty or incident.io")


def _reject_with(reason: str) -> Callable[[], Pattern]:
    """Return a parser for an invalid import entry, which raises ``Unusable`` with the reason when called."""

    def refuse() -> Pattern:
        raise Unusable(reason)

    return refuse
