"""Chooses the lines of one seed from the kinds in the files `*_lines.py`.

Each seed has its own weights, so that some features meet often in it and others are absent.
"""

import random
import re

from oms.messages.enums import Phase
from tests.readers import binance_lines, link_lines, order_lines, venue_lines
from tests.scenarios import world

KINDS = order_lines.KINDS | link_lines.KINDS | venue_lines.KINDS
RESTARTS = ("restart", "restart behind", "restart stalled")
_ORDER = r"carol (buy|sell) \d+ \w+ @"
_BINANCE_END = r"( self=(newest|oldest|both))? named \w+"
_BEFORE_RESTART = re.compile("splits|scales|pays|delists")
_ONLY_BY_OWNER = ("admin makes room", "admin relists")
# These requests of carol can also be sent by one of the APIs for bots.
BOT_ROUTES = {
    "alpaca": (
        rf"{_ORDER} [\d.]+( gtc| ioc| fok)? named \w+",
        r"carol replace c\d+ \d+ @ [\d.]+ named \w+",
        r"carol cancel c\d+ named \w+",
        r"carol mass cancel named \w+",
    ),
    "binance": (
        rf"{_ORDER} [\d.]+ (ioc|fok|gtc( show=\d+| post=cancel)?){_BINANCE_END}",
        rf"{_ORDER} market ioc{_BINANCE_END}",
        rf"{_ORDER} ([\d.]+|market) gtc stop=[\d.]+( trigger=touched)?{_BINANCE_END}",
        r"carol cancel c\d+ named \w+",
        r"carol mass cancel named \w+ symbol=\w+",
    ),
}
# Binance has no day orders, so such an order is sent as good till canceled.
_DAY_ORDER = re.compile(rf"{_ORDER} \S+(?= (named|show|post|stop|self))")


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
        self._restarts = random.Random(f"restarts {seed}")
        self._databases = random.Random(f"databases {seed}")
        self._second_share = self.choice((0, 0, 0.3))
        self._weights = [weight * self.choice((0, 1, 1, 3)) for weight in KINDS.values()]

    def lines(self, count):
        """Yield lines. Each one must be played before the next one is requested."""
        dice = self._restarts
        for line in self._routed_lines(count):
            yield self._databases.choice(RESTARTS) if line == "restart" else line
            if dice.random() < (0.3 if _BEFORE_RESTART.search(line) else 0.005):
                yield self._databases.choice(RESTARTS)

    def _old_age(self, dice):
        """Restart after more days than a gateway keeps, some of which end with a split."""
        for _ in range(dice.randint(2, 3)):
            date = self.truth.stage.directory.trading_date
            yield "admin ends day"
            if dice.random() < 0.3:
                self.instrument = self.truth.instruments[1]
                yield f"admin splits {self.symbol} {'2:1' if self.market > 70_000 else '1:2'}"
            yield f"admin starts day {date + 1}"
        yield "admin phase all CONTINUOUS"
        if dice.random() < 0.5:
            yield "restart"
        else:
            self._later.append((self._step + dice.randint(2, 12), "restart"))

    def _routed_lines(self, count):
        acts = self._acts
        for line in self._plain_lines(count):
            if not line.startswith("admin ") or line.startswith(_ONLY_BY_OWNER):
                yield self._rerouted(line)
                yield from self._cancel_by_a_bot()
                continue
            if acts.random() < 0.15:
                yield f"denied {line}"
            yield f"act {line}" if acts.random() < 0.4 else line
            if acts.random() < 0.1 and self.truth.lives:
                order_id = acts.choice([*self.truth.lives][-5:])
                yield f"{acts.choice(('act', 'act', 'denied'))} admin cancels order {order_id}"

    def _rerouted(self, line):
        request, _, chosen = line.partition(" by=")
        if chosen in BOT_ROUTES:
            return line
        forms = {"alpaca": request, "binance": _DAY_ORDER.sub(r"\g<0> gtc", request)}
        routes = [
            f"{form} by={route}"
            for route, form in forms.items()
            if any(re.fullmatch(pattern, form) for pattern in BOT_ROUTES[route])
        ]
        return self._bots.choice(routes) if routes and self._bots.random() < 0.5 else line

    def _cancel_by_a_bot(self):
        """Now and then, a bot cancels one of carol's orders, or all of them."""
        bots, lives = self._bots, self.truth.lives
        views = [view for view in self.truth.live.values() if lives[view.order_id] in self.names]
        if not views or bots.random() >= 0.03:
            return
        view, name = bots.choice(views), f"b{self.next_number()}"
        symbol = self.truth.instruments[view.instrument_id].symbol
        single = f"carol cancel {self.names[lives[view.order_id]]} named {name}"
        yield bots.choice((
            f"{single} by=binance",
            f"{single} by=binance",
            f"{single} by=alpaca",
            f"carol mass cancel named {name} symbol={symbol} by=binance",
            f"carol mass cancel named {name} by=alpaca",
        ))  # fmt: skip

    def _plain_lines(self, count):
        while self._step < count:
            self._step += 1
            due = [one for one in self._later if one[0] <= self._step]
            self._later = [one for one in self._later if one[0] > self._step]
            yield from (line for _, line in due)
            if self._restarts.random() < 0.012:
                yield from self._old_age(self._restarts)
            self.instrument = self.truth.instruments[1 + self.chance(self._second_share)]
            if self._bots.random() < 0.06:
                yield from self._bots.choice(binance_lines.KINDS)(self, self._bots)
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
        return self.truth.tick_at(self.instrument, price)

    def price(self, ticks):
        """A valid price that is about so many ticks above the market."""
        price = max(self.market + ticks * self.tick_at(self.market), 1)
        tick = self.tick_at(price)
        return self.money(max(price // tick, 1) * tick)

    def distance(self, ticks):
        return self.money(ticks * self.tick_at(self.market))

    def trail(self, ticks):
        """A distance, or for an even number of ticks a percentage that is close to it."""
        if ticks % 2:
            return self.distance(ticks)
        return f"{min(100 * ticks * self.tick_at(self.market) / self.market, 50):.4f}%"

    def quantity(self):
        return self.instrument.lot_size * self.choice((1, 2, 3, 5, 6, 10, 12, 30))

    @staticmethod
    def money(units):
        return f"{units / world.SCALE:.{4 if units % 100 else 2}f}"
