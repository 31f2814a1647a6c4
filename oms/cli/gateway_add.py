"""`oms gateway add`: adds a gateway to a venue, on this machine or on another one of the venue."""

import contextlib
from collections import defaultdict
from typing import Annotated, Final

import msgspec
import typer

from oms.admin.capacity import check_capacity
from oms.admin.genesis import sessions_for
from oms.admin.inheritance import inherited_controls
from oms.admin.instruments import UNSIGNED
from oms.admin.operation import Facts
from oms.admin.session import AdminSession
from oms.cli import gateway_administration, gateway_remove, one_machine, up_metrics, up_service
from oms.cli.admin.administrator import administrator
from oms.cli.cluster import delivery, script
from oms.cli.host_work import gateways
from oms.cli.options import Data
from oms.cli.status import address_line
from oms.cli.up import log_on_line
from oms.datadir.cluster_file import place, read_cluster
from oms.datadir.folder import DataFolder, open_folder
from oms.datadir.gateway_kinds import KINDS, Gateway, is_installed
from oms.errors import InvalidArgument, InvalidConfiguration
from oms.local import administering, gateway_hosts
from oms.local.process_folders import add_gateway, next_gateway
from oms.local.site import another_gateway
from oms.local.venue import LocalVenue
from oms.messages import admin_commands as ac
from oms.messages import link, views

_BLANKS: Final = " \0"

app = typer.Typer(help="Add, remove, configure, initialize or run a gateway.", no_args_is_help=True)
app.add_typer(gateway_remove.app)
app.add_typer(gateways)
app.add_typer(gateway_administration.app)


@app.command("add")
def add(
    data: Data,
    protocol: Annotated[
        str,
        typer.Option(
            help="The gateway's protocol: binary (OUCH), fix, fix-md (FIX market data), grpc, http"
            " or itch."
        ),
    ] = "fix",
    at: Annotated[
        str | None,
        typer.Option(
            metavar="HOST", help="On several hosts: the gateway's host, as HOST or HOST:PORT."
        ),
    ] = None,
    *,
    administers: Annotated[
        bool,
        typer.Option(
            "--administers",
            help="Let users who have a role administer the venue through this gateway. It requires"
            " --protocol http.",
        ),
    ] = False,
) -> None:
    """Add a gateway to the venue.

    Every user who has an OUCH session can then log in at the new gateway.

    Example: oms gateway add --protocol fix
    """
    if protocol not in KINDS:
        raise InvalidArgument(
            what=f"{protocol!r} is not a gateway protocol",
            why=f"the protocols are {', '.join(KINDS)}",
            do="specify one of these protocols with --protocol",
            read="docs/operating.md, Start a venue",
        )
    if administers and protocol != "http":
        raise InvalidArgument(
            what="no gateway was added",
            why="only an HTTP gateway can administer",
            do="add --protocol http, or omit --administers",
            read=administering.READ,
        )
    one_machine.check_gateway_add(data, at)
    folder = open_folder(data)
    name = _add_here(folder, protocol) if at is None else _add_elsewhere(folder, protocol, at)
    if administers:
        gateway_administration.turn(open_folder(data), name, is_on=True)


def _add_here(folder: DataFolder, protocol: str) -> str:
    up_service.require_root(folder.path, "no gateway was added")
    gateway = next_gateway(folder, protocol)
    _open_sessions(folder, Gateway(protocol, gateway.name))
    with contextlib.closing(LocalVenue(folder)) as venue:
        add_gateway(venue.folder, gateway, venue.nodes)
        up_metrics.keep(venue)
        print(address_line(gateway))
        up_service.start(venue)
    print(log_on_line(venue, gateway))
    return gateway.name


def _add_elsewhere(folder: DataFolder, protocol: str, at: str) -> str:
    cluster = read_cluster(folder.path)
    gateway = another_gateway(cluster, protocol, at)
    _open_sessions(folder, Gateway(protocol, gateway.name))
    after = msgspec.structs.replace(cluster, gateways=[*cluster.gateways, gateway])
    responding = delivery.responding_processes(cluster)
    made = gateway_hosts.issue(folder, after, [gateway.name], responding)
    where = place(gateway.host, gateway.port)
    script.comment(f"{gateway.name} ({KINDS[protocol].spoken}) will listen on {where}")
    delivery.print_new_folder(folder.path, made, responding)
    return gateway.name


def _open_sessions(folder: DataFolder, gateway: Gateway) -> None:
    """Open the sessions that a new gateway needs; OUCH's exist for all users."""
    if gateway.kind == "binary":
        return
    with administrator(folder.path) as session:
        opened = open_sessions(session, gateway)
    if opened:
        show = script.comment if folder.is_operators else print
        show(f"created sessions for {', '.join(opened)}")


def open_sessions(admin: AdminSession, gateway: Gateway) -> list[str]:
    """Open the sessions that the gateway's protocol lacks; returns the names of their users."""
    kind = KINDS[gateway.kind]
    if not is_installed(kind):
        raise InvalidConfiguration(
            what="no gateway was added",
            why=f"the library for {kind.spoken} is not installed",
            do=f"run `pip install 'quorate-venue[{kind.extra}]'`, and repeat the command",
            read="docs/protocols/grpc.md",
        )
    directory = admin.read(link.GetDirectory(), views.Directory)
    sessions = [
        ac.OpenSession(
            *UNSIGNED,
            view.session_id,
            view.user_id,
            view.default_account_id,
            view.protocol,
            view.options,
        )
        for view in directory.sessions
    ]
    have = {(view.user_id, view.protocol) for view in directory.sessions}
    named = {(view.protocol, view.name.strip(_BLANKS)) for view in directory.sessions}
    wanted = [
        one
        for one in sessions_for([gateway], sessions, 0)
        if (
            (one.protocol, one.name.decode()) not in named
            if one.name
            else (one.user_id, one.protocol) not in have
        )
    ]
    check_capacity(Facts(directory), wanted)
    names = {view.user_id: view.name.strip(_BLANKS) for view in directory.users}
    earlier = defaultdict[int, list[views.SessionView]](list)
    for view in directory.sessions:
        earlier[view.user_id].append(view)
    for number, command in enumerate(wanted, len(directory.sessions) + 1):
        admin.execute(msgspec.structs.replace(command, opened_session_id=number))
        if not command.name:  # A named session is the gateway's own, and serves all users.
            for control in inherited_controls(earlier[command.user_id], number).values():
                admin.execute_when_free(control)
    return [names[command.user_id] for command in wanted if not command.name]
