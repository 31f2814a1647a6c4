"""Books an instrument's later trades and movements again without a busted trade.

This is the rule from version 11 on. The replay tracks an account from the busted trade, or from the
account's first movement after that trade, because only these can pass an error on. Each trade and
movement is booked twice, with and without the busted trade. The difference corrects the realized
profit and the daily loss. The records of the trades and movements get the corrected positions, so
the order of several busts does not matter.
"""

from collections import defaultdict
from dataclasses import dataclass, field

from oms.bounds import BUST_REPLAY_MAX, BUST_TRADES_MAX
from oms.messages.busts import Uncorrected
from oms.reference.money import Movement, MovementSide, Position, Trade, TradeSide
from oms.reference.state import ledger, movements
from oms.reference.state.state import Venue
from oms.reference.trading import cost_replay

Held = tuple[int, int]  # A quantity and its cost.


@dataclass(slots=True)
class _Replayed:
    """One account's position during a bust: `was` includes the busted trade, and `now` omits it.

    `day_was` and `day_now` are the same positions at the cost from which the daily loss is measured
    (day_basis.py).
    """

    was: Position = field(default_factory=Position)
    now: Position = field(default_factory=Position)
    day_was: Position = field(default_factory=Position)
    day_now: Position = field(default_factory=Position)
    has_begun: bool = False
    # Whether the daily loss of the account's last replayed trade or transfer was measured from the
    # cost in `day_was` and `day_now`, instead of the position's own cost.
    is_measured: bool = False
    # The market price at which the measurement of the account's daily loss has restarted since the
    # account's last replayed trade or transfer, or None if it has not restarted.
    mark: int | None = None
    loss: int = 0  # The amount to add to the account's daily loss when the replay ends.


def is_possible(venue: Venue, busted: Trade) -> bool:
    """Whether all that has followed a trade is recorded, and can be replayed in one entry."""
    later = sum(
        one.match_id > busted.match_id and one.instrument_id == busted.instrument_id
        for one in venue.trades.values()
    )
    has_movements = len(movements.after(venue, busted)) <= BUST_REPLAY_MAX
    return busted.price_before is not None and has_movements and later <= BUST_TRADES_MAX


def take_out(venue: Venue, busted: Trade) -> int:
    """Correct all positions and daily losses as if the busted trade had not happened.

    Returns the `Uncorrected` bits, which report what could not be corrected.
    """
    replay = _Replay(venue, busted)
    following = defaultdict(list)
    for movement in movements.after(venue, busted):
        following[movement.match_id].append(movement)
    for match_id in range(busted.match_id, venue.numbers.next_match_id):
        trade = venue.trades.get(match_id)  # Some match IDs belong to no trade.
        if trade is not None and trade.instrument_id == busted.instrument_id:
            replay.book_trade(trade)
        for movement in following[match_id]:
            replay.book_movement(movement)
    for account_id in replay.accounts:
        replay.finish(account_id)
    return replay.uncorrected


class _Replay:
    def __init__(self, venue: Venue, busted: Trade) -> None:
        self.venue, self.busted = venue, busted
        self.accounts: defaultdict[int, _Replayed] = defaultdict(_Replayed)
        # The last trade price at the current point of the replay, ignoring the busted trade.
        self.last_price = busted.price_before or 0
        self.uncorrected = 0

    @property
    def market_price(self) -> int:
        instrument = self.venue.instruments[self.busted.instrument_id - 1]
        return self.last_price or instrument.reference_price

    def book_trade(self, trade: Trade) -> None:
        if trade.is_busted and trade is not self.busted:
            return
        for side, shares in cost_replay.in_booking_order(trade):
            if trade is self.busted or side.account_id in self.accounts:
                self._book_fill(trade, side, shares)
        if not trade.is_busted:
            self.last_price = trade.price

    def _book_fill(self, trade: Trade, side: TradeSide, shares: int) -> None:
        account, limits = self.accounts[side.account_id], self.venue.account_limits[side.account_id]
        day = side.day_qty_before, side.day_cost_before
        is_measured = limits.basis.has_measured(trade.match_id) or side.is_measured
        self._meet(account, (side.qty_before, side.cost_before), day if is_measured else None)
        loss = -_fill(account.was, account.day_was if is_measured else None, shares, trade.price)
        if not trade.is_busted:
            side.qty_before, side.cost_before = account.now.qty, account.now.cost
            if is_measured:
                side.day_qty_before, side.day_cost_before = account.now.qty, account.day_now.cost
            loss += _fill(
                account.now, account.day_now if is_measured else None, shares, trade.price
            )
        if trade.match_id <= limits.basis.counted_from or not limits.day.has_any():
            return
        if trade.match_id <= min(limits.basis.switched_at, self.venue.numbers.recorded_from):
            self.uncorrected |= Uncorrected.UNRECORDED_SETTING
        else:
            account.loss += loss

    def book_movement(self, movement: Movement) -> None:
        if movement.instrument_id == 0:
            self.accounts[movement.recipient.account_id].mark = self.market_price
        elif movement.instrument_id != self.busted.instrument_id:
            return
        elif movement.shares == 0:
            self.last_price = movement.amount
        else:
            self._book_posting(movement)

    def _book_posting(self, movement: Movement) -> None:
        cost_was = cost_now = movement.amount
        if movement.sender.account_id:
            account = self._meet_side(movement.sender)
            cost_was = ledger.carry_out(account.was, movement.shares)
            cost_now = ledger.carry_out(account.now, movement.shares)
            self._follow_posting(account)
        if movement.recipient.account_id:
            account = self._meet_side(movement.recipient)
            ledger.move(account.was, movement.shares, cost_was)
            ledger.move(account.now, movement.shares, cost_now)
            self._follow_posting(account)

    def _meet_side(self, side: MovementSide) -> _Replayed:
        account = self.accounts[side.account_id]
        day = (side.qty, side.day_cost) if side.is_measured else None
        self._meet(account, (side.qty, side.cost), day)
        side.qty, side.cost = account.now.qty, account.now.cost
        if side.is_measured:
            side.day_cost = account.day_now.cost
        return account

    def _follow_posting(self, account: _Replayed) -> None:
        if account.is_measured:
            ledger.follow(account.day_was, account.was, self.market_price)
            ledger.follow(account.day_now, account.now, self.market_price)

    def finish(self, account_id: int) -> None:
        account, instrument_id = self.accounts[account_id], self.busted.instrument_id
        position = self.venue.positions.get((account_id, instrument_id))
        # The account has no position. It is in the replay only because the measurement of its daily
        # loss restarted.
        if position is None:
            return
        is_measured = self.venue.account_limits[account_id].basis.is_active
        day = (position.qty, position.day_cost) if is_measured else None
        self._meet(account, (position.qty, position.cost), day)
        position.qty, position.cost = account.now.qty, account.now.cost
        gain = account.now.realised - account.was.realised
        position.realised = ledger.within_money(position.realised + gain)
        if is_measured:
            position.day_cost = account.day_now.cost
        if account.loss:
            self.venue.count_for_day(account_id, instrument_id, loss=account.loss)

    def _meet(self, account: _Replayed, recorded: Held, day: Held | None) -> None:
        """Align an account's replayed positions with those recorded before a trade or transfer.

        `day` is the recorded position at the cost from which the daily loss is measured. It is None
        if the daily loss was not measured from such a cost.
        """
        has_gap = account.has_begun and _held(account.was) != recorded
        if not account.has_begun:
            account.has_begun = True
            account.was.qty, account.was.cost = account.now.qty, account.now.cost = recorded
        elif has_gap:
            self._bridge(account.was, account.now, recorded)
        if day is not None:
            self._meet_day(account, day, has_gap=has_gap)
        account.is_measured, account.mark = day is not None, None

    def _meet_day(self, account: _Replayed, recorded: Held, *, has_gap: bool) -> None:
        day_now = account.day_now
        if account.mark is not None:
            day_now.qty = day_now.cost = 0
            ledger.follow(day_now, account.now, account.mark)
        elif not account.is_measured:
            day_now.qty, day_now.cost = recorded
        elif has_gap:
            self._bridge(account.day_was, day_now, recorded)
        if day_now.qty != account.now.qty:
            self.uncorrected |= Uncorrected.UNRECORDED_SETTING
            ledger.follow(day_now, account.now, self.market_price)
        account.day_was.qty, account.day_was.cost = recorded

    def _bridge(self, was: Position, now: Position, recorded: Held) -> None:
        """Apply a position change that has no record to both replayed positions, `was` and `now`.

        The change keeps its original effect, as before rule version 11. If the two positions
        differ, the bust is flagged as not fully corrected.
        """
        if _held(was) != _held(now):
            self.uncorrected |= Uncorrected.UNRECORDED_CHANGE
        cost_replay.catch_up(was, now, *recorded)


def _fill(position: Position, day: Position | None, shares: int, price: int) -> int:
    """Book a fill, and return the loss that a daily limit counts for it, without the fee."""
    realised = position.realised
    ledger.move(position, shares, shares * price)
    if day is None:
        return realised - position.realised
    day.realised = 0
    ledger.move(day, shares, shares * price)
    return -day.realised


def _held(position: Position) -> Held:
    return position.qty, position.cost
