"""The stream of random venues: the book that a reader builds from it is the engine's.

The seeds of a run are printed; `QUORATE_SEED` repeats one.
"""

import random
from collections import Counter
from itertools import accumulate
from types import SimpleNamespace

import numpy as np
import pytest

from oms.bounds import BATCH_HEADER_BYTES, COMMAND_BYTES, EVENT_BYTES, WORK_STEPS_MAX
from oms.client import Terms
from oms.gateways.itch.days import Days as PublishedDays
from oms.gateways.itch.link import PublisherLink
from oms.gateways.process import SystemClock
from oms.lab import Market
from oms.messages.enums import EventKind, OrdType, Phase
from oms.messages.event_dtype import EVENT_DTYPE
from oms.messages.event_records import unpack_auction, unpack_event
from oms.messages.records import BATCH_HEADER, BATCH_MARKER, BATCH_VERSION
from oms.messages.rule_versions import RULES_EXACT_BUSTS
from oms.reference.engine import Engine
from oms.reference.order import CALL_TIMES
from oms.replay.formats.itch_orders import Orders
from oms.replay.lobster import Kind
from oms.venue.history.log_files import LogFile
from oms.wire.itch_book import ItchBooks
from oms.wire.itch_stream import ItchStream
from oms.wire.soupbin import FrameSplitter, sequenced
from tests.properties.generator import Generator
from tests.properties.steps import pack
from tests.scenarios.play import Player
from tests.support.itch_book import ItchBook, messages
from tests.support.seeds import seed_of_this_run

pytestmark = pytest.mark.property

FRESH_SEED = seed_of_this_run()
COMMANDS = 2_000
VENUES = 6
SYMBOL = b"SYM%-5d".__mod__
CONSTRUCTED = "constructed"  # In place of a seed, it selects EVERY_KIND.
KNOWN_SEEDS = ("kinds.2", "kinds.6", 1, CONSTRUCTED)
EVERY_KIND = """
venue trades_max=8
alice sell 100 AAPL @ 10.00 #1
bob buy 10 AAPL @ 10.00 #1
admin busts 1
alice reduce #1 to 50
alice replace #1 by #2 80 @ 10.01
alice cancel #2
alice sell 10 AAPL @ 10.00 #3 hidden=1
bob buy 10 AAPL @ 10.00 #2
admin phase AAPL HALTED
admin phase AAPL OPENING_AUCTION
alice sell 30 AAPL @ 10.00 #4
bob buy 20 AAPL @ 10.00 #3
tick 1100
admin phase AAPL CONTINUOUS
tick 3
"""
MUST_HAPPEN = set("SRHAECXDUPQBI")


class Day:
    """The messages of one day; `volume` by instrument, as the events have it."""

    def __init__(self, midnight_ns):
        self.stream = ItchStream(SYMBOL, midnight_ns)
        self.said = bytearray()
        self.volume = Counter()


class Days:
    """What one venue sends, day by day, as a reader takes it in: the next one when one is over."""

    def __init__(self):
        self.entries = []  # their events
        self.days = []
        self.kinds = Counter()
        self.book, self.read, self.present = ItchBook(), 0, 0

    def take(self, events):
        self.entries.append(events)
        for at in range(0, len(events), EVENT_BYTES):
            event = unpack_event(events, at)
            if event.kind == EventKind.DAY_STARTED:
                self.days.append(Day(event.price))
            elif event.kind == EventKind.TRADE:
                self.days[-1].volume[event.instrument_id] += event.qty
            elif event.kind == EventKind.AUCTION_TRADE:
                self.days[-1].volume[event.instrument_id] += unpack_auction(events, at).volume
        for day in self.days:
            day.said += day.stream.take(events)
        while self.days and self.read < len(self.days[self.present].said):
            day = self.days[self.present]
            self.book.take(day.said[self.read :])
            self.read = len(day.said)
            if day.stream.is_over:
                self.end()
                self.book, self.read, self.present = ItchBook(), 0, self.present + 1

    def end(self):
        """The present day is over."""
        assert self.book.volume == self.days[self.present].volume
        self.kinds += self.book.kinds


def shown_orders(venue):
    """What the engine shows, in the form of `ItchBook.orders`."""
    found = {}
    for instrument_id, book in enumerate(venue.books, 1):
        for side, ladder in ((b"B", book.bids), (b"S", book.asks)):
            for price, level in ladder.best_first():
                queue = [
                    (order.public_id or order.order_id, order.leaves - order.reserve)
                    for order in level.values()
                    if order.ord_type != OrdType.MARKET and order.time_in_force not in CALL_TIMES
                ]
                if queue:
                    found[instrument_id, side, price] = queue
    return found


def check(days, venue):
    """While a new day takes over the orders of the last one, readers have the last one, in which
    they keep their numbers: then prices, places and quantities are compared.
    """
    found, shown = days.book.orders(), shown_orders(venue)
    if days.present < len(days.days) - 1:
        found, shown = (
            {place: [qty for _, qty in queue] for place, queue in queues.items()}
            for queues in (found, shown)
        )
    assert found == shown, f"entry {len(days.entries)}"


def play_scenario(text: str) -> Days:
    days = Days()

    class Compared(Engine):
        def apply(self, log_index: int, entry: bytes) -> int:
            count = super().apply(log_index, entry)
            days.take(self.events())
            check(days, self._venue)
            return count

    Player(Compared()).play(text)
    days.end()
    return days


def play(seed):
    """Compares behind every entry."""
    if seed == CONSTRUCTED:
        return play_scenario(EVERY_KIND)
    generator, oracle, days = Generator(random.Random(seed)), Engine(), Days()
    commands = log_index = 0
    while commands < COMMANDS:
        step = generator.next_step(oracle._venue)
        commands += max(1, len(step.planned))
        log_index += 1
        oracle.apply(log_index, pack(step, oracle._venue))
        days.take(oracle.events())
        check(days, oracle._venue)
    days.end()
    return days


def heard(entries, rng):
    """What a gateway tells of these entries when events come to it in pieces of any size, and it
    hears only now and then that an entry is over. Of each day it has the packets' messages.
    """
    link = PublisherLink(
        wires=None, node_ids=["n1"], gateway_id=1, cluster_id=1, clock=SystemClock(),
        call_soon=lambda call: call(), log=None,
    )  # fmt: skip
    link.open(None)
    link.directory_changed = lambda _: None
    link.events.directory = SimpleNamespace(
        symbols={n: SYMBOL(n) for n in range(1, 9)}, views=SimpleNamespace(history=0)
    )
    events = b"".join(entries)
    ends = set(accumulate(map(len, entries)))
    at, found = 0, {}
    while at < len(events):
        end = min(at + rng.randint(1, 40) * EVENT_BYTES, len(events))
        if end in ends and (rng.random() < 0.5 or end == len(events)):
            link.events.whole_seq = unpack_event(events, end - EVENT_BYTES).event_seq
        link.take_events(events[at:end])
        if rng.random() < 0.5:
            link.market.prepare()
        at = end
        found |= {date: packets(day) for date, day in link.market.days.items()}
    return [found[date] for date in sorted(found)]


def prepared(entries, rng):
    """Return each day's messages if unfinished entries are translated ahead of their ends."""
    market = PublishedDays(SYMBOL)
    for entry in filter(None, entries):
        whole_seq = unpack_event(entry, len(entry) - EVENT_BYTES).event_seq
        shown = [(day.next_place, day.books.next_number) for day in market.days.values()]
        size = rng.randint(1, 5) * EVENT_BYTES
        for start in range(0, len(entry), size):
            assert shown == [(d.next_place, d.books.next_number) for d in market.days.values()]
            market.hear(entry[start : start + size], whole_seq)
            market.prepare()
    return [packets(day) for day in market.days.values()]


def packets(day):
    """The messages of a day's packets, each behind its length as in a file."""
    found, place = b"", 1
    while place < day.next_place:
        piece, behind = day.read(place)
        for packet in FrameSplitter().feed(piece):
            found += (len(packet) - 1).to_bytes(2, "big") + packet[1:]
            place += 1
        assert place == behind
    return found


def test_the_book_of_the_stream_is_the_engines():
    for number in range(VENUES):
        play(f"{FRESH_SEED}.{number}")


def test_more_orders_live_on_than_an_entry_takes_over(tmp_path):
    """And others come, go and trade in the meantime."""
    rng, market = random.Random(FRESH_SEED), Market()
    client, terms = market.client(), Terms(lives_s=200_000)
    living = [
        client.enter("ALDER", "BUY", rng.randint(1, 3), f"10{rng.randint(3, 7)}.00", terms=terms)
        for _ in range(5 * WORK_STEPS_MAX // 2)
    ]
    living[-1].outcome()
    market.admin("day", "end")
    market.admin("day", "start")
    market.admin("phase", "ALDER", "CONTINUOUS")
    client = market.client()
    for order in rng.sample(living, 20):
        client.cancel(order)
        client.enter("ALDER", "SELL", 5, "107.00")
        client.enter("ALDER", "BUY", 5, "107.00").outcome()
    market.save(tmp_path / "venue.log")
    log = (entry for _, entry in LogFile(tmp_path / "venue.log").entries())
    oracle, days, log_index = Engine(), Days(), 0
    while len(days.days) < 2:
        log_index += 1
        oracle.apply(log_index, next(log))
        days.take(oracle.events())
    check(days, oracle._venue)
    before = log_index - 1
    commands = b"".join(entry[BATCH_HEADER_BYTES:] for entry in log)
    kinds = set()
    while days.present == 0:
        log_index += 1
        count = len(commands) // COMMAND_BYTES
        head = BATCH_HEADER.pack(BATCH_MARKER, BATCH_VERSION, count, 0, 0, 0, 0)
        oracle.apply(log_index, head + commands)
        days.take(oracle.events())
        check(days, oracle._venue)
        kinds |= set(oracle.events()[::EVENT_BYTES])
        commands = b""
    assert kinds >= {EventKind.TRADE, EventKind.ORDER_CANCELED, EventKind.ORDER_RESTATED}
    days.end()
    said = [bytes(day.said) for day in days.days]
    assert heard(days.entries, rng) == said
    assert heard(days.entries[before:], rng) == said[1:]  # it has started late


def test_a_carried_bid_that_is_lowered_as_the_day_starts_is_published():
    days = play_scenario("""
instrument AAPL reference=50.00
bob buy 10 AAPL @ 49.90 #1 gtc
admin ends day
tick 2
admin phase AAPL HALTED
admin starts day 20260106
+ admin pays AAPL 0.50 key=1
tick 3
admin phase AAPL CONTINUOUS
""")
    assert days.present == 1
    [(place, [(_, qty)])] = days.book.orders().items()
    assert (place, qty) == ((1, b"B", 494_000), 10)


def test_a_lowered_on_open_order_is_not_published():
    days = play_scenario("""
instrument AAPL reference=50.00
admin phase AAPL OPENING_AUCTION
bob buy 10 AAPL @ 49.90 #1 at_the_open
admin phase AAPL HALTED
admin pays AAPL 0.50 key=1
""")
    assert EventKind.ORDER_RESTATED in days.entries[-1][::EVENT_BYTES]
    assert days.book.orders() == {}
    assert not set(days.kinds) & set("AUD")


UNDISPLAYED_AUCTION = """
venue trades_max=8 rule_version={rules}
admin phase AAPL OPENING_AUCTION
alice sell 10 AAPL @ 10.00 #1
alice sell 20 AAPL @ 10.00 #2 at_the_open
alice sell 30 AAPL @ 10.00 #3 at_the_open
bob buy 60 AAPL @ 10.00 #1 at_the_open
admin phase AAPL CONTINUOUS
tick 3
alice sell 5 AAPL @ 10.01 #4
bob buy 5 AAPL @ 10.01 #2
"""


def stream_after_busts(rules: int, match_ids: tuple[int, ...]) -> bytes:
    busts = "".join(f"admin busts {one}\n" for one in match_ids)
    return bytes(play_scenario(UNDISPLAYED_AUCTION.format(rules=rules) + busts).days[0].said)


@pytest.mark.parametrize(
    ("match_ids", "volume", "prices", "kinds"),
    [
        ((1,), 55, (100_100, 100_000, 100_100), "EB"),
        ((2,), 45, (100_100, 100_000, 100_100), "EACB"),
        ((3, 5), 30, (100_000, 100_000, 100_000), "EACBB"),
        ((3, 1, 2), 5, (100_100, 100_100, 100_100), "EACBBACB"),
    ],
)
def test_a_busted_auction_trade_leaves_the_volume(match_ids, volume, prices, kinds):
    said = stream_after_busts(RULES_EXACT_BUSTS, match_ids)
    assert "".join(kind for kind, *_ in messages(said)).endswith(kinds)
    books, replay = ItchBooks(), Orders("SYM1", b"Q")
    for message in FrameSplitter().feed(said):
        books.take(sequenced(message))
        assert all(book.levels_since(False, 1) == b"" for book in books.books.values())
        if message[1:3] == b"\0\1":
            replay.take(bytes(message), 0)
    assert (books.books["SYM1"].volume, books.books["SYM1"].prices) == (volume, prices)
    assert not replay.skipped
    assert {row[-1] for row in replay.rows if row[1] == Kind.NEW} == {100_000, 100_100}


def test_a_bust_has_only_one_message_under_older_rules():
    said = stream_after_busts(RULES_EXACT_BUSTS - 1, (2, 3))
    assert "".join(kind for kind, *_ in messages(said)).endswith("EBB")


def test_every_kind_of_message_and_the_same_bytes_wherever_events_are_cut(monkeypatch):
    monkeypatch.setattr("oms.gateways.itch.days.DAYS_KEPT", 99)  # a piece may have several
    kinds, rng = Counter(), random.Random(FRESH_SEED)
    for seed in KNOWN_SEEDS:
        days = play(seed)
        kinds += days.kinds
        said = [bytes(day.said) for day in days.days[: days.present + 1]]
        assert heard(days.entries, rng) == said
        assert prepared(days.entries, rng) == said
    assert set(kinds) == set(play(CONSTRUCTED).kinds) == MUST_HAPPEN


def test_instruments_for_which_itch_has_no_number_are_passed_over():
    events = np.zeros(3, EVENT_DTYPE)
    events["kind"], events["reason"] = EventKind.PHASE_CHANGED, Phase.CONTINUOUS
    events["timestamp_ns"], events["instrument_id"] = 5, (65_535, 65_536, 65_537)
    said = ItchStream(SYMBOL, 0).take(events.tobytes())
    assert [(kind, locate) for kind, locate, _, _ in messages(said)] == [
        ("S", 0), ("R", 65_535), ("H", 65_535),
    ]  # fmt: skip
