"""A new paper venue's past is a random walk, and all other computed bars are as released."""

from bisect import bisect_left
from decimal import Decimal
from hashlib import sha256
from itertools import islice, pairwise
from types import SimpleNamespace
from zoneinfo import ZoneInfo

import numpy as np
import pytest

from oms.cli import up_symbols
from oms.config.venue_kind import PAPER_FILE
from oms.datadir import paper_mark
from oms.gateways.api.prices import random_past
from oms.gateways.api.prices.candles import WEEK_MINUTES, Interval
from oms.gateways.api.prices.computed_bars import ComputedPast, RandomPast, computed_past
from oms.gateways.api.schema.text import read_time
from oms.venue.history.queries.minutes import DAY_MINUTES, DAY_NS, FOREVER, MINUTE_NS

BEGAN_NS = read_time("2026-03-04T15:23:20Z")
NEW_YORK = ZoneInfo("America/New_York")
DAY = Interval(DAY_MINUTES, zone=NEW_YORK)
WEEK = Interval(WEEK_MINUTES, zone=NEW_YORK)
SYMBOLS = ("AAPL", "MSFT", "SPY", "BRK.B", "F", "T", "NVDA", "QQQ")


def past_of(symbol="AAPL", seed=1, began_ns=BEGAN_NS):
    return RandomPast(symbol, seed=seed, began_ns=began_ns)


def bars(past, interval, since_ns=0, until_ns=FOREVER):
    return list(past.bars(interval, range(since_ns, until_ns), newest_first=False))


def newest(past, interval, count):
    return list(islice(past.bars(interval, range(FOREVER), newest_first=True), count))


def digest(past):
    lengths = (1, 60, DAY_MINUTES, WEEK_MINUTES)
    rows = [tuple(map(str, bar)) for one in lengths for bar in newest(past, Interval(one), 100)]
    return sha256(repr(rows).encode()).hexdigest()[:16]


def returns(found):
    return np.diff(np.log([float(bar.close) for bar in found]))


def correlation(first, second):
    return np.corrcoef(first, second)[0, 1]


def check_aggregates(past, interval, shorter, since_ns, until_ns):
    starts = [one.start_ns for one in shorter]
    longer = bars(past, interval, since_ns, interval.start_of(until_ns))
    assert longer
    for bar in longer:
        end_ns = interval.next_start(bar.start_ns)
        parts = shorter[bisect_left(starts, bar.start_ns) : bisect_left(starts, end_ns)]
        assert bar == parts[0]._replace(
            high=max(one.high for one in parts),
            low=min(one.low for one in parts),
            close=parts[-1].close,
            qty=sum(one.qty for one in parts),
            value=sum(one.value for one in parts),
            trade_count=sum(one.trade_count for one in parts),
        )


# The first two weeks end with a day of 23 and of 25 hours. In the third week, two blocks meet.
@pytest.mark.parametrize("monday", ["2025-03-03", "2025-10-27", "2026-01-26", "2026-03-02"])
def test_a_longer_bar_is_the_aggregate_of_its_minutes(monday):
    since_ns, past = read_time(f"{monday}T00:00:00Z"), past_of()
    until_ns = since_ns + 7 * DAY_NS + 6 * 60 * MINUTE_NS
    minutes = bars(past, Interval(1), since_ns, until_ns)
    for interval in (*map(Interval, (5, 59, 60, 7 * 60, DAY_MINUTES, WEEK_MINUTES)), DAY, WEEK):
        check_aggregates(past, interval, minutes, since_ns, until_ns)
    for earlier, bar in pairwise(minutes):
        assert (bar.start_ns, bar.open) == (earlier.start_ns + MINUTE_NS, earlier.close)
        assert all(bar.low <= one <= bar.high for one in (bar.open, bar.close, bar.value / bar.qty))


def test_weeks_and_months_are_the_aggregates_of_their_days():
    past = past_of()
    days = bars(past, DAY)
    assert len(days) == 5 * 365
    assert all(later.open == earlier.close for earlier, later in pairwise(days))
    for interval in (WEEK, Interval(months=1, zone=NEW_YORK), Interval(months=12, zone=NEW_YORK)):
        check_aggregates(past, interval, days, 0, BEGAN_NS + 400 * DAY_NS)


@pytest.mark.parametrize("time", ["15:00:00", "15:00:59", "15:01:00", "23:59:59"])
def test_every_interval_ends_at_the_starting_price(time):
    for symbol in SYMBOLS:
        past = past_of(symbol, began_ns=read_time(f"2026-03-04T{time}Z"))
        for interval in (Interval(1), Interval(60), DAY, WEEK):
            assert newest(past, interval, 1)[0].close == 100


def test_daily_bars_look_like_those_of_different_stocks():
    moves = []
    for symbol in SYMBOLS:
        days = bars(past_of(symbol), DAY)[:-1]
        moves.append(returns(days))
        volumes = np.array([float(bar.qty) for bar in days])
        assert 0.008 < moves[-1].std() < 0.025
        assert abs(moves[-1]).max() < 0.15
        assert all(5 < bar.low < bar.high < 2_000 for bar in days)
        assert volumes.std() > 0.1 * volumes.mean()
        assert correlation(volumes[1:], abs(moves[-1])) > 0.1
    assert abs(np.corrcoef(moves) - np.eye(len(moves))).max() < 4 / len(moves[0]) ** 0.5


@pytest.mark.parametrize("interval", [Interval(1), Interval(15), Interval(60), DAY])
def test_earlier_returns_do_not_predict_the_next(interval):
    """Each limit is four standard errors of a correlation between independent values."""
    moves = np.concatenate([returns(newest(past_of(one), interval, 1_500)) for one in SYMBOLS])
    limit = 4 / len(moves) ** 0.5
    for lag in (*range(1, 31), 60):
        assert abs(correlation(moves[:-lag], moves[lag:])) < limit
    for length in (5, 14, 50):
        momentum = np.convolve(moves, np.ones(length), "valid")
        assert abs(correlation(momentum[:-1], moves[length:])) < limit


def test_the_bars_depend_only_on_the_mark(tmp_path):
    up_symbols.mark_new(tmp_path, ["AAPL"])
    assert isinstance(
        computed_past(SimpleNamespace(paper=paper_mark.read(tmp_path)), "AAPL"), RandomPast
    )
    assert digest(past_of()) == "235eb41bcdfd9095"  # Venues exist that have these bars.
    oldest = bars(past_of(), DAY)[0]
    random_past.random_walk.cache_clear()
    random_past._compute_block.cache_clear()
    assert next(past_of().bars(DAY, range(FOREVER), newest_first=False)) == oldest
    assert digest(past_of(seed=2)) != digest(past_of())


def test_older_paper_venues_and_the_drill_keep_their_bars(tmp_path):
    """Release 0.38.0 has computed both digests."""
    mark = f'began_ns = {BEGAN_NS}\nsymbols = ["AAPL"]\naccount_id = 1\n'
    (tmp_path / PAPER_FILE).write_text(mark)
    venue = SimpleNamespace(paper=paper_mark.read(tmp_path))
    assert digest(computed_past(venue, "AAPL")) == "547857c39fee2e9d"
    reset_ns = BEGAN_NS + 90 * MINUTE_NS
    drill = ComputedPast("AAPL", Decimal(100), began_ns=BEGAN_NS, reset_ns=reset_ns)
    assert digest(drill) == "96a9c186e71ae6a5"
