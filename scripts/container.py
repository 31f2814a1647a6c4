"""What a container of the Containerfile runs: a test venue at fixed ports, until it is stopped.

The arguments are the container's own directory, the venue's configuration file, and optionally a
directory that may contain `certificate.pem` and `key.pem` for the gateways. Without those files,
the venue makes a certificate for `localhost`, `quorate` and the container's name, and clients trust
`certificate.pem` in the first directory. Users who have a role can administer the venue by HTTP.
With QUORATE_PRIVATE_NETWORK=1, the OUCH and FIX gateways do not use TLS.
"""

import contextlib
import datetime as dt
import ipaddress
import os
import signal
import socket
import sys
from pathlib import Path

import msgspec
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from oms.config import SettingsError, VenueConfig, load
from oms.config.fix_file import read_fix_settings
from oms.config.tls import PRIVATE_NETWORK_FILE
from oms.datadir.folder import load_gateway, speaks_fix, to_toml
from oms.datadir.processes import TIMETABLE
from oms.errors import InvalidConfiguration
from oms.local.gateway_files import API_PROTOCOLS
from oms.local.venue import LocalVenue
from oms.runtime.atomic_files import write_whole

PORTS = {"binary": 9000, "fix": 9001, "http": 9002, "grpc": 9003}
NAMES = ("localhost", "quorate", socket.gethostname())
CERTIFICATE, KEY = "certificate.pem", "key.pem"
VALID_DAYS = 3_650
LOOK_S = 1.0  # between two looks at the timetable's process


def make_certificate(certificate_file: Path, key_file: Path) -> None:
    """Of the venue's own; nobody but this container has its key."""
    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "Quorate test venue")])
    places = [x509.DNSName(one) for one in dict.fromkeys(NAMES)]
    now = dt.datetime.now(dt.UTC)
    certificate = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(name)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - dt.timedelta(days=1))
        .not_valid_after(now + dt.timedelta(days=VALID_DAYS))
        .add_extension(
            x509.SubjectAlternativeName(
                [*places, x509.IPAddress(ipaddress.ip_address("127.0.0.1"))]
            ),
            critical=False,
        )
        # rustls rejects a server that presents the certificate of an authority.
        .add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
        .sign(key, hashes.SHA256())
    )
    plain = serialization.NoEncryption()
    form = serialization.PrivateFormat.PKCS8
    write_whole(key_file, key.private_bytes(serialization.Encoding.PEM, form, plain))
    write_whole(certificate_file, certificate.public_bytes(serialization.Encoding.PEM))


def names_of_mounted(tls: Path) -> list[str] | None:
    """The host names of the mounted certificate, or None without one. Raises: SettingsError."""
    try:
        if not tls.exists() or not any(tls.iterdir()):
            return None
        (tls / KEY).read_bytes()  # The gateways must be able to read it.
        certificate = x509.load_pem_x509_certificate((tls / CERTIFICATE).read_bytes())
        names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    except (OSError, ValueError, x509.ExtensionNotFound) as error:
        raise InvalidConfiguration(
            what=f"cannot use the certificate in {tls}",
            why=str(error),
            do=f"mount {CERTIFICATE} and {KEY}, readable for user ID {os.getuid()}; the certificate"
            " must list its host names as subject alternative names",
            read="docs/container.md, Use your own certificate",
        ) from error
    addresses = map(str, names.get_values_for_type(x509.IPAddress))
    return [*names.get_values_for_type(x509.DNSName), *addresses]


def make_venue(home: Path, config_file: Path, tls: Path | None = None) -> LocalVenue:
    """In a container that was stopped and starts again, the one that it had."""
    mounted_names = None if tls is None else names_of_mounted(tls)
    data = home / "data"
    if data.exists():
        venue = LocalVenue.open(data)
    else:
        config = load(config_file, VenueConfig)
        listen = {protocol: f"0.0.0.0:{port}" for protocol, port in PORTS.items()}
        others = [protocol for protocol in PORTS if protocol != "binary"]
        venue = LocalVenue.format(
            data, config, others=others, listen=listen, is_test=True, administers=True
        )
    if not (home / CERTIFICATE).exists():
        make_certificate(home / CERTIFICATE, home / KEY)
    source = home if tls is None or mounted_names is None else tls
    is_private = os.environ.get("QUORATE_PRIVATE_NETWORK") == "1"
    (data / PRIVATE_NETWORK_FILE).unlink(missing_ok=True)
    if is_private:
        write_whole(data / PRIVATE_NETWORK_FILE, "")
    for gateway in venue.folder.venue.gateways:
        settings = load_gateway(venue.folder, gateway.name)
        # A certificate elsewhere was configured by the user, and stays.
        is_ours = not settings.tls_certificate or Path(settings.tls_certificate).parent in {
            home,
            tls,
        }
        has_other = speaks_fix(gateway.protocol) and read_fix_settings(data).tls
        needs_ours = gateway.protocol in API_PROTOCOLS or not (is_private or has_other)
        if is_ours:
            settings = msgspec.structs.replace(
                settings,
                tls_certificate=str(source / CERTIFICATE) if needs_ours else "",
                tls_key=str(source / KEY) if needs_ours else "",
                hosts=list(dict.fromkeys([*settings.hosts, *NAMES, *(mounted_names or ())])),
            )
            write_whole(venue.folder.gateway_settings(gateway.name), to_toml(settings))
    return venue


def reap() -> None:
    """Collect exited processes. As the container's first process, this one inherits all orphans."""
    with contextlib.suppress(ChildProcessError):
        while os.waitpid(-1, os.WNOHANG)[0]:
            pass


def main() -> int:
    """Until SIGTERM or SIGINT; the exit code."""
    ends = {signal.SIGTERM, signal.SIGINT}
    signal.pthread_sigmask(signal.SIG_BLOCK, ends)
    try:
        with make_venue(*(Path(word).absolute() for word in sys.argv[1:])) as venue:
            venue.start()
            print("the venue takes orders", flush=True)
            while signal.sigtimedwait(ends, LOOK_S) is None:
                reap()
                with venue.locked():  # no init system is here to see to it
                    if venue.pids().get(TIMETABLE, 0) is None:
                        venue.start_node(TIMETABLE)
    except SettingsError as error:
        print(error, file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
