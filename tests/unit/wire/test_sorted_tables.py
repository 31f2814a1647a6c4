"""The compiled set of pairs has the same contents as a Python set."""

from random import Random

from oms.wire.sorted_tables import SortedPairs
from tests.support.seeds import seed_of_this_run

NUMBERS = [-(2**63), *range(-4, 5), 2**63 - 1]


def test_random_changes_of_pairs():
    print("seed", seed_of_this_run())
    draw, pairs, model = Random(seed_of_this_run()), SortedPairs(), set()
    for _ in range(3_000):
        change, pair = draw.choice(("add", "discard")), tuple(draw.choices(NUMBERS, k=2))
        getattr(pairs, change)(*pair)
        getattr(model, change)(pair)
        if draw.random() < 0.01:
            pairs.keep_values(pair[1].__lt__)
            model = {one for one in model if pair[1] < one[1]}
        wanted, rows = draw.choice([*NUMBERS, 2**63, 10**20]), sorted(model)
        assert len(pairs) == len(model)
        assert pairs.values_of(wanted) == [value for key, value in rows if key == wanted]
        higher = [value for key, value in rows if key > wanted]
        assert list(pairs.values_beyond(wanted, is_descending=False)) == higher
        lower = [value for key, value in reversed(rows) if key < wanted]
        assert list(pairs.values_beyond(wanted, is_descending=True)) == lower
