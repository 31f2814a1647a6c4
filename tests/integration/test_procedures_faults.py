"""Full disks, wrong clocks and an entry that kills: docs/trouble.md, typed as it stands."""

import json
import re

import pytest

from oms.client.errors import OrderRejected, OrderStatusUnknown
from tests.support.operated_venue import ANSWER_S, SYMBOL, operated_venue, wait_for
from tests.support.troubles import FULL, MODULE, POISON, clock_file, set_skew

pytestmark = [pytest.mark.integration, pytest.mark.timeout(110)]

NODES = ("n1", "n2", "n3")
DATE = "20301231"


@pytest.fixture(scope="module")
def venue(tmp_path_factory):
    """One for the file: each procedure leaves it healthy."""
    with operated_venue(tmp_path_factory.mktemp("faults"), node_module=MODULE) as made:
        yield made


def lead(venue, node_id):
    """Let this node lead."""
    if venue.leader() != node_id:
        venue.terminal.follow("Transfer leadership", {"n2": node_id})


def says(venue, words, times=1):
    """Wait until the cluster's health shows this (a pattern), of so many nodes."""

    def is_said():
        return len(re.findall(words, venue.terminal.run("oms cluster health").stdout)) == times

    wait_for(is_said)


@pytest.mark.parametrize("is_leader", [True, False])
def test_a_wrong_clock_does_not_lead(venue, *, is_leader):
    """It hands over if it led, and may lead again once its clock is right."""
    lead(venue, "n2" if is_leader else "n1")
    path = clock_file(venue.data / "n2" / "node.toml")
    with venue.unchanged():
        set_skew(path, 400_000_000 if is_leader else -400_000_000)
        # Measured between busy processes; that it may not lead follows a moment later.
        says(venue, r"its clock is [345]\d\d ms .*, so it cannot be the leader")
        venue.wait_accepting(without="n2")
        venue.terminal.follow(
            "A clock is wrong", meanwhile={"oms cluster status": lambda: set_skew(path, 0)}
        )
    lead(venue, "n2")


def test_a_full_disk_leaves_the_quorum_until_there_is_room(venue, tmp_path):
    """The others go on; room is made by moving an old day away."""
    for words in ("day end", f"day start --date {DATE}", "phase all CONTINUOUS"):
        assert venue.terminal.run(f"oms admin {words}").returncode == 0
    assert venue.terminal.run("oms admin day end").returncode == 0
    full = venue.data / "n2" / FULL
    assert venue.terminal.run("oms admin day start --date 20310101").returncode == 0
    assert venue.terminal.run("oms admin phase all CONTINUOUS").returncode == 0
    wait_for((venue.data / "n2" / "archive" / DATE).is_dir)
    lead(venue, "n2")
    with venue.unchanged():
        full.touch()
        says(venue, "n2: its disk is full, so it has left the quorum")
        venue.wait_accepting(without="n2")
        venue.trade_and_cancel()
        venue.terminal.follow(
            "A disk is full",
            {"DATE": DATE, "ELSEWHERE": str(tmp_path)},
            meanwhile={"mv": full.unlink},
        )
    assert (tmp_path / DATE).is_dir()


def test_full_disks_let_cancels_pass(venue):
    """A cancel is taken; a new order is refused, with the reason."""
    with venue.client() as client:
        resting = client.enter(SYMBOL, "BUY", 1, venue.low_price)
        resting.outcome(timeout=ANSWER_S)
        for node_id in NODES:
            (venue.data / node_id / FULL).touch()
        says(venue, "new orders are rejected and cancels are accepted", times=len(NODES))
        with pytest.raises(OrderRejected, match="STORAGE_FULL"):
            client.enter(SYMBOL, "BUY", 1, venue.low_price).outcome(timeout=ANSWER_S)
        client.session.cancel(resting)
        client.query_account()
        assert resting.leaves_qty == 0
    with venue.unchanged():
        for node_id in NODES:
            (venue.data / node_id / FULL).unlink()


def test_an_entry_that_kills_nodes_is_left_out(venue, tmp_path):
    """The venue goes on without it, alike on all nodes."""
    before = venue.facts()
    with venue.client() as client, pytest.raises(OrderStatusUnknown):
        client.enter(SYMBOL, "BUY", 1, venue.low_price, cl_ord_id=POISON.decode()).outcome(
            timeout=0.5
        )
    said = ""
    for _ in range(8):
        said = venue.terminal.run("oms up").stdout
        if len(set(re.findall(r"logs/(n\d)\.log(?:(?!---).)*oms log skip", said, re.DOTALL))) > 1:
            break
    words = venue.terminal.follow(
        "A log entry crashes the nodes", {"EVIDENCE": str(tmp_path / "kept")}
    )
    assert venue.facts() == before
    status = json.loads(venue.terminal.run("oms status --json").stdout)
    assert {node["skip_orders"] for node in status["nodes"]} == {1}
    venue.trade()
    assert venue.terminal.run("oms log verify").returncode == 0
    assert int(words["N"]) > 1
