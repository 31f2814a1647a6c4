"""Keeps a reporting database that is behind from answering for orders that a gateway has dropped.

Such a database lacks the order, or still shows it as open. `order_queries.py` and `links.py` call
this before they accept either result. An order that has ended in the database needs no check.
"""

import asyncio
from collections.abc import AsyncIterator

from oms.gateways.api.access import has_right
from oms.gateways.api.names import Asker
from oms.gateways.api.orders.order_states import OrderStates
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.stored.past_days import PastDays
from oms.messages.order import StoredOrder


async def require_dropped(database: PastDays, accounts: AsyncIterator[OrderStates]) -> None:
    """Return once the database has the end of these accounts' dropped orders. Raises: Refusal.

    Without a writer, a rejection would be permanent, and no client could find out that an ID is
    unused. The gateway then behaves as it does without a database.
    """
    if not database.exists or database.is_turned_off():
        return
    needed_seq = max([one.orders_cutoff().event_seq async for one in accounts], default=0)
    await require_event(database, needed_seq)


async def require_event(database: PastDays, event_seq: int) -> None:
    """Return once the database has this event, or at once without a writer. Raises: Refusal."""
    if event_seq <= 0 or not database.exists or database.is_turned_off():
        return
    if not await database.reaches(event_seq) and not await asyncio.to_thread(database.lacks_writer):
        raise _behind(database)


def not_found(database: PastDays, subject: str) -> Refusal:
    """Without a writer, the gateway cannot rule out an order that it has dropped."""
    text = f"{subject} does not exist, or the user may not read it"
    if database.is_turned_off():
        text += f"; older orders require the reporting database, {database.why_missing}"
    return Refusal("NOT_FOUND", text)


async def recall_current(
    database: PastDays, asker: Asker, order_id: int, event_seq: int
) -> StoredOrder | None:
    """Return a readable order that the gateway lacks at this event. Raises: Refusal."""
    rows = await database.recall([order_id])
    if not rows or not has_right(asker, rows[0].order.account_id, reads=True):
        return None
    if rows[0].order.leaves:
        if not await database.reaches(event_seq):
            raise _behind(database)
        rows = await database.recall([order_id])
    return rows[0] if rows else None


def _behind(database: PastDays) -> Refusal:
    cause = database.why_missing if database.is_turned_off() else "which is behind"
    text = f"older orders require the reporting database, {cause}"
    return Refusal("NOT_YET", text, retry_after_s=1)
