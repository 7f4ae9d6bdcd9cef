"""Group the fields of a text into records, without knowing its format or needing it to be valid.

A record is a JSON object, a YAML mapping, an HCL block, a section of a TOML or INI file, or an XML element.
"""

import re
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import NamedTuple

from incident_commander._lazy_regex import compile_lazily

Span = tuple[int, int]

_KEY = r"[A-Za-z_][\w.\[\]-]{0,200}+"
_QUOTE = r"\\{0,15}+[\"']"
_TOKEN = compile_lazily(
    r"\\[nrt]|\[REDACTED:"
    r"|(?P<open>\{)|(?P<close>\})"
    r"|(?P<section>^[ \t]*+\[[^\n,]{1,200}\][ \t\r]*+(?:#|$)|^---)"
    r"|^[ \t]*+(?P<dash>-)(?=\s)"
    r"|<(?P<tag>[A-Za-z][\w:.-]{0,80}+)(?P<attributes>\s[^<>]{0,2000}+)?>|</(?P<end_tag>[\w:.-]{1,81}+)>"
    rf"|(?<![\w.])(?P<field>(?:{_QUOTE})?(?P<key>{_KEY})(?:{_QUOTE})?[ \t]*+(?:=>|:=|=|:(?!//))[ \t]*+)",
    re.MULTILINE,
)
_END_TAG = compile_lazily(r"</([\w:.-]{1,81}+)>")
_ATTRIBUTE = compile_lazily(r"(?<![\w.-])(?P<key>[\w.-]{1,80}+)\s*+=\s*+(?P<quote>[\"'])(?P<text>.*?)(?P=quote)")
_ELEMENT_TEXT = compile_lazily(r"\s*+(?:<!\[CDATA\[(?P<data>.{0,4000}?)\]\]>\s*+|(?P<text>[^<]{1,4000}+))</", re.DOTALL)
_STRING = compile_lazily(
    r"(?P<triple>\"\"\"|''')(?P<block>(?s:.){0,8000}?)(?P=triple)"
    r"|(?P<quote>(?P<escape>\\{0,15}+)[\"'])"
    r"(?P<text>(?>(?P=escape)(?P=escape)\\.|''(?<=[^'\\]'')|(?!(?P=quote)).){0,8000})(?:(?P=quote)|$)",
    re.MULTILINE,
)
_LIST_GAP = compile_lazily(r"\[\s*+|\s*+,\s*+")
_BLOCK_START = compile_lazily(r"(?:[|>][-+\d]{0,2})?[ \t\r]*+(?:#.*)?$", re.MULTILINE)
_BLOCK_LINE = compile_lazily(r"\n(?P<indent>[ \t]*+)(?P<dash>- ++)?(?P<text>.*)")
_NESTED_FIELD = compile_lazily(rf"[{{\[]|[\"']?{_KEY}[\"']?:(?:\s|$)")
_PLAIN = compile_lazily(r"(?:(?!\s#|\\n|[\s,;&]\s?[A-Za-z_][\w.-]{0,80}+=)[^\r\n]){0,8000}")
_PLAIN_IN_BRACES = compile_lazily(r"(?:\$?\{[^{}\n]{0,200}\}|(?!\s#|\\n|\s[\w.-]{1,80}+[=:])[^\r\n,}]){0,8000}")
_LINE_PREFIX = compile_lazily(r"[ \t-]*+")
_COMMENT = compile_lazily(r"[ \t]*+(?:[#;]|//)")
_MAX_INDENT = 200
_MAX_RESCAN_LENGTH = 200
"""Longer unquoted values are not searched for records, which keeps the scan linear."""


class Field(NamedTuple):
    """A key and the spans of its value: one for a scalar, and one for each item of a list or line of a block."""

    key: str
    spans: list[Span]


@dataclass(slots=True)
class _Scope:
    """The text between two braces or tags, with the open records in it by their column."""

    closer: str
    records: list[tuple[int, list[Field]]] = field(default_factory=list)

    def close_from(self, column: int) -> None:
        """Close the records that are indented to this column or further."""
        while self.records and self.records[-1][0] >= column:
            self.records.pop()


def list_records(text: str, is_wanted: Callable[[str], bool]) -> list[list[Field]]:
    """Return the records of a text. Only the fields with a wanted key are included."""
    return _Reader(text, is_wanted).read()


class _Reader:
    def __init__(self, text: str, is_wanted: Callable[[str], bool]) -> None:
        self._text = text
        self._is_wanted = is_wanted
        self._scopes = [_Scope("")]
        self._records: list[list[Field]] = []
        self._closed_tags = set(_END_TAG.findall(text))

    def read(self) -> list[list[Field]]:
        """Scan the text once."""
        position = 0
        while token := _TOKEN.search(self._text, position):
            position, scope = token.end(), self._scopes[-1]
            if token["open"]:
                self._scopes.append(_Scope("}"))
            elif scope.closer == (token["close"] or token["end_tag"]):
                self._scopes.pop()
            elif token["section"] and not scope.closer:
                scope.close_from(0)
            elif token["dash"]:
                scope.close_from(token.end() - token.start())
            elif token["tag"]:
                position = self._read_element(token)
            elif token["field"]:
                position = self._read_field(token)
        return [record for record in self._records if record]

    def _read_element(self, tag: re.Match[str]) -> int:
        """Read an XML element's attributes and text, and return the position after them."""
        is_empty = tag[0].endswith("/>")
        if not is_empty and tag["tag"] not in self._closed_tags:
            return tag.end()  # a placeholder such as <host>
        content = None if is_empty else _ELEMENT_TEXT.match(self._text, tag.end())
        spans = self._split_lines(*content.span("data" if content["text"] is None else "text")) if content else []
        if spans:
            self._add(Field(tag["tag"].rpartition(":")[2], spans))
        self._scopes.append(_Scope(tag["tag"]))
        for attribute in _ATTRIBUTE.finditer(self._text, *tag.span()):
            self._add(Field(attribute["key"], [attribute.span("text")]))
        if spans:
            self._add(Field("value", spans), may_start_record=False)
        if is_empty:
            self._scopes.pop()
        return tag.end()

    def _read_field(self, token: re.Match[str]) -> int:
        """Add a field to its record, and return the position at which the scan continues."""
        text, start, scope = self._text, token.start(), self._scopes[-1]
        window = max(0, start - _MAX_INDENT)
        line_start = max(window, text.rfind("\n", window, start) + 1)
        column = start - line_start
        follows_comma = scope.closer == "}" and text[window:start].rstrip().endswith(",")
        if _LINE_PREFIX.fullmatch(text, line_start, start) and not follows_comma:
            scope.close_from(column + 1)
            if not scope.records or scope.records[-1][0] < column:
                self._start_record(column)
        elif not scope.records:
            self._start_record(column if scope.closer else 0)
        if self._is_wanted(token["key"]):
            spans, end = self._read_value(token.end(), column)
            self._add(Field(token["key"], spans), may_start_record=not _COMMENT.match(text, line_start))
        else:
            string = _STRING.match(text, token.end())
            end = string.end() if string else token.end()
        is_plain = not _STRING.match(text, token.end()) and not _BLOCK_START.match(text, token.end())
        if is_plain and end - token.end() > _MAX_RESCAN_LENGTH:
            return end
        # A string may have records of its own, as JSON in JSON does.
        has_records = any(self._is_wanted(inner["key"] or "") for inner in _TOKEN.finditer(text, token.end(), end))
        return token.end() if has_records else end

    def _read_value(self, start: int, column: int) -> tuple[list[Span], int]:
        """Return the spans of the value that starts here, and its end."""
        text, spans, end = self._text, [], start
        if string := _STRING.match(text, start):
            return self._split_lines(*string.span("block" if string["triple"] else "text")), string.end()
        if text.startswith("[", start) and not text.startswith("[REDACTED:", start):
            while (gap := _LIST_GAP.match(text, end)) and (string := _STRING.match(text, gap.end())):
                spans += self._split_lines(*string.span("block" if string["triple"] else "text"))
                end = string.end()
            return spans, end
        if header := _BLOCK_START.match(text, start):
            return self._read_block(header.end(), column, is_literal=header[0].startswith(("|", ">")))
        plain = (_PLAIN_IN_BRACES if self._scopes[-1].closer == "}" else _PLAIN).match(text, start)
        if plain is None or text.startswith("{", start):
            return [], start
        return self._split_lines(*plain.span()), plain.end()

    def _read_block(self, end: int, column: int, *, is_literal: bool) -> tuple[list[Span], int]:
        """Read a YAML value from the lines below its key, unless they are a mapping."""
        spans: list[Span] = []
        while line := _BLOCK_LINE.match(self._text, end):
            is_outside = len(line["indent"]) + bool(line["dash"] and not is_literal) <= column
            if line["text"].strip() and (is_outside or (not is_literal and _NESTED_FIELD.match(line["text"]))):
                break
            spans += self._split_lines(*line.span("text"))
            end = line.end()
        return spans, end

    def _split_lines(self, start: int, end: int) -> list[Span]:
        """Return the span of each non-empty line in a range, without the space around it."""
        spans = []
        for line in self._text[start:end].split("\n"):
            if stripped := line.strip():
                offset = start + line.index(stripped)
                spans.append((offset, offset + len(stripped)))
            start += len(line) + 1
        return spans

    def _start_record(self, column: int) -> None:
        self._records.append([])
        self._scopes[-1].records.append((column, self._records[-1]))

    def _add(self, new: Field, *, may_start_record: bool = True) -> None:
        """Add a wanted field to the open record. A repeat of the record's first key starts the next record."""
        if not self._is_wanted(new.key):
            return
        records = self._scopes[-1].records
        if not records:
            self._start_record(0)
        elif may_start_record and records[-1][1] and records[-1][1][0].key == new.key:
            self._start_record(records.pop()[0])
        records[-1][1].append(new)
