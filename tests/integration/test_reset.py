"""A reset while everybody is connected: nobody notices it but by orders that are gone."""

import json
import time

import msgspec
import pytest

from oms.admin.samples import demo_config
from oms.admin.session import AdminSession
from oms.client import orders as o
from oms.local import LocalVenue
from oms.messages.enums import Phase
from oms.messages.link import GetBook
from oms.messages.views import BookView
from tests.support.fix_client import FixClient
from tests.support.http_client import fetch
from tests.support.shared_venue import PASSWORDS, PRICES

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]

NAME = "again"  # of each order, before the reset and after it
PRICE = PRICES["BIRCH"]


class Api:
    """MAKE1 by HTTP."""

    def __init__(self, venue):
        host, port = venue.addresses_of("http")[0]
        self.url, self.headers = f"http://{host}:{port}/v1/", {}
        login = {"user": "MAKE1", "password": PASSWORDS["MAKE1"]}
        self.headers = {"Authorization": f"Bearer {self.post('tokens', **login)['token']}"}

    def post(self, path, **body):
        return fetch(self.url + path, body, self.headers).ok().json()


def test_names_and_prices_are_free_and_no_session_ends(venue, venue_client, venue_admin):
    """At both gateways for OUCH, by FIX and by HTTP."""
    engine = FixClient(venue.addresses_of("fix")[0], "TAKE4", PASSWORDS["TAKE4"])
    engine.log_on((b"141", b"Y"))
    clients = [venue_client("MAKE2"), venue_client("MAKE3")]
    api = Api(venue)
    order = {"symbol": "BIRCH", "side": "BUY", "order_qty": "10", "price": PRICE}

    def trade():
        """The same orders each time; whether each was new."""
        by_http = api.post("orders", client_order_id=NAME, **order)
        sold = clients[0].enter("BIRCH", "SELL", 10, PRICE, cl_ord_id=NAME)
        assert sold.wait(timeout=60).name == "FILLED"
        clients[1].enter("BIRCH", "BUY", 10, PRICE, cl_ord_id=NAME).outcome(timeout=60)
        engine.send(
            b"D", (b"11", NAME.encode()), (b"55", b"BIRCH"), (b"54", b"1"), (b"38", b"10"),
            (b"40", b"2"), (b"44", PRICE.encode()), (b"60", b"20261221-04:08:03"),
        )  # fmt: skip
        report = engine.next()
        assert (report[b"35"], report[b"150"]) == (b"8", b"0"), report
        return by_http["order_id"]

    def last_price():
        found = json.loads(venue_admin("show", "directory", "--json"))["instruments"]
        return next(one["last_price"] for one in found if one["symbol"].strip() == "BIRCH")

    first = trade()
    assert last_price()
    venue.reset()
    assert not last_price()
    assert engine.next()[b"150"] == b"4", "its order is canceled"
    assert trade() != first
    for client in clients:
        assert not any(isinstance(event, o.Disconnected) for event in client.events(timeout=0))
    engine.close()


def test_simulated_traders_are_not_expected_to_quote_an_instrument_that_was_added():
    config = msgspec.structs.replace(demo_config(1), robots=200, test_venue=True)
    with LocalVenue.temporary(config, node_count=1) as own:
        own.administrator.add_instrument("LATER")
        own.administrator.set_phase("LATER", "CONTINUOUS")
        own.reset()
        own.stop()
        own.start()
        added = own.administrator.directory().instruments[-1]
        assert (added.symbol, added.phase) == ("LATER", Phase.CONTINUOUS)


def test_simulated_traders_follow_a_dividend_and_a_reset_after_a_delisting():
    config = msgspec.structs.replace(demo_config(1), robots=100, test_venue=True)
    with LocalVenue.temporary(config, node_count=1) as own:
        admin, session = own.administrator, AdminSession(own.requests())
        paying, delisted = admin.directory().instruments[:2]

        def wait_for_quotes(instrument, price):
            while True:
                book = session.read(GetBook(instrument.instrument_id, 99), BookView)
                prices = [level.price for level in (*book.bids, *book.asks)]
                if book.bids and book.asks and all(abs(one - price) < price / 10 for one in prices):
                    return
                time.sleep(0.05)

        for one in (paying, delisted):
            admin.set_phase(one.symbol, "HALTED")
        amount = paying.reference_price // 20_000
        admin.dividend(paying.symbol, str(amount), key=1)
        admin.delist(delisted.symbol, price="1", key=2)
        admin.set_phase(paying.symbol, "CONTINUOUS")
        wait_for_quotes(paying, paying.reference_price - amount * 10_000)
        own.reset()
        for one in (paying, delisted):
            wait_for_quotes(one, one.reference_price)
