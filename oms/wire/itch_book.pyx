"""Builds order books from an ITCH stream: orders, levels, trades, and the day's statistics.

Called by the publisher, whose topics are made from them, and by `oms.client`. Pure. Promises: a
book has the effects of all messages before `next_number`; an invalid message raises ValueError.
`itch_book.pyi` is the contract.
"""

cimport cython
from cpython.bytearray cimport PyByteArray_AS_STRING, PyByteArray_GET_SIZE
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize, PyBytes_GET_SIZE
from libc.stdint cimport int64_t, uint8_t, uint64_t
from libc.string cimport memcpy

from oms.messages.busts import STAND_IN_ORDERS

cdef uint64_t FIRST_STAND_IN = STAND_IN_ORDERS

cdef enum:
    HEAD_BYTES = 11  # of a message: type, locate, tracking number, time
    TRADE_WORDS = 6
    TRADES_KEPT = 1 << 20  # of an instrument; the venue can take back fewer

# Length of a message by type, as in docs/protocols/market_data.md; other types are skipped.
cdef dict SIZES = {
    c"S": 12, c"R": 39, c"H": 25, c"A": 36, c"E": 31, c"C": 36, c"X": 23, c"D": 19, c"U": 35,
    c"P": 44, c"Q": 40, c"B": 19, c"I": 50,
}
cdef int LEAST[256]
for _kind in range(256):
    LEAST[_kind] = SIZES.get(_kind, HEAD_BYTES)


cdef inline uint64_t number_at(const uint8_t* at, int size) noexcept nogil:
    """Big-endian."""
    cdef uint64_t value = 0
    while size:
        value = value << 8 | at[0]
        at += 1
        size -= 1
    return value


cdef inline int64_t word_of(const char* text) noexcept:
    """A short text as a word of a record."""
    cdef int64_t word = 0
    cdef int place = 0
    while text[place]:
        word |= <int64_t>text[place] << 8 * place
        place += 1
    return word


@cython.final
@cython.freelist(1_024)
cdef class Level:
    cdef int64_t price  # this and the next two are the level's record
    cdef int64_t qty
    cdef int64_t orders
    cdef uint64_t changed  # number of the last message that changed it
    cdef bint is_ask


@cython.final
@cython.no_gc  # It cannot be part of a cycle, and every full collection would visit it.
@cython.freelist(1_024)
cdef class Order:
    cdef Level level
    cdef int64_t qty


cdef class ItchBook:
    cdef readonly str symbol
    cdef readonly str phase
    cdef readonly tuple call
    cdef readonly uint64_t number
    cdef readonly uint64_t day_number
    cdef readonly int64_t volume
    cdef readonly int64_t value
    cdef dict orders  # by number; those of one price are in queue order
    cdef dict levels  # by price and side
    cdef dict gone  # levels without orders, by price and side
    cdef dict traded  # quantity traded at each
    cdef dict in_call  # price and quantity of a call's trades, by match number
    cdef bytearray trades  # records of TRADE_WORDS; never resized, because users have views of it
    cdef Py_ssize_t trade_bytes  # the part of `trades` that is used

    def __init__(self, str symbol):
        self.symbol = symbol
        self.begin_day()

    cdef int begin_day(self) except -1:
        self.phase, self.call = "", (0, 0, 0, "")
        self.number = self.day_number = self.volume = self.value = 0
        self.orders, self.levels, self.gone, self.traded, self.in_call = {}, {}, {}, {}, {}
        self.trades, self.trade_bytes = bytearray(), 0
        return 0

    cdef int apply(self, uint8_t kind, uint64_t time_ns, const uint8_t* body) except -1:
        """Apply a message about this instrument."""
        cdef uint64_t first = number_at(body, 8)
        cdef Order order
        if first >= FIRST_STAND_IN and (kind == c"A" or kind == c"C"):
            if kind == c"C":  # A stand-in never enters the book.
                qty, match_id = number_at(body + 8, 4), number_at(body + 12, 8)
                self.in_call[match_id] = number_at(body + 21, 4), qty
        elif kind == c"A":
            self.add_order(first, body[8] == c"S", number_at(body + 9, 4), number_at(body + 21, 4))
        elif kind == c"E" or kind == c"C":
            order = self.orders[first]
            qty, match_id = number_at(body + 8, 4), number_at(body + 12, 8)
            if kind == c"E":
                side = b"BUY" if order.level.is_ask else b"SELL"
                self.trade(time_ns, match_id, order.level.price, qty, side)
            else:
                self.in_call[match_id] = number_at(body + 21, 4), qty
            self.reduce(first, order, qty)
        elif kind == c"X":
            self.reduce(first, self.orders[first], number_at(body + 8, 4))
        elif kind == c"D":
            order = self.orders[first]
            self.reduce(first, order, order.qty)
        elif kind == c"U":
            order = self.orders[first]
            self.reduce(first, order, order.qty)
            self.add_order(
                number_at(body + 8, 8), order.level.is_ask, number_at(body + 16, 4),
                number_at(body + 20, 4),
            )
        elif kind == c"P":
            side = b"BUY" if body[8] == c"S" else b"SELL"
            qty, price = number_at(body + 9, 4), number_at(body + 21, 4)
            self.trade(time_ns, number_at(body + 25, 8), price, qty, side)
        elif kind == c"Q":
            self.trade(time_ns, number_at(body + 20, 8), number_at(body + 16, 4), first, b"")
        elif kind == c"B":
            self.take_back(time_ns, first)
        elif kind == c"I":
            side = {c"B": "BUY", c"S": "SELL"}.get(body[16], "")
            self.call = number_at(body + 25, 4), first, number_at(body + 8, 8), side
            self.day_number = self.number
        elif kind == c"H":
            self.phase = body[10:14].decode("latin-1")
            self.call = 0, 0, 0, ""
            self.day_number = self.number
        return 0

    cdef int add_order(self, uint64_t number, bint is_ask, int64_t qty, int64_t price) except -1:
        if number in self.orders:
            raise ValueError(f"order {number} is added twice")
        cdef Order order = Order()
        cdef int64_t place = price << 1 | is_ask
        cdef Level level = self.levels.get(place)
        if level is None:
            level = self.levels[place] = self.gone.pop(place, None) or Level()
            level.price, level.is_ask = price, is_ask
        order.level, order.qty = level, qty
        level.qty += qty
        level.orders += 1
        level.changed = self.number
        self.orders[number] = order
        return 0

    cdef int reduce(self, uint64_t number, Order order, int64_t qty) except -1:
        cdef Level level = order.level
        if qty > order.qty:
            raise ValueError("a reduction exceeds the order's quantity")
        order.qty -= qty
        level.qty -= qty
        level.changed = self.number
        if not order.qty:
            del self.orders[number]
            level.orders -= 1
            if not level.orders:
                place = level.price << 1 | level.is_ask
                self.gone[place] = self.levels.pop(place)
        return 0

    cdef int trade(
        self, int64_t time_ns, int64_t match_id, int64_t price, int64_t qty, const char* side
    ) except -1:
        cdef int64_t record[TRADE_WORDS]
        record[:] = [self.number, time_ns, match_id, price, qty, word_of(side)]
        if self.trade_bytes == PyByteArray_GET_SIZE(self.trades):
            self.make_space_for_trades()
        memcpy(PyByteArray_AS_STRING(self.trades) + self.trade_bytes, record, sizeof(record))
        self.trade_bytes += sizeof(record)
        self.day_number = self.number
        self.volume += qty
        self.value += qty * price
        self.traded[price] = self.traded.get(price, 0) + qty
        return 0

    cdef int make_space_for_trades(self) except -1:
        """Copy the latest trades, at most TRADES_KEPT, to an array with space for as many again."""
        cdef Py_ssize_t step = TRADE_WORDS * sizeof(int64_t)
        cdef Py_ssize_t kept = min(self.trade_bytes, TRADES_KEPT * step)
        cdef bytearray trades = bytearray(max(2 * kept, step))
        cdef const char* end = PyByteArray_AS_STRING(self.trades) + self.trade_bytes
        memcpy(PyByteArray_AS_STRING(trades), end - kept, kept)
        self.trades, self.trade_bytes = trades, kept
        return 0

    cdef int take_back(self, int64_t time_ns, int64_t match_id) except -1:
        """Repeat the trade with a negative quantity."""
        cdef const int64_t* record
        cdef Py_ssize_t at = self.trade_bytes
        if match_id in self.in_call:
            price, qty = self.in_call.pop(match_id)
            return self.trade(time_ns, match_id, price, -qty, b"")
        while at:
            at -= TRADE_WORDS * sizeof(int64_t)
            record = <const int64_t*>(PyByteArray_AS_STRING(self.trades) + at)
            if record[2] == match_id:
                return self.trade(time_ns, match_id, record[3], -record[4], b"")
        return 0

    @property
    def best(self):
        cdef int64_t bid = max([place for place in self.levels if not place & 1], default=0)
        cdef int64_t ask = min([place for place in self.levels if place & 1], default=0)
        cdef int64_t bid_qty = (<Level>self.levels[bid]).qty if bid else 0
        return bid >> 1, bid_qty, ask >> 1, (<Level>self.levels[ask]).qty if ask else 0

    @property
    def prices(self):
        cdef const int64_t* record
        cdef Py_ssize_t at = self.trade_bytes
        prices = [price for price, qty in self.traded.items() if qty > 0]
        busted = {}  # quantities by match ID
        while at and prices:
            at -= TRADE_WORDS * sizeof(int64_t)
            record = <const int64_t*>(PyByteArray_AS_STRING(self.trades) + at)
            if record[4] < 0:
                busted[record[2]] = -record[4]
            elif record[4] > self.busted_of(at, busted) and record[3] in prices:
                return record[3], min(prices), max(prices)
        return 0, 0, 0

    cdef object busted_of(self, Py_ssize_t at, dict busted):
        """The busted part of the record at `at`. An auction has one record for all its trades,
        whose match IDs lie between that of the record before and its own.
        """
        cdef const char* trades = PyByteArray_AS_STRING(self.trades)
        cdef const int64_t* record = <const int64_t*>(trades + at)
        match_id, before = record[2], 0
        if record[5] or not busted:  # Only an auction has no side.
            return busted.get(match_id, 0)
        while at and not before:
            at -= TRADE_WORDS * sizeof(int64_t)
            record = <const int64_t*>(trades + at)
            before = record[2] if record[4] > 0 else 0
        return sum([qty for one, qty in busted.items() if before < one <= match_id])

    def trades_since(self, uint64_t number):
        cdef Py_ssize_t at = self.trade_bytes, step = TRADE_WORDS * sizeof(int64_t)
        cdef const char* trades = PyByteArray_AS_STRING(self.trades)
        while at and (<const uint64_t*>(trades + at - step))[0] >= number:
            at -= step
        return trades[at : self.trade_bytes]

    def trades_view(self):
        return memoryview(self.trades)[: self.trade_bytes].toreadonly()

    def levels_since(self, bint is_ask, uint64_t number=0):
        cdef list places = [place for place in self.levels if place & 1 == is_ask]
        cdef list found = []
        cdef Level level
        if number:
            places += [place for place in self.gone if place & 1 == is_ask]
        places.sort(reverse=not is_ask)
        for place in places:
            level = self.levels.get(place) or self.gone[place]
            if level.changed >= number:
                found.append(PyBytes_FromStringAndSize(<const char*>&level.price, 24))
        return b"".join(found)

    def standing(self):
        cdef int64_t record[4]
        cdef list found = []
        cdef Order order
        for number, order in self.orders.items():
            record[:] = [
                number, order.level.price, order.qty,
                word_of(b"SELL" if order.level.is_ask else b"BUY"),
            ]
            found.append((<const char*>record)[:sizeof(record)])
        return b"".join(found)


@cython.final
cdef class BookWithoutTrades(ItchBook):
    cdef int trade(
        self, int64_t time_ns, int64_t match_id, int64_t price, int64_t qty, const char* side
    ) except -1:
        return 0


@cython.final
cdef class ItchBooks:
    cdef readonly dict books
    cdef public uint64_t next_number
    cdef readonly bint is_over
    cdef object make
    cdef dict places  # books by stock locate

    def __init__(self, make=ItchBook, uint64_t next_number=1):
        self.make = make
        self.next_number = next_number
        self.books, self.places = {}, {}

    def take(self, bytes packets not None):
        cdef const uint8_t* data = <const uint8_t*>PyBytes_AS_STRING(packets)
        cdef Py_ssize_t at = 0, size = PyBytes_GET_SIZE(packets), end
        cdef uint64_t begun = self.next_number
        cdef const uint8_t* message
        cdef ItchBook book
        cdef list changed = []
        while at < size:
            message = data + at + 3
            end = at + 2 + <Py_ssize_t>number_at(data + at, 2) if size - at > 3 else size + 1
            if end > size or data[at + 2] != c"S" or end - at - 3 < LEAST[message[0]]:
                raise ValueError(f"byte {at} of {size} does not begin an ITCH message")
            if message[0] == c"S":
                self.apply_day_event(message[HEAD_BYTES])
            elif message[0] == c"R":
                symbol = message[HEAD_BYTES : HEAD_BYTES + 8].decode("latin-1").rstrip()
                book = self.books.get(symbol) or self.make(symbol)
                self.places[number_at(message + 1, 2)] = book
                if book is not None:
                    self.books[symbol] = book
            book = self.places.get(number_at(message + 1, 2))
            if book is not None:
                if book.number < begun:
                    changed.append(book)
                book.number = self.next_number
                try:
                    book.apply(message[0], number_at(message + 5, 6), message + HEAD_BYTES)
                except KeyError:
                    raise ValueError(f"byte {at} of {size}: the order does not exist") from None
            self.next_number += 1
            at = end
        return changed

    cdef int apply_day_event(self, uint8_t code) except -1:
        self.is_over = code == c"C"
        if code == c"O":
            self.places.clear()
            for book in self.books.values():
                (<ItchBook>book).begin_day()
        return 0
