"""What all dialects ask of the venue."""

import asyncio
from collections.abc import Mapping
from types import SimpleNamespace
from typing import cast

import pytest

from oms.gateways.api import contract as c
from oms.gateways.api.problems import Refusal
from oms.gateways.api.text import write_time
from oms.gateways.dialects.queries import MINUTE_MS, candles, ms
from oms.gateways.dialects.table import DialectRequest

NOON_MS = 1_797_940_800_000  # of today
DAYS = {  # by trading date: minutes from noon, with their prices; the day before ends within one
    "20261222": {-700: "8", -2: "9", 0: "10", 1: "11", 4: "12"},
    "20261221": {-1441: "5", -701: "6", -700: "7"},
    "20261218": {-6000: "4"},
}


class Days:
    """The API's bars of some trading days."""

    call = SimpleNamespace(venue=SimpleNamespace(trading_date=20261222))

    def __init__(self, minutes: int) -> None:
        self.step_ms = minutes * MINUTE_MS

    async def perform(self, _: object, __: str, ___: object, query: Mapping[str, str]) -> c.Bars:
        date = query.get("trading_date", "20261222")
        if date not in DAYS:
            raise Refusal("NOT_YET", date)
        found: dict[int, c.Bar] = {}
        for minute, price in DAYS[date].items():
            at_ms = NOON_MS + minute * MINUTE_MS
            at_ms -= at_ms % self.step_ms
            before = found.get(at_ms, c.Bar("", price, price, price, price, "0"))
            if at_ms >= ms(query.get("since", "1970-01-01T00:00:00Z")):
                found[at_ms] = c.Bar(
                    write_time(at_ms * 1_000_000), before.open, max(price, before.high, key=int),
                    min(price, before.low, key=int), price, str(int(before.qty) + 1),
                )  # fmt: skip
        return c.Bars(list(found.values()), "1")


@pytest.mark.parametrize("minutes", [1, 3, 60, 240])
def test_candles_from_any_time_on_are_those_of_all_times(minutes: int) -> None:
    async def since(at_ms: int) -> dict[int, c.Bar]:
        return await candles(cast("DialectRequest", Days(minutes)), "OAK", minutes, at_ms)

    async def scenario() -> None:
        whole = await since(0)
        assert sum(int(one.qty) for one in whole.values()) == sum(map(len, DAYS.values()))
        for minute in range(-1200, 10):
            at_ms = NOON_MS + minute * MINUTE_MS
            found, before = await since(at_ms), [one for one in whole if one < at_ms]
            assert {k: v for k, v in found.items() if k >= at_ms} == {
                k: v for k, v in whole.items() if k >= at_ms
            }
            assert found[before[-1]].close == whole[before[-1]].close

    asyncio.run(scenario())
