"""Reads accounts and books through a gateway's own link, as a client's request does.

The judge compares each response with the log at the event that the link claims for it.
"""

import asyncio
import random
from typing import Final, NamedTuple

from oms.messages import link, views
from oms.venue.link.commands import VenueLink

PAUSE_S: Final = 0.02  # The mean time between the reads of a burst.
BURST_READS: Final = 12
REST_S: Final = 0.4  # Between the bursts, the gateway can relax.
_DEPTH: Final = 3


class GatewayRead(NamedTuple):
    """`least_seq` is the last event that the gateway had received or returned before the read."""

    gateway: str
    request: link.GetAccount | link.GetBook
    least_seq: int
    claimed_seq: int
    answer: views.AccountView | views.BookView


async def read_forever(
    name: str, venue_link: VenueLink, draw: random.Random, reads: list[GatewayRead]
) -> None:
    """Reads overlap, and each waits as long as it takes."""
    returned_seq = 0

    def begin(request: link.GetAccount | link.GetBook, answer: type) -> None:
        least_seq = max(returned_seq, venue_link.events.event_seq)

        def use(found: views.AccountView | views.BookView, event_seq: int) -> bool:
            nonlocal returned_seq
            returned_seq = max(returned_seq, event_seq)
            reads.append(GatewayRead(name, request, least_seq, event_seq, found))
            return True

        venue_link.read_state(request, answer, use, venue_link.events.event_seq)

    while True:
        await asyncio.sleep(REST_S)
        for _ in range(BURST_READS if venue_link.events.directory else 0):
            number = draw.randrange(1, 3)
            if draw.random() < 0.5:
                begin(link.GetAccount(1 + number), views.AccountView)
            else:
                begin(link.GetBook(number, _DEPTH), views.BookView)
            await asyncio.sleep(draw.expovariate(1 / PAUSE_S))
