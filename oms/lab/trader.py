"""A trader whose commands go straight into a market's log: no client, no bytes, little time."""

from typing import Final

from oms.lab.venue import Member, Venue
from oms.link.window import LoggedIn
from oms.messages.commands import CancelOrder, NewOrder
from oms.messages.enums import OUCH_POLICY, OrdType

_FOREVER: Final = 1 << 62
_SHOWN, _PRINCIPAL, _NO = ord("Y"), ord("P"), ord("N")
_LIMIT: Final = int(OrdType.LIMIT)


class Trader(Member):
    """A fast way to enter limit orders in a backtest, without a client.

    Create it with `RecordedDay.trader`. Its orders are for the recorded instrument and the user's
    default account, and reach the engine without any network delay. It receives no responses, so a
    rejected order raises no exception. Read the results with `RecordedDay.report`, `Market.account`
    or `Market.why`.
    """

    def __init__(
        self, venue: Venue, *, session_id: int, account_id: int, instrument_id: int = 1
    ) -> None:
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
            qty: The quantity, in the instrument's smallest unit (normally one share).
            price: The limit price in units of 0.0001, so 5853300 means 585.33.
            tif: The time in force: 1 for DAY, 3 for IOC, or 4 for FOK.
            name: An optional client order ID of up to 14 bytes.
        """
        self._client_seq += 1
        order = NewOrder(
            self._session_id, self._epoch, self._client_seq, _FOREVER, OUCH_POLICY, number,
            self._account_id, self._instrument_id, side, _LIMIT, tif, qty, price, name, b"",
            _SHOWN, _PRINCIPAL, _NO, _NO,
        )  # fmt: skip
        self._venue.submit([order])

    def cancel(self, number: int, qty: int = 0) -> None:
        """Cancel an order, or reduce its quantity. An unknown or finished order is ignored.

        Args:
            number: The number that was passed to `enter`.
            qty: The new total quantity, including what has been filled. 0 cancels the order.
        """
        self._client_seq += 1
        signed = (self._session_id, self._epoch, self._client_seq, _FOREVER)
        self._venue.submit([CancelOrder(*signed, OUCH_POLICY, number, qty)])

    def cancel_all(self) -> None:
        """Cancel all open orders of the session."""
        for order in self._venue.engine.session_orders(self._session_id):
            self.cancel(order.user_ref_num)

    def logged_in(self, login: LoggedIn) -> None:
        """Record the login. The venue calls this method.

        :meta private:
        """
        self._epoch, self._client_seq = login.conn_epoch, 0
