"""A strategy's place in a recorded day: its commands under way, its orders and its fills.

Included by engine.pyx, and used by strategy.pxi and oms/lab/backtest/seat.py. The strategy sees the
present state of the venue, and its commands arrive one round trip later. With constant delays this
equals a delay in each direction, so nothing can be seen too early. A recorded entry goes before a
command with the same time. This file never decides anything about an order.
"""

from cpython.bytearray cimport PyByteArray_FromStringAndSize
from cpython.exc cimport PyErr_CheckSignals
from libc.stdlib cimport realloc

from oms._core.books.order_pool cimport ORDER_HAS_RESERVE, ORDER_HIDDEN
from oms._core.state.ledger cimport position_find

cdef enum:
    UNDER_WAY_MAX = 65536  # commands that were sent and have not arrived
    STEPS_AFTER_END_MAX = 1000
    MARKET_PRICE = 0x7FFFFFFF  # The OUCH gateway writes this price for a market order.

cdef enum:  # The events that can end a step early.
    WAKE_BOOK = 1
    WAKE_BEST = 2
    WAKE_FILL = 4

cdef enum:  # ORDER_STATES of oms/lab/backtest/runner.py has the same states.
    SENT_UNDER_WAY = 0
    SENT_OPEN = 1
    SENT_FILLED = 2
    SENT_CANCELED = 3
    SENT_REJECTED = 4

cdef struct Rows:  # A growing array.
    uint8_t* data
    uint64_t size  # in bytes
    uint64_t capacity

cdef struct CommandEntry:
    BatchHeader header  # Its time is that of the arrival.
    OrderRecord record

# oms/lab/backtest/seat.py has the same two rows for numpy, and oms/lab/backtest/runner.py describes
# them.
cdef struct SentOrder:
    int64_t id, sent_ns, time_ns, instrument_id, side, price, qty, tif, post_only
    int64_t filled, state, ended_ns, reason, order_id, cancel_ns, kept_qty, reduced_to

cdef struct OwnFill:
    int64_t time_ns, id, instrument_id, side, price, qty, fee, is_passive, match_id

cdef struct Print:  # A trade or an own fill, as a strategy sees it.
    int64_t time_ns, id, side, price, qty

cdef struct RecentPrint:
    Print shown  # Its price is not yet in ticks, and the id of a trade is 0.
    int64_t instrument_id

cdef struct BestPrices:
    int64_t bid, ask


cdef class Clock:
    """The simulated time, which the compiled loop advances without the interpreter."""

    cdef public int64_t now_ns


@cython.final
cdef class Seat:
    """The state that the `Strategy` objects of all instruments share."""

    cdef State* state
    cdef Engine engine
    cdef Tape tape
    cdef Clock clock
    cdef object host
    cdef list calls  # The venue's timed calls.
    cdef dict members  # The venue's connections, of which this seat is one.
    cdef OrderRecord signed  # The fields that all commands share.
    cdef uint32_t account_id
    cdef int64_t round_trip_ns, back_ns, first_id, order_count
    cdef Rows commands, sent, own_fills, recent, open_ids, best
    cdef bint is_keeping  # Whether the next three arrays are filled.
    cdef Rows kept  # The commands that `run_alone` has applied.
    cdef Rows executions, own_events  # See outcomes.pxi.
    cdef uint32_t last_account_id  # That of the last execution in `own_events`.
    cdef readonly bint has_seen_trip  # Whether a daily limit has tripped any account.
    cdef uint64_t arrived  # The bytes of `commands` that have been applied.
    cdef int wake_on, woken, steps_after_end
    cdef bint has_log, is_open_ended
    cdef public object book_fills  # It values fills if the venue's account cannot, or is None.
    cdef bint is_booked  # Whether the next three fields are up to date.
    cdef uint64_t booked_size  # The bytes of `own_fills` that `book_fills` has received.
    cdef int64_t booked_units  # What these fills have added to the account, in the venue's units.
    cdef double booked_cash  # What they are worth by the terms of their instruments.
    cdef readonly int64_t rejected, self_trades
    cdef readonly tuple first_rejection
    cdef public object failure
    cdef public tuple strategies

    def __cinit__(
        self, Engine engine not None, Tape tape not None, Clock clock not None, host,
        list calls not None, dict members not None, *, uint32_t session_id, uint32_t account_id,
        uint16_t policy, int64_t round_trip_ns, int64_t back_ns, bint has_log,
    ):
        cdef const Session* session = session_of(&engine.state, session_id)
        if session == NULL or not has_account(&engine.state, account_id):
            raise ValueError(f"there is no session {session_id} with an account {account_id}")
        self.engine, self.state, self.tape, self.clock = engine, &engine.state, tape, clock
        self.host, self.calls, self.members = host, calls, members
        self.account_id, self.first_id = account_id, <int64_t>session.last_user_ref_num + 1
        self.round_trip_ns, self.back_ns, self.has_log = round_trip_ns, back_ns, has_log
        self.signed.session_id, self.signed.conn_epoch = session_id, session.conn_epoch
        self.signed.client_seq, self.signed.not_after_ns = session.client_seq, INT64_MAX
        self.signed.policy = policy
        self.strategies = ()
        tape.seat = self

    def __dealloc__(self):
        free(self.commands.data)
        free(self.kept.data)
        free(self.executions.data)
        free(self.own_events.data)
        free(self.sent.data)
        free(self.own_fills.data)
        free(self.recent.data)
        free(self.open_ids.data)
        free(self.best.data)

    def orders(self):
        return PyByteArray_FromStringAndSize(<char*>self.sent.data, self.sent.size)

    def fills(self):
        return PyByteArray_FromStringAndSize(<char*>self.own_fills.data, self.own_fills.size)

    def start_keeping(self, bytearray earlier_events not None):
        note_earlier_outcomes(self, earlier_events)
        self.is_keeping = True

    def kept_outcomes(self):
        return (
            _bytes_of(self.executions.data, self.executions.size),
            _bytes_of(self.own_events.data, self.own_events.size),
        )

    def kept_commands(self):
        return _bytes_of(self.kept.data, self.kept.size)

    def resend(self, bytes commands not None):
        cdef const CommandEntry* entries = <const CommandEntry*>PyBytes_AS_STRING(commands)
        cdef uint64_t i
        for i in range(len(commands) // sizeof(CommandEntry)):
            memcpy(add_row(&self.commands, sizeof(CommandEntry)), &entries[i], sizeof(CommandEntry))

    @property
    def next_ns(self):
        return next_command_ns(self)

    def take_command(self):
        require_state(self.state)
        if self.arrived == self.commands.size:
            raise IndexError("no command is on its way")
        return _bytes_of(arriving_command(self), sizeof(CommandEntry))

    def is_step_over(self):
        return is_step_over(self, next_entry(self.tape))


cdef void* add_row(Rows* rows, uint64_t size) except NULL:
    """Append a row of zeros. The addresses of earlier rows may change."""
    reserve_row(rows, size)
    rows.size += size
    return memset(rows.data + rows.size - size, 0, size)


cdef inline int reserve_row(Rows* rows, uint64_t size) except -1:
    """Make sure that the next `add_row` cannot fail."""
    cdef uint64_t capacity = 2 * rows.capacity + 64 * size
    cdef void* data
    if rows.size + size > rows.capacity:
        data = realloc(rows.data, capacity)
        if data == NULL:
            raise _lack_of_memory()
        rows.data, rows.capacity = <uint8_t*>data, capacity
    return 0


cdef int step_seat(Seat seat, int64_t duration_ns, int wake_on) except -1:
    """Let time pass; a duration of 0 has no limit. Returns whether the recording continues."""
    cdef int64_t until_ns = seat.clock.now_ns + duration_ns if duration_ns else TIMESTAMP_MAX
    PyErr_CheckSignals()
    require_state(seat.state)
    if seat.failure is not None:
        raise seat.failure
    seat.recent.size = 0
    seat.wake_on, seat.woken, seat.is_open_ended = wake_on, 0, duration_ns == 0
    if wake_on & WAKE_BEST:
        has_new_best(seat)
    if len(seat.calls) or len(seat.members) > 1:
        seat.host.run_with_others(until_ns)
    elif seat.has_log:
        seat.tape.log, seat.tape.events = seat.host.open_log()
        seat.tape.has_log = True
        try:
            run_or_abandon(seat, until_ns)
        finally:
            seat.host.close_log()
    else:
        if seat.tape.has_log or seat.tape.log is None:
            seat.tape.log, seat.tape.has_log, seat.tape.events = bytearray(), False, None
        run_or_abandon(seat, until_ns)
    seat.wake_on = 0
    if not is_after_recording(seat.tape, next_entry(seat.tape)):
        return 1
    seat.steps_after_end += 1
    if seat.steps_after_end > STEPS_AFTER_END_MAX:
        raise RuntimeError(
            f"step was called {STEPS_AFTER_END_MAX:,} times after the end of the recording: "
            "leave the loop when it returns False, as in `while s.step(ms=100):`"
        )
    return 0


cdef int run_or_abandon(Seat seat, int64_t until_ns) except -1:
    try:
        return run_alone(seat, until_ns)
    except MemoryError:
        return fail_in_play(seat.state)


cdef int run_alone(Seat seat, int64_t until_ns) except -1:
    """Do what `Venue.run` of oms/lab/venue.py does when the venue has no other connection."""
    cdef State* state = seat.state
    cdef Tape tape = seat.tape
    cdef const BatchHeader* header = next_entry(tape)
    cdef int64_t command_ns, due_ns
    while not is_step_over(seat, header):
        command_ns, due_ns = next_command_ns(seat), next_due_ns(state)
        due_ns = due_ns if due_ns else INT64_MAX
        if header != NULL and header.timestamp_ns <= min(until_ns, command_ns, due_ns):
            play_next(state, tape, header)
        elif due_ns <= min(until_ns, command_ns):
            play_without_commands(state, tape, due_ns)
            finish_work(state, tape)
        elif command_ns <= until_ns:
            if seat.is_keeping:
                memcpy(
                    add_row(&seat.kept, sizeof(CommandEntry)), seat.commands.data + seat.arrived,
                    sizeof(CommandEntry),
                )
            play_entry(state, tape, &arriving_command(seat).header, False)
            finish_work(state, tape)
        else:
            seat.clock.now_ns = max(seat.clock.now_ns, until_ns)
            break
        seat.clock.now_ns = max(seat.clock.now_ns, state.numbers.last_timestamp)
        header = next_entry(tape)
    return 0


cdef inline bint is_step_over(Seat seat, const BatchHeader* header) noexcept:
    """Whether a step ends before its time. It never ends between messages of the same time."""
    if not is_after_recording(seat.tape, header):
        return seat.woken & seat.wake_on and header.timestamp_ns > seat.clock.now_ns
    return seat.woken & seat.wake_on or (seat.is_open_ended and seat.arrived == seat.commands.size)


cdef inline int64_t next_command_ns(Seat seat) noexcept:
    if seat.arrived == seat.commands.size:
        return INT64_MAX
    return (<const CommandEntry*>(seat.commands.data + seat.arrived)).header.timestamp_ns


cdef CommandEntry* arriving_command(Seat seat) noexcept:
    """Take the next command from the queue. A sale beyond the position becomes a short sale."""
    cdef const State* state = seat.state
    cdef CommandEntry* entry = <CommandEntry*>(seat.commands.data + seat.arrived)
    cdef const Position* position
    cdef uint32_t slot
    seat.arrived += sizeof(CommandEntry)
    entry.header.timestamp_ns = max(entry.header.timestamp_ns, state.numbers.last_timestamp + 1)
    if entry.record.side == SIDE_SELL:
        slot = position_find(&state.positions, seat.account_id, entry.record.instrument_id)
        position = &state.positions.positions[slot]
        if slot == 0 or entry.record.order_qty > position.qty - held_qty(position):
            entry.record.side = SIDE_SELL_SHORT
    return entry


cdef int finish_work(State* state, Tape tape) except -1:
    while is_work_pending(state):
        play_without_commands(state, tape, 0)
    return look_at_best(state, tape)


cdef int play_without_commands(State* state, Tape tape, int64_t time_ns) except -1:
    cdef BatchHeader header
    memset(&header, 0, sizeof(BatchHeader))
    header.marker, header.version = BATCH_MARKER, BATCH_VERSION
    header.timestamp_ns = max(time_ns, state.numbers.last_timestamp + 1)
    return play_entry(state, tape, &header, False)


cdef int read_events(Seat seat) except -1:
    """Read the events of the last entry. It is called for each entry, before the next one."""
    cdef const State* state = seat.state
    cdef const EventRecord* event
    cdef uint64_t i
    for i in range(state.buffer.count):
        event = &state.buffer.events[i]
        if is_outcome(event.kind) and seat.is_keeping:
            note_outcome(seat, event)
        if event.kind == EVENT_TRADE or event.kind == EVENT_AUCTION_TRADE:
            add_print(seat, event, 0)
        elif event.kind == EVENT_ACCOUNT_TRIPPED:
            seat.has_seen_trip = True
        elif event.session_id != seat.signed.session_id:
            if event.kind <= EVENT_ORDER_EXECUTED:
                seat.woken |= WAKE_BOOK
        elif event.kind <= EVENT_CANCEL_REJECTED:
            read_own_event(seat, event, i)
        elif event.kind == EVENT_TRADE_BUSTED:
            remove_fill(seat, event)
    if seat.wake_on & WAKE_BEST and has_new_best(seat):
        seat.woken |= WAKE_BEST
    return 0


cdef int read_own_event(Seat seat, const EventRecord* event, uint64_t place) except -1:
    cdef SentOrder* order = sent_order(seat, event.user_ref_num)
    if event.kind == EVENT_ORDER_EXECUTED:
        add_fill(seat, event)
    if order == NULL:  # The session entered it before the strategy began.
        return 0
    if event.kind == EVENT_CANCEL_REJECTED:
        order.cancel_ns = 0 if order.state == SENT_OPEN else order.cancel_ns
    elif event.kind == EVENT_ORDER_REJECTED:
        order.state, order.reason, order.ended_ns = SENT_REJECTED, event.reason, event.timestamp_ns
        seat.rejected += 1
        if seat.first_rejection is None:
            seat.first_rejection = (order.id, seat.engine.events(), place * EVENT_BYTES)
    elif event.kind == EVENT_ORDER_ACCEPTED:
        order.state, order.order_id = SENT_OPEN, <int64_t>event.order_id
    else:
        order.filled += event.qty if event.kind == EVENT_ORDER_EXECUTED else 0
        if event.leaves_qty == 0:
            order.state = SENT_FILLED if event.kind == EVENT_ORDER_EXECUTED else SENT_CANCELED
            order.ended_ns = event.timestamp_ns
    return 0


cdef int add_fill(Seat seat, const EventRecord* event) except -1:
    cdef OwnFill* fill = <OwnFill*>add_row(&seat.own_fills, sizeof(OwnFill))
    fill.time_ns, fill.id = event.timestamp_ns, event.user_ref_num
    fill.instrument_id, fill.side = event.instrument_id, 1 if event.side == SIDE_BUY else -1
    fill.price, fill.qty = event.price, event.qty
    fill.match_id, fill.fee = <int64_t>event.cl_ord_id[0], <int64_t>event.cl_ord_id[1]
    fill.is_passive = event.reason == LIQUIDITY_ADDED or event.reason == LIQUIDITY_HIDDEN
    if seat.own_fills.size > sizeof(OwnFill) and (fill - 1).match_id == fill.match_id:
        seat.self_trades += 1
    seat.woken |= WAKE_FILL
    seat.is_booked = False
    return add_print(seat, event, event.user_ref_num)


cdef void remove_fill(Seat seat, const EventRecord* event) noexcept:
    """Remove the fills of a trade that was busted."""
    cdef OwnFill* fills = <OwnFill*>seat.own_fills.data
    cdef SentOrder* order
    cdef uint64_t i, kept = 0
    for i in range(seat.own_fills.size // sizeof(OwnFill)):
        if fills[i].match_id != <int64_t>event.cl_ord_id[0]:
            fills[kept] = fills[i]
            kept += 1
            continue
        order = sent_order(seat, fills[i].id)
        if order != NULL:
            order.filled -= fills[i].qty
    seat.self_trades -= seat.own_fills.size == (kept + 2) * sizeof(OwnFill)
    seat.own_fills.size = kept * sizeof(OwnFill)
    seat.is_booked, seat.booked_size = False, 0


cdef int book_new_fills(Seat seat) except -1:
    rows = PyByteArray_FromStringAndSize(
        <char*>seat.own_fills.data + seat.booked_size, seat.own_fills.size - seat.booked_size
    )
    is_first = seat.booked_size == 0
    seat.booked_size = 0  # If this call fails halfway, the next one begins again.
    seat.booked_units, seat.booked_cash = seat.book_fills(rows, is_first=is_first)
    seat.is_booked, seat.booked_size = True, seat.own_fills.size
    return 0


cdef int add_print(Seat seat, const EventRecord* event, int64_t id) except -1:
    cdef RecentPrint* row = <RecentPrint*>add_row(&seat.recent, sizeof(RecentPrint))
    row.instrument_id = event.instrument_id
    row.shown.time_ns, row.shown.id = event.timestamp_ns, id
    row.shown.price, row.shown.qty = event.price, event.qty
    if event.kind != EVENT_AUCTION_TRADE:
        row.shown.side = 1 if event.side == SIDE_BUY else -1
    return 0


cdef bint has_new_best(Seat seat) except -1:
    """Whether a best price of any instrument has changed since the last call."""
    cdef uint32_t i, count = seat.state.numbers.instrument_count
    cdef BestPrices* seen
    cdef int64_t bid, ask
    cdef bint is_new = False
    while seat.best.size < count * sizeof(BestPrices):
        add_row(&seat.best, sizeof(BestPrices))
    seen = <BestPrices*>seat.best.data
    for i in range(count):
        bid = best_of_others(seat.state, seat.tape, i + 1, BOOK_BIDS)
        ask = best_of_others(seat.state, seat.tape, i + 1, BOOK_ASKS)
        is_new |= bid != seen[i].bid or ask != seen[i].ask
        seen[i].bid, seen[i].ask = bid, ask
    return is_new


cdef inline SentOrder* sent_order(Seat seat, int64_t id) noexcept:
    """The order with that id, or NULL if the strategy has not sent one."""
    if not seat.first_id <= id < seat.first_id + seat.order_count:
        return NULL
    return <SentOrder*>seat.sent.data + (id - seat.first_id)


cdef int64_t send_order(
    Seat seat, uint32_t instrument_id, int64_t side, int64_t price, int64_t qty, int64_t tif,
    bint post_only,
) except -1:
    """Send a new order, and return its id. `side` is 1 or -1, and a price of 0 means market."""
    cdef int64_t id = seat.first_id + seat.order_count
    cdef OrderRecord* record
    cdef SentOrder* order
    reserve_row(&seat.sent, sizeof(SentOrder))  # Without memory, nothing at all is sent.
    reserve_row(&seat.open_ids, sizeof(int64_t))
    record = add_command(seat, COMMAND_NEW_ORDER, id)
    record.account_id, record.instrument_id = seat.account_id, instrument_id
    record.side = SIDE_BUY if side > 0 else SIDE_SELL
    record.ord_type = TYPE_LIMIT if price else TYPE_MARKET
    record.price, record.order_qty = price if price else <int64_t>MARKET_PRICE, <uint32_t>qty
    record.time_in_force, record.post_only = <uint8_t>tif, POST_ONLY_CANCEL if post_only else 0
    record.display, record.capacity, record.iso, record.cross_type = c"Y", c"P", c"N", c"N"
    order = <SentOrder*>add_row(&seat.sent, sizeof(SentOrder))
    seat.order_count += 1
    order.id, order.instrument_id, order.side = id, instrument_id, side
    order.price, order.qty, order.tif, order.post_only = price, qty, tif, post_only
    order.sent_ns = seat.clock.now_ns + seat.back_ns
    order.time_ns = seat.clock.now_ns + seat.round_trip_ns
    (<int64_t*>add_row(&seat.open_ids, sizeof(int64_t)))[0] = id
    return id


cdef int send_cancel(Seat seat, SentOrder* order) except -1:
    """Send a cancel, unless the order has ended or a cancel is under way."""
    if order.state <= SENT_OPEN and order.cancel_ns == 0:
        add_command(seat, COMMAND_CANCEL_ORDER, order.id)
        order.cancel_ns = seat.clock.now_ns + seat.round_trip_ns
    return 0


cdef int send_reduction(Seat seat, SentOrder* order, int64_t qty) except -1:
    """Reduce an order to an open quantity. It keeps its place in the queue."""
    add_command(seat, COMMAND_CANCEL_ORDER, order.id).order_qty = <uint32_t>(order.filled + qty)
    order.reduced_to = order.filled + qty
    return 0


cdef int send_cancels(Seat seat, uint32_t instrument_id) except -1:
    """Cancel the orders of an instrument."""
    cdef SentOrder* order
    cdef uint64_t i
    for i in range(count_open(seat)):
        order = sent_order(seat, (<int64_t*>seat.open_ids.data)[i])
        if order.instrument_id == instrument_id:
            send_cancel(seat, order)
    return 0


cdef int cancel_crossed_quotes(
    Seat seat, uint32_t instrument_id, int64_t side, int64_t price
) except -1:
    """Cancel the orders of `keep` with which an order of this side and price could trade."""
    cdef SentOrder* order
    cdef uint64_t i
    for i in range(count_open(seat)):
        order = sent_order(seat, (<int64_t*>seat.open_ids.data)[i])
        if (
            order.kept_qty and order.side != side and order.instrument_id == instrument_id
            and side * (price - order.price) >= 0
        ):
            send_cancel(seat, order)
    return 0


cdef uint64_t count_open(Seat seat) noexcept:
    """Drop the ended orders from `open_ids`, and return the number of the others."""
    cdef int64_t* ids = <int64_t*>seat.open_ids.data
    cdef uint64_t i, kept = 0
    for i in range(seat.open_ids.size // sizeof(int64_t)):
        ids[kept] = ids[i]
        kept += sent_order(seat, ids[i]).state <= SENT_OPEN
    seat.open_ids.size = kept * sizeof(int64_t)
    return kept


cdef OrderRecord* add_command(Seat seat, uint8_t kind, int64_t id) except NULL:
    cdef uint64_t waiting = seat.commands.size - seat.arrived
    cdef CommandEntry* entry
    require_state(seat.state)
    if seat.failure is not None:
        raise seat.failure
    if waiting >= UNDER_WAY_MAX * sizeof(CommandEntry):
        raise RuntimeError(
            f"{UNDER_WAY_MAX:,} orders and cancels are on their way to the venue: call step, so "
            "that they arrive, before sending more"
        )
    if seat.arrived > waiting:  # The commands that have arrived leave room for those that wait.
        memcpy(seat.commands.data, seat.commands.data + seat.arrived, waiting)
        seat.commands.size, seat.arrived = waiting, 0
    entry = <CommandEntry*>add_row(&seat.commands, sizeof(CommandEntry))
    entry.header.marker, entry.header.version, entry.header.count = BATCH_MARKER, BATCH_VERSION, 1
    entry.header.timestamp_ns = seat.clock.now_ns + seat.round_trip_ns
    seat.signed.client_seq += 1
    entry.record = seat.signed
    entry.record.kind, entry.record.user_ref_num = kind, <uint32_t>id
    return &entry.record


cdef int64_t left_of(Seat seat, const SentOrder* order) noexcept:
    if order.state == SENT_OPEN:
        return seat.state.pool.orders[slot_of_sent(seat, order)].leaves
    return order.qty if order.state == SENT_UNDER_WAY else 0


cdef int64_t ahead_of(Seat seat, const SentOrder* order) noexcept:
    """The displayed quantity before an order at its price, or -1 if it is not in the book."""
    cdef uint32_t slot = slot_of_sent(seat, order) if order.state == SENT_OPEN else 0
    cdef int64_t qty = 0
    cdef uint32_t before
    if slot == 0:
        return -1
    before = seat.state.levels.levels[seat.state.pool.orders[slot].level].head
    while before and before != slot:
        qty += displayed_qty(seat.state, before)
        before = seat.state.pool.orders[before].next
    return qty


cdef inline uint32_t slot_of_sent(Seat seat, const SentOrder* order) noexcept:
    return slot_by_number(seat.state, seat.signed.session_id, <uint32_t>order.id)


cdef inline int64_t displayed_qty(const State* state, uint32_t slot) noexcept:
    cdef const Order* order = &state.pool.orders[slot]
    if order.flags & ORDER_HAS_RESERVE:
        return order.leaves - state.pool.reserves[slot].qty
    return 0 if order.flags & ORDER_HIDDEN else order.leaves
