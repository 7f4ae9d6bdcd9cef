"""Parse untrusted YAML or JSON into JSON values, with bounded time and memory."""

import base64
import copy
import json
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from typing import Any

import yaml

from incident_commander._facts.kube.manifests import scalars, syntax

_TAG = "tag:yaml.org,2002:"
_TYPED_TAGS = {_TAG + name for name in ("bool", "float", "int", "null")}
_KNOWN_TAGS = {*_TYPED_TAGS, *(_TAG + name for name in ("binary", "map", "merge", "seq", "str", "timestamp"))}
_SEPARATOR = re.compile(r"^---[^\S\n]*(?:#.*)?\n\ufeff?", re.MULTILINE)
"""kubectl splits a file at these lines before it parses the documents."""
_JSON_SPACE = re.compile(r"[ \t\r\n]*")
_CHARACTERS_PER_VALUE = 256
"""A long string counts as several values, so that its aliases cannot exhaust memory."""
_MAX_RETRY_LENGTH = 32_768
_AMBIGUOUS_KEY = "a key is repeated or is not a string; remove or quote it"


class DocumentError(ValueError):
    """The text is not valid YAML or JSON. The message has the position, and never quotes a value."""


class LimitError(DocumentError):
    """The text is too large or too deep. The message is a predicate, such as "has more than 9 keys and values"."""


@dataclass(frozen=True, slots=True)
class Dialect:
    """The limits and the rules for one kind of input. Limits apply after aliases are expanded."""

    max_values: int
    max_depth: int
    resolve: Callable[[str], scalars.Scalar] = scalars.resolve_scalar
    is_strict: bool = False
    """Whether to refuse what could mislead a reviewer: aliases, tags, repeated keys and keys that are not strings."""
    keeps_text: bool = False
    """Whether every scalar is a string, so that a port stays "587" and a channel named "no" does not become False."""


TYPED_FILE = Dialect(max_values=500_000, max_depth=64, resolve=scalars.resolve_stored_scalar)
"""Manifests and configuration files."""
OPTIONS_FILE = replace(TYPED_FILE, keeps_text=True)
"""Files of driver options."""


def load_document(text: str, dialect: Dialect) -> Any:
    """Return the only document of a text, or None if it has none. Raises ``DocumentError``."""
    documents = load_documents(text, dialect)
    if len(documents) > 1:
        raise DocumentError(f"expected one document, but found {len(documents)}; remove the --- between them")
    return documents[0] if documents else None


def load_documents(text: str, dialect: Dialect) -> list[Any]:
    """Return the documents of a YAML or JSON stream. An empty document is None. Raises ``DocumentError``."""
    text = text.removeprefix("\ufeff")
    documents = None if dialect.keeps_text else _Builder(dialect).read_json(text)
    if documents is not None:
        return documents
    if match := yaml.reader.Reader.NON_PRINTABLE.search(text):
        raise DocumentError(syntax.describe_character_at(text, match.start()))
    return _load_yaml(_SEPARATOR.sub("---\n", text), dialect, yaml.CSafeLoader)


def _load_yaml(text: str, dialect: Dialect, parser: Any) -> list[Any]:
    builder = _Builder(dialect)
    try:
        return builder.read_yaml(yaml.parse(text, parser))
    except yaml.MarkedYAMLError as error:
        # Stored patches may rely on PyYAML's slower parser, which accepts {a:{b: c}}.
        if parser is yaml.CSafeLoader and "unexpected ':'" in str(error.problem) and len(text) <= _MAX_RETRY_LENGTH:
            return _load_yaml(text, dialect, yaml.loader.SafeLoader)
        if "nesting depth" in str(error.problem):  # libyaml reads ahead, and may reach its own limit first.
            raise builder.refuse_depth() from None
        raise DocumentError(syntax.locate_yaml_error(error, text)) from None


class _Builder:
    """Builds the values of one text, and counts them. PyYAML's composer refuses an anchor that is defined again."""

    def __init__(self, dialect: Dialect) -> None:
        self._dialect, self._count = dialect, 0
        self._anchors: dict[str, Any] = {}

    def refuse_depth(self) -> LimitError:
        """Return the error for too much nesting."""
        return LimitError(f"is nested more than {self._dialect.max_depth} levels deep")

    def read_json(self, text: str) -> list[Any] | None:
        """Return the concatenated JSON documents, or None if the text may be YAML."""
        decoder = json.JSONDecoder(
            object_pairs_hook=self._build_object,
            parse_float=lambda digits: scalars.convert_float(float(digits)),
            parse_constant=str,
        )
        documents, end = [], 0
        while (start := _skip_space(text, end)) < len(text):
            if text[start] not in "{[":
                return None
            try:
                document, end = decoder.raw_decode(text, start)
            except json.JSONDecodeError as error:
                if syntax.CONFUSABLE.match(text, error.pos):  # YAML would take it for a part of a string.
                    raise DocumentError(syntax.describe_character_at(text, error.pos)) from None
                return None
            except RecursionError:
                raise self.refuse_depth() from None
            except DocumentError:
                raise
            except ValueError:
                raise DocumentError("a number is out of range") from None
            self._count_tree(document, 1)
            documents.append(document)
        return documents

    def read_yaml(self, events: Iterator[Any]) -> list[Any]:
        """Return the documents of a YAML event stream."""
        documents = []
        for event in events:
            if isinstance(event, yaml.DocumentStartEvent):
                self._count_value(1)
                self._anchors.clear()
                documents.append(self._build_value(next(events), events, 1))
        return documents

    def _count_value(self, depth: int) -> None:
        self._count += 1
        if self._count > self._dialect.max_values:
            raise LimitError(f"has more than {self._dialect.max_values} keys and values")
        if depth > self._dialect.max_depth:
            raise self.refuse_depth()

    def _count_tree(self, value: Any, depth: int) -> None:
        self._count += len(value) // _CHARACTERS_PER_VALUE if isinstance(value, str) else 0
        self._count_value(depth)
        if isinstance(value, dict | list):
            for child in (*value, *value.values()) if isinstance(value, dict) else value:
                self._count_tree(child, depth + 1)

    def _build_object(self, pairs: list[tuple[str, Any]]) -> dict[str, Any]:
        members = dict(pairs)
        if self._dialect.is_strict and len(members) < len(pairs):
            raise DocumentError(_AMBIGUOUS_KEY)
        return members

    def _build_value(self, event: Any, events: Iterator[Any], depth: int) -> Any:
        value = self._build_node(event, events, depth)
        try:
            return scalars.convert_float(value) if isinstance(value, float) else value
        except ValueError as error:
            raise _refuse(event, str(error)) from None

    def _build_node(self, event: Any, events: Iterator[Any], depth: int) -> Any:
        is_alias = isinstance(event, yaml.AliasEvent)
        if self._dialect.is_strict and (is_alias or event.tag):
            raise _refuse(event, "it uses a YAML alias or tag; write the value out")
        if is_alias:
            if event.anchor not in self._anchors:
                raise _refuse(event, "the alias has no anchor above it; a string that starts with '*' needs quotes")
            self._count_tree(self._anchors[event.anchor], depth)
            return copy.deepcopy(self._anchors[event.anchor])
        if (event.tag or "").startswith(_TAG) and event.tag not in _KNOWN_TAGS:
            raise _refuse(event, "the tag is not supported")
        self._count_value(depth)
        self._anchors.pop(event.anchor, None)
        value: Any
        if isinstance(event, yaml.ScalarEvent):
            value = self._build_scalar(event)
        elif isinstance(event, yaml.SequenceStartEvent):
            value = [self._build_value(child, events, depth + 1) for child in _iter_children(events)]
        else:
            value = self._build_mapping(events, depth + 1)
        if event.anchor:
            self._anchors[event.anchor] = value
        return value

    def _build_scalar(self, event: Any) -> scalars.Scalar:
        if self._dialect.keeps_text:
            return str(event.value)
        if event.tag == f"{_TAG}binary":
            try:
                return base64.b64decode(event.value).decode(errors="replace")
            except ValueError:
                raise _refuse(event, "the binary value is not base64") from None
        if event.tag in _TYPED_TAGS:
            return scalars.resolve_scalar(event.value)
        return str(event.value) if event.tag or event.style else self._dialect.resolve(event.value)

    def _build_mapping(self, events: Iterator[Any], depth: int) -> dict[str, Any]:
        """As in kubectl, the last of two keys wins, and a merge key overrides the keys above it."""
        members: dict[str, Any] = {}
        for event in _iter_children(events):
            key = self._build_node(event, events, depth)
            is_plain = isinstance(event, yaml.ScalarEvent) and not event.style
            if is_plain:
                _require_visible_key(event)
            value = self._build_value(next(events), events, depth)
            is_merge = is_plain and key == "<<"
            if self._dialect.is_strict and (is_merge or not isinstance(key, str) or key in members):
                raise _refuse(event, _AMBIGUOUS_KEY)
            if is_merge:
                for merged in reversed(value) if isinstance(value, list) else [value]:
                    if not isinstance(merged, dict):
                        raise _refuse(event, "<< takes a mapping or a list of mappings")
                    members |= merged
                continue
            try:
                members[scalars.format_key(key)] = value
            except ValueError as error:
                raise _refuse(event, str(error)) from None
        return members


def _skip_space(text: str, index: int) -> int:
    return next(_JSON_SPACE.finditer(text, index)).end()


def _iter_children(events: Iterator[Any]) -> Iterator[Any]:
    while not isinstance(event := next(events), yaml.CollectionEndEvent):
        yield event


def _require_visible_key(event: Any) -> None:
    """Refuse a key with a confusable character at its edge or after a colon. No field has such a name."""
    key, mark = event.value, event.start_mark
    for match in syntax.CONFUSABLE.finditer(key):
        if key[: match.start()][-1:] in ("", ":", "-") or match.end() == len(key):
            position = syntax.format_position(mark.line, mark.column + match.start())
            raise DocumentError(position + syntax.describe_character(match[0]))


def _refuse(event: Any, problem: str) -> DocumentError:
    return DocumentError(syntax.format_position(event.start_mark.line, event.start_mark.column) + problem)
