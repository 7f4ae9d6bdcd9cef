"""Deduplication of alerts that an Incident counts but does not record."""

import base64
import binascii
import json
from collections.abc import Mapping
from dataclasses import dataclass, field, replace

from incident_commander._facts.intake.fingerprint import KEY_BYTES
from incident_commander._facts.intake.naming import short_hash
from incident_commander.api.names import GROUP

ANNOTATION_OMITTED = f"{GROUP}/omitted-alerts"
"""On an Incident: what makes up ``spec.omittedAlerts``, as compact JSON. Written by the gateway only."""

MAX_TRACKED_FIRINGS = 2048
"""The most firings deduplicated per Incident (16 KiB). Further ones are counted each time they are sent."""
MAX_TRACKED_GROUPS = 16


@dataclass(frozen=True, slots=True)
class Omitted:
    """An Incident's omitted alerts. ``truncated`` maps each group key's hash to its highest ``truncatedAlerts``."""

    total: int = 0
    firings: frozenset[bytes] = frozenset()
    truncated: Mapping[str, int] = field(default_factory=dict)

    def contains(self, key: bytes) -> bool:
        """Return True if the alert with this deduplication key is already counted as omitted."""
        return key in self.firings

    def with_firing(self, key: bytes) -> Omitted:
        """Return a copy that counts one more omitted alert, identified by its deduplication key."""
        firings = self.firings | {key} if len(self.firings) < MAX_TRACKED_FIRINGS else self.firings
        return replace(self, total=self.total + 1, firings=firings)

    def with_truncated(self, group_key: str, count: int) -> Omitted:
        """Return a copy that includes a group's ``truncatedAlerts``. Only the highest value per group is counted."""
        group = short_hash(group_key)
        before = self.truncated.get(group, 0)
        if count <= before:
            return self
        truncated = dict(self.truncated)
        if group in truncated or len(truncated) < MAX_TRACKED_GROUPS:
            truncated[group] = count
        return replace(self, total=self.total + count - before, truncated=truncated)

    def to_text(self) -> str:
        """Serialise deterministically for the annotation."""
        text = base64.b64encode(b"".join(sorted(self.firings))).decode("ascii")
        return json.dumps({"firings": text, "truncated": dict(self.truncated)}, separators=(",", ":"), sort_keys=True)

    @classmethod
    def from_text(cls, text: str, total: int) -> Omitted:
        """Parse the annotation and ``spec.omittedAlerts``. If it is malformed, alerts may be counted twice."""
        try:
            value = json.loads(text)
            packed = base64.b64decode(value.get("firings", ""), validate=True)
            truncated = {str(group): int(count) for group, count in value.get("truncated", {}).items()}
        except ValueError, TypeError, AttributeError, binascii.Error:
            return cls(total)
        keys = (packed[at : at + KEY_BYTES] for at in range(0, len(packed) - KEY_BYTES + 1, KEY_BYTES))
        return cls(total, frozenset(keys), truncated)
