"""Rejected orders that name an account for which their sender was not permitted to enter orders.

Such an order is not a record of that account, so only readers of the whole venue may see it. Its
reject reason can be any. The projector recognizes it because the engine keeps it off the account's
topic. For a database of an older release, this module replays the stored permissions instead.
"""

import sqlite3
from collections import defaultdict
from typing import Final

from oms.messages.enums import Entitlement
from oms.venue.history.store import once_into

FOREIGN_ORDER: Final = once_into("foreign_orders", 1)
IS_OWN: Final = "{0}.first_seq NOT IN (SELECT first_seq FROM foreign_orders)"
_SESSIONS: Final = """
SELECT json_extract(fields, '$.opened_session_id'), json_extract(fields, '$.user_id')
FROM admin WHERE command = 'OPEN_SESSION' AND result = 'APPLIED'
"""
_GRANTS: Final = """
SELECT json_extract(fields, '$.user_id'), json_extract(fields, '$.account_id'), log_index,
  coalesce(json_extract(fields, '$.entitlements'), 0)
FROM admin WHERE command = 'GRANT' AND result = 'APPLIED' ORDER BY log_index, place
"""
_REJECTED: Final = """
SELECT o.first_seq, o.session_id, o.account_id, e.log_index
FROM order_rows AS o JOIN entries AS e ON e.event_seq = o.first_seq - o.place
WHERE o.kind IN (SELECT kind FROM kinds WHERE status = 'REJECTED')
"""


def mark_stored_orders(db: sqlite3.Connection) -> None:
    """Fill `foreign_orders`, within the caller's transaction.

    The tables do not show whether an order precedes a grant in the same log entry. The order is
    therefore foreign unless its sender had the permission throughout that entry.
    """
    users = dict(db.execute(_SESSIONS))
    grants = defaultdict[tuple[int, int], list[tuple[int, bool]]](list)
    for user_id, account_id, log_index, bits in db.execute(_GRANTS):
        grants[user_id, account_id].append((log_index, bool(bits & Entitlement.ENTER)))
    for first_seq, session_id, account_id, log_index in db.execute(_REJECTED):
        changes = grants.get((users.get(session_id, 0), account_id), [])
        before = [may_enter for index, may_enter in changes if index < log_index]
        during = [may_enter for index, may_enter in changes if index == log_index]
        if not (before and before[-1] and all(during)):
            db.execute(FOREIGN_ORDER, (first_seq,))
