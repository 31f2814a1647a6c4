"""The routes under `/v1/test/paths`, with which a test makes simulated traders follow a price path.

They are test controls like those of `control_routes.py`, which checks the caller and passes each
request to the venue's control process. A request that waits for a path asks again and again, so
that other controls can run in the meantime.
"""

import asyncio
import time
from typing import Annotated, Final

from msgspec import Meta

from oms.gateways.api.calls import Answer, Call, NoParameters, Route
from oms.gateways.testvenue.counterparty_routes import Ask
from oms.testvenue.price_paths.bodies import PathRequest, PricePath, PricePathList

WAIT_MS_MAX: Final = 60_000
_WAIT: Final = "Wait up to this many milliseconds for the end of the path."
_POLL_S: Final = 0.1


class PathWanted(NoParameters, frozen=True, kw_only=True):
    """The parameters of a request for one path."""

    wait_ms: Annotated[int, Meta(ge=0, le=WAIT_MS_MAX, description=_WAIT)] = 0


class PathRoutes:
    """`problems` are the error codes that each route can return."""

    def __init__(self, ask: Ask, problems: tuple[str, ...]) -> None:
        self._ask = ask
        every_path, one_path = "/v1/test/paths", "/v1/test/paths/{path_id}"
        self.routes = (
            Route("POST", every_path, self._start, PricePath, PathRequest, problems=problems),
            Route("GET", every_path, self._list, PricePathList, problems=problems),
            Route("GET", one_path, self._get, PricePath, parameters=PathWanted, problems=problems),
            Route("DELETE", one_path, self._cancel, PricePath, problems=problems),
        )

    async def _start(self, call: Call) -> Answer:
        """Start a price path on a test venue.

        The simulated traders move the instrument's price along the path. The response does not wait
        for its end. If the path cannot run, `reason` in the error `WRONG_STATE` has the cause, such
        as `PRICE_COLLAR`. Only for administrators.
        """
        return await self._ask(call, "path-start", PricePath)

    async def _list(self, call: Call) -> Answer:
        """List the running and recent price paths of a test venue.

        Only for administrators.
        """
        return await self._ask(call, "path-list", PricePathList)

    async def _get(self, call: Call) -> Answer:
        """Return the progress of a price path, or wait for its end.

        Only for administrators.
        """
        deadline_s = time.monotonic() + call.expect(PathWanted).wait_ms / 1_000
        while True:
            answer = await self._ask(call, "path-get", PricePath)
            remaining_s = deadline_s - time.monotonic()
            is_running = isinstance(answer.said, PricePath) and answer.said.state == "running"
            if not is_running or remaining_s <= 0:
                return answer
            await asyncio.sleep(min(_POLL_S, remaining_s))

    async def _cancel(self, call: Call) -> Answer:
        """Cancel a price path.

        The price stays where it is. A path that has ended is not changed. Only for administrators.
        """
        return await self._ask(call, "path-cancel", PricePath)
