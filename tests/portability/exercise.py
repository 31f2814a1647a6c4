"""Uses the lab, the client and a temporary venue, and prints where that venue was.

The tests of this directory run it under other interpreters. It needs only the installed package.
"""

import signal

from oms.admin.samples import demo_config
from oms.client import Client
from oms.datadir.gateway_kinds import new_venues_others
from oms.lab import Market
from oms.local.venue import LocalVenue

PATIENCE_S = 30
CONFIG = demo_config(1)
PASSWORDS = {user.name: user.password for user in CONFIG.users}


def trade(venue):
    with (
        Client.connect(venue.gateway_addresses, "MAKE1", PASSWORDS["MAKE1"]) as maker,
        Client.connect(venue.gateway_addresses, "GUEST", PASSWORDS["GUEST"]) as guest,
    ):
        maker.enter("ALDER", "SELL", 100, "108.00").outcome(timeout=PATIENCE_S)
        assert guest.enter("ALDER", "BUY", 100, "108.00").wait(PATIENCE_S).name == "FILLED"


def use_a_venue():
    with LocalVenue.temporary(CONFIG, others=new_venues_others()) as venue:
        trade(venue)
        assert "GUEST" in venue.provoke("GUEST", "late", ms=50, at="g1")  # By a Unix socket.
        leader = venue.leader()
        assert venue.kill(leader)
        assert not venue.kill(leader, signal.SIGTERM)
        venue.restart(leader)
        trade(venue)
        venue.reset()
        trade(venue)
        assert len({status.digest for status in venue.wait_equal()}) == 1
        for name in venue.names:
            log = venue.log_file(name).read_text()
            assert "Traceback" not in log, log
        return venue.folder.path


def use_the_lab():
    market = Market(robots=1000, seed=7)
    assert market.client("GUEST").enter("OAK", "BUY", 100, None).wait(5).name == "FILLED"


use_the_lab()
print(use_a_venue())
