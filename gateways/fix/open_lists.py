"""Tracks the open orders of a session's lists, because the engine cannot find an order by ListID.

`outbound.py` passes in the session's new events, and `list_requests.py` looks orders up. Pure. The
log has each ListID in its orders' echo text, so a new login can rebuild this index. The index has
one entry for each open order of a list. No report depends on it.
"""

from typing import Final, NamedTuple

from oms.gateways.fix.parties import list_id_in
from oms.gateways.fix.translate import LOOKUP_NAME
from oms.messages.enums import EventKind, OrdStatus, OrdType
from oms.messages.event_records import OrderName, echo_of, names_at, pick
from oms.messages.links import Membership, membership_at

_EVENT: Final = pick("session_id", "client_seq", "conn_epoch", "order_id")
_OPEN: Final = frozenset((OrdStatus.NEW, OrdStatus.PARTIALLY_FILLED))


class _Order(NamedTuple):
    list_id: bytes
    link: Membership
    cl_ord_id: bytes
    is_limit: bool


class OpenLists:
    """An index of one login's open orders by ListID.

    The session's events must be passed to `apply` once each, in the stream's order.
    """

    def __init__(self, *, session_id: int, conn_epoch: int) -> None:
        self._session_id, self._conn_epoch = session_id, conn_epoch
        self._orders: dict[int, _Order] = {}  # The key is the order ID.
        # This maps each ListID to the IDs of its open orders.
        self._members: dict[bytes, dict[int, None]] = {}
        # This maps an order's current ClOrdID to its ListID.
        self._list_ids: dict[bytes, bytes] = {}
        # This maps the new ClOrdID of a pending replace to the order's ListID.
        self._replacing: dict[bytes, bytes] = {}
        self._awaited: tuple[int, bytes] | None = None

    def __contains__(self, order_id: int) -> bool:
        return order_id in self._orders

    @property
    def is_current(self) -> bool:
        """Whether the index of lists is up to date, with no command's events still awaited."""
        return self._awaited is None

    def expect(self, client_seq: int, name: bytes) -> None:
        """Mark the index as out of date until the last response to a command has arrived.

        The command adds orders to the index, and `name` is the client order ID of that response.
        """
        self._awaited = client_seq, name.rstrip(b"\0")

    def list_id_of(self, cl_ord_id: bytes) -> bytes:
        """The ListID of the open order with this ClOrdID, or b"" if the order has none."""
        return self._list_ids.get(cl_ord_id) or self._replacing.get(cl_ord_id, b"")

    def affects_replace(self, cl_ord_id: bytes) -> bool:
        """Return whether a replace of this order must wait for the index of lists, or update it."""
        return self._awaited is not None or bool(self.list_id_of(cl_ord_id))

    def note_replace(self, *, old: bytes, new: bytes) -> None:
        """Record that the new ClOrdID of a pending replace has the ListID of the old ClOrdID.

        A client can refer to an order by its new ClOrdID before the replace is reported.
        """
        if list_id := self.list_id_of(old):
            self._replacing[new] = list_id

    def legs_to_cancel(self, list_id: bytes) -> list[bytes]:
        """Return the ClOrdID of one leg of each group of linked orders that has this ListID.

        Canceling that leg cancels its entire group.

        A stop leg is preferred, because it stays open when it is triggered, unlike the other leg.
        """
        legs: dict[int, _Order] = {}
        for order_id in self._members.get(list_id, ()):
            order = self._orders[order_id]
            if order.link.is_leg and (order.link.link_id not in legs or not order.is_limit):
                legs[order.link.link_id] = order
        return [leg.cl_ord_id for leg in legs.values()]

    def apply(self, data: bytes, offset: int) -> None:
        """Update the index from a new event of the session's stream."""
        own, meant = names_at(data, offset)
        session_id, client_seq, conn_epoch, order_id = _EVENT.unpack_from(data, offset)
        if own is None or session_id != self._session_id:
            return
        if conn_epoch == self._conn_epoch and (client_seq, own.client_order_id) == self._awaited:
            self._awaited = None
        self._replacing.pop(own.client_order_id, None)
        link, kind = membership_at(data, offset), data[offset]
        if not link.link_id or kind == EventKind.CANCEL_REJECTED:
            return
        if kind == EventKind.ORDER_STATUS and own.client_order_id != LOOKUP_NAME:
            # Only the gateway's own status queries count, because other status reports can be about
            # the orders of other sessions.
            return
        is_renamed = kind == EventKind.ORDER_REPLACED
        current = own if is_renamed else meant or own
        self._update(order_id, link, current, list_id_in(echo_of(data, offset)))

    def _update(self, order_id: int, link: Membership, name: OrderName, list_id: bytes) -> None:
        before = self._orders.pop(order_id, None)
        if before is not None:
            self._list_ids.pop(before.cl_ord_id, None)
            del self._members[before.list_id][order_id]
            if not self._members[before.list_id]:
                del self._members[before.list_id]
            list_id = list_id or before.list_id
        if list_id and name.ord_status in _OPEN:
            is_limit = name.ord_type == OrdType.LIMIT
            self._orders[order_id] = _Order(list_id, link, name.client_order_id, is_limit)
            self._members.setdefault(list_id, {})[order_id] = None
            self._list_ids[name.client_order_id] = list_id
