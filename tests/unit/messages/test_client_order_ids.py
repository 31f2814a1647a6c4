"""`sent_id` removes exactly the suffixes that the gateways append to a client order ID."""

import pytest

from oms.gateways.dialects.alpaca.notes import OrderNote
from oms.gateways.dialects.binance import names
from oms.messages.client_order_ids import sent_id


@pytest.mark.parametrize("name", ["", "bid", "a~b", "a~r=1", "a~r=03fa9x", "a~mm", "a~list~"])
def test_an_id_without_a_suffix_is_unchanged(name: str) -> None:
    assert sent_id(name) == name


@pytest.mark.parametrize("list_name", ["", "m", "exit-7", "L" * 36])
def test_the_suffixes_of_binance_are_removed(list_name: str) -> None:
    stored = names.stored_names(list_name, ["profit", names.tagged("s" * 36, b"1")])
    stored += names.stored_names(list_name, ["profit", "stop"])
    for note in (None, ""):
        assert [sent_id(one, note=note) for one in stored] == ["profit", "s" * 36, "profit", "stop"]


def test_the_note_shows_who_appended_the_suffix_of_alpaca() -> None:
    full = OrderNote(2, "10.5", "1.5", "buy_to_open", True, True, True)
    for note in (None, OrderNote(is_market=True).text(), full.text()):
        assert sent_id("buy~m", note=note) == "buy"
        assert sent_id("buy~m~m", note=note) == "buy~m"
    for note in ("", "Alarm", full._replace(is_market=False).text()):
        assert sent_id("buy~m", note=note) == "buy~m"
