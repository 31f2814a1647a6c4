"""Serves the assets, the clock and the calendar of Alpaca's Trading API."""

import asyncio
from datetime import UTC, date, datetime, timedelta
from typing import Final

from msgspec.structs import replace

from oms.gateways.api.calls import JsonObject
from oms.gateways.api.hours import LocalHours, has_paper_days, imitates_stock_broker, local_hours
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.gateways.api.schema.text import NS, read_time, write_decimal, write_time
from oms.gateways.api.steps import in_steps
from oms.gateways.api.ticks import tick_at
from oms.gateways.dialects.alpaca import stock_drill
from oms.gateways.dialects.alpaca.market_times import read_date
from oms.gateways.dialects.alpaca.words import asset_id, symbol_of_asset
from oms.gateways.dialects.table import DialectRequest, Operation
from oms.messages.directory_parts import Also, RowSelection
from oms.messages.enums import Restriction
from oms.messages.link import GetDirectory
from oms.messages.views import Directory, InstrumentView
from oms.venue.history.queries.minutes import DAY_NS

ASSET_CLASS: Final = "us_equity"
EXCHANGE: Final = "NASDAQ"
CALENDAR_DAYS_MAX: Final = 36_525  # of one request
_FIRST_DATE: Final = date(1970, 1, 1)  # Alpaca's calendar covers these dates.
_LAST_DATE: Final = date(2029, 12, 31)
_YEAR: Final = timedelta(days=366)
_LAST_MINUTE: Final = 24 * 60 - 1
_NO_SHORT_SALES: Final = Restriction.NO_SELL | Restriction.NO_SHORT | Restriction.CLOSE_ONLY
# For each filter of the list, the field that it compares and the values that Alpaca knows.
_FILTERS: Final = {
    "status": ("status", "active inactive"),
    "asset_class": ("class", "us_equity us_option crypto crypto_perp"),
    "exchange": (
        "exchange",
        "AMEX ARCA ASCX BATS NYSE NASDAQ NYSEARCA OTC CRYPTO FTXU CBSE GNSS ERSX",
    ),
}


async def _list_assets(request: DialectRequest) -> object:
    wanted = {
        field: request.word(name, {value: value for value in values.split()})
        for name, (field, values) in _FILTERS.items()
        if request.parameters.get(name)
    }
    if request.parameters.get("attributes"):  # No asset has any.
        return []
    views = await _current_instruments(request, RowSelection(also=Also.ALL_INSTRUMENTS))
    assets = (_describe(request, view) for view in views)
    return [asset async for asset in in_steps(assets) if wanted.items() <= asset.items()]


async def _find_asset(request: DialectRequest) -> object:
    names, wanted = request.call.venue.names, request.parameters["asset"]
    if known := names.symbols.get(wanted) or names.symbols.get(symbol_of_asset(wanted)):
        number = known.instrument_id
        for view in await _current_instruments(request, RowSelection(instrument_ids=(number,))):
            if view.instrument_id == number:
                return _describe(request, view)
    raise Refusal("NOT_FOUND", names.no_instrument(wanted))


async def _current_instruments(
    request: DialectRequest, wanted: RowSelection
) -> list[InstrumentView]:
    """Ask a node, because the gateway's directory does not follow restrictions and kills."""
    venue = request.call.venue
    directory, _ = await venue.questions.ask(GetDirectory(wanted=wanted), Directory)
    return [one for one in directory.instruments if one.instrument_id in venue.names.instruments]


def _describe(request: DialectRequest, view: InstrumentView) -> JsonObject:
    venue = request.call.venue
    symbol = venue.names.label(view.instrument_id).symbol
    lot_size = write_decimal(view.lot_size, view.quantity_scale)
    tick = tick_at(view, venue.names, view.last_price or view.reference_price)
    is_tradable = not view.is_killed and not view.is_delisted
    is_shortable = is_tradable and not view.restriction & _NO_SHORT_SALES
    margin_percent = 100 // stock_drill.multiplier(venue)
    return {
        "id": asset_id(symbol),
        "class": ASSET_CLASS,
        "exchange": EXCHANGE,
        "symbol": symbol,
        "name": symbol,
        "status": "inactive" if view.is_delisted else "active",
        "tradable": is_tradable,
        "marginable": imitates_stock_broker(venue),  # No other venue lends money.
        "maintenance_margin_requirement": margin_percent,
        "margin_requirement_long": str(margin_percent),
        "margin_requirement_short": str(margin_percent),
        "shortable": is_shortable,
        "borrow_status": "easy_to_borrow" if is_shortable else "hard_to_borrow",
        "easy_to_borrow": is_shortable,
        "fractionable": view.lot_size % 10**view.quantity_scale != 0,
        "attributes": [],
        "min_order_size": lot_size,
        "min_trade_increment": lot_size,
        "price_increment": write_decimal(tick, view.price_scale),
    }


async def _clock(request: DialectRequest) -> object:
    """If the market never closes, the next open and close are a day ahead.

    A bot that sells before the close would otherwise stop trading in a market that stays open.
    """
    clock = await request.perform(c.Clock, "GET /v1/clock")
    if clock.is_open and await has_paper_days(request.call.venue):
        clock = replace(clock, next_open=None, next_close=None)
    tomorrow = write_time((read_time(clock.time) or 0) + DAY_NS)
    return {
        "timestamp": clock.time,
        "is_open": clock.is_open,
        "next_open": clock.next_open or tomorrow,
        "next_close": clock.next_close or tomorrow,
    }


async def _calendar(request: DialectRequest) -> object:
    start, end = request.parameters.get("start"), request.parameters.get("end")
    today = datetime.fromtimestamp(request.call.venue.requests.log_ns() // NS, UTC).date()
    first = read_date("start", start) if start else _FIRST_DATE
    last = read_date("end", end) if end else max(_LAST_DATE, today + _YEAR, first)
    if (last - first).days >= CALENDAR_DAYS_MAX:
        raise wrong_field("end", f"must be less than {CALENDAR_DAYS_MAX} days after start")
    days = await local_hours(request.call, first=first, last=last)
    return await asyncio.to_thread(lambda: [_calendar_day(hours) for hours in days])


def _calendar_day(hours: LocalHours) -> JsonObject:
    return {
        "date": hours.day.isoformat(),
        "open": _clock_time(hours.open_s, ":"),
        "close": _clock_time(hours.close_s, ":"),
        "session_open": _clock_time(hours.start_s),
        "session_close": _clock_time(hours.end_s),
    }


def _clock_time(second_of_day: int, separator: str = "") -> str:
    hour, minute = divmod(min(second_of_day // 60, _LAST_MINUTE), 60)
    return f"{hour:02}{separator}{minute:02}"


ASSETS_AND_HOURS: Final = {
    "GET /v2/assets": Operation(_list_assets, takes="status asset_class exchange attributes"),
    "GET /v2/assets/{asset}": Operation(_find_asset, "asset"),
    "GET /v2/clock": Operation(_clock),
    "GET /v2/calendar": Operation(_calendar, takes="start end"),
}
