"""Finds out which TLS certificates the gateways serve, for `oms cluster health` and `oms up`.

It connects as a client does, because the files do not show what a gateway could read or what it
serves, and an operator's host does not have them. It sends no credentials.
"""

import socket
import ssl
import time
from collections.abc import Collection
from concurrent.futures import ThreadPoolExecutor
from datetime import tzinfo
from functools import partial
from typing import Final

lazy from cryptography import x509

from oms.cli.cluster import grpc_health
from oms.config import TLS_RELOAD_FAILED, SettingsError
from oms.datadir import listening
from oms.datadir.folder import DataFolder, GatewayAddress, settings_in_force
from oms.local.health.verdict import ServedCertificate, certificate_complaint

ANSWER_S: Final = 5.0  # A gateway without TLS rejects the handshake immediately.


def certificate_complaints(
    folder: DataFolder, *, besides: Collection[str] = (), now_s: float | None = None
) -> dict[str, str]:
    """What is wrong with certificates, by gateway. `besides`: gateways that are not running.

    The default of `now_s` is this host's clock.
    """
    gateways = [
        gateway
        for gateway in folder.venue.gateways
        if gateway.name not in besides and _may_use_tls(folder, gateway.name)
    ]
    if not gateways:
        return {}
    check = partial(_complaint, now_s=now_s or time.time(), zone=folder.zone)
    with ThreadPoolExecutor(len(gateways)) as threads:
        complaints = zip(gateways, threads.map(check, gateways), strict=True)
        return {gateway.name: complaint for gateway, complaint in complaints if complaint}


def _complaint(gateway: GatewayAddress, *, now_s: float, zone: tzinfo) -> str:
    try:
        served = _served_by(gateway)
    except TimeoutError:
        return "does not respond to a TLS handshake, so its certificate is unknown"
    return "" if served is None else certificate_complaint(served, now_s=now_s, zone=zone)


def _may_use_tls(folder: DataFolder, name: str) -> bool:
    if folder.is_operators:  # the gateway's settings are on another host
        return True
    try:
        return bool(settings_in_force(folder, name).tls_certificate)
    except SettingsError:  # the gateway reports that when it is started
        return False


def _served_by(gateway: GatewayAddress) -> ServedCertificate | None:
    """The certificate that a new client receives; None if there is no TLS handshake.

    Raises: TimeoutError.
    """
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE  # an invalid certificate is what is looked for
    context.set_alpn_protocols(["h2" if gateway.protocol == "grpc" else TLS_RELOAD_FAILED])
    host, port = listening.split(gateway.listen)
    try:
        with (
            socket.create_connection((listening.reached_at(host), port), ANSWER_S) as plain,
            context.wrap_socket(plain) as encrypted,
        ):
            der = encrypted.getpeercert(binary_form=True) or b""
            has_reload_failed = _has_reload_failed(encrypted)
        certificate = x509.load_der_x509_certificate(der)
    except TimeoutError:
        raise
    except OSError, ValueError:
        return None
    return ServedCertificate(
        valid_from_s=certificate.not_valid_before_utc.timestamp(),
        valid_until_s=certificate.not_valid_after_utc.timestamp(),
        has_reload_failed=has_reload_failed,
    )


def _has_reload_failed(gateway: ssl.SSLSocket) -> bool:
    if gateway.selected_alpn_protocol() != "h2":
        return gateway.selected_alpn_protocol() == TLS_RELOAD_FAILED
    try:
        return grpc_health.is_serving(gateway, TLS_RELOAD_FAILED)
    except OSError:  # the certificate's dates are known nevertheless
        return False
