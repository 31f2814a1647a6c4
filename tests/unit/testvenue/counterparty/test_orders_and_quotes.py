"""How orders are found, how liquidity is placed, and what the reserved account leaves untouched."""

import pytest

from oms.admin import reserved_account
from oms.admin.session import AdminSession
from oms.errors import CommandRejected, InvalidArgument
from oms.lab import Market
from oms.lab.administrator import InMemory
from oms.testvenue.counterparty import tracker
from tests.support.counterparty_market import CONFIG, Desk


@pytest.fixture
def desk():
    return Desk()


def test_a_venue_has_no_reserved_account_until_the_counterparty_acts(desk):
    before = desk.admin.directory()
    order = desk.enter("BUY", 10, "50.00")
    assert desk.counterparty.withdraw() == 0
    with desk.rejects("ABOVE_REMAINDER"):
        order.fill(11)
    assert [one.firm for one in desk.admin.directory().accounts] == ["A", "B", "FEES"]
    order.fill()
    after = desk.admin.directory()
    assert (after.accounts[:-1], after.users[:-1]) == (before.accounts, before.users)
    assert (after.accounts[-1].firm, after.users[-1].name) == ("CPTY", "COUNTERPARTY")
    assert (after.participants, len(after.sessions)) == (before.participants, 4)


def test_the_reserved_account_avoids_a_configured_code():
    desk = Desk(accounts=[*CONFIG["accounts"], {"firm": "CPTY", "participant": "P"}])
    desk.enter("SELL", 10, "50.00").fill()
    assert desk.market.account("CPTY").positions == []
    assert desk.market.account("0001").positions[0].qty == 10


@pytest.mark.parametrize("count", range(1, 5))
def test_an_interrupted_creation_of_the_account_is_completed(desk, count):
    session = AdminSession(InMemory(desk.market._venue))
    for command in reserved_account.missing(desk.admin.directory())[:count]:
        session.execute(command)
    desk.enter("BUY", 10, "50.00").fill()
    directory = desk.admin.directory()
    assert (len(directory.accounts), len(directory.users), len(directory.sessions)) == (4, 4, 4)


def test_each_user_s_orders_are_returned_once_and_in_order(desk):
    for client, name in ((desk.ann, "A1"), (desk.bob, "B1"), (desk.ann, "A2"), (desk.ann, "A3")):
        client.enter("ACME", "BUY", 1, "50.00", cl_ord_id=name)
    found = [desk.counterparty.next_order(user).state() for user in ("ANN", "ANN", "BOB")]
    assert [one.client_order_id for one in found] == ["A1", "A2", "B1"]
    desk.counterparty.skip_orders()
    desk.ann.enter("ACME", "BUY", 1, "50.001")
    with desk.rejects("NO_ORDER", "last order was rejected with PRICE_OFF_TICK"):
        desk.counterparty.next_order("ANN", timeout=0.1)
    with pytest.raises(InvalidArgument, match="no user 'EVE'"):
        desk.counterparty.next_order("eve")


def test_an_order_that_is_still_on_its_way_is_awaited():
    market = Market(CONFIG, latency_ms=50)
    sent = market.client("ANN").enter("ACME", "BUY", 10, "50.00")
    market.counterparty.next_order("ANN").fill()
    assert sent.wait(timeout=1).name == "FILLED"


def test_a_client_order_id_of_two_users_requires_the_user(desk):
    for client in (desk.ann, desk.bob):
        client.enter("ACME", "BUY", 1, "50.00", cl_ord_id="X")
    with desk.rejects("AMBIGUOUS_ORDER", "1 of ANN, 2 of BOB"):
        desk.counterparty.order("X")
    assert desk.counterparty.order("X", user="bob").state().order_id == 2
    for unknown in ("Y", 3):
        with desk.rejects("NO_ORDER"):
            desk.counterparty.order(unknown, timeout=0)


def test_a_suffix_that_the_client_wrote_is_part_of_its_id(desk):
    for name in ("X", "X~m"):
        desk.enter("BUY", 1, "50.00", cl_ord_id=name)
    for name in ("X", "X~m"):
        assert desk.counterparty.order(name).state().client_order_id == name


def test_only_the_creation_of_the_account_uses_the_administrator_session(desk):
    first, second = (desk.enter(*terms) for terms in (("BUY", 9, "50.00"), ("SELL", 9, "51.00")))
    before = desk.admin.directory().sessions[0]
    first.fill(1)
    created = desk.admin.directory().sessions[0]
    assert created.conn_epoch > before.conn_epoch
    for order in (first, second):
        order.fill(1)
        order.bust()
        order.cancel()
    assert desk.admin.directory().sessions[0] == created


def test_only_a_bounded_number_of_done_orders_is_kept(desk, monkeypatch):
    monkeypatch.setattr(tracker, "DONE_MAX", 2)
    for _ in range(3):
        desk.enter("BUY", 1, "50.00").cancel()
    assert desk.counterparty.order(2).state().status == "CANCELED"
    with desk.rejects("NO_ORDER"):
        desk.counterparty.order(1, timeout=0)


def test_a_market_order_trades_with_the_offers_that_were_placed_first(desk):
    too_early = desk.enter("BUY", 100, None)
    with desk.rejects("ORDER_DONE", "place a bid or offer first"):
        too_early.fill()
    offers = desk.counterparty.offer("ACME", [(90, "50.01"), (20, "50.00")])
    order = desk.enter("BUY", 100, None)
    assert [(one.qty, str(one.price)) for one in order.state().fills] == [
        (20, "50.00"),
        (80, "50.01"),
    ]
    assert [one.state().leaves_qty for one in offers] == [10, 0]
    assert order.bust(0).qty == 20
    assert (desk.counterparty.withdraw("LOTS"), desk.counterparty.withdraw()) == (0, 1)
    assert desk.market.book("ACME").asks == []


def test_a_fill_or_kill_order_needs_its_whole_quantity(desk):
    desk.counterparty.bid("ACME", [(99, "50.00")])
    assert desk.enter("SELL", 100, "50.00", tif="FOK").state().filled_qty == 0
    desk.counterparty.bid("ACME", [(1, "50.00")])
    assert desk.enter("SELL", 100, "50.00", tif="FOK").state().filled_qty == 100


def test_an_order_for_the_close_trades_with_an_offer_in_the_auction(desk):
    order = desk.enter("BUY", 100, "50.00", tif="AT_THE_CLOSE")
    with desk.rejects("NOT_IN_BOOK", "waits for its auction"):
        order.fill()
    desk.admin.set_phase("ACME", "CLOSING_AUCTION")
    desk.counterparty.offer("ACME", [(60, "50.00")])
    desk.admin.set_phase("ACME", "CLOSED")
    assert order.state().filled_qty == 60
    assert order.bust().qty == 60


def test_quotes_are_placed_completely_or_not_at_all(desk):
    desk.enter("SELL", 10, "70.00")
    for cause, levels in (
        ("CROSSES_BOOK", [(1, "49.00"), (1, "70.00")]),
        ("VENUE_REJECTED", [(1, "49.00"), (1, "69.00")]),  # It is beyond the collar.
    ):
        with desk.rejects(cause):
            desk.counterparty.bid("ACME", levels)
    with desk.rejects("LOT_SIZE"):
        desk.counterparty.bid("LOTS", [(100, "49.00"), (1, "48.00")])
    for levels in ([], [(1, "49.00"), (1, "49.001")], [(1, "0")], [(1,)], ["12"], [(0, "49")]):
        with pytest.raises(InvalidArgument):
            desk.counterparty.bid("ACME", levels)
    with pytest.raises(InvalidArgument, match="no instrument"):
        desk.counterparty.bid("NONE", [(1, "49.00")])
    assert desk.market.book("ACME").bids == []


def test_quotes_are_withdrawn_if_the_venue_has_no_room_for_the_last():
    desk = Desk(capacity={"orders_max": 2})
    with desk.rejects("VENUE_REJECTED", "CAPACITY"):
        desk.counterparty.bid("ACME", [(1, "49.00")] * 3)


def test_a_fork_has_a_counterparty_of_its_own(desk):
    order = desk.enter("BUY", 10, "50.00")
    order.fill(1)
    desk.market.fork().counterparty.order(1).fill()
    assert order.state().leaves_qty == 9


def test_equal_calls_give_equal_logs():
    def digest():
        desk = Desk()
        desk.enter("BUY", 10, "50.00").fill()
        return desk.market.digest()

    assert digest() == digest()


def test_a_recorded_day_has_no_counterparty():
    with pytest.raises(CommandRejected, match="recorded day"):
        Market.day().counterparty.withdraw()
