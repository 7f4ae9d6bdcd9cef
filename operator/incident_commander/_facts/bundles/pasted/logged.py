"""Extraction of Events and rejected Ingresses from controller logs.

Controllers log each event that they record, as client-go does it (``tools/record/event.go``, ``StartLogging`` and
``StartStructuredLogging``).
"""

import re
from collections.abc import Iterable, Iterator
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._facts.bundles.pasted.events import build_event
from incident_commander._facts.logs.times import find_time
from incident_commander._lazy_regex import compile_lazily
from incident_commander.api import kinds

_EVENT_MARKERS = "ObjectReference{", '"Event occurred"', "nodes are available: "
_REFERENCE = compile_lazily(
    r'ObjectReference\{Kind:"(?P<kind>\w+)", Namespace:"(?P<namespace>[^"]*)", Name:"(?P<name>[^"]+)", UID:"[^"]*", '
    r'APIVersion:"(?P<version>[^"]*)"[^}]*\}\): type: \'(?P<type>\w+)\' reason: \'(?P<reason>\w+)\' (?P<message>.*)'
)
_UNPLACED = compile_lazily(r"(?P<message>\d+/\d+ nodes are available: [^\"'`<]+)")
_POD = compile_lazily(r'\bpod="(?P<namespace>[a-z0-9-]+)/(?P<name>[a-z0-9.-]+)"')
"""The pod in a scheduler log line."""
_PAIR = compile_lazily(r'(?<!\S)(?P<key>\w+)="(?P<value>(?:[^"\\]|\\.)*)"')
_INGRESS = compile_lazily(r'\bingress="(?P<namespace>[a-z0-9-]+)/(?P<name>[a-z0-9.-]+)"')
_RECONCILED = compile_lazily(
    r'"controller":"ingress".*?"namespace":"(?P<namespace>[a-z0-9-]+)","name":"(?P<name>[a-z0-9.-]+)"'
)
_ERROR_TERMS = compile_lazily(r"error|ignor|invalid|fail", re.IGNORECASE)
_MAX_OBJECTS = 2000
"""Maximum events or Ingresses extracted per call."""


def iter_events(lines: Iterable[str], at: datetime) -> Iterator[Object]:
    """Yield the Events recorded in a controller's log."""
    count = 0
    for line in lines:
        if any(sign in line for sign in _EVENT_MARKERS) and (record := _parse_event(line)) is not None:
            involved = {"kind": record["kind"], "apiVersion": record["version"], "name": record["name"]}
            involved["namespace"] = record["namespace"]
            when = find_time(line[:_TIMESTAMP_PREFIX_LENGTH].encode("ascii", "replace")) or at
            yield build_event(record["type"], record["reason"], record["message"], "", involved, ("", "", "1"), when)
            count += 1
            if count >= _MAX_OBJECTS:
                return


_TIMESTAMP_PREFIX_LENGTH = 80


def _parse_event(line: str) -> dict[str, str] | None:
    if (match := _REFERENCE.search(line)) is not None:
        return match.groupdict()
    if (refused := _UNPLACED.search(line)) is not None and (pod := _POD.search(line)) is not None:
        return _build_scheduling_failure(refused["message"]) | pod.groupdict()
    pairs = {pair["key"]: pair["value"] for pair in _PAIR.finditer(line)}
    if not pairs.keys() >= {"object", "kind", "reason"}:
        return None
    namespace, _, name = pairs["object"].rpartition("/")
    involved = {"namespace": namespace, "name": name, "version": pairs.get("apiVersion", ""), "kind": pairs["kind"]}
    return involved | {key: pairs.get(key, "") for key in ("type", "reason", "message")}


def _build_scheduling_failure(message: str) -> dict[str, str]:
    return {"kind": "Pod", "version": "v1", "type": "Warning", "reason": "FailedScheduling", "message": message.strip()}


def iter_ingresses(lines: Iterable[str]) -> Iterator[Object]:
    """Yield the Ingresses for which an ingress controller logged an error."""
    seen: set[tuple[str, str]] = set()
    for line in lines:
        match = (_INGRESS.search(line) or _RECONCILED.search(line)) if "ingress" in line else None
        if match is None or match.groups() in seen or not _ERROR_TERMS.search(line) or len(seen) >= _MAX_OBJECTS:
            continue
        seen.add((match["namespace"], match["name"]))
        yield kinds.INGRESS.body(metadata={"name": match["name"], "namespace": match["namespace"]}, spec={})
