"""Translate a libpq connection URI into asyncpg arguments.

asyncpg sends parameters that it does not know to the server as settings, and never uses the system's trust store.
"""

import os
import ssl
from collections.abc import Mapping
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, urlencode

from incident_commander._adapters.tls import ClientTls
from incident_commander.errors import ConfigurationError

_SSL_MODES = ("disable", "allow", "prefer", "require", "verify-ca", "verify-full")
_IGNORED = (
    "fallback_application_name",
    "keepalives",
    "keepalives_count",
    "keepalives_idle",
    "keepalives_interval",
    "load_balance_hosts",
    "sslcompression",
    "sslsni",
    "tcp_user_timeout",
)
"""Client tuning that does not matter for a short-lived connection."""
_UNSUPPORTED = (
    "channel_binding",
    "gssencmode",
    "hostaddr",
    "require_auth",
    "requirepeer",
    "requiressl",
    "sslcertmode",
    "sslcrldir",
)
"""Requirements that asyncpg cannot enforce. They are accepted only with a value that makes them optional."""
_OPTIONAL = ("disable", "allow", "prefer", "0")
_ENVIRONMENT = ("sslmode", "sslrootcert", "sslcert", "sslkey", "sslcrl")


def connect_arguments(url: str, ca_file: str | None, default_timeout: float) -> dict[str, Any]:
    """Return ``dsn``, ``ssl`` and ``timeout`` for ``asyncpg.connect``. Raises ``ConfigurationError``."""
    base, _, query = url.partition("?")
    parameters = {name: value for name, value in parse_qsl(query) if name not in _IGNORED}
    for name in _UNSUPPORTED:
        if parameters.pop(name, "disable") not in _OPTIONAL:
            raise ConfigurationError(
                f"url: {name} is not supported; remove it, and use sslmode=verify-full to authenticate the server"
            )
    timeout = parameters.pop("connect_timeout", "0")
    if not (timeout.isascii() and timeout.isdigit()):
        raise ConfigurationError("url: connect_timeout must be a whole number of seconds")
    defaults = {name: value for name in _ENVIRONMENT if (value := os.environ.get(f"PG{name.upper()}"))}
    try:
        tls = _tls_context(defaults | parameters, ca_file)
    except (OSError, KeyError) as error:
        raise ConfigurationError(f"caFile or an ssl parameter of url cannot be used: {error}") from error
    dsn = f"{base}?{urlencode(parameters)}" if parameters else base
    return {"dsn": dsn, "ssl": tls, "timeout": int(timeout) or default_timeout}


def _tls_context(parameters: Mapping[str, str], ca_file: str | None) -> ClientTls | None:
    """Return a verifying context, or None if asyncpg handles these parameters as libpq does."""
    mode, root = parameters.get("sslmode", "prefer").replace("_", "-"), parameters.get("sslrootcert")
    if mode not in _SSL_MODES:
        raise ConfigurationError(f"url: sslmode must be one of {', '.join(_SSL_MODES)}")
    if not ca_file and root != "system":
        if not mode.startswith("verify-"):
            return None
        if root and not Path(root).is_file():
            raise ConfigurationError(f"url: sslrootcert {root} does not exist; provide the CA as caFile")
        if root or _has_default_root():
            return None
    context = ClientTls(ca_file)
    # Any server can get a certificate from a public CA, so only a private CA makes the host name optional.
    context.check_hostname = not (ca_file and mode == "verify-ca")
    context.set_alpn_protocols(["postgresql"])
    if certificate := parameters.get("sslcert"):
        context.load_cert_chain(certificate, parameters.get("sslkey"), parameters.get("sslpassword", ""))
    if revoked := parameters.get("sslcrl"):
        context.load_verify_locations(revoked)
        context.verify_flags |= ssl.VERIFY_CRL_CHECK_CHAIN
    if version := parameters.get("ssl_min_protocol_version"):
        context.minimum_version = ssl.TLSVersion[version.replace(".", "_")]
    if version := parameters.get("ssl_max_protocol_version"):
        context.maximum_version = ssl.TLSVersion[version.replace(".", "_")]
    return context


def _has_default_root() -> bool:
    """Return True if libpq's default root CA certificate file exists."""
    try:
        return (Path.home() / ".postgresql/root.crt").is_file()
    except RuntimeError, OSError:  # a container's user may have no home directory
        return False
