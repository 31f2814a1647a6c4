"""Loads a gateway's TLS certificate and key, and reports why it cannot start without them.

Called by `process.py`. Changed files are loaded again and apply to new connections. Promises: while
the files are unreadable or invalid, the previous certificate stays in use and the failure is
reported; files that become readable are loaded even if their content has not changed.
"""

import os
import ssl
from collections.abc import Sequence
from pathlib import Path
from typing import Final

from oms.config import TLS_RELOAD_FAILED, GatewaySettings, SettingsError
from oms.config.tls import READ, require_protection, with_issued_certificate
from oms.errors import InvalidConfiguration
from oms.runtime.datafiles.limits import BeyondLimit, read_document
from oms.runtime.process_log import Log

_CANNOT_START: Final = "cannot start the gateway"
_PLAIN: Final = {"WRONG_VERSION_NUMBER", "HTTP_REQUEST", "UNKNOWN_PROTOCOL", "RECORD_LAYER_FAILURE"}


class _UnusableKeyError(Exception):
    """The files are valid, but the gateway cannot use the key."""

    def __init__(self, why: str, do: str) -> None:
        super().__init__(why)
        self.do = do


class Certificate:
    """The certificate of new connections. Each renewal replaces the first three attributes."""

    context: ssl.SSLContext
    pair: tuple[bytes, bytes]  # key and certificate as PEM, for libraries with their own TLS
    valid_until_s: float | None
    reload_error = ""  # why the files are not in use; empty: they are

    def __init__(self, settings: GatewaySettings, log: Log, key_types: Sequence[str] = ()) -> None:
        """`key_types`: those that the gateway can serve; empty: all. Raises: SettingsError."""
        self._key_types = key_types
        self._files = settings.tls_certificate, settings.tls_key or settings.tls_certificate
        self._log = log
        self._connection_type = _logging_failed_handshakes(log)
        try:
            self._seen = self._stamps()
            self._load()
        except _UnusableKeyError as error:
            raise _error(str(error), error.do) from error
        except PermissionError as error:
            do = "let the gateway's user read both files; the user of a service is quorate"
            raise _error(f"{' or '.join(dict.fromkeys(self._files))}: {error}", do) from error
        except OSError as error:
            why = f"{self._files[0]}: {error}"
            raise _error(
                why, "set tls_certificate and tls_key to a PEM certificate and its key"
            ) from error

    def reload_if_changed(self) -> None:
        """Load the files if they have changed, or if they could not be read the last time."""
        before = self.pair
        try:
            stamps = self._stamps()
            if stamps == self._seen:
                return
            self._seen = stamps
            self._load()
        except (ssl.SSLError, _UnusableKeyError) as error:  # only other content can fix that
            self._keep(str(error))
        except OSError as error:
            self._seen = []
            self._keep(str(error))
        else:
            if self.pair != before:
                self._log.info("certificate_renewed", file=self._files[0])
            elif self.reload_error:
                self._log.info("certificate_reloaded", file=self._files[0])
            self.reload_error = ""

    def _keep(self, reason: str) -> None:
        """Keep the previous certificate, and report that in the log and to health checks."""
        if reason != self.reload_error:
            self._log.warning("certificate_kept", reason=reason)
            self.context.set_alpn_protocols([TLS_RELOAD_FAILED])
        self.reload_error = reason

    def _stamps(self) -> list[tuple[int, ...]]:
        """Values that change with the files' content, owner or permissions. Raises: OSError."""
        found = map(os.stat, self._files)
        return [(one.st_ino, one.st_size, one.st_mtime_ns, one.st_ctime_ns) for one in found]

    def _load(self) -> None:
        """Use the files, or raise and change nothing. Raises: OSError, _UnusableKeyError."""
        certificate, key = self._files

        def refuse_phrase() -> str:  # else the library asks for one at the terminal
            raise _UnusableKeyError(
                f"{key}: the key is protected by a passphrase, which is not supported",
                f"run `openssl pkey -in {key} -out NEW_KEY`, and set tls_key to the new file",
            )

        pair = _read_pem(key), _read_pem(certificate)
        # A context holds one certificate per key type, so a used one may keep the old one.
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.num_tickets = 0  # QuickFIX/J 2.3.1 reads nothing after one
        context.sslobject_class = self._connection_type
        try:
            context.load_cert_chain(certificate, key, refuse_phrase)
        except ssl.SSLError as error:
            if error.reason not in {"KEY_VALUES_MISMATCH", "NO_CERTIFICATE_ASSIGNED"}:
                raise
            raise _UnusableKeyError(
                f"{key}: the key does not belong to the certificate in {certificate}",
                "name the key with which the certificate was created",
            ) from error
        if self._key_types and _key_type(pair[1]) not in self._key_types:
            raise _UnusableKeyError(
                f"{key}: this gateway only supports the key types {', '.join(self._key_types)}",
                "use a certificate with one of these key types",
            )
        self.context, self.pair, self.valid_until_s = context, pair, _valid_until_s(pair[1])


def _read_pem(name: str) -> bytes:
    """Raises: OSError, _UnusableKeyError."""
    try:
        return read_document(Path(name))
    except BeyondLimit as error:
        raise _UnusableKeyError(f"{name}: {error}", "name a PEM certificate and its key") from error


def _logging_failed_handshakes(log: Log) -> type[ssl.SSLObject]:
    class Connection(ssl.SSLObject):
        """Logs failed handshakes, which asyncio does not report."""

        def do_handshake(self) -> None:
            try:
                super().do_handshake()
            except (ssl.SSLWantReadError, ssl.SSLWantWriteError):
                raise
            except ssl.SSLError as error:
                is_plain = error.reason in _PLAIN
                reason = "the client connected without TLS" if is_plain else str(error)
                log.warning("tls_refused", reason=reason)
                raise

    return Connection


def certificate_of(
    settings: GatewaySettings, log: Log, *, key_types: Sequence[str] = ()
) -> Certificate | None:
    """Return None if the gateway may listen without TLS. Raises: SettingsError."""
    settings = with_issued_certificate(settings)
    require_protection(settings, _CANNOT_START)
    return Certificate(settings, log, key_types) if settings.tls_certificate else None


def _key_type(pem: bytes) -> str:
    """`RSA`, or the name of an ECDSA key's curve; empty for any other type."""
    from cryptography import x509  # noqa: PLC0415  most gateways have none
    from cryptography.exceptions import UnsupportedAlgorithm  # noqa: PLC0415
    from cryptography.hazmat.primitives.asymmetric import ec  # noqa: PLC0415

    try:
        certificate = x509.load_pem_x509_certificate(pem)
        key = certificate.public_key()
    except (ValueError, UnsupportedAlgorithm):
        return ""
    if certificate.public_key_algorithm_oid == x509.oid.PublicKeyAlgorithmOID.RSAES_PKCS1_v1_5:
        return "RSA"
    return key.curve.name if isinstance(key, ec.EllipticCurvePublicKey) else ""


def _valid_until_s(pem: bytes) -> float | None:
    from cryptography import x509  # noqa: PLC0415  most gateways have none

    try:
        return x509.load_pem_x509_certificate(pem).not_valid_after_utc.timestamp()
    except ValueError:
        return None


def _error(why: str, do: str) -> SettingsError:
    return InvalidConfiguration(what=_CANNOT_START, why=why, do=do, read=READ)
