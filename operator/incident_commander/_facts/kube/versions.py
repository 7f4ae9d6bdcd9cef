"""Serialise object versions as JSON for the change journal and bundles."""

import re
from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import count
from typing import Any

from incident_commander._core.ports import Version
from incident_commander._core.ports.change_history import Unavailable
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.content import compute_digest
from incident_commander.api.kinds import NAMESPACE, Kind, find_kind
from incident_commander.api.meta import format_time

_MAX_FIELD_LENGTH = 253
_FINGERPRINT = re.compile("[0-9a-f]{8}")
_GAPS = {reason.value: reason for reason in Unavailable}


def list_versions(versions: Iterable[Version], kind: Kind, namespace: str, name: str) -> list[Version]:
    """Return the versions of one object, preserving their order."""
    return [v for v in versions if v.name == name and v.namespace == namespace and v.kind == kind]


def limit_versions(versions: Sequence[Version], limit: int) -> tuple[Version, ...]:
    """Return at most ``limit`` versions in their given order, newest first.

    Kinds take turns, so that hundreds of changing nodes cannot displace the one edit of a ConfigMap.
    """
    return tuple(versions[index] for index in select_round_robin((version.kind for version in versions), limit))


def select_round_robin(groups: Iterable[Hashable], limit: int) -> list[int]:
    """Given each item's group, return the sorted indexes of ``limit`` items, taken from each group in turn."""
    counters: defaultdict[Hashable, Iterator[int]] = defaultdict(count)
    ranked = sorted((next(counters[group]), index) for index, group in enumerate(groups))
    return sorted(index for _, index in ranked[:limit])


def withhold_content(version: Version) -> Version:
    """Return a version that shows only that the object changed, when, and by which tool.

    Its digest is salted with the hidden UID, and ignores metadata other than a namespace's labels.
    """
    if version.withheld:
        return version
    labels = fields.strings(version.content, "metadata", "labels") if version.kind == NAMESPACE else {}
    behaviour = version.digest if version.content is None else {**version.content, "metadata": labels}
    return replace(
        version,
        content=None,
        uid=compute_digest({"uid": version.uid})[-16:],
        digest=version.digest and compute_digest({version.uid: behaviour}),
        redacted=False,
        changed_redactions=None,
        bound_to=(),
        pinned=(),
        edited_at=None,
        only_scalings=False,
        email_fields={},
        withheld=version.fingerprint,
        gap=version.gap or version.missing_content,
    )


def to_json(version: Version) -> dict[str, Any]:
    """Serialise a version, omitting e-mail addresses, empty fields and a digest that the content determines."""
    kind = version.kind
    data = {
        "apiVersion": kind.api_version,
        "kind": kind.kind,
        "resource": kind.resource,
        "namespace": version.namespace,
        "name": version.name,
        "uid": version.uid,
        "at": format_time(version.at),
        "by": version.by,
        "digest": version.digest if version.content is None else None,
        "content": version.content,
        "redacted": version.redacted,
        "created": version.created,
        "unconfirmed": not version.confirmed,
        "previous": version.previous,
        "order": version.order,
        "gap": version.gap and version.gap.value,
        "reachedRateLimit": version.reached_rate_limit,
        "changedRedactions": None if version.changed_redactions is None else list(version.changed_redactions),
        "boundTo": list(version.bound_to) or None,
        "withheld": version.withheld,
        "pinned": list(version.pinned) or None,
        "editedAt": version.edited_at and format_time(version.edited_at),
        "listedAt": version.listed_at and format_time(version.listed_at),
        "onlyScalings": version.only_scalings,
    }
    return {key: value for key, value in data.items() if value not in (None, "", False)}


def from_json(written: Any) -> Version:
    """Deserialise a version. Raises ``ValueError`` naming the missing or invalid field."""
    if not isinstance(written, dict):
        raise ValueError("not a JSON object")
    texts = {key: fields.text(written, key) for key in ("apiVersion", "kind", "resource", "name", "uid", "by")}
    for key in ("apiVersion", "kind", "resource", "name"):
        if not texts[key] or len(texts[key]) > _MAX_FIELD_LENGTH:
            raise ValueError(f"{key} is missing or too long")
    at, content = fields.moment(written, "at"), written.get("content")
    if at is None:
        raise ValueError("field 'at' is not an RFC 3339 timestamp")
    if content is not None and not isinstance(content, dict):
        raise ValueError("content is not a JSON object")
    namespace = fields.text(written, "namespace") or None
    group, _, version = texts["apiVersion"].rpartition("/")
    plural = texts["resource"].partition(".")[0]
    return Version(
        kind=find_kind(texts["apiVersion"], texts["kind"])
        or Kind(group, version, plural, texts["kind"], namespaced=namespace is not None),
        namespace=namespace,
        name=texts["name"],
        uid=texts["uid"][:_MAX_FIELD_LENGTH],
        at=at,
        by=texts["by"][:_MAX_FIELD_LENGTH],
        content=content,
        digest=compute_digest(content) if content is not None else fields.text(written, "digest")[:_MAX_FIELD_LENGTH],
        redacted=fields.flag(written, "redacted") is True,
        created=fields.flag(written, "created") is True,
        confirmed=not fields.flag(written, "unconfirmed"),
        previous=_read_fingerprint(written, "previous"),
        order=fields.integer(written, "order") or 0,
        gap=_GAPS.get(fields.text(written, "gap")),
        reached_rate_limit=fields.flag(written, "reachedRateLimit") is True,
        changed_redactions=(
            tuple(fields.get_strings(written, "changedRedactions")) if "changedRedactions" in written else None
        ),
        bound_to=tuple(fields.get_strings(written, "boundTo")),
        withheld=_read_fingerprint(written, "withheld"),
        pinned=tuple(fields.get_strings(written, "pinned")),
        edited_at=fields.moment(written, "editedAt"),
        listed_at=fields.moment(written, "listedAt"),
        only_scalings=fields.flag(written, "onlyScalings") is True,
    )


def _read_fingerprint(written: dict[str, Any], key: str) -> str:
    """Return a fingerprint only if it is well formed, because it becomes part of a command."""
    return text if _FINGERPRINT.fullmatch(text := fields.text(written, key)) else ""
