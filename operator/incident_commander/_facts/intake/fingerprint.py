"""The identity of an alert's label set, and of one firing of it."""

import hashlib
from collections.abc import Mapping
from datetime import datetime

from incident_commander.api.meta import format_time

_OFFSET = 0xCBF29CE484222325
_PRIME = 0x100000001B3
_MASK = 0xFFFFFFFFFFFFFFFF
_SEPARATOR = b"\xff"

KEY_BYTES = 6


def compute_fingerprint(labels: Mapping[str, str]) -> str:
    """Compute Alertmanager's fingerprint: FNV-1a (64 bit) over the sorted labels, 16 hex digits.

    Source: prometheus/common, model/signature.go (``labelSetToFingerprint``).
    """
    total = _OFFSET
    for name in sorted(labels, key=_encode):
        for byte in _encode(name) + _SEPARATOR + _encode(labels[name]) + _SEPARATOR:
            total = (total ^ byte) * _PRIME & _MASK
    return f"{total:016x}"


def firing_key(alert_fingerprint: str, starts_at: datetime) -> bytes:
    """Return a six-byte key for one firing of an alert that is counted but not recorded.

    The collision probability among an Incident's 2,048 keys is below 10^-8.
    """
    text = f"{alert_fingerprint}\x00{format_time(starts_at)}"
    return hashlib.sha256(_encode(text)).digest()[:KEY_BYTES]


def _encode(text: str) -> bytes:
    return text.encode("utf-8", "surrogatepass")
