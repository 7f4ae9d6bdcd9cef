"""Read untrusted YAML or JSON exports with bounded time and memory."""

from __future__ import annotations

import json
import sys
from collections.abc import Iterator
from contextlib import nullcontext
from pathlib import Path
from typing import Any

import yaml

from incident_commander.bundles.mixed import ObjectLoader
from incident_commander.bundles.parsing import MARK_BYTES, detect_encoding, explain_yaml_error
from incident_commander.cli.work.failure import CommandError
from incident_commander.ports import Object

MAX_FILE = 4 * 1024 * 1024
"""Bytes. An Incident stays under 256 KiB; a List of them may be exported."""
MAX_VALUES = 150_000
"""The limit on keys plus values in a file. A 256 KiB Incident has about 10,000."""
MAX_DEPTH = 64
"""The deepest path of our resources has about 15 parts."""
_SYNTAX_HINT = "correct it, or export it again with kubectl -o yaml"
_EXPORT_HINT = "export one Incident only: `kubectl get incident NAME -n NAMESPACE -o yaml`"


def read_objects(path: Path) -> list[Object]:
    """Return the objects in a YAML or JSON file, flattening Lists.

    Raises ``CommandError`` if the file is unreadable, malformed or too large.
    """
    objects: list[Object] = []
    for document in read_documents(path):
        if isinstance(document, dict):
            items = document.get("items")
            objects += [i for i in items if isinstance(i, dict)] if isinstance(items, list) else [document]
    return objects


def read_documents(path: Path) -> list[Any]:
    """Return the documents in a YAML or JSON file, or in standard input for ``-``. Raises ``CommandError``."""
    tried = f"read {path}"
    try:
        # Limit the read itself: devices and pipes report no size and may never end.
        with nullcontext(sys.stdin.buffer) if str(path) == "-" else path.open("rb") as file:
            content = file.read(MAX_FILE + 1)
        if len(content) > MAX_FILE:
            raise CommandError(tried, f"the file has more than {MAX_FILE} bytes", _EXPORT_HINT)
        text = content.decode(detect_encoding(content[:MARK_BYTES]))
        return _parse_documents(text, tried)
    except (OSError, UnicodeDecodeError) as error:
        problem = error.strerror if isinstance(error, OSError) else f"byte {error.start} is not {error.encoding} text"
        raise CommandError(tried, problem or str(error), "specify a YAML or JSON file") from None
    except yaml.MarkedYAMLError as error:
        where = f"line {mark.line + 1}, column {mark.column + 1}: " if (mark := error.problem_mark) else ""
        raise CommandError(tried, f"invalid YAML: {where}{explain_yaml_error(error, text)}", _SYNTAX_HINT) from None
    except (yaml.YAMLError, ValueError) as error:
        problem = str(error).replace('\n  in "<unicode string>",', " at")
        raise CommandError(tried, f"invalid YAML: {problem}", _SYNTAX_HINT) from None


def _parse_documents(text: str, operation: str) -> list[Any]:
    if text.lstrip().startswith("{"):
        try:
            document = json.loads(text)
        except json.JSONDecodeError:
            pass  # It may be a YAML flow mapping.
        except RecursionError:
            _enforce_limits(iter([MAX_DEPTH + 1]), operation)
        else:
            _enforce_limits(_iter_json_depths(document), operation)
            return [document]
    _enforce_limits(_iter_yaml_depths(text), operation)
    return list(yaml.load_all(text, Loader=ObjectLoader))


def _enforce_limits(depths: Iterator[int], operation: str) -> None:
    """Raise as soon as the value count or depth exceeds its limit, before any YAML object is constructed."""
    for count, depth in enumerate(depths, 1):
        if count > MAX_VALUES:
            raise CommandError(operation, f"the file has more than {MAX_VALUES} keys and values", _EXPORT_HINT)
        if depth > MAX_DEPTH:
            raise CommandError(
                operation, f"the file is nested more than {MAX_DEPTH} levels deep", "use a file exported by kubectl"
            )


def _iter_json_depths(document: Any) -> Iterator[int]:
    """Yield the depth of each JSON key and value, holding only one iterator per level."""
    levels = [iter([document])]
    while levels:
        try:
            value = next(levels[-1])
        except StopIteration:
            levels.pop()
            continue
        yield len(levels)
        if isinstance(value, dict):
            yield from (len(levels) for _ in value)
            levels.append(iter(value.values()))
        elif isinstance(value, list):
            levels.append(iter(value))


def _iter_yaml_depths(text: str) -> Iterator[int]:
    """Yield the depth of each YAML node. Aliases are rejected, because they can expand exponentially."""
    depth = 1
    try:
        for event in yaml.parse(text, Loader=ObjectLoader):
            if isinstance(event, yaml.AliasEvent):
                raise yaml.YAMLError("aliases are not supported")
            if isinstance(event, yaml.CollectionEndEvent):
                depth -= 1
            elif isinstance(event, yaml.NodeEvent | yaml.DocumentStartEvent):
                yield depth
                depth += isinstance(event, yaml.CollectionStartEvent)
    except yaml.MarkedYAMLError as error:
        # libyaml reads ahead and may hit its own limit of 1000 first (``yaml_set_max_nest_level``).
        if "nesting depth" not in str(error.problem):
            raise
        yield MAX_DEPTH + 1
