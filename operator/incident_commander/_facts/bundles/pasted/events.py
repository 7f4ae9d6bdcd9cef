"""Parsing of Events, with relative times, from descriptions and tables."""

import re
from collections.abc import Mapping
from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.bundles.pasted.containers import parse_number
from incident_commander._facts.bundles.pasted.times import format_timestamp, parse_age
from incident_commander._facts.redaction.trim import strip_aggregation_prefix
from incident_commander.api.kinds import Kind

_AGE = re.compile(r"(?P<last>\S+)(?: \(x(?P<count>\d+) over (?P<first>\S+)\))?")
_FIELD = re.compile(r"(?P<path>spec\.\w+\{[^}]+\}): (?P<message>.*)", re.DOTALL)


def parse_described_event(row: Mapping[str, str], about: Object, at: datetime) -> Object:
    """Parse a described event: ``Warning  BackOff  2m (x5 over 10m)  kubelet  spec.containers{web}: ...``."""
    field = _FIELD.fullmatch(message := row.get("Message", ""))
    involved = {"kind": about["kind"], "apiVersion": about["apiVersion"], **_get_name_and_namespace(about)}
    if field is not None:
        involved["fieldPath"], message = field["path"], field["message"]
    times = _split_age(row.get("Age", ""))
    return build_event(row.get("Type", ""), row.get("Reason", ""), message, row.get("From", ""), involved, times, at)


def parse_event_row(row: Mapping[str, str], kind: Kind | None, namespace: str, at: datetime) -> Object:
    """Parse a row of ``kubectl get events``. ``kind`` is the kind in the OBJECT column."""
    named, _, name = row.get("OBJECT", "").partition("/")
    involved = {"kind": kind.kind if kind is not None else named.capitalize(), "name": name, "namespace": namespace}
    if kind is not None:
        involved |= {"apiVersion": kind.api_version, "namespace": namespace if kind.namespaced else ""}
    if row.get("SUBOBJECT"):
        involved["fieldPath"] = row["SUBOBJECT"]
    last, first, count = _split_age(row.get("LAST SEEN", ""))
    times = last, row.get("FIRST SEEN") or first, row.get("COUNT") or count
    source = row.get("SOURCE", "").partition(",")[0]
    return build_event(row.get("TYPE", ""), row.get("REASON", ""), row.get("MESSAGE", ""), source, involved, times, at)


def _split_age(text: str) -> tuple[str, str, str]:
    """Split ``2m (x5 over 10m)`` into the last age, the first age and the count."""
    age = _AGE.match(text)
    return (age["last"], age["first"] or age["last"], age["count"] or "1") if age is not None else ("", "", "1")


def build_event(
    type_: str, reason: str, message: str, source: str, involved: Object, times: tuple[str, str, str], at: datetime
) -> Object:
    """Build an Event. ``times`` holds the last age, the first age and the count."""
    last, first, count = times
    since, until = (at - (parse_age(age) or timedelta(0)) for age in (first, last))
    name = f"{involved.get('name', '')}.{abs(hash((reason, message, first))):x}"
    return {
        "apiVersion": "v1",
        "kind": "Event",
        "metadata": {"name": name, "namespace": involved.get("namespace") or "default"},
        "involvedObject": involved,
        "type": type_,
        "reason": reason,
        "message": strip_aggregation_prefix(message),
        "source": {"component": source},
        "count": parse_number(count),
        "firstTimestamp": format_timestamp(since),
        "lastTimestamp": format_timestamp(until),
    }


def _get_name_and_namespace(obj: Object) -> dict[str, str]:
    metadata = obj["metadata"]
    return {key: metadata[key] for key in ("name", "namespace") if key in metadata}
