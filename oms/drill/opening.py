"""Enters the first quotes and the first trade of many stocks, for `oms drill --stocks`.

The counterparty checks each of its actions against the book, which takes about 50 requests for a
stock. These books are empty and the program cannot reach them yet, so `Market` uses this module,
which takes seven. The orders belong to the counterparty, whose account must already exist.
"""

from collections.abc import Sequence
from typing import Final, NamedTuple

from oms.admin import reserved_account
from oms.admin.instruments import UNSIGNED
from oms.admin.requests import Asks
from oms.messages import link, views
from oms.messages.admin_commands import DepositCash, DepositShares
from oms.messages.commands import NewOrder
from oms.messages.enums import OrdType, Side, TimeInForce
from oms.testvenue.counterparty.session import CounterpartySession

_ATTEMPTS: Final = 5
_YES, _NO, _PRINCIPAL = b"YNP"


class Opening(NamedTuple):
    """The first quotes of a stock, in the instrument's units."""

    instrument: views.InstrumentView
    qty: int
    bid: int
    offer: int


def open_books(asks: Asks, openings: Sequence[Opening]) -> list[views.OrderView]:
    """Quote each stock and buy one lot of it. Return all open orders of the counterparty."""
    session = CounterpartySession(asks)
    directory = session.read(link.GetDirectory(linearizable=True), views.Directory)
    own = reserved_account.session_of(directory)
    assert own is not None, "the counterparty has quoted the first stock"
    session.use(own)
    account_id, number = own.default_account_id, own.last_user_ref_num
    cash = sum((one.qty + one.instrument.lot_size) * one.offer for one in openings)
    session.execute(DepositCash(*UNSIGNED, account_id, cash))
    for instrument, qty, bid, offer in openings:
        instrument_id = instrument.instrument_id
        session.execute(DepositShares(*UNSIGNED, account_id, instrument_id, qty, cost=qty * offer))
        for side, order_qty, price, time_in_force in (
            (Side.BUY, qty, bid, TimeInForce.DAY),
            (Side.SELL, qty, offer, TimeInForce.DAY),
            (Side.BUY, instrument.lot_size, offer, TimeInForce.IOC),
        ):
            number += 1
            order = NewOrder(
                *UNSIGNED, policy=0, user_ref_num=number, account_id=account_id,
                instrument_id=instrument_id, side=side, ord_type=OrdType.LIMIT,
                time_in_force=time_in_force, order_qty=order_qty, price=price, cl_ord_id=b"",
                firm=b"", display=_YES, capacity=_PRINCIPAL, iso=_NO, cross_type=_NO,
            )  # fmt: skip
            _enter(session, order)
    return session.read(link.GetOpenOrders(own.session_id), link.Orders).orders


def _enter(session: CounterpartySession, order: NewOrder) -> None:
    """A busy leader can decline the order. `Market` then finds that a quote is missing."""
    for _ in range(_ATTEMPTS):
        event_seq = session.read(link.GetStatus(), link.Status).event_seq
        if session.enter(order, event_seq=event_seq, before_ns=0):
            return
