"""Follows the recorded book of each instrument, and writes the steps that reproduce it.

Included by book.pyx, and called by oms/lab/backtest/day_tape.py. oms/lab/steps.py describes the
steps, their flags and their forms.
"""

cdef struct Step:
    int64_t time_ns
    int64_t price
    uint64_t detail
    uint32_t qty
    uint32_t user_ref_num
    uint32_t client_seq
    uint16_t form
    uint16_t flags

cdef enum:
    NAMED = 1
    MARKED = 2
    EXECUTION = 4
    CONTINUED = 8
    PHASE = 16
    CANCELS = 32
    EXPIRES = 64
    TIE_BREAK = 128

cdef enum:  # The further prices of a HALT message (oms/lab/backtest/closures.py).
    GAP = 2
    NIGHT = 3
    END = 4
    CALL = 5
    OPEN = 6
    LAST_QUOTE = 7

cdef enum:  # The form for selling follows the one for buying.
    FORM_ORDER = 0
    FORM_AGGRESSOR = 2
    FORM_CANCEL = 4
    FORM_HALT = 5
    FORM_RESUME = 6
    FORM_CALL = 7
    FORM_CLOSE = 8


@cython.final
cdef class StepWriter:
    """Collects the steps of all instruments, and numbers the orders and commands."""

    cdef Rows steps
    cdef uint32_t order_count, command_count, phase_count

    def __cinit__(self):
        self.steps = Rows(sizeof(Step))

    def finish(self):
        """Return the steps as an array of bytes."""
        return self.steps.take(self.steps.count, np.uint8)


def write_in_order(list books not None):
    """Write the loaded messages by time until a book has none left, and return that book.

    With equal times, the book that is listed first comes first.
    """
    cdef TapeBook book, earliest
    if not books or None in books:
        raise ValueError("a list of at least one book is required")
    while True:
        earliest = None
        for book in books:
            if book.row == book.rows.count:
                return book
            if earliest is None or book.next_ns() < earliest.next_ns():
                earliest = book
        earliest.apply_next()


@cython.final
cdef class TapeBook(SharedBook):
    """The book of one instrument. Below the price `fine_below`, its tick is 1.

    `has_hidden_sides` states whether the directions of hidden executions are true. Otherwise they
    are trusted from the first one that is not marked as a buy.
    """

    cdef StepWriter writer
    cdef int first_form
    cdef int64_t midnight_ns, tick, fine_below, lot
    cdef bint has_hidden_sides, is_halted, is_calling
    cdef int closure  # The form that has closed the market for a pause of the data, or 0.
    cdef int phase  # The form of the last phase.
    cdef Rows rows  # the loaded messages
    cdef Py_ssize_t row  # the next of them
    cdef Index swept  # the numbers of orders that traded without an execution, by order ID
    cdef readonly int64_t hidden, out_of_turn, crossing, halts, before_opening
    cdef readonly dict skipped  # the number of messages by reason

    def __cinit__(
        self, StepWriter writer not None, *, int first_form, int64_t midnight_ns, int64_t tick,
        int64_t fine_below, bint has_hidden_sides, int64_t lot=1,
    ):
        if tick <= 0 or not 0 <= first_form <= <int>UINT16_MAX - <int>FORM_CLOSE:
            raise ValueError(f"a book cannot have the tick {tick} and the form {first_form}")
        self.writer, self.first_form, self.midnight_ns = writer, first_form, midnight_ns
        self.tick, self.fine_below, self.has_hidden_sides = tick, fine_below, has_hidden_sides
        self.rows, self.swept, self.skipped = Rows(sizeof(Message)), Index(), {}
        self.phase, self.lot = FORM_RESUME, lot

    def load(self, messages):
        """Provide the next block of messages for `write_in_order`."""
        self.rows, self.row = messages_of(messages), 0

    cdef inline int64_t next_ns(self) noexcept:
        return <int64_t>(<int128_t>self.midnight_ns + (<Message*>self.rows.at(self.row)).time_ns)

    cdef int apply_next(self) except -1:
        cdef Message message = (<Message*>self.rows.at(self.row))[0]
        self.now_ns = self.next_ns()
        self.row += 1
        if message.kind == DELETE:
            return self.reduce(message.order_id, INT64_MAX)
        if message.kind == HALT:
            return self.change_phase(message.price)
        if not message.size:
            return self.skip("no_size")
        if message.kind == NEW:
            return self.enter(&message)
        if message.kind == REDUCE:
            return self.reduce(message.order_id, message.size)
        if message.kind == EXECUTE:
            return self.execute(&message)
        if message.kind == EXECUTE_HIDDEN:
            return self.execute_hidden(&message)
        return self.skip("auction")

    cdef int skip(self, str reason) except -1:
        self.skipped[reason] = self.skipped.get(reason, 0) + 1
        return 0

    cdef int enter(self, Message* message) except -1:
        cdef int direction = message.direction
        cdef int64_t key = key_of(message.price, direction), size = message.size
        self.send_order(FORM_ORDER + (direction < 0), message.price, size, NAMED, message.order_id)
        cdef int64_t number = self.writer.order_count
        cdef int64_t left = size - self.sweep(self.side(-direction), -key, size)
        self.crossing += left < size
        self.displace(message.order_id)
        if not left:
            return self.swept.put(message.order_id, number)
        cdef Part* part = <Part*>self.enqueue(self.side(direction).level(key), number, left)
        part.total = size
        return self.add_owner(message.order_id, part)

    cdef int reduce(self, int64_t order_id, int64_t size) except -1:
        cdef Owner* owner = <Owner*>self.by_id.get(order_id)
        cdef Part* part
        cdef int64_t number, shares
        if not owner:
            number = self.swept.pop(order_id)  # That order is open if a strategy traded instead.
            return self.send_cancel(number, 0, 0) if number else self.skip("earlier_cancel")
        size = min(size, owner.size)
        while size:
            part = owner.stakes.last.part
            shares = self.remove(owner.stakes.last, size)
            size -= shares
            part.total = part.total - shares if part.order.left else 0
            self.send_cancel(part.order.order_id, part.total, part.order.left)
        return 0

    cdef int execute(self, Message* message) except -1:
        cdef Owner* owner = <Owner*>self.by_id.get(message.order_id)
        cdef int64_t key, size = message.size
        if self.phase != FORM_RESUME:
            if owner:
                self.reduce(message.order_id, size)
            self.before_opening += not self.is_halted
            return self.skip("in_halt")
        if not owner:
            # The order is older than all others, so only a better price would have traded first.
            key = key_of(message.price, message.direction)
            self.send_unseen(self.side(message.direction), <int128_t>key + 1, size)
            return self.skip("earlier_execution")
        cdef Level* level = owner.stakes.first.part.order.level
        cdef Side side = self.side(level.direction)
        cdef int64_t traded, shown = min(size, owner.size)
        key = level.key
        if side.best_key() > key:
            # The better orders are probably stale. They trade, so the execution is not reproduced.
            traded = self.sweep(side, key + 1, shown)
            self.send_order(aggressor_form(side.direction), level.price, traded, EXECUTION, 0)
            self.reduce(message.order_id, traded)
            self.execute_front(level, owner, shown - traded, CONTINUED)
        else:
            self.out_of_turn += stake_of(<Part*>level.first, owner) == NULL
            self.execute_front(level, owner, shown, 0)
        if size > shown:
            self.send_unseen(side, key, size - shown)
        return 0

    cdef int execute_front(self, Level* level, Owner* owner, int64_t size, int flags) except -1:
        """Execute at most the owner's size at the front of its level."""
        cdef Part* front
        cdef Stake* stake
        cdef int64_t shares
        while size:
            front = <Part*>level.first
            stake = stake_of(front, owner)
            if not stake:
                stake = self.exchange_places(front, owner, size)
            shares = self.remove(stake, size)
            size -= shares
            self.send_order(
                aggressor_form(level.direction), level.price, shares, flags | MARKED | EXECUTION,
                mark_of(front.order.order_id, front.order.left),
            )
            flags = CONTINUED
        return 0

    cdef int execute_hidden(self, Message* message) except -1:
        cdef int direction = message.direction
        if direction < 0:
            self.has_hidden_sides = True
        if not (self.has_hidden_sides and direction in (1, -1)):
            direction = self.resting_side(message.price)
        if self.phase != FORM_RESUME:
            return self.skip("in_halt")
        if not direction or message.price <= 0:
            return self.skip("unknown_side")
        self.hidden += 1
        return self.send_unseen(self.side(direction), message.price * direction, message.size)

    cdef int resting_side(self, int64_t price) noexcept:
        """A trade below the midpoint had a resting buyer. Returns 0 if the side is unknown."""
        cdef Level* bid = self.bids.best()
        cdef Level* ask = self.asks.best()
        cdef int128_t above
        if bid and ask:
            above = 2 * <int128_t>price - bid.price - ask.price
            return (above < 0) - (above > 0)
        if bid and price <= bid.price:
            return 1
        return -1 if ask and price >= ask.price else 0

    cdef int64_t sweep(self, Side side, int64_t worst_key, int64_t size) except -1:
        """Remove what an order of that size and limit takes in the engine. Returns the shares."""
        cdef int64_t left = size
        cdef Part* front
        cdef Owner* owner
        while left and side.best_key() >= worst_key:
            front = <Part*>side.best().first
            owner = front.stakes.first.owner
            left -= self.remove(front.stakes.first, left)
            if not front.order.left and not owner.is_displaced:
                self.swept.put(owner.order_id, front.order.order_id)
        return size - left

    cdef int send_unseen(self, Side side, int128_t key, int64_t size) except -1:
        """Send the aggressor of an order that is not in the book.

        Its limit is a valid price that reaches no recorded order, so only a strategy can trade.
        """
        if key <= side.best_key():
            key = <int128_t>side.best_key() + 1
        cdef int128_t limit = key * side.direction
        cdef int64_t tick = 1 if limit < self.fine_below else self.tick
        if side.direction > 0:
            limit += tick - 1
        limit -= limit % tick
        if 0 < limit <= INT64_MAX:
            self.send_order(aggressor_form(side.direction), <int64_t>limit, size, 0, 0)
        return 0

    cdef int send_order(
        self, int form, int64_t price, int64_t qty, int flags, uint64_t detail
    ) except -1:
        cdef Step* step = self.add_step(form, &self.writer.command_count)
        self.writer.order_count += 1
        step.price, step.qty, step.user_ref_num = price, qty, self.writer.order_count
        step.flags, step.detail = flags, detail
        return 0

    cdef int send_cancel(self, int64_t number, int64_t total, int64_t left) except -1:
        """Reduce an order to `total`, of which at most `left` may remain open."""
        cdef Step* step = self.add_step(FORM_CANCEL, &self.writer.command_count)
        step.qty, step.user_ref_num = total, number
        step.flags, step.detail = MARKED if total else 0, mark_of(number, left)
        return 0

    cdef int change_phase(self, int64_t state) except -1:
        cdef int flags = CANCELS if state == GAP else EXPIRES if state == NIGHT else 0
        cdef int phase
        if state == LAST_QUOTE:  # No order has the number 0, so the step only extends the day.
            return self.send_cancel(0, 0, 0)
        if state == HALTED or state == RESUMED:
            self.halts += state == HALTED and not self.is_halted
            self.is_halted = state == HALTED
        elif state == GAP or state == NIGHT or state == END:
            self.closure = FORM_HALT if state == GAP else FORM_CLOSE
        elif state == CALL:
            self.closure, self.is_calling = 0, True
        elif state == OPEN:
            self.is_calling = False
        phase = FORM_HALT if self.is_halted else FORM_CALL if self.is_calling else FORM_RESUME
        phase = self.closure or phase
        if phase == FORM_RESUME and self.phase == FORM_CALL:
            self.end_auction()
        elif phase != self.phase or flags:
            self.add_step(phase, &self.writer.phase_count).flags = PHASE | flags
        self.phase = phase
        return 0

    cdef int end_auction(self) except -1:
        """Add one lot to each best price for the uncross.

        An order that takes exactly the best level would otherwise leave no surplus, and the engine
        would choose the price that is nearest to the last one from before the auction.
        """
        cdef uint32_t number, before = self.writer.order_count
        cdef Level* level
        cdef int direction
        for direction in (1, -1):
            level = self.side(direction).best()
            if level:
                self.send_order(FORM_ORDER + (direction < 0), level.price, self.lot, TIE_BREAK, 0)
        self.add_step(FORM_RESUME, &self.writer.phase_count).flags = PHASE
        for number in range(before + 1, self.writer.order_count + 1):
            self.send_cancel(number, 0, 0)
            (<Step*>self.writer.steps.at(self.writer.steps.count - 1)).flags = TIE_BREAK
        return 0

    cdef Step* add_step(self, int form, uint32_t* sequence) except NULL:
        """Add a step with the next sequence number of its session."""
        cdef Step* step = <Step*>self.writer.steps.append()
        sequence[0] += 1
        step[0] = Step(self.now_ns, 0, 0, 0, 0, sequence[0], self.first_form + form, 0)
        return step


cdef inline int aggressor_form(int resting_direction) noexcept:
    return FORM_AGGRESSOR + (resting_direction > 0)


cdef inline uint64_t mark_of(uint64_t number, uint64_t left) noexcept:
    return number << 32 | left
