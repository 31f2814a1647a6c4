"""`oms up --past-path`: generated history that ends with a price path."""

from itertools import pairwise

import pytest

from oms.config import venue_config
from oms.errors import QuorateError
from oms.lab.made_up_past import STEP_S, trade, with_trader
from oms.lab.venue import Venue, open_venue
from oms.messages.enums import EventKind
from oms.testvenue.price_paths.steps import parse_path
from tests.support.path_candles import candles_of, random_candles
from tests.support.seeds import seed_of_this_run

NS = 10**9
MIDNIGHT_NS = 1_772_928_000 * NS
UNTIL_NS = MIDNIGHT_NS + 607 * NS
OAK = {"symbol": "OAK", "reference_price": "100", "price_collar_bps": 2_000}
INSTRUMENTS = [OAK, OAK | {"symbol": "ELM"}, OAK | {"symbol": "ASH", "phase": "HALTED"}]
CONFIG = venue_config({"participants": [], "accounts": [], "users": [], "instruments": INSTRUMENTS})


def history(path, symbol="OAK", file=""):
    """Return the time and the price in cents of each trade in the last hour, for OAK and ELM."""
    moments = range(UNTIL_NS - 3_600 * NS, UNTIL_NS, STEP_S * NS)
    genesis = b"".join(one for _, one in open_venue(with_trader(CONFIG), moments.start).entries())
    paths = {symbol: parse_path(path, lambda _: file.encode())}
    venue = Venue(moments.start)
    venue.play(enumerate(trade(genesis, CONFIG, moments, paths), 1))
    records = venue.events.records()
    trades = records[records["kind"] == EventKind.TRADE]
    return [
        [(int(one["timestamp_ns"]), int(one["price"]) // 100) for one in trades[own]]
        for own in (trades["instrument_id"] == 1, trades["instrument_id"] == 2)
    ]


def test_the_history_ends_with_the_path_across_midnight():
    oak, elm = history("to 85 in 20m, dry for 5m, gap to 70, hold for 1m")
    dry_ns, gap_ns = UNTIL_NS - 360 * NS, UNTIL_NS - 60 * NS
    move = [price for at, price in oak if dry_ns - 1_200 * NS < at < dry_ns + NS]
    assert move == sorted(move, reverse=True)
    assert (move[-1], max(earlier - later for earlier, later in pairwise(move)) <= 12) == (
        8_500,
        True,
    )
    assert [(at // NS, price) for at, price in oak if at >= dry_ns + NS] == [
        (gap_ns // NS + seconds, 7_000) for seconds in (0, 20, 40, 60)
    ]
    assert len(elm) == 3_600 // STEP_S
    assert all(9_700 <= price <= 10_300 for _, price in elm)


def test_the_last_complete_candles_equal_the_file():
    candles, file = random_candles(seed_of_this_run(), 20)
    oak, _ = history("candles f at 60x", file=file)
    complete = [one for one in oak if one[0] < UNTIL_NS - UNTIL_NS % (60 * NS)]
    assert candles_of(complete, 60 * NS)[-20:] == candles


def test_a_path_can_fill_the_whole_history():
    oak, _ = history("to 50 in 1h")
    assert (oak[0][1] >= 9_980, oak[-1][1]) == (True, 5_000)


@pytest.mark.parametrize(
    ("symbol", "path", "why"),
    [
        ("OAK", "hold for 61m", "use --past 2"),
        ("OAK", "gap down 21%", "price collar"),
        ("ASH", "hold for 1m", "phase HALTED"),
        ("FIG", "hold for 1m", "no instrument 'FIG'"),
    ],
)
def test_a_path_that_cannot_happen_is_rejected(symbol, path, why):
    with pytest.raises(QuorateError, match=why):
        history(path, symbol)
