"""The status of a price path, and the errors that name why a path does not happen.

The simulated traders produce them, and Python programs, `oms path` and the REST API present them.
Each cause has one remedy, so that all three give the same advice.
"""

from decimal import Decimal
from enum import StrEnum
from typing import Final, Literal

import msgspec

from oms.errors import CommandRejected, InvalidArgument, QuorateError

READ: Final = "docs/price-paths.md"
PathState = Literal["running", "finished", "canceled", "failed"]


class PathCause(StrEnum):
    """Why a path was rejected or has ended early.

    Attributes:
        NOT_A_TEST_VENUE: The venue is a production venue, or runs on several hosts.
        NO_TRADERS: The simulated traders are not running, or do not trade the instrument.
        PATH_RUNNING: Another path is running in the instrument, or the venue is being reset.
        MARKET_CLOSED: The instrument is closed, or the trading day has ended.
        HALTED: The instrument is halted, or a kill switch or a restriction applies to it.
        AUCTION: The instrument collects orders for an auction.
        PRICE_RANGE: A price is too low or too high for the instrument, or a step would not change
            the price by a tick.
        PRICE_COLLAR: The price would jump further than the instrument's price collar allows.
        PRICE_BAND: The price has reached the edge of a price band.
        TRADER_LIMIT: A risk limit, or the cash or shares of a simulated trader, is in the way.
        SPLIT: The instrument was split.
        DIVIDEND: A dividend has lowered the instrument's prices.
        DELISTED: The instrument was delisted.
        NO_RESPONSE: The venue did not respond to the simulated traders for a minute.
        CANCELED: The path was canceled.
        RESET: The venue was reset.
    """

    NOT_A_TEST_VENUE = "NOT_A_TEST_VENUE"
    NO_TRADERS = "NO_TRADERS"
    PATH_RUNNING = "PATH_RUNNING"
    MARKET_CLOSED = "MARKET_CLOSED"
    HALTED = "HALTED"
    AUCTION = "AUCTION"
    PRICE_RANGE = "PRICE_RANGE"
    PRICE_COLLAR = "PRICE_COLLAR"
    PRICE_BAND = "PRICE_BAND"
    TRADER_LIMIT = "TRADER_LIMIT"
    SPLIT = "SPLIT"
    DIVIDEND = "DIVIDEND"
    DELISTED = "DELISTED"
    NO_RESPONSE = "NO_RESPONSE"
    CANCELED = "CANCELED"
    RESET = "RESET"


_START_AGAIN: Final = "start a new path"
_REMEDIES: Final = {
    PathCause.NOT_A_TEST_VENUE: "create a new venue with `test_venue = true` in its configuration",
    PathCause.NO_TRADERS: (
        "run the simulated traders with `oms up`, which needs `robots` in the configuration or"
        " --robots on a sample venue; in the lab, use Market(robots=100) or `moving_market`"
    ),
    PathCause.PATH_RUNNING: "wait for its end, or cancel it",
    PathCause.MARKET_CLOSED: f"open the market with `oms admin`, and {_START_AGAIN}",
    PathCause.HALTED: f"resume trading with `oms admin`, and {_START_AGAIN}",
    PathCause.AUCTION: f"wait for continuous trading, and {_START_AGAIN}",
    PathCause.PRICE_RANGE: "change that step of the path",
    PathCause.PRICE_COLLAR: (
        "widen the price collar with `oms admin`, or use a move instead of a gap; add `scaled` to"
        " candles that begin at another price"
    ),
    PathCause.PRICE_BAND: f"widen the band with `oms admin`, and {_START_AGAIN}",
    PathCause.TRADER_LIMIT: (
        "raise the limit or deposit more with `oms admin`; the user MAKE1 enters a path's orders"
    ),
    PathCause.SPLIT: f"{_START_AGAIN}, which begins at the price after the split",
    PathCause.DIVIDEND: f"{_START_AGAIN}, which begins at the price after the dividend",
    PathCause.DELISTED: "use another instrument, or reset the venue",
    PathCause.NO_RESPONSE: f"check the venue with `oms status`, and {_START_AGAIN}",
    PathCause.CANCELED: _START_AGAIN,
    PathCause.RESET: _START_AGAIN,
}


class PathStatus(msgspec.Struct, frozen=True, kw_only=True):
    """The progress of a price path at one moment.

    Attributes:
        path_id: The number of the path, counted from 1 in each venue.
        symbol: The instrument.
        path: The text of the path.
        state: "running", "finished", "canceled" or "failed".
        step: The number of the current or last step, counted from 1.
        step_count: The number of steps.
        elapsed_s: The time for which the path has run, in seconds.
        duration_s: The planned duration, in seconds. It includes the wait for a first candle.
        start_price: The price at which the path began.
        price: The price of the path's latest trade.
        end_price: The price at which the path is planned to end.
        late_candles: The number of candles whose last trade came after the end of the candle's
            period, for example during a failover. The venue's candles then differ from the file.
        repaired_candles: The number of imperfect rows in the candle files that were repaired or
            left out.
        cause: The `PathCause` of a canceled or failed path, or None.
        detail: A description of that cause, or "".
    """

    path_id: int
    symbol: str
    path: str
    state: PathState
    step: int
    step_count: int
    elapsed_s: float
    duration_s: float
    start_price: Decimal
    price: Decimal
    end_price: Decimal
    late_candles: int = 0
    repaired_candles: int = 0
    cause: PathCause | None = None
    detail: str = ""


class PathRejected(CommandRejected):
    """A price path was not started, and the market is unchanged.

    Attributes:
        cause: The `PathCause`.
    """

    cause: PathCause


class PathFailed(QuorateError):
    """A price path has ended before its end price. The price stays where the path stopped.

    Attributes:
        cause: The `PathCause`.
        status: The last `PathStatus` of the path.
    """

    cause: PathCause
    status: PathStatus


def rejected(cause: PathCause, why: str) -> PathRejected:
    error = PathRejected(what="cannot run a price path", why=why, do=_REMEDIES[cause], read=READ)
    error.cause = cause
    return error


def failed(status: PathStatus) -> PathFailed:
    assert status.cause is not None, "a path that has ended early has a cause"
    error = PathFailed(
        what=f"price path {status.path_id} of {status.symbol} stopped at {status.price}, in step"
        f" {status.step} of {status.step_count}",
        why=status.detail,
        do=_REMEDIES[status.cause],
        read=READ,
    )
    error.cause, error.status = status.cause, status
    return error


def interrupted(status: PathStatus) -> PathStatus:
    """Return the status that a path has after the process of the simulated traders has ended."""
    if status.state != "running":
        return status
    detail = "the simulated traders were stopped while the path was running"
    return msgspec.structs.replace(
        status, state="failed", cause=PathCause.NO_TRADERS, detail=detail
    )


def invalid(why: str, do: str) -> InvalidArgument:
    return InvalidArgument(what="the price path is invalid", why=why, do=do, read=READ)


class UnknownPath(InvalidArgument):
    """The venue has no running or recent path with a given number."""


def unknown_path(path_id: int) -> UnknownPath:
    return UnknownPath(
        what=f"there is no price path {path_id}",
        why="the venue keeps only the running paths and the last 100 that have ended",
        do="list the paths with `oms path list`",
        read=READ,
    )
