"""The venue's certificate authority, which issues the gateways' TLS certificates.

Called wherever a gateway's directory is written, and by `oms cluster certificates`. The authority
is created at its first use, in the directory that has the owner's key. Its private key never leaves
that directory. A gateway's key and certificate share one file, so that a renewal is one rename.
"""

import datetime as dt
from collections.abc import Collection, Iterable, Sequence
from ipaddress import ip_address
from pathlib import Path
from typing import Final

lazy from cryptography import x509
lazy from cryptography.hazmat.primitives import hashes, serialization
lazy from cryptography.hazmat.primitives.asymmetric import ec

from oms.config import is_name, read_utf8
from oms.config.tls import READ, issued_file
from oms.datadir.cluster_file import ClusterFile
from oms.datadir.folder import write_if_changed
from oms.errors import StorageError
from oms.runtime.atomic_files import write_whole

TRUSTED_FILE: Final = "ca.pem"  # Clients trust this certificate.
_SIGNER_FILE: Final = "keys/tls-authority.pem"  # The authority's private key and certificate.
NAMES_FILE: Final = "certificate-names.txt"  # Every certificate also has these names.
_LOOPBACK: Final = ("localhost", "127.0.0.1", "::1")  # These serve tunnels and published ports.
_CLOCK_SKEW: Final = dt.timedelta(days=1)
_GATEWAY_LIFE: Final = dt.timedelta(days=3650)
_AUTHORITY_LIFE: Final = 3 * _GATEWAY_LIFE


def issue_for_hosts(
    operators: Path, cluster: ClusterFile, gateways: Collection[str]
) -> dict[str, bytes]:
    """Return a new file for each of these gateways, by its name in `keys/`."""
    return {
        issued_file(one.name): issue(operators, one.name, [one.host])
        for one in cluster.gateways
        if one.name in gateways
    }


def issue(data: Path, gateway: str, hosts: Iterable[str]) -> bytes:
    """Return a new private key, its certificate and the authority's. Raises: SettingsError."""
    signer, authority = _load_or_create(data)
    key = ec.generate_private_key(ec.SECP256R1())
    names = [
        x509.DNSName(name.encode("idna").decode().rstrip("."))
        if is_name(name)
        else x509.IPAddress(ip_address(name))
        for name in dict.fromkeys([*hosts, *saved_names(data), *_LOOPBACK])
    ]
    issuer = x509.AuthorityKeyIdentifier.from_issuer_public_key(signer.public_key())
    purposes = x509.ExtendedKeyUsage([x509.oid.ExtendedKeyUsageOID.SERVER_AUTH])
    certificate = (
        _builder(f"Quorate gateway {gateway}", key, authority)
        .add_extension(x509.SubjectAlternativeName(names), critical=False)
        .add_extension(issuer, critical=False)
        .add_extension(purposes, critical=False)
        .sign(signer, hashes.SHA256())
    )
    return _key_pem(key) + _pem(certificate) + _pem(authority)


def saved_names(data: Path) -> list[str]:
    path = data / NAMES_FILE
    return read_utf8(path).split() if path.exists() else []


def save_names(data: Path, names: Sequence[str]) -> None:
    """Add host names or addresses to every certificate that is issued from now on."""
    if names:
        every = dict.fromkeys([*saved_names(data), *names])
        write_whole(data / NAMES_FILE, "".join(f"{name}\n" for name in every))


def _load_or_create(data: Path) -> tuple[ec.EllipticCurvePrivateKey, x509.Certificate]:
    secret, trusted = data / _SIGNER_FILE, data / TRUSTED_FILE
    if not secret.exists() and not trusted.exists():
        write_whole(secret, _new_authority())
    try:
        content = secret.read_bytes()
        key = serialization.load_pem_private_key(content, None)
        certificate = x509.load_pem_x509_certificate(content)
    except (FileNotFoundError, ValueError) as error:
        raise StorageError(
            what=f"cannot use the certificate authority in {secret}",
            why=str(error),
            do=f"restore the file from a copy; or delete it and {trusted}, run `oms cluster"
            " certificates`, and give every client the new authority's certificate",
            read=READ,
        ) from error
    assert isinstance(key, ec.EllipticCurvePrivateKey), "`_new_authority` has written the file"
    write_if_changed(trusted, _pem(certificate).decode())
    return key, certificate


def _new_authority() -> bytes:
    key = ec.generate_private_key(ec.SECP256R1())
    # The name is unique, so that a client can trust several venues.
    identifier = x509.SubjectKeyIdentifier.from_public_key(key.public_key()).digest.hex()[:16]
    builder = _builder(f"Quorate venue authority {identifier}", key, None)
    return _key_pem(key) + _pem(builder.sign(key, hashes.SHA256()))


def _builder(
    name: str, key: ec.EllipticCurvePrivateKey, issuer: x509.Certificate | None
) -> x509.CertificateBuilder:
    """Begin a certificate with the extensions that strict verification requires.

    Without `issuer`, the certificate is the authority's own.
    """
    is_authority, now = issuer is None, dt.datetime.now(dt.UTC)
    subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
    usage = x509.KeyUsage(
        digital_signature=True,
        content_commitment=False,
        key_encipherment=False,
        data_encipherment=False,
        key_agreement=False,
        key_cert_sign=is_authority,
        crl_sign=is_authority,
        encipher_only=False,
        decipher_only=False,
    )
    constraints = x509.BasicConstraints(ca=is_authority, path_length=0 if is_authority else None)
    return (
        x509.CertificateBuilder()
        .subject_name(subject)
        .issuer_name(subject if issuer is None else issuer.subject)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - _CLOCK_SKEW)
        .not_valid_after(now + (_AUTHORITY_LIFE if is_authority else _GATEWAY_LIFE))
        .add_extension(constraints, critical=True)
        .add_extension(usage, critical=True)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
    )


def _pem(certificate: x509.Certificate) -> bytes:
    return certificate.public_bytes(serialization.Encoding.PEM)


def _key_pem(key: ec.EllipticCurvePrivateKey) -> bytes:
    return key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )
