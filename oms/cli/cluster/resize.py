"""`oms cluster resize`: changes the number of nodes of a stopped venue (`oms/local/resize`).

The kind of directory selects the command's part: a venue on one host is resized at once, the
operator's directory coordinates several hosts, and each of those hosts follows the operator.
"""

from collections.abc import Sequence
from typing import Annotated

import typer

from oms.cli import up_metrics, up_service
from oms.cli.cluster import copies, script
from oms.cli.options import Data
from oms.cli.texts import say
from oms.datadir import reserved_cores
from oms.datadir.cluster_file import read_cluster
from oms.datadir.folder import REPLACING_FILE, DataFolder, open_folder, open_unchecked
from oms.local.replacement import SET_ASIDE
from oms.local.resize import files, plan, several_hosts
from oms.local.resize.directory import Directory
from oms.local.resize.one_host import resize_one_host
from oms.local.resize.plan import Decision, Resize, rejected
from oms.local.resize.request import Request
from oms.local.site import parse
from oms.local.venue import LocalVenue

app = typer.Typer()


@app.command()
def resize(
    data: Data,
    count: Annotated[
        int | None,
        typer.Argument(
            metavar="COUNT",
            help="The new number of nodes: 1, 3 or 5 (default: continue the resize in progress).",
        ),
    ] = None,
    nodes: Annotated[
        list[str] | None,
        typer.Option(
            "--node",
            metavar="NAME=HOST[:PORT]",
            help="On several hosts: a new node, with a name that the venue has never used."
            " Repeat the option for each new node.",
        ),
    ] = None,
    removed: Annotated[
        list[str] | None,
        typer.Option(
            "--remove",
            metavar="NAME",
            help="A node to remove. Repeat the option for each node (default on one host: the last"
            " nodes that can safely be removed).",
        ),
    ] = None,
    *,
    cancels: Annotated[
        bool, typer.Option("--cancel", help="Undo a resize that has not yet been decided.")
    ] = False,
) -> None:
    """Change a stopped venue to one, three or five nodes.

    IDs, FIX sequence numbers, open orders and bustable trades are kept. On several hosts, use the
    operator's directory: the command prints what to run on each host. If the command is
    interrupted, repeat it.

    Example: oms cluster resize 3
    """
    if count is None and (nodes or removed):
        raise typer.BadParameter("--node and --remove require COUNT")
    if count is not None and cancels:
        raise typer.BadParameter("--cancel cannot be used with COUNT")
    added = [parse(text, what="the cluster was not resized") for text in nodes or ()]
    request = Request(count, added, removed or (), cancels)
    if (data / REPLACING_FILE).exists():
        open_folder(data)  # This raises the error that names the unfinished replacement.
    venue = LocalVenue(open_unchecked(data))
    with up_service.services_files(data), files.explaining_errors(venue.folder):
        if venue.folder.is_operators:
            with venue.locked():
                _coordinate(open_unchecked(data), request)
        else:
            _resize_directory(venue, request)


def _resize_directory(venue: LocalVenue, request: Request) -> None:
    path, is_one_host = venue.folder.path, venue.folder.may_ask
    if not is_one_host and (request.node_count is not None or request.cancels):
        raise rejected(
            f"{path} belongs to one of several hosts, but the change affects all of them",
            "specify the operator's directory with --cluster DIR",
        )
    up_service.require_root(path, "the cluster was not resized")
    was_pinned = (path / reserved_cores.FILE_NAME).exists()
    with venue.locked():
        directory = Directory(open_unchecked(path))
        done = (
            resize_one_host(directory, request) if is_one_host else several_hosts.follow(directory)
        )
    if directory.progress is not None:
        print("this host is sealed; its nodes cannot start until the resize is decided or canceled")
        return
    if done is None:
        print(f"the venue already has the nodes {', '.join(directory.present())}")
    elif done.is_canceled:
        print(f"the resize is canceled; the nodes remain {', '.join(done.old)}")
        return
    else:
        print(f"the nodes are now {', '.join(done.new)}")
        for name in done.removed:
            if (path / SET_ASIDE / name).exists():
                say(f"moved aside: {path / SET_ASIDE / name}")
        if is_one_host:
            _warn(done)
    if was_pinned and not (path / reserved_cores.FILE_NAME).exists():
        say("warning: the reserved cores were released; choose them again with --pin")
    venue.reopen()
    up_metrics.keep(venue)
    up_service.update_units(venue)


def _coordinate(folder: DataFolder, request: Request) -> None:
    found = several_hosts.coordinate(folder, request)
    cluster = read_cluster(folder.path)
    if found is None:
        script.comment(
            f"the venue already has the nodes {', '.join(one.node_id for one in cluster.nodes)}"
        )
    elif found.is_canceled:
        script.comment(f"the resize is canceled; the nodes remain {', '.join(found.old)}")
        script.print_commands(copies.copies_of_resize(folder.path, list(found.hosts.values())))
    elif found.decision is None:
        awaited = plan.awaited(found, several_hosts.received_reports(folder, found))
        script.comment(
            f"the resize to {', '.join(found.new)} needs reports from {', '.join(awaited)}"
        )
        script.print_commands(copies.copies_for_reports(folder.path, cluster, awaited))
    else:
        hosts = [*found.hosts.values(), *(gateway.host for gateway in cluster.gateways)]
        _print_decision(folder, found, found.decision, hosts)


def _print_decision(
    folder: DataFolder, done: Resize, decision: Decision, hosts: Sequence[str]
) -> None:
    script.comment(f"the resize is decided; the nodes are now {', '.join(done.new)}")
    commands = copies.copies_of_resize(folder.path, hosts)
    source = done.hosts[decision.source.node_id]
    has_copies = bool(done.added) and (folder.path / files.NEW_NODES).exists()
    if has_copies:
        for node in done.added:
            commands += copies.copies_for_new_node(folder.path, node, source)
    script.print_commands(commands)
    script.comment(f"then start all hosts; see {plan.READ}")
    if has_copies:
        removals = copies.removals_after_resize(folder.path, source)
        script.print_for_later("when the cluster is healthy, delete the copies:", removals)
    _warn(done)


def _warn(done: Resize) -> None:
    if len(done.new) == 1:
        say("warning: a venue with one node tolerates no failure, so keep a backup")
    say("the directories of feed keys and backup keys list the former nodes; create them again")
