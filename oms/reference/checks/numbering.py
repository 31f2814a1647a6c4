"""The user_ref_nums of a session's requests: each is used once a day, and they rise.

Called by the day, by every command that has a number, and by the query for the next one. An order
of an earlier day keeps its number until a new request uses it; from then on it has none. Promises:
no two live orders of a session have the same number.
"""

from typing import Final

from oms.messages import rule_versions
from oms.reference.state.state import Session, Venue

BY_DAY: Final = rule_versions.RULES_NUMBER_BY_DAY
_U32: Final = 0xFFFF_FFFF


def start(venue: Venue, session: Session) -> None:
    """Restart a session's numbers for a new day."""
    if session.live_orders == 0:
        session.last_user_ref_num = session.older_user_ref_num = 0
    elif venue.numbers.rule_version >= BY_DAY:
        session.older_user_ref_num = session.older_user_ref_num or session.last_user_ref_num
        session.last_user_ref_num = 0


def following(session: Session) -> int:
    """The next number that no live order of the session has. Before the session's first request of
    a day it follows the highest one of earlier days.
    """
    return (session.last_user_ref_num or session.older_user_ref_num) + 1 & _U32


def use(venue: Venue, session: Session, number: int) -> None:
    """Note a request's number as used, also if it is refused."""
    session.last_user_ref_num = number
    older = venue.live.pop((session.session_id, number), None)
    if older is not None:
        older.user_ref_num = 0
        venue.live[older.name] = older
    if number >= session.older_user_ref_num:
        session.older_user_ref_num = 0
