"""Answers the routes of the day's figures: the change of prices, and an account's profit.

The routes and the console's feed call this module. The figures can require the reporting database,
so they are not fields of an instrument or an account. A figure that the gateway cannot know is
None, and is never estimated.
"""

from decimal import ROUND_HALF_UP, Decimal
from functools import partial
from typing import Annotated, Final

from msgspec import Meta

from oms.gateways.api.calls import Answer, Call, NoParameters
from oms.gateways.api.following.account_history import AccountHistory, Turnover
from oms.gateways.api.following.channels import AccountContent
from oms.gateways.api.prices.holdings import Holding, holdings_of, money, read_between_actions
from oms.gateways.api.prices.previous_close import previous_closes
from oms.gateways.api.prices.profit_curve import Valued, profit_curve
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.text import write_time
from oms.gateways.api.steps import in_steps
from oms.gateways.api.venue import Venue
from oms.messages.views import AccountView, InstrumentView, PositionView

_PERCENT_STEP: Final = Decimal("0.01")


class PriceChangesWanted(NoParameters, frozen=True, kw_only=True):
    """The instruments whose changes are wanted."""

    symbols: Annotated[str, Meta(min_length=1, max_length=4_096)] | None = None


class ProfitWanted(NoParameters, frozen=True, kw_only=True):
    """Whether the profit of each minute is wanted too."""

    curve: bool = False


async def price_changes(call: Call) -> Answer:
    """List the instruments' previous closes and today's changes.

    The previous close is adjusted for splits and dividends. If no earlier day has a trade, it is
    the reference price. A figure that the gateway cannot know is null.
    """
    venue, symbols = call.venue, call.expect(PriceChangesWanted).symbols
    wanted = list(venue.names.symbols if symbols is None else dict.fromkeys(symbols.split(",")))

    async def read() -> c.PriceChanges:
        views = [venue.instrument(symbol) for symbol in wanted]
        closes = await previous_closes(venue, views, is_exact=True)
        pairs = in_steps(zip(wanted, closes, strict=True))
        return c.PriceChanges([describe_change(venue, *pair) async for pair in pairs])

    return Answer(await read_between_actions(venue, read))


def describe_change(venue: Venue, symbol: str, close: Decimal | None) -> c.PriceChange:
    """Compare an instrument's present last price with its previous close."""
    last = Decimal(venue.last_price(symbol)).scaleb(-venue.instrument(symbol).price_scale)
    change = percent = None
    if last and close:
        change = last - close
        percent = (100 * change / close).quantize(_PERCENT_STEP, ROUND_HALF_UP)
    return c.PriceChange(
        symbol=symbol,
        previous_close=_optional(close),
        last_price=_optional(last or None),
        change=_optional(change),
        change_percent=_optional(percent),
    )


async def profit(call: Call) -> Answer:
    """Get an account's profit of the current trading day.

    The profit is measured from the previous close. It includes fees, and excludes deposits and
    withdrawals. A figure that the gateway cannot know is null.
    """
    return Answer(await read_between_actions(call.venue, partial(_read_profit, call)))


async def _read_profit(call: Call) -> c.Profit:
    venue, wanted = call.venue, call.expect(ProfitWanted)
    account_id = venue.accounts.id_of(call.asker, call.path["account"])
    content = (await venue.accounts.channel(call.asker, call.path["account"])).content
    assert isinstance(content, AccountContent)
    account, seq = await venue.questions.account(account_id, wanted.min_seq)
    rows = await _value(venue, content.history, account, seq)
    currency_ids = {one.currency_id for one in account.balances}
    currency_ids.update(one.holding.instrument.currency_id for one in rows)
    currencies = []
    for currency_id in sorted(currency_ids):
        own = [one for one in rows if one.holding.instrument.currency_id == currency_id]
        known = [one.profit for one in own if one.profit is not None]
        total = sum(known, Decimal(0)) if len(known) == len(own) else None
        points = []
        if wanted.curve and total is not None:
            points = await profit_curve(venue, content.states, own, seq)
        currencies.append(
            c.CurrencyProfit(
                currency=venue.names.currencies.get(currency_id, ""),
                profit=_optional(total),
                fees=_plain(money(sum(one.holding.today.fees for one in own))),
                curve=[c.ProfitPoint(write_time(at_ns), _plain(value)) for at_ns, value in points],
            )
        )
    positions = [
        c.PositionProfit(
            symbol=one.holding.instrument.symbol,
            currency=venue.names.currencies.get(one.holding.instrument.currency_id, ""),
            profit=_optional(one.profit),
            fees=_plain(money(one.holding.today.fees)),
        )
        for one in rows
    ]
    return c.Profit(
        account=venue.names.accounts[account_id],
        currencies=currencies,
        positions=positions,
        time=write_time(venue.requests.log_ns()),
        seq=str(seq),
    )


async def _value(
    venue: Venue, history: AccountHistory, account: AccountView, seq: int
) -> list[Valued]:
    """Add the close and the profit to each holding. Shares that were bought today need no close."""
    holdings = await holdings_of(venue, history, account, seq)
    opening = [one.instrument for one in holdings if one.opening_qty]
    prices = await previous_closes(venue, opening, is_exact=True)
    closes = {view.instrument_id: price for view, price in zip(opening, prices, strict=True)}
    rows: dict[int, Valued] = {}
    for one in holdings:
        close = closes.get(one.instrument.instrument_id, Decimal(0))
        lacks_fills = await _lacks_fills(venue, history, one)
        gain = None if close is None or lacks_fills else one.profit(close)
        rows[one.instrument.instrument_id] = Valued(one, close or Decimal(0), gain)
    if await venue.recovery.may_lack_actions():
        # An action can have closed a position, which is then not among the holdings.
        for number in rows.keys() | {one.instrument_id for one in account.positions}:
            view = venue.names.instruments[number]
            if _may_have_unknown_action(venue, view):
                closed = Holding(view, PositionView(number, 0, 0, 0, 0), Turnover())
                holding = rows[number].holding if number in rows else closed
                rows[number] = Valued(holding, Decimal(0), None)
    return [rows[number] for number in sorted(rows)]


async def _lacks_fills(venue: Venue, history: AccountHistory, holding: Holding) -> bool:
    """Whether the fills before one of today's dividends are neither kept nor stored."""
    number = holding.instrument.instrument_id
    if holding.today == Turnover():
        return False
    needed_seqs = [
        event_seq
        for event_seq, dividend in venue.recovery.dividends.get(number, ())
        if dividend.time_ns >= history.first_fill_ns > 0
        and history.turnover_until(number, dividend.time_ns) is None
    ]
    return bool(needed_seqs) and not await venue.past_days.has_event(max(needed_seqs))


def _may_have_unknown_action(venue: Venue, view: InstrumentView) -> bool:
    """Whether today can have a corporate action that only the reporting database describes."""
    recovery, day_seq = venue.recovery, venue.reader.day_seq
    if recovery.split_seqs.get(view.instrument_id, -1) >= day_seq:
        return True
    was_paid = view.instrument_id in recovery.paid_before_start
    has_actions = was_paid or view.new_shares != view.old_shares or view.is_delisted
    return has_actions and day_seq <= recovery.observes_after_seq


def _optional(amount: Decimal | None) -> str | None:
    return None if amount is None else _plain(amount)


def _plain(amount: Decimal) -> str:
    return format(amount.normalize(), "f") if amount else "0"
