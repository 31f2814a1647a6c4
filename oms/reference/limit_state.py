"""The risk limits of an account or a session, and their usage, as plain values.

These structs are part of the state in state.py. This module makes no decisions.
"""

import msgspec


class Recent(msgspec.Struct):
    """A recently accepted order, kept to find repeated ones."""

    at_ns: int
    instrument_id: int
    side: int
    price: int  # The limit price, or 0 if the order has none.
    qty: int
    ord_type: int
    stop_price: int
    trail: int


class DayLimits(msgspec.Struct):
    """An account's daily limits, its count of fills, and the limit that it has reached, if any.

    A limit of 0 means no limit. The day's loss and traded value are counted in the account's
    balances.
    """

    max_loss: int = 0
    max_value: int = 0
    max_fills: int = 0
    # The `DayLimit` bits of the limits that are set for this account, instead of inherited from the
    # defaults.
    own: int = 0
    fills: int = 0
    # The `DayLimit` that the account has reached, or 0. `tripped_used` and `tripped_limit` are the
    # usage and the limit at that moment.
    tripped_by: int = 0
    tripped_used: int = 0
    tripped_limit: int = 0

    def has_any(self) -> bool:
        return bool(self.max_loss or self.max_value or self.max_fills)

    def clear_trip(self) -> None:
        self.tripped_by = self.tripped_used = self.tripped_limit = 0


class DayBasis(msgspec.Struct):
    """Whether and since when an account's daily loss is measured from the close (day_basis.py)."""

    is_from_close: bool = False
    # Whether the daily loss is now measured from the previous close. The flag is never set in the
    # default limits.
    is_active: bool = False
    # The last match ID before the account last switched `day_loss_from_close` on or off.
    switched_at: int = 0
    # The account had no daily limit when the trades up to this match ID were made.
    counted_from: int = 0

    def has_measured(self, match_id: int) -> bool:
        """Return whether the trade was made since the loss has been measured from the close.

        The result is False if the account's daily loss is not measured from the close now.
        """
        return self.is_active and match_id > self.switched_at


class Limits(msgspec.Struct):
    """The limits that SET_RISK sets for an account or a session. A limit of 0 means no limit.

    `own` has the `RiskField` bits of the limits that are not inherited from the defaults.
    `used_orders` and `used_cancels` are the part of the order rate that commands have used and time
    has not restored yet, in units of commands times `rate_window_ns`.
    """

    own: int = 0
    used_ns: int = 0  # The time at which `used_orders` and `used_cancels` were last computed.
    used_orders: int = 0
    used_cancels: int = 0
    # The requests within the duplicate window, oldest first.
    recent: list[Recent] = msgspec.field(default_factory=list)
    # The daily limits, which only accounts use and sessions leave empty.
    day: DayLimits = msgspec.field(default_factory=DayLimits)
    basis: DayBasis = msgspec.field(default_factory=DayBasis)
    # The limits that a risk officer has set for the account, by name (officer_limits.py).
    officer: dict[str, int] = {}
    # `make reference` writes the next lines from oms/messages/limits/table.py.
    order_rate: int = 0
    cancel_reserve: int = 0
    rate_window_ns: int = 0
    duplicate_window_ns: int = 0
    max_open_orders: int = 0
    max_exposure: int = 0
    short_sale: int = 0
    short_collateral: int = 0
