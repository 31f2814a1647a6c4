"""Carries out the requests to `/v1/test/paths` in the control process of a test venue.

Called by `controls.py`, for one request at a time. No request waits for the end of a path, because
other controls would wait too. Candle files come only from the request, never from this host.
"""

from typing import Final

import msgspec

from oms.errors import InvalidArgument, OutcomeUnknown, QuorateError
from oms.local.venue import LocalVenue
from oms.testvenue.controls import Control, Reply, Request
from oms.testvenue.price_paths.bodies import PathRequest, PricePathList, describe
from oms.testvenue.price_paths.interface import PricePaths
from oms.testvenue.price_paths.results import PathFailed, PathRejected, UnknownPath

PATH_CONTROLS: Final[tuple[Control, ...]] = ("path-start", "path-list", "path-get", "path-cancel")
_CODES: Final[dict[type, str]] = {
    UnknownPath: "NOT_FOUND",
    InvalidArgument: "MALFORMED",
    PathRejected: "WRONG_STATE",
    PathFailed: "WRONG_STATE",
    OutcomeUnknown: "OUTCOME_UNKNOWN",
    QuorateError: "CONTROL_FAILED",
}


def control_path(venue: LocalVenue, request: Request) -> Reply:
    try:
        result = _act(venue.paths, request)
    except QuorateError as error:
        return Reply(
            code=next(_CODES[kind] for kind in type(error).__mro__ if kind in _CODES),
            detail=f"{error.what}: {error.why}; {error.do}",
            reason=error.cause.value if isinstance(error, PathRejected | PathFailed) else "",
        )
    seqs = [status.event_seq for status in venue.statuses().values() if status is not None]
    return Reply(result=msgspec.Raw(msgspec.json.encode(result)), event_seq=max(seqs, default=0))


def _act(paths: PricePaths, request: Request) -> msgspec.Struct:
    if request.control == "path-list":
        return PricePathList(paths=[describe(status) for status in paths.statuses()])
    if request.control == "path-start":
        body = msgspec.json.decode(request.body, type=PathRequest)
        return describe(paths.start(body.symbol, body.path, files=body.files).status())
    run = paths.get(request.path_id)
    return describe(run.cancel() if request.control == "path-cancel" else run.status())
