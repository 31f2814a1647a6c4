"""The venue of a recorded day: its instruments, its traders and its fees. Pure."""

from collections.abc import Mapping, Sequence
from decimal import Decimal
from typing import Final, NamedTuple

import msgspec
import numpy as np

from oms.admin.samples import GUEST, GUEST_FIRM, HUGE, replay_config
from oms.config import FeesConfig, InstrumentConfig, UserConfig, VenueConfig
from oms.lab.backtest.gaps import Silences, silences_of
from oms.lab.broker import EXCHANGE
from oms.messages.decimals import SCALE, fixed_text
from oms.replay.lobster import DOLLAR, Kind
from oms.replay.own_venue import CENT, US_EQUITY_TICKS
from oms.replay.recording import Recording
from oms.replay.scaling import Increments

Tick = str | float | Decimal
_REFERENCE_MAX: Final = 1_000_000_000  # twice as much is still a valid price


class DayInstrument(NamedTuple):
    """An instrument of a recorded day.

    Attributes:
        instrument_id: The instrument's number in the venue.
        symbol: The instrument's symbol.
        tick: The step between valid prices, in the units of the venue's prices.
        quantity_scale: The number of decimal places in quantities. Prices have that many fewer than
            four.
    """

    instrument_id: int
    symbol: str
    tick: int
    quantity_scale: int


class Listed(NamedTuple):
    """What the venue of a day needs to list an instrument. Numbers are in the venue's units."""

    instrument: DayInstrument
    has_us_equity_ticks: bool
    reference_price: int
    lot: int
    inferred: tuple[str, ...]  # See `Terms.inferred`.
    names: tuple[str, ...]  # The keys that select the instrument in an argument of `Market.day`.

    def tick_at(self, price: int) -> int:
        if self.has_us_equity_ticks:
            return CENT if price >= DOLLAR else 1
        return self.instrument.tick


class Listing(NamedTuple):
    """A recording with the terms of its instrument."""

    recorded: Recording
    listed: Listed
    silences: Silences

    @property
    def instrument(self) -> DayInstrument:
        return self.listed.instrument

    @property
    def has_us_equity_ticks(self) -> bool:
        return self.listed.has_us_equity_ticks


def list_instrument(
    recorded: Recording, instrument_id: int, symbol: str, stated: Increments, *,
    names: Sequence[str] = (),
) -> Listing:  # fmt: skip
    """Find the tick and the reference price. The recording already has the stated increments."""
    is_new = recorded.messages["kind"] == Kind.NEW
    prices = recorded.messages["price"][is_new]
    step = recorded.tick
    has_us_equity_ticks = step is None and not (prices[prices >= DOLLAR] % CENT).any()
    if has_us_equity_ticks:
        step = CENT if np.median(prices) >= DOLLAR else 1
    elif step is None:
        step = int(np.gcd.reduce(prices, initial=CENT))
    # The engine needs a price for the collar of a market order. Later prices would tell the future.
    is_buy = recorded.messages["direction"][is_new] > 0
    reference_price = int(max(prices[is_buy.argmax()], prices[is_buy.argmin()]))
    instrument = DayInstrument(instrument_id, symbol, step, recorded.quantity_scale)
    inferred = ("tick",) * (stated.tick is None) + ("lot",) * (stated.lot is None)
    listed = Listed(
        instrument, has_us_equity_ticks, reference_price, recorded.lot, inferred,
        tuple(names or [symbol]),
    )  # fmt: skip
    return Listing(recorded, listed, silences_of(recorded))


def day_config(
    listings: Sequence[Listed], time_zone: str, fees: Mapping[str, Decimal]
) -> VenueConfig:
    """A venue with the sender of the recorded orders, a guest who begins flat, and the exchange.

    `fees` has the guest's rates `maker` and `taker` in basis points.
    """
    replace = msgspec.structs.replace
    config = replay_config(account_count=1)
    sender, has_fees = config.accounts[0], any(fees.values())
    account = replace(
        sender, firm=GUEST_FIRM, participant=GUEST, all_shares=0, short_limit=HUGE << 2,
        fee_schedule=int(has_fees),
    )  # fmt: skip
    guest = replace(config.users[0], name=GUEST, participant=GUEST, accounts=[GUEST_FIRM])
    exchange = UserConfig(EXCHANGE, sender.participant, guest.password, role="admin")
    rates = {name: f"{rate:f}" for name, rate in fees.items()}
    return replace(
        config,
        instruments=[_instrument_config(one) for one in listings],
        tick_tables=[US_EQUITY_TICKS],
        participants=[*config.participants, GUEST],
        accounts=[sender, account],
        users=[*config.users, guest, exchange],
        fees=[FeesConfig(sender.firm, **rates)] if has_fees else [],
        capacity=replace(
            config.capacity, instruments_max=max(config.capacity.instruments_max, len(listings))
        ),
        time_zone=time_zone,
    )


def _instrument_config(listing: Listed) -> InstrumentConfig:
    _, symbol, tick, scale = listing.instrument
    step = listing.tick_at(listing.reference_price)
    reference_price = max(min(listing.reference_price, _REFERENCE_MAX) // step, 1) * step
    return InstrumentConfig(
        symbol=symbol,
        reference_price=fixed_text(reference_price, SCALE - scale),
        tick_size=fixed_text(tick, SCALE - scale),
        tick_table=US_EQUITY_TICKS.name if listing.has_us_equity_ticks else "",
        quantity_scale=scale,
        lot_size=fixed_text(listing.lot, scale),
        market_collar_bps=10_000,
    )
