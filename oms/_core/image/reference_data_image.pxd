"""Writes and reads the snapshot's tick tables and ISINs.

A tick table has at least TICK_ROWS_BEFORE_15_MAX rows in a snapshot, so a table within that limit
has the same layout under every rule version.
"""

from oms._core.admin.isins cimport is_isin_or_none
from oms._core.admin.tick_admin cimport are_rows_good, tick_rows_max
from oms._core.image.reader cimport Reader, expect, get, get_block, get_up_to
from oms._core.image.writer cimport Writer, put, put_block
from oms._core.layout.types cimport *
from oms._core.state.state cimport State
from oms._core.state.state_parts cimport Isin, TickTable


cdef inline size_t stored_row_bytes(const TickTable* table) noexcept nogil:
    return max(table.row_count, <uint64_t>TICK_ROWS_BEFORE_15_MAX) * sizeof(TickRow)


cdef inline void write_tick_tables(Writer* writer, const State* state) noexcept nogil:
    cdef const TickTable* table
    cdef uint32_t i
    put(writer, state.tick_table_count)
    for i in range(1, state.tick_table_count + 1):
        table = &state.tick_tables[i]
        each(put, writer, table.name, table.row_count)
        put_block(writer, table.rows, stored_row_bytes(table))


cdef inline void read_tick_tables(State* state, Reader* reader) noexcept nogil:
    cdef TickTable* table
    cdef uint32_t i
    state.tick_table_count = <uint32_t>get_up_to(reader, TICK_TABLES_MAX)
    for i in range(1, state.tick_table_count + 1):
        table = &state.tick_tables[i]
        table.name = get(reader)
        table.row_count = get_up_to(reader, tick_rows_max(state))
        get_block(reader, table.rows, stored_row_bytes(table))
        expect(reader, table.row_count >= 1 and are_rows_good(table))
    if not reader.is_sound:
        state.tick_table_count = 0


cdef inline void write_isins(Writer* writer, const State* state) noexcept nogil:
    put_block(writer, &state.isins[1], state.numbers.instrument_count * sizeof(Isin))


cdef inline void read_isins(State* state, Reader* reader) noexcept nogil:
    cdef uint32_t i
    get_block(reader, &state.isins[1], state.numbers.instrument_count * sizeof(Isin))
    for i in range(1, state.numbers.instrument_count + 1):
        expect(reader, is_isin_or_none(&state.isins[i]))
