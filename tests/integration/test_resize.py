"""Across resizes on one host, a FIX client's own record of its orders and messages stays true."""

import contextlib
import time

import pytest

from oms.config import VenueConfig, load
from oms.local.venue import LocalVenue
from oms.wire.fix_values import write_time
from tests.hosts.loopback_site import PATIENCE_S, oms
from tests.life.clients import PASSWORD, write_config
from tests.life.record import ACCOUNTS, PRICES
from tests.support.fix_client import FixClient

pytestmark = [pytest.mark.integration, pytest.mark.timeout(300)]

SYMBOL, PRICE = next(iter(PRICES.items()))
BUY, SELL = b"1", b"2"


class Trader:
    """A FIX session that requires the venue's sequence numbers to have no gap and no reset."""

    def __init__(self, venue, user):
        self.fix = FixClient(venue.addresses_of("fix")[0], user, PASSWORD)
        self._expected = 1

    def log_on(self):
        assert self._checked(self.fix.log_on())[b"35"] == b"A"

    def log_out(self):
        self.fix.send(b"5")
        assert self.next()[b"35"] == b"5"
        self.fix.close()

    def enter(self, name, side):
        """Enter a good-till-canceled order for one share, and return its order ID."""
        order = {b"11": name, b"55": SYMBOL.encode(), b"54": side, b"38": b"1", b"40": b"2"}
        order |= {b"44": str(PRICE).encode(), b"59": b"1", b"60": write_time(time.time_ns())}
        self.fix.send(b"D", *order.items())
        accepted = self.next()
        assert accepted[b"150"] == b"0", accepted
        return int(accepted[b"37"])

    def next(self):
        return self._checked(self.fix.next())

    def _checked(self, message):
        assert int(message[b"34"]) == self._expected, message
        self._expected += 1
        return message


@pytest.mark.parametrize(
    "counts", [(1, 3, 1), pytest.param((1, 3, 5, 1, 5, 3), marks=pytest.mark.slow)], ids=str
)
def test_orders_sessions_trades_and_ids_survive_each_resize(tmp_path, counts):
    config = load(write_config(tmp_path / "venue.toml"), VenueConfig)
    options = {"node_count": counts[0], "gateway_count": 0, "others": ["fix"]}
    with LocalVenue.temporary(config, **options) as venue, contextlib.ExitStack() as sessions:
        data = "--data", venue.folder.path
        seller, buyer = traders = [Trader(venue, user) for user in ACCOUNTS[:2]]
        for trader in traders:
            sessions.callback(trader.fix.close)
            trader.log_on()
        resting = [seller.enter(b"S%d" % number, SELL) for number in range(len(counts))]
        order_ids, match_ids = list(resting), []
        for number, count in enumerate(counts):
            if number:
                for trader in traders:
                    trader.log_out()
                venue.stop(is_killed=number == 2)
                oms("cluster", "resize", count, *data)
                venue.reopen()
                venue.start()
                assert len(venue.wait_equal()) == count
                oms("cluster", "health", "--exit-when-healthy", "--timeout", PATIENCE_S, *data)
                for trader in traders:
                    trader.log_on()
                oms("admin", "bust", match_ids[-1], *data)
                assert [trader.next()[b"150"] for trader in traders] == [b"H", b"H"]
            order_ids.append(buyer.enter(b"B%d" % number, BUY))
            bought, sold = buyer.next(), seller.next()
            assert (bought[b"150"], sold[b"150"]) == (b"F", b"F")
            assert (sold[b"11"], int(sold[b"37"])) == (b"S%d" % number, resting[number])
            match_ids.append(int(sold[b"17"].split(b"-")[0]))
        for ids in (order_ids, match_ids):
            assert ids == list(range(ids[0], ids[0] + len(ids)))
        oms("backup", tmp_path / "backup", *data)
        assert ": intact;" in oms("log", "verify", *data)
