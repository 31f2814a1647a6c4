"""Keeps an account's rejected orders, changes and cancels by their own client order IDs.

`order_states.py` passes in each rejection, and `final_lookup.py` searches here. The log forgets a
rejection at its request's deadline. These records come from the account's events, so every gateway
has the same ones, also after a restart.
"""

from collections.abc import Iterable, Iterator
from typing import Final

import msgspec

from oms.bounds import EVENT_BYTES
from oms.gateways.api.storage.keyed_log import KeyedLog
from oms.messages import words
from oms.messages.event_records import Event, lead_of, names_at
from oms.messages.reasons import NameReject

REJECTED_REQUESTS_MAX: Final = 10_000
# These reasons reject a copy of a request, and would hide the outcome of an earlier copy.
_OF_COPIES: Final = frozenset((NameReject.TOO_LATE, NameReject.CLIENT_ORDER_ID_USED))


class RejectedRequest(msgspec.Struct, gc=False, array_like=True):
    """A rejection. `records` has its event, behind the records that lead it."""

    session_id: int
    client_order_id: str
    instrument_id: int
    event_seq: int
    time_ns: int
    records: bytes


class RejectedRequests:
    """The newest rejections of one account."""

    def __init__(self) -> None:
        self._log = KeyedLog(RejectedRequest, REJECTED_REQUESTS_MAX)

    def add(self, event: Event, instrument_id: int, data: bytes, offset: int) -> None:
        own, _ = names_at(data, offset)
        if own is None or event.reason in _OF_COPIES:
            return
        if name := words.text(own.client_order_id):
            start = offset - lead_of(data, offset) * EVENT_BYTES
            rejected = RejectedRequest(
                event.session_id, name, instrument_id, event.event_seq, event.timestamp_ns,
                bytes(data[start : offset + EVENT_BYTES]),
            )  # fmt: skip
            self._log.append(hash(name), rejected)

    def newest_first(self, session_ids: Iterable[int], name: str) -> Iterator[RejectedRequest]:
        """The rejections of the requests that these sessions have sent with that ID."""
        senders = set(session_ids)
        for position in reversed(self._log.positions(hash(name))):
            one = self._log[position]
            if one.client_order_id == name and one.session_id in senders:
                yield one

    def forget(self, before_seq: int) -> None:
        self._log.drop_until(lambda one: one.event_seq >= before_seq)
