"""An agent's Ed25519 signing key, and its public key as stored in ``Agent.spec``."""

import hashlib
from datetime import datetime
from typing import Self

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    NoEncryption,
    PrivateFormat,
    load_pem_private_key,
)

from incident_commander.api.agent import PublicKey
from incident_commander.errors import ConfigurationError


def key_id_of(public_key: str) -> str:
    """Return the key id: the hex SHA-256 of the raw bytes of a hex-encoded public key.

    The id is derived from the key, so it cannot be made to refer to another key.
    """
    return hashlib.sha256(bytes.fromhex(public_key)).hexdigest()


def verify(key: PublicKey, signature: bytes, data: bytes) -> None:
    """Verify a signature. Raises ``InvalidSignature``, or ``ValueError`` for a malformed key."""
    Ed25519PublicKey.from_public_bytes(bytes.fromhex(key.public_key)).verify(signature, data)


class SigningKey:
    """A private key. Its ``repr`` never includes the key material."""

    def __init__(self, private_key: Ed25519PrivateKey) -> None:
        self._private_key = private_key
        self._public_key = private_key.public_key().public_bytes_raw().hex()
        self.key_id = key_id_of(self._public_key)

    @classmethod
    def generate(cls) -> Self:
        """Generate a random key."""
        return cls(Ed25519PrivateKey.generate())

    @classmethod
    def from_seed(cls, seed: bytes) -> Self:
        """Derive a key from a 32-byte seed, for reproducible rehearsals."""
        return cls(Ed25519PrivateKey.from_private_bytes(seed))

    @classmethod
    def from_pem(cls, pem: bytes) -> Self:
        """Read an unencrypted PKCS#8 PEM. Raises ConfigurationError for anything else."""
        try:
            key = load_pem_private_key(pem, None)
        except (ValueError, TypeError, UnsupportedAlgorithm) as error:
            raise ConfigurationError(
                f"the signing key is not an unencrypted PKCS#8 PEM ({error}); make one with `incident-commander keygen`"
            ) from None
        if not isinstance(key, Ed25519PrivateKey):
            raise ConfigurationError(
                f"the signing key is {type(key).__name__}, not Ed25519; make one with `incident-commander keygen`"
            )
        return cls(key)

    def to_pem(self) -> bytes:
        """Return the key as unencrypted PKCS#8 PEM. Store it in a Secret that only this agent's pod mounts."""
        return self._private_key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())

    def sign(self, data: bytes) -> bytes:
        """Return the deterministic 64-byte signature of ``data``."""
        return self._private_key.sign(data)

    def public_key(self, not_before: datetime, not_after: datetime) -> PublicKey:
        """Return the entry for ``Agent.spec.publicKeys``, valid from ``not_before`` until ``not_after``."""
        return PublicKey(key_id=self.key_id, public_key=self._public_key, not_before=not_before, not_after=not_after)

    def __repr__(self) -> str:
        return f"SigningKey({self.key_id[:12]})"
