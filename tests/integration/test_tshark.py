"""An independent dissector reads what we send, also while the leader dies.

A relay between the client and the gateway writes the capture, and tests/tshark checks it. The test
is skipped if tshark is not installed.
"""

import shutil

import pytest

from oms.client import Client, PriceUnits
from oms.client.errors import OrderRejected
from tests.support.recording_proxy import RecordingProxy
from tests.tshark.checker import check_capture

ANSWER_S = 15.0
ROUNDS = 60

pytestmark = [
    pytest.mark.integration,
    pytest.mark.skipif(shutil.which("tshark") is None, reason="tshark is not installed"),
]


def connect(address, user, from_seq=1):
    """Log in through the relay."""
    return Client.connect([address], user.name, user.password, from_seq=from_seq)


def price_at(config, offset):
    """A price some ticks of 0.01 from the first instrument's reference."""
    units = round(float(config.instruments[0].reference_price) * 100)
    return PriceUnits((units + offset) * 100)


def settle(orders):
    """Wait for every outcome; how many were accepted."""
    accepted = 0
    for order in orders:
        try:
            order.outcome(ANSWER_S)
        except OrderRejected:
            continue
        accepted += 1
    return accepted


def busy_rounds(maker, taker, config):
    """Every request we offer and every answer it can have, interleaved on two sessions."""
    symbol = config.instruments[0].symbol
    for number in range(ROUNDS):
        bid, ask = price_at(config, -5 - number % 3), price_at(config, 5 + number % 3)
        buy = maker.enter(symbol, "BUY", 300, bid, cl_ord_id=f"BID{number}")
        sell = maker.enter(symbol, "SELL", 300, ask, firm=config.accounts[0].firm)
        settle([buy, sell])
        takes = [
            taker.enter(symbol, "BUY", 100, ask, tif="IOC"),
            taker.enter(symbol, "SELL", 100, None),
            taker.enter(symbol, "BUY", 5_000, ask, tif="FOK"),
            taker.enter("NOWHERE", "BUY", 100, ask),
            taker.enter(symbol, "BUY", 100, ask + 1),
            taker.enter(symbol, "BUY", 2_000_000, ask),
            taker.enter(symbol, "BUY", 100, ask, firm="NONE"),
        ]
        maker.cancel(buy, 250)
        moved = maker.replace(sell, 400, ask + 100)
        settle([*takes, moved])
        maker.replace(moved, 500, ask + 1)  # The price is off the tick.
        maker.cancel(moved)
        maker.cancel(buy)
        maker.cancel(buy)  # superfluous: no answer at all
    assert maker.query_account() > ROUNDS
    assert taker.query_account() > ROUNDS


def orders_across_a_kill(venue, client, config):
    """Orders in flight when the leader dies, and after it."""
    symbol = config.instruments[1].symbol
    price = config.instruments[1].reference_price
    leader = venue.leader()
    before = [client.enter(symbol, "BUY", 10, price) for _ in range(50)]
    venue.kill(leader)
    after = [client.enter(symbol, "BUY", 10, price) for _ in range(50)]
    assert settle(before + after) == len(before) + len(after)
    venue.start_node(leader)


@pytest.mark.usefixtures("witnessed")  # the sessions' streams are this test's own
def test_a_dissector_finds_nothing_wrong_in_a_busy_session_and_a_fail_over(venue, config, tmp_path):
    """Our own decoder would share our own mistakes; tshark and its tables do not."""
    capture = tmp_path / "session.pcap"
    with RecordingProxy(venue.gateway_addresses[0], capture) as proxy:
        with (
            connect(proxy.address, config.users[0]) as maker,
            connect(proxy.address, config.users[4]) as taker,
        ):
            busy_rounds(maker, taker, config)
            orders_across_a_kill(venue, maker, config)
        with connect(proxy.address, config.users[0]) as again:  # the whole stream once more
            again.query_account()
    report = check_capture(capture, proxy.address[1])
    assert report.problems == []
    assert report.messages >= 1_000
