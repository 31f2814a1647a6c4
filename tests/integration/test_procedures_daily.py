"""The everyday procedures of operating.md, upgrades.md and security.md, typed as written."""

import re
import threading

import pytest

from oms.client.orders import Accepted
from tests.support.operated_venue import ANSWER_S, SYMBOL, operated_venue

pytestmark = [pytest.mark.integration, pytest.mark.timeout(110)]


@pytest.fixture(scope="module")
def venue(tmp_path_factory):
    """One for the file: each procedure leaves it healthy."""
    with operated_venue(tmp_path_factory.mktemp("daily")) as made:
        yield made


def test_looking_changes_nothing(venue):
    """Neither the status commands nor a snapshot change the venue's state."""
    with venue.unchanged():
        venue.terminal.follow("Check the status")
        venue.terminal.follow("Create and verify a snapshot")


def test_fail_over_on_purpose(venue):
    """The named node leads."""
    for node_id in ("n2", "n1"):
        if venue.leader() != node_id:
            with venue.unchanged():
                venue.terminal.follow("Transfer leadership", {"n2": node_id})
            assert venue.leader() == node_id


@pytest.mark.timeout(300)
@pytest.mark.parametrize("title", ["Rolling restart or upgrade", "Rotate all keys"])
def test_everything_is_restarted_without_a_gap(venue, title):
    """A client that goes on sending sees every order accepted, once."""
    over = threading.Event()
    outcomes: list[object] = []

    def send():
        with venue.client() as client:
            while not over.is_set():
                order = client.enter(SYMBOL, "BUY", 1, venue.low_price, tif="IOC")
                outcomes.append(order.outcome(timeout=ANSWER_S))
                over.wait(0.01)

    before = venue.open().pids()
    if venue.leader() != "n1":
        venue.terminal.follow("Transfer leadership", {"n2": "n1"})
    with venue.unchanged():
        sender = threading.Thread(target=send)
        sender.start()
        try:
            venue.terminal.follow(title)
        finally:
            over.set()
            sender.join(2 * ANSWER_S)
    assert not sender.is_alive()
    assert outcomes
    assert all(isinstance(outcome, Accepted) for outcome in outcomes)
    after = venue.open().pids()
    assert [name for name, pid in before.items() if after[name] in {pid, None}] == []


def test_a_degraded_venue_is_neither_restarted_nor_given_new_keys(venue):
    """Stopping a second node would stop trading."""
    with venue.unchanged():
        venue.strike(next(name for name in ("n1", "n2") if name != venue.leader()))
        pids, published = venue.open().pids(), (venue.data / "cluster.toml").read_text()
        for command in ("oms cluster restart", "oms cluster keys"):
            done = venue.terminal.run(command)
            assert done.returncode == 1, done.stdout
            assert re.search(r"not healthy: .*n[12]: does not respond", done.stdout)
        assert venue.open().pids() == pids
        assert (venue.data / "cluster.toml").read_text() == published
        venue.terminal.follow("Start a venue")


def test_a_backup_is_made(venue, tmp_path):
    """And the venue goes on."""
    with venue.unchanged():
        venue.terminal.follow("Back up the venue", {"BACKUP": str(tmp_path / "backup")})
    assert (tmp_path / "backup" / "backup.toml").exists()


def test_a_venue_is_stopped(venue):
    """And comes back as it was."""
    with venue.unchanged():
        venue.terminal.follow("Stop a venue")
        assert not venue.open().is_running
        venue.terminal.follow("Start a venue")
