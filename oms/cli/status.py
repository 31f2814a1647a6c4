"""`oms status`: shows every process of a venue, on this machine or on others."""

import contextlib
import json
import textwrap
from collections.abc import Collection, Mapping
from typing import Final

import typer

from oms.cli import status_cores, up_metrics
from oms.cli.cluster.health import silent_gateways
from oms.cli.cluster.probes import ANSWER_S
from oms.cli.options import Data, Json
from oms.cli.tables import print_tables, table
from oms.datadir import listening
from oms.datadir.folder import GatewayAddress
from oms.datadir.gateway_kinds import KINDS
from oms.datadir.processes import COMPANIONS, COUNTERPARTY, HISTORY, ROBOTS, TIMETABLE, Release
from oms.local import placement, releases
from oms.local.health.verdict import is_any_node_accepting, leader_of
from oms.local.venue import LocalVenue
from oms.messages.link import Status, by_name

EXIT_NOT_ACCEPTING: Final = 3
_COLUMNS: Final = 80
_OTHERS: Final = {
    TIMETABLE: "schedule",
    HISTORY: "reporting",
    ROBOTS: "traders",
    COUNTERPARTY: "rules",
}

app = typer.Typer()


@app.command()
def status(data: Data, *, as_json: Json = False) -> None:
    """Show each process with its role, release and log index.

    The releases are those of the running processes. An "older release" is too old to report its
    version. The release of a gateway on another host is "unknown" while no node can report it. If
    threads are pinned, the line "cores" shows the CPUs on which they run.

    The exit code is 3 if no node accepts orders.
    """
    with contextlib.closing(LocalVenue.open(data)) as venue:
        is_afar = venue.folder.is_operators
        statuses = venue.statuses(ANSWER_S)
        silent = silent_gateways(venue) if is_afar else []
        running = releases.of_all_hosts(venue, statuses, silent)
    if as_json:
        print(json.dumps(_as_json(venue, statuses, running, silent), indent=2))
    else:
        print_status(venue, statuses, running, silent)
        status_cores.print_cores(venue, statuses)
        if not is_afar:
            print(up_metrics.line(venue.folder))
        for name, error in venue.folder.unusable.items():
            print(f"{name} cannot be started:\n{error}")
        if not _is_accepting(statuses):
            print("no node accepts orders; run `oms cluster health` for the cause and a remedy")
    if not _is_accepting(statuses):
        raise typer.Exit(EXIT_NOT_ACCEPTING)


def print_status(
    venue: LocalVenue,
    statuses: dict[str, Status | None],
    running: Mapping[str, Release | None],
    silent: Collection[str] = (),
) -> None:
    """Print the table. `silent`: gateways on other machines that accept no connection."""
    is_afar, pids = venue.folder.is_operators, venue.pids()
    made = table(
        f"cluster {venue.folder.venue.cluster_id}",
        ("process", "role", "at" if is_afar else "pid", "term", "applied", "digest", "journal"),
        left=3 if is_afar else 2,
        caption="* accepts commands" if leader_of(statuses.values()) else "",
    )
    for node in venue.nodes:
        found = statuses[node.node_id]
        pid = pids[node.node_id] or (found.pid if found else None)
        where = node.raft if is_afar else str(pid or "-")
        if found is None:
            made.add_row(node.node_id, venue.silence(node.node_id), where)
            continue
        made.add_row(
            node.node_id,
            f"{found.role}{' *' if found.accepting else ''}",
            where,
            str(found.term),
            str(found.applied_index),
            found.digest,
            f"{found.journal_bytes / 1e6:,.1f} MB",
        )
    gateways = venue.folder.venue.gateways
    for gateway in gateways:
        pid = pids[gateway.name]
        if is_afar:
            spoken = KINDS[gateway.protocol].spoken
            role, where = "no response" if gateway.name in silent else spoken, gateway.listen
        else:
            role, where = "gateway" if pid else "not running", str(pid or "-")
        made.add_row(gateway.name, role, where)
    for name in COMPANIONS:
        does = _OTHERS.get(name, name)
        if name in pids:
            made.add_row(name, does if pids[name] else "not running", str(pids[name] or "-"))
    print_tables(made)
    _print_releases(running)
    for gateway in [] if is_afar else gateways:
        print(address_line(gateway))


def _print_releases(running: Mapping[str, Release | None]) -> None:
    """Print one line for each release, with the processes that run it."""
    names_by_title: dict[str, list[str]] = {}
    for name, release in running.items():
        if release is not None:
            version = release.version
            title = f"release {version}" if version[:1].isdigit() else f"{version} release"
            names_by_title.setdefault(title, []).append(name)
    for title, names in names_by_title.items():
        print(textwrap.fill(f"{title}: {', '.join(names)}", _COLUMNS, subsequent_indent="  "))


def address_line(gateway: GatewayAddress) -> str:
    spoken = KINDS[gateway.protocol].spoken
    return f"{gateway.protocol} gateway {gateway.name} ({spoken}) at {_address_text(gateway)}"


def _address_text(gateway: GatewayAddress) -> str:
    return listening.shown(*listening.split(gateway.listen))


def _is_accepting(statuses: dict[str, Status | None]) -> bool:
    return is_any_node_accepting(statuses.values())


def _as_json(
    venue: LocalVenue,
    statuses: dict[str, Status | None],
    running: Mapping[str, Release | None],
    silent: Collection[str],
) -> dict[str, object]:
    is_afar = venue.folder.is_operators
    pids, metrics = venue.pids(), {} if is_afar else up_metrics.addresses(venue.folder)
    placements = placement.observe(venue)

    def process(name: str) -> dict[str, object]:
        here = {} if is_afar else {"pid": pids[name], "metrics": metrics.get(name)}
        cpus = {} if is_afar else status_cores.as_json(placements.get(name))
        release = running[name]
        return {"id": name, **here, **cpus, "release": release and release.version}

    nodes = [
        process(node_id) | (by_name(found) if found else {}) for node_id, found in statuses.items()
    ]
    gateways: list[dict[str, object]] = []
    for gateway in venue.folder.venue.gateways:
        seen = {"answers": gateway.name not in silent} if is_afar else {}
        place = {"protocol": gateway.protocol, "listen": _address_text(gateway)}
        gateways.append(process(gateway.name) | place | seen)
    return {
        "cluster_id": venue.folder.venue.cluster_id,
        "accepting": _is_accepting(statuses),
        "nodes": nodes,
        "gateways": gateways,
        "others": [process(name) for name in COMPANIONS if name in pids],
    }
