"""An operator enters the reference data of a European venue: ISINs, and tick tables of RTS 11."""

from decimal import Decimal

import pytest

from oms.errors import CommandRejected, InvalidArgument, QuorateError
from oms.lab import Market
from tests.support.older_rules import begin_with_rules

SAP, BAYER = "DE0007164600", "DE000BAY0017"
# These are the 19 price ranges of RTS 11, with the tick sizes of its first liquidity band.
EDGES = "0 0.1 0.2 0.5 1 2 5 10 20 50 100 200 500 1000 2000 5000 10000 20000 50000"
TICKS = "0.0005 0.001 0.002 0.005 0.01 0.02 0.05 0.1 0.2 0.5 1 2 5 10 20 50 100 200 500"
BAND_1 = [f"{edge}:{tick}" for edge, tick in zip(EDGES.split(), TICKS.split(), strict=True)]


def market(first: str = SAP, second: str = "", **more: object) -> Market:
    instruments = [{"symbol": "SAP", "isin": first}, {"symbol": "BAYN", "isin": second}]
    empty = {"participants": [], "accounts": [], "users": []}
    return Market(config={**empty, "instruments": instruments, **more})


def isins(venue: Market) -> dict[str, str]:
    return {one.symbol: one.isin for one in venue.administrator.directory().instruments}


def test_an_isin_is_configured_added_changed_and_removed() -> None:
    venue = market()
    admin = venue.administrator
    assert isins(venue) == {"SAP": SAP, "BAYN": ""}
    admin.add_instrument("NEW", isin=BAYER)
    admin.set_instrument("SAP", lot_size=10)
    assert isins(venue) == {"SAP": SAP, "BAYN": "", "NEW": BAYER}
    admin.set_instrument("NEW", isin="")
    admin.set_instrument("BAYN", isin=BAYER, lot_size=5)
    assert isins(venue) == {"SAP": SAP, "BAYN": BAYER, "NEW": ""}
    assert [one.lot_size for one in admin.directory().instruments] == [10, 5, 1]


@pytest.mark.parametrize(
    ("isin", "cause"),
    [
        (SAP, "already the ISIN of SAP"),
        ("DE000BAY0018", "does not match its check digit"),
        (BAYER.lower(), "is not a valid ISIN"),
        (BAYER + "0", "is not a valid ISIN"),
    ],
)
def test_a_wrong_isin_is_rejected_and_changes_nothing(isin: str, cause: str) -> None:
    venue = market()
    before = venue.administrator.directory().instruments
    with pytest.raises(InvalidArgument, match=cause):
        venue.administrator.add_instrument("NEW", isin=isin, phase="HALTED")
    with pytest.raises(InvalidArgument, match=cause):
        venue.administrator.set_instrument("BAYN", isin=isin, lot_size=5)
    assert venue.administrator.directory().instruments == before
    with pytest.raises(QuorateError, match=cause):
        market(SAP, isin)


@pytest.mark.parametrize("listed", [{"SAP": {"4": BAYER}}, {"BAYN": {"4": SAP}}])
def test_a_configuration_cannot_have_two_opinions_of_an_isin(listed: object) -> None:
    with pytest.raises(QuorateError, match="contradicts the key isin of instrument SAP"):
        market(fix={"security_ids": listed})


def test_a_complete_table_of_rts_11_applies() -> None:
    admin = market().administrator
    admin.set_tick_table("BAND1", BAND_1)
    (table,) = admin.directory().tick_tables
    assert table.prices == [Decimal(edge) * 10_000 for edge in EDGES.split()]
    assert table.ticks == [Decimal(tick) * 10_000 for tick in TICKS.split()]


def test_rule_version_14_rejects_both_before_anything_is_changed(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    begin_with_rules(monkeypatch, 14)
    admin = market("").administrator
    with pytest.raises(CommandRejected, match="requires rule version 15"):
        admin.add_instrument("NEW", isin=SAP)
    with pytest.raises(CommandRejected, match="requires rule version 15"):
        admin.set_tick_table("BAND1", BAND_1)
    assert (len(admin.directory().instruments), admin.directory().tick_tables) == (2, [])
