"""`oms gateway remove`: removes gateways, whether they run or are lost.

The operator's directory changes `cluster.toml`, and prints what to run on the hosts. A directory
that runs the gateways stops them, and moves their settings aside. The log does not change.
"""

import contextlib
import itertools
from typing import Annotated

import msgspec
import typer

from oms.cli import up_metrics, up_service
from oms.cli.cluster import copies, delivery, script
from oms.cli.options import Data
from oms.cli.texts import say
from oms.datadir.cluster_file import read_cluster
from oms.datadir.cluster_revision import publish_cluster
from oms.datadir.folder import DataFolder, is_of_several, open_folder
from oms.errors import InvalidArgument
from oms.local import administering
from oms.local.gateway_hosts import SHARED_SECRET, withdraw_shared_keys
from oms.local.process_folders import keep
from oms.local.replacement import SET_ASIDE
from oms.local.venue import LocalVenue

app = typer.Typer()


@app.command()
def remove(
    data: Data,
    names: Annotated[
        list[str], typer.Argument(metavar="NAME", help="The gateways' names, such as g2 f2.")
    ],
) -> None:
    """Remove gateways from the venue.

    The gateways' clients are disconnected, and can continue their sessions at another gateway. On
    several hosts, use the operator's directory: the command prints what to run on the hosts. The
    venue does not have to be healthy.

    Example: oms gateway remove g2
    """
    folder, names = open_folder(data), list(dict.fromkeys(names))
    known = [one.name for one in folder.venue.gateways]
    if is_of_several(folder.path) and not folder.is_operators:
        # The script can be repeated, and can name a gateway that was never formatted.
        _check_removable_here(folder, names)
        if absent := [name for name in names if name not in known]:
            print(f"this host does not have {', '.join(absent)}")
        names = [name for name in names if name in known]
    for name in names:
        if name not in known:
            raise _rejected(
                f"{folder.path} has no gateway {name!r}",
                f"specify one of its gateways: {', '.join(known) or 'none'}",
            )
    with up_service.services_files(folder.path):
        if folder.is_operators:
            _remove_from_cluster(folder, names)
        else:
            _check_removable_here(folder, names)
            _remove_here(folder, names)


def _remove_from_cluster(folder: DataFolder, names: list[str]) -> None:
    _withdraw_keys(folder, names)
    before = read_cluster(folder.path)
    reachable = before.hosts_of(delivery.responding_processes(before))
    kept = [one for one in before.gateways if one.name not in names]
    after = msgspec.structs.replace(before, gateways=kept)
    if not kept:
        after = withdraw_shared_keys(folder, after)
    publish_cluster(after, folder.path)
    commands = copies.updates_by_host(folder.path, after)
    for host in before.hosts_of(names):
        own = " ".join(name for name in before.names_on(host) if name in names)
        removal = script.oms_on(host, f"gateway remove {own}")
        commands[host] = [*copies.update_of_host(folder.path, after, host), removal]
    script.comment(f"removed {', '.join(names)} from cluster.toml")
    delivery.print_by_host(commands, reachable)
    if kept:
        delivery.warn_of_shared_key(names)
    else:
        say("warning: the venue has no gateway, so nobody can trade; run `oms gateway add`")


def _check_removable_here(folder: DataFolder, names: list[str]) -> None:
    if is_of_several(folder.path):
        if listed := [name for name in names if name in read_cluster(folder.path).hosts]:
            raise _rejected(
                f"the cluster.toml of this host still lists {', '.join(listed)}",
                "specify the operator's directory with --cluster DIR",
            )
        return
    by_ouch = {one.name for one in folder.venue.gateways if one.protocol == "binary"}
    if by_ouch and by_ouch.issubset(names):
        raise _rejected(
            "a venue on one host needs an OUCH gateway for its own tools",
            "first add another one with `oms gateway add --protocol binary`",
        )


def _remove_here(folder: DataFolder, names: list[str]) -> None:
    up_service.require_root(folder.path, "no gateway was removed")
    with contextlib.closing(LocalVenue(folder)) as venue:
        if names:  # An empty list would stop every process.
            up_service.stop(venue, names)
        with venue.locked():
            _withdraw_keys(folder, names)
            kept = [one for one in folder.venue.gateways if one.name not in names]
            keep(folder, msgspec.structs.replace(folder.venue, gateways=kept))
            for name in names:
                _set_aside(folder, name)
            if is_of_several(folder.path) and not kept:
                (folder.keys / SHARED_SECRET).unlink(missing_ok=True)
        venue.reopen()
        up_metrics.keep(venue)
        up_service.update_units(venue)
    if names:
        print(f"removed {', '.join(names)}")


def _withdraw_keys(folder: DataFolder, names: list[str]) -> None:
    for name in administering.http_gateways(folder):
        if name in names:
            administering.turn_off(folder, name)


def _set_aside(folder: DataFolder, name: str) -> None:
    """The directory is kept, because it can contain the operator's certificates."""
    if not (folder.path / name).exists():
        return
    (folder.path / SET_ASIDE).mkdir(mode=0o700, exist_ok=True)
    targets = (folder.path / SET_ASIDE / f"{name}.{number}" for number in itertools.count(1))
    target = next(path for path in targets if not path.exists())
    (folder.path / name).rename(target)
    say(f"moved aside: {target}")


def _rejected(why: str, do: str) -> InvalidArgument:
    read = "docs/lost-hosts.md, Remove a gateway"
    return InvalidArgument(what="no gateway was removed", why=why, do=do, read=read)
