"""Both engines compute the same collateral and buying power after every entry."""

import pytest

from tests.properties.compare import compare_one_venue, engine_factory
from tests.properties.short_sales import ShortSaleGenerator
from tests.support.seeds import seed_of_this_run


@pytest.mark.property
def test_the_engines_agree_on_short_sales():
    rejections = 0
    for number in range(4):
        seed = f"{seed_of_this_run()} short sales {number}"
        mix = compare_one_venue(
            seed, 1_000, engine_factory(), state_every=1, make_generator=ShortSaleGenerator
        )
        rejections += mix["ORDER_REJECTED INSUFFICIENT_CASH"]
    assert rejections
