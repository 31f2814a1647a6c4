"""Both engines agree on random commands with many links, and the invariants of links hold.

The seed of a run is printed, and `QUORATE_SEED` repeats it.
"""

import pytest

from tests.properties.compare import compare_one_venue, engine_factory
from tests.properties.comparison import Mix
from tests.properties.generator import LinkGenerator
from tests.support.seeds import seed_of_this_run

COMMANDS = 1_000
MUST_HAPPEN = (
    "links accepted", "fills of a link's entry", "fills of a link's leg",
    "positions protected by a bracket", "ORDER_CANCELED LINKED", "ORDER_RESTATED RELEASED",
    "ORDER_REJECTED BAD_LINK", "ORDER_REJECTED LINK_REFUSED", "CANCEL_REJECTED BAD_LINK",
    "ACCOUNT_TRIPPED", "ORDER_REJECTED DAY_LIMIT", "ORDER_CANCELED SYSTEM DAY_LIMIT",
)  # fmt: skip


def compare_venues(seed, count):
    mix = Mix()
    for number in range(count):
        mix += compare_one_venue(
            f"links.{seed}.{number}", COMMANDS, engine_factory(), make_generator=LinkGenerator
        )
    return mix


@pytest.mark.property
def test_the_engines_agree_on_links():
    seed = seed_of_this_run()
    print(f"seed {seed}")
    assert compare_venues(seed, 3)["entries"] > 0


@pytest.mark.property
def test_links_trade_and_accounts_trip():
    mix = compare_venues("fixed", 12)
    assert not [label for label in MUST_HAPPEN if mix[label] == 0]
