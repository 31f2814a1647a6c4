"""Chooses the lines of one seed from the kinds in the files `*_lines.py`.

Each seed has its own weights, so that some features meet often in it and others are absent.
"""

import random
import re

from oms.messages.enums import Phase
from tests.readers import link_lines, order_lines, venue_lines
from tests.scenarios import world

KINDS = order_lines.KINDS | link_lines.KINDS | venue_lines.KINDS
# These requests to the API gateway can also be sent by one of the APIs for bots.
BOT_ROUTES = {
    r"carol (buy|sell) \d+ \w+ @ [\d.]+( gtc| ioc| fok)? named \w+": ("alpaca",),
    r"carol replace c\d+ \d+ @ [\d.]+ named \w+": ("alpaca",),
    r"carol cancel c\d+ named \w+": ("alpaca", "binance"),
}


class Generator(random.Random):
    """The dice of a seed, with a view of the venue. Each kind of line receives it."""

    def __init__(self, seed, truth, client):
        super().__init__(f"readers {seed}")
        self.truth, self.client = truth, client
        self.names = {}  # carol's client order IDs, by `Life`
        self._number = self._step = 0
        self._later = []
        self._acts = random.Random(f"acts {seed}")
        self._bots = random.Random(f"bots {seed}")
        self._second_share = self.choice((0, 0, 0.3))
        self._weights = [weight * self.choice((0, 1, 1, 3)) for weight in KINDS.values()]

    def lines(self, count):
        """Yield lines. Each one must be played before the next one is requested."""
        acts = self._acts
        for line in self._plain_lines(count):
            if not line.startswith("admin ") or line.startswith("admin makes room"):
                yield self._rerouted(line)  # Only the owner can raise a capacity.
                continue
            if acts.random() < 0.15:
                yield f"denied {line}"
            yield f"act {line}" if acts.random() < 0.4 else line
            if acts.random() < 0.1 and self.truth.lives:
                order_id = acts.choice([*self.truth.lives][-5:])
                yield f"{acts.choice(('act', 'act', 'denied'))} admin cancels order {order_id}"

    def _rerouted(self, line):
        request, _, route = line.partition(" by=")
        for pattern, routes in BOT_ROUTES.items():
            if route and re.fullmatch(pattern, request) and self._bots.random() < 0.6:
                return f"{request} by={self._bots.choice(routes)}"
        return line

    def _plain_lines(self, count):
        while self._step < count:
            self._step += 1
            due = [one for one in self._later if one[0] <= self._step]
            self._later = [one for one in self._later if one[0] > self._step]
            yield from (line for _, line in due)
            self.instrument = self.truth.instruments[1 + self.chance(self._second_share)]
            if self.instrument.phase != Phase.CONTINUOUS and self.chance(0.2):
                yield f"admin phase {self.symbol} CONTINUOUS"
            elif self.chance(0.4):
                yield from order_lines.new_order(self)
            else:
                yield from self.choices([*KINDS], self._weights)[0](self)

    def soon(self, line):
        """Play a line after a few more steps, usually to end a disruption."""
        self._later.append((self._step + self.randint(2, 7), line))

    def chance(self, probability):
        return self.random() < probability

    def next_number(self):
        self._number += 1
        return self._number

    def person(self):
        return self.choice([*world.FIRMS])

    @property
    def symbol(self):
        return self.instrument.symbol

    @property
    def market(self):
        return self.instrument.last_price or self.instrument.reference_price

    def tick_at(self, price):
        tables = self.truth.stage.directory.views.tick_tables
        table = self.instrument.tick_table
        return tables[table - 1].tick_at(price) if table else self.instrument.tick_size

    def price(self, ticks):
        """A valid price that is about so many ticks above the market."""
        price = max(self.market + ticks * self.tick_at(self.market), 1)
        tick = self.tick_at(price)
        return self.money(max(price // tick, 1) * tick)

    def distance(self, ticks):
        return self.money(ticks * self.tick_at(self.market))

    def quantity(self):
        return self.instrument.lot_size * self.choice((1, 2, 3, 5, 6, 10, 12, 30))

    @staticmethod
    def money(units):
        return f"{units / world.SCALE:.{4 if units % 100 else 2}f}"
