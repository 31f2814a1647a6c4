"""Writes and reads client order ids in a snapshot.

Called by the snapshot and by the restore, after the orders. Used and free places stay the same, so
that later ids get the same ones. The first id of a live order is followed by the text of the
present one and the text to echo. Promises: a snapshot with the id of a missing order is refused.
"""

from libc.string cimport memcpy

from oms._core.books.order_pool cimport ORDER_HAS_ECHO, ORDER_NAMED
from oms._core.image.reader cimport Reader, expect, get, get_block, get_up_to
from oms._core.image.restore_room cimport reserved_place
from oms._core.image.writer cimport Writer, put, put_block
from oms._core.layout.types cimport *
from oms._core.state.order_names cimport (
    NAME_HAD_ECHO, NAME_SAYS_ECHO, NAME_SAYS_TERMS, Echo, NameInForce, OrderName, OrderNames,
    is_name_counted, name_enter, name_link, order_names_stretch,
)
from oms._core.state.scale_marks cimport scale_mark_of
from oms._core.state.state cimport State, date_of_names
from oms._core.state.state_parts cimport EndedName
from oms._core.state.trades cimport ended_by, first_trade, side_place


cdef inline void write_names(Writer* writer, const State* state) noexcept nogil:
    cdef const OrderNames* names = &state.order_names
    cdef uint32_t place = names.free_head
    cdef uint32_t owner
    cdef OrderName image
    each(put, writer, names.highest, names.looked_at)
    if state.numbers.rule_version >= RULES_YESTERDAYS_IDS:
        put(writer, names.previous_date)
    if state.numbers.rule_version >= RULES_CANCEL_KEYS:
        for owner in range(1, state.numbers.user_count + 1):
            put(writer, names.lost_key_dates[owner])
    while place:
        put(writer, place)
        place = names.names[place].chain
    put(writer, 0)
    for place in range(1, names.highest + 1):
        if names.names[place].owner == 0:
            continue
        memcpy(&image, &names.names[place], sizeof(OrderName))
        image.chain = 0
        put_block(writer, &image, sizeof(OrderName))
        if image.slot:
            put_block(writer, &names.in_force[image.slot], sizeof(NameInForce))
            if state.pool.orders[image.slot].flags & ORDER_HAS_ECHO:
                put_block(writer, &names.echoes[image.slot], sizeof(Echo))
        pass_said(state, writer, NULL, place)


cdef inline void pass_last_names(State* state, Writer* writer, Reader* reader) noexcept nogil:
    """Write or read the last ids of orders that have ended, by the sides of their last trades;
    trades and ids are read before. Either `writer` or `reader` is NULL.
    """
    cdef const OrderName* root
    cdef size_t place
    cdef uint64_t match_id
    cdef uint32_t i
    for match_id in range(first_trade(state), state.numbers.match_id + 1):
        for i in range(2):
            root = ended_by(state, match_id, i)
            if root != NULL:
                place = side_place(state, match_id, i)
                pass_block(writer, reader, &state.ended_names[place], sizeof(EndedName))
                if root.said & (NAME_HAD_ECHO | NAME_SAYS_ECHO) == NAME_HAD_ECHO:
                    pass_block(
                        writer, reader, &state.order_names.last_echoes[root.root], sizeof(Echo)
                    )


cdef inline void pass_said(
    const State* state, Writer* writer, Reader* reader, uint32_t place
) noexcept nogil:
    """Write or read terms and text of an order that is not live; one of the two is NULL."""
    cdef const OrderNames* names = &state.order_names
    cdef uint8_t said = names.names[place].said
    if said & NAME_SAYS_TERMS:
        pass_block(writer, reader, &names.terms[place], sizeof(OrderTerms))
    if said & NAME_SAYS_ECHO:
        pass_block(writer, reader, &names.last_echoes[place], sizeof(Echo))


cdef inline void pass_block(
    Writer* writer, Reader* reader, void* block, size_t size
) noexcept nogil:
    if writer != NULL:
        put_block(writer, block, size)
    else:
        get_block(reader, block, size)


cdef inline void read_names(State* state, Reader* reader) noexcept nogil:
    cdef OrderNames* names = &state.order_names
    cdef uint32_t* link = &names.free_head
    cdef uint32_t free_count = 0
    cdef uint32_t place, owner
    names.highest = reserved_place(state, reader, get(reader))
    names.looked_at = <uint32_t>get_up_to(reader, names.highest)
    if state.numbers.rule_version >= RULES_YESTERDAYS_IDS:
        names.previous_date = <uint32_t>get_up_to(reader, 0xFFFFFFFFU)
        names.counted_date = date_of_names(state) if names.previous_date else 0
    if state.numbers.rule_version >= RULES_CANCEL_KEYS:
        for owner in range(1, state.numbers.user_count + 1):
            names.lost_key_dates[owner] = <uint32_t>get_up_to(reader, 0xFFFFFFFFU)
    place = <uint32_t>get_up_to(reader, names.highest)
    while place and free_count < names.highest:
        link[0] = place
        link = &names.names[place].chain
        free_count += 1
        # Marks the place as free; a place that is listed twice would make the list endless.
        expect(reader, names.names[place].root == 0)
        names.names[place].root = place
        place = <uint32_t>get_up_to(reader, names.highest)
    link[0] = 0
    expect(reader, place == 0)
    for place in range(1, names.highest + 1):
        if not reader.is_sound:
            return
        if names.names[place].root == place:
            names.names[place].root = 0  # free
            continue
        read_name(state, reader, place)
    order_names_stretch(names, names.stored_max)


cdef inline void read_name(State* state, Reader* reader, uint32_t place) noexcept nogil:
    """Read an id, and the present one of its order if that is live."""
    cdef OrderNames* names = &state.order_names
    cdef OrderName* name = &names.names[place]
    get_block(reader, name, sizeof(OrderName))
    expect(reader, 1 <= name.owner <= state.numbers.user_count)
    expect(reader, 1 <= name.root <= names.highest)
    expect(reader, name.slot <= state.pool.highest and name.chain == 0)
    expect(reader, scale_mark_of(name) <= MONEY_SCALE + 1)
    if not reader.is_sound or name_link(names, name.owner, name.key)[0]:
        reader.is_sound = False
        name.owner = 0
        return
    name_enter(names, place)
    if not is_name_counted(names, name):
        names.held[name.owner] -= 1
        names.stored_max += 1
    if name.slot == 0:
        pass_said(state, NULL, reader, place)
        return
    expect(reader, name.root == place and names.in_force[name.slot].root == 0)
    expect(reader, state.pool.orders[name.slot].flags & ORDER_NAMED != 0)
    get_block(reader, &names.in_force[name.slot], sizeof(NameInForce))
    expect(reader, names.in_force[name.slot].root == place)
    expect(reader, 1 <= names.in_force[name.slot].name <= names.highest)
    if state.pool.orders[name.slot].flags & ORDER_HAS_ECHO:
        get_block(reader, &names.echoes[name.slot], sizeof(Echo))
