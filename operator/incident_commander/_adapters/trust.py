"""TLS contexts that are shared by all clients of a process that trust the same file."""

import os
from functools import lru_cache
from pathlib import Path

from incident_commander._adapters.tls import ClientTls

_MAX_CONTEXTS = 32


def load_shared_tls(ca_file: str | Path | None = None) -> ClientTls:
    """Return the HTTPS context for a CA file, or for the system trust store. Callers must not modify it.

    A client that lives for one request thus keeps the last valid CA too. Raises ``OSError`` if there never was one.
    """
    if ca_file is not None:
        return _load_tls(Path(ca_file).absolute())
    return _load_tls(None, os.environ.get("SSL_CERT_FILE"), os.environ.get("SSL_CERT_DIR"))


@lru_cache(_MAX_CONTEXTS)
def _load_tls(ca_file: Path | None, *_cache_key: str | None) -> ClientTls:
    context = ClientTls(ca_file)
    context.set_alpn_protocols(["http/1.1"])
    return context
