"""Read Kubernetes manifests from YAML and JSON files, retaining the line of every field."""

import os
import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from incident_commander._core.ports import Object
from incident_commander._facts.bundles import layout
from incident_commander._facts.bundles.mixed import SUFFIXES
from incident_commander._facts.bundles.parsing import MAX_DEPTH
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.manifests.syntax import explain_yaml_error
from incident_commander._facts.text.decoding import decode_output
from incident_commander.api.kinds import Kind, find_kind
from incident_commander.errors import IncidentCommanderError
from incident_rehearsal._simulator.writing import BY_RESOURCE

MAX_INPUT_MIB = 32
MAX_FILES = 2_000
MAX_VALUES = 500_000
"""Keys and values in all files of one option, with aliases expanded."""

_NARROW_ADVICE = "pass fewer objects, such as one namespace without its pods, Events and CRDs"
_RENDER_ADVICE = "render it with `helm template` or `kustomize build` and pass the output"
_TEMPLATE_FILES = frozenset({"Chart.yaml", "kustomization.yaml", "kustomization.yml"})
_TAG_PREFIX = "tag:yaml.org,2002:"
_ALLOWED_TAGS = frozenset({None, "!", *(_TAG_PREFIX + name for name in ("str", "int", "map", "seq", "null", "binary"))})
_SURROGATE_ESCAPE = re.compile(r"\\u[dD][89a-fA-F][0-9a-fA-F]{2}")
"""JSON encodes emoji as surrogate pairs, which libyaml rejects."""
_CONTROL_CHARACTER = re.compile(r"[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\ufffe\uffff]")


class InputError(IncidentCommanderError):
    """Invalid input, with its location and the next step."""

    def __init__(self, location: str | Path, problem: str, advice: str = "correct the manifest") -> None:
        super().__init__(f"{location}: {problem}")
        self.advice = advice


@dataclass(frozen=True, slots=True)
class Manifest:
    """One object and its position in a file."""

    body: Object
    file: Path
    node: yaml.Node

    @property
    def kind(self) -> Kind | None:
        """The object's kind, or None if the operator does not know it."""
        return find_kind(self.body["apiVersion"], self.body["kind"])

    @property
    def reference(self) -> str:
        """``Kind namespace/name``, for messages."""
        return format_reference(self.body)

    def locate(self, path: str = "") -> str:
        """Return ``file:line`` of a field such as ``spec.steps[0].name``, or of its nearest ancestor in the file."""
        node, line = self.node, self.node.start_mark.line
        for part in re.findall(r"[^.\[\]]+", path):
            if (child := _find_child(node, part)) is None:
                break
            line, node = child
        return f"{self.file}:{line + 1}"

    def build_error(self, problem: str, advice: str = "correct the manifest") -> InputError:
        """Build an error that points to the first field path in ``problem``."""
        path = re.search(r"\b(?:spec|metadata|data|stringData|apiVersion)\b[\w.\[\]-]*", problem)
        return InputError(self.locate(path[0] if path else ""), f"{self.reference}: {problem}", advice)


def format_reference(obj: Object) -> str:
    """Return ``Kind namespace/name``, or ``Kind name`` for an object without a namespace."""
    return f"{obj['kind']} {'/'.join(filter(None, (fields.namespace(obj), fields.name(obj))))}".strip()


class ObjectLoader(yaml.CSafeLoader):
    """A YAML loader that keeps timestamps and a bare ``=`` as strings, as Kubernetes does."""


ObjectLoader.yaml_implicit_resolvers = {
    first: [(tag, pattern) for tag, pattern in resolvers if not tag.endswith((":timestamp", ":value"))]
    for first, resolvers in yaml.CSafeLoader.yaml_implicit_resolvers.items()
}


class _Loader(ObjectLoader):
    """A loader that keeps ``=``, ``12:30`` and binary data as strings, as kubectl does."""


def _construct_integer(loader: _Loader, node: yaml.ScalarNode) -> int | str:
    """Parse an integer, but keep malformed ones and YAML 1.1 base-60 numbers such as ``12:30`` as strings."""
    try:
        return str(node.value) if ":" in node.value else int(loader.construct_yaml_int(node))
    except ValueError, IndexError:
        return str(node.value)


def _construct_string(loader: _Loader, node: yaml.ScalarNode) -> str:
    return str(loader.construct_yaml_str(node))


_Loader.add_constructor(f"{_TAG_PREFIX}int", _construct_integer)
_Loader.add_constructor(f"{_TAG_PREFIX}value", _construct_string)
_Loader.add_constructor(f"{_TAG_PREFIX}binary", _construct_string)


def read_manifests(path: Path) -> tuple[list[Manifest], list[str]]:
    """Return the objects in a file, directory tree or bundle, and the locations of all other documents."""
    manifests: list[Manifest] = []
    skipped: list[str] = []
    bytes_left, values_left = MAX_INPUT_MIB * 2**20, MAX_VALUES
    try:
        for file in _list_files(path):
            with file.open("rb") as stream:
                content = stream.read(bytes_left + 1)
            bytes_left -= len(content)
            if bytes_left < 0:
                raise InputError(file, f"the input is larger than {MAX_INPUT_MIB} MiB", _NARROW_ADVICE)
            text = _decode_text(file, content)
            try:
                values_left -= _count_values(file, text, values_left)
                for entry in _parse_documents(file, text):
                    if isinstance(entry, Manifest):
                        manifests.append(entry)
                    else:
                        skipped.append(entry)
            except yaml.MarkedYAMLError as error:
                line = error.problem_mark.line + 1 if error.problem_mark else 1
                advice = _RENDER_ADVICE if "{{" in text else "correct the syntax"
                raise InputError(
                    f"{file}:{line}", f"invalid YAML or JSON: {explain_yaml_error(error, text)}", advice
                ) from None
    except OSError as error:
        raise InputError(error.filename or path, str(error.strerror), "check the path and its permissions") from None
    return manifests, skipped


def _list_files(path: Path) -> list[Path]:
    """List the manifest files at a path, skipping hidden ones and named pipes in directories.

    Raises ``InputError`` for an unrendered Helm chart or kustomization, or for too many files.
    """
    if not path.is_dir():
        return [path]
    root = path / layout.OBJECTS if (path / layout.MANIFEST).is_file() else path
    files: list[Path] = []
    for folder, subfolders, names in os.walk(root, onerror=_raise_error):
        subfolders[:] = [name for name in subfolders if not name.startswith(".")]
        if templates := _TEMPLATE_FILES.intersection(names):
            raise InputError(Path(folder, min(templates)), "the directory is not rendered", _RENDER_ADVICE)
        files += [Path(folder, name) for name in names if name.lower().endswith(SUFFIXES) and name[0] != "."]
        if len(files) > MAX_FILES:
            raise InputError(path, f"the directory has more than {MAX_FILES} manifest files", _NARROW_ADVICE)
    return sorted(file for file in files if not file.is_fifo())


def _raise_error(error: OSError) -> None:
    """Make ``os.walk`` fail on an unreadable directory, which it otherwise skips silently."""
    raise error


def _decode_text(file: Path, content: bytes) -> str:
    """Decode a file and replace the characters that libyaml rejects. Raises ``InputError`` for binary data."""
    text = decode_output(content)
    if "\0" in text:
        raise InputError(file, "not a text file", "pass YAML or JSON; unpack an archive first")
    return _CONTROL_CHARACTER.sub("\ufffd", _SURROGATE_ESCAPE.sub(r"\\ufffd", text))


def _count_values(file: Path, text: str, max_values: int) -> int:
    """Return the number of values with aliases expanded, enforcing the limits before any is constructed."""
    count = 0
    anchors: dict[str | None, int] = {}
    parents: list[tuple[str | None, int]] = []
    for event in yaml.parse(text, Loader=_Loader):
        problem, advice = "", "correct the manifest"
        if isinstance(event, yaml.AliasEvent):
            count += anchors.get(event.anchor, 0)
            problem = "" if event.anchor in anchors else "an alias is undefined or refers to itself"
        elif isinstance(event, yaml.CollectionEndEvent):
            anchor, start = parents.pop()
            anchors[anchor] = count - start
        elif isinstance(event, yaml.ScalarEvent | yaml.CollectionStartEvent):
            if isinstance(event, yaml.ScalarEvent):
                # Long text counts several times, so that aliases cannot multiply it without limit.
                anchors[event.anchor] = 1 + len(event.value) // 128
            else:
                anchors.pop(event.anchor, None)
                parents.append((event.anchor, count))
            count += anchors.get(event.anchor, 1)
            problem = "" if event.tag in _ALLOWED_TAGS else "unsupported YAML tag; quote a value that starts with !"
        if count > max_values:
            problem, advice = f"the input has more than {MAX_VALUES} values with aliases expanded", _NARROW_ADVICE
        if len(parents) > MAX_DEPTH:
            problem = f"nested more than {MAX_DEPTH} levels deep"
        if problem:
            raise InputError(f"{file}:{event.start_mark.line + 1}" if event.start_mark else str(file), problem, advice)
    return count


def _parse_documents(file: Path, text: str) -> Iterator[Manifest | str]:
    """Yield each Kubernetes object in a file, and ``file:line`` of each document that is not one.

    In a diagnostic bundle, the file name supplies a missing apiVersion and kind.
    """
    bundle_kind = BY_RESOURCE.get(file.stem) if file.parent.name == layout.OBJECTS else None
    for node in yaml.compose_all(text, Loader=_Loader):
        if isinstance(node, yaml.MappingNode):
            kinds = [key for key, _ in node.value if key.value == "kind"]
            if len(kinds) > 1:
                location = f"{file}:{kinds[1].start_mark.line + 1}"
                raise InputError(location, "kind is set twice", "separate the objects with a --- line")
        document = _Loader("").construct_document(node)
        yield from _flatten_lists(file, document, node, bundle_kind.body() if bundle_kind else {})


def _flatten_lists(file: Path, value: Any, node: yaml.Node, defaults: Object) -> Iterator[Manifest | str]:
    """Yield the objects in a document, or its location if it is not an object. ``defaults`` is the items' type."""
    location, kind = f"{file}:{node.start_mark.line + 1}", fields.text(value, "kind")
    if isinstance(value, list):
        for item, child in zip(value, node.value, strict=True):
            yield from [location] if isinstance(item, list) else _flatten_lists(file, item, child, defaults)
    elif (not kind or kind.endswith("List")) and (items := _find_child(node, "items")):
        if item_kind := kind.removesuffix("List"):
            defaults = {"apiVersion": value.get("apiVersion"), "kind": item_kind}
        yield from _flatten_lists(file, value["items"], items[1], defaults)
    elif isinstance(value, dict) and value.keys() & {"apiVersion", "metadata", "spec"}:
        body = _normalize_value(defaults | value, location)
        for key in ("apiVersion", "kind"):
            if not fields.text(body, key):
                raise InputError(location, f"the object has no {key}")
        yield Manifest(body, file, node)
    elif value:
        yield location


def _normalize_value(value: Any, location: str, depth: int = 0) -> Any:
    """Return a copy with string keys and without nulls, which templates print for unset values."""
    if depth > MAX_DEPTH:
        raise InputError(location, f"nested more than {MAX_DEPTH} levels deep")
    if isinstance(value, dict):
        return {
            str(key): _normalize_value(item, location, depth + 1) for key, item in value.items() if item is not None
        }
    if isinstance(value, list):
        return [_normalize_value(item, location, depth + 1) for item in value if item is not None]
    return value


def _find_child(node: yaml.Node, key: str) -> tuple[int, yaml.Node] | None:
    """Return the zero-based line and the node of a mapping key or list index."""
    if isinstance(node, yaml.MappingNode):
        return next(((name.start_mark.line, item) for name, item in reversed(node.value) if name.value == key), None)
    if isinstance(node, yaml.SequenceNode) and key.isdecimal() and int(key) < len(node.value):
        return node.value[int(key)].start_mark.line, node.value[int(key)]
    return None
