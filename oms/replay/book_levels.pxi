"""Infers orders from the changes of price levels and from trades.

Included by book.pyx. level_orders.py has the rules. Prices are positive here, so the sign of a key
is its direction.
"""

cdef enum QueueModel:
    CAUTIOUS
    PROPORTIONAL
    HOPEFUL

cdef enum:
    EXACT_ORDERS_MAX = 8  # In a longer queue, `proportional` cancels in steps.
    STEPS_PER_LEVEL = 100  # A step is at most this part of the level's size.
    AHEAD_MAX = 1 << 16  # changes that are searched for the update of one level

# After a silence, as at an opening, trades can precede the next update by far more.
cdef int64_t SILENCE_NS_MIN = 30_000_000_000
cdef int64_t FIRST_UPDATE_NS_MAX = 60_000_000_000


@cython.final
cdef class LaterUpdates:
    """All changes of a feed, in which the updates after a trade are looked up."""

    cdef const int64_t[:] times_ns, sizes
    cdef int64_t[:] prices  # A skipped trade gets the price 0.
    cdef const uint8_t[:] kinds
    cdef const int8_t[:] directions
    cdef int64_t within_ns
    cdef int64_t updated_ns  # the time of the last update that was played
    cdef bint needs_removal

    def __cinit__(self, changes, *, int64_t within_ns, bint needs_removal):
        if len({len(column) for column in changes}) != 1:
            raise ValueError("the columns of the changes have different lengths")
        self.times_ns, self.kinds, self.directions, self.prices, self.sizes = changes
        self.within_ns, self.needs_removal = within_ns, needs_removal

    cdef bint leave_untouched(self, Level* level, Py_ssize_t trade, bint can_be_stale) noexcept:
        """Whether the data goes on after the row `trade`, and shows no effect on the level."""
        cdef int64_t key, size = level.stated, within_ns = self.within_ns
        cdef Py_ssize_t row, count = self.kinds.shape[0]
        cdef bint goes_on = False
        if self.times_ns[trade] - self.updated_ns >= SILENCE_NS_MIN:
            within_ns = max(within_ns, FIRST_UPDATE_NS_MAX)
        for row in range(trade + 1, count):
            if self.times_ns[row] != self.times_ns[row - 1] and self.is_touched(level, size):
                return False
            if self.times_ns[row] - self.times_ns[trade] > within_ns:
                return True
            if row - trade > AHEAD_MAX:
                return False
            goes_on |= self.kinds[row] != TRADE
            key = self.prices[row] * self.directions[row]
            if self.kinds[row] == LEVEL:
                if key == level.key:
                    size = self.sizes[row]
                elif can_be_stale and self.directions[row] != level.direction:
                    if key and self.sizes[row] and -key <= level.key:
                        return False
            elif self.kinds[row] == EDGE:
                if self.directions[row] == level.direction and (not key or key < level.key):
                    size = 0
            elif self.kinds[row] != TRADE:  # A snapshot removes the levels that it does not repeat.
                size = 0
        return goes_on and not self.is_touched(level, size)

    cdef inline bint is_touched(self, Level* level, int64_t size) noexcept:
        return not size or (size != level.stated and not self.needs_removal)


@cython.final
cdef class LevelBook(MessageBook):
    """The inferred orders. See `Feed` for the arguments, and `Inferred` for the counts."""

    cdef QueueModel model
    cdef int64_t update_within_ns
    cdef bint has_stale_levels
    cdef OrderedMap update  # the new sizes by key
    cdef OrderedMap due  # when to compare a level with the data again, by key
    cdef uint64_t draws
    cdef LaterUpdates later  # None if every trade of the feed is one of its book
    cdef Py_ssize_t played  # changes
    cdef readonly uint64_t trades, displayed_trades, volume, displayed_volume, crossed, off_book

    def __cinit__(
        self, model, *, int64_t update_within_ns, bint has_stale_levels, int64_t order_max,
        LaterUpdates later=None,
    ):
        if not 0 < order_max <= ORDER_QTY_MAX:
            raise ValueError(f"an order cannot have the size {order_max}")
        self.order_max, self.later = order_max, later
        self.model = {"cautious": CAUTIOUS, "proportional": PROPORTIONAL, "hopeful": HOPEFUL}[model]
        self.update_within_ns, self.has_stale_levels = update_within_ns, has_stale_levels
        self.update, self.due = OrderedMap(), OrderedMap()

    def play(self, changes):
        """Return the messages for the next block of changes, without its last update."""
        cdef Rows rows = changes_of(changes)
        cdef Py_ssize_t row
        for row in range(rows.count):
            self.apply(<Change*>rows.at(row))
            self.played += 1
        return self.take_messages()

    def finish(self):
        """Return the messages of the last update."""
        self.end_update()
        return self.take_messages()

    cdef int apply(self, Change* change) except -1:
        if change.kind >= LEVEL and not change.price:
            return 0
        if self.update.count() and (change.time_ns != self.now_ns or change.kind == TRADE):
            self.end_update()
        self.now_ns = change.time_ns
        if self.later is not None and change.kind != TRADE:
            self.later.updated_ns = change.time_ns
        if change.kind == LEVEL:
            self.update.put(key_of(change.price, change.direction), change.size)
        elif change.kind == TRADE:
            self.trade(change.direction, change.price, change.size)
        elif change.kind == EDGE:
            self.move_edge(self.side(change.direction), key_of(change.price, change.direction))
        else:
            self.update.clear()
            self.presume_gone(self.bids, 0, self.bids.count())
            self.presume_gone(self.asks, 0, self.asks.count())
        return 0

    cdef int presume_gone(self, Side side, Py_ssize_t start, Py_ssize_t stop) except -1:
        """Remove these levels unless the update repeats them, which preserves their queues."""
        cdef Py_ssize_t place
        for place in range(start, stop):
            self.update.put(side.at(place).key, 0)
        return 0

    cdef int move_edge(self, Side side, int64_t key) except -1:
        cdef int64_t old = side.move_edge(key)
        cdef Py_ssize_t place
        cdef Pair* pending
        if side.edge >= old:
            return 0
        for place in range(self.update.count()):
            pending = self.update.at(place)
            if side.edge <= pending.key < old and pending.key * side.direction > 0:
                pending.value = 0
        return self.presume_gone(side, side.place_of(side.edge), side.place_of(old))

    cdef int end_update(self) except -1:
        """Give the levels their new sizes."""
        cdef Py_ssize_t place
        cdef Pair* pair
        cdef Level* level
        for place in range(self.due.count()):
            pair = self.due.at(place)
            if pair.value <= self.now_ns:
                level = self.side(pair.key).find(pair.key)
                if level:
                    self.update.setdefault(pair.key, level.stated)
        self.due.remove_up_to(self.now_ns)
        for place in range(self.update.count()):
            self.fall(self.update.at(place).key, self.update.at(place).value)
        for place in range(self.update.count()):
            if self.update.at(place).value:
                self.rise(self.update.at(place).key)
        return self.update.clear()

    cdef int fall(self, int64_t key, int64_t stated) except -1:
        """Record the stated size of a level, and cancel what exceeds it."""
        cdef Level* level = self.side(key).level(key) if stated else self.side(key).find(key)
        if not level:
            return 0
        level.stated = stated
        if stated < level.size:
            if self.model == CAUTIOUS or not stated:
                self.cancel_last(level, level.size - stated)
            elif self.model == HOPEFUL:
                self.take_first(level, level.size - stated, is_trade=False)
            else:
                self.cancel_evenly(level, level.size - stated)
        return self.forget_if_empty(level)

    cdef int cancel_evenly(self, Level* level, int64_t size) except -1:
        """Cancel `size` in equal steps that are spread evenly over the queue.

        With one step for each share, every order shrinks pro rata. In a long queue, that would take
        a message for each order, so the steps are larger. Their phase moves evenly from one fall to
        the next, so that their errors do not add up.
        """
        cdef int64_t due, part, total = level.size, end = 0, done = 0
        cdef int64_t steps = (size * STEPS_PER_LEVEL + total - 1) // total
        if level.count <= steps or level.count <= EXACT_ORDERS_MAX or steps > size:
            steps = size
        self.draws += 1
        cdef int128_t phase = (<int128_t>(self.draws * GOLDEN) * <int128_t>total) >> 64
        cdef Order* following = level.first
        cdef Order* order
        while following and done < size:
            order, following = following, following.after
            end += order.left
            due = <int64_t>(size * ((<int128_t>steps * end + phase) // total) // steps)
            part = min(max(due, size - (total - end)) - done, order.left)
            if part > 0:
                self.take(order, part, is_trade=False)
                done += part
        return 0

    cdef int rise(self, int64_t key) except -1:
        """Enter what a level lacks of its stated size, without crossing the book."""
        cdef Level* level = self.side(key).find(key)
        if not level or level.stated <= level.size:
            return 0
        cdef Side other = self.side(-key)
        cdef Py_ssize_t place
        cdef Level* crossed
        for place in reversed(range(other.place_of(-key), other.count())):
            crossed = other.at(place)
            if self.has_stale_levels:
                self.crossed += crossed.size > 0
                self.fall(crossed.key, 0)
            elif crossed.size:
                self.crossed += not self.due.has(key)
                return self.due.put(key, self.now_ns)
        return self.raise_to(level, level.stated)

    cdef int trade(self, int direction, int64_t price, int64_t size) except -1:
        cdef int64_t part, lacking = size
        if self.later is not None and (
            (direction >= 0 and self.passes_untouched(self.bids, price))
            or (direction <= 0 and self.passes_untouched(self.asks, -price))
        ):
            self.off_book += 1
            self.later.prices[self.played] = 0
            return 0
        if direction:
            lacking = self.trade_displayed(self.side(direction), key_of(price, direction), size)
        self.trades += 1
        self.displayed_trades += not lacking
        self.volume += size
        self.displayed_volume += size - lacking
        while lacking:
            part = min(lacking, self.order_max)
            self.write(EXECUTE_HIDDEN, direction, part, 0, price)
            lacking -= part
        return 0

    cdef bint passes_untouched(self, Side side, int64_t key) noexcept:
        """Whether a trade at `key` passes a level in view that the next updates leave as it is."""
        cdef Py_ssize_t place
        cdef Level* level
        for place in reversed(range(side.count())):
            level = side.at(place)
            if level.key <= key or level.key < side.edge:
                break
            if level.size and self.later.leave_untouched(level, self.played, self.has_stale_levels):
                return True
        return False

    cdef int64_t trade_displayed(self, Side side, int64_t key, int64_t size) except -1:
        """Empty the better levels, execute the level at `key`, and return what it lacks."""
        cdef int64_t lacking = size
        cdef int128_t due_ns = <int128_t>self.now_ns + self.update_within_ns
        cdef Py_ssize_t place
        cdef Level* level
        for place in reversed(range(side.place_of(key), side.count())):
            level = side.at(place)
            self.due.put(level.key, <int64_t>due_ns if due_ns < INT64_MAX else INT64_MAX)
            if level.key == key:
                lacking = self.take_first(level, size, is_trade=True)
            else:
                self.cancel_last(level, level.size)
        return lacking
