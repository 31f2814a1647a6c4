"""`oms cluster certificates`, and what other commands check, issue and print about gateways' TLS.

The rule is in oms/config/tls.py. A gateway that has served clients without TLS gets a certificate
only on request, because those clients could not connect afterwards.
"""

import re
import shutil
import socket
from collections.abc import Collection, Iterable, Mapping
from pathlib import Path
from typing import Annotated, Final

import typer

from oms.admin.suggestions import there_are
from oms.cli import up_service
from oms.cli.cluster import copies, script
from oms.cli.options import Data
from oms.config import is_name, tls
from oms.datadir import listening
from oms.datadir.cluster_file import read_cluster
from oms.datadir.folder import DataFolder, open_folder, settings_in_force
from oms.errors import InvalidArgument
from oms.local import authority
from oms.local.venue import LocalVenue
from oms.runtime.addresses import split_address
from oms.runtime.atomic_files import write_whole

_STAGED: Final = "new-certificates"  # The path is relative to the operator's directory.
_NOTHING: Final = "no certificate was issued"
_HOST_NAME: Final = re.compile(r"[\w-]{1,63}(\.[\w-]{1,63})*", re.ASCII)

app = typer.Typer()

PrivateNetwork = Annotated[
    bool,
    typer.Option(
        "--private-network",
        help="Declare that the clients' network is private, so that gateways accept passwords"
        " without TLS. The choice is saved as the file `private-network`.",
    ),
]


@app.command()
def certificates(
    data: Data,
    gateways: Annotated[
        list[str] | None,
        typer.Argument(metavar="GATEWAY", help="The gateways' names (default: all)."),
    ] = None,
    names: Annotated[
        list[str] | None,
        typer.Option(
            "--name",
            metavar="HOST",
            help="A further host name or IP address by which clients reach the gateways. Repeat"
            " the option for each one. The names are saved for later certificates.",
        ),
    ] = None,
) -> None:
    """Issue or renew the gateways' TLS certificates.

    The venue's own authority signs them, so clients keep trusting the same ca.pem. A gateway that
    already uses an issued certificate loads the new one without a restart. A gateway that listens
    beyond loopback without TLS requires TLS from its next start, unless its network is declared
    private. On several hosts, the command prints a script that delivers the certificates.

    Example: oms cluster certificates --name venue.example.com
    """
    folder = open_folder(data)
    known = [one.name for one in folder.venue.gateways]
    if not folder.may_ask:
        raise _rejected(f"{data} belongs to one of several hosts", "use the operator's directory")
    for name in gateways or ():
        if name not in known:
            raise _rejected(f"the venue has no gateway {name!r}", there_are(known, name))
    for name in names or ():
        if is_name(name) and not _HOST_NAME.fullmatch(name):
            raise _rejected(f"{name!r} is not a host name or an IP address", "omit any port")
    with up_service.services_files(folder.path):
        authority.save_names(folder.path, names or ())
        if folder.is_operators:
            _stage_for_hosts(folder.path, gateways or known)
        else:
            _issue_here(folder, gateways or known)


def _stage_for_hosts(operators: Path, gateways: Collection[str]) -> None:
    cluster, staged = read_cluster(operators), operators / _STAGED
    files = authority.issue_for_hosts(operators, cluster, gateways)
    if staged.exists():  # The script of an earlier attempt has not finished.
        shutil.rmtree(staged)
    staged.mkdir(mode=0o700)
    for name, content in files.items():
        write_whole(staged / name, content)
    script.comment(advice_for_clients(operators))
    script.print_commands(copies.copies_of_certificates(staged, cluster, gateways))


def _issue_here(folder: DataFolder, gateways: Collection[str]) -> None:
    for gateway in folder.venue.gateways:
        if gateway.name in gateways:
            host, _ = listening.split(gateway.listen)
            own = socket.gethostname() if host in listening.EVERYWHERE else host
            content = authority.issue(folder.path, gateway.name, [own])
            write_whole(folder.keys / tls.issued_file(gateway.name), content)
            hosts = ", ".join(dict.fromkeys([own, *authority.saved_names(folder.path)]))
            print(f"issued a TLS certificate to {gateway.name}, for {hosts}")
    print(advice_for_clients(folder.path))


def prepare(folder: DataFolder, *, is_private: bool) -> None:
    """Let all gateways of a venue on one host start, with TLS unless the network is private.

    A running gateway that must give up its issued certificate is stopped, for the caller to start.
    """
    names = [one.name for one in folder.venue.gateways if one.name not in folder.unusable]
    if not is_private:
        protect(folder, names)
        return
    before = {name: settings_in_force(folder, name) for name in names}
    declare_private(folder.path)
    if changed := [name for name in names if settings_in_force(folder, name) != before[name]]:
        up_service.stop(LocalVenue(folder), changed)


def protect(folder: DataFolder, gateways: Iterable[str]) -> None:
    """Issue a certificate to each of these gateways of this host that cannot start without one."""
    exposed = [one for one in gateways if tls.exposes_passwords(settings_in_force(folder, one))]
    if exposed:
        with up_service.services_files(folder.path):
            _issue_here(folder, exposed)


def require_protection(
    folder: DataFolder, what: str, *, moves: Mapping[str, str] = frozendict()
) -> None:
    """Raises: SettingsError if a gateway of this host would not start for lack of TLS.

    `moves` has the address that the first gateway of a protocol is about to get.
    """
    wanted = dict(moves)
    for gateway in [] if folder.is_operators else folder.venue.gateways:
        place = wanted.pop(gateway.protocol, gateway.listen)
        host, port = split_address(gateway.listen)
        if split_address(place) != (host, port) or gateway.name in folder.unusable:
            continue
        if listening.is_for_others(host):
            tls.require_protection(settings_in_force(folder, gateway.name), what)


def declare_private(*directories: Path) -> None:
    for data in directories:
        with up_service.services_files(data):
            write_whole(data / tls.PRIVATE_NETWORK_FILE, "")


def advice_for_clients(data: Path) -> str:
    """`data` is the directory that has the authority."""
    if (data / tls.PRIVATE_NETWORK_FILE).exists():
        return "the network is declared private, so the gateways do not use issued certificates"
    return f"beyond loopback, clients must use TLS, and trust {data / authority.TRUSTED_FILE}"


def _rejected(why: str, do: str) -> InvalidArgument:
    return InvalidArgument(what=_NOTHING, why=why, do=do, read=tls.READ)
