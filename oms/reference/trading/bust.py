"""Records trades so that they can be busted, and busts them.

Called by the matcher and the uncross for each trade, by the administration and the start of a day.
Promises: exactly the money, shares and fees of the trade are returned; no quantity is open again.
"""

from oms.messages import records
from oms.messages.busts import Uncorrected
from oms.messages.enums import CommandKind, EventKind, Side
from oms.messages.event_records import LAST_PRICE_RESTORED
from oms.messages.reasons import RejectReason
from oms.messages.rule_versions import (
    RULES_BUST_REPLAY,
    RULES_BUST_RESTORES_PRICE,
    RULES_EXACT_BUSTS,
)
from oms.reference.events import order_sums
from oms.reference.events.draft import Draft, executed_field
from oms.reference.events.order_events import Events
from oms.reference.money import Position, Trade, TradeSide
from oms.reference.order import Order
from oms.reference.state import ledger
from oms.reference.state.state import Answer, Venue
from oms.reference.trading import bust_replay, cost_replay, day_basis, last_price

_FIELDS = records.pick(CommandKind.BUST_TRADE, "match_id")
Booked = tuple[Order, int, ledger.Before]  # An order, its fee, and what `ledger.settle` returned.


def note(venue: Venue, match_id: int, *, price: int, qty: int, sides: list[Booked]) -> None:
    """Record a trade. Later trades replace it when there is no room.

    The caller changes the instrument's last price afterwards.
    """
    if venue.trades_max == 0:
        return
    venue.trades.pop(match_id - venue.trades_max, None)
    buy, sell = sides if sides[0][0].side == Side.BUY else reversed(sides)
    instrument = venue.instruments[buy[0].instrument_id - 1]
    trade = venue.trades[match_id] = Trade(
        match_id, price, qty, instrument.instrument_id, _trade_side(venue, *buy),
        _trade_side(venue, *sell),
    )  # fmt: skip
    if venue.numbers.rule_version >= RULES_BUST_RESTORES_PRICE:
        trade.price_before, trade.is_from_call = instrument.last_price, instrument.is_crossable
        trade.is_sale_first = sides[0] is sell


def _trade_side(venue: Venue, order: Order, fee: int, position: ledger.Before) -> TradeSide:
    fee_account_id = order.fees.fee_account_id if order.fees else 0
    is_recorded = venue.numbers.rule_version >= RULES_BUST_REPLAY
    return TradeSide(
        order.known_id, fee, fee_account_id, order.account_id, order.user_ref_num,
        order.session_id, order.side, venue.client_order_ids.root_of(order),
        0 if order.link.is_leg else order.link_id, *position,
        is_measured=is_recorded and venue.account_limits[order.account_id].basis.is_active,
    )  # fmt: skip


def remembered(venue: Venue, match_id: int) -> Trade | None:
    """Today's trade with that match_id, if it is one of the last `trades_max`."""
    forgotten = venue.numbers.next_match_id - 1 - venue.trades_max
    if match_id <= max(forgotten, venue.numbers.day_match_id):
        return None
    return venue.trades.get(match_id)


def bust_trade(venue: Venue, events: Events, record: bytes) -> Answer:
    (match_id,) = _FIELDS.unpack(record)
    trade = remembered(venue, match_id)
    # Price and quantity of older trades are in other scales than the instrument's now.
    if trade is None or match_id <= venue.instruments[trade.instrument_id - 1].scaled_match_id:
        return RejectReason.UNKNOWN_ID, match_id
    if trade.is_busted:
        return RejectReason.ALREADY_BUSTED, match_id
    is_exact = venue.numbers.rule_version >= RULES_EXACT_BUSTS
    if is_exact and venue.refuses(match_id=not bust_replay.is_possible(venue, trade)):
        return RejectReason.BAD_VALUE, match_id
    trade.is_busted = True
    is_replayed = False
    if venue.numbers.rule_version >= RULES_BUST_REPLAY:
        is_replayed = is_exact or cost_replay.is_possible(venue, trade)
        events.uncorrected = (
            bust_replay.take_out(venue, trade) if is_replayed else Uncorrected.TOO_OLD
        )
    for side, sign in ((trade.buy, 1), (trade.sell, -1)):
        loss = 0 if is_replayed else _reverse_position(venue, trade, side)
        _reverse_side(venue, trade, side, sign, loss=loss - side.fee)
        events.moved_positions.append((side.account_id, trade.instrument_id, sign < 0))
        link = venue.instruments[trade.instrument_id - 1].dormant.links.get(side.entry_of)
        if link is not None and link.closes:
            events.change_of(link).busted += trade.qty
        event = Draft(
            kind=EventKind.TRADE_BUSTED,
            side=side.side,
            session_id=side.session_id,
            account_id=side.account_id,
            instrument_id=trade.instrument_id,
            user_ref_num=side.user_ref_num,
            order_id=side.order_id,
            price=trade.price,
            qty=trade.qty,
            cl_ord_id=executed_field(match_id, -side.fee),
        )
        event.iso = bool(side.name_root) and events.is_complete(side.session_id)
        ids = venue.client_order_ids
        order = ids.orders.get(side.name_root)
        if order is not None:  # live, with a client order id: subtract from its sums
            order.cum -= trade.qty
            order.value -= trade.price * trade.qty
            events.of_order(event, order)
        elif side.name_root:
            name = ids.bust(side.name_root, qty=trade.qty, price=trade.price)
            events.of_ended(event, name)
        else:
            events.emit(event)
            events.note_sums(event, order_sums.after_bust(venue, trade, side))
    event = Draft(
        kind=EventKind.TRADE_BUST,
        instrument_id=trade.instrument_id,
        price=trade.price,
        qty=trade.qty,
        cl_ord_id=executed_field(match_id, 0),
    )
    if is_exact:
        event.cross_type = int(trade.is_from_call)
    if last_price.take_back(venue, events, trade):
        restored = venue.instruments[trade.instrument_id - 1].last_price
        event.reason, event.cl_ord_id = LAST_PRICE_RESTORED, executed_field(match_id, restored)
    events.emit(event)
    return RejectReason.NONE, match_id


def _reverse_side(venue: Venue, trade: Trade, side: TradeSide, sign: int, *, loss: int) -> None:
    value = sign * trade.price * trade.qty
    venue.balance(side.account_id, trade.instrument_id).cash += value + side.fee
    venue.accounts[side.account_id - 1].may_owe = True
    if trade.match_id > venue.account_limits[side.account_id].basis.counted_from:
        venue.count_for_day(
            side.account_id, trade.instrument_id, loss=loss, value=-abs(value), fills=-1
        )
    if side.fee_account_id:
        venue.balance(side.fee_account_id, trade.instrument_id).cash -= side.fee
        venue.accounts[side.fee_account_id - 1].may_owe = True


def _reverse_position(venue: Venue, trade: Trade, side: TradeSide) -> int:
    """Take one side of a trade out of its position. Returns the change of the daily loss."""
    position: Position = venue.positions[side.account_id, trade.instrument_id]
    basis = venue.account_limits[side.account_id].basis
    realised, day = position.realised, Position(qty=position.qty, cost=position.day_cost)
    _take_out(venue, trade, side, position, of_day=False)
    if trade.match_id <= basis.switched_at:  # The trade was not measured in the present way.
        day_basis.follow_quantity(venue, side.account_id, trade.instrument_id, qty_before=day.qty)
        return 0
    if not basis.is_active:
        return realised - position.realised
    _take_out(venue, trade, side, day, of_day=True)
    position.day_cost = day.cost
    return -day.realised


def _take_out(
    venue: Venue, trade: Trade, side: TradeSide, position: Position, *, of_day: bool
) -> None:
    if not cost_replay.is_possible(venue, trade):
        shares = -trade.qty if side is trade.buy else trade.qty
        ledger.move(position, shares, shares * trade.price)
    elif side is trade.buy or side.account_id != trade.buy.account_id:
        cost_replay.take_out(venue, trade, side.account_id, position, of_day=of_day)
