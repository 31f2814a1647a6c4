"""Writes the files with which a FIX engine verifies a gateway's TLS certificate.

Called by `fix_settings.py`. The gateway's file may also contain its private key, which is never
copied.
"""

from pathlib import Path
from typing import Final

lazy from cryptography import x509
lazy from cryptography.hazmat.primitives import serialization
lazy from cryptography.hazmat.primitives.serialization import pkcs12

CERTIFICATE: Final = "certificate.pem"
_TRUST_STORE: Final = "truststore.p12"
_STORE_PASSWORD: Final = "changeit"  # noqa: S105 - Java requires one, and the store has no secret.

# The keys of the trust store are those of QuickFIX/J. SocketCAFile is that of quickfixgo, and
# CertificationAuthoritiesFile that of QuickFIX.
_SETTINGS: Final = f"""\
SocketUseSSL=Y
SocketTrustStore={{folder}}/{_TRUST_STORE}
SocketTrustStorePassword={_STORE_PASSWORD}
TrustStoreType=PKCS12
SocketCAFile={{folder}}/{CERTIFICATE}
CertificationAuthoritiesFile={{folder}}/{CERTIFICATE}
"""


def write_trust(folder: Path, certificate_file: str) -> str:
    """Write the files, and return the engine's TLS settings. Without TLS, both are absent."""
    if not certificate_file:
        (folder / CERTIFICATE).unlink(missing_ok=True)
        return ""
    chain = x509.load_pem_x509_certificates(Path(certificate_file).read_bytes())
    pem = b"".join(one.public_bytes(serialization.Encoding.PEM) for one in chain)
    (folder / CERTIFICATE).write_bytes(pem)
    store = pkcs12.serialize_java_truststore(
        [pkcs12.PKCS12Certificate(one, b"venue%d" % at) for at, one in enumerate(chain)],
        serialization.BestAvailableEncryption(_STORE_PASSWORD.encode()),
    )
    (folder / _TRUST_STORE).write_bytes(store)
    return _SETTINGS.format(folder=folder)
