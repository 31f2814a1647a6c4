"""Converts the venue's orders, events and views into the API's answers.

Called by the API's gateways. Pure. Amounts are exact; averages are rounded, with six more digits.
"""

from collections.abc import Mapping
from functools import lru_cache, partial
from typing import Final, cast

from msgspec import convert
from msgspec.structs import replace

from oms.admin.quantity_limits import is_unbound
from oms.bounds import EVENT_BYTES, ORDER_QTY_MAX
from oms.gateways.api import ticks
from oms.gateways.api.names import Label, Names
from oms.gateways.api.orders.order_states import Fill, Rejection
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema import fields
from oms.gateways.api.schema import stream_messages as m
from oms.gateways.api.schema.text import AMOUNTS_KEPT, write_decimal, write_time
from oms.gateways.api.stream_numbers import write_seq
from oms.messages import words
from oms.messages.enums import DayLimit, EventKind
from oms.messages.event_records import (
    Event,
    OrderTerms,
    unpack_auction,
    unpack_book_top,
    unpack_event,
)
from oms.messages.history import report_number
from oms.messages.limit_views import DayLimitsView
from oms.messages.order import (
    BUSTED,
    CANCELED,
    EXECUTED,
    REFUSALS,
    REPLACED,
    RESTATED,
    Happened,
    OrderState,
    StoredOrder,
    cancel_name,
    previous_name,
)
from oms.messages.reasons import NameReject, RejectReason
from oms.messages.refusals import refusal_at, trip_text
from oms.messages.sent_quantity import sent_quantity
from oms.messages.terms import NO_TERMS, Unit, named_terms
from oms.messages.trips import is_canceled_by_limit
from oms.messages.views import AccountView, BookView, InstrumentView, LevelView, PositionView
from oms.messages.words import MONEY_DIGITS
from oms.venue.history.queries.minutes import FOREVER

_AVERAGE_DIGITS: Final = 6

_AMOUNTS: Final = ("cost", "realised", "unrealised")
_SHARES: Final = ("qty", "open_buy_qty", "open_sell_qty")  # of a position
_K = EventKind
_TRADES: Final = frozenset((EXECUTED, BUSTED))
# The contract's types list the same words. A refused order may have a code without a word.
_SIDES = cast("dict[int, fields.Side]", words.SIDES)
_STATUSES = cast("dict[int, fields.OrdStatus]", words.STATUSES)
_ORD_TYPES = cast("dict[int, fields.OrdType]", words.ORD_TYPES)
_TIMES = cast("dict[int, fields.TimeInForce]", words.TIMES_IN_FORCE)
_CAUSES: Final = {CANCELED: words.CANCELS, RESTATED: words.RESTATEMENTS} | dict.fromkeys(
    REFUSALS, words.Words(RejectReason, NameReject)
)


def _unless_0(units: int, scale: int) -> str | None:
    return write_decimal(units, scale) if units else None


def past_order(standing: StoredOrder, names: Names) -> c.Order:
    price_scale, quantity_scale, state = standing
    symbol = names.label(state.instrument_id).symbol
    return order(state, names, Label(symbol, price_scale, quantity_scale))


def order(state: OrderState, names: Names, label: Label | None = None) -> c.Order:
    """An order; `label`: its units, if they are stored with it."""
    label = label or names.label_at(state.instrument_id, _lived_ns(state))
    symbol, price_scale, quantity_scale = label
    kind = _order_of_kind(
        state.side, state.ord_type, state.time_in_force, state.status, state.reason,
        state.is_hidden, state.is_dormant,
    )  # fmt: skip
    price = state.limit and ticks.present_price(state, names)
    traded, value, ended_ns = state.traded, state.value, state.ended_ns
    is_value_known = value or not traded  # The value of an old order's fills can be unknown.
    # Python passes more than 14 keyword arguments in a dictionary, which is several times slower.
    found = replace(
        kind, order_id=str(state.order_id), client_order_id=state.client_order_id or None,
        account=names.accounts.get(state.account_id, ""), symbol=symbol,
        price=write_decimal(price, price_scale) if price else None,
        order_qty=write_decimal(state.order_qty, quantity_scale),
        cum_qty=write_decimal(traded, quantity_scale),
        leaves_qty=write_decimal(state.leaves, quantity_scale),
        fee=write_decimal(state.fee, MONEY_DIGITS), created_at=write_time(state.created_ns),
        updated_at=write_time(state.updated_ns), seq=str(state.event_seq),
        cum_value=write_decimal(value, price_scale + quantity_scale) if is_value_known else None,
        ended_at=write_time(ended_ns) if ended_ns else None,
    )  # fmt: skip
    if traded and value:
        found = replace(found, avg_price=average(value, traded, price_scale))
    if state.note or state.elected_ns or state.released_ns or state.link_id or state.link_bits:
        found = replace(
            found, note=state.note or None,
            triggered_at=write_time(state.elected_ns) if state.elected_ns else None,
            released_at=write_time(state.released_ns) if state.released_ns else None,
            link_id=str(state.link_id) if state.link_id else None,
            link_role=cast("fields.LinkRole", state.link.role) if state.link_bits else None,
        )  # fmt: skip
    has_terms = state.terms is not NO_TERMS and any(state.terms)
    return replace(found, **_terms(state, label)) if has_terms else found


@lru_cache(maxsize=AMOUNTS_KEPT)
def _order_of_kind(
    side: int, ord_type: int, time_in_force: int, status: int, reason: str,
    is_hidden: bool, is_dormant: bool,  # noqa: FBT001 - A cache is slower with keywords.
) -> c.Order:  # fmt: skip
    """An order with only the fields that many orders share."""
    return c.Order(
        side=_SIDES.get(side, "BUY"), ord_type=_ORD_TYPES.get(ord_type, "LIMIT"),
        time_in_force=_TIMES.get(time_in_force, "DAY"), ord_status=_STATUSES[status],
        reason=reason or None, is_hidden=is_hidden, is_dormant=is_dormant,
        order_id="", client_order_id=None, account="", symbol="", price=None, order_qty="",
        cum_qty="", leaves_qty="", avg_price=None, fee="", created_at="", updated_at="", seq="",
    )  # fmt: skip


def _lived_ns(state: OrderState) -> int:
    """A time at which the order was open. An instrument's scales cannot change at such a time."""
    if state.first_seq:
        return state.created_ns
    return state.updated_ns - 1 if state.event_seq else FOREVER


def _terms(state: OrderState, label: Label) -> Mapping[str, str | bool]:
    found = _terms_as_text(state.terms, label)
    if state.terms.expire_ns:
        found = {**found, "expire_at": write_time(state.expires_ns)}
    if stop_type := state.stop_type:
        found = {**found, "stop_type": _ORD_TYPES[stop_type]}
    return {**found, "is_triggered": True} if state.is_triggered else found


@lru_cache(maxsize=AMOUNTS_KEPT)
def _terms_as_text(terms: OrderTerms, label: Label) -> Mapping[str, str | bool]:
    """Every term except the expiry. The result is cached, because many orders share their terms."""
    scales = {Unit.PRICE: label.price_scale, Unit.QUANTITY: label.quantity_scale}
    return {
        term.name: value if isinstance(value, str) else write_decimal(value, scales[term.unit])
        for term, value in named_terms(terms)
        if term.unit is not Unit.TIME
    }


def link(orders: list[tuple[OrderState, c.Order]]) -> c.Link:
    """A link, from the states and descriptions of its orders in the order of the request."""
    shape = orders[0][0].link
    return c.Link(
        link_id=str(shape.link_id),
        entry=None if shape.is_leg else orders[0][1],
        legs=[described for state, described in orders if state.link.is_leg],
        reduces=shape.reduces,
        protects=shape.protects,
        is_open=any(not state.is_over for state, _ in orders),
    )


def average(value: int, quantity: int, price_scale: int) -> str:
    """A price, rounded half up; `value` is the sum of price by quantity, both in their units."""
    scaled = value * 10**_AVERAGE_DIGITS
    return write_decimal((2 * scaled + quantity) // (2 * quantity), price_scale + _AVERAGE_DIGITS)


def exec_id(match_id: int, side: int) -> str:
    return f"{match_id}-{side}"


def execution(fill: Fill, account_id: int, names: Names) -> c.Execution:
    event = fill.event
    symbol, price_scale, quantity_scale = names.label_at(event.instrument_id, event.timestamp_ns)
    return c.Execution(
        exec_id=exec_id(event.match_id, event.side), match_id=str(event.match_id),
        order_id=str(event.order_id), client_order_id=fill.client_order_id or None,
        account=names.accounts.get(account_id, ""), symbol=symbol, side=_SIDES[event.side],
        last_qty=write_decimal(event.qty, quantity_scale),
        last_price=write_decimal(event.price, price_scale),
        fee=write_decimal(event.fee, MONEY_DIGITS), liquidity=words.LIQUIDITIES[event.reason],
        time=write_time(event.timestamp_ns), seq=str(event.event_seq), is_busted=fill.is_busted,
    )  # fmt: skip


def _order_as_sent(state: OrderState, names: Names, data: bytes, offset: int) -> c.Order:
    """A rejected order gets the quantity of its request, if the event could not represent that."""
    described = order(state, names)
    if not state.order_qty and (sent := sent_quantity(data, offset)) and sent[0] != "-":
        return replace(described, order_qty=sent)
    return described


def rejection(rejected: Rejection, names: Names) -> c.Rejection:
    state, data = rejected.order, rejected.records
    offset = len(data) - EVENT_BYTES
    refusal = refusal_at(data, offset, names.label_at(state.instrument_id, state.created_ns)[1:])
    described = _order_as_sent(state, names, data, offset)
    return c.Rejection(order=described, reason=refusal.reason, detail=refusal.text)


def order_event(
    happened: Happened, channel: str, names: Names, data: bytes, offset: int
) -> c.OrderEvent:
    """An order's event, whose record is at `offset` in `data`."""
    event, state, _, _ = happened
    kind, time_ns = event.kind, event.timestamp_ns
    described = _order_as_sent(state, names, data, offset)
    seq = write_seq(event.topic_seq, names.directory)
    time, word = write_time(time_ns), words.ORDER_EVENTS[kind]
    if kind in _TRADES:
        _, price_scale, quantity_scale = names.label_at(event.instrument_id, time_ns)
        return c.OrderEvent(
            channel=channel, seq=seq, time=time, event=word,
            exec_id=exec_id(event.match_id, event.side), order=described,
            last_qty=write_decimal(event.qty, quantity_scale),
            last_price=write_decimal(event.price, price_scale),
            last_fee=write_decimal(event.fee, MONEY_DIGITS),
            liquidity=words.LIQUIDITIES[event.reason] if kind == EXECUTED else None,
        )  # fmt: skip
    return c.OrderEvent(
        channel=channel, seq=seq, time=time, event=word,
        exec_id=str(report_number(event.event_seq, time_ns, names.directory)), order=described,
        reason=words.REFUSALS[event.reason] if kind in REFUSALS else None,
        cause=_cause(event) if kind in _CAUSES else None,
        orig_client_order_id=previous_name(data, offset) if kind == REPLACED else None,
        cancel_id=cancel_name(data, offset) if kind == CANCELED else None,
    )  # fmt: skip


def _cause(event: Event) -> str:
    if event.kind == CANCELED and is_canceled_by_limit(event):
        return RejectReason(event.reject_reason).name
    return _CAUSES[event.kind][event.reason]


def public_trade(data: bytes, offset: int, names: Names) -> c.Trade:
    return convert(market_event(data, offset, "", names), c.Trade, from_attributes=True)


def market_event(data: bytes, offset: int, channel: str, names: Names) -> m.MarketEvent:
    event = unpack_event(data, offset)
    _, price_scale, quantity_scale = names.label_at(event.instrument_id, event.timestamp_ns)
    price = partial(_unless_0, scale=price_scale)
    quantity = partial(_unless_0, scale=quantity_scale)
    seq = write_seq(event.topic_seq, names.directory)
    head = {"channel": channel, "seq": seq, "time": write_time(event.timestamp_ns)}
    if event.kind == _K.BOOK_TOP:
        top = unpack_book_top(data, offset)
        return m.MarketEvent(
            **head, event="TOP", bid_price=price(top.bid_price), bid_qty=quantity(top.bid_qty),
            ask_price=price(top.ask_price), ask_qty=quantity(top.ask_qty),
        )  # fmt: skip
    if event.kind == _K.PHASE_CHANGED:
        return m.MarketEvent(**head, event="PHASE", phase=words.PHASES[event.reason])
    if event.kind in {_K.AUCTION_STATE, _K.AUCTION_TRADE}:
        call = unpack_auction(data, offset)
        is_trade = event.kind == _K.AUCTION_TRADE
        return m.MarketEvent(
            **head, event="CALL_TRADE" if is_trade else "CALL", price=price(call.price),
            qty=quantity(call.volume), side=_SIDES.get(event.side),
            match_id=str(call.match_id) if is_trade else None,
            imbalance=None if is_trade else quantity(call.imbalance),
            phase=words.PHASES[event.reason],
        )  # fmt: skip
    is_bust = event.kind == _K.TRADE_BUST
    restored = event.last_price if is_bust else None
    return m.MarketEvent(
        **head, event="TRADE_BUSTED" if is_bust else "TRADE", price=price(event.price),
        qty=quantity(event.qty), side=None if is_bust else _SIDES.get(event.side),
        match_id=str(event.match_id),
        last_price=None if restored is None else write_decimal(restored, price_scale),
    )  # fmt: skip


def instrument(view: InstrumentView, names: Names, top: tuple[int, int]) -> c.Instrument:
    """An instrument; `top`: its best bid and ask, 0 for none."""
    symbol, scale, quantity_scale = names.label(view.instrument_id)
    price = partial(_unless_0, scale=scale)
    table = names.ticks.get(view.tick_table)
    rows = [(0, view.tick_size)] if table is None else list(
        zip(table.prices, table.ticks, strict=True)
    )  # fmt: skip

    return c.Instrument(
        symbol=symbol, phase=words.PHASES[view.phase], last_price=price(view.last_price),
        reference_price=price(view.reference_price),
        tick_size=price(view.tick_size) if table is None else None,
        ticks=[c.Tick(write_decimal(at, scale), write_decimal(tick, scale)) for at, tick in rows],
        lot_size=write_decimal(view.lot_size, quantity_scale),
        currency=names.currencies.get(view.currency_id, ""), price_digits=scale,
        qty_digits=quantity_scale, bid_price=price(top[0]), ask_price=price(top[1]),
        is_delisted=view.is_delisted, isin=view.isin or None,
    )  # fmt: skip


def book(found: BookView, names: Names, event_seq: int) -> c.Book:
    symbol, price_scale, quantity_scale = names.label(found.instrument_id)

    def level(one: LevelView) -> c.Level:
        price, qty = write_decimal(one.price, price_scale), write_decimal(one.qty, quantity_scale)
        return c.Level(price, qty, one.order_count)

    return c.Book(symbol, [*map(level, found.bids)], [*map(level, found.asks)], str(event_seq))


def position(one: PositionView, holder: AccountView, names: Names) -> c.Position:
    symbol, _, scale = names.label(one.instrument_id)
    shares = {name: write_decimal(getattr(one, name), scale) for name in _SHARES}
    amounts = {name: write_decimal(getattr(one, name), MONEY_DIGITS) for name in _AMOUNTS}
    most = names.instruments[one.instrument_id].in_shares(holder.max_order_qty)
    max_order_qty = write_decimal(min(most, ORDER_QTY_MAX), scale)
    return c.Position(symbol=symbol, max_order_qty=max_order_qty, **shares, **amounts)


def account(
    found: AccountView, names: Names, event_seq: int, positions: list[c.Position] | None = None
) -> c.Account:
    """`positions` are the account's positions, if the caller has described them already."""

    def money(units: int) -> str:
        return write_decimal(units, MONEY_DIGITS)

    if positions is None:
        positions = [position(one, found, names) for one in found.positions]
    return c.Account(
        account=names.accounts.get(found.account_id, ""),
        balances=[
            c.Balance(
                names.currencies.get(one.currency_id, ""),
                money(one.cash),
                money(one.hold),
                money(one.collateral),
                money(one.buying_power),
            )
            for one in found.balances
        ],
        positions=positions,
        live_orders=found.live_orders,
        is_killed=found.is_killed,
        seq=str(event_seq),
        max_order_value=money(found.max_order_value),
        limits=_limits_used(found, names),
        day_limits=_day_limits_used(found.day_limits),
        trip=_trip(found.day_limits),
        short_collateral=found.limits is not None and found.limits.short_collateral,
    )


def _day_limits_used(day: DayLimitsView) -> list[c.DayLimit]:
    rows = (
        (DayLimit.LOSS, day.day_loss, day.max_day_loss),
        (DayLimit.VALUE, day.day_value, day.max_day_value),
        (DayLimit.FILLS, day.day_fills, day.max_day_fills),
    )
    return [c.DayLimit(*_day_figures(limit, used, most)) for limit, used, most in rows if most]


def _trip(day: DayLimitsView) -> c.Trip | None:
    if not day.tripped_by:
        return None
    used, most = day.tripped_used, day.tripped_limit
    detail = trip_text(day.tripped_by, used=used, most=most)
    return c.Trip(*_day_figures(DayLimit(day.tripped_by), used, most), detail)


def _day_figures(limit: DayLimit, used: int, most: int) -> tuple[c.DayLimitName, str, str]:
    digits = 0 if limit == DayLimit.FILLS else MONEY_DIGITS
    name = cast("c.DayLimitName", limit.name)
    return name, write_decimal(used, digits), write_decimal(most, digits)


def _limits_used(found: AccountView, names: Names) -> list[c.Limit]:
    rows: list[tuple[c.LimitName, int, int, int, str | None]] = []
    if found.limits is not None:
        rows = [
            ("OPEN_ORDERS", found.live_orders, found.limits.max_open_orders, 0, None),
            ("EXPOSURE", found.exposure, found.limits.max_exposure, MONEY_DIGITS, None),
        ]
    for one in found.positions:
        symbol, _, scale = names.label(one.instrument_id)
        view = names.instruments[one.instrument_id]
        long, short = (
            0 if is_unbound(limit, view) else view.in_shares(limit)
            for limit in (found.long_limit, found.short_limit)
        )
        rows.append(("LONG", one.qty + one.open_buy_qty, long, scale, symbol))
        rows.append(("SHORT", one.open_sell_qty - one.qty, short, scale, symbol))
    return [
        c.Limit(name, write_decimal(max(0, used), scale), write_decimal(most, scale), symbol)
        for name, used, most, scale, symbol in rows
        if most > 0 and (used > 0 or symbol is None)
    ]
