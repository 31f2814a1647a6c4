"""Instruments and tick tables of the configuration file: in force at once, or refused by name."""

from pathlib import Path

import pytest

from oms.admin.genesis import build_genesis
from oms.bounds import TICK_ROWS_MAX, TICK_TABLES_MAX
from oms.config import InstrumentConfig, SettingsError, TickTableConfig, VenueConfig, load
from oms.reference.engine import Engine
from tests.unit.admin.test_genesis import CLUSTER_ID, NOW_NS, applied, small_config

LONG = [f"{10 * n}:0.05" for n in range(TICK_ROWS_MAX)]
KEYS = f"""
participants = []
accounts = []
users = []

[[tick_tables]]
name = "CENTS"
rows = ["0:0.01", "1:0.05"]

[[tick_tables]]
name = "LONG"
rows = {LONG}

[[instruments]]
symbol = "OAK"
tick_table = "LONG"
market_collar_ticks = 7

[[instruments]]
symbol = "ELM"
price_collar_ticks = 3
"""


def test_what_the_file_says_of_ticks_is_in_force(tmp_path: Path) -> None:
    """An instrument follows the table it names, however many records that took."""
    file = tmp_path / "venue.toml"
    file.write_text(KEYS)
    directory = applied(Engine(), load(file, VenueConfig)).directory()
    assert [(table.name, len(table.prices)) for table in directory.tick_tables] == [
        ("CENTS", 2), ("LONG", TICK_ROWS_MAX),
    ]  # fmt: skip
    oak, elm = directory.instruments
    assert (oak.tick_table, oak.market_collar_bps, oak.market_collar_ticks) == (2, 0, 7)
    assert (elm.tick_table, elm.market_collar_bps, elm.price_collar_ticks) == (0, 500, 3)


CENTS = TickTableConfig(name="CENTS", rows=["0:0.01"])


@pytest.mark.parametrize(
    ("tables", "words"),
    [
        ([CENTS, CENTS], "'CENTS' is defined twice"),
        (
            [TickTableConfig("A", ["1:0.01"])],
            "tick table A: the first row must start at the price 0",
        ),
        ([TickTableConfig("A", ["0"])], "'0' is not a valid row"),
        ([TickTableConfig("A", ["0:0"])], "must have a tick above 0"),
        ([TickTableConfig("A", ["0:0.03", "1:0.05"])], "a multiple of the previous tick"),
        ([TickTableConfig("A", [])], "must have 1 to 32 rows, not 0"),
        ([TickTableConfig("A", [*LONG, "9999:1"])], "rows, not 33"),
        ([CENTS] * (TICK_TABLES_MAX + 1), "65 tables exceed the maximum of 64"),
    ],
)
def test_a_table_that_the_engine_would_refuse_is_refused_here(
    tables: list[TickTableConfig], words: str
) -> None:
    """A refusal in the genesis entry would be for ever."""
    with pytest.raises(SettingsError, match=words):
        build_genesis(small_config(tick_tables=tables), CLUSTER_ID, NOW_NS)


@pytest.mark.parametrize(
    ("instrument", "words"),
    [
        (
            InstrumentConfig("A", tick_table="NONE"),
            "instrument A, tick_table: there is no tick table 'NONE'",
        ),
        (
            InstrumentConfig("A", tick_table="CENTS", quantity_scale=1),
            "A, tick_table: a tick table requires",
        ),
        (InstrumentConfig("A", price_collar_bps=1, price_collar_ticks=1), "or ticks, not both"),
        (InstrumentConfig("A", market_collar_bps=1, market_collar_ticks=1), "not both"),
        (InstrumentConfig("A", market_collar_ticks=1_000_001), "or 1000000 ticks"),
    ],
)
def test_an_instrument_that_the_engine_would_refuse_is_refused_here(
    instrument: InstrumentConfig, words: str
) -> None:
    """The refusal names the instrument and the reason."""
    with pytest.raises(SettingsError, match=words):
        build_genesis(
            small_config(instruments=[instrument], tick_tables=[CENTS]), CLUSTER_ID, NOW_NS
        )
