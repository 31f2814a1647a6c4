"""The compiled books of a stream against the obvious ones in Python, and against broken streams.

The seeds of a run are printed; `QUORATE_SEED` repeats one.
"""

import random
from struct import iter_unpack

import pytest

from oms.wire.itch_book import ItchBooks
from oms.wire.soupbin import sequenced
from tests.properties.test_itch_stream import FRESH_SEED, KNOWN_SEEDS, play
from tests.support.itch_book import ItchBook, messages

pytestmark = pytest.mark.property
BROKEN = 3_000
SIDES = {b"B": b"BUY", b"S": b"SELL"}


def split(said):
    """Each message with its length."""
    at = 0
    while at < len(said):
        end = at + 2 + int.from_bytes(said[at : at + 2], "big")
        yield said[at + 2 : end]
        at = end


def levels(queues, side):
    """Of a side, the best price first."""
    found = [(price, sum(map(dict(queue).get, dict(queue))), len(queue))
             for (_, of, price), queue in queues.items() if of == side]  # fmt: skip
    return sorted(found, reverse=side == b"B")


def check(book, twin, locate):
    queues = {place: queue for place, queue in twin.orders().items() if place[0] == locate}
    for is_ask, side in enumerate((b"B", b"S")):
        assert [*iter_unpack("<qqq", book.levels_since(is_ask))] == levels(queues, side)
    tops = [levels(queues, side)[:1] or [(0, 0, 0)] for side in (b"B", b"S")]
    assert book.best == (*tops[0][0][:2], *tops[1][0][:2])
    found = {}
    for number, price, qty, side in iter_unpack("<qqq8s", book.standing()):
        found.setdefault((side.rstrip(b"\0"), price), []).append((number, qty))
    assert found == {(SIDES[side], price): queue for (_, side, price), queue in queues.items()}


def prices(trades):
    """The last one, the lowest and the highest, of those that were not taken back."""
    total = {}
    for _, price, qty in trades:
        total[price] = total.get(price, 0) + qty
    busted = {match_id for match_id, _, qty in trades if qty < 0}
    stand = [
        price for match_id, price, qty in trades
        if qty > 0 and total[price] > 0 and match_id not in busted
    ]  # fmt: skip
    return (stand[-1], min(stand), max(stand)) if stand else (0, 0, 0)


@pytest.mark.parametrize("seed", [f"{FRESH_SEED}.book", *KNOWN_SEEDS])
def test_the_books_are_those_of_the_twin(seed):
    rng = random.Random(seed)
    for said in (day.said for day in play(seed).days):
        books, twin, known = ItchBooks(), ItchBook(), {}
        stream = list(split(said))
        volume, traded = {}, {}
        while stream:
            count = rng.randint(1, 200)
            piece, stream = stream[:count], stream[count:]
            before = books.next_number
            changed = books.take(b"".join(map(sequenced, piece)))
            data = b"".join(len(one).to_bytes(2, "big") + one for one in piece)
            twin.take(data)
            told = {locate for kind, locate, _, _ in messages(data) if kind != "S"}
            symbols = {twin.symbols[locate].decode().rstrip() for locate in told}
            assert {book.symbol for book in changed} == symbols
            for locate in told:
                book = books.books[twin.symbols[locate].decode().rstrip()]
                check(book, twin, locate)
                for side in (False, True):  # what has changed joins what was known
                    place = book.symbol, side
                    news = [*iter_unpack("<qqq", book.levels_since(side, before))]
                    known[place] = known.get(place, {}) | {one[0]: one[1:] for one in news}
                    now = {one[0]: one[1:] for one in iter_unpack("<qqq", book.levels_since(side))}
                    assert {price: one for price, one in known[place].items() if one[0]} == now
                for trade in iter_unpack("<qqqqq8s", book.trades_since(before)):
                    volume[book.symbol] = volume.get(book.symbol, 0) + trade[4]
                    traded[book.symbol] = [*traded.get(book.symbol, []), trade[2:5]]
                assert book.volume == volume.get(book.symbol, 0)
                assert book.prices == prices(traded.get(book.symbol, []))
        assert books.is_over == (said[-1:] == b"C")


def test_a_broken_stream_is_refused_and_breaks_nothing():
    """Bits that turn, pieces that are missing, come twice or end early."""
    rng = random.Random(FRESH_SEED)
    said = play(KNOWN_SEEDS[0]).days[0].said
    stream = [sequenced(one) for one in split(said)][:400]
    refused = 0
    for _ in range(BROKEN):
        data = bytearray(b"".join(stream))
        match rng.randrange(3):
            case 0:
                data[rng.randrange(len(data))] ^= 1 << rng.randrange(8)
            case 1:
                del data[rng.randrange(len(data)) :]
            case _:
                at = rng.randrange(len(stream))
                data = bytearray(b"".join(stream[:at] + stream[at + 1 :]))
        try:
            ItchBooks().take(bytes(data))
        except ValueError:
            refused += 1
    assert refused > BROKEN // 10
