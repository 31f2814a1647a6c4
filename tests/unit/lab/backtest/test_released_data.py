"""The files that release 0.39.0 wrote under Python 3.11 give the same figures as a new run.

The pickled results are in `test_terms.py`.
"""

import json
import shutil

import pytest

from oms.errors import InvalidArgument
from oms.lab import Market, sweep
from tests.support.page_examples import ROOT
from tests.support.sweep_days import load, rows_of, take, two_days

RELEASED = ROOT / "tests/golden/lab_0.39.0"


@pytest.fixture
def days(tmp_path):
    return two_days(tmp_path)


def test_a_saved_log_opens():
    market = Market.open(RELEASED / "saved_log.bin")
    assert market.digest() == "f65826cc97c802f3"
    assert market.account().positions[0].qty == 100


def test_a_saved_log_with_the_user_exaapl_is_still_a_backtest():
    """The guest has bought 10 of the 100 shares at 100.10, and sells short."""
    market = Market.open(RELEASED / "saved_log_of_test.bin")
    assert market.book("TEST").asks[0].qty == 90
    assert market.client().enter("TEST", "SELL", 50, "100").wait(timeout=1).name == "FILLED"
    assert market.account().positions[0].qty == -40


def test_a_cached_day_stays_beside_a_new_conversion_with_the_same_result(days, tmp_path):
    (released,) = RELEASED.glob("*.day")
    cache = tmp_path / "cache"
    cache.mkdir()
    shutil.copy(released, cache)
    summary = load(days["mon"], taker_bps=1, cache=cache).backtest(take, qty=100).summary
    assert (summary.profit, summary.fees, summary.drawdown) == (5.9997, 1.0003, 2.5003)
    assert len(list(cache.glob("*.day"))) == 2
    assert (cache / released.name).read_bytes() == released.read_bytes()


def test_the_rows_of_a_sweep_stay_readable_and_are_not_mixed_with_new_ones(days, tmp_path):
    path = shutil.copy(RELEASED / "runs.jsonl", tmp_path)
    with pytest.raises(InvalidArgument, match=r"results\s+of\s+Quorate\s+0\.39\.0\+3f8da4ba"):
        sweep(take, days, workers=1, results=path, qty=[10, 20])
    text = (tmp_path / "runs.jsonl").read_text()
    assert text == (RELEASED / "runs.jsonl").read_text()
    old = [json.loads(line) | {"_sweep": None} for line in text.splitlines()]
    new = rows_of(sweep(take, days, workers=1, qty=[10, 20]))
    assert old == [row | {"_sweep": None, "warnings": []} for row in new]
