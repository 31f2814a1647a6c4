"""Creates the certificate authority that one start of a bot trusts, and the exchanges' certificate.

The authority can sign only for the exchanges' domains. Its key signs these two certificates and is
then discarded, so it is never stored.
"""

from datetime import UTC, datetime, timedelta
from typing import Final, NamedTuple

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    NoEncryption,
    PrivateFormat,
    pkcs12,
)
from cryptography.x509.oid import ExtendedKeyUsageOID

from oms.testvenue.bots.exchanges.names import DOMAINS, ZONES

_AUTHORITY: Final = "Quorate test authority"
_SERVER: Final = "Quorate test venue"
_BACKDATED: Final = timedelta(days=1)
_LIFETIME: Final = timedelta(days=365)
_SIGNS_CERTIFICATES: Final = x509.KeyUsage(
    digital_signature=False,
    content_commitment=False,
    key_encipherment=False,
    data_encipherment=False,
    key_agreement=False,
    key_cert_sign=True,
    crl_sign=True,
    encipher_only=False,
    decipher_only=False,
)


class Certificates(NamedTuple):
    """The contents of the files for the bot and for the TLS server."""

    authority_pem: bytes
    java_store: bytes  # The authority as a PKCS #12 trust store without a password.
    server_pem: bytes  # The server's private key and its certificate.


def create_certificates() -> Certificates:
    authority_key, server_key = (ec.generate_private_key(ec.SECP256R1()) for _ in range(2))
    constraints = x509.NameConstraints([x509.DNSName(domain) for domain in DOMAINS], None)
    authority = (
        _builder(_AUTHORITY, authority_key.public_key(), issuer_key=authority_key.public_key())
        .add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
        .add_extension(_SIGNS_CERTIFICATES, critical=True)
        .add_extension(constraints, critical=True)
        .sign(authority_key, hashes.SHA256())
    )
    names = [x509.DNSName(name) for zone in ZONES for name in (zone, f"*.{zone}")]
    usage = x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH])
    server = (
        _builder(_SERVER, server_key.public_key(), issuer_key=authority_key.public_key())
        .add_extension(x509.SubjectAlternativeName(names), critical=False)
        .add_extension(usage, critical=False)
        .sign(authority_key, hashes.SHA256())
    )
    private = server_key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    trusted = [pkcs12.PKCS12Certificate(authority, b"quorate")]
    return Certificates(
        authority_pem=authority.public_bytes(Encoding.PEM),
        java_store=pkcs12.serialize_java_truststore(trusted, NoEncryption()),
        server_pem=private + server.public_bytes(Encoding.PEM),
    )


def _builder(
    subject: str, key: ec.EllipticCurvePublicKey, *, issuer_key: ec.EllipticCurvePublicKey
) -> x509.CertificateBuilder:
    """Strict verifiers, such as Python's, require both key identifiers."""
    now = datetime.now(UTC)
    issuer_id = x509.AuthorityKeyIdentifier.from_issuer_public_key(issuer_key)
    return (
        x509.CertificateBuilder()
        .issuer_name(_name(_AUTHORITY))
        .subject_name(_name(subject))
        .public_key(key)
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - _BACKDATED)
        .not_valid_after(now + _LIFETIME)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key), critical=False)
        .add_extension(issuer_id, critical=False)
    )


def _name(text: str) -> x509.Name:
    return x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, text)])
