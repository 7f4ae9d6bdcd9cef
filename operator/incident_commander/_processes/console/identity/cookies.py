"""Encrypted, expiring cookies that scripts in the page cannot read."""

import base64
import json
import secrets
from collections.abc import Callable
from datetime import datetime
from math import ceil
from typing import Any

from cryptography.fernet import Fernet, InvalidToken, MultiFernet
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from starlette.requests import HTTPConnection
from starlette.responses import Response
from yarl import URL

from incident_commander._processes.console.identity.origin import get_expected_origin
from incident_commander._processes.console.identity.packing import pack, unpack
from incident_commander._processes.console.identity.settings import ConsoleSettings, build_setting_error, read_secret
from incident_commander._processes.console.rest.problems import ApiError

_MIN_KEY_LENGTH = 32
_MAX_PART_BYTES, _MAX_PARTS = 3800, 2
"""Browsers drop a cookie above 4,096 bytes. nginx and the websockets library reject a header line above 8,192."""


class EncryptedCookie:
    """A JSON value in one or more cookies. It opens only with the same purpose, key and identity settings."""

    def __init__(self, purpose: str, settings: ConsoleSettings, now: Callable[[], datetime]) -> None:
        # Consoles under different paths of one host share their cookies.
        self._purpose = purpose + settings.base_path.replace("/", ".")
        self._public_url = settings.origin
        self._now = now
        context = json.dumps([purpose, settings.auth, settings.url, settings.oidc_issuer, settings.oidc_client_id])
        keys = (HKDF(SHA256(), 32, None, context.encode()).derive(key.encode()) for key in _load_keys(settings))
        self._cipher = MultiFernet([Fernet(base64.urlsafe_b64encode(key)) for key in keys])

    def read(self, connection: HTTPConnection) -> Any:
        """Return the value, or None if it is missing, modified or expired."""
        text = "".join(connection.cookies.get(name, "") for name in self._get_names(connection))
        try:
            expires_at, value = json.loads(unpack(self._cipher.decrypt(text + "=" * (-len(text) % 4))))
        except InvalidToken, ValueError:
            return None
        return value if self._now().timestamp() < expires_at else None

    def write(self, connection: HTTPConnection, response: Response, value: object, seconds: float) -> None:
        """Store the value for ``seconds``. Raises ``ApiError`` if it is too large."""
        content = json.dumps([self._now().timestamp() + seconds, value]).encode()
        text = self._cipher.encrypt(pack(content)).decode().rstrip("=")
        if len(text) > _MAX_PARTS * _MAX_PART_BYTES:
            advice = "have the identity provider include fewer groups, or use impersonation"
            raise ApiError(422, "TokenTooLarge", "the token does not fit into the session cookie", advice)
        self._set_parts(connection, response, text, ceil(seconds))

    def clear(self, connection: HTTPConnection, response: Response) -> None:
        """Delete the value."""
        self._set_parts(connection, response, "", 0)

    def _set_parts(self, connection: HTTPConnection, response: Response, text: str, seconds: int) -> None:
        for number, name in enumerate(self._get_names(connection)):
            part = text[number * _MAX_PART_BYTES : (number + 1) * _MAX_PART_BYTES]
            if part or name in connection.cookies:
                secure = name.startswith("__Host-")
                response.set_cookie(name, part, seconds if part else 0, secure=secure, httponly=True, samesite="lax")

    def _get_names(self, connection: HTTPConnection) -> list[str]:
        """Return the parts' names. On loopback they include the port, because all ports share their cookies."""
        origin = get_expected_origin(connection, self._public_url)
        prefix = "__Host-ic" if origin.startswith("https:") else f"ic-{URL(origin).port}"
        return [f"{prefix}-{self._purpose}-{number}" for number in range(_MAX_PARTS)]


def _load_keys(settings: ConsoleSettings) -> list[str]:
    # A kubeconfig session names no user, so it must not be valid for any other process.
    if settings.session_key_file is None or settings.auth == "kubeconfig":
        return [secrets.token_urlsafe()]
    keys = read_secret("session_key_file", settings.session_key_file).split()
    if any(len(key) < _MIN_KEY_LENGTH for key in keys):
        problem = f"has a key shorter than {_MIN_KEY_LENGTH} characters; create one with `openssl rand -hex 32`"
        raise build_setting_error("session_key_file", problem)
    return keys
