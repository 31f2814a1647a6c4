"""Makes the ITCH 5.0 stream from the engine's events: every displayed order, and its changes.

Called by the publisher, and to write a day's file. Pure. Promises: the messages depend only on the
day's events; after each entry, the book built from them equals the engine's displayed book, with
the order of its queues; hidden orders appear only in their trades. `itch_stream.pyi` is the
contract; docs/protocols/market_data.md has the length of each message.

The engine reports no event when an order enters the book: what is open at the end of the order's
log entry does. So a new order waits for the end of its entry, or for its first execution as a
resting order.
"""

cimport cython
from cpython.bytearray cimport PyByteArray_AS_STRING, PyByteArray_GET_SIZE, PyByteArray_Resize
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_GET_SIZE
from libc.stdint cimport int64_t, uint8_t, uint32_t, uint64_t

from oms._core.layout.event_records cimport AuctionRecord, EventRecord, TermsRecord
from oms._core.layout.types cimport (
    COMMAND_ADD_INSTRUMENT, EVENT_AUCTION_STATE, EVENT_AUCTION_TRADE, EVENT_BYTES, EVENT_DAY_ENDED,
    EVENT_DAY_STARTED, EVENT_DIRECTORY_CHANGED, EVENT_ORDER_ACCEPTED, EVENT_ORDER_CANCELED,
    EVENT_ORDER_EXECUTED, EVENT_ORDER_REPLACED, EVENT_ORDER_RESTATED, EVENT_PHASE_CHANGED,
    EVENT_TRADE, EVENT_TRADE_BUST, FLAG_DORMANT, FLAG_HAS_TERMS, FLAG_LIVE, HIDES, LIQUIDITY_ADDED,
    LIQUIDITY_REMOVED, RESTATED_DISPLAY, RESTATED_DIVIDEND, SIDE_BUY, TIF_AT_THE_OPEN, TYPE_LIMIT,
    TYPE_MARKET_TO_LIMIT, WORK_STEPS_MAX,
)

from operator import attrgetter

from oms.messages.busts import STAND_IN_ORDERS
from oms.messages.enums import Phase

cdef enum:
    HEAD_BYTES = 11  # type, locate, tracking number, time
    MESSAGE_BYTES_MAX = 64  # with its length
    LOCATE_MAX = 0xFFFF  # instruments with higher numbers are left out

cdef uint32_t ALL = 0xFFFFFFFF
cdef object NUMBER = attrgetter("number")

# The round lot is 1, and fields without a meaning here are blank. Texts are written as numbers.
cdef uint64_t LISTED_AS[3]
LISTED_AS[:] = [int.from_bytes(text, "big") for text in (b" N\0\0\0\1NC", b"Z PN  N\0", b"\0\0\0N")]
cdef dict STATES = {
    phase: int.from_bytes(text, "big") for phase, text in {
        Phase.PRE_OPEN: b"Q PREO", Phase.OPENING_AUCTION: b"Q OPEN",
        Phase.CONTINUOUS: b"T CONT", Phase.VOLATILITY_AUCTION: b"Q VOLA",
        Phase.CLOSING_AUCTION: b"Q CLOS", Phase.HALTED: b"H HALT",
        Phase.CANCEL_ONLY: b"H CANC", Phase.CLOSED: b"H SHUT",
    }.items()
}
cdef dict CROSSES = {Phase.PRE_OPEN: c"O", Phase.OPENING_AUCTION: c"O", Phase.CLOSING_AUCTION: c"C"}


@cython.final
@cython.freelist(1_024)
cdef class Order:
    """A displayed order, or one that will be displayed if it is open after its entry."""

    cdef uint64_t order_id  # the owner's number
    cdef uint64_t name  # session_id and user_ref_num
    cdef readonly uint64_t number  # in the market data
    cdef uint64_t book_id  # its number in the stream's book; 0: not in it yet
    cdef uint32_t instrument_id
    cdef uint32_t price
    cdef uint32_t leaves
    cdef uint32_t peak  # the most that it displays
    cdef uint32_t shown
    cdef uint8_t side  # ITCH's letter
    cdef bint is_waiting


cdef inline uint64_t name_of(uint32_t session_id, uint32_t user_ref_num) noexcept:
    return <uint64_t>session_id << 32 | user_ref_num


cdef inline uint8_t side_of(uint8_t side) noexcept:
    return c"B" if side == SIDE_BUY else c"S"


@cython.final
cdef class ItchStream:
    cdef object symbol_of
    cdef int64_t midnight_ns
    cdef bint is_packets
    cdef int64_t entry_ns  # timestamp of the current entry; 0: there was none
    cdef bint is_first  # the current entry is the first of a day
    cdef bint is_opening  # orders of the day before are still being restated
    cdef bint is_ending  # the next day takes over the orders
    cdef readonly bint is_over
    cdef uint32_t restated  # orders restated in this entry
    cdef uint64_t last_match_id  # of the executions in the stream
    cdef readonly uint64_t next_number  # of the message that comes next
    cdef bytearray out
    cdef Py_ssize_t ended  # the length of the bytes written to `out`
    cdef dict symbols  # by instrument_id
    cdef dict orders  # by order_id
    cdef dict names  # the same by name
    cdef list waiting  # enter the book at the end of their entry
    cdef set crossed  # the match numbers of all `C` messages

    def __init__(self, symbol_of, int64_t midnight_ns, bint is_packets=False):
        self.symbol_of = symbol_of
        self.midnight_ns = midnight_ns
        self.is_packets = is_packets
        self.out, self.symbols, self.orders, self.names, self.waiting = bytearray(), {}, {}, {}, []
        self.crossed = set()
        self.is_opening = True
        self.next_number = 1

    def take(self, bytes events not None, *, bint is_whole=True):
        cdef const char* records = PyBytes_AS_STRING(events)
        cdef const EventRecord* event
        cdef Py_ssize_t at
        if self.is_over:
            return b""
        for at in range(0, PyBytes_GET_SIZE(events) - EVENT_BYTES + 1, EVENT_BYTES):
            event = <const EventRecord*>(records + at)
            if event.timestamp_ns != self.entry_ns:
                if at and self.end_entry():
                    return self.take_output()
                self.is_first, self.entry_ns = not self.entry_ns, event.timestamp_ns
                if self.is_first:
                    self.system(c"O")
            self.apply(event)
        if events and is_whole:
            self.end_entry()
        return self.take_output()

    cdef int end_entry(self) except -1:
        """End an entry: its new orders enter the book. At the start of a day the old orders are
        restated over several entries, and new ones wait, so that numbers rise along each queue.
        Returns 1 when the day is over.
        """
        cdef bint are_more = self.is_first or self.restated >= WORK_STEPS_MAX
        self.is_opening = self.is_opening and are_more
        self.restated = 0
        if self.waiting and not self.is_opening:
            if len(self.waiting) > 1:
                self.waiting.sort(key=NUMBER)
            for order in self.waiting:
                if (<Order>order).is_waiting:
                    self.enter_book(order)
            self.waiting.clear()
        if self.is_ending and not (are_more and self.orders):
            self.is_over = True
            self.system(c"C")
        return self.is_over

    def end(self):
        self.system(c"C")
        return self.take_output()

    cdef int apply(self, const EventRecord* event) except -1:
        cdef uint8_t kind = event.kind
        if event.instrument_id > LOCATE_MAX:
            return 0
        if self.is_ending and (
            kind == EVENT_TRADE or kind == EVENT_AUCTION_TRADE or kind == EVENT_TRADE_BUST
        ):
            return 0  # it belongs to the next day
        if kind == EVENT_ORDER_ACCEPTED or kind == EVENT_ORDER_REPLACED:
            return self.opened(event)
        if kind == EVENT_ORDER_CANCELED:
            order = self.orders.get(event.order_id)
            return 0 if order is None else self.reduce(order, event.leaves_qty)
        if kind == EVENT_ORDER_EXECUTED:
            return self.executed(event)
        if kind == EVENT_ORDER_RESTATED:
            return self.restated_as(event)
        if kind == EVENT_TRADE:
            return 0 if event.cl_ord_id[0] == self.last_match_id else self.traded(event)
        if kind == EVENT_PHASE_CHANGED:
            symbol = self.symbol(event.instrument_id)
            return self.write(c"H", event.instrument_id, symbol, 8, STATES[event.reason], 6)
        if kind == EVENT_AUCTION_STATE or kind == EVENT_AUCTION_TRADE:
            return self.write_call(<const AuctionRecord*>event, event)
        if kind == EVENT_TRADE_BUST:
            return self.busted(event)
        if kind == EVENT_DIRECTORY_CHANGED and event.qty == COMMAND_ADD_INSTRUMENT:
            if event.order_id <= LOCATE_MAX:
                self.symbol(<uint32_t>event.order_id)
        elif kind == EVENT_DAY_STARTED and self.is_first:
            self.system(c"S")
            self.system(c"Q")
        elif kind == EVENT_DAY_STARTED:
            self.is_first = self.is_ending = True
        elif kind == EVENT_DAY_ENDED:
            self.system(c"M")
            self.system(c"E")
        return 0

    cdef int opened(self, const EventRecord* event) except -1:
        """An accepted or replaced order. Hidden and dormant ones are not part of the stream."""
        cdef const TermsRecord* terms = <const TermsRecord*>(event - 1)
        cdef bint has_terms = event.flags & FLAG_HAS_TERMS
        cdef uint64_t number = (terms.public_id if has_terms else 0) or event.order_id
        cdef uint64_t name = name_of(event.session_id, event.user_ref_num)
        cdef Order order = None
        if event.kind == EVENT_ORDER_REPLACED:
            order = self.orders.get(event.order_id)
            if order is None:
                order = self.names.get(name_of(event.session_id, event.orig_user_ref_num))
        if order is not None and order.number == number:  # it keeps its place in the queue
            self.set_ids(order, event)
            return self.reduce(order, event.leaves_qty)
        if (
            event.flags & (FLAG_LIVE | FLAG_DORMANT) == FLAG_LIVE and event.display != HIDES
            and event.time_in_force < TIF_AT_THE_OPEN
            and (event.ord_type == TYPE_LIMIT or event.ord_type == TYPE_MARKET_TO_LIMIT)
        ):
            return self.wait(order, event, number, terms.terms.display_qty if has_terms else 0)
        self.names.pop(name, None)  # an older order may have had it
        return 0 if order is None else self.remove(order)

    cdef int restated_as(self, const EventRecord* event) except -1:
        """An order has a new public number, or is not displayed any more."""
        cdef Order order = self.orders.get(event.order_id)
        self.restated += event.reason == RESTATED_DISPLAY
        if self.is_ending and order is not None and event.reason == RESTATED_DISPLAY and event.qty:
            order.number = event.cl_ord_id[2] or event.order_id  # for the next day's stream
            return 0
        if event.reason == RESTATED_DIVIDEND and event.time_in_force >= TIF_AT_THE_OPEN:
            return 0  # An order for an auction can be in the engine's book, but is never published.
        if event.qty:
            return self.wait(order, event, event.cl_ord_id[2] or event.order_id, event.qty)
        return 0 if order is None else self.remove(order)

    cdef int executed(self, const EventRecord* event) except -1:
        cdef Order order = self.orders.get(event.order_id)
        cdef uint64_t match_id = event.cl_ord_id[0]
        if order is None:
            return 0
        if event.reason == LIQUIDITY_REMOVED:
            return self.reduce(order, event.leaves_qty)
        if order.is_waiting:
            self.enter_book(order)
        if event.reason == LIQUIDITY_ADDED and not self.is_ending:
            self.write(c"E", order.instrument_id, order.book_id, 8, event.qty, 4, match_id, 8)
        else:  # trades of a call are printed together, those of the next day in its stream
            self.write(
                c"C", order.instrument_id, order.book_id, 8, event.qty, 4, match_id, 8, c"N", 1,
                event.price, 4,
            )
            self.crossed.add(match_id)
        self.last_match_id = match_id
        order.leaves = event.leaves_qty
        order.shown -= event.qty
        return 0 if order.shown else self.forget(order)

    cdef int traded(self, const EventRecord* event) except -1:
        """A trade with a hidden order."""
        symbol = self.symbol(event.instrument_id)
        return self.write(
            c"P", event.instrument_id, 0, 8, c"S" if event.side == SIDE_BUY else c"B", 1, event.qty,
            4, symbol, 8, event.price, 4, event.cl_ord_id[0], 8,
        )

    cdef int busted(self, const EventRecord* event) except -1:
        """`B` has no quantity, so an auction trade without a `C` first gets one, for a stand-in.

        Breaking the `Q` and repeating it would make the auction the last trade again.
        """
        cdef uint64_t symbol = self.symbol(event.instrument_id), match_id = event.cl_ord_id[0]
        cdef uint64_t number = STAND_IN_ORDERS + match_id
        if event.cross_type and match_id not in self.crossed:
            self.write(c"A", event.instrument_id, number, 8, c"B", 1, event.qty, 4, symbol, 8, 0, 4)
            self.write(
                c"C", event.instrument_id, number, 8, event.qty, 4, match_id, 8, c"N", 1,
                event.price, 4,
            )
        return self.write(c"B", event.instrument_id, match_id, 8)

    cdef int write_call(self, const AuctionRecord* call, const EventRecord* event) except -1:
        cdef uint64_t symbol = self.symbol(event.instrument_id), price = call.price
        cdef uint8_t cross = CROSSES.get(event.reason, c"H")
        if event.kind == EVENT_AUCTION_TRADE:
            return self.write(
                c"Q", event.instrument_id, call.volume, 8, symbol, 8, price, 4, call.match_id, 8,
                cross, 1,
            )
        side = side_of(event.side) if call.imbalance else c"N"
        return self.write(  # the price is repeated three times, and a blank is last
            c"I", event.instrument_id, call.volume, 8, call.imbalance, 8, side, 1, symbol, 8,
            price << 32 | price, 8, price << 16 | cross << 8 | c" ", 6,
        )

    cdef int set_ids(self, Order order, const EventRecord* event) except -1:
        """Update the order's ids to those in later events."""
        self.orders.pop(order.order_id, None)
        self.unname(order)
        order.order_id = event.order_id
        order.name = name_of(event.session_id, event.user_ref_num)
        self.orders[order.order_id] = order
        if event.user_ref_num:
            self.names[order.name] = order
        return 0

    cdef int unname(self, Order order) except -1:
        if self.names.get(order.name) is order:  # else a later order has this name
            del self.names[order.name]
        return 0

    cdef int wait(
        self, Order order, const EventRecord* event, uint64_t number, uint32_t peak
    ) except -1:
        """Have the order enter the book at the end of this entry, last in its queue."""
        if order is None:
            order = Order()
            order.instrument_id, order.side = event.instrument_id, side_of(event.side)
        self.set_ids(order, event)
        order.number = number
        order.price = <uint32_t>event.price
        order.leaves = event.leaves_qty
        order.peak = peak or ALL
        if not order.is_waiting:
            order.is_waiting = True
            self.waiting.append(order)
        return 0

    cdef int enter_book(self, Order order) except -1:
        """Enter the order into the stream's book."""
        cdef uint64_t before = order.book_id
        order.is_waiting = False
        order.shown = min(order.peak, order.leaves)
        order.book_id = order.number
        if before:
            return self.write(
                c"U", order.instrument_id, before, 8, order.number, 8, order.shown, 4, order.price,
                4,
            )
        symbol = self.symbol(order.instrument_id)
        return self.write(
            c"A", order.instrument_id, order.number, 8, order.side, 1, order.shown, 4, symbol, 8,
            order.price, 4,
        )

    cdef int reduce(self, Order order, uint32_t leaves) except -1:
        """Reduce the order to `leaves`. The hidden part is reduced first."""
        order.leaves = leaves
        if leaves == 0:
            return self.remove(order)
        if leaves < order.shown and not order.is_waiting:
            self.write(c"X", order.instrument_id, order.book_id, 8, order.shown - leaves, 4)
            order.shown = leaves
        return 0

    cdef int remove(self, Order order) except -1:
        """Remove the order from the stream's book."""
        if order.book_id:
            self.write(c"D", order.instrument_id, order.book_id, 8)
        return self.forget(order)

    cdef int forget(self, Order order) except -1:
        order.is_waiting = False
        self.unname(order)
        del self.orders[order.order_id]
        return 0

    cdef uint64_t symbol(self, uint32_t instrument_id) except? 0:
        """An instrument's symbol. It is listed in the stream before its first message."""
        cdef object symbol = self.symbols.get(instrument_id)
        if symbol is None:
            symbol = int.from_bytes(self.symbol_of(instrument_id), "big")
            self.symbols[instrument_id] = symbol
            self.write(
                c"R", instrument_id, symbol, 8, LISTED_AS[0], 8, LISTED_AS[1], 8, LISTED_AS[2], 4
            )
        return symbol

    cdef int system(self, uint8_t code) except -1:
        return self.write(c"S", 0, code, 1)

    cdef int write(
        self, uint8_t kind, uint32_t instrument_id, uint64_t a, int a_bytes, uint64_t b=0,
        int b_bytes=0, uint64_t c=0, int c_bytes=0, uint64_t d=0, int d_bytes=0, uint64_t e=0,
        int e_bytes=0, uint64_t f=0, int f_bytes=0,
    ) except -1:
        """Write a message with these fields, each followed by its length in bytes."""
        cdef int size = HEAD_BYTES + a_bytes + b_bytes + c_bytes + d_bytes + e_bytes + f_bytes
        if PyByteArray_GET_SIZE(self.out) < self.ended + MESSAGE_BYTES_MAX:
            PyByteArray_Resize(self.out, 2 * self.ended + MESSAGE_BYTES_MAX)
        self.next_number += 1
        self.put(size + self.is_packets, 2)
        if self.is_packets:
            self.put(c"S", 1)
        self.put(kind, 1)
        self.put(instrument_id, 2)
        self.put(0, 2)
        self.put(<uint64_t>(self.entry_ns - self.midnight_ns), 6)
        self.put(a, a_bytes)
        self.put(b, b_bytes)
        self.put(c, c_bytes)
        self.put(d, d_bytes)
        self.put(e, e_bytes)
        self.put(f, f_bytes)
        return 0

    cdef int put(self, uint64_t value, int size) noexcept:
        """Write the lowest bytes of a number, big-endian."""
        cdef uint8_t* to = <uint8_t*>PyByteArray_AS_STRING(self.out) + self.ended
        self.ended += size
        while size:
            size -= 1
            to[size] = value & 0xFF
            value >>= 8
        return 0

    cdef bytes take_output(self):
        output = bytes(memoryview(self.out)[:self.ended])
        self.ended = 0
        return output
