"""Loads a channel's past events in the background, for `channel_table.py`.

The work grows with the trading day, so only a request's wait has a time limit. If no node responds,
the waiting requests are rejected, and the load continues from the same event.
"""

import asyncio
from typing import Final

from oms.gateways.api.following.channels import Channel
from oms.gateways.api.schema.problems import SEE_LOG, Refusal

LOADED_WITHIN_S: Final = 20.0  # A request waits this long for a load.


class ChannelLoad:
    """A channel with the task that loads it."""

    def __init__(self, channel: Channel) -> None:
        self.channel = channel
        self._attempt = asyncio.ensure_future(self._continue())

    async def wait(self) -> Channel:
        """Return the channel when it has all past events. Raises: Refusal."""
        await wait_for_step(self._attempt, self.channel)
        return self.channel

    async def _continue(self) -> Refusal | None:
        try:
            await self.channel.load()
        except Refusal as refusal:  # A query has timed out, so no further pause is necessary.
            self._attempt = asyncio.ensure_future(self._continue())
            return refusal
        except Exception as error:  # noqa: BLE001 - A fault ends only this channel.
            self.channel.followed.fail(error)
        return None


async def wait_for_step(step: asyncio.Task[Refusal | None], channel: Channel) -> None:
    """Wait for a part of a load, without ever canceling that part. Raises: Refusal."""
    if not step.done():
        await asyncio.wait([step], timeout=LOADED_WITHIN_S)
    if not step.done():
        text = f"channel {channel.name} is still being loaded; repeat the request"
        raise Refusal("UNAVAILABLE", text, retry_after_s=1)
    if (refusal := step.result()) is not None:
        raise refusal
    if channel.is_over:
        raise Refusal("INTERNAL", SEE_LOG)
