"""Why a controller cannot do what a resource asks for, by the controller's own log: statuses often keep that back.

Nearly all controllers log the error beside the resource:

- controller-runtime: ``"msg":"Reconciler error","controllerKind":"ExternalSecret","namespace":..,"name":..,"error":..``
  (https://github.com/kubernetes-sigs/controller-runtime/blob/main/pkg/internal/controller/controller.go)
- work queues of klog: ``"re-queuing item due to error processing" err=".." key="shop/web"``
- others: ``level=error msg=".." application=argocd/web``
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from functools import cache
from typing import Any

from incident_agents.diagnosis.analysers.custom import tools
from incident_agents.diagnosis.analysers.custom.ties import RUN, resources
from incident_agents.diagnosis.case import Case, once
from incident_commander.api import kinds
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.evidence.evidence import Log
from incident_commander.evidence.logs import Level
from incident_commander.evidence.logs.heads import level_in
from incident_commander.evidence.logs.transcript import LATELY
from incident_commander.evidence.structured import record_of
from incident_commander.ports import Object

_TOLD = ("reconcil", "controller", "re-queu", "requeu", "sync", "error=", "err=", '"error"')
"""One of them stands in each such line, in lower case."""
_ERRORS = ("err=", "error=", 'error"')
"""Under which the error itself stands."""
_PASSING = re.compile(
    r"the object has been modified|please apply your changes to the latest version|context canceled|"
    r"optimistic lock|StorageError: invalid object",
    re.IGNORECASE,
)
"""What the next attempt mends."""
_PAIR = re.compile(r'(?<!\S)"?([A-Za-z][\w.]{0,60})"?=("(?:[^"\\]|\\.)*"|[^\s"]+)')
_ENTRANCES = ("ingress", "service", "httproute", "gateway")
"""Under which controllers of entrances name them, as ``ingress="shop/web"``."""
_QUOTED = re.compile(r'^[^"]{0,120}:\d+\] "(?P<said>[^"]{1,200})"')
"""The message of klog, which stands behind the place in the source."""
_EVERYBODYS = re.compile(r"reconcil|re-?queu|unhandled|sync|^(an )?error\b|^failed$", re.IGNORECASE)
_KEYS = ("key", "request", "item", "resource")
"""Under which a resource stands as ``namespace/name``; or under its kind, as ``backup=velero/nightly``."""
_MOST = 2


@dataclass(frozen=True, slots=True)
class ReconcileError:
    """``kind`` in lower case; empty where the line does not say it."""

    kind: str
    namespace: str
    name: str
    error: str
    log: Log
    line: str
    lately: bool
    """Whether it is still said; of what has run once it stays the reason."""

    @property
    def cited(self) -> Citation:
        """Made for the few that are told: looking for secrets in a long line takes milliseconds."""
        return citing.of_log(self.log, self.line)


def logged_about(case: Case, obj: Object) -> list[ReconcileError]:
    """What is said of a resource, the latest first."""
    kind, place = fields.text(obj, "kind").lower(), fields.namespace(obj)
    own = _logged(case).get((place, fields.name(obj)), [])
    return [one for one in own if one.kind in (kind, "")][:_MOST]


def unseen(case: Case) -> dict[tuple[str, str, str], list[ReconcileError]]:
    """What is said of resources of known tools that were not read, by kind, namespace and name."""
    found: dict[tuple[str, str, str], list[ReconcileError]] = {}
    for (place, name), errors in _logged(case).items():
        for one in errors:
            kind = _tools().get(one.kind, "")
            if kind and (one.lately or RUN.search(name)) and f"{kind}/{place}/{name}" not in resources(case):
                found.setdefault((kind, place, name), []).append(one)
    return found


@cache
def _tools() -> Mapping[str, str]:
    """Kinds of known tools, by the same in lower case."""
    named = (kind.partition(".")[0] for kind, entry in tools.known().items() if "group" in entry or "." in kind)
    return {kind.lower(): kind for kind in named if kinds.kind_named(kind) is None}


@once
def _logged(case: Case) -> dict[tuple[str, str], list[ReconcileError]]:
    """By namespace and name."""
    found: dict[tuple[str, str], list[ReconcileError]] = {}
    served = frozenset(ref.partition("/")[0].lower() for ref in resources(case))
    for listened in (case.listen(log) for log in case.evidence.logs if not log.previous):
        for remark in reversed(list(listened.holding(_TOLD))):
            if not any(key in remark.low for key in _ERRORS) or level_in(remark.line) < Level.ERROR:
                continue
            if _PASSING.search(remark.line):
                continue
            lately = listened.recency(remark.last) >= LATELY
            for one in _read(listened.log, remark.line, lately, served):
                found.setdefault((one.namespace, one.name), []).append(one)
    return found


def subject(line: str) -> Object | None:
    """What a controller works at when it says that, where the line names it with its kind."""
    record = _fields(line)
    kind, place, name = _subject(record, ("pod",))
    if not kind and (found := _WORKER.search(line)) is not None:
        kind = found["kind"] or found["of"]
    known = next((one for one in kinds.ALL if one.kind.lower() == kind.lower()), None)
    if not name or (known is None and kind.lower() not in _tools()):
        return None
    typed = known.body() if known is not None else tools.typed(_tools()[kind.lower()])
    return {**typed, "metadata": {"name": name, "namespace": place}}


_WORKER = re.compile(r'"controller": ?"(?P<kind>\w+)[".]|\bcert-manager/(?P<of>\w+?)s\b')
"""Who works at one kind has its name: controller-runtime, and cert-manager (pkg/controller, ``ControllerName``)."""


def _fields(line: str) -> dict[str, Any]:
    return record_of(line) or {
        key: value.removeprefix('"').removesuffix('"').replace('\\"', '"') for key, value in _PAIR.findall(line)
    }


def _read(log: Log, line: str, lately: bool, served: Collection[str]) -> Iterator[ReconcileError]:
    """``served``: kinds of custom resources that there are, in lower case."""
    record = _fields(line)
    error = next((text for key in ("error", "err") if (text := fields.text(record, key))), "")
    if not error:
        return
    kind, place, name = _subject(record, served)
    if name:
        yield ReconcileError(kind.lower(), place, name, _attempt(line, record) + error, log, line, lately)


def _attempt(line: str, record: dict[str, Any]) -> str:
    """What failed, as its own log says it before the error; empty where that is the same for all."""
    quoted = _QUOTED.search(line)
    said = quoted["said"] if quoted is not None else fields.text(record, "msg")
    return f"{said}: " if said and not _EVERYBODYS.search(said) else ""


def _subject(record: dict[str, Any], served: Collection[str]) -> tuple[str, str, str]:
    """Kind, namespace and name."""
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
            (key in _tools() or key in _ENTRANCES or key.lower() in served)
            and isinstance(value, str)
            and value.count("/") == 1
        ):
            place, _, name = value.partition("/")
            return key, place, name
    for prefix in ("resource_", ""):
        if name := fields.text(record, f"{prefix}name"):
            return kind, fields.text(record, f"{prefix}namespace"), name
    for key, value in record.items():
        if key.endswith(".Name") and isinstance(value, str):  # KEDA: scaledObject.Namespace, scaledObject.Name
            return key.removesuffix(".Name"), fields.text(record, f"{key.removesuffix('Name')}Namespace"), value
    for key in _KEYS:
        place, slash, name = fields.text(record, key).rpartition("/")
        if slash and name and "/" not in place:
            return kind, place, name
    return "", "", ""
