"""Encrypt one message for the holder of an X25519 key. Admission, not encryption, proves the sender."""

import base64

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey, X25519PublicKey
from cryptography.hazmat.primitives.ciphers.aead import ChaCha20Poly1305
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

_KEY_BYTES = 32
_NONCE = bytes(12)
"""Each message has its own key."""


def encrypt(message: bytes, public_key: bytes) -> str:
    """Return a new public key followed by the ciphertext, in base64. Raises ``ValueError`` for an invalid key."""
    key = X25519PrivateKey.generate()
    ciphertext = _derive_cipher(key, public_key).encrypt(_NONCE, message, None)
    return base64.b64encode(key.public_key().public_bytes_raw() + ciphertext).decode()


def decrypt(encoded: str, key: X25519PrivateKey) -> bytes:
    """Return the message, or raise ``ValueError``."""
    data = base64.b64decode(encoded)
    try:
        return _derive_cipher(key, data[:_KEY_BYTES]).decrypt(_NONCE, data[_KEY_BYTES:], None)
    except InvalidTag:
        raise ValueError("the message was encrypted for another key") from None


def _derive_cipher(key: X25519PrivateKey, peer: bytes) -> ChaCha20Poly1305:
    context = b"ChangeQuery" + b"".join(sorted((key.public_key().public_bytes_raw(), peer)))
    secret = key.exchange(X25519PublicKey.from_public_bytes(peer))
    return ChaCha20Poly1305(HKDF(SHA256(), _KEY_BYTES, None, context).derive(secret))
