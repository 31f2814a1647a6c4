"""FIX from clients who send anything, and every place at which TCP may cut it."""

import random

import pytest

from oms.wire.fix import Framer
from tests.properties.fix_fuzz import VERSIONS, fuzz, message
from tests.support.seeds import seed_of_this_run

EVERYDAY, THOROUGH = 10_000, 90_000  # inputs
STRETCHES = 100


@pytest.mark.timeout(240)
@pytest.mark.parametrize("inputs", [EVERYDAY, THOROUGH])
def test_the_session_stands_mutated_conversations(inputs: int) -> None:
    seed = f"fix-fuzz:{inputs}:{seed_of_this_run()}"
    print(f"seed {seed}")
    assert fuzz(inputs, seed) > inputs // 100, "so many orders were compared with their messages"


def test_messages_are_the_same_wherever_the_stream_is_cut() -> None:
    """Three in a row, mangled fields with a good length and checksum."""
    seed = f"fix-cuts:{seed_of_this_run()}"
    print(f"seed {seed}")
    dice = random.Random(seed)
    for _ in range(STRETCHES):
        whole = [
            message(dice, VERSIONS[0], b"u1", number, is_garbled=False) for number in (1, 2, 3)
        ]
        data = b"".join(whole)
        for place in range(len(data)):
            framer = Framer(1 << 14)
            found = [*framer.receive(data[:place]), *framer.receive(data[place:])]
            assert found == whole, place
