"""Without a majority of nodes there can be no leader: commands are refused without waiting."""

import contextlib
import socket
from types import SimpleNamespace
from typing import cast

import pytest

from oms.admin.session import AdminUnavailable
from oms.local.venue import LocalVenue
from oms.local.venue_host import check_majority
from tests.unit.cli.test_tables import Venue


def test_a_majority_has_to_run() -> None:
    """Of three nodes two; gateways do not count."""
    venue = Venue()
    check_majority(cast("LocalVenue", venue))
    for pids, said in (
        (
            {"n1": 5, "n2": None, "n3": None, "g1": 6},
            "only n1 is running, but a majority requires 2",
        ),
        (
            {"n1": None, "n2": None, "n3": None, "g1": None},
            "no node is running, but a majority requires 2",
        ),
    ):
        venue.pids = lambda pids=pids: pids
        with pytest.raises(AdminUnavailable, match=said):
            check_majority(cast("LocalVenue", venue))


@pytest.mark.parametrize("answering", [0, 1, 2, 3])
def test_from_afar_a_majority_has_to_answer(answering: int) -> None:
    """In an operator's folder a node counts if its port accepts a connection."""
    with contextlib.ExitStack() as ends:
        doors = [ends.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(3)]
        places = [f"127.0.0.1:{door.getsockname()[1]}" for door in doors]
        for door in doors[answering:]:
            door.close()
        venue = SimpleNamespace(
            folder=SimpleNamespace(is_operators=True, path="site/operator"),
            nodes=[
                SimpleNamespace(node_id=f"n{at}", router=place)
                for at, place in enumerate(places, 1)
            ],
        )
        if answering > 1:
            check_majority(cast("LocalVenue", venue))
            return
        said = "only n1 is responding" if answering else "no node is responding"
        with pytest.raises(AdminUnavailable, match=f"{said}, but a majority requires 2"):
            check_majority(cast("LocalVenue", venue))
