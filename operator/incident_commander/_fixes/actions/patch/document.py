"""Parsing of untrusted patch text. Errors never quote the text."""

import re
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube.manifests.loader import Dialect, DocumentError, LimitError, load_documents
from incident_commander._facts.kube.manifests.scalars import resolve_stored_scalar
from incident_commander._facts.kube.manifests.syntax import CONFUSABLE, describe_character_at
from incident_commander._facts.kube.mounts import pod_spec
from incident_commander._facts.redaction.markers import list_redacted_fields
from incident_commander._facts.redaction.objects import redact_object, redact_value
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._facts.redaction.references import ReferenceRedactor
from incident_commander._facts.redaction.settings import has_secret_setting
from incident_commander._fixes.actions import withheld
from incident_commander._fixes.actions.patch.merge import iter_leaves, refuse_patch
from incident_commander.api.fix_proposal import MAX_PATCH_LENGTH
from incident_commander.api.kinds import CONFIG_MAP
from incident_commander.errors import Refusal

MAX_DEPTH = 32
KUBECTL_PATCH = Dialect(MAX_PATCH_LENGTH, MAX_DEPTH + 1)
STORED_PATCH = Dialect(MAX_PATCH_LENGTH, MAX_DEPTH + 1, resolve_stored_scalar, is_strict=True)
_UNKNOWN_POD_SPEC: Object = {"containers": [{"envFrom": [{}]}]}
_STRIPPED_JSON = re.compile(r"""\s*[{\[]+(?:\s*\\".*|[\w$]+:(?!\s)(?:[^":]|:(?!\s))*)""", re.DOTALL)
"""JSON without its double quotes, or with the backslashes that were meant for another shell."""


def parse_patch(text: str, live: Object | None = None) -> Any:
    """Parse a patch or manifest. Raises ``Refusal`` (``InvalidPatch``, ``LooksLikeSecret``).

    The patch may refer to the variables of its target, ``live``, or to any plausible one if the target is unknown.
    """
    document = load_patch(text, STORED_PATCH)
    _require_plain(document)
    _require_no_credential(document, _UNKNOWN_POD_SPEC if live is None else pod_spec(live))
    return document


def _require_no_credential(document: Any, spec: Object) -> None:
    redactor = ReferenceRedactor(Redactor(), document)
    checked = redactor.substitute_patch(document, spec) if spec.get("containers") else document
    # As a ConfigMap, the document also has its data checked by key name.
    by_key = redact_object(CONFIG_MAP, checked, redactor) if isinstance(checked, dict) else checked
    redacted = redact_value(checked, redactor)
    redactor.hide_secret_variables(redacted)
    if secrets := list_redacted_fields(by_key) or list_redacted_fields(redacted):
        raise refuse_credential(secrets[0])
    for label, value in iter_leaves(document, ""):
        if isinstance(value, str) and has_secret_setting(value):
            raise refuse_credential(label)


def refuse_credential(path: str) -> Refusal:
    """Return the refusal of a patch that contains, reads or changes a credential."""
    return Refusal(
        "LooksLikeSecret",
        f"{path or 'the object'} holds what looks like a credential, which a patch may not contain, read or change;"
        " patch only the other fields, or replace other lines of a file with type text (key, old, new);"
        " otherwise a user must make the change",
    )


def load_patch(text: str, dialect: Dialect) -> Any:
    """Return the patch's one document, without checking its content. Raises ``Refusal`` (``InvalidPatch``)."""
    if len(text) > MAX_PATCH_LENGTH:
        raise refuse_patch(f"it has {len(text)} characters, and the limit is {MAX_PATCH_LENGTH}")
    if _STRIPPED_JSON.fullmatch(text.strip()):
        raise refuse_patch(
            "its double quotes are missing or escaped, probably because of the shell's quoting; put the JSON in single"
            " quotes, or use --patch-file"
        )
    try:
        documents = [document for document in load_documents(text, dialect) if document is not None]
    except LimitError:
        raise refuse_patch(f"it is nested more than {MAX_DEPTH} levels deep, or its aliases are too large") from None
    except DocumentError as error:
        raise refuse_patch(f"it is not valid YAML or JSON: {error}") from None
    if len(documents) > 1:
        raise refuse_patch("it is not a single YAML or JSON document")
    document = next(iter(documents), None)
    if isinstance(document, str) and (match := CONFUSABLE.search(text)):
        raise refuse_patch(describe_character_at(text, match.start()))
    return document


def _require_plain(value: Any) -> None:
    if isinstance(value, dict) and any(":" in key and child is None for key, child in value.items()):
        raise refuse_patch("a key contains a colon; put a space after it, or check that the shell kept the quotes")
    if isinstance(value, dict | list):
        for child in (*value, *value.values()) if isinstance(value, dict) else value:
            _require_plain(child)
    elif isinstance(value, str):
        if "[REDACTED" in value or withheld.KEY in value:
            raise refuse_patch(
                "it contains a redaction marker, which would replace the real value; omit that field. If it is a file,"
                " do not drop the redacted lines: replace only other lines, with a patch of type text (key, old, new)"
            )
        if any("\ud800" <= character <= "\udfff" for character in value):
            raise refuse_patch("it contains an unpaired Unicode surrogate")
    elif value is not None and abs(value) >= 2**53:
        raise refuse_patch("a number is out of range")
