"""The best prices that level updates state, against a book of two dictionaries."""

import itertools
import random

import numpy as np
import pytest

from oms.replay.formats import stated_quotes
from oms.replay.level_changes import Change
from oms.replay.level_orders import IntegerChanges
from oms.replay.lobster import NS, UNKNOWN_QUOTE


def random_changes(seed):
    """A drifting market, in which new levels often cross stale ones."""
    draw, time_ns, middle, rows = random.Random(seed), NS, 1_000, []
    for _ in range(400):
        time_ns += draw.choice((NS // 4, NS // 4, NS, 3 * NS))
        middle += draw.randint(-1, 1)
        kinds = [Change.TRADE] * draw.choice((0, 0, 1, 2))
        kinds += [Change.SNAPSHOT] * (draw.random() < 0.01) + [Change.LEVEL] * draw.randint(0, 4)
        for kind in kinds:
            side = draw.choice((1, -1))
            rows.append(
                (time_ns, kind, side, middle - side * draw.randint(1, 6), draw.randrange(4))
            )
    return rows


def naive_quotes(rows):
    book, quotes, is_outdated = {1: {}, -1: {}}, {}, False
    for time_ns, group in itertools.groupby(rows, lambda row: row[0]):
        update = {}
        for _, kind, side, price, size in group:
            if kind == Change.TRADE:
                is_outdated |= any((one - price) * side >= 0 for one in book[side])
            elif kind == Change.SNAPSHOT:
                book, is_outdated = {1: {}, -1: {}}, False
            else:
                update[side, price], is_outdated = size, False
        for (side, price), size in update.items():
            book[side].pop(price, None)
            if size:
                book[side][price] = size
                book[-side] = {
                    at: qty for at, qty in book[-side].items() if (at - price) * side > 0
                }
        quote = (*max(book[1].items(), default=(0, 0)), *min(book[-1].items(), default=(0, 0)))
        quotes[-(-time_ns // NS)] = (time_ns, *(UNKNOWN_QUOTE if is_outdated else quote))
    return list(quotes.values())


@pytest.mark.parametrize("block", [1, 37, 10_000])
@pytest.mark.parametrize("seed", range(5))
def test_the_quotes_are_those_of_a_naive_book(monkeypatch, seed, block):
    monkeypatch.setattr(stated_quotes, "BLOCK", block)
    rows = random_changes(seed)
    changes = IntegerChanges._make(np.array(rows).T)
    quotes = stated_quotes.stated_quotes(changes)
    stated_quotes.mark_outdated(quotes, changes)
    assert quotes.tolist() == naive_quotes(rows)
