"""The private venue's ticks are those of the recorded exchange."""

import numpy as np
import pytest

from oms._core import Engine
from oms.admin.genesis import build_genesis
from oms.bounds import EVENT_BYTES
from oms.config import SettingsError
from oms.messages import commands as c
from oms.messages.enums import OUCH_POLICY, EventKind, OrdType, Side, TimeInForce
from oms.messages.packing import pack_batch
from oms.replay.lobster import MESSAGE, Messages
from oms.replay.own_venue import venue_config, with_guest

NEVER_NS = (1 << 63) - 1
SESSION = 2  # 1 is the administrator's


def messages(*prices: int) -> Messages:
    """New orders at these prices."""
    return np.array([(1, 1, 1, 100, number, at) for number, at in enumerate(prices)], MESSAGE)


def order(number: int, price: int) -> c.NewOrder:
    return c.NewOrder(
        session_id=SESSION, conn_epoch=1, client_seq=number, not_after_ns=NEVER_NS,
        policy=OUCH_POLICY, user_ref_num=number, account_id=1, instrument_id=1, side=Side.BUY,
        ord_type=OrdType.LIMIT, time_in_force=TimeInForce.DAY, order_qty=100, price=price,
        cl_ord_id=b"", firm=b"", display=ord("Y"), capacity=ord("O"), iso=ord("N"),
        cross_type=ord("N"),
    )  # fmt: skip


@pytest.mark.parametrize(
    ("price", "is_accepted"),
    [(1, True), (5_001, True), (9_999, True), (10_000, True), (10_001, False), (10_100, True)],
)
def test_below_a_dollar_a_tick_is_a_hundredth_of_a_cent(price: int, *, is_accepted: bool) -> None:
    """From a dollar on a tick is a cent."""
    config = venue_config(messages(5_001, 10_100), "day", symbol="TEST", session_count=1)
    engine = Engine()
    entries = [*build_genesis(config, 1, 1), pack_batch(2, [c.Login(SESSION, 1, 1)])]
    for index, entry in enumerate([*entries, pack_batch(3, [order(1, price)])], start=1):
        engine.apply(index, entry)
    kinds = engine.events()[::EVENT_BYTES]
    assert (EventKind.ORDER_ACCEPTED in kinds) == is_accepted
    assert (EventKind.ORDER_REJECTED in kinds) != is_accepted


def test_prices_below_a_cent_are_dollars_by_mistake() -> None:
    """The highest one decides: a fall to nothing is a recording like any other."""
    venue_config(messages(3, 100), "day", symbol="TEST", session_count=1)
    with pytest.raises(SettingsError, match=r"units of \$0\.0001"):
        venue_config(messages(3, 99), "day", symbol="TEST", session_count=1)


def test_a_guest_has_shares_at_the_price_that_was_paid_first() -> None:
    """Not at that of the first order, which may be anywhere; without a trade there is no other."""
    recorded = messages(10_000, 5_853_300, 6_000_000)
    for kind, price in ((1, "1.0000"), (4, "600.0000")):
        recorded["kind"][2] = kind
        plain = venue_config(recorded, "day", symbol="TEST", session_count=2)
        config = with_guest(plain, recorded)
        assert [one.reference_price for one in config.instruments] == [price]
        assert config.users[:2] == plain.users
        assert (config.users[2].name, config.users[2].accounts) == ("GUEST", ["GST"])
        build_genesis(config, 1, 1)
