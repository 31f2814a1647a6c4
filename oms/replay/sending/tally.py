"""Counts the outcomes of a replayed flow: acceptances, cancels, executions.

Called by `stream.py` with every sequenced frame. Pure. numpy evaluates the stored bytes later.

Units: times monotonic nanoseconds of this machine, quantities shares, prices 10^-4.
"""

import struct
from array import array
from typing import Final

import numpy as np
import numpy.typing as npt

from oms.replay.sending.flow import Flow
from oms.replay.sending.packets import Integers

# offsets in a frame: 0 `S`, 1 type, 2 timestamp, 10 UserRefNum, 14 the rest
_URN: Final = struct.Struct(">I")
_REJECTED: Final = struct.Struct(">IH")  # UserRefNum, reason
_BODY: Final = 10
_CANCELED: Final = np.dtype([("urn", ">u4"), ("qty", ">u4")])
_EXECUTED: Final = np.dtype(
    [("urn", ">u4"), ("qty", ">u4"), ("price", ">u8"), ("liquidity", "u1"), ("match_id", ">u8")]
)
_CANCELED_END: Final = _BODY + _CANCELED.itemsize
_EXECUTED_END: Final = _BODY + _EXECUTED.itemsize
_ACCEPTED_TYPE: Final = ord("A")
_CANCELED_TYPE: Final = ord("C")
_EXECUTED_TYPE: Final = ord("E")
_REJECTED_TYPE: Final = ord("J")
_QUERY_TYPE: Final = ord("Q")
_REMOVED: Final = ord("R")

EXECUTION: Final = np.dtype(  # one `E`: an order's part of a match
    [("ordinal", "<i8"), ("qty", "<i8"), ("price", "<i8"), ("liquidity", "u1"), ("match_id", "<i8")]
)
Executions = npt.NDArray[np.void]  # of EXECUTION


class Tally:
    """The outcomes of one run of a flow, whose first order has the UserRefNum `first_urn`."""

    def __init__(self, flow: Flow, first_urn: int) -> None:
        self._flow = flow
        self._first_urn = first_urn
        self.answered_ns = array("q", bytes(8 * flow.order_count))  # by order; 0: no answer
        self.accepted_count = 0
        self.done_count = 0  # so many messages of the flow were certainly processed
        self.reject_reasons: dict[int, int] = {}
        self._queries_answered = 0
        self._canceled = bytearray()  # of _CANCELED
        self._executed = bytearray()  # of _EXECUTED

    @property
    def is_complete(self) -> bool:
        """Whether the last query was answered, so that all outcomes are known."""
        return self._queries_answered == len(self._flow.queries)

    def take(self, frames: list[bytes], now_ns: int) -> None:
        first_urn = self._first_urn
        answered_ns = self.answered_ns
        order_count = len(answered_ns)
        last = -1
        for frame in frames:
            kind = frame[1]
            if kind == _ACCEPTED_TYPE:
                ordinal = _URN.unpack_from(frame, _BODY)[0] - first_urn
                if 0 <= ordinal < order_count:
                    answered_ns[ordinal] = now_ns
                    self.accepted_count += 1
                    last = ordinal
            elif kind == _CANCELED_TYPE:
                self._canceled += frame[_BODY:_CANCELED_END]
            elif kind == _EXECUTED_TYPE:
                self._executed += frame[_BODY:_EXECUTED_END]
            elif kind == _REJECTED_TYPE:
                urn, reason = _REJECTED.unpack_from(frame, _BODY)
                self.reject_reasons[reason] = self.reject_reasons.get(reason, 0) + 1
                if 0 <= urn - first_urn < order_count:
                    last = urn - first_urn
            elif kind == _QUERY_TYPE and not self.is_complete:
                self.done_count = self._flow.queries[self._queries_answered] + 1
                self._queries_answered += 1
                last = -1
        if last >= 0:
            self.done_count = int(self._flow.message_of_order[last]) + 1

    def executions(self) -> Executions:
        told = self._of_flow(np.frombuffer(self._executed, _EXECUTED))
        executions = np.empty(len(told), EXECUTION)
        executions["ordinal"] = told["urn"].astype(np.int64) - self._first_urn
        for name in ("qty", "price", "liquidity", "match_id"):
            executions[name] = told[name]
        return executions

    def resting_urns(self) -> list[int]:
        is_in = self._flow.is_resting & (np.frombuffer(self.answered_ns, np.int64) != 0)
        left = np.where(is_in, self._flow.sizes, 0)
        canceled = self._of_flow(np.frombuffer(self._canceled, _CANCELED))
        ordinals = canceled["urn"].astype(np.int64) - self._first_urn
        np.subtract.at(left, ordinals, canceled["qty"].astype(np.int64))
        executions = self.executions()
        np.subtract.at(left, executions["ordinal"], executions["qty"])
        resting: list[int] = (np.flatnonzero(left > 0) + self._first_urn).tolist()
        return resting

    def _of_flow(self, told: npt.NDArray[np.void]) -> npt.NDArray[np.void]:
        """The rows that are about orders of this flow."""
        end = self._first_urn + len(self.answered_ns)
        return told[(told["urn"] >= self._first_urn) & (told["urn"] < end)]


def count_trades(executions: Executions) -> tuple[int, int]:
    """Number of trades and shares, counted on the incoming side."""
    incoming = executions["qty"][executions["liquidity"] == _REMOVED]
    return len(incoming), int(incoming.sum())


def count_exact(known: npt.NDArray[np.void], executions: Executions) -> int:
    """How many recorded executions were repeated with the same orders, price and size."""
    is_incoming = executions["liquidity"] == _REMOVED
    incoming = _alone(executions[is_incoming], "ordinal")
    resting = _alone(executions[~is_incoming], "match_id")
    known, matches = _joined(known, known["incoming"], incoming, incoming["ordinal"])
    is_exact = (matches["qty"] == known["qty"]) & (matches["price"] == known["price"])
    known, matches = known[is_exact], matches[is_exact]
    known, others = _joined(known, matches["match_id"], resting, resting["match_id"])
    return int((others["ordinal"] == known["resting"]).sum())


def _alone(executions: Executions, name: str) -> Executions:
    """The rows with a unique value in this field, sorted by it."""
    _, first, count = np.unique(executions[name], return_index=True, return_counts=True)
    alone: Executions = executions[first[count == 1]]
    return alone


def _joined(
    rows: npt.NDArray[np.void], keys: Integers, others: Executions, other_keys: Integers
) -> tuple[npt.NDArray[np.void], Executions]:
    """The rows whose key is among the sorted `other_keys`, and the rows that match them."""
    places = np.searchsorted(other_keys, keys)
    is_found = places < len(other_keys)
    is_found[is_found] = other_keys[places[is_found]] == keys[is_found]
    return rows[is_found], others[places[is_found]]
