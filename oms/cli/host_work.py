"""`oms node`, `oms gateway format` and `run`: the processes of one machine of several."""

import itertools
import os
import shlex
import sys
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Annotated, Final, NoReturn

import typer

from oms.admin.requests import NodeRequests
from oms.cli import pin, up_metrics
from oms.cli.up_service import is_service, services_files
from oms.datadir import listening
from oms.datadir.cluster_file import HostedNode, place
from oms.datadir.ports import is_answered
from oms.datadir.processes import HISTORY
from oms.local import pinning, restored
from oms.local.gateway_files import API_PROTOCOLS
from oms.local.host import Host
from oms.local.venue import LocalVenue
from oms.messages import link
from oms.runtime.children import child_environment, module_command
from oms.transport import keys

ANSWER_S: Final = 1.0
NEVER_LED: Final = 1  # commit index of a running node that no majority has joined yet
_START: Final = "oms.service.main"

app = typer.Typer(
    help="Initialize or run this host's node of a multi-host venue.", no_args_is_help=True
)
gateways = typer.Typer()

Data = Annotated[
    Path,
    typer.Option(
        "--data",
        help="The directory from `oms cluster init` that was copied to this host.",
        envvar="OMS_DATA",
    ),
]
Metrics = Annotated[
    int | None,
    typer.Option(
        metavar="PORT", min=1, max=65_535,
        help="Serve metrics to other hosts on this port. Each further process uses the next port"
" (default: metrics are served only on 127.0.0.1).",
    ),
]  # fmt: skip
Name = Annotated[
    str | None,
    typer.Argument(metavar="NODE", help="The node's name (default: the directory's only node)."),
]
Listen = Annotated[
    str | None,
    typer.Option(
        metavar="HOST:PORT",
        help="The address to listen on (default: the gateway's address in cluster.toml).",
    ),
]


@app.command("format")
def format_node(
    data: Data,
    name: Name = None,
    listen: Annotated[
        str | None,
        typer.Option(
            metavar="HOST",
            help="The address to listen on, such as 0.0.0.0 for all interfaces (default: the"
            " node's host in cluster.toml).",
        ),
    ] = None,
    metrics: Metrics = None,
    *,
    pins: pin.Pin = None,
) -> None:
    """Initialize the node's data directory before its first start.

    Use the directory that `oms cluster init` created for this host. If the node is already
    initialized, the command keeps its log and updates its settings from cluster.toml.
    """
    host = Host(data)
    node = host.node(name)
    if pins:  # If there are too few cores, nothing is formatted.
        pinning.choose_for(host.folder, [node.node_id])
    is_late = _is_begun(host, node)
    with services_files(data):
        is_new = host.format_node(node, listen, is_joining=is_late)
        up_metrics.keep(LocalVenue.open(data), _metrics_at([(node.node_id, node.host)], metrics))
    if pins is not None:
        _save_cores(LocalVenue.open(data), pins=pins)
    if not is_new:
        print(
            f"{node.node_id} is already formatted; its log was kept, and its addresses were"
            " updated from cluster.toml"
        )
        return
    print(f"{node.node_id} of cluster {host.cluster.cluster_id} is formatted in {host.path}")
    _print_next_step(host, "node run", node.node_id)


def _save_cores(venue: LocalVenue, *, pins: bool) -> None:
    reservation = pin.choose(venue.folder, pins=pins)
    needs_restart = pin.needs_restart(venue, reservation)
    pin.save(venue.folder, reservation)
    if needs_restart:
        print("the running processes keep their present cores until you restart them")
        if is_service(venue.folder.path):
            print(f"to restart them: {pin.restart_command(venue.folder.path)}")


def _is_begun(host: Host, node: HostedNode) -> bool:
    """Whether other nodes have a log: this one is late, with no vote until it has caught up."""
    others = [one.address for one in host.cluster.nodes if one != node]
    with ThreadPoolExecutor(max_workers=max(1, len(others))) as threads:
        places = [listening.split(one.router) for one in others]
        there = list(itertools.compress(others, threads.map(is_answered, places)))
    if not there:
        return False
    name = keys.node_name(node.node_id)
    with NodeRequests(there, host.folder.keys, asks_as=name) as requests:
        said = requests.ask_all(link.GetStatus(), link.Status, ANSWER_S).values()
    term, log_index = 0, NEVER_LED
    if host.is_restored(node):
        first = restored.read_list(host.path)
        term, log_index = first.term, first.log_index
    return any(
        status is not None and (status.term > term or status.commit_index > log_index)
        for status in said
    )


@app.command("run")
def run_node(data: Data, name: Name = None) -> NoReturn:
    """Run the node in the foreground until it receives SIGTERM.

    The node writes its process log to stderr.
    """
    host = Host(data)
    node = host.node(name)
    host.check_formatted(node)
    _become_process(host, node.node_id)


def _metrics_at(processes: Sequence[tuple[str, str]], port: int | None) -> dict[str, str]:
    if port is None:
        return {}
    return {name: place(host, port + at) for at, (name, host) in enumerate(processes)}


@gateways.command("format")
def format_gateways(
    data: Data,
    names: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="GATEWAY...",
            help="The gateways' names, such as g1 f1 (default: the only gateway).",
        ),
    ] = None,
    listen: Listen = None,
    metrics: Metrics = None,
    *,
    history: Annotated[
        bool | None,
        typer.Option(
            help="Keep a reporting database on this host, from which HTTP and gRPC gateways serve"
            " reports and past days. The choice is saved (default: on)."
        ),
    ] = None,
) -> None:
    """Create the settings files of this host's gateways.

    Use the directory that `oms cluster init` created for this host.
    """
    host = Host(data)
    wanted = [host.gateway(name) for name in names or ()] or [host.gateway(None)]
    if listen is not None and len(wanted) > 1:
        raise typer.BadParameter("--listen applies to only one gateway at a time")
    readers = [gateway for gateway in wanted if gateway.protocol in API_PROTOCOLS]
    if history is not None and not readers:
        raise typer.BadParameter("--history and --no-history require an HTTP or gRPC gateway")
    cluster_id = host.cluster.cluster_id
    with services_files(data):
        for gateway in wanted:
            if host.format_gateway(gateway, listen):
                print(f"{gateway.name} of cluster {cluster_id} is formatted in {host.path}")
            else:
                print(
                    f"{gateway.name} is already formatted; its addresses were updated from"
                    " cluster.toml"
                )
        hosts = [(gateway.name, gateway.host) for gateway in wanted]
        if readers and host.choose_history(is_wanted=history):
            hosts.append((HISTORY, readers[0].host))
        up_metrics.keep(LocalVenue.open(data), _metrics_at(hosts, metrics))
    _print_next_step(host, "gateway run", *(gateway.name for gateway in wanted))


@gateways.command("run")
def run_gateway(
    data: Data,
    name: Annotated[
        str | None,
        typer.Argument(
            metavar="GATEWAY", help="The gateway's name, such as g1 (default: the only gateway)."
        ),
    ] = None,
    listen: Listen = None,
) -> NoReturn:
    """Run a gateway in the foreground until it receives SIGTERM.

    The gateway writes its process log to stderr. Its settings file is created first if it is
    missing.
    """
    host = Host(data)
    gateway = host.gateway(name)
    with services_files(data):
        if host.format_gateway(gateway, listen):
            if gateway.protocol in API_PROTOCOLS:
                host.choose_history(is_wanted=None)
            up_metrics.keep(LocalVenue.open(data))
    _become_process(host, gateway.name)


def _print_next_step(host: Host, verb: str, *names: str) -> None:
    place = shlex.quote(str(host.path))
    for name in names:
        print(f"to start {name}: oms {verb} {name} --data {place}")
    services = "it as a service" if len(names) == 1 else "them as services"
    print(f"to run {services}: oms install-systemd --data {place}")


def _become_process(host: Host, name: str) -> NoReturn:
    sys.stdout.flush()
    command = [*module_command(_START), "--data", str(host.path), name]
    os.execve(command[0], command, child_environment())  # noqa: S606  # our own program
