"""Certificates of scenes: signed by an authority of the scene, with any dates and names."""

from datetime import UTC, datetime, timedelta

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID

from e2e.captures.recorded_cluster import Cluster

_DAY = timedelta(days=1)
VALID, EXPIRED = (-_DAY, 90 * _DAY), (-91 * _DAY, -_DAY)
"""From and until when, seen from now."""


def certificate(cluster: Cluster, service: str, *, dates: tuple[timedelta, timedelta] = VALID, name: str = "") -> None:
    """A Secret named after the Service: its certificate with the key, and who signed it."""
    authority, key = ec.generate_private_key(ec.SECP256R1()), ec.generate_private_key(ec.SECP256R1())
    root = _signed("shop authority", authority, "shop authority", authority, (-100 * _DAY, 900 * _DAY), "")
    own = _signed(name or service, key, "shop authority", authority, dates, name or service)
    private = key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )
    pem = serialization.Encoding.PEM
    texts = {"tls.pem": (own.public_bytes(pem) + private).decode(), "ca.crt": root.public_bytes(pem).decode()}
    cluster.make("/api/v1", "secrets", service, stringData=texts)


def _signed(
    subject: str,
    key: ec.EllipticCurvePrivateKey,
    issuer: str,
    by: ec.EllipticCurvePrivateKey,
    dates: tuple[timedelta, timedelta],
    host: str,
) -> x509.Certificate:
    now = datetime.now(UTC)
    names = [x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, text)]) for text in (subject, issuer)]
    made = (
        x509.CertificateBuilder()
        .subject_name(names[0])
        .issuer_name(names[1])
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now + dates[0])
        .not_valid_after(now + dates[1])
        .add_extension(x509.BasicConstraints(ca=not host, path_length=None), critical=True)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
        .add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(by.public_key()), critical=False)
    )
    if host:
        made = made.add_extension(x509.SubjectAlternativeName([x509.DNSName(host)]), critical=False)
    return made.sign(by, hashes.SHA256())
