"""A seeded mix of FIX requests, and the check of an engine's own record of them.

Used by tests/integration/test_fix_mixed_flow.py. A request is written for `Engine.send`. The check
reads only the requests and the messages that the engine received, never the venue's state.
"""

import random
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from typing import Final

from tests.support.fix_engine import Message

# The share of each kind among the new orders, in percent.
SHARES: Final = {
    "day": 48, "immediate": 12, "market": 3, "post-only": 20, "good-till-cancel": 8, "stop": 5,
    "rejected": 4,
}  # fmt: skip
CHANGES_PER_ORDER: Final = 0.6  # Half of the changes are cancels, and half are replaces.
EXTRA_FIELD_SHARE: Final = 0.1  # It applies separately to Parties, Currency and Text.
BUY, SELL = "1", "2"

_RESTING_TERMS: Final = {"day": "59=0", "post-only": "18=6", "good-till-cancel": "59=1"}
_DONE: Final = {"2", "4"}  # These values of OrdStatus mean filled and canceled.


@dataclass(frozen=True)
class Request:
    """One message. `order` is the ClOrdID of the NewOrderSingle that the request refers to."""

    msg_type: str
    cl_ord_id: str
    order: str
    kind: str
    text: str


@dataclass(frozen=True)
class _Order:
    first_id: str
    current_id: str
    kind: str
    symbol: str
    side: str


class MixedFlow:
    """Generates the requests. `prices` has each symbol's reference price in cents."""

    def __init__(self, seed: int, prices: Mapping[str, int]) -> None:
        self._random = random.Random(seed)
        self._prices = prices
        self._resting: list[_Order] = []
        self._count = 0

    def requests(self, order_count: int) -> list[Request]:
        """Return this many new orders, a multiple of 100, with their replaces and cancels."""
        kinds = list(Counter(SHARES).elements()) * (order_count // 100)
        self._random.shuffle(kinds)
        requests = []
        for kind in kinds:
            requests.append(self._new_order(kind))
            if self._resting and self._random.random() < CHANGES_PER_ORDER:
                requests.append(self._change())
        return requests

    def _new_order(self, kind: str) -> Request:
        name, symbol = self._next_id(), self._random.choice(list(self._prices))
        order = _Order(name, name, kind, symbol, self._random.choice([BUY, SELL]))
        if kind in _RESTING_TERMS:
            self._resting.append(order)
        text = f"35=D|11={name}|{_identity(order)}|{self._terms(order)}{self._extra_fields()}"
        return Request("D", name, name, kind, text)

    def _change(self) -> Request:
        order = self._resting.pop(self._random.randrange(len(self._resting)))
        name, msg_type = self._next_id(), self._random.choice("FG")
        text = f"35={msg_type}|11={name}|41={order.current_id}|{_identity(order)}"
        if msg_type == "G":
            text += f"|{self._terms(order)}"
            self._resting.append(replace(order, current_id=name))
        return Request(msg_type, name, order.first_id, order.kind, text)

    def _terms(self, order: _Order) -> str:
        """Resting orders are within 20 cents of the reference price, and so is every trade."""
        near = self._price(order, -self._random.randint(1, 20))
        terms = {
            "immediate": f"40=2|44={self._price(order, 10)}|59=3",
            "market": "40=1",
            "stop": f"40=3|99={self._price(order, self._random.randint(21, 40))}",
            "rejected": f"40=2|44={near}5",  # The price is not a multiple of the tick size.
        } | {kind: f"40=2|44={near}|{more}" for kind, more in _RESTING_TERMS.items()}
        return f"21=1|38={self._random.randint(1, 500)}|{terms[order.kind]}"

    def _price(self, order: _Order, cents: int) -> str:
        """Return the price that is `cents` more aggressive than the reference price."""
        price = self._prices[order.symbol] + (cents if order.side == BUY else -cents)
        return f"{price // 100}.{price % 100:02}"

    def _extra_fields(self) -> str:
        party = f" + 448=TRADER{self._random.randint(1, 5)}|447=D|452=12"
        fields = ("|15=USD", f"|58=note {self._count}", party)
        return "".join(one for one in fields if self._random.random() < EXTRA_FIELD_SHARE)

    def _next_id(self) -> str:
        self._count += 1
        return f"R{self._count}"


def _identity(order: _Order) -> str:
    return f"55={order.symbol}|54={order.side}|60={datetime.now(UTC):%Y%m%d-%H:%M:%S}"


def check_record(requests: Sequence[Request], received: Sequence[Message]) -> dict[str, int]:
    """Require one fitting response to each request, in order, and every fill once on each side.

    Returns the open quantity of each open order, by OrderID.
    """
    by_id = {request.cl_ord_id: request for request in requests}
    reports = [message for message in received if message["35"] == "8"]
    assert len({report["17"] for report in reports}) == len(reports), "an ExecID is repeated"
    latest: dict[str, Message] = {}
    answered = []
    for message in received:
        if message["35"] not in {"8", "9"}:
            continue
        request = by_id[message["11"]]
        previous = latest.get(request.order)
        if _is_response(message, request):
            answered.append(request.cl_ord_id)
            _check_response(message, request, previous)
        if message["35"] == "8":
            executed = int(previous["14"]) if previous else 0
            assert int(message["14"]) == executed + int(message.get("32", 0)), (previous, message)
            latest[request.order] = message
    assert answered == list(by_id)
    accepted = [report["37"] for report in reports if report["150"] == "0"]
    assert len(set(accepted)) == len(accepted), "an OrderID is repeated"
    fills = [report for report in reports if report["150"] == "F"]
    bought, sold = (
        Counter((fill["55"], fill["31"], fill["32"]) for fill in fills if fill["54"] == side)
        for side in (BUY, SELL)
    )
    assert bought, "nothing has traded"
    assert bought == sold
    return {report["37"]: int(report["151"]) for report in latest.values() if int(report["151"])}


def _is_response(message: Message, request: Request) -> bool:
    responses = {"D": {"0", "8"}, "G": {"5"}, "F": {"4"}}
    return message["35"] == "9" or message["150"] in responses[request.msg_type]


def _check_response(message: Message, request: Request, previous: Message | None) -> None:
    if request.kind == "rejected":
        assert (message["150"], message["58"].partition(":")[0]) == ("8", "BAD_PRICE"), message
    elif request.msg_type == "D":
        assert message["150"] == "0", message
    else:  # A replace or cancel fails only if its order is already done.
        assert previous is not None, message
        assert (message["35"] == "9") == (previous["39"] in _DONE), (previous, message)
