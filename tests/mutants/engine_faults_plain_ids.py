"""The faults of the group `engine` on the fast path for client order IDs (named_plain.pxd).

Read by engine_faults.py. Most of them drop one condition for that path.
"""

from typing import Final

from tests.mutants.planting import Change

_FILE: Final = "named_plain.pxd"
_CONDITIONS: Final = {
    "a gateway's session": "session.options & OPTION_ASKS_FOR_OTHERS != 0",
    "another asker": "own.asker_session_id != 0",
    "a query": "request.record.kind > COMMAND_NAMED_CANCEL_ORDER",
    "a misplaced order ID": (
        "(request.meant == NULL) != (request.record.kind == COMMAND_NAMED_NEW_ORDER)"
    ),
    "a late request": "0 < own.enter_before_ns < state.numbers.last_timestamp",
    "an empty ID": "own.client_order_id[0] == 0",
    "an invalid ID": "not is_id_visible(own.client_order_id)",
    "a session without numbers": "next_number(session) == 0",
    "a full table": "not has_room_for(&state.order_names, request.owner, 1)",
    "a used ID": "name_link(&state.order_names, request.owner, key_ahead(state, own))[0] != 0",
    "a replaced ID": "names.in_force[root.slot].name != place",
    "an order with terms": "order.flags & ~ORDER_HAS_ECHO != ORDER_NAMED",
    "another session's order": "order.session_id != record.session_id",
    "a missing permission": (
        "not grant_of(state, session.user_id, order.account_id)[0] & ENTITLED_ENTER"
    ),
    "a wrong account": "differs(record.account_id, order.account_id)",
    "a wrong side": "differs(record.side, order.side)",
    "a wrong instrument": "differs(record.instrument_id, order.instrument_id)",
    "a wrong capacity": "differs(record.capacity, order.capacity)",
    "a wrong order ID": "differs(request.meant.order_id, root.order_id)",
}
_NO_REDUCTION: Final = "record.order_qty >= order.cum + order.leaves"

PLAIN_IDS: Final = [
    *(
        Change(f"fast with {case}", f"the fast path accepts {case}", _FILE, text, "False", text)
        for case, text in _CONDITIONS.items()
    ),
    Change(
        "fast reduction", "a reduction loses its priority", _FILE,
        _NO_REDUCTION, "1", _NO_REDUCTION,
    ),
    Change(
        "fast cancel's text", "a cancel echoes its own text instead of the order's", _FILE,
        "not is_replace", "False", "echo == NULL or not is_replace",
    ),
    Change(
        "fast without expiry", "the fast path removes no expired IDs", _FILE,
        "make_room_for(state, request.owner, 1)", "pass",
    ),
]  # fmt: skip
