"""A trader whose commands go straight into a market's log: no client, no bytes, little time."""

from collections import deque
from collections.abc import Sequence
from functools import partial
from itertools import chain
from typing import Final

from msgspec.structs import replace

from oms.bounds import ORDER_QTY_MAX, PRICE_MAX
from oms.lab.venue import Member, Venue
from oms.messages.commands import CancelOrder, Command, NewLink, NewOrder
from oms.messages.enums import OUCH_POLICY, OrdType, Side, TimeInForce
from oms.messages.links import link_policy
from oms.messages.records import RULES_OF_LINKS
from oms.venue.link.window import LoggedIn

NAME_BYTES_MAX: Final = 14
NUMBER_MAX: Final = 0xFFFF_FFFF
_FOREVER: Final = 1 << 62
_SHOWN, _PRINCIPAL, _NO = ord("Y"), ord("P"), ord("N")
_LIMIT: Final = int(OrdType.LIMIT)
_RANGES: Final = {
    "number": (1, NUMBER_MAX), "price": (1, PRICE_MAX),
    "take_profit": (0, PRICE_MAX), "stop_loss": (0, PRICE_MAX),
}  # fmt: skip
_CODES: Final = {
    "side": (frozenset(map(int, Side)), "1 to buy, 2 to sell, or 5 to sell short"),
    "tif": (frozenset(map(int, TimeInForce)), "1 for DAY, 2 for GTC, 3 for IOC, or 4 for FOK"),
}


class Trader(Member):
    """A fast way to enter limit orders and brackets in a backtest, without a client.

    Create it with `RecordedDay.trader`. Its orders are for the recorded instrument and the user's
    default account, and reach the engine after the day's network delay. It receives no responses,
    so a rejected order raises no exception. Read the results with `RecordedDay.report`,
    `Market.account` or `Market.why`. `RecordedDay.strategy` is faster, and also shows the fills.
    """

    def __init__(
        self, venue: Venue, *, session_id: int, account_id: int, instrument_id: int = 1,
        delay_ns: int = 0, lot_size: int = 1,
    ) -> None:  # fmt: skip
        self._delay_ns = delay_ns
        self._lot_size = lot_size
        self._under_way: deque[Sequence[int]] = deque()  # the new orders of each command
        self._instrument_id = instrument_id
        self._venue = venue
        self._session_id = session_id
        self._account_id = account_id
        self._epoch = self._client_seq = 0
        venue.log_in(session_id, self)

    def enter(
        self, number: int, side: int, qty: int, price: int, tif: int, name: bytes = b""
    ) -> None:
        """Enter a limit order.

        Args:
            number: Your number for the order (its UserRefNum). It must be higher than that of every
                earlier order of the session.
            side: 1 to buy, 2 to sell, or 5 to sell short.
            qty: The quantity in lots. A lot is normally one share.
            price: The limit price in units of 0.0001, so 5853300 means 585.33.
            tif: The time in force: 1 for DAY, 2 for GTC, 3 for IOC, or 4 for FOK.
            name: An optional client order ID of up to 14 bytes.

        Raises:
            TypeError: An argument other than `name` is not an integer, or `name` is not `bytes`.
            ValueError: An argument is out of range.
        """
        _check(number=number, side=side, price=price, tif=tif)
        qty = self._in_units(qty)
        if not isinstance(name, bytes):
            raise TypeError(f"name must be bytes, not {name!r}")
        if len(name) > NAME_BYTES_MAX:
            raise ValueError(f"name must have at most {NAME_BYTES_MAX} bytes, not {len(name)}")
        self._client_seq += 1
        self._send(self._limit_order(number, side, qty, price, tif, name), [number])

    def bracket(
        self, number: int, side: int, qty: int, price: int, tif: int, *, take_profit: int = 0,
        stop_loss: int = 0,
    ) -> None:  # fmt: skip
        """Enter a limit order with a take-profit, a stop-loss or both on the opposite side.

        The legs are GTC orders. They are released for the filled quantity when the entry has ended.

        Args:
            number: Your number for the entry. The legs take the following numbers, the take-profit
                first, so the next order's number must be higher than those.
            side: The side of the entry: 1 to buy, 2 to sell, or 5 to sell short.
            qty: The quantity of each order, in lots.
            price: The limit price of the entry in units of 0.0001.
            tif: The time in force of the entry: 1 for DAY, 2 for GTC, 3 for IOC, or 4 for FOK.
            take_profit: The limit price of the take-profit leg in units of 0.0001, or 0 for none.
            stop_loss: The stop price of the stop-loss leg in units of 0.0001, or 0 for none.

        Raises:
            ValueError: Neither leg has a price, or the market's rule version has no linked orders.
        """
        if not (take_profit or stop_loss):
            raise ValueError("a bracket needs take_profit, stop_loss or both")
        _check(number=number, side=side, price=price, tif=tif)
        qty = self._in_units(qty)
        _check(take_profit=take_profit, stop_loss=stop_loss)
        closing_side = Side.SELL if side == Side.BUY else Side.BUY
        legs = self._legs(number + 1, closing_side.value, qty, take_profit, stop_loss)
        legs = [replace(leg, time_in_force=TimeInForce.GTC.value) for leg in legs]
        self._link([self._limit_order(number, side, qty, price, tif), *legs], has_entry=True)

    def oco(self, number: int, side: int, qty: int, *, take_profit: int, stop_loss: int) -> None:
        """Enter a one-cancels-other pair of DAY orders: a limit order and a stop market order.

        Args:
            number: Your number for the limit order. The stop order takes the following number.
            side: The side of both orders: 1 to buy, 2 to sell, or 5 to sell short.
            qty: The quantity of each order, in lots.
            take_profit: The price of the limit order in units of 0.0001.
            stop_loss: The stop price of the stop order in units of 0.0001.

        Raises:
            ValueError: A price is 0, or the market's rule version has no linked orders.
        """
        if not (take_profit and stop_loss):
            raise ValueError("a one-cancels-other pair needs both take_profit and stop_loss")
        _check(number=number, side=side, take_profit=take_profit, stop_loss=stop_loss)
        qty = self._in_units(qty)
        self._link(self._legs(number, side, qty, take_profit, stop_loss), has_entry=False)

    def _in_units(self, lots: int) -> int:
        _check_range("qty", lots, 1, ORDER_QTY_MAX // self._lot_size)
        return int(lots) * self._lot_size

    def _legs(
        self, number: int, side: int, qty: int, take_profit: int, stop_loss: int
    ) -> list[NewOrder]:
        day = TimeInForce.DAY.value
        legs = [self._limit_order(number, side, qty, take_profit, day)] if take_profit else []
        if stop_loss:
            stop = self._limit_order(number + len(legs), side, qty, 0, day)
            legs.append(replace(stop, ord_type=OrdType.STOP.value, stop_price=int(stop_loss)))
        return legs

    def _link(self, orders: list[NewOrder], *, has_entry: bool) -> None:
        rule_version = self._venue.directory.views.rule_version
        if rule_version < RULES_OF_LINKS:
            raise ValueError(
                f"linked orders require rule version {RULES_OF_LINKS}, but the market has version "
                f"{rule_version}"
            )
        self._client_seq += 1
        signed = (self._session_id, self._epoch, self._client_seq, _FOREVER)
        policy = OUCH_POLICY | link_policy(has_entry=has_entry)
        self._send(NewLink(*signed, policy, tuple(orders)), [one.user_ref_num for one in orders])

    def _send(self, command: Command, new_orders: Sequence[int] = ()) -> None:
        if not self._delay_ns:
            self._venue.submit([command])
            return
        self._under_way.append(new_orders)
        self._venue.at(self._venue.now_ns + self._delay_ns, partial(self._arrive, command))

    def _arrive(self, command: Command) -> None:
        self._under_way.popleft()
        self._venue.submit([command])

    def _limit_order(
        self, number: int, side: int, qty: int, price: int, tif: int, name: bytes = b""
    ) -> NewOrder:
        return NewOrder(
            self._session_id, self._epoch, self._client_seq, _FOREVER, OUCH_POLICY, number,
            self._account_id, self._instrument_id, side, _LIMIT, tif, qty, int(price), name, b"",
            _SHOWN, _PRINCIPAL, _NO, _NO,
        )  # fmt: skip

    def cancel(self, number: int, qty: int = 0) -> None:
        """Cancel an order, or reduce its quantity. An unknown or finished order is ignored.

        Args:
            number: The number that was passed to `enter`.
            qty: The new total quantity, including what has been filled. 0 cancels the order.
        """
        _check_range("number", number, 0, NUMBER_MAX)
        _check_range("qty", qty, 0, NUMBER_MAX // self._lot_size)
        self._client_seq += 1
        signed = (self._session_id, self._epoch, self._client_seq, _FOREVER)
        self._send(CancelOrder(*signed, OUCH_POLICY, number, int(qty) * self._lot_size))

    def cancel_all(self) -> None:
        """Cancel all open orders of the session, including those that are on their way."""
        numbers = [one.user_ref_num for one in self._venue.engine.session_orders(self._session_id)]
        for number in [*numbers, *chain.from_iterable(self._under_way)]:
            self.cancel(number)

    def logged_in(self, login: LoggedIn) -> None:
        """Record the login. The venue calls this method.

        :meta private:
        """
        self._epoch, self._client_seq = login.conn_epoch, 0


def _check(**arguments: int) -> None:
    """Raise TypeError or ValueError for an argument that no order can have."""
    for name, value in arguments.items():
        if name in _RANGES:
            _check_range(name, value, *_RANGES[name])
            continue
        codes, meaning = _CODES[name]
        if not hasattr(value, "__index__"):
            raise TypeError(f"{name} must be an integer ({meaning}), not {value!r}")
        if value not in codes:
            raise ValueError(f"{name} must be {meaning}, not {value!r}")


def _check_range(name: str, value: int, lowest: int, highest: int) -> None:
    if not hasattr(value, "__index__"):
        raise TypeError(f"{name} must be an integer, not {value!r}")
    if not lowest <= value <= highest:
        raise ValueError(f"{name} must be {lowest} to {highest:,}, not {value:,}")
