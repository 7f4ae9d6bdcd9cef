"""Describe Secrets and certificates without their content. Pure."""

import re
from base64 import b64decode
from contextlib import suppress

lazy from cryptography import x509

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander.api.names import GROUP

KEY_SUMMARY = f"{GROUP}/key-summary"
"""The field in which a bundle's Secret has the result of ``describe_secret_keys``."""
CERTIFICATE = re.compile(r"-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----")


def describe_certificate(pem: str) -> str:
    """Return a marker with a certificate's validity period."""
    try:
        certificate = x509.load_pem_x509_certificate(pem.encode())
    except ValueError, x509.InvalidVersion:
        return "[REDACTED:certificate] malformed"
    start, end = certificate.not_valid_before_utc, certificate.not_valid_after_utc
    return f"[REDACTED:certificate] valid from {start:%Y-%m-%dT%H:%M:%SZ} to {end:%Y-%m-%dT%H:%M:%SZ}"


def describe_secret_keys(secret: Object) -> list[str]:
    """Describe each key by the last write of its field manager and, for certificates, their dates."""
    lines = []
    for key, value in fields.strings(secret, "data").items():
        details = [
            f"set by {fields.text(entry, 'manager')}, whose last write was at {fields.text(entry, 'time')}"
            for entry in fields.items(secret, "metadata", "managedFields")
            if any(f"f:{key}" in fields.mapping(entry, "fieldsV1", part) for part in ("f:data", "f:stringData"))
        ]
        with suppress(ValueError):
            details += map(describe_certificate, CERTIFICATE.findall(b64decode(value).decode())[:3])
        lines.append(f"{key} ({'; '.join(details)})" if details else key)
    return fields.get_strings(secret, KEY_SUMMARY) or lines
