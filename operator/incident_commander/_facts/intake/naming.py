"""Deterministic Incident names and correlation hashes."""

import hashlib
import re
from collections.abc import Iterator, Mapping
from datetime import datetime

from incident_commander.api.meta import TargetRef, format_time

_PREFIX_LENGTH = 40
_HASH_LENGTH = 10
_LANE_HASH_LENGTH = 20
_NOT_IN_NAMES = re.compile(r"[^a-z0-9]+")
STORM_PREFIX = "alert-storm"
_IGNORED_LABELS = frozenset({"severity", "prometheus", "prometheus_replica", "replica", "__replica__"})


def target_hash(target: TargetRef) -> str:
    """Return the ``incidentcommander.io/target`` label value. It is unchanged if the object is recreated."""
    group = target.api_version.split("/", 1)[0] if "/" in target.api_version else ""
    return _hash_parts("Target", group, target.kind, target.namespace or "", target.name)[:_LANE_HASH_LENGTH]


def labels_hash(namespace: str, labels: Mapping[str, str]) -> str:
    """Return the correlation hash of an alert without a target.

    Severity and Prometheus replica labels are excluded, because they vary for the same fault.
    """
    parts = (text for name in sorted(labels) if name not in _IGNORED_LABELS for text in (name, labels[name]))
    return _hash_parts("Labels", namespace, *parts)[:_LANE_HASH_LENGTH]


def storm_hash(namespace: str) -> str:
    """Return the correlation hash of a namespace's alert storms."""
    return _hash_parts("Storm", namespace)[:_LANE_HASH_LENGTH]


def incident_names(prefix: str, lane_hash: str, group_key: str, starts_at: datetime, fingerprint: str) -> Iterator[str]:
    """Yield candidate Incident names (DNS-1123 labels), which are the same on every gateway replica.

    The first does not depend on the fingerprint. The others are for when a terminal Incident already has that name.
    """
    readable = _NOT_IN_NAMES.sub("-", prefix.lower()).strip("-")[:_PREFIX_LENGTH].strip("-") or "incident"
    parts = ("Incident", lane_hash, group_key, format_time(starts_at))
    yield f"{readable}-{_hash_parts(*parts)[:_HASH_LENGTH]}"
    for ordinal in range(1, 1000):
        yield f"{readable}-{_hash_parts(*parts, fingerprint, str(ordinal))[:_HASH_LENGTH]}"


def short_hash(text: str) -> str:
    """Return a 16-digit hex hash of the text."""
    return _hash_parts(text)[:16]


def _hash_parts(*parts: str) -> str:
    return hashlib.sha256("\x00".join(parts).encode("utf-8", "surrogatepass")).hexdigest()
