"""Certificates for `localhost` and 127.0.0.1, good for a day."""

import io
from datetime import UTC, datetime, timedelta
from ipaddress import ip_address
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ec import (
    SECP256R1,
    EllipticCurvePrivateKey,
    generate_private_key,
)
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPrivateKey
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from oms.config import GatewaySettings
from oms.gateways.certificate import Certificate
from oms.runtime.process_log import Log

PrivateKey = EllipticCurvePrivateKey | RSAPrivateKey


def make_certificate(
    file: Path, serial: int = 1, *, key: PrivateKey | None = None, age_days: int = 0
) -> PrivateKey:
    """Write certificate and key to one PEM file. The default is a new ECDSA key."""
    key = key or generate_private_key(SECP256R1())
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "localhost")])
    names = [x509.DNSName("localhost"), x509.IPAddress(ip_address("127.0.0.1"))]
    now = datetime.now(UTC) - timedelta(age_days)
    certificate = (
        x509.CertificateBuilder(name, name, key.public_key(), serial, now, now + timedelta(1))
        .add_extension(x509.SubjectAlternativeName(names), critical=False)
        .sign(key, SHA256())
    )
    private = key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    file.write_bytes(certificate.public_bytes(Encoding.PEM) + private)
    return key


def certificate_in(
    file: Path, log: io.StringIO | None = None, key_types: tuple[str, ...] = ()
) -> Certificate:
    """The file as a gateway loads it."""
    settings = GatewaySettings("g1", "1", "127.0.0.1:0", [], "", tls_certificate=str(file))
    return Certificate(settings, Log("g1", log or io.StringIO()), key_types)
