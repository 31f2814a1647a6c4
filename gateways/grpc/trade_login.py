"""Reads the first request of a `Trade` call, with the event after which the client resumes.

`trade_calls.py` uses the result to choose between the current and the previous trading day.
"""

from typing import NamedTuple

from oms.gateways.api.schema.problems import Refusal
from oms.gateways.grpc.messages import read
from oms.gateways.grpc.methods import part
from oms.grpc import quorate_pb2 as pb
from oms.messages.history import DATE_DIGITS


class TradeLogin(NamedTuple):
    """The fields of `login`, as the client has written them."""

    after: str = ""
    trading_date: str | None = None

    @property
    def first_seq(self) -> int:
        """The number of the first event that the client wants, or 0 for the next new one."""
        return int(self.after) + 1 if self.after else 0

    @property
    def resumed_date(self) -> int:
        """The trading date to which `after` refers, or 0 if the login lacks either of them."""
        date = self.trading_date or ""
        is_date = date.isascii() and date.isdigit() and len(date) == DATE_DIGITS
        return int(date) if is_date and self.after else 0


def read_login(request: bytes) -> TradeLogin:
    """Raises: Refusal."""
    fields = read(pb.TradeRequest, request)
    if "login" not in fields:
        raise Refusal("MALFORMED", "the first request must be `login`")
    login = part(fields, "login")
    after, date = str(login.get("after", "")), login.get("trading_date")
    if after and not (after.isascii() and after.isdigit() and len(after) < 19):
        raise Refusal("MALFORMED", f"after must be a sequence number, not {after!r}")
    if int(after or 0) and date is None:  # Every day has the same sequence numbers.
        raise Refusal("MALFORMED", f"after {after} needs the `trading_date` of its `logged_in`")
    return TradeLogin(after, None if date is None else str(date))
