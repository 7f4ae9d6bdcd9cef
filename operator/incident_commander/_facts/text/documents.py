"""Parse configuration files: YAML, JSON, TOML, properties, INI and env files."""

import json
import re
import tomllib
from collections.abc import Iterator, Mapping
from contextlib import suppress
from functools import lru_cache
from typing import Any

import yaml

from incident_commander._facts.text.placeholders import expand_known_placeholders, to_env_name

_MAX_FILE_LENGTH, _MAX_DEPTH, _MAX_LINES = 400_000, 40, 4000
_ANCHOR = re.compile(r"(?:^|[\s\[{,:-])&[A-Za-z0-9_]+(?:\s|$)", re.MULTILINE)
_SECTION = re.compile(r"\[{1,2}(?P<name>[^\[\]\n]{1,200})\]{1,2}")
_PAIR = re.compile(r"(?:export +)?(?P<key>[A-Za-z_][\w.\[\]-]{0,200})\s*(?P<by>[=:])\s*(?P<value>.*)")
_STEP = re.compile(r"[^.\[\]]+")
_COMMENTS = ("#", ";", "!", "//")


@lru_cache(maxsize=2)
def parse_document(text: str) -> Any:
    """Parse a configuration file and resolve its internal ``${...}`` references.

    Returns None for an unknown format, an oversized file or YAML with anchors, which can expand exponentially. Recent
    results are cached because route and address extraction parse the same file in turn.
    """
    if len(text) > _MAX_FILE_LENGTH:
        return None
    parsed = _parse(text)
    if "${" in text:
        literals = {to_env_name(key): value for key, value in iter_values(parsed) if "${" not in value}
        return _resolve_references(parsed, literals, 0)
    return parsed


def _resolve_references(node: Any, literals: Mapping[str, str], depth: int) -> Any:
    if isinstance(node, str):
        return expand_known_placeholders(node, literals)
    if depth < _MAX_DEPTH and isinstance(node, dict):
        return {key: _resolve_references(child, literals, depth + 1) for key, child in node.items()}
    if depth < _MAX_DEPTH and isinstance(node, list):
        return [_resolve_references(child, literals, depth + 1) for child in node]
    return node


def _parse(text: str) -> Any:
    """Detect whether a configuration file is TOML, INI, properties or YAML/JSON, and parse it."""
    lines = [line for line in (raw.strip() for raw in text.splitlines()) if line and not line.startswith(_COMMENTS)]
    if not lines or lines[0][0] not in "{[" or _SECTION.fullmatch(lines[0]):
        pairs = [_PAIR.fullmatch(line) for line in lines]
        if any(_SECTION.fullmatch(line) for line in lines):
            return _parse_toml(text) or _parse_properties(lines)
        if lines and all(pair is not None and pair["by"] == "=" for pair in pairs):
            return _parse_properties(lines)
    return None if _ANCHOR.search(text) else _parse_yaml(text)


def _parse_yaml(text: str) -> Any:
    if text.lstrip()[:1] in ("{", "["):
        with suppress(ValueError, RecursionError):
            return json.loads(text)  # much faster than YAML on large files such as dashboards
    try:
        documents = [
            parsed for parsed in yaml.load_all(text, Loader=yaml.CSafeLoader) if isinstance(parsed, (dict, list))
        ]
    except yaml.YAMLError, ValueError, RecursionError:
        return None
    return documents[0] if len(documents) == 1 else documents or None


def _parse_toml(text: str) -> Any:
    try:
        return tomllib.loads(text)
    except tomllib.TOMLDecodeError, RecursionError:
        return None


def _parse_properties(lines: list[str]) -> dict[Any, Any]:
    """Parse INI sections and properties such as ``routes[0].uri=...`` into nested dicts."""
    tree: dict[Any, Any] = {}
    section = ""
    for line in lines[:_MAX_LINES]:
        if heading := _SECTION.fullmatch(line):
            section = f"{heading['name']}."
        elif pair := _PAIR.fullmatch(line):
            steps = [int(s) if s.isascii() and s.isdigit() else s for s in _STEP.findall(section + pair["key"])]
            put(tree, steps[:_MAX_DEPTH], pair["value"].strip().strip("\"'"))
    return tree


def put(into: dict[Any, Any], steps: list[Any], value: str) -> None:
    """Set a nested value at the path ``steps``, replacing any scalar along the path."""
    for step in steps[:-1]:
        child = into.get(step)
        into[step] = into = child if isinstance(child, dict) else {}
    if steps:
        into[steps[-1]] = value


def iter_values(written: Any, prefix: str = "", depth: int = 0) -> Iterator[tuple[str, str]]:
    """Yield each string and integer with its dotted path. A list of strings is joined with commas."""
    if isinstance(written, (str, int)) and not isinstance(written, bool):
        yield prefix, str(written)
    elif isinstance(written, list) and written and all(isinstance(item, str) for item in written):
        yield prefix, ",".join(written)
    elif depth < _MAX_DEPTH and isinstance(written, dict):
        for key, child in written.items():
            yield from iter_values(child, f"{prefix}.{key}" if prefix else str(key), depth + 1)
    elif depth < _MAX_DEPTH and isinstance(written, list):
        for child in written:
            yield from iter_values(child, prefix, depth + 1)
