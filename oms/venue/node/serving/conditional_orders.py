"""Decides whether the leader may append the order of a `SubmitOrder` request.

Called by requests. The sender has chosen its order for the book that it has read. The order is
therefore appended only if nothing has happened in the instrument since then, and if no other
command can come before it. Only a test venue accepts such orders. The work is bounded.
"""

import numpy as np

from oms.messages import link
from oms.messages.event_dtype import EVENT_DTYPE
from oms.venue.node.rejections import EventsDamaged
from oms.venue.node.serving.queries import RECORDS_MAX, Queries


def why_not(request: link.SubmitOrder, queries: Queries, *, is_idle: bool) -> str:
    """Return the reason for a refusal, or an empty string if the order may be appended.

    `is_idle` is whether every command that the leader has received is applied.
    """
    count = queries.event_seq - request.event_seq
    if not 0 <= count <= RECORDS_MAX:
        return link.BOOK_CHANGED
    try:
        since = np.frombuffer(queries.event_log.read(request.event_seq + 1, count), EVENT_DTYPE)
    except EventsDamaged:
        return link.BOOK_CHANGED
    if len(since) != count or request.command.instrument_id in since["instrument_id"]:
        return link.BOOK_CHANGED
    return "" if is_idle else link.LEADER_BUSY
