"""Reconcile errors parsed from controller logs, which often have detail that the resource's status omits.

Nearly all controllers log the error together with the resource:

- controller-runtime: ``"msg":"Reconciler error","controllerKind":"ExternalSecret","namespace":..,"name":..,"error":..``
  (https://github.com/kubernetes-sigs/controller-runtime/blob/main/pkg/internal/controller/controller.go)
- work queues of klog: ``"re-queuing item due to error processing" err=".." key="shop/web"``
- others: ``level=error msg=".." application=argocd/web``
"""

import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from functools import cache
from typing import Any

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.custom_resources import tools
from incident_agents._diagnosis.custom_resources.relations import RUN, get_resources
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.logs import Level
from incident_commander._facts.logs.heads import get_level
from incident_commander._facts.logs.transcript import RECENCY_RECENT
from incident_commander._facts.redaction.structured import record_of
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log
from incident_commander.api import kinds
from incident_commander.api.statement import Citation

_KEYWORDS = ("reconcil", "controller", "re-queu", "requeu", "sync", "error=", "err=", '"error"')
"""Lower-case keywords, one of which appears in every reconcile error line."""
_ERROR_KEYS = ("err=", "error=", 'error"')
"""Log keys that hold the error text."""
_TRANSIENT = re.compile(
    r"the object has been modified|please apply your changes to the latest version|context canceled|"
    r"optimistic lock|StorageError: invalid object",
    re.IGNORECASE,
)
"""Errors that a retry resolves."""
_PAIR = re.compile(r'(?<!\S)"?([A-Za-z][\w.]{0,60})"?=("(?:[^"\\]|\\.)*"|[^\s"]+)')
_INGRESS_KEYS = ("ingress", "service", "httproute", "gateway")
"""Log keys that ingress and gateway controllers use for a resource, as in ``ingress="shop/web"``."""
_KLOG_MESSAGE = re.compile(r'^[^"]{0,120}:\d+\] "(?P<message>[^"]{1,200})"')
"""The klog message, which follows the source location."""
_GENERIC_MESSAGE = re.compile(r"reconcil|re-?queu|unhandled|sync|^(an )?error\b|^failed$", re.IGNORECASE)
_RESOURCE_KEYS = ("key", "request", "item", "resource")
"""Generic log keys for ``namespace/name``. The key may also be the kind, as in ``backup=velero/nightly``."""
_MAX_ERRORS = 2


@dataclass(frozen=True, slots=True)
class ReconcileError:
    """An error logged for one resource. ``kind`` is lower case, or empty if the line omits it."""

    kind: str
    namespace: str
    name: str
    error: str
    log: Log
    line: str
    is_recent: bool
    """Whether the error was logged recently. For one-off runs, older errors also remain relevant."""

    @property
    def citation(self) -> Citation:
        """The citation, built on demand because redacting a long line takes milliseconds."""
        return citing.cite_log(self.log, self.line)


def find_reconcile_errors(case: Case, obj: Object) -> list[ReconcileError]:
    """Return the latest reconcile errors for the resource, newest first."""
    kind, namespace = fields.text(obj, "kind").lower(), fields.namespace(obj)
    errors = _index_errors(case).get((namespace, fields.name(obj)), [])
    return [error for error in errors if error.kind in (kind, "")][:_MAX_ERRORS]


def find_errors_of_uncollected(case: Case) -> dict[tuple[str, str, str], list[ReconcileError]]:
    """Return reconcile errors for uncollected resources of known tools, keyed by kind, namespace and name."""
    by_resource: dict[tuple[str, str, str], list[ReconcileError]] = {}
    for (namespace, name), errors in _index_errors(case).items():
        for error in errors:
            kind = _index_tool_kinds().get(error.kind, "")
            if (
                kind
                and (error.is_recent or RUN.search(name))
                and f"{kind}/{namespace}/{name}" not in get_resources(case)
            ):
                by_resource.setdefault((kind, namespace, name), []).append(error)
    return by_resource


@cache
def _index_tool_kinds() -> Mapping[str, str]:
    """Return the custom resource kinds in ``tools.toml``, keyed by their lower-case form."""
    names = (
        kind.partition(".")[0] for kind, entry in tools.load_tool_entries().items() if "group" in entry or "." in kind
    )
    return {kind.lower(): kind for kind in names if kinds.find_kind_by_name(kind) not in kinds.ALL}


@cached_per_case
def _index_errors(case: Case) -> dict[tuple[str, str], list[ReconcileError]]:
    """Return the reconcile errors in all current logs, keyed by resource namespace and name."""
    errors: dict[tuple[str, str], list[ReconcileError]] = {}
    custom_kinds = frozenset(ref.partition("/")[0].lower() for ref in get_resources(case))
    for transcript in (case.listen(log) for log in case.evidence.logs if not log.previous):
        for entry in reversed(list(transcript.iter_containing(_KEYWORDS))):
            if not any(key in entry.low for key in _ERROR_KEYS) or get_level(entry.line) < Level.ERROR:
                continue
            if _TRANSIENT.search(entry.line):
                continue
            is_recent = transcript.recency(entry.last) >= RECENCY_RECENT
            for error in _parse_error(transcript.log, entry.line, is_recent, custom_kinds):
                errors.setdefault((error.namespace, error.name), []).append(error)
    return errors


def build_logged_resource(line: str) -> Object | None:
    """Return a minimal object for the resource in a controller's log line, or None if its kind or name is unknown."""
    record = _parse_fields(line)
    kind, namespace, name = _identify_resource(record, ("pod",))
    if not kind and (match := _CONTROLLER_NAME.search(line)) is not None:
        kind = match["kind"] or match["of"]
    builtin = next((candidate for candidate in kinds.ALL if candidate.kind.lower() == kind.lower()), None)
    if not name or (builtin is None and kind.lower() not in _index_tool_kinds()):
        return None
    type_meta = builtin.body() if builtin is not None else tools.get_type_meta(_index_tool_kinds()[kind.lower()])
    return {**type_meta, "metadata": {"name": name, "namespace": namespace}}


_CONTROLLER_NAME = re.compile(r'"controller": ?"(?P<kind>\w+)[".]|\bcert-manager/(?P<of>\w+?)s\b')
"""Controllers are named after their kind in controller-runtime and cert-manager (``ControllerName``)."""


def _parse_fields(line: str) -> dict[str, Any]:
    return record_of(line) or {
        key: value.removeprefix('"').removesuffix('"').replace('\\"', '"') for key, value in _PAIR.findall(line)
    }


def _parse_error(log: Log, line: str, is_recent: bool, custom_kinds: Collection[str]) -> Iterator[ReconcileError]:
    """Yield the reconcile error in the line, if any. ``custom_kinds`` lists the collected kinds in lower case."""
    record = _parse_fields(line)
    error = next((text for key in ("error", "err") if (text := fields.text(record, key))), "")
    if not error:
        return
    kind, namespace, name = _identify_resource(record, custom_kinds)
    if name:
        yield ReconcileError(
            kind.lower(), namespace, name, _get_message_prefix(line, record) + error, log, line, is_recent
        )


def _get_message_prefix(line: str, record: dict[str, Any]) -> str:
    """Return the log message as a prefix for the error, or "" if it is generic, such as "Reconciler error"."""
    quoted = _KLOG_MESSAGE.search(line)
    message = quoted["message"] if quoted is not None else fields.text(record, "msg")
    return f"{message}: " if message and not _GENERIC_MESSAGE.search(message) else ""


def _identify_resource(record: dict[str, Any], custom_kinds: Collection[str]) -> tuple[str, str, str]:
    """Return the kind, namespace and name of the resource in a log record. Unknown parts are empty."""
    kind = next((text for key in ("controllerKind", "resource_kind", "kind") if (text := fields.text(record, key))), "")
    for key, value in record.items():
        if isinstance(value, dict) and fields.text(value, "name") and (key in (kind, "object") or key[:1].isupper()):
            return (
                kind or (key if key[:1].isupper() else ""),
                fields.text(value, "namespace"),
                fields.text(value, "name"),
            )
    for key, value in record.items():
        if (
            (key in _index_tool_kinds() or key in _INGRESS_KEYS or key.lower() in custom_kinds)
            and isinstance(value, str)
            and value.count("/") == 1
        ):
            namespace, _, name = value.partition("/")
            return key, namespace, name
    for prefix in ("resource_", ""):
        if name := fields.text(record, f"{prefix}name"):
            return kind, fields.text(record, f"{prefix}namespace"), name
    for key, value in record.items():
        if key.endswith(".Name") and isinstance(value, str):  # KEDA: scaledObject.Namespace, scaledObject.Name
            return key.removesuffix(".Name"), fields.text(record, f"{key.removesuffix('Name')}Namespace"), value
    for key in _RESOURCE_KEYS:
        namespace, slash, name = fields.text(record, key).rpartition("/")
        if slash and name and "/" not in namespace:
            return kind, namespace, name
    return "", "", ""
