"""Credentials, tenant headers and CA for Prometheus or its proxy."""

import re
import ssl
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

from incident_commander._adapters.secret_files import read_secret_file
from incident_commander._adapters.text_files import read_text_file
from incident_commander._adapters.tls import ClientTls
from incident_commander.errors import ConfigurationError, MetricsUnavailable
from incident_commander.settings import PREFIX, Settings

_HEADER = re.compile(r"(?P<name>[!#$%&'*+.^_`|~0-9A-Za-z-]+)[ \t]*:[ \t]*(?P<value>[^\x00-\x08\x0a-\x1f\x7f]*)")


@dataclass(frozen=True, slots=True)
class PrometheusAccess:
    """Prometheus access settings. ``ca_file`` (PEM) replaces the system trust store.

    Files are read for each request, so that they may be rotated. ``headers_file`` has one ``Name: value`` a line.
    """

    token_file: Path | None = None
    ca_file: Path | None = None
    headers: Mapping[str, str] = field(default_factory=dict)
    headers_file: Path | None = None
    ca: str = ""
    """Inline PEM alternative to ``ca_file``, for callers that read a Secret."""
    sigv4_region: str | None = None
    """The AWS Region for which clients sign each request, or None to send it unsigned."""

    def __post_init__(self) -> None:
        setting = f"{PREFIX}PROMETHEUS_SIGV4_REGION"
        if self.sigv4_region and not re.fullmatch(r"[a-z]+(-[a-z]+)+-[0-9]+", self.sigv4_region):
            raise ConfigurationError(f"{setting} is {self.sigv4_region!r}; it must be a Region such as eu-central-1")
        if self.sigv4_region and self.token_file:
            raise ConfigurationError(f"{setting} and {PREFIX}PROMETHEUS_TOKEN_FILE are both set; set one of them")

    @classmethod
    def of(cls, settings: Settings) -> PrometheusAccess:
        """Create an instance from the process settings."""
        return cls(
            settings.prometheus_token_file,
            settings.prometheus_ca_file,
            settings.prometheus_headers,
            settings.prometheus_headers_file,
            sigv4_region=settings.prometheus_sigv4_region,
        )

    def read_headers(self) -> dict[str, str]:
        """Return the request headers. Raises ``MetricsUnavailable`` naming the invalid setting."""
        headers = dict(self.headers)
        if self.headers_file is not None:
            for number, line in enumerate(_read_headers_file(self.headers_file).splitlines(), 1):
                header = _HEADER.fullmatch(line.strip())
                if header is not None:
                    headers[header["name"]] = header["value"]
                elif line.strip():
                    raise MetricsUnavailable(
                        f"{PREFIX}PROMETHEUS_HEADERS_FILE: line {number} of {self.headers_file} is not a header such "
                        "as X-Scope-OrgID: team-a"
                    )
        if self.token_file is not None:
            headers["Authorization"] = f"Bearer {_read_token(self.token_file)}"
        return headers

    def tls(self) -> ClientTls:
        """Build the TLS context. Raises ``ConfigurationError`` naming the invalid CA file."""
        try:
            return ClientTls(self.ca_file, pem=self.ca)
        except (OSError, ssl.SSLError) as error:
            raise ConfigurationError(
                f"{PREFIX}PROMETHEUS_CA_FILE: {self.ca_file or 'its Secret'} cannot be used ({error}); "
                "it must be a CA certificate, PEM"
            ) from error


def _read_token(path: Path) -> str:
    try:
        return read_secret_file(path, allow_empty=True)
    except OSError as error:
        raise MetricsUnavailable(f"{PREFIX}PROMETHEUS_TOKEN_FILE: {error}") from error


def _read_headers_file(path: Path) -> str:
    try:
        return read_text_file(path)
    except OSError as error:
        raise MetricsUnavailable(f"{PREFIX}PROMETHEUS_HEADERS_FILE: {error}") from error
