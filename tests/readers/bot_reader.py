"""What the readers of the Binance and Alpaca APIs have in common.

A bot learns about its orders in two ways. Its queries must agree with the engine. The picture that
it builds from its account's stream alone must agree with the queries.
"""

import abc
from collections import Counter
from fractions import Fraction
from typing import NamedTuple

from oms.gateways.api.schema.text import write_decimal
from oms.messages.commands import CancelOrder, MassCancel, NewLink
from oms.messages.enums import EventKind, OrdType, Side
from oms.messages.reasons import RestatedReason
from oms.messages.words import MONEY_DIGITS, ORDER_EVENTS
from tests.readers.stage import KEY_HOLDERS
from tests.readers.truth import WITHOUT_LIMIT, agree
from tests.scenarios import world
from tests.scenarios.language import Numbering, parse

TRADERS = {world.account_id(name): name for name in KEY_HOLDERS}
CAROL = world.account_id("carol")
MONEY = 10**MONEY_DIGITS
# Alpaca has no event for these changes of an order, and Binance has one only for ADJUSTMENTS.
ADJUSTMENTS = {RestatedReason.SPLIT, RestatedReason.DIVIDEND}
SILENT_RESTATEMENTS = {*ADJUSTMENTS, RestatedReason.PRICE, RestatedReason.PROTECTED}
TRAILING = {OrdType.TRAILING_STOP, OrdType.TRAILING_STOP_LIMIT}
ENTERED_WITHOUT_LIMIT = WITHOUT_LIMIT | {OrdType.MARKET_TO_LIMIT}


class Shown(NamedTuple):
    """An order as an API shows it. `fields` has the names of `Truth.expected`."""

    order_id: int
    is_open: bool
    is_buy: bool
    status: str
    average: Fraction
    fields: dict


class Fill(NamedTuple):
    """One execution."""

    life: object
    price: Fraction
    qty: Fraction


class BotReader(abc.ABC):
    """Compares the accounts that have changed."""

    def __init__(self, api, truth, run):
        self.name, self.api, self.truth, self._run = api.name, api, truth, run
        self._event_count = 0
        self._sockets = {one: run(self.connect(one)) for one in TRADERS}
        self._streamed = {}  # The latest order on the stream, by `Life`.
        self._streamed_fills = set()
        self._outdated = set()  # These lives have changed since, without an event of the service.
        self._filled = {}
        self._compared = {}  # By account ID, the engine's state at the last comparison.

    @abc.abstractmethod
    async def connect(self, account_id):
        """Open the account's stream, and return its `Socket`."""

    @abc.abstractmethod
    def read_stream(self, account_id, message):
        """Call `note_order` and `note_fill` for a message of the account's stream."""

    @abc.abstractmethod
    async def open_orders(self, account_id):
        """A list of `Shown`."""

    @abc.abstractmethod
    async def order(self, account_id, life):
        """The `Shown` of an order that has ended."""

    @abc.abstractmethod
    async def check_account(self, account_id):
        """Compare the cash and the positions."""

    @abc.abstractmethod
    async def fills(self, account_id):
        """A list of `Fill`."""

    @abc.abstractmethod
    async def responses(self):
        """The complete responses to the API's queries about the accounts, by query."""

    @abc.abstractmethod
    async def send(self, request, name, order_id):
        """Send one of carol's commands. `order_id` is that of the order to replace or cancel."""

    def reconnect(self, gateway):
        """Continue at a gateway that has just started."""
        self.api = self.api.at(gateway)
        self._sockets = {one: self._run(self.connect(one)) for one in TRADERS}

    def say(self, line):
        """Send a line that `generator.py` has chosen for this API, unless its order is unknown."""
        named, order_id = parse(line, Numbering(), 0), 0
        if isinstance(named, NewLink):
            self._run(self.send(named, "", 0))
            return
        if named.meant is not None:
            order_id = self._run(self.api.order_id_of(named.meant.client_order_id.decode()))
            if not order_id:
                return
        self._run(self.send(named.request, named.client_order_id.decode(), order_id))
        if isinstance(named.request, CancelOrder | MassCancel):
            self._check_canceled(named.request, order_id)

    def _check_canceled(self, request, order_id):
        """Nothing but the end of the trading day prevents a cancel."""
        self.truth.look()
        left = [
            view.order_id
            for view in self.truth.live.values()
            if view.account_id == CAROL
            and (
                view.order_id == order_id
                if order_id
                else request.instrument_id in {0, view.instrument_id}
            )
        ]
        if self.truth.is_day_open:
            agree(self.name, "the open orders after a cancel", left, [])

    def amounts(self, request, instrument_id):
        """The quantity and the price of a command, as decimal texts."""
        view = self.truth.instruments[instrument_id]
        return (
            write_decimal(request.order_qty, view.quantity_scale),
            write_decimal(request.price, view.price_scale),
        )

    def is_silent(self, event):
        """Whether the service has no event for this change of an order."""
        if event.kind == EventKind.ORDER_RESTATED:
            return event.reason in SILENT_RESTATEMENTS
        return event.kind == EventKind.TRADE_BUSTED

    def is_rejection(self, _event, _life):
        """Whether the event ends an order that the service would never have accepted."""
        return False

    def note_order(self, shown):
        self._streamed[self.truth.lives[shown.order_id]] = shown

    def note_fill(self, match_id, fill):
        what, key = "a fill on the stream", (fill.life, match_id)
        agree(self.name, f"{what} is repeated", key in self._streamed_fills, False)
        agree(self.name, what, (fill.price, fill.qty), fill.life.fills.get(match_id))
        self._streamed_fills.add(key)

    def next_match_id(self, life):
        """The first fill of an order that the stream has not had yet, or None."""
        return next((one for one in life.fills if (life, one) not in self._streamed_fills), None)

    def drop_other_limits(self, order_id, fields):
        """Remove a price that is rightly not the one in the engine's view.

        An order keeps the type with which it was entered, even if the venue gives it a limit later.
        The view also lacks the limit of a trailing stop, which the REST reader compares.
        """
        view, entered_as = self.truth.live.get(order_id), self.truth.lives[order_id].first.ord_type
        is_moving = view is not None and view.ord_type == OrdType.TRAILING_STOP_LIMIT
        if is_moving or (not fields["price"] and entered_as in ENTERED_WITHOUT_LIMIT):
            del fields["price"]

    def check_history(self):
        """Compare every order and fill again, once the reporting database has the whole log."""
        self._event_count = 0
        self._compared.clear()
        self.check()
        self.check_fills()

    def check(self):
        events, self._event_count = self.truth.events[self._event_count :], len(self.truth.events)
        for account_id, socket in self._sockets.items():
            for message in socket.take():
                self.read_stream(account_id, message)
        changed = self._changed_lives(events)
        for account_id in TRADERS:
            lives = [life for life in changed if life.first.account_id == account_id]
            views = [one for one in self.truth.live.values() if one.account_id == account_id]
            state = views, self.cash_of(account_id), self.positions_of(account_id)
            if lives or state != self._compared.get(account_id):
                self._compared[account_id] = state
                self._run(self._check_orders(account_id, lives))
                self._run(self.check_account(account_id))
        self.truth.check_positions(self.name, self._filled, TRADERS)

    def _changed_lives(self, events):
        changed = {}
        for event in events:
            if event.kind not in ORDER_EVENTS or event.kind == EventKind.CANCEL_REJECTED:
                continue
            if (life := self.truth.lives.get(event.order_id)) is None:
                continue
            changed[life] = None
            if self.is_rejection(event, life):
                del changed[life]
            if self.is_silent(event):
                self._outdated.add(life)
            elif event.kind != EventKind.ORDER_RESTATED:
                self._outdated.discard(life)
        return list(changed)

    async def _check_orders(self, account_id, changed):
        truth, listed = self.truth, await self.open_orders(account_id)
        truth.check_live_orders(
            self.name,
            {one.order_id: one.fields for one in listed},
            lambda view: view.account_id == account_id,
        )
        agree(self.name, "the number of open orders", len({one[0] for one in listed}), len(listed))
        found = {truth.lives[one.order_id]: one for one in listed}
        for life in changed:
            shown = found.get(life) or await self.order(account_id, life)
            about = f"order {shown.order_id} ({shown.status})"
            agree(self.name, "whether an order is open", shown.is_open, life in found, about)
            agree(self.name, "the side", shown.is_buy, life.first.side == Side.BUY, about)
            self._filled[life] = filled = shown.fields["cum_qty"]
            truth.check_average(self.name, shown.order_id, filled, shown.average)
            self._check_streamed(life, shown)

    def _check_streamed(self, life, queried):
        about, streamed = f"order {queried.order_id}", self._streamed.get(life)
        agree(self.name, "the stream has the order", streamed is not None, True, about)
        agree(self.name, "a fill that the stream lacks", self.next_match_id(life), None, about)
        what = "whether an order is open on the stream"
        agree(self.name, what, streamed.is_open, queried.is_open, about)
        if life in self._outdated:
            return
        agree(self.name, "the status on the stream", streamed.status, queried.status, about)
        names = streamed.fields.keys() & queried.fields.keys()
        if life.first.ord_type in TRAILING:
            names -= {"price", "stop_price"}
        for name in sorted(names):
            what = f"{name} on the stream"
            agree(self.name, what, streamed.fields[name], queried.fields[name], about)

    def check_fills(self):
        """The list of an account's fills has those of the current day that were not busted."""
        truth = self.truth
        days = [one.event_seq for one in truth.events if one.kind == EventKind.DAY_STARTED]
        day_seq = max(days, default=0)
        for account_id in TRADERS:
            listed = self._run(self.fills(account_id))
            for life in {*truth.lives.values()}:
                if life.first.account_id != account_id:
                    continue
                shown = sorted((one.price, one.qty) for one in listed if one.life is life)
                kept = sorted(fill for one, fill in life.fills.items() if one not in life.busts)
                if life.first.event_seq < day_seq:
                    kept = sorted((Counter(kept) & Counter(shown)).elements())
                agree(self.name, "an order's fills", shown, kept, f"order {life.first.order_id}")

    def cash_of(self, account_id):
        return Fraction(self.truth.accounts[account_id].cash, MONEY)

    def positions_of(self, account_id):
        """The positions that are not zero, by symbol."""
        return {
            self.truth.instruments[instrument_id].symbol: qty
            for (owner_id, instrument_id), qty in self.truth.positions.items()
            if owner_id == account_id and qty
        }
