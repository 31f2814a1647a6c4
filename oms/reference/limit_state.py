"""The risk limits of an account or a session, and their usage, as plain values.

They are part of the state in state.py. This module makes no decisions.
"""

import msgspec


class Recent(msgspec.Struct):
    """A recently accepted order, kept to find repeated ones."""

    at_ns: int
    instrument_id: int
    side: int
    price: int  # 0 without a limit
    qty: int
    ord_type: int
    stop_price: int
    trail: int


class DayLimits(msgspec.Struct):
    """An account's daily limits, where 0 is none, and its trip. Its balances count the money."""

    max_loss: int = 0
    max_value: int = 0
    max_fills: int = 0
    own: int = 0  # The DayLimit bits that do not follow the default.
    fills: int = 0
    tripped_by: int = 0  # A DayLimit, or 0. The next two are the figures at that moment.
    tripped_used: int = 0
    tripped_limit: int = 0

    def has_any(self) -> bool:
        return bool(self.max_loss or self.max_value or self.max_fills)

    def clear_trip(self) -> None:
        self.tripped_by = self.tripped_used = self.tripped_limit = 0


class DayBasis(msgspec.Struct):
    """How an account's daily loss is measured (day_basis.py)."""

    is_from_close: bool = False
    is_active: bool = False  # The measurement has begun. The defaults are never measured.
    switched_at: int = 0  # The last match ID before `is_active` changed.
    counted_from: int = 0  # Trades up to this match ID were made without any daily limit.

    def has_measured(self, match_id: int) -> bool:
        """Return whether a trade belongs to a measurement that is still going on."""
        return self.is_active and match_id > self.switched_at


class Limits(msgspec.Struct):
    """Limits of an account or session that SET_RISK sets; 0: none.

    `own`: RiskField bits that do not follow the default. `used_...`: the part of the order rate
    that commands have used and time has not restored yet, in commands x rate_window_ns.
    """

    own: int = 0
    short_sale: int = 0
    short_collateral: int = 0
    max_open_orders: int = 0
    max_exposure: int = 0
    duplicate_window_ns: int = 0
    order_rate: int = 0
    cancel_reserve: int = 0
    rate_window_ns: int = 0
    used_ns: int = 0  # when the next two were computed
    used_orders: int = 0
    used_cancels: int = 0
    recent: list[Recent] = msgspec.field(default_factory=list)  # oldest first
    day: DayLimits = msgspec.field(default_factory=DayLimits)  # Sessions have none.
    basis: DayBasis = msgspec.field(default_factory=DayBasis)
    officer: dict[str, int] = {}  # A risk officer's values (officer_limits.py).
