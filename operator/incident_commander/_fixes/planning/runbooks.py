"""Loading and validation of Runbooks from files and from the API server."""

import importlib.resources
from collections.abc import Mapping, Sequence
from functools import cache
from importlib.resources.abc import Traversable
from pathlib import Path

from pydantic import ValidationError

from incident_commander._facts.kube.manifests.loader import TYPED_FILE, DocumentError, load_documents
from incident_commander._fixes.planning.change_steps import CHANGE_FACTS
from incident_commander._fixes.planning.parsed_once import parsed_once
from incident_commander._fixes.planning.symptoms import drop_unknown_cause, iter_match_errors
from incident_commander._fixes.planning.template import list_references
from incident_commander.api.plan import ActionName
from incident_commander.api.runbook import Runbook
from incident_commander.errors import ConfigurationError, InvalidPayload

_KEYS = ("apiVersion", "kind", "metadata", "spec")


def builtin_runbooks() -> list[Runbook]:
    """Return the built-in Runbooks, sorted by name and loaded once per process.

    From the wheel's ``incident_commander/data/runbooks``, or from ``runbooks/`` of a checkout.
    Raises ``ConfigurationError`` when neither is there, ``InvalidPayload`` for a damaged file.
    """
    return list(_load_packaged().values())


def packaged_runbook(name: str) -> Runbook | None:
    """Return the built-in Runbook with this name, or None."""
    return _load_packaged().get(name)


@cache
def _load_packaged() -> Mapping[str, Runbook]:
    shipped = importlib.resources.files("incident_commander") / "data" / "runbooks"
    checkout = Path(__file__).resolve().parents[4] / "runbooks"
    folder: Traversable = shipped if shipped.is_dir() else checkout
    if not folder.is_dir():
        raise ConfigurationError(f"no built-in runbooks: neither {shipped} nor {checkout} is a folder")
    return {runbook.metadata.name: runbook for runbook in load_folder(folder)}


def load_folder(folder: Traversable) -> list[Runbook]:
    """Load the Runbooks from every YAML file in a folder, sorted by name.

    Raises ``InvalidPayload``, with the file and field path, for an invalid Runbook or a duplicate name.
    """
    by_name: dict[str, Runbook] = {}
    for file in sorted(folder.iterdir(), key=lambda f: f.name):
        if not file.name.lower().endswith((".yaml", ".yml")):
            continue
        for runbook in load_text(file.read_text(encoding="utf-8"), file.name):
            name = runbook.metadata.name
            if name in by_name:
                raise InvalidPayload(f"{file.name}: metadata.name", f"there are two runbooks called {name!r}")
            by_name[name] = runbook
    return [by_name[name] for name in sorted(by_name)]


def load_text(text: str, source: str) -> list[Runbook]:
    """Parse the Runbooks in a YAML text with one or more documents. Raises ``InvalidPayload``."""
    try:
        documents = load_documents(text, TYPED_FILE)
    except DocumentError as error:
        raise InvalidPayload(source, f"not YAML: {error}") from error
    return [parse_runbook(document, source) for document in documents if document is not None]


def parse_runbook(document: object, source: str) -> Runbook:
    """Parse one Runbook, rejecting unknown fields. Raises ``InvalidPayload``."""
    if not isinstance(document, dict):
        raise InvalidPayload(source, f"a Runbook must be a YAML mapping, not a {type(document).__name__}")
    unknown = [key for key in document if key not in (*_KEYS, "status")]
    if unknown:
        raise InvalidPayload(
            f"{source}: {unknown[0]}", f"is not a field of a Runbook; valid fields: {', '.join(_KEYS)}"
        )
    try:
        runbook = drop_unknown_cause(Runbook.model_validate(document))
    except ValidationError as error:
        first = error.errors()[0]
        advice = "; put it in quotes" if first["type"] == "string_type" else ""
        raise InvalidPayload(f"{source}: {_format_path(first['loc'])}", first["msg"] + advice) from error
    if not runbook.metadata.name:
        raise InvalidPayload(f"{source}: metadata.name", "a Runbook needs a name")
    _reject_unknown_fields(document["spec"], runbook.to_json()["spec"], f"{source}: spec")
    _check_steps(runbook, source)
    return runbook


def parse_runbooks(objects: Sequence[Mapping[str, object]]) -> tuple[list[Runbook], list[str]]:
    """Parse Runbook resources, returning the valid ones and an error for each invalid one."""
    runbooks, problems = [], []
    for obj in objects:
        meta = obj.get("metadata")
        name = meta.get("name") if isinstance(meta, Mapping) else None
        try:
            runbook = _parse_resource(obj)
        except ValidationError as error:
            first = error.errors()[0]
            problems.append(f"Runbook {name}: {_format_path(first['loc'])}: {first['msg']}")
        except InvalidPayload as error:
            problems.append(str(error))
        else:
            runbooks.append(runbook)
    return runbooks, problems


@parsed_once
def _parse_resource(obj: Mapping[str, object]) -> Runbook:
    """Parse a Runbook resource. Raises ``ValidationError`` or ``InvalidPayload``."""
    runbook = drop_unknown_cause(Runbook.model_validate(obj))
    _check_steps(runbook, f"Runbook {runbook.metadata.name}")
    return runbook


def _check_steps(runbook: Runbook, source: str) -> None:
    """Validate the constraints that the schema cannot express."""
    for path, problem in iter_match_errors(runbook):
        raise InvalidPayload(f"{source}: {path}", problem)
    written: set[str] = set()
    names: set[str] = set()
    for index, step in enumerate(runbook.spec.steps):
        where = f"{source}: spec.steps[{index}]"
        if step.name in names:
            raise InvalidPayload(f"{where}.name", f"there are two steps called {step.name!r}")
        names.add(step.name)
        for key, text in step.parameters.items():
            try:
                list_references(text)
            except ValueError as error:
                raise InvalidPayload(f"{where}.parameters.{key}", str(error)) from error
        if step.action is ActionName.ESCALATE:
            if index != len(runbook.spec.steps) - 1:
                raise InvalidPayload(f"{where}.action", "Escalate can only be the last step")
            continue
        if step.on == "Change" and step.action not in CHANGE_FACTS:
            raise InvalidPayload(f"{where}.action", f"actOn Change needs one of {', '.join(CHANGE_FACTS)}")
        objects = CHANGE_FACTS[step.action] if step.on == "Change" else step.on
        if step.resource and step.names_built_in_object:
            objects = f"{step.resource.kind}/{step.resource.name}"
        if objects in written:
            raise InvalidPayload(
                f"{where}.actOn",
                f"an earlier step writes to the same {step.on}, which would make this step stale. Move it to a "
                "separate Runbook with a lower priority",
            )
        written.add(objects)


def _reject_unknown_fields(raw: object, parsed: object, path: str) -> None:
    """Raise ``InvalidPayload`` for a field at any depth that parsing dropped, such as a misspelled one."""
    if isinstance(raw, dict) and isinstance(parsed, dict):
        for key, value in raw.items():
            if value is not None and key not in parsed:
                raise InvalidPayload(f"{path}.{key}", f"unknown field; valid fields: {', '.join(sorted(parsed))}")
            _reject_unknown_fields(value, parsed.get(key), f"{path}.{key}")
    elif isinstance(raw, list) and isinstance(parsed, list):
        for index, (item, parsed_item) in enumerate(zip(raw, parsed, strict=False)):
            _reject_unknown_fields(item, parsed_item, f"{path}[{index}]")


def _format_path(location: Sequence[int | str]) -> str:
    text = "".join(f"[{part}]" if isinstance(part, int) else f".{part}" for part in location)
    return text.lstrip(".") or "the document"
