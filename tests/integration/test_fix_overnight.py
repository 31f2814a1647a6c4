"""QuickFIX/J, with a daily schedule and its own validation, books an overnight fill once."""

import contextlib
from datetime import UTC, datetime, timedelta

import pytest

from tests.integration.test_fix_engines import Instrument, doors
from tests.support.days import roll
from tests.support.fix_engine import STRICT, Engine, settings
from tests.support.operated_venue import wait_for

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(240),
    pytest.mark.usefixtures("venue_restored"),
]

BUYER, SELLER = "FIX.4.4", "FIX.4.2"


def test_quickfixj_books_an_overnight_fill_once(venue, java_peer, new_user, tmp_path):
    buyer, seller, here = new_user(), new_user(), Instrument("ALDER")
    logons = {
        BUYER: {"SenderCompID": buyer.user, "LogonTag": f"554={buyer.password}"},
        SELLER: {
            "SenderCompID": seller.user,
            "LogonTag": f"95={len(seller.password)}",
            "LogonTag1": f"96={seller.password}",
        },
    }

    @contextlib.contextmanager
    def session_day(begin):
        """The schedule's day starts now, so the engine resets its stored numbers by itself."""
        start = (datetime.now(UTC) + timedelta(seconds=1)).replace(microsecond=0)
        wait_for(lambda: datetime.now(UTC) > start)
        schedule = {
            "NonStopSession": "N",
            "StartTime": f"{start:%H:%M:%S}",
            "EndTime": f"{start + timedelta(hours=8):%H:%M:%S}",
            "FileStorePath": str(tmp_path / "store"),
            "ValidateIncomingMessage": "Y",
        }
        sessions = [{"BeginString": begin} | logons[begin]]
        file = settings(tmp_path / "engine.cfg", STRICT | doors(venue) | schedule, sessions)
        with contextlib.closing(Engine([*java_peer, str(file)], tmp_path / "engine.log")) as engine:
            engine.until(begin, "on")
            yield engine

    def fills_of_the_morning():
        roll(venue)
        with session_day(BUYER) as engine:
            engine.send(BUYER, "35=1|112=end")
            engine.until(BUYER, "35=0", "112=end")
        messages = [message for _, _, message in engine.messages]
        assert not [one for one in messages if one.get("35") in {"3", "j", "B"}]
        return [(one["11"], one["32"], one["39"]) for one in messages if one.get("150") == "F"]

    with session_day(BUYER) as engine:
        engine.send(BUYER, here.order("bid", 1, 100, "40=2", f"44={here.at(0)}", "59=1"))
        engine.until(BUYER, "11=bid", "150=0")
    with session_day(SELLER) as engine:
        engine.send(SELLER, here.order("sale", 2, 100, "40=2", f"44={here.at(0)}"))
        engine.until(SELLER, "11=sale", "39=2")
    assert fills_of_the_morning() == [("bid", "100", "2")]
    assert fills_of_the_morning() == []
