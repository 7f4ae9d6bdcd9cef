"""Client TLS that behaves the same on all Python versions."""

from __future__ import annotations

import ssl
from pathlib import Path
from typing import Any


class ClientTls(ssl.SSLContext):
    """A TLS context that verifies certificates as Go does, against a given CA or the system trust store.

    Since Python 3.13, ``ssl.create_default_context`` requires extensions that many private CAs omit, including those of
    EKS. Signatures, validity and host names are still checked.
    """

    server_name: str | None
    """Overrides the host name that the certificate must match."""

    def __new__(cls, *_: object, **__: object) -> ClientTls:
        """Create a client context. ``ssl.SSLContext`` takes the protocol here rather than in ``__init__``."""
        return super().__new__(cls, ssl.PROTOCOL_TLS_CLIENT)

    def __init__(self, ca_file: str | Path | None = None, *, pem: str = "", server_name: str | None = None) -> None:
        """Load the CA from a file or inline ``pem``. Raises ``OSError`` or ``ssl.SSLError`` if it is invalid."""
        self.server_name = server_name
        self.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
        if ca_file is None and not pem:
            self.load_default_certs()
        else:
            self.load_verify_locations(ca_file, cadata=pem or None)

    def disable_verification(self) -> None:
        """Disable certificate verification, for ``insecure-skip-tls-verify``."""
        self.check_hostname = False
        self.verify_mode = ssl.CERT_NONE

    def wrap_bio(self, *ends: Any, **options: Any) -> ssl.SSLObject:
        """Apply the ``server_name`` override. asyncio calls this for each connection."""
        options["server_hostname"] = self.server_name or options["server_hostname"]
        return super().wrap_bio(*ends, **options)
