"""`oms cluster transfer`: makes another node the leader, without a gap."""

import time
from typing import Annotated, Final

import msgspec
import typer

from oms.admin.requests import NoAnswer, NodeRequests, NotTheLeader, RequestRefused
from oms.cli.options import Data, Json
from oms.config import SettingsError
from oms.errors import CommandRejected, OutcomeUnknown
from oms.local.health.verdict import leader_of
from oms.local.venue import LocalVenue
from oms.local.venue_host import check_majority
from oms.messages import link
from oms.venue.replication.handover import CANNOT_LEAD

STATUS_S: Final = 1.0
POLL_S: Final = 0.05
CLOCK_CHECK_S: Final = 5.0  # A node that has just started must first compare its clock.
_READ: Final = "docs/operating.md, Transfer leadership"

app = typer.Typer()


class TransferUnknown(OutcomeUnknown):
    """No leader or no answer: which node leads now is unknown."""


class Transferred(msgspec.Struct, frozen=True):
    """The present leader, and the former one."""

    leader_id: str
    term: int
    former_id: str


@app.command()
def transfer(
    data: Data,
    node: Annotated[
        str | None,
        typer.Argument(
            metavar="NODE", help="The new leader (default: the most up-to-date follower)."
        ),
    ] = None,
    *,
    timeout: Annotated[
        float, typer.Option(min=1, help="The longest time to wait for the new leader, in seconds.")
    ] = 20.0,
    as_json: Json = False,
) -> None:
    """Transfer leadership to another node (planned failover).

    The exit code is 1 if the leader rejects the transfer, and 3 if the outcome is unknown.
    """
    venue = LocalVenue.open(data)
    known = [node.node_id for node in venue.nodes]
    if node is not None and node not in known:
        raise _refused(f"the venue has no node {node!r}", f"specify one of {', '.join(known)}")
    check_majority(venue)
    with NodeRequests(venue.nodes, venue.keys) as requests:
        done = transfer_leadership(requests, node, time.monotonic() + timeout)
    if as_json:
        print(msgspec.json.encode(done).decode())
    elif done.leader_id == done.former_id:
        print(f"{done.leader_id} is already the leader, in term {done.term}")
    else:
        print(
            f"{done.leader_id} is now the leader, in term {done.term}; the previous leader was"
            f" {done.former_id}"
        )


def transfer_leadership(requests: NodeRequests, to: str | None, deadline: float) -> Transferred:
    """Make node `to` the leader, or any other node for None. Raises: SettingsError."""
    retry_until = 0.0
    while True:
        leader = _wait_for_leader(requests, deadline)
        retry_until = retry_until or min(deadline, time.monotonic() + CLOCK_CHECK_S)
        if leader.node_id == to:
            return Transferred(leader.node_id, leader.term, leader.node_id)
        try:
            done = requests.ask(
                leader.node_id,
                link.TransferLeadership(to),
                link.LeadershipTransferred,
                max(STATUS_S, deadline - time.monotonic()),
            )
        except NotTheLeader:
            time.sleep(POLL_S)  # the leader has just changed: ask again
        except RequestRefused as error:
            if CANNOT_LEAD in str(error) and time.monotonic() < retry_until:
                time.sleep(POLL_S)
                continue
            raise _refused(
                str(error), "check `oms cluster status`, and repeat the command"
            ) from error
        except NoAnswer as error:
            raise _unknown(str(error)) from error
        else:
            new = _wait_for_leader(requests, deadline, min_term=done.term)  # once it accepts
            if new.node_id == leader.node_id or to not in {None, new.node_id}:
                if time.monotonic() < deadline and new.term == done.term:
                    continue  # Another node has won the election.
                raise _refused(
                    f"{new.node_id} has become the leader instead",
                    "check `oms cluster health`, and repeat the command",
                )
            return Transferred(new.node_id, new.term, leader.node_id)


def _wait_for_leader(requests: NodeRequests, deadline: float, min_term: int = 0) -> link.Status:
    while True:
        answers = requests.ask_all(link.GetStatus(), link.Status, STATUS_S)
        found = leader_of(answers.values())
        if found is not None and found.term >= min_term:
            return found
        if time.monotonic() >= deadline:
            raise _unknown("no node accepts orders, so there is no leader to transfer from")
        time.sleep(POLL_S)


def _refused(why: str, do: str) -> SettingsError:
    return CommandRejected(what="leadership was not transferred", why=why, do=do, read=_READ)


def _unknown(why: str) -> TransferUnknown:
    return TransferUnknown(
        what="the outcome of the leadership transfer is unknown",
        why=why,
        do="check `oms cluster status`; it is safe to repeat the command",
        read=_READ,
    )
