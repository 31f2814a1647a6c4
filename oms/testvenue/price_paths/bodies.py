"""The bodies of the routes under `/v1/test/paths`.

An HTTP gateway validates a request with these types, and passes it to the venue's control process.
As everywhere in the REST API, prices and IDs are strings.
"""

from typing import Annotated

import msgspec
from msgspec import Meta

from oms.testvenue.price_paths.results import PathState, PathStatus


class PathRequest(msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True):
    """A price path to start."""

    symbol: Annotated[str, Meta(min_length=1, max_length=64)]
    path: Annotated[str, Meta(min_length=1)]
    files: dict[str, str] = {}


class PricePath(msgspec.Struct, frozen=True, kw_only=True):
    """The progress of a price path."""

    path_id: str
    symbol: str
    path: str
    state: PathState
    step: int
    step_count: int
    elapsed_ms: int
    duration_ms: int
    start_price: str
    price: str
    end_price: str
    late_candles: int
    repaired_candles: int
    cause: str | None
    detail: str | None


class PricePathList(msgspec.Struct, frozen=True, kw_only=True):
    """The running and recent price paths."""

    paths: list[PricePath]


def describe(status: PathStatus) -> PricePath:
    """Convert a status to its JSON form, which `oms path --json` prints too."""
    return PricePath(
        path_id=str(status.path_id),
        symbol=status.symbol,
        path=status.path,
        state=status.state,
        step=status.step,
        step_count=status.step_count,
        elapsed_ms=round(status.elapsed_s * 1_000),
        duration_ms=round(status.duration_s * 1_000),
        start_price=str(status.start_price),
        price=str(status.price),
        end_price=str(status.end_price),
        late_candles=status.late_candles,
        repaired_candles=status.repaired_candles,
        cause=status.cause,
        detail=status.detail or None,
    )
