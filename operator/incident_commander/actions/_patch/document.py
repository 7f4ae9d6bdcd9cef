"""Parsing of untrusted patch text. Errors never quote the text."""

from __future__ import annotations

import json
import math
from typing import Any

import yaml

from incident_commander.actions import withheld
from incident_commander.actions._patch.merge import refuse_patch
from incident_commander.api._fix_proposal import MAX_PATCH_LENGTH
from incident_commander.api.kinds import CONFIG_MAP
from incident_commander.errors import Refusal
from incident_commander.evidence.redaction.markers import list_redacted_fields
from incident_commander.evidence.redaction.objects import redact_object, redact_value
from incident_commander.evidence.redaction.redactor import Redactor
from incident_commander.evidence.redaction.settings import has_secret_setting

MAX_DEPTH = 32
_TOO_DEEP = f"it is nested more than {MAX_DEPTH} levels deep"


class _Loader(yaml.SafeLoader):
    """Keeps timestamps as text, as kubectl does, and refuses duplicate keys."""


def _build_object(pairs: list[tuple[Any, Any]]) -> dict[str, Any]:
    if not all(isinstance(key, str) for key, _ in pairs) or len(dict(pairs)) < len(pairs):
        raise refuse_patch("a key is repeated or is not a string; remove or quote it")
    return dict(pairs)


_Loader.add_constructor("tag:yaml.org,2002:timestamp", lambda _, node: node.value)
_Loader.add_constructor("tag:yaml.org,2002:map", lambda loader, node: _build_object(loader.construct_pairs(node, True)))


def parse_patch(text: str) -> Any:
    """Parse a patch or manifest. Raises ``Refusal`` (``InvalidPatch``, ``LooksLikeSecret``)."""
    if len(text) > MAX_PATCH_LENGTH:
        raise refuse_patch(f"it has {len(text)} characters, and the limit is {MAX_PATCH_LENGTH}")
    try:
        document = json.loads(text, object_pairs_hook=_build_object)
    except (ValueError, RecursionError):
        document = _parse_yaml(text)
    _require_plain(document, 0)
    # As a ConfigMap, the document also has its data checked by key name.
    redacted = redact_object(CONFIG_MAP, document, Redactor()) if isinstance(document, dict) else document
    if secrets := list_redacted_fields(redacted) or list_redacted_fields(redact_value(document, Redactor())):
        raise refuse_credential(secrets[0])
    if any(map(has_secret_setting, withheld.iter_strings(document))):
        raise refuse_credential("a line of text")
    return document


def refuse_credential(path: str) -> Refusal:
    """Return the refusal of a patch that contains, reads or changes a credential."""
    return Refusal(
        "LooksLikeSecret",
        f"{path or 'the object'} holds what looks like a credential, which a patch may not contain, read or change;"
        " patch only the other fields, or replace other lines of a file with type text (key, old, new);"
        " otherwise a user must make the change",
    )


def _parse_yaml(text: str) -> Any:
    try:
        depth = 0
        for event in yaml.parse(text, _Loader):
            depth += isinstance(event, yaml.CollectionStartEvent) - isinstance(event, yaml.CollectionEndEvent)
            if depth > MAX_DEPTH:
                raise refuse_patch(_TOO_DEEP)
            if isinstance(event, yaml.AliasEvent) or getattr(event, "tag", None):
                raise refuse_patch("it uses a YAML alias or tag; write the value out")
        return yaml.load(text, _Loader)  # noqa: S506
    except (yaml.YAMLError, ValueError) as error:
        mark = getattr(error, "problem_mark", None)
        where = f" (line {mark.line + 1}, column {mark.column + 1})" if mark else ""
        raise refuse_patch(f"it is not a single YAML or JSON document{where}") from None


def _require_plain(value: Any, depth: int) -> None:
    if depth > MAX_DEPTH:
        raise refuse_patch(_TOO_DEEP)
    if isinstance(value, dict | list):
        for child in (*value, *value.values()) if isinstance(value, dict) else value:
            _require_plain(child, depth + 1)
    elif isinstance(value, str):
        if "[REDACTED" in value or withheld.KEY in value:
            raise refuse_patch(
                "it contains a redaction marker, which would replace the real value; omit that field. If it is a file,"
                " do not drop the redacted lines: replace only other lines, with a patch of type text (key, old, new)"
            )
        if any("\ud800" <= character <= "\udfff" for character in value):
            raise refuse_patch("it contains an unpaired Unicode surrogate")
    elif value is not None and (abs(value) >= 2**53 or math.isnan(value)):
        raise refuse_patch("a number is out of range")
