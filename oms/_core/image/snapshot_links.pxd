"""Writes and reads a snapshot's sections for linked orders and daily limits (rule version 9).

These sections follow the orders and the trades. A link is written with the slots of its open
orders, and later parts refer to the link by the slot of one of its orders. A link's holds are not
stored, but computed again.
"""

from oms._core.books.dormant cimport released_add
from oms._core.books.link_table cimport (
    EntryFill, LINK_HAS_THREE, LINK_PLACE, LINK_SHAPE, Link, Member, first_leg, leg_slots,
    link_index, link_of, link_place, link_take, slot_at,
)
from oms._core.books.order_pool cimport ORDER_HAS_TERMS, ORDER_LINKED, Order
from oms._core.books.triggers cimport set_waiting
from oms._core.checks.link_holds cimport correct_holds
from oms._core.image.reader cimport Reader, expect, get, get_block, get_up_to
from oms._core.image.writer cimport Writer, put, put_block
from oms._core.layout.types cimport *
from oms._core.state.day_usage cimport DAY_LIMITS, DayLimits, has_day_limit, has_day_state
from oms._core.state.ledger cimport Account
from oms._core.state.state cimport State
from oms._core.state.trades cimport first_trade, link_of_fill, side_place, trade_find
from oms._core.trading.day_limits cimport count_from_now, known_day_fields

cdef enum:
    # The combined size of a balance's adjacent fields `day_loss` and `day_value`.
    DAY_AMOUNTS_BYTES = 32


cdef inline uint32_t leg_of(const State* state, const Link* link) noexcept nogil:
    """The slot of the link's first live leg."""
    cdef uint32_t slots[LINK_ORDERS_MAX]
    leg_slots(&state.links, &state.pool, link, slots)
    return slots[0]


cdef inline void write_links(Writer* writer, const State* state) noexcept nogil:
    """Write the groups of linked orders to a snapshot.

    The queue of links whose legs are due for release follows, and then the bustable fills of the
    links' entry orders.
    """
    cdef const Order* order
    cdef const Link* link
    cdef uint32_t slot, place, index, i
    put(writer, state.links.count)
    if state.links.count == 0:
        return
    for slot in range(1, state.pool.highest + 1):
        order = &state.pool.orders[slot]
        if not (order.leaves and order.flags & ORDER_LINKED):
            continue
        link = link_of(&state.links, &state.pool, order)
        if slot == leg_of(state, link):
            each(put, writer, link.link_id, link.closes)
            if state.numbers.rule_version >= RULES_GUARANTEES:
                each(put, writer, link.opened, link.entry_price)
                each(put, writer, link.given_stops[1], link.given_stops[2])
            for place in range(<uint32_t>LINK_ORDERS_MAX):
                put(writer, slot_at(&state.links, &state.pool, link, place))
    for i in range(1, state.numbers.instrument_count + 1):
        index = state.dormant[i].first_released
        while index:
            put(writer, leg_of(state, &state.links.links[index]))
            index = state.links.links[index].next
    put(writer, 0)
    write_entry_fills(writer, state)


cdef inline void write_entry_fills(Writer* writer, const State* state) noexcept nogil:
    cdef const Link* link
    cdef uint64_t match_id
    cdef uint32_t which
    for match_id in range(first_trade(state), state.numbers.match_id + 1):
        for which in range(2 if trade_find(state, match_id) != NULL else 0):
            link = link_of_fill(state, match_id, which)
            if link != NULL:
                each(put, writer, leg_of(state, link), match_id, which)
    put(writer, 0)


cdef inline void read_links(State* state, Reader* reader) noexcept nogil:
    cdef uint32_t count = <uint32_t>get_up_to(reader, state.pool.live)
    cdef uint64_t match_id
    cdef uint32_t which, _i
    cdef Link* link
    if count == 0:
        return
    for _i in range(count):
        read_link(state, reader)
        if not reader.is_sound:
            return
    link = get_link(state, reader)
    while link != NULL:
        expect(reader, first_leg(link.shape) and not link.has_entry and not link.is_released)
        if not reader.is_sound:
            return
        released_add(&state.dormant[link.instrument_id], &state.links, link)
        set_waiting(&state.triggers, link.instrument_id)
        link = get_link(state, reader)
    link = get_link(state, reader)
    while link != NULL:
        match_id = get(reader)
        which = <uint32_t>get_up_to(reader, 1)
        expect(reader, trade_find(state, match_id) != NULL)
        if not reader.is_sound:
            return
        state.entry_fills[side_place(state, match_id, which)] = EntryFill(
            match_id, link.link_id, link_index(&state.links, link)
        )
        link = get_link(state, reader)


cdef inline Link* get_link(State* state, Reader* reader) noexcept nogil:
    """Read an order slot from a snapshot, and return that order's link.

    Returns NULL for the 0 that ends a list, or if the snapshot is invalid.
    """
    cdef uint32_t slot = <uint32_t>get_up_to(reader, state.pool.highest)
    expect(reader, slot == 0 or state.links.members[slot].link != 0)
    return &state.links.links[state.links.members[slot].link] if slot and reader.is_sound else NULL


cdef inline void read_link(State* state, Reader* reader) noexcept nogil:
    cdef Link* link = link_take(&state.links)
    cdef uint32_t slots[LINK_ORDERS_MAX]
    cdef uint32_t place, slot
    link.link_id = get_up_to(reader, state.numbers.order_id)
    link.closes = <uint8_t>get_up_to(reader, 1)
    if state.numbers.rule_version >= RULES_GUARANTEES:
        link.opened = <int64_t>get_up_to(reader, ORDER_QTY_MAX)
        link.entry_price = <uint32_t>get_up_to(reader, PRICE_MAX)
        link.given_stops[1] = <uint32_t>get_up_to(reader, PRICE_MAX)
        link.given_stops[2] = <uint32_t>get_up_to(reader, PRICE_MAX)
    for place in range(<uint32_t>LINK_ORDERS_MAX):
        slot = <uint32_t>get_up_to(reader, state.pool.highest)
        if slot:
            read_member(state, reader, link, place, slot)
    expect(reader, link.link_id != 0 and leg_slots(&state.links, &state.pool, link, slots) != 0)
    if reader.is_sound:
        link.has_entry = first_leg(link.shape) and link.slots[0] != 0
        correct_holds(state, link)


cdef inline void read_member(
    State* state, Reader* reader, Link* link, uint32_t place, uint32_t slot
) noexcept nogil:
    """Attach the restored order at `slot` to its link as order `place`, and validate it.

    The order's `link_bits` must agree with that index and with the link's policy.
    """
    cdef const Order* order = &state.pool.orders[slot]
    cdef uint8_t bits = state.pool.terms[slot].link_bits
    if link.account_id == 0:
        link.account_id = order.account_id
        link.instrument_id = order.instrument_id
        link.shape = bits & LINK_SHAPE
    expect(
        reader,
        order.leaves != 0 and order.flags & ORDER_LINKED and order.flags & ORDER_HAS_TERMS
        and state.links.members[slot].link == 0 and order.account_id == link.account_id
        and order.instrument_id == link.instrument_id
        and bits & ~(LINK_PLACE | LINK_HAS_THREE) == link.shape and link_place(bits) == place
        and place < first_leg(bits) + 2,
    )
    if reader.is_sound:
        link.slots[place] = slot
        state.links.members[slot] = Member(link.link_id, link_index(&state.links, link), bits)


# ---- daily limits


cdef inline void write_day_limits(Writer* writer, const State* state) noexcept nogil:
    """Write the daily limits and usage of each account that has any to a snapshot.

    Each account's data follows its ID plus 1, and a 0 ends the list.
    """
    cdef uint32_t currency, i
    for i in range(state.numbers.account_count + 1):
        if has_day_state(&state.day_usage.limits[i]):
            put(writer, i + 1)
            put_block(writer, &state.day_usage.limits[i], sizeof(DayLimits))
            for currency in range(1, state.currency_count + 1):
                put_block(writer, &state.balances[currency][i].day_loss, DAY_AMOUNTS_BYTES)
    put(writer, 0)


cdef inline void read_day_limits(State* state, Reader* reader) noexcept nogil:
    cdef uint32_t word = <uint32_t>get_up_to(reader, state.numbers.account_count + 1)
    cdef DayLimits* limits
    cdef Account* balance
    cdef uint32_t currency, i
    while word and reader.is_sound:
        limits = &state.day_usage.limits[word - 1]
        expect(reader, not has_day_state(limits))
        get_block(reader, limits, sizeof(DayLimits))
        for i in range(<uint32_t>DAY_LIMITS):
            expect(reader, limits.most[i] >= 0)
        expect(reader, has_day_state(limits) and limits.fills >= 0)
        expect(reader, limits.own <= known_day_fields(state))
        expect(reader, limits.tripped_by <= DAY_LIMIT_VALUE or limits.tripped_by == DAY_LIMIT_FILLS)
        for currency in range(1, state.currency_count + 1):
            balance = &state.balances[currency][word - 1]
            get_block(reader, &balance.day_loss, DAY_AMOUNTS_BYTES)
            expect(reader, balance.day_value >= 0)
        state.day_usage.limited += word > 1 and has_day_limit(limits)
        word = <uint32_t>get_up_to(reader, state.numbers.account_count + 1)
    if state.day_usage.limited:
        count_from_now(state)
