"""`oms cluster accept-time`: lets the nodes adopt a forward step of their hosts' clocks."""

from datetime import tzinfo
from typing import Final

import typer

from oms.admin.requests import NodeRequests
from oms.cli.cluster.probes import simultaneous_statuses
from oms.cli.options import Data
from oms.cli.texts import say
from oms.errors import CommandRejected, OutcomeUnknown, VenueUnavailable
from oms.local.health.clocks import duration, host_time_text, nodes_to_accept
from oms.local.venue import LocalVenue
from oms.messages import link

ACCEPT_S: Final = 5.0
_UNCHANGED: Final = "the venue's time was not changed"
_READ: Final = "docs/trouble.md, A clock has jumped forward"

app = typer.Typer()


@app.command()
def accept_time(data: Data) -> None:
    """Adopt a forward clock step that the nodes have refused.

    Check first that the new time is correct, because the log's time can never go back. Orders that
    expire before the new time expire at once, and a trading schedule continues at the new time.
    The hosts of a majority of the nodes must show the same time.

    Example: oms cluster accept-time
    """
    venue = LocalVenue.open(data)
    zone = venue.folder.zone
    with NodeRequests(venue.nodes, venue.keys) as requests:
        answers = simultaneous_statuses(requests, venue.asked())
        statuses = [status for status in answers.values() if status is not None]
        _require_majority(statuses, len(venue.nodes))
        for node in venue.nodes:
            if answers.get(node.node_id) is None:
                say(f"{node.node_id} did not respond, so its clock was not checked")
        refusing = [status for status in statuses if status.refused_step_ns]
        if not refusing:
            print("no node has refused a step of its clock, so there is nothing to accept")
            return
        chosen = nodes_to_accept(statuses, len(venue.nodes))
        if not chosen:
            times = ", ".join(f"{one.node_id} has {host_time_text(one, zone)}" for one in statuses)
            raise CommandRejected(
                what=_UNCHANGED,
                why=f"no majority of the nodes' hosts shows the new time: {times}",
                do="correct the clocks that are wrong",
                read=_READ,
            )
        _accept(requests, chosen, zone)
    for status in refusing:
        if status not in chosen:
            say(f"the host of {status.node_id} shows yet another time; correct its clock")


def _require_majority(statuses: list[link.Status], node_count: int) -> None:
    if 2 * len(statuses) <= node_count:
        raise VenueUnavailable(
            what=_UNCHANGED,
            why=f"only {len(statuses)} of {node_count} nodes responded",
            do="run `oms cluster health` to find the cause",
            read=_READ,
        )


def _accept(requests: NodeRequests, chosen: list[link.Status], zone: tzinfo) -> None:
    names = [status.node_id for status in chosen]
    answers = requests.ask_all(link.AcceptClock(), link.Status, ACCEPT_S, names)
    if silent := [name for name, status in answers.items() if status is None]:
        raise OutcomeUnknown(
            what="the new time may not have been accepted",
            why=f"{', '.join(silent)} did not respond",
            do="check `oms cluster health`; it is safe to repeat the command",
            read=_READ,
        )
    step_ns, time = chosen[0].refused_step_ns, host_time_text(chosen[0], zone)
    print(f"{', '.join(names)} accepted a step of {duration(step_ns)}; the time is {time}")
