"""The prices that one instrument allows: its ticks, its price collar and its trading phase. Pure.

Called when a path is planned and while it runs. Prices are integers in the instrument's own units,
which have four decimals less those of its quantities.
"""

from decimal import Decimal
from typing import Final

from oms.messages.decimals import SCALE, in_own_context
from oms.messages.enums import Phase
from oms.messages.views import Directory, InstrumentView
from oms.testvenue.price_paths.results import PathCause, invalid, rejected

_BPS: Final = 10_000
_HALTS: Final = frozenset({Phase.HALTED, Phase.CANCEL_ONLY})


class PriceRules:
    """An instrument as it is in one directory of the venue."""

    def __init__(self, directory: Directory, symbol: str) -> None:
        """Raises: InvalidArgument if the instrument does not exist."""
        views = {view.symbol.strip("\0 "): view for view in directory.instruments}
        if symbol not in views:
            raise invalid(f"there is no instrument {symbol!r}", f"choose from {', '.join(views)}")
        self.symbol = symbol
        self.view: InstrumentView = views[symbol]
        self.directory = directory
        tables = {table.table_id: table for table in directory.tick_tables}
        self._table = tables.get(self.view.tick_table)
        self._decimals = SCALE - self.view.quantity_scale

    @property
    def current_price(self) -> int:
        """The last price, or else the reference price. It is 0 if there is neither."""
        return self.nearest(self.view.last_price or self.view.reference_price)

    def check_open(self) -> None:
        """Raises: PathRejected unless the instrument trades continuously."""
        view, phase = self.view, Phase(self.view.phase)
        in_phase = f"{self.symbol} is in the phase {phase.name}"
        if view.is_delisted:
            raise rejected(PathCause.DELISTED, f"{self.symbol} was delisted")
        if not self.directory.is_day_open:
            raise rejected(PathCause.MARKET_CLOSED, "no trading day is open")
        if phase is Phase.CLOSED:
            raise rejected(PathCause.MARKET_CLOSED, in_phase)
        if view.is_killed or self.directory.is_killed:
            raise rejected(PathCause.HALTED, f"a kill switch blocks orders in {self.symbol}")
        if phase is not Phase.CONTINUOUS:
            raise rejected(PathCause.HALTED if phase in _HALTS else PathCause.AUCTION, in_phase)

    def tick_at(self, price: int) -> int:
        return self._table.tick_at(max(price, 0)) if self._table else self.view.tick_size

    @in_own_context
    def nearest(self, price: Decimal | int) -> int:
        """Round a number of units to the nearest valid price. Half a tick is rounded up."""
        tick = self.tick_at(int(price))
        return int((2 * price + tick) // (2 * tick)) * tick

    def next_price(self, price: int, direction: int) -> int:
        """Return the valid price above (1) or below (-1) a valid price."""
        return price + self.tick_at(price) if direction > 0 else price - self.tick_at(price - 1)

    def collar_at(self, price: int) -> int | None:
        """Return how far from this last price an order can trade, or None without a collar."""
        if self.view.price_collar_ticks:
            return self.view.price_collar_ticks * self.tick_at(price)
        return price * self.view.price_collar_bps // _BPS if self.view.price_collar_bps else None

    @in_own_context
    def to_units(self, price: Decimal) -> Decimal:
        return price.scaleb(self._decimals)

    @in_own_context
    def to_decimal(self, price: int) -> Decimal:
        """Convert a price to a decimal number that has as many decimals as its tick."""
        tick = Decimal(self.tick_at(price)).scaleb(-self._decimals).normalize()
        decimals = max(0, -int(tick.as_tuple().exponent))
        return round(Decimal(price).scaleb(-self._decimals), decimals)
