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

from oms.cli import up_metrics
from oms.cli.up_service import services_files
from oms.local import listening, restored
from oms.local.children import child_environment, module_command
from oms.local.cluster_file import HostedNode, place
from oms.local.host import Host
from oms.local.ports import is_answered
from oms.local.requests import NodeRequests
from oms.local.venue import LocalVenue
from oms.messages import link
from oms.transport import keys

ANSWER_S: Final = 1.0
NEVER_LED: Final = 1  # commit index of a running node that no majority has joined yet
_START: Final = "oms.service.main"

app = typer.Typer(help="This machine's node, of a venue that has several.", no_args_is_help=True)
gateways = typer.Typer()

Data = Annotated[
    Path,
    typer.Option("--data", help="The folder that was copied to this machine.", envvar="OMS_DATA"),
]
Metrics = Annotated[
    int | None,
    typer.Option(
        metavar="PORT", min=1, max=65_535,
        help="Where other machines ask how it is: at its host, from this port on.",
    ),
]  # fmt: skip
Name = Annotated[
    str | None, typer.Argument(metavar="NODE", help="Its name, if the folder has several.")
]
Listen = Annotated[
    str | None, typer.Option(metavar="HOST:PORT", help="Where, if not where clients reach it.")
]


@app.command("format")
def format_node(
    data: Data,
    name: Name = None,
    listen: Annotated[
        str | None,
        typer.Option(
            metavar="HOST", help="Where it listens, if not where it is reached: 0.0.0.0 is all."
        ),
    ] = None,
    metrics: Metrics = None,
) -> None:
    """Lay down what the node begins with; once in its life.

    Its folder is the one that `oms cluster init` made for this machine.
    """
    host = Host(data)
    node = host.node(name)
    is_late = _is_begun(host, node)
    with services_files(data):
        is_new = host.format_node(node, listen, is_joining=is_late)
        up_metrics.keep(LocalVenue.open(data), _metrics_at([(node.node_id, node.host)], metrics))
    if not is_new:
        print(f"{node.node_id} was formatted before: its log stays, cluster.toml says who is where")
        return
    print(f"{node.node_id} of cluster {host.cluster.cluster_id} is formatted in {host.path}")
    _print_next_step(host, "node run", node.node_id)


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
    """Become the node, until SIGTERM; its log is printed to stderr."""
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
        list[str] | None, typer.Argument(metavar="GATEWAY...", help="As g1 f1 (else the only one).")
    ] = None,
    listen: Listen = None,
    metrics: Metrics = None,
) -> None:
    """Lay down the settings of this machine's gateways.

    The folder is the one that `oms cluster init` made for one of them.
    """
    host = Host(data)
    wanted = [host.gateway(name) for name in names or ()] or [host.gateway(None)]
    if listen is not None and len(wanted) > 1:
        raise typer.BadParameter("--listen is for one gateway at a time")
    cluster_id = host.cluster.cluster_id
    with services_files(data):
        for gateway in wanted:
            if host.format_gateway(gateway, listen):
                print(f"{gateway.name} of cluster {cluster_id} is formatted in {host.path}")
            else:
                print(f"{gateway.name} was formatted before: cluster.toml says where the nodes are")
        hosts = [(gateway.name, gateway.host) for gateway in wanted]
        up_metrics.keep(LocalVenue.open(data), _metrics_at(hosts, metrics))
    _print_next_step(host, "gateway run", wanted[0].name)


@gateways.command("run")
def run_gateway(
    data: Data,
    name: Annotated[
        str | None, typer.Argument(metavar="GATEWAY", help="As g1 (else the only one).")
    ] = None,
    listen: Listen = None,
) -> NoReturn:
    """Become a gateway of this machine, until SIGTERM.

    Its log is printed to stderr. A gateway that was not formatted is formatted first.
    """
    host = Host(data)
    gateway = host.gateway(name)
    with services_files(data):
        if host.format_gateway(gateway, listen):
            up_metrics.keep(LocalVenue.open(data))
    _become_process(host, gateway.name)


def _print_next_step(host: Host, verb: str, name: str) -> None:
    place = shlex.quote(str(host.path))
    print(f"start it: oms {verb} {name} --data {place}")
    print(f"or have systemd do so: oms install-systemd --data {place}")


def _become_process(host: Host, name: str) -> NoReturn:
    sys.stdout.flush()
    command = [*module_command(_START), "--data", str(host.path), name]
    os.execve(command[0], command, child_environment())  # noqa: S606  # our own program
