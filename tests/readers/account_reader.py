"""The account feed: subscribers' copies of each account's cash, positions and open orders."""

import msgspec

from oms.messages.enums import OrdType, Side
from oms.messages.link import FollowAccount
from oms.venue.node.serving.account_feed import AccountFeed
from tests.readers.truth import WITHOUT_LIMIT, agree
from tests.support.account_copy import AccountCopy, without_zeros

NAME = "Account feed"
EVENTS_MAX = 3  # Many responses then end before the account's last event.


class AccountReader:
    """One copy of each account reads after every line, and another only at a restart."""

    def __init__(self, stage, truth):
        self._stage, self._truth = stage, truth
        self._feed = AccountFeed(stage.queries)
        self._current, self._absent = self._new_copies(), self._new_copies()
        self._compare(self._absent)

    def _new_copies(self):
        return [AccountCopy(one.account_id) for one in self._stage.engine.directory().accounts]

    def check(self):
        self._compare(self._current)

    def restart(self):
        self._feed = AccountFeed(self._stage.queries)
        self._current = self._new_copies()
        self._compare([*self._absent, *self._current])

    def _compare(self, copies):
        directory = self._stage.engine.directory()
        codes = {one.currency_id: one.code for one in directory.currencies}
        symbols = {one.instrument_id: one.symbol for one in directory.instruments}
        fee_accounts = {one.fee_account_id for one in directory.fees}
        for copy in copies:
            self._read(copy, receives_fees=copy.account_id in fee_accounts)
            view, about = self._stage.engine.account(copy.account_id), f"account {copy.account_id}"
            cash = {codes[one.currency_id]: one.cash for one in view.balances}
            positions = {symbols[one.instrument_id]: one.qty for one in view.positions}
            agree(NAME, "the cash", copy.holdings[0], without_zeros(cash), about)
            agree(NAME, "the positions", copy.holdings[1], without_zeros(positions), about)
            agree(NAME, "the trading date", copy.trading_date, directory.trading_date, about)
            self._compare_orders(copy, symbols)

    def _read(self, copy, *, receives_fees):
        """Only a fee account reads without news, as it does when its request times out."""
        is_due = receives_fees
        while self._feed.has_news(request := FollowAccount(copy.account_id, copy.cursor)) or is_due:
            update = self._feed.update(request, EVENTS_MAX)
            if update.holdings and not receives_fees:  # That would conceal a wrong fill.
                agree(NAME, "an unexplained change", update.holdings.causes == ["FEES"], False)
            copy.apply(msgspec.msgpack.decode(msgspec.msgpack.encode(update)))
            is_due = False

    def _compare_orders(self, copy, symbols):
        views = [one for one in self._truth.live.values() if one.account_id == copy.account_id]
        agree(NAME, "the open orders", sorted(copy.orders), sorted(one.order_id for one in views))
        for view in views:
            expected = {
                "symbol": symbols[view.instrument_id],
                "side": Side(view.side).name,
                "leaves_qty": view.leaves_qty,
                "ord_type": OrdType(view.ord_type).name,
                "is_dormant": view.is_dormant,
            }
            if not view.trail:
                expected["stop_price"] = view.stop_price
            if view.ord_type not in {*WITHOUT_LIMIT, OrdType.TRAILING_STOP_LIMIT}:
                expected["price"] = view.price
            for name, value in expected.items():
                agree(
                    NAME,
                    name,
                    copy.orders[view.order_id].get(name, 0),
                    value,
                    f"order {view.order_id}",
                )
