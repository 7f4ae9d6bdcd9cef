"""Size-limited parsing of bundle files."""

import json
import re
from dataclasses import replace
from typing import Any

from incident_commander._core.ports import Object, Series
from incident_commander._facts.bundles.folder import BundleFileError
from incident_commander._facts.intake.alert_list import read_alerts
from incident_commander._facts.kube.manifests.loader import TYPED_FILE, DocumentError, LimitError, load_documents
from incident_commander._facts.promql.results import parse_result
from incident_commander._facts.text.decoding import decode_output
from incident_commander.api.incident import Alert
from incident_commander.api.kinds import Kind

MAX_VALUES = 2_000_000
"""Maximum values per JSON file. Three bytes on disk can take a hundred in memory."""

MAX_DEPTH = 64
"""Nesting of an object, far above what Kubernetes itself stores."""

_MAX_DOCUMENTS = 10_000
_YAML = replace(TYPED_FILE, max_values=MAX_VALUES, max_depth=MAX_DEPTH)
_MASK, _PLAIN_MASK = "***HIDDEN***", "\ue002HIDDEN\ue002"
"""troubleshoot.sh's redaction mask, which YAML reads as an alias unless quoted, and its substitute during parsing."""


def parse_json(path: str, content: bytes) -> Any:
    """Parse a JSON file. Raises ``BundleFileError`` if it is invalid, too large or too deep."""
    text = decode_output(content)
    if text.count(",") + text.count("[") + text.count("{") > MAX_VALUES:
        raise BundleFileError(f"{path}: more than {MAX_VALUES} values")
    try:
        document = json.loads(text)
    except RecursionError as error:
        raise BundleFileError(f"{path}: nested too deeply") from error
    except json.JSONDecodeError as error:
        raise BundleFileError(f"{path}: not JSON: line {error.lineno}, column {error.colno}: {error.msg}") from error
    except ValueError as error:
        raise BundleFileError(f"{path}: not JSON: {error}") from error
    if is_too_deep(document):
        raise BundleFileError(f"{path}: nested deeper than {MAX_DEPTH} levels")
    return _replace_surrogates(document) if _SURROGATE.search(text) else document


def parse_yaml(path: str, content: bytes) -> list[Any]:
    """Return the non-empty documents of a YAML file. Raises ``BundleFileError`` if it is invalid or too large."""
    text = decode_output(content)
    if text.count("\n") + text.count(",") > MAX_VALUES:
        raise BundleFileError(f"{path}: more than {MAX_VALUES} values")
    try:
        parsed = load_documents(text.replace(_MASK, _PLAIN_MASK), _YAML)
    except LimitError as error:
        raise BundleFileError(f"{path}: {error}") from error
    except DocumentError as error:
        raise BundleFileError(f"{path}: not YAML: {error}") from error
    documents = [document for document in parsed if document is not None][:_MAX_DOCUMENTS]
    if _MASK in text:
        documents = json.loads(json.dumps(documents, ensure_ascii=False).replace(_PLAIN_MASK, _MASK))
    return list(_replace_surrogates(documents)) if _SURROGATE.search(text) else documents


_SURROGATE = re.compile(r"\\u[dD][89a-fA-F]")
"""An escaped UTF-16 surrogate, which cannot be encoded if it is unpaired."""


def _replace_surrogates(value: Any) -> Any:
    """Replace unpaired surrogates in a JSON value with U+FFFD."""
    text = json.dumps(value, ensure_ascii=False)
    return json.loads(text.encode("utf-16", "surrogatepass").decode("utf-16", "replace"))


def is_too_deep(value: Any) -> bool:
    """Return True if a value is nested deeper than ``MAX_DEPTH``."""
    level = [value] if isinstance(value, dict | list) else []
    for _ in range(MAX_DEPTH):
        level = [
            below
            for above in level
            for below in (above.values() if type(above) is dict else above)
            if type(below) is dict or type(below) is list  # the parsers return exactly these types
        ]
        if not level:
            return False
    return True


def parse_objects(path: str, kind: Kind, content: bytes) -> list[Object]:
    """Parse a List or single object from ``kubectl get -o json``.

    Items of other kinds are dropped. Malformed items are kept so that the caller can report them.
    """
    document = parse_json(path, content)
    if isinstance(document, dict) and isinstance(document.get("items"), list):
        items = document["items"]
    elif isinstance(document, dict) and document.get("kind") == kind.kind:
        items = [document]
    elif isinstance(document, list):
        items = document
    else:
        raise BundleFileError(
            f"{path}: neither a List nor a {kind.kind}, as `kubectl get {kind.resource} -o json` prints it"
        )
    return [
        {"apiVersion": kind.api_version, "kind": kind.kind, **item} if isinstance(item, dict) else item
        for item in items
        if not isinstance(item, dict)
        or not isinstance(declared := item.get("kind", kind.kind), str)
        or declared == kind.kind
    ]


def parse_series(path: str, content: bytes) -> list[Series]:
    """Parse a Prometheus ``query`` or ``query_range`` response, or just its ``data``."""
    response = parse_json(path, content)
    if isinstance(response, dict) and response.get("status") == "error":
        raise BundleFileError(
            f"{path}: Prometheus returned an error: {response.get('errorType')}: {response.get('error')}"
        )
    data = response.get("data", response) if isinstance(response, dict) else response
    try:
        parsed = parse_result(data)
        return [Series({str(k): str(v) for k, v in series.labels.items()}, series.points) for series in parsed]
    except (AttributeError, KeyError, TypeError, ValueError) as error:
        raise BundleFileError(f"{path}: not a Prometheus response ({type(error).__name__}: {error})") from error


def parse_alerts(path: str, content: bytes) -> tuple[list[Alert], int]:
    """Return the active alerts and the number of invalid entries.

    Accepts Alertmanager's ``GET /api/v2/alerts``, its webhook payload, and Prometheus' ``/api/v1/alerts``.
    """
    payload = parse_json(path, content)
    for key in ("data", "alerts"):
        payload = payload.get(key, payload) if isinstance(payload, dict) else payload
    if not isinstance(payload, list):
        raise BundleFileError(f"{path}: expected a list of alerts from Alertmanager (GET /api/v2/alerts) or Prometheus")
    active = [_normalise_start(entry) for entry in payload if not _is_inactive(entry)]
    alerts = read_alerts(active)
    return alerts, len(active) - len(alerts)


def _is_inactive(entry: Any) -> bool:
    """Return True for a resolved webhook alert or a pending Prometheus alert."""
    return isinstance(entry, dict) and (entry.get("status") == "resolved" or entry.get("state") == "pending")


def _normalise_start(entry: Any) -> Any:
    """Map Prometheus' ``activeAt`` to ``startsAt``."""
    return {"startsAt": entry["activeAt"], **entry} if isinstance(entry, dict) and "activeAt" in entry else entry
