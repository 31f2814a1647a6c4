"""A counterparty's engine with a file store of its own, over a change of day that it has missed."""

from datetime import UTC, datetime

import pytest

from oms.gateways.fix.opening import OLD_NUMBERS
from tests.support.days import roll
from tests.support.fix_engine import STRICT, Engine, settings
from tests.support.operated_venue import wait_for
from tests.support.shared_venue import PRICES

pytestmark = [pytest.mark.integration, pytest.mark.timeout(480)]

PRICE = PRICES["ALDER"]
BEGIN = "FIX.4.4"


def engine_with_store(venue, login, java_peer, folder, begins_at):
    """QuickFIX/J; its own numbers begin at 1 each day at that time."""
    host, port = venue.addresses_of("fix")[0]
    door = {"SocketConnectHost": host, "SocketConnectPort": str(port)}
    times = {"StartTime": begins_at, "EndTime": begins_at}
    session = {"BeginString": BEGIN, "SenderCompID": login.user,
               "LogonTag": f"554={login.password}"}  # fmt: skip
    store = {"FileStorePath": str(folder / "store")}
    file = settings(folder / "quickfixj.cfg", STRICT | door | times | store, [session])
    return Engine([*java_peer, str(file)], folder / "quickfixj.log")


def test_an_engine_that_was_away_gets_what_the_new_day_has_brought(
    venue, new_user, venue_client, java_peer, tmp_path
):
    """With its old numbers, the engine is turned away. After its reset, it receives the fill."""
    login = new_user()
    engine = engine_with_store(venue, login, java_peer, tmp_path, "00:00:00")
    try:
        engine.until(BEGIN, "on")
        for name, price in (("lasting", PRICE), ("other", "1.00")):
            engine.send(
                BEGIN,
                f"35=D|11={name}|55=ALDER|54=1|38=100|40=2|44={price}|59=1"
                f"|60={datetime.now(UTC):%Y%m%d-%H:%M:%S}",
            )
            engine.until(BEGIN, f"11={name}", "150=0", "59=1")
    finally:
        engine.close()
    roll(venue)
    with venue_client("TAKE1") as other:
        other.enter("ALDER", "SELL", 40, PRICE)
        other.settle()
    logged = len(venue.log_file("f1").read_text())
    engine = engine_with_store(venue, login, java_peer, tmp_path, "00:00:00")
    try:
        wait_for(lambda: OLD_NUMBERS in venue.log_file("f1").read_text()[logged:])
        assert not [one for _, _, one in engine.messages if one.get("35") in {"D", "8"}]
    finally:
        engine.close()
    engine = engine_with_store(venue, login, java_peer, tmp_path, f"{datetime.now(UTC):%H:%M:%S}")
    try:
        engine.until(BEGIN, "on")
        fill = engine.until(BEGIN, "11=lasting", "150=F")
        assert "75" in fill
        assert (fill["32"], fill["14"], fill["151"], fill["39"]) == ("40", "40", "60", "1")
    finally:
        engine.close()
    assert engine.refused() == []
