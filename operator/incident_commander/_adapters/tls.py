"""Client TLS that behaves the same on all Python versions, and follows rotated certificate files."""

import hashlib
import logging
import socket
import ssl
import threading
from collections.abc import Iterable
from pathlib import Path
from typing import Any

_SETTINGS = ("verify_mode", "check_hostname", "verify_flags", "options", "minimum_version", "maximum_version")
"""The attributes that a reloaded context inherits."""
_log = logging.getLogger(__name__)


class ClientTls(ssl.SSLContext):
    """A TLS context that verifies certificates as Go does, against a given CA or the system trust store.

    Since Python 3.13, ``ssl.create_default_context`` requires extensions that many private CAs omit, including those of
    EKS. Signatures, validity and host names are still checked.

    Each new connection uses the current content of the CA, CRL and client certificate files. While one of them is
    missing or invalid, the last valid set applies. OpenSSL cannot remove a CA from a context, so connections are
    delegated to a new context after a change.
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
        self._uses_system_store = ca_file is None and not pem
        self._locations: list[tuple[Any, Any, Any]] = []
        self._certificate: tuple[Any, Any, Any] | None = None
        self._protocols: list[str] = []
        self._digests: dict[Any, bytes | None] = {}
        self._reloaded: ssl.SSLContext | None = None
        self._lock = threading.Lock()
        if not self._uses_system_store:
            self.load_verify_locations(ca_file, cadata=pem or None)
            return
        if bundle := ssl.get_default_verify_paths().cafile:
            self._digests[bundle] = _hash_file(bundle)
            self._locations.append((bundle, None, None))  # load_default_certs would ignore an invalid replacement.
        self.load_default_certs()

    def disable_verification(self) -> None:
        """Disable certificate verification, for ``insecure-skip-tls-verify``."""
        self.check_hostname = False
        self.verify_mode = ssl.CERT_NONE

    def load_verify_locations(self, cafile: Any = None, capath: Any = None, cadata: Any = None) -> None:
        """Load CA certificates or a CRL, and follow changes of ``cafile``."""
        digests = _hash_files([cafile])
        super().load_verify_locations(cafile, capath, cadata)
        self._locations.append((cafile, capath, cadata))
        self._digests |= digests

    def load_cert_chain(self, certfile: Any, keyfile: Any = None, password: Any = None) -> None:
        """Load the client certificate and key, and follow changes of their files."""
        digests = _hash_files([certfile, keyfile])
        super().load_cert_chain(certfile, keyfile, password)
        self._certificate = (certfile, keyfile, password or "")  # None would prompt for a password during a request.
        self._digests |= digests

    def set_alpn_protocols(self, alpn_protocols: Iterable[str]) -> None:
        """Set the protocols to offer, which also apply after a reload."""
        self._protocols = list(alpn_protocols)
        super().set_alpn_protocols(self._protocols)

    def wrap_bio(
        self,
        incoming: ssl.MemoryBIO,
        outgoing: ssl.MemoryBIO,
        server_side: bool = False,
        server_hostname: str | bytes | None = None,
        session: ssl.SSLSession | None = None,
    ) -> ssl.SSLObject:
        """Start an asynchronous connection with the current files and the ``server_name`` override."""
        name = self.server_name or server_hostname
        return ssl.SSLContext.wrap_bio(self._select_context(), incoming, outgoing, server_side, name, session)

    def wrap_socket(self, sock: socket.socket, *arguments: Any, **options: Any) -> ssl.SSLSocket:
        """Start a blocking connection with the current files."""
        return ssl.SSLContext.wrap_socket(self._select_context(), sock, *arguments, **options)

    def _select_context(self) -> ssl.SSLContext:
        """Return the context with the newest valid files, reloading them if their content has changed."""
        with self._lock:
            digests = _hash_files(self._digests)
            if changed := ", ".join(str(path) for path in digests if digests[path] != self._digests[path]):
                self._digests = digests
                try:
                    self._reloaded = self._load_files()
                    _log.info("TLS files were reloaded: %s", changed)
                except OSError as error:
                    _log.warning("Cannot reload %s (%s); the previous certificates remain in use", changed, error)
            if self._reloaded is None:
                return self
            self._reloaded.check_hostname = self.check_hostname  # It must be off before verify_mode can be CERT_NONE.
            for name in _SETTINGS:
                setattr(self._reloaded, name, getattr(self, name))
            if self._protocols:
                self._reloaded.set_alpn_protocols(self._protocols)
            return self._reloaded

    def _load_files(self) -> ssl.SSLContext:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        for location in self._locations:
            context.load_verify_locations(*location)
        if self._uses_system_store:
            context.load_default_certs()
        if self._certificate is not None:
            context.load_cert_chain(*self._certificate)
        return context


def _hash_files(paths: Iterable[Any]) -> dict[Any, bytes | None]:
    return {path: _hash_file(path) for path in paths if path is not None}


def _hash_file(path: Any) -> bytes | None:
    """Hash a file, or return None if it is unreadable. Size and modification time can survive a replacement."""
    try:
        with open(path, "rb") as file:
            return hashlib.file_digest(file, "sha256").digest()
    except OSError:
        return None
