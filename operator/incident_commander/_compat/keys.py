"""Deprecated key conversion."""

from __future__ import annotations

from typing import TYPE_CHECKING

from incident_commander.api.agent import PublicKey

if TYPE_CHECKING:
    from securesystemslib.signer import SSlibKey


def verifier(key: PublicKey) -> SSlibKey:
    """Return the key as a securesystemslib key. That package must be installed."""
    from securesystemslib.signer import SSlibKey

    return SSlibKey(key.key_id, "ed25519", "ed25519", {"public": key.public_key})
