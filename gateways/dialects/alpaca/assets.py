"""Describes the assets, the clock and the calendar in Alpaca's dialect."""

from datetime import UTC, datetime
from typing import Final
from zoneinfo import ZoneInfo

from oms.gateways.api import contract as c
from oms.gateways.api.text import write_time
from oms.gateways.dialects import queries
from oms.gateways.dialects.alpaca.words import WORDS, asset_id, time_ms
from oms.gateways.dialects.table import DialectRequest, Operation
from oms.messages.words import NS_PER_MS


async def _list_assets(request: DialectRequest) -> list[dict[str, object]]:
    return [
        {
            "id": asset_id(one.symbol), "name": one.symbol, "symbol": one.symbol,
            "fractionable": one.qty_digits > 0, "min_order_size": one.lot_size,
            "min_trade_increment": one.lot_size, "price_increment": one.ticks[0].tick,
        } | WORDS.same["asset"]
        for one in (await request.perform(c.Instruments, "GET /v1/instruments")).instruments
    ]  # fmt: skip


async def _find_asset(request: DialectRequest) -> object:
    return next(
        one for one in await _list_assets(request) if one["symbol"] == request.parameters["symbol"]
    )


async def _market_clock(request: DialectRequest) -> object:
    """Without an end it is tomorrow: a bot that sells out near the close would do so all day."""
    found = await request.perform(c.Clock, "GET /v1/clock")
    tomorrow = write_time((queries.now_ms(request) + queries.DAY_MS) * NS_PER_MS)
    return {
        "timestamp": found.time, "is_open": found.is_open,
        "next_open": found.next_open or tomorrow, "next_close": found.next_close or tomorrow,
    }  # fmt: skip


async def _market_calendar(request: DialectRequest) -> object:
    """In the timetable's own time; where none is followed, every day is one."""
    now_ms = queries.now_ms(request)
    first = time_ms(request.parameters.get("start")) or now_ms
    last = min(time_ms(request.parameters.get("end")) or now_ms, first + 365 * queries.DAY_MS)
    days = [
        datetime.fromtimestamp(at / 1_000, UTC) for at in range(first, last + 1, queries.DAY_MS)
    ]
    if not days:
        return []
    query = {"trading_date": f"{days[0]:%Y%m%d}", "days": len(days)}
    found = await request.perform(c.Calendar, "GET /v1/calendar", query=query)
    if found.time_zone is None:
        return [{"date": f"{day:%Y-%m-%d}", "open": "00:00", "close": "23:59"} for day in days]
    there = UTC if found.time_zone == "UTC" else ZoneInfo(found.time_zone)
    hours = [
        [datetime.fromtimestamp(queries.ms(at) / 1_000, there) for at in (one.open, one.close)]
        for one in found.days
    ]
    return [
        {"date": f"{opens:%Y-%m-%d}", "open": f"{opens:%H:%M}", "close": f"{closes:%H:%M}"}
        for opens, closes in hours
    ]


ASSETS_AND_HOURS: Final = {
    "GET /v2/assets": Operation(_list_assets, takes="status asset_class exchange"),
    "GET /v2/assets/{symbol}": Operation(_find_asset, "symbol"),
    "GET /v2/clock": Operation(_market_clock),
    "GET /v2/calendar": Operation(_market_calendar, takes="start end"),
}
