"""The gateway's TLS certificate, reloaded when its files change, for example after a cert-manager renewal."""

import asyncio
import ssl
from dataclasses import dataclass
from pathlib import Path

import structlog

from incident_commander.errors import ConfigurationError

_POLL_SECONDS = 30.0
_log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class TlsFiles:
    """Certificate chain and private key, PEM."""

    certificate: Path
    key: Path


class Certificate:
    """An SSL context whose certificate can be replaced for new connections."""

    def __init__(self, files: TlsFiles) -> None:
        """Load the files. Raises ``ConfigurationError`` if they are missing or invalid."""
        self._files = files
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.minimum_version = ssl.TLSVersion.TLSv1_2
        try:
            self._load()
        except (OSError, ssl.SSLError) as error:
            raise ConfigurationError(
                f"gateway: TLS certificate {files.certificate} with key {files.key} cannot be used ({error}); "
                "name the PEM files of a Secret of type kubernetes.io/tls"
            ) from error

    def renew(self) -> bool:
        """Reload the files if they changed, and return True on success. Invalid files leave the old certificate."""
        try:
            if self._read_mtimes() == self._loaded_mtimes:
                return False
            self._load()
        except (OSError, ssl.SSLError) as error:
            _log.warning("The new TLS certificate cannot be used; the old one stays", error=str(error))
            return False
        _log.info("The TLS certificate was renewed", file=str(self._files.certificate))
        return True

    async def watch(self) -> None:
        """Poll for a renewed certificate until cancelled."""
        while True:
            await asyncio.sleep(_POLL_SECONDS)
            self.renew()

    def _load(self) -> None:
        mtimes = self._read_mtimes()
        self.context.load_cert_chain(self._files.certificate, self._files.key)
        self._loaded_mtimes = mtimes

    def _read_mtimes(self) -> tuple[int, int]:
        return self._files.certificate.stat().st_mtime_ns, self._files.key.stat().st_mtime_ns
