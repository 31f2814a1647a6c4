"""Selects the rows of the directory that an action needs, and finds rows in the response. Pure.

An action therefore costs the same in a venue of any size.
"""

from collections.abc import Iterable

from oms.admin import reserved_account
from oms.messages.directory_parts import Also, RowSelection, instrument_in, session_in, user_in
from oms.messages.views import Directory, InstrumentView
from oms.testvenue.counterparty.tracker import Tracked


def rows_of(orders: Iterable[Tracked], *instrument_ids: int) -> RowSelection:
    """Select the counterparty's rows, these instruments, and the rows that the orders refer to."""
    states = [order.state for order in orders]
    return RowSelection(
        instrument_ids=tuple({*instrument_ids, *(one.instrument_id for one in states)}),
        session_ids=tuple({one.session_id for one in states}),
        account_names=(reserved_account.ACCOUNT_NAME,),
        user_names=(reserved_account.USER,),
        also=Also.OWNERS | Also.SESSIONS,
    )


def instrument_of(instrument_id: int, directory: Directory) -> InstrumentView:
    instrument = instrument_in(directory, instrument_id)
    assert instrument is not None, "the caller has selected the instrument"
    return instrument


def user_of(session_id: int, directory: Directory) -> str:
    session = session_in(directory, session_id)
    user = session and user_in(directory, session.user_id)
    assert user is not None, "the caller has selected the session and its user"
    return user.name
