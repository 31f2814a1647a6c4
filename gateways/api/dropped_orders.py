"""Keeps a reporting database that is behind from answering for orders that a gateway has dropped.

Such a database lacks the order, or still shows it as open. `venue.py` and `links.py` call this
before they accept either result. An order that has ended in the database needs no check.
"""

import asyncio
from collections.abc import AsyncIterator

from oms.gateways.api.access import has_right
from oms.gateways.api.names import Asker
from oms.gateways.api.order_states import OrderStates
from oms.gateways.api.past_days import PastDays
from oms.gateways.api.problems import Refusal
from oms.messages.order import StoredOrder


async def require_dropped(database: PastDays, accounts: AsyncIterator[OrderStates]) -> None:
    """Return once the database has the end of these accounts' dropped orders. Raises: Refusal.

    Without a writer, a rejection would be permanent, and no client could find out that an ID is
    unused. The gateway then behaves as it does without a database.
    """
    if not database.exists or database.is_turned_off():
        return
    needed_seq = max([one.orders_cutoff().event_seq async for one in accounts], default=0)
    if needed_seq <= 0 or await database.reaches(needed_seq):
        return
    if not await asyncio.to_thread(database.lacks_writer):
        raise _behind()


async def recall_current(
    database: PastDays, asker: Asker, order_id: int, event_seq: int
) -> StoredOrder | None:
    """Return a readable order that the gateway lacks at this event. Raises: Refusal."""
    rows = await database.recall([order_id])
    if not rows or not has_right(asker, rows[0].order.account_id, reads=True):
        return None
    if rows[0].order.leaves:
        if not await database.reaches(event_seq):
            raise _behind()
        rows = await database.recall([order_id])
    return rows[0] if rows else None


def _behind() -> Refusal:
    text = "older orders require the reporting database, which is behind"
    return Refusal("NOT_YET", text, retry_after_s=1)
