"""`Strategy`: what a strategy sees of one instrument of a recorded day, and how it trades.

Included by engine.pyx. Python calls the methods, and numba calls `call_strategy`
(strategy_calls.pxi). Both go through the same functions, which check the arguments and convert
ticks and lots to the engine's units. seat.pxi has the state that all instruments share.
"""

from cpython.long cimport PyLong_AsLongLongAndOverflow
from cpython.number cimport PyIndex_Check, PyNumber_Index
from libc.math cimport NAN, llround

cdef enum:
    DEPTH_MAX = 10000
    STEP_S_MAX = 1000000000

# The words that an argument accepts, by the name of the argument.
STRATEGY_WORDS = {
    "side": {"BUY": 1, "SELL": -1},
    "tif": {"DAY": TIF_DAY, "GTC": TIF_GTC, "IOC": TIF_IOC, "FOK": TIF_FOK},
    "until": {"book": WAKE_BOOK, "best": WAKE_BEST, "fill": WAKE_FILL},
}
cdef dict _SIDES = STRATEGY_WORDS["side"]
cdef dict _TIFS = STRATEGY_WORDS["tif"]
cdef dict _WAKES = STRATEGY_WORDS["until"]


@cython.final
cdef class Strategy:
    """The market and the orders of a strategy in a recorded day.

    `RecordedDay.backtest` passes it to your function, and `RecordedDay.strategy` returns it. All
    prices are whole numbers of ticks, and all quantities are whole numbers of lots. Everything that
    it shows is as old as the delay from the venue, and everything that it sends takes the delay to
    the venue. In a day with several instruments, `s["MSFT"]` or `s[1]` is the same interface for
    another instrument.

    Attributes:
        symbol: The instrument.
        symbols: All instruments of the day.
        tick: One tick as a price of the data, for example 0.01.
        lot: One lot as a quantity of the data, for example 1 share or 0.001 coins.
        time_ns: The strategy's clock, in nanoseconds since 1970 UTC.
        bid: The best bid of others, or 0 if there is none.
        ask: The best ask of others, or 0 if there is none.
        mid: The midpoint of `bid` and `ask`, as a float. If one side is empty, it is the price of
            the other side. If both are empty, it is the last trade price, or NaN without a trade.
        is_trading: Whether the instrument trades continuously. It is false in a night, a gap, a
            halt or an auction, and after the end, although `bid` and `ask` keep their values.
        position: The quantity that was bought minus the quantity that was sold.
        cash: The change of the account's cash in the currency, after fees, for all instruments.
            Fills are valued by the `Terms` of their instruments.
        rejected: The number of orders that the venue has rejected, for all instruments.
        first_rejection: The first rejected order with the reason, or an empty string.
        self_trades: The number of trades between two of your own orders, for all instruments.
    """

    cdef Seat seat
    cdef uint32_t instrument_id
    cdef int64_t tick_size, lot_size, first_position, first_cash
    cdef double money_scale
    cdef dict depths  # The array and its address, by the number of levels.
    cdef object levels  # The array that `depth` returned last.
    cdef int64_t* cells
    cdef int64_t level_count
    cdef readonly str symbol
    cdef readonly double tick, lot

    def __cinit__(
        self, Seat seat not None, uint32_t instrument_id, str symbol, int64_t tick_size, *,
        double tick, double money_scale, int64_t lot_size=1, double lot=1,
    ):
        if not has_instrument(seat.state, instrument_id) or tick_size <= 0:
            raise ValueError(f"there is no instrument {instrument_id} with a tick of {tick_size}")
        if lot_size <= 0:
            raise ValueError(f"lot_size must be positive, not {lot_size}")
        self.lot_size, self.lot = lot_size, lot
        self.seat, self.instrument_id, self.symbol = seat, instrument_id, symbol
        self.tick_size, self.tick, self.money_scale = tick_size, tick, money_scale
        self.first_position, self.first_cash = position_of(self), balance_in(self)
        self.depths = {}

    def step(self, double seconds=0, double ms=0, ns=0, until=None):
        """Let simulated time pass.

        Args:
            seconds: The time to pass, in seconds. The three durations are added.
            ms: The time to pass, in milliseconds.
            ns: The time to pass, in nanoseconds.
            until: Return earlier, after an event in any instrument: "book" for any change of the
                orders of others, "best" for a new best price, or "fill" for a fill of your own.
                Without a duration, only this event or the end of the recording ends the step.

        Returns:
            False if the recording has ended, and True otherwise.

        Raises:
            ValueError: The duration is negative, or neither a duration nor `until` is given.
        """
        cdef int wake_on = 0 if until is None else word_of(until, "until", _WAKES)
        return take_step(self, seconds * 1e9 + ms * 1e6, whole(ns, "ns"), wake_on) != 0

    @property
    def time_ns(self):
        return self.seat.clock.now_ns + self.seat.back_ns

    @property
    def bid(self):
        require_state(self.seat.state)
        return best_ticks(self, BOOK_BIDS)

    @property
    def ask(self):
        require_state(self.seat.state)
        return best_ticks(self, BOOK_ASKS)

    @property
    def mid(self):
        require_state(self.seat.state)
        return mid_ticks(self)

    @property
    def is_trading(self):
        require_state(self.seat.state)
        return is_trading_now(self)

    @property
    def position(self):
        require_state(self.seat.state)
        return lots_held(self)

    @property
    def cash(self):
        require_state(self.seat.state)
        return cash_of(self)

    @property
    def rejected(self):
        return self.seat.rejected

    @property
    def first_rejection(self):
        return self.seat.host.describe_first_rejection()

    @property
    def self_trades(self):
        return self.seat.self_trades

    @property
    def symbols(self):
        return tuple([one.symbol for one in self.seat.strategies])

    def depth(self, levels=10):
        """Return the best price levels, without your own orders.

        Args:
            levels: The number of levels on each side, from 1 to 10,000.

        Returns:
            An integer array with four rows: the bid prices, the bid sizes, the ask prices and the
            ask sizes. The best level is first, and missing levels are 0. The next call overwrites
            the array, so copy it if you want to keep it.
        """
        require_state(self.seat.state)
        fill_depth(self, whole(levels, "levels"))
        return self.levels

    def trades(self):
        """Return the trades of the instrument during the last step, including your own.

        Returns:
            An array with the fields `time_ns` (at the venue), `id` (always 0), `side`, `price` and
            `qty`. `side` is 1 if the buyer took liquidity, -1 if the seller did, and 0 in an
            auction.
        """
        require_state(self.seat.state)
        return prints_of(self, False)

    def fills(self):
        """Return the fills of your orders in the instrument during the last step.

        Returns:
            An array with the fields `time_ns` (at the venue), `id` (the order), `side` (1 for a
            purchase and -1 for a sale), `price` and `qty`.
        """
        require_state(self.seat.state)
        return prints_of(self, True)

    def left(self, order):
        """Return the quantity of an order that is open or on its way to the venue.

        Args:
            order: The id of an order, or 0 or None for no order.

        Returns:
            The quantity, which is 0 once the order is filled, canceled or rejected.
        """
        require_state(self.seat.state)
        return left_by_id(self, id_of(order))

    def ahead(self, order):
        """Return the place of an order in the queue.

        Args:
            order: The id of an order, or 0 or None for no order.

        Returns:
            The displayed quantity before the order at its price, or -1 if it is not in the book.
        """
        require_state(self.seat.state)
        return ahead_by_id(self, id_of(order))

    def buy(self, price, qty, tif="DAY", bint post_only=False):
        """Send an order to buy. If the venue rejects it, `rejected` counts it.

        Args:
            price: The limit price in ticks, or None for a market order.
            qty: The quantity in lots. A lot is normally one share.
            tif: The time in force: "DAY", "GTC", "IOC" or "FOK". Only "GTC" outlasts a night.
            post_only: Whether the venue cancels the order instead of letting it take liquidity.

        Returns:
            The id of the order.

        Raises:
            TypeError: `price` or `qty` is not an integer.
            ValueError: An argument is out of range.
        """
        return enter_from_python(self, 1, price, qty, tif, post_only)

    def sell(self, price, qty, tif="DAY", bint post_only=False):
        """Send an order to sell. If the venue rejects it, `rejected` counts it.

        Args:
            price: The limit price in ticks, or None for a market order.
            qty: The quantity in lots. A lot is normally one share.
            tif: The time in force: "DAY", "GTC", "IOC" or "FOK". Only "GTC" outlasts a night.
            post_only: Whether the venue cancels the order instead of letting it take liquidity.

        Returns:
            The id of the order.

        Raises:
            TypeError: `price` or `qty` is not an integer.
            ValueError: An argument is out of range.
        """
        return enter_from_python(self, -1, price, qty, tif, post_only)

    def keep(self, order, side, price, qty):
        """Keep one DAY order at a price: leave it alone if it is there, and otherwise replace it.

        An open order with the same side and price is left alone while `qty` stays the same, even
        after a partial fill. A new `qty` becomes its open quantity: a reduction keeps the place in
        the queue, and an increase replaces the order. Any other open order is replaced.

        Before a new order is sent, the orders of `keep` that it would trade with are canceled.

        Args:
            order: The id that the last call returned, or 0 or None for no order.
            side: "BUY" or "SELL".
            price: The limit price in ticks.
            qty: The quantity in lots. With 0, the order is canceled and none is sent.

        Returns:
            The id of the order that is now kept, or 0 if `qty` is 0.

        Raises:
            TypeError: `price` or `qty` is not an integer.
            ValueError: An argument is out of range.
        """
        require_state(self.seat.state)
        return keep_order(
            self, id_of(order), word_of(side, "side", _SIDES), whole(price, "price"),
            whole(qty, "qty"),
        )

    def cancel(self, order):
        """Send a cancel. The order can still be filled until the cancel arrives.

        Args:
            order: The id of an order. An order that has ended, 0 and None are ignored.
        """
        cancel_by_id(self, id_of(order))

    def cancel_all(self):
        """Cancel all of your orders in the instrument, including those that are on their way."""
        send_cancels(self.seat, self.instrument_id)

    def __len__(self):
        return len(self.seat.strategies)

    def __getitem__(self, key):
        if isinstance(key, str):
            return instrument_at(self, place_of_symbol(self, key))
        return instrument_at(self, whole(key, "the index of an instrument"))

    def __repr__(self):
        if self.seat.state.room.is_abandoned:
            return f"<Strategy in {self.symbol}, whose market has run out of memory>"
        return f"<Strategy in {self.symbol}: position {self.position:+,}, cash {self.cash:,.2f}>"

    @property
    def _numba_type_(self):
        return self.seat.host.numba_type()


cdef inline int64_t whole(value, str name) except? -1:
    """Convert an integer argument. One that exceeds 64 bits fails the range check afterwards."""
    cdef int overflow = 0
    cdef int64_t number
    if type(value) is not int:
        if isinstance(value, bool) or not PyIndex_Check(value):
            raise TypeError(not_whole(name, repr(value)))
        value = PyNumber_Index(value)
    number = PyLong_AsLongLongAndOverflow(value, &overflow)
    return overflow * INT64_MAX if overflow else number


def not_whole(name, shown):
    if name != "price":
        return f"{name} must be an integer, not {shown}"
    return (
        f"price must be a whole number of ticks, not {shown}: convert an amount of currency with "
        "round(price / s.tick), or round a number of ticks with math.floor or math.ceil"
    )


cdef inline int64_t id_of(order) except? -1:
    return 0 if order is None else whole(order, "order")


cdef int word_of(word, str name, dict words) except? -1:
    code = words.get(word) if isinstance(word, str) else None
    if code is None:
        raise ValueError(f"{name} must be one of {', '.join(map(repr, words))}, not {word!r}")
    return code


cdef int take_step(Strategy view, double real_ns, int64_t whole_ns, int wake_on) except -1:
    cdef double total_ns = real_ns + whole_ns
    cdef int64_t duration_ns
    if not 0 <= total_ns <= STEP_S_MAX * 1e9:
        raise ValueError(f"a step must last 0 to {STEP_S_MAX:,} seconds, not {total_ns / 1e9}")
    if total_ns == 0 and wake_on == 0:
        raise ValueError('step needs a duration, as in step(ms=100), or an event: until="best"')
    duration_ns = llround(real_ns) + whole_ns
    return step_seat(view.seat, max(duration_ns, 1) if total_ns else 0, wake_on)


cdef inline int64_t in_ticks(Strategy view, int64_t price, uint32_t side) noexcept nogil:
    """Convert a price of the book. One between two ticks is rounded away from the market."""
    cdef uint32_t tick_size = <uint32_t>view.tick_size
    return <uint32_t>(price + (tick_size - 1 if side == BOOK_ASKS else 0)) // tick_size


cdef inline int64_t best_ticks(Strategy view, uint32_t side) noexcept nogil:
    cdef int64_t price = best_of_others(view.seat.state, view.seat.tape, view.instrument_id, side)
    return in_ticks(view, price, side)


cdef double mid_ticks(Strategy view) noexcept:
    cdef int64_t bid = best_ticks(view, BOOK_BIDS)
    cdef int64_t ask = best_ticks(view, BOOK_ASKS)
    cdef int64_t last = view.seat.state.instruments[view.instrument_id].last_price
    if bid or ask:
        return (bid + ask) / 2.0 if bid and ask else <double>(bid + ask)
    return <double>last / view.tick_size if last else NAN


cdef inline bint is_trading_now(Strategy view) noexcept:
    return view.seat.state.instruments[view.instrument_id].phase == PHASE_CONTINUOUS


cdef inline int64_t position_of(Strategy view) noexcept nogil:
    cdef const State* state = view.seat.state
    cdef uint32_t slot = position_find(&state.positions, view.seat.account_id, view.instrument_id)
    return state.positions.positions[slot].qty if slot else 0


cdef inline int64_t in_lots(Strategy view, int64_t qty) noexcept nogil:
    return qty // view.lot_size if view.lot_size > 1 else qty


cdef inline int64_t lots_held(Strategy view) noexcept nogil:
    return in_lots(view, position_of(view) - view.first_position)


cdef double cash_of(Strategy view) except? -1:
    cdef Seat seat = view.seat
    cdef int64_t change = balance_in(view) - view.first_cash
    if seat.book_fills is not None and not seat.is_booked:
        book_new_fills(seat)
    return (change - seat.booked_units) / view.money_scale + seat.booked_cash


cdef inline int64_t balance_in(Strategy view) noexcept:
    return view.seat.state.instruments[view.instrument_id].balances[view.seat.account_id].cash


cdef int fill_depth(Strategy view, int64_t count) except -1:
    cdef size_t address
    if not 1 <= count <= DEPTH_MAX:
        raise ValueError(f"levels must be 1 to {DEPTH_MAX:,}, not {count}")
    if count != view.level_count:
        if count not in view.depths:
            levels = view.seat.host.new_depth(count)
            view.depths[count] = levels, levels.ctypes.data
        view.levels, address = view.depths[count]
        view.cells, view.level_count = <int64_t*>address, count
    memset(view.cells, 0, 4 * count * sizeof(int64_t))
    fill_side(view, BOOK_BIDS, view.cells, view.cells + count)
    fill_side(view, BOOK_ASKS, view.cells + 2 * count, view.cells + 3 * count)
    return 0


cdef void fill_side(Strategy view, uint32_t side, int64_t* prices, int64_t* sizes) noexcept:
    cdef const State* state = view.seat.state
    cdef const uint8_t* is_own = view.seat.tape.is_own
    cdef bint has_own = len(view.seat.members) > 1 or (
        state.accounts[view.seat.account_id].live_orders != 0
    )
    cdef LevelWalk walk
    cdef uint32_t level, slot
    cdef int64_t qty, count = 0
    level_start(&walk, &state.levels, &state.instruments[view.instrument_id].book.ladders[side])
    while count < view.level_count:
        level = level_next(&walk)
        if level == 0:
            return
        qty = <int64_t>state.levels.levels[level].qty
        slot = state.levels.levels[level].head if has_own else 0
        while slot:
            if is_own[state.pool.orders[slot].session_id]:
                qty -= displayed_qty(state, slot)
            slot = state.pool.orders[slot].next
        if qty:
            prices[count] = in_ticks(view, state.levels.levels[level].price, side)
            sizes[count] = in_lots(view, qty)
            count += 1


cdef object prints_of(Strategy view, bint is_own):
    cdef bytearray rows = bytearray(copy_prints(view, is_own, NULL) * sizeof(Print))
    copy_prints(view, is_own, <Print*>PyByteArray_AS_STRING(rows))
    return view.seat.host.read_prints(rows)


cdef int64_t copy_prints(Strategy view, bint is_own, Print* target) noexcept:
    """Count the trades or the own fills of the last step, and copy them if there is a target."""
    cdef const RecentPrint* rows = <const RecentPrint*>view.seat.recent.data
    cdef int64_t count = 0
    cdef uint64_t i
    for i in range(view.seat.recent.size // sizeof(RecentPrint)):
        if rows[i].instrument_id == view.instrument_id and (rows[i].shown.id != 0) == is_own:
            if target != NULL:
                target[count] = rows[i].shown
                target[count].qty = in_lots(view, rows[i].shown.qty)
                target[count].price = (rows[i].shown.price + view.tick_size // 2) // view.tick_size
            count += 1
    return count


cdef SentOrder* order_by_id(Strategy view, int64_t id) except? NULL:
    """The order with that id, or NULL for the id 0."""
    cdef SentOrder* order = sent_order(view.seat, id)
    if order == NULL and id != 0:
        raise ValueError(f"there is no order {id}: pass an id that buy, sell or keep has returned")
    return order


cdef int64_t left_by_id(Strategy view, int64_t id) except -1:
    cdef const SentOrder* order = order_by_id(view, id)
    return in_lots_of(view, order, left_of(view.seat, order)) if id else 0


cdef int64_t ahead_by_id(Strategy view, int64_t id) except -2:
    cdef const SentOrder* order = order_by_id(view, id)
    cdef int64_t qty = ahead_of(view.seat, order) if id else -1
    return in_lots_of(view, order, qty) if qty > 0 else qty


cdef int64_t in_lots_of(Strategy view, const SentOrder* order, int64_t qty) except -1:
    """Convert to the lots of an order's instrument, which need not be that of `view`."""
    cdef Strategy one
    if order.instrument_id != view.instrument_id:
        for one in view.seat.strategies:
            if one.instrument_id == order.instrument_id:
                return in_lots(one, qty)
    return in_lots(view, qty)


cdef int cancel_by_id(Strategy view, int64_t id) except -1:
    return send_cancel(view.seat, order_by_id(view, id)) if id else 0


cdef int64_t enter_from_python(
    Strategy view, int64_t side, price, qty, tif, bint post_only
) except -1:
    cdef int64_t limit = 0 if price is None else checked_price(view, whole(price, "price"))
    return send_order(
        view.seat, view.instrument_id, side, limit, checked_qty(view, whole(qty, "qty")),
        word_of(tif, "tif", _TIFS), post_only,
    )


cdef int64_t keep_order(
    Strategy view, int64_t id, int64_t side, int64_t ticks, int64_t qty
) except -1:
    cdef SentOrder* order = order_by_id(view, id)
    cdef int64_t price
    if qty == 0:
        return cancel_by_id(view, id)
    price, qty = checked_price(view, ticks), checked_qty(view, qty)
    if order != NULL:
        if (
            order.state <= SENT_OPEN and order.cancel_ns == 0 and order.price == price
            and order.side == side and order.instrument_id == view.instrument_id
            and resize_kept(view.seat, order, qty)
        ):
            return id
        send_cancel(view.seat, order)
    cancel_crossed_quotes(view.seat, view.instrument_id, side, price)
    id = send_order(view.seat, view.instrument_id, side, price, qty, TIF_DAY, False)
    sent_order(view.seat, id).kept_qty = qty
    return id


cdef bint resize_kept(Seat seat, SentOrder* order, int64_t qty) except -1:
    """Give an order the quantity of `keep`. Returns False if it must be replaced for that."""
    cdef int64_t left
    if qty != (order.kept_qty or order.qty):
        left = left_of(seat, order)
        if order.reduced_to:  # The reduction may still be on its way.
            left = min(left, order.reduced_to - order.filled)
        if qty > left:
            return False
        if qty < left:
            send_reduction(seat, order, qty)
    order.kept_qty = qty
    return True


cdef inline int64_t checked_price(Strategy view, int64_t ticks) except -1:
    if not 1 <= ticks <= PRICE_MAX or ticks * view.tick_size > PRICE_MAX:
        raise ValueError(
            f"price must be 1 to {PRICE_MAX // view.tick_size:,} ticks of {view.tick}, not "
            f"{ticks:,}" + (" (bid and ask are 0 while their side is empty)" if ticks <= 0 else "")
        )
    return ticks * view.tick_size


cdef inline int64_t checked_qty(Strategy view, int64_t lots) except -1:
    cdef int64_t most = in_lots(view, ORDER_QTY_MAX)
    if not 1 <= lots <= most:
        raise ValueError(f"qty must be 1 to {most:,}, not {lots:,}")
    return lots * view.lot_size


cdef int64_t place_of_symbol(Strategy view, str symbol) except -1:
    cdef int64_t place
    cdef Strategy one
    for place in range(len(view.seat.strategies)):
        one = view.seat.strategies[place]
        if one.symbol == symbol:
            return place
    raise KeyError(f"there is no instrument {symbol!r}: the day has {', '.join(view.symbols)}")


cdef object instrument_at(Strategy view, int64_t place):
    if not 0 <= place < len(view.seat.strategies):
        raise IndexError(f"there is no instrument {place}: the day has {', '.join(view.symbols)}")
    return view.seat.strategies[place]
