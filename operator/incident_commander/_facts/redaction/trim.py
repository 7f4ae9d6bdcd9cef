"""Strip sensitive and unused fields from objects before storing them as evidence, and rank them by relevance."""

import json
import re
from collections.abc import Collection, Iterator, Sequence
from datetime import timedelta
from typing import Any

from pydantic_core import to_json

from incident_commander._core.consensus.canonical import compute_digest
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.cache import CachedObject, cached_per_version
from incident_commander._facts.kube.ownership import is_helm_manager, list_helm_managers
from incident_commander._facts.redaction.queue_settings import summarise_queue_settings
from incident_commander._facts.text.addressing import (
    extract_address,
    extract_address_settings,
    extract_resolvers,
    extract_servers,
)
from incident_commander._facts.text.routes import extract_routes
from incident_commander.api.kinds import ALL, CONFIG_MAP, EVENT, POD, SECRET, SERVICE, SERVICE_PROFILE, Kind
from incident_commander.api.meta import TargetRef

LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
_BUILT_IN_KINDS = frozenset(ALL)
_MAX_EDITS, _MAX_FIELDS = 20, 50
_PROFILE_FIELDS = ("targets", "selector", "dependencies", "queues", "requestMetrics")
"""A ServiceProfile's costs and contacts are no evidence, and must not reach a bundle or a model."""
_SECRET_FIELDS: tuple[str, ...] = ("apiVersion", "kind", "metadata", "type", "immutable")


def is_well_formed(obj: object) -> bool:
    """Return True if the value is a well-formed Kubernetes object. Corrupt bundles may contain other values."""
    if not isinstance(obj, dict) or not isinstance(meta := obj.get("metadata"), dict):
        return False
    named = isinstance(meta.get("name"), str) and 0 < len(meta["name"]) <= 253
    texts = all(isinstance(meta.get(key, ""), str) and len(meta.get(key, "")) <= 253 for key in ("namespace", "uid"))
    typed = all(isinstance(obj.get(key, ""), str) and len(obj.get(key, "")) <= 253 for key in ("apiVersion", "kind"))
    generation = meta.get("generation")
    parts = all(obj.get(key) is None or isinstance(obj[key], dict) for key in ("spec", "status"))
    return (
        named and texts and typed and parts and (generation is None or fields.integer(meta, "generation") is not None)
    )


def trim(kind: Kind, obj: Object, services: Collection[str]) -> Object:
    """Return a copy of an object that is safe to store as evidence.

    ``managedFields`` is summarised. The last-applied annotation retains only Service ports and ConfigMap data. A Secret
    retains its name, type and keys.

    A ConfigMap value that is an address or port is retained, since it shows a dependency. Any other value becomes a
    digest, followed by its routes, ``set KEY=ADDRESS`` for each address, ``uses HOST`` for each Service and
    ``queue KEY=NAME`` for each queue, consumer group or vhost.
    """
    if not isinstance(obj, CachedObject):
        return _trim(kind, obj, services)
    inputs = kind, frozenset(services) if kind == CONFIG_MAP else None
    cached: tuple[object, Object] | None = obj.facts.get(_trim)
    if cached is None or cached[0] != inputs:
        cached = obj.facts[_trim] = inputs, CachedObject(_trim(kind, obj, services))
    return cached[1]


def _trim(kind: Kind, obj: Object, services: Collection[str]) -> Object:
    meta = dict(fields.mapping(obj, "metadata"))
    if "managedFields" in meta:
        meta["managedFields"] = trim_managed_fields(kind, obj)
    annotations = fields.mapping(meta, "annotations")
    if kind == SECRET:
        meta.pop("annotations", None)
        return _strip_secret_values({**obj, "apiVersion": kind.api_version, "kind": kind.kind, "metadata": meta})
    if LAST_APPLIED in annotations:
        meta["annotations"] = {k: v for k, v in annotations.items() if k != LAST_APPLIED}
    if kind == SERVICE and (ports := fields.items(read_last_applied(obj), "spec", "ports")):
        meta["annotations"] = {**meta["annotations"], LAST_APPLIED: json.dumps({"spec": {"ports": ports}})}
    trimmed: Object = {"apiVersion": kind.api_version, "kind": kind.kind, **obj, "metadata": meta}
    if kind == EVENT and (message := fields.text(obj, "message")):
        trimmed["message"] = strip_aggregation_prefix(message)
    if kind == SERVICE_PROFILE:
        trimmed["spec"] = {key: value for key, value in fields.mapping(obj, "spec").items() if key in _PROFILE_FIELDS}
    if kind == CONFIG_MAP:
        for part in ("data", "binaryData"):
            if part in trimmed:
                trimmed[part] = {k: _summarise_value(k, v, services) for k, v in fields.mapping(obj, part).items()}
        if LAST_APPLIED in annotations:
            before = {k: _summarise_value(k, v, services) for k, v in applied_data(obj).items()}
            meta["annotations"] = {**meta["annotations"], LAST_APPLIED: json.dumps({"data": before}, sort_keys=True)}
    return trimmed


def strip_aggregation_prefix(message: str) -> str:
    """Remove the prefix that the event recorder puts before the latest of many similar Events' messages."""
    return message.removeprefix("(combined from similar events): ")


def read_last_applied(obj: Object) -> Object:
    """Return the parsed last-applied-configuration annotation, or an empty dict."""
    annotation = fields.strings(obj, "metadata", "annotations").get(LAST_APPLIED, "")
    try:
        parsed = json.loads(annotation) if annotation else {}
    except ValueError:
        return {}
    return parsed if isinstance(parsed, dict) else {}


def iter_annotations(obj: Object) -> Iterator[tuple[str, str, str]]:
    """Yield (field path, key, value) for the object's and its pod template's annotations, except last-applied."""
    for path in ("metadata.annotations", "spec.template.metadata.annotations"):
        entries = fields.strings(obj, *path.split("."))
        yield from ((path, key, text) for key, text in entries.items() if key != LAST_APPLIED)


def applied_data(config_map: Object) -> dict[str, str]:
    """Return the ``data`` of a ConfigMap's last-applied configuration."""
    return fields.strings(read_last_applied(config_map), "data")


def trim_managed_fields(kind: Kind, obj: Object) -> list[dict[str, Any]]:
    """Reduce ``managedFields`` to managers and times, plus annotation and spec keys where they are needed.

    Those are a custom resource's, and the keys that identify a program which embeds Helm.
    """
    keys = ("manager", "operation", "time", "subresource")
    entries = fields.items(obj, "metadata", "managedFields")[:_MAX_EDITS]
    custom = kind not in _BUILT_IN_KINDS
    embedders = {manager for manager in list_helm_managers(obj) if not is_helm_manager(manager)}
    return [
        {key: text[:253] for key in keys if (text := entry.get(key)) and isinstance(text, str)}
        | (_summarise_owned_fields(entry) if custom or fields.text(entry, "manager") in embedders else {})
        for entry in entries
    ]


def _summarise_owned_fields(entry: Object) -> dict[str, Any]:
    """Reduce a ``managedFields`` entry to the annotation keys and top-level spec keys that it owns."""
    owned = fields.mapping(entry, "fieldsV1")
    annotations, spec = fields.mapping(owned, "f:metadata", "f:annotations"), fields.mapping(owned, "f:spec")
    if not annotations and not spec:
        return {}
    keys: list[dict[str, Any]] = [{name: {} for name in list(part)[:_MAX_FIELDS]} for part in (annotations, spec)]
    return {"fieldsV1": {"f:metadata": {"f:annotations": keys[0]}, "f:spec": keys[1]}}


def _strip_secret_values(secret: Object) -> Object:
    header: Object = {key: secret[key] for key in _SECRET_FIELDS if key in secret}
    names = [*fields.mapping(secret, "data"), *fields.mapping(secret, "stringData")]
    return {**header, "data": dict.fromkeys(names, "")}


def sort_by_relevance(kind: Kind, objects: Sequence[Object], target: TargetRef | None) -> list[Object]:
    """Sort objects by retention priority: the target's first, then unready pods or the newest Events."""
    stem = target.name if target is not None else ""

    def rank(obj: Object) -> tuple[bool, bool]:
        """Return a sort key that puts the target's objects first, then unready pods."""
        if kind == EVENT:
            involved = fields.text(obj, "involvedObject", "name")
            return not (stem and involved.startswith(stem)), False
        unready = kind == POD and not pods.is_ready(obj)
        return not (stem and fields.name(obj).startswith(stem)), not unready

    return sorted(sorted(objects, key=event_time, reverse=True) if kind == EVENT else objects, key=rank)


AUTOSCALER_SILENCE = timedelta(minutes=10)
"""A failing HPA repeats its Event within this time: it retries every 15 s, rate-limited to one per 5 minutes."""


def event_time(event: Object) -> str:
    """Return an Event's last-seen timestamp as an RFC 3339 string, which sorts chronologically."""
    for path in (("series", "lastObservedTime"), ("lastTimestamp",), ("eventTime",), ("firstTimestamp",)):
        if timestamp := fields.text(event, *path):
            return timestamp
    return fields.text(event, "metadata", "creationTimestamp")


@cached_per_version
def estimate_size(obj: Object) -> int:
    """Return the object's approximate JSON size in bytes."""
    try:
        return len(to_json(obj))
    except ValueError:  # deep nesting, a lone surrogate or a value that is not JSON
        return len(json.dumps(obj, default=str))


def _summarise_value(key: str, value: Any, services: Collection[str]) -> str:
    """Reduce a ConfigMap value to its digest and the addresses and routes in it. A bare address is unchanged."""
    text = value if isinstance(value, str) else ""
    endpoint = extract_address(str(key), text, services)
    if endpoint and endpoint == text:
        return text
    checksum = compute_digest(text.encode("utf-8", "replace").decode("utf-8"))
    queues = summarise_queue_settings(str(key), text)
    if endpoint:
        return "\n".join([endpoint, checksum, *queues])
    routed, assignments = extract_routes(text), extract_address_settings(text, services)
    if assignments and not any(line.startswith("path ") for line in routed):
        routed = []  # without paths, the setting names are more informative
    entries = [*routed, *(line for line in assignments if not any(_duplicates_route(route, line) for route in routed))]
    others = (
        host for host in extract_servers(text, services) if not any(_mentions_host(line, host) for line in entries)
    )
    uses = (f"uses {host}" for host in others)
    return "\n".join([checksum, *extract_resolvers(key, text), *entries, *uses, *queues])


def _duplicates_route(route: str, setting: str) -> bool:
    """Return True if a setting duplicates a route's upstream address."""
    host = setting.partition("=")[2].rpartition("://")[2].partition(" ")[0].partition(":")[0]
    return route.startswith("to ") and _mentions_host(route, host)


def _mentions_host(line: str, host: str) -> bool:
    return host in line and re.search(rf"(?<![\w.-]){re.escape(host)}(?![\w.-])", line) is not None
