"""Computes from a line's own text what a dividend or delisting must do to cash and limit orders.

The readers are compared with the engine's views. This check ties those views to the rules in
docs/rules, without the engine's arithmetic or the amounts in its events.
"""

import re
from fractions import Fraction
from math import ceil, trunc

from oms.messages.enums import EventKind, OrdType, Side
from oms.messages.links import Membership
from tests.readers.truth import agree
from tests.scenarios import world

NAME = "The engine"
LINE = re.compile(r"admin (pays|delists) (\w+) ([\d.]+) key=(\d+)")
CENT = Fraction(1, 100)


class CorporateTruth:
    """Call `note` before a line is played, and `check` after `Truth.look`."""

    def __init__(self, truth):
        self._truth = truth
        self._keys = set()

    def note(self, line):
        truth = self._truth
        self._action = LINE.search(line)
        self._event_count = len(truth.events)
        self._accounts, self._positions, self._live = truth.accounts, truth.positions, truth.live

    def check(self):
        if self._action is None:
            return
        truth, (verb, symbol, text, key) = self._truth, self._action.groups()
        of, amount = world.instrument_id(symbol), Fraction(text)
        kinds = {event.kind for event in truth.events[self._event_count :]}
        is_applied = EventKind.CORPORATE_ACTION in kinds
        if EventKind.ORDER_EXECUTED not in kinds:  # Another instrument's auction can end meanwhile.
            self._check_cash(of, amount if is_applied else 0)
        if not is_applied:
            return
        agree(NAME, "a key is applied again", key in self._keys, False)
        self._keys.add(key)
        if verb == "pays":
            self._check_limits(of, amount)
            return
        left = [view for view in truth.live.values() if view.instrument_id == of]
        left += [qty for (_, held), qty in truth.positions.items() if held == of and qty]
        agree(NAME, "the orders and positions after a delisting", left, [])

    def _check_cash(self, of, amount):
        for account_id, account in self._truth.accounts.items():
            payment = trunc(self._positions.get((account_id, of), 0) * amount * world.SCALE)
            change = account.cash - self._accounts[account_id].cash
            agree(NAME, "a payment", change, payment, f"account {account_id}")

    def _check_limits(self, of, amount):
        """A buy limit falls to the next valid price, and a sell limit stays."""
        truth = self._truth
        instrument = truth.instruments[of]
        fall = ceil(amount * 10**instrument.price_scale)
        for number, before in self._live.items():
            now = truth.live.get(number)
            if now is None or before.instrument_id != of or before.ord_type != OrdType.LIMIT:
                continue
            price = before.price
            if before.side == Side.BUY and amount >= CENT:
                price -= fall
                price -= price % truth.tick_at(instrument, price)
            expected = price, self._open_quantity(before)
            about = f"order {number}"
            agree(NAME, "a limit after a dividend", (now.price, now.leaves_qty), expected, about)

    def _open_quantity(self, before):
        """A dividend changes no quantity, but a link's entry can end in the same log entry.

        It can expire, or be canceled because a leg has expired. The legs then keep at most the
        quantity that the entry has filled (docs/rules/linked-orders.md).
        """
        for entry in self._live.values():
            link = Membership(entry.link_id, entry.link_bits)
            is_its_entry = link.link_id == before.link_id and link.has_entry and not link.is_leg
            if is_its_entry and entry.order_id not in self._truth.live:
                return min(before.leaves_qty, self._truth.kept_qty(entry))
        return before.leaves_qty
