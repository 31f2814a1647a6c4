"""Converts Databento's market-by-order records to messages.

Included by book.pyx. databento_book.py has the rules. The queues are those of the file's book.
"""

cdef enum:
    SECOND_NS = 1_000_000_000
    NO_EVENT = -1

cdef struct OpenOrder:
    int64_t order_id
    int64_t price
    Order* queued  # NULL if the order was entered with a size of 0
    int64_t shown  # its size without the fills whose change has not come yet
    int64_t filled_ns  # the time of its last fill
    int64_t serial  # orders are numbered as they are entered
    int direction
    bint is_repeated  # by the snapshot that is being applied

cdef struct Trade:
    int64_t time_ns
    int64_t price
    int64_t unseen  # shares without a displayed fill so far
    int aggressor  # its direction, or 0 if that is unknown
    bint is_auction
    bint is_unresolved  # It may be a trade of continuous trading, but its fills cannot be replayed.
    bint is_open  # Fills may still follow.


@cython.final
cdef class EventBook(MessageBook):
    """The open orders of one instrument."""

    cdef Pool open_orders
    cdef Index by_id
    cdef int64_t serial
    cdef Trade trade
    cdef Rows waiting_fills  # of unknown orders, until a later record of the trade shows their side
    cdef Py_ssize_t event_at  # where the messages of the current event's trades begin
    cdef Rows snapshot  # the R record and the A records of an incomplete snapshot
    cdef bint is_in_call
    cdef int64_t call_ns  # when the current call began
    cdef Rows quotes
    cdef int64_t latest_ns
    cdef bint has_time  # whether the previous record had a time
    cdef readonly int64_t earlier_cancels, orders_without_side
    cdef readonly int64_t unresolved_trades, first_unresolved_ns

    def __cinit__(self):
        self.open_orders, self.by_id = Pool(sizeof(OpenOrder)), Index()
        self.snapshot, self.quotes = Rows(sizeof(Event)), Rows(sizeof(Quote))
        self.waiting_fills = Rows(sizeof(Event))
        self.event_at = NO_EVENT

    def play(self, events):
        """Return the messages for the next block of records, as far as they are final."""
        cdef Rows rows = rows_of(events, EVENT, sizeof(Event))
        cdef Py_ssize_t row
        for row in range(rows.count):
            self.apply(<Event*>rows.at(row))
        if self.event_at == NO_EVENT:
            return self.take_messages()
        row, self.event_at = self.event_at, 0
        return self.messages.take(row, MESSAGE)

    def finish(self):
        """Return the last messages, and the file's quote at the end of each second."""
        self.end_snapshot()
        self.end_trade()
        self.state_quote()
        self.event_at = NO_EVENT
        return self.take_messages(), self.quotes.take(self.quotes.count, QUOTE)

    cdef int apply(self, Event* event) except -1:
        cdef int direction = direction_of(event)
        if self.snapshot.count and not self.continues_snapshot(event):
            self.end_snapshot()
        self.advance(event.time_ns)
        if event.action == c"F":
            return self.fill(event, direction)
        if self.waiting_fills.count and not self.trade.aggressor and self.changes_waiting(event):
            self.trade.aggressor = -direction
        self.end_trade()
        if event.action == c"T":
            if self.event_at == NO_EVENT:
                self.event_at = self.messages.count
            self.trade = Trade(
                event.time_ns, event.price, event.size, direction, False, False, True
            )
        elif event.action == (c"A" if self.snapshot.count else c"R"):
            (<Event*>self.snapshot.append())[0] = event[0]
        elif event.action != c"N" and event.action != c"R":
            self.change(event)
        return 0

    cdef int advance(self, int64_t time_ns) except -1:
        """Records without a time take effect later, so the quote is also stated before them."""
        cdef bint is_later = time_ns > self.latest_ns
        cdef int64_t second = (self.latest_ns - 1) // SECOND_NS
        if self.has_time and (not time_ns or (is_later and (time_ns - 1) // SECOND_NS > second)):
            self.state_quote()
        self.has_time = time_ns != 0
        if is_later:
            self.latest_ns, self.event_at = time_ns, NO_EVENT
        return 0

    cdef int state_quote(self) except -1:
        cdef Quote quote = Quote(self.latest_ns, 0, 0, 0, 0)
        if self.bids.count():
            quote.bid, quote.bid_size = self.bids.best().price, self.bids.best().size
        if self.asks.count():
            quote.ask, quote.ask_size = self.asks.best().price, self.asks.best().size
        if self.latest_ns:
            (<Quote*>self.quotes.append())[0] = quote
        return 0

    cdef int fill(self, Event* event, int direction) except -1:
        cdef Trade* trade = &self.trade
        if self.is_in_call:
            trade.is_auction = True
            if trade.aggressor or (trade.is_open and trade.time_ns == self.call_ns):
                trade.is_unresolved = True  # An auction has no aggressor, and its call takes time.
            return 0
        cdef OpenOrder* order = <OpenOrder*>self.by_id.get(event.order_id)
        if not direction:
            if order and trade.is_open and not trade.aggressor:
                trade.aggressor = aggressor_of(event, order)
                if not trade.aggressor:
                    trade.is_unresolved = True
                    return 0
            direction = order.direction if order else -trade.aggressor
        if not direction:
            (<Event*>self.waiting_fills.append())[0] = event[0]
            return 0
        if direction == trade.aggressor:
            return 0
        cdef int64_t size = event.size
        self.now_ns = event.time_ns
        if order:
            size = min(size, order.shown)
            order.shown, order.filled_ns = order.shown - size, event.time_ns
            if size:
                self.write_about(order, EXECUTE, size)
        elif event.price:
            self.write(EXECUTE, direction, size, event.order_id, event.price)
        trade.unseen -= min(size, trade.unseen)
        return 0

    cdef bint changes_waiting(self, Event* event) noexcept:
        """Whether the record cancels or modifies the order of a waiting fill."""
        cdef Py_ssize_t row
        if event.action == c"C" or event.action == c"M":
            for row in range(self.waiting_fills.count):
                if (<Event*>self.waiting_fills.at(row)).order_id == event.order_id:
                    return True
        return False

    cdef int end_trade(self) except -1:
        cdef Trade* trade = &self.trade
        cdef int kind = AUCTION if trade.is_auction else EXECUTE_HIDDEN
        if self.waiting_fills.count:
            self.end_waiting_fills()
        if trade.is_unresolved:
            self.unresolved_trades += 1
            self.first_unresolved_ns = self.first_unresolved_ns or trade.time_ns or self.latest_ns
        if trade.is_open and trade.unseen:
            self.now_ns = trade.time_ns
            self.write(kind, -trade.aggressor, trade.unseen, 0, trade.price)
        memset(trade, 0, sizeof(Trade))
        return 0

    cdef int end_waiting_fills(self) except -1:
        cdef Py_ssize_t row
        if self.trade.aggressor:
            for row in range(self.waiting_fills.count):
                self.fill(<Event*>self.waiting_fills.at(row), -self.trade.aggressor)
        else:
            self.trade.is_unresolved = True
        self.waiting_fills.count = 0
        return 0

    cdef bint continues_snapshot(self, Event* event) noexcept:
        if event.time_ns > self.latest_ns:
            return False
        if event.action == c"R":
            return self.snapshot.count == 1
        return event.action == c"A" or event.action == c"N"

    cdef int end_snapshot(self) except -1:
        """Replace the book with the snapshot's orders."""
        cdef Py_ssize_t row
        cdef Event* event
        cdef OpenOrder* order
        if not self.snapshot.count:
            return 0
        self.now_ns = (<Event*>self.snapshot.at(0)).time_ns
        for row in range(1, self.snapshot.count):
            event = <Event*>self.snapshot.at(row)
            if event.time_ns:  # In a file without flags, this is the time of the order's entry.
                event.time_ns = max(event.time_ns, self.now_ns)
            order = <OpenOrder*>self.by_id.get(event.order_id)
            if order and repeats(event, order):
                order.is_repeated = True
        self.delete_unrepeated()
        self.resume_if_uncrossed()
        for row in range(1, self.snapshot.count):
            self.change(<Event*>self.snapshot.at(row))
        self.snapshot.count = 0
        return 0

    cdef int delete_unrepeated(self) except -1:
        """Delete the orders that the snapshot lacks, the oldest first."""
        cdef Rows gone = Rows(sizeof(OpenOrder*))
        cdef Py_ssize_t place
        cdef OpenOrder* order
        for place in range(<Py_ssize_t>self.by_id.mask + 1):
            order = <OpenOrder*>self.by_id.slots[place].value
            if order and not order.is_repeated:
                (<OpenOrder**>gone.append())[0] = order
        qsort(gone.data, gone.count, gone.width, compare_serials)
        for place in range(gone.count):
            self.delete((<OpenOrder**>gone.at(place))[0])
        if not self.by_id.count:  # The next snapshot need not search a large, empty table.
            self.by_id = Index()
        return 0

    cdef int change(self, Event* event) except -1:
        cdef OpenOrder* order = <OpenOrder*>self.by_id.get(event.order_id)
        cdef int direction = direction_of(event) or (order.direction if order else 0)
        cdef int64_t size = event.size
        self.now_ns = event.time_ns
        if event.action == c"C" and not order:
            self.earlier_cancels += 1
        elif not direction:
            self.orders_without_side += 1
        elif not order:
            self.add(event, direction)
        elif event.action == c"C":
            self.reduce_to(order, max(order.queued.left - size, 0) if order.queued else 0)
        elif (
            event.action == c"M" and direction == order.direction and event.price == order.price
            and size <= order.shown
        ):
            self.reduce_to(order, size)
        elif (order.is_repeated or not event.time_ns) and repeats(event, order):
            order.is_repeated = False
            self.reduce_to(order, size)
        else:
            self.delete(order)
            self.add(event, direction)
        return self.resume_if_uncrossed()

    cdef int add(self, Event* event, int direction) except -1:
        cdef int64_t key = key_of(event.price, direction)
        cdef OpenOrder* order = <OpenOrder*>self.open_orders.allocate()
        self.serial += 1
        order.order_id, order.price, order.direction = event.order_id, event.price, direction
        order.shown, order.serial = event.size, self.serial
        if event.size:
            order.queued = self.enqueue(self.side(direction).level(key), event.order_id, event.size)
        self.by_id.put(event.order_id, <size_t>order)
        self.event_at = NO_EVENT
        if not self.is_in_call and self.is_crossed():
            self.is_in_call, self.call_ns = True, event.time_ns
            self.write(HALT, -1, 0, 0, HALTED)
        return self.write_about(order, NEW, event.size)

    cdef int reduce_to(self, OpenOrder* order, int64_t size) except -1:
        cdef Message cancel
        if order.shown > size:
            self.write_about(order, REDUCE, order.shown - size)
            order.shown = size
            if self.event_at != NO_EVENT and not size and order.filled_ns != self.now_ns:
                self.messages.count -= 1  # The cancel moves in front of the event's trades.
                cancel = (<Message*>self.messages.at(self.messages.count))[0]
                (<Message*>self.messages.insert(self.event_at))[0] = cancel
                self.event_at += 1
        if size:
            return self.shrink(order.queued, order.queued.left - size)
        return self.delete(order)

    cdef int delete(self, OpenOrder* order) except -1:
        cdef Level* level
        if order.shown:
            self.write_about(order, DELETE, order.shown)
        self.by_id.pop(order.order_id)
        if order.queued:
            level = order.queued.level
            self.shrink(order.queued, order.queued.left)
            self.forget_if_empty(level)
        return self.open_orders.release(order)

    cdef int resume_if_uncrossed(self) except -1:
        if self.is_in_call and not self.is_crossed():
            self.is_in_call = False
            self.write(HALT, -1, 0, 0, RESUMED)
        return 0

    cdef bint is_crossed(self) noexcept:
        return self.asks.count() > 0 and self.bids.best_key() >= self.asks.best().price

    cdef int write_about(self, OpenOrder* order, int kind, int64_t size) except -1:
        return self.write(kind, order.direction, size, order.order_id, order.price)


cdef inline int direction_of(Event* event) noexcept:
    return (event.side == c"B") - (event.side == c"A")


cdef int aggressor_of(Event* fill, OpenOrder* order) noexcept:
    """The direction of the aggressor according to the fill of a known order, or 0 if it has none.

    A resting order is filled at its own price. An order that is filled beyond its limit has been
    modified, and is itself the aggressor. Only an auction fills an order at a better price.
    """
    if fill.price == order.price or not fill.price:
        return -order.direction
    return order.direction if (fill.price > order.price) == (order.direction > 0) else 0


cdef bint repeats(Event* event, OpenOrder* order) noexcept:
    """Whether a record of a snapshot shows the order without a change that costs its priority."""
    return (
        (event.side == c"B") == (order.direction > 0)
        and event.price == order.price
        and 0 < <int64_t>event.size <= order.shown
    )


cdef int compare_serials(const void* one, const void* other) noexcept nogil:
    cdef int64_t difference = (<OpenOrder**>one)[0].serial - (<OpenOrder**>other)[0].serial
    return (difference > 0) - (difference < 0)
