"""Reads the parameters that Binance's endpoints share, and names a symbol's assets and status."""

import re
from collections.abc import Iterable
from datetime import timedelta, timezone
from typing import Final

import msgspec

from oms.gateways.api.names import Names
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.venue import Venue
from oms.gateways.dialects.queries import CURRENCY
from oms.gateways.dialects.table import DialectRequest, ServiceRefusal, number, read_words
from oms.messages.directory_parts import RowSelection
from oms.messages.enums import Phase
from oms.messages.link import GetDirectory
from oms.messages.views import Directory

WORDS: Final = read_words("binance")
ROWS: Final = 500
ROWS_MAX: Final = 1_000
_FOREVER_MS: Final = 1 << 62
_STATUSES: Final[dict[int, str]] = {
    Phase.CONTINUOUS: "TRADING",
    Phase.HALTED: "HALT",
    Phase.CANCEL_ONLY: "CANCEL_ONLY",
}
_STATUS_FILTERS: Final = ("TRADING", "HALT", "BREAK")
_TIME_ZONE: Final = re.compile(r"([-+ ]?)([0-9]{1,2})(?::([0-5][0-9]))?")  # A query has " " for +.
_ZONE_MINUTES: Final = range(-12 * 60, 14 * 60 + 1)
_NAMES: Final = msgspec.json.Decoder(list[str])

# An item of a paged list, after its time in milliseconds and its ID.
type Row[R] = tuple[int, int, R]


def assets(names: Names, symbol: str) -> tuple[str, str]:
    """The base and the quote asset of a symbol.

    A currency code has three letters, so the dollars of a symbol that ends in USDT get that name.
    """
    currency = names.currencies.get(names.symbols[symbol].currency_id) or CURRENCY
    quote = next((one for one in (f"{currency}T", currency) if symbol.endswith(one)), currency)
    return symbol.removesuffix(quote) or symbol, quote


async def current_directory(venue: Venue, symbols: list[str]) -> Directory:
    """Ask a node, because the gateway's directory does not follow kill switches.

    Raises: Refusal.
    """
    wanted = RowSelection(
        instrument_ids=tuple(venue.instrument(one).instrument_id for one in symbols)
    )
    directory, _ = await venue.questions.ask(GetDirectory(wanted=wanted), Directory, venue.seq)
    return directory


def statuses(names: Names, directory: Directory) -> dict[str, str]:
    """Binance's trading status of each symbol. An auction or a closed market is a break."""
    return {
        names.label(view.instrument_id).symbol: (
            "HALT"
            if (view.is_killed or directory.is_killed) and not view.is_delisted
            else _STATUSES.get(view.phase, "BREAK")
        )
        for view in directory.instruments
    }


def rows_asked_for[R](
    request: DialectRequest, rows: Iterable[Row[R]], first: str = "fromId"
) -> list[R]:
    """The page that a request asks for: from its start time or ID on, or else the newest rows.

    `first` names the parameter with the lowest ID. Raises: Refusal.
    """
    parameters, most = request.parameters, row_limit(request)
    since_ms, least = number(parameters, "startTime"), number(parameters, first)
    until_ms = number(parameters, "endTime", _FOREVER_MS)
    found = [
        row for time_ms, row_id, row in rows if since_ms <= time_ms <= until_ms and row_id >= least
    ]
    return found[:most] if "startTime" in parameters or first in parameters else found[-most:]


def row_limit(request: DialectRequest, default: int = ROWS, most: int = ROWS_MAX) -> int:
    """The parameter `limit`. A value above the maximum counts as the maximum. Raises: Refusal."""
    return max(1, min(number(request.parameters, "limit", default), most))


def invalid_parameter(name: str, detail: str) -> Refusal:
    """The error for a parameter's value. `detail` continues a sentence that starts with `name`."""
    text = f"Data sent for parameter '{name}' is not valid."
    return ServiceRefusal("MALFORMED", f"{name} {detail}", number=-1130, text=text)


def refuse_combination(request: DialectRequest, name: str, *others: str) -> None:
    """Refuse a request that has the parameter `name` and one of the others. Raises: Refusal."""
    for other in others:
        if name in request.parameters and other in request.parameters:
            detail = f"{name} cannot be combined with {other}"
            text = "Combination of optional parameters invalid."
            raise ServiceRefusal("MALFORMED", detail, number=-1128, text=text)


def name_list(request: DialectRequest, name: str) -> list[str]:
    """A parameter that is a JSON list of names. Raises: Refusal."""
    try:
        return _NAMES.decode(request.parameters[name])
    except msgspec.DecodeError:
        detail = f'{name} must be a JSON list of names, such as ["A","B"]'
        raise Refusal("MALFORMED", detail) from None


async def symbols_asked_for(request: DialectRequest) -> list[str]:
    """The request's `symbol` or `symbols`, or else all, filtered by `symbolStatus`.

    Raises: Refusal, also if a single symbol does not have that status.
    """
    parameters, venue = request.parameters, request.call.venue
    refuse_combination(request, "symbol", "symbols")
    if "symbols" in parameters:
        symbols = list(dict.fromkeys(name_list(request, "symbols")))
    else:
        symbols = [parameters["symbol"]] if "symbol" in parameters else list(venue.names.symbols)
    for symbol in symbols:
        if symbol not in venue.names.symbols:
            raise Refusal("UNKNOWN_INSTRUMENT", venue.names.no_instrument(symbol))
    if "symbolStatus" not in parameters:
        return symbols
    status = parameters["symbolStatus"]
    if status not in _STATUS_FILTERS:
        detail = f"symbolStatus must be one of {', '.join(_STATUS_FILTERS)}"
        raise ServiceRefusal("MALFORMED", detail, number=-1122, text="Invalid symbolStatus.")
    found = statuses(venue.names, await current_directory(venue, symbols))
    matching = [symbol for symbol in symbols if found[symbol] == status]
    if "symbol" in parameters and not matching:
        detail = f"the status of {symbols[0]} is {found[symbols[0]]}"
        text = "The symbol's status does not match the requested symbolStatus."
        raise ServiceRefusal("WRONG_STATE", detail, number=-1220, text=text)
    return matching


def read_time_zone(text: str) -> timezone:
    """Read an offset from UTC, such as `8` or `-1:30`. Raises: Refusal."""
    if match := _TIME_ZONE.fullmatch(text):
        sign, hours, minutes = match.groups()
        offset = (int(hours) * 60 + int(minutes or 0)) * (-1 if sign == "-" else 1)
        if offset in _ZONE_MINUTES:
            return timezone(timedelta(minutes=offset))
    raise invalid_parameter("timeZone", "must be an offset from -12:00 to +14:00")
