"""Encodes millions of OUCH packets: one of each form by the client's encoder, the rest by numpy.

Called by `flow.py`. Pure. Encoded marks tell the places of number, quantity and price in a form.
"""

from collections.abc import Callable, Sequence
from typing import Final

import numpy as np
import numpy.typing as npt

from oms.client.orders import Order
from oms.client.prices import PriceUnits
from oms.client.requests import QUERY_PACKET, cancel_packet, enter_packet
from oms.messages.enums import Side

Integers = npt.NDArray[np.int64]
OnBlock = Callable[[int], None] | None  # gets the number of finished items

BLOCK: Final = 1 << 16  # packets encoded at once
QUERY: Final = 0  # the forms; orders follow from FIRST_ORDER on (`order_forms`)
CANCEL: Final = 1
FIRST_ORDER: Final = 2
_QTY_MARK: Final = 0x7A7B_7C7D
_PRICE_MARK: Final = 0x6A6B_6C6D


class PacketForms:
    """The packets of one instrument and some accounts, which enter orders in turn."""

    def __init__(self, symbol: str, firms: Sequence[str]) -> None:
        self._firms = firms or [""]
        orders = [
            _order_packet(symbol, side, time_in_force, firm)
            for side in (Side.BUY, Side.SELL)
            for time_in_force in ("DAY", "IOC")
            for firm in self._firms
        ]
        forms = [QUERY_PACKET, cancel_packet(0, _QTY_MARK), *orders]
        self._sizes = np.array([len(form) for form in forms])
        longest = int(self._sizes.max())
        filled = b"".join(form.ljust(longest, b"\0") for form in forms)
        self._bytes = np.frombuffer(filled, np.uint8).reshape(-1, longest)
        self._is_part = np.arange(longest) < self._sizes[:, None]
        self._cancel_qty_at = forms[CANCEL].index(_QTY_MARK.to_bytes(4, "big"))
        self._qty_at = forms[FIRST_ORDER].index(_QTY_MARK.to_bytes(4, "big"))
        self._price_at = forms[FIRST_ORDER].index(_PRICE_MARK.to_bytes(8, "big"))

    def order_forms(
        self, ordinals: Integers, *, is_sell: npt.NDArray[np.bool_], is_ioc: npt.NDArray[np.bool_]
    ) -> Integers:
        count = len(self._firms)
        forms: Integers = FIRST_ORDER + (is_sell * 2 + is_ioc) * count + ordinals % count
        return forms

    def offsets(self, forms: Integers) -> Integers:
        """The start of each packet in the buffer, and the end of the last."""
        return np.concatenate([np.zeros(1, np.int64), np.cumsum(self._sizes[forms])])

    def encode(
        self, forms: Integers, qtys: Integers, prices: Integers, on_block: OnBlock
    ) -> bytearray:
        """All packets in one buffer, with UserRefNums 0. `on_block` gets the finished number."""
        buffer = bytearray(int(self._sizes[forms].sum()))
        out = np.frombuffer(buffer, np.uint8)
        end = 0
        for start in range(0, len(forms), BLOCK):
            some = slice(start, start + BLOCK)
            form = forms[some]
            table = self._bytes[form]
            qty, price = _big_endian(qtys[some], 4), _big_endian(prices[some], 8)
            is_cancel, is_order = form == CANCEL, form >= FIRST_ORDER
            table[is_cancel, self._cancel_qty_at : self._cancel_qty_at + 4] = qty[is_cancel]
            table[is_order, self._qty_at : self._qty_at + 4] = qty[is_order]
            table[is_order, self._price_at : self._price_at + 8] = price[is_order]
            packets = table[self._is_part[form]]
            out[end : end + len(packets)] = packets
            end += len(packets)
            if on_block is not None:
                on_block(start + len(form))
        return buffer


def _order_packet(symbol: str, side: Side, time_in_force: str, firm: str) -> bytes:
    order = Order(
        0, symbol=symbol, side=side, order_qty=_QTY_MARK, price=PriceUnits(_PRICE_MARK),
        time_in_force=time_in_force, firm=firm,
    )  # fmt: skip
    return enter_packet(order)


def _big_endian(values: Integers, size: int) -> npt.NDArray[np.uint8]:
    return values.astype(f">u{size}").view(np.uint8).reshape(-1, size)
