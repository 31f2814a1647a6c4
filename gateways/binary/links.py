"""Collects the consecutive OUCH Enter Order messages of a link into one command.

A link is a group of linked orders, such as one-cancels-other. `session.py` calls this pure module
for one login. No order of a link reaches the log before the link's last message has arrived, so a
lost connection leaves no trace of the link. The orders of an incomplete link are passed on only to
be rejected. The caller assigns `client_seq` with `numbered`.
"""

from typing import Final, NamedTuple

from msgspec.structs import replace

from oms.messages.commands import NewLink, NewOrder, OrderCommand
from oms.messages.links import link_policy
from oms.messages.reasons import RejectReason
from oms.wire.link_fields import LinkFields

# This is the longest time allowed between two messages of one group of linked orders.
NEXT_PART_BEFORE_NS: Final = 5_000_000_000


class LinkPart(NamedTuple):
    """An Enter Order message, with the fields that place it in a group of linked orders."""

    order: NewOrder
    fields: LinkFields


class LinkCollector:
    """Buffers the Enter Order messages of linked orders until the group is complete.

    `parts` has the messages that have arrived so far. It is always the same list object.
    """

    def __init__(self) -> None:
        self.parts: list[LinkPart] = []
        self._arrived_ns = 0  # This is when the last entry of `parts` arrived.

    def take(
        self, request: OrderCommand | LinkPart, now_ns: int, *, has_links: bool
    ) -> list[OrderCommand]:
        """Take a client's request, and return the commands that can now be sent to the log.

        A linked order is held until its group is complete. Any request that interrupts a group
        causes the held orders to be rejected. `has_links` is whether the venue's rule version
        supports linked orders.
        """
        if not isinstance(request, LinkPart):
            return [*self._reject_parts(request.not_after_ns), request]
        order, fields = request
        commands = [] if self._is_next(request) else self._reject_parts(order.not_after_ns)
        if not has_links:
            return [*commands, replace(order, refuse_reason=RejectReason.NOT_OFFERED.value)]
        if not fields.is_valid or fields.place != len(self.parts) + 1:
            return [*commands, replace(order, refuse_reason=RejectReason.BAD_LINK.value)]
        self.parts.append(request)
        self._arrived_ns = now_ns
        return [self._take_link()] if fields.place == fields.size else commands

    def overdue(self, now_ns: int, *, reading_since_ns: int) -> list[OrderCommand]:
        """Return commands that reject the held linked orders if the next one is overdue."""
        if not self.parts or now_ns - max(self._arrived_ns, reading_since_ns) < NEXT_PART_BEFORE_NS:
            return []
        return self._reject_parts(self.parts[-1].order.not_after_ns + now_ns - self._arrived_ns)

    def _is_next(self, part: LinkPart) -> bool:
        if not self.parts:
            return False
        order, fields = self.parts[-1]
        is_later = part.order.user_ref_num > order.user_ref_num
        return is_later and part.fields == fields._replace(place=fields.place + 1)

    def _take_link(self) -> NewLink:
        last, fields = self.parts[-1]
        orders = tuple(part.order for part in self.parts)
        self.parts.clear()
        policy = last.policy | link_policy(
            has_entry=fields.has_entry, reduces=fields.reduces, protects=fields.protects
        )
        return NewLink(last.session_id, last.conn_epoch, 0, last.not_after_ns, policy, orders)

    def _reject_parts(self, not_after_ns: int) -> list[OrderCommand]:
        rejected: list[OrderCommand] = [
            replace(order, not_after_ns=not_after_ns, refuse_reason=RejectReason.BAD_LINK.value)
            for order, _ in self.parts
        ]
        self.parts.clear()
        return rejected


def numbered(commands: list[OrderCommand], *, first: int) -> list[OrderCommand]:
    """Return copies of the commands with consecutive values of `client_seq`, from `first` on."""
    return [replace(command, client_seq=seq) for seq, command in enumerate(commands, first)]
