"""The checks of a chaos run find stale REST responses, and a subscriber that is silently behind."""

import json

import pytest

from oms._core.engine import Engine
from oms.check.chaos.read_checks import FeedUpdate, ReadResults, RestRead, parse_account, parse_book
from oms.messages.enums import Side
from tests.support.node_parts import CASH, entry, genesis, login, order

BID, SALE = entry(order(1)), entry(order(2, side=Side.SELL, account_id=2))
ENTRIES = list(enumerate([*genesis(), entry(login()), BID, SALE], start=1))


def last_events():
    engine = Engine()
    for log_index, batch in ENTRIES:
        engine.apply(log_index, batch)
        yield engine.event_seq


*_, RESTING_SEQ, FILLED_SEQ = last_events()


def account(seq, *, is_filled, connection=0):
    """Account A1 bids for 100 OAK at 100.00, and then receives them."""
    shares = {"qty": "1000000", "open_buy_qty": "0", "open_sell_qty": "0"}
    bought = {"qty": "1000100"} if is_filled else {"open_buy_qty": "100"}
    cash, hold = (CASH - 10_000, 0) if is_filled else (CASH, 10_000)
    body = {
        "account": "A1",
        "balances": [{"cash": f"{cash}.0000", "hold": f"{hold}.0000"}],
        "positions": [{"symbol": "OAK", **shares, **bought}, {"symbol": "ELM", **shares}],
        "live_orders": int(not is_filled),
        "seq": str(seq),
    }
    return RestRead(connection, 0.0, *parse_account(json.dumps(body).encode()))


def book(seq, *, is_filled, connection=0):
    bids = [] if is_filled else [{"price": "100.00", "qty": "100", "orders": 1}]
    body = {"symbol": "OAK", "bids": bids, "asks": [], "seq": str(seq)}
    return RestRead(connection, 0.0, *parse_book(json.dumps(body).encode()))


def checked(*reads):
    results = ReadResults()
    results.check_rest(reads, ENTRIES)
    return results


def test_current_responses_pass():
    old = [read(RESTING_SEQ, is_filled=False) for read in (account, book)]
    new = [read(FILLED_SEQ, is_filled=True) for read in (account, book)]
    other_gateway = account(RESTING_SEQ, is_filled=False, connection=1)
    assert checked(*old, *new, other_gateway) == ReadResults(accounts=3, books=2)


@pytest.mark.parametrize("read", [account, book])
@pytest.mark.parametrize(
    ("seq", "is_filled", "text"),
    [
        (FILLED_SEQ, False, "instead of"),
        (RESTING_SEQ, True, "instead of"),
        (FILLED_SEQ - 1, True, "not the last event"),
        (FILLED_SEQ + 1, True, "beyond the end"),
    ],
)
def test_a_response_must_have_the_state_at_its_seq(read, seq, is_filled, text):
    [problem] = checked(read(seq, is_filled=is_filled)).problems
    assert text in problem


def test_a_gateway_must_not_go_back():
    reads = book(FILLED_SEQ, is_filled=True), account(RESTING_SEQ, is_filled=False)
    [problem] = checked(*reads).problems
    assert "older than an earlier one" in problem


@pytest.mark.parametrize(
    ("updates", "is_behind"),
    [
        pytest.param([(0, 5, 0), (0, 10, 0)], True, id="frozen"),
        pytest.param([(0, 10, 60), (0, 13, 90)], True, id="lasting lag"),
        pytest.param([(0, 10, 70), (0, 13, 100)], False, id="tolerated lag"),
        pytest.param([(0, 10, 0), (0, 12.9, 0)], False, id="sent away in time"),
        pytest.param([(0, 10, 0), (0, 11, 110), (0, 20, 110)], False, id="two pauses"),
        pytest.param([(0, 10, 0), (1, 20, 0)], False, id="two nodes"),
    ],
)
def test_a_subscriber_must_not_stay_behind_silently(updates, is_behind):
    """The venue has ten events per second."""
    reads = [RestRead(0, second, "book", "OAK", 10 * second, "") for second in range(30)]
    results = ReadResults()
    results.check_feed([FeedUpdate(at, "n3", time_s, seq) for at, time_s, seq in updates], reads)
    assert len(results.problems) == is_behind
