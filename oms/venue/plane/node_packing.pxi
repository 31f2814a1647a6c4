# Packs a log entry. Orders, replaces and cancels are packed here, with or without client order IDs.
#
# This is a special case of oms/messages/packing.py, which packs each other command of the batch.
# tests/unit/venue/node/test_compiled_packing.py compares the two.

from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize
from libc.stdint cimport int64_t, uint8_t
from libc.string cimport memcpy, memset

from oms._core.layout.types cimport (
    BATCH_MARKER, BATCH_VERSION, COMMAND_CANCEL_ORDER, COMMAND_NAMED_CANCEL_ORDER,
    COMMAND_NAMED_NEW_ORDER, COMMAND_NAMED_REPLACE_ORDER, COMMAND_NEW_ORDER, COMMAND_ORDER_NAME,
    COMMAND_REPLACE_ORDER, NAME_ROLE_ECHO, NAME_ROLE_ECHO_MORE, NAME_ROLE_MEANT, NAME_ROLE_OWN,
    BatchHeader, OrderNameRecord, OrderRecord,
)

import msgspec

from oms.messages.commands import CancelOrder, Named, NewOrder, ReplaceOrder
from oms.messages.packing import pack_batch, record_count
from oms.messages.signed import CLIENT_ORDER_ID_BYTES_MAX

cdef Py_ssize_t text_bytes = CLIENT_ORDER_ID_BYTES_MAX
cdef object astuple = msgspec.structs.astuple
cdef object new_order = NewOrder
cdef object replace_order = ReplaceOrder
cdef object cancel_order = CancelOrder
cdef object named_request = Named


cpdef bytes pack_entry(int64_t timestamp_ns, list commands):
    cdef Py_ssize_t count = 0, size
    cdef BatchHeader* header
    cdef OrderRecord* record
    for command in commands:
        count += records_of(command)
    size = sizeof(BatchHeader) + count * sizeof(OrderRecord)
    entry = PyBytes_FromStringAndSize(NULL, size)
    header = <BatchHeader*> memset(PyBytes_AS_STRING(entry), 0, size)
    header.marker = BATCH_MARKER
    header.version = BATCH_VERSION
    header.count = count
    header.timestamp_ns = timestamp_ns
    record = <OrderRecord*> (header + 1)
    for command in commands:
        if is_order_request(command):
            pack_request(record, command, is_named=False)
        elif type(command) is named_request and is_order_request(command.request):
            record = pack_named(record, command)
        else:
            record = pack_other(record, command)
            continue
        record += 1
    return entry


cdef Py_ssize_t records_of(command) except -1:
    """Return how many log records the command needs. The result must equal `record_count`'s."""
    if type(command) is not named_request:
        return 1 if is_order_request(command) else record_count(command)
    cdef Py_ssize_t echo_bytes = len(command.echo)
    return 2 + (command.meant is not None) + (echo_bytes > 0) + (echo_bytes > text_bytes)


cdef OrderRecord* pack_other(OrderRecord* first, command) except NULL:
    """Pack a command with the general Python packer, and return the record after its last."""
    cdef bytes alone = pack_batch(0, [command])
    cdef size_t count = records_of(command)
    if <size_t> len(alone) != sizeof(BatchHeader) + count * sizeof(OrderRecord):
        raise AssertionError(f"{command!r} was not packed into {count} records")
    memcpy(first, PyBytes_AS_STRING(alone) + sizeof(BatchHeader), count * sizeof(OrderRecord))
    return first + count


cdef inline bint is_order_request(command) except -1:
    kind = type(command)
    return kind is new_order or kind is cancel_order or kind is replace_order


cdef inline object put_text(void* field, Py_ssize_t field_bytes, bytes text):
    memcpy(field, <const char*> text, min(len(text), field_bytes))


cdef OrderRecord* pack_named(OrderRecord* first, named) except NULL:
    """Pack a request after the records with its client order IDs and echoed text.

    Return the request's own record.
    """
    cdef OrderNameRecord* name = <OrderNameRecord*> first
    cdef OrderRecord* record
    cdef bytes echo = named.echo
    if len(echo) > text_bytes:
        name = pack_echo(name, NAME_ROLE_ECHO_MORE, echo[text_bytes:])
    if echo:
        name = pack_echo(name, NAME_ROLE_ECHO, echo)
    meant = named.meant
    if meant is not None:
        pack_name(name, NAME_ROLE_MEANT, meant)
        name.order_id = meant.order_id
        name.of_session_id = meant.of_session_id
        name.of_user_ref_num = meant.of_user_ref_num
        name += 1
    pack_name(name, NAME_ROLE_OWN, named)
    name.msg_seq = named.msg_seq
    name.asker_session_id = named.asker_session_id
    name.enter_before_ns = named.enter_before_ns
    record = <OrderRecord*> (name + 1)
    pack_request(record, named.request, is_named=True)
    record.session_id = named.session_id
    record.conn_epoch = named.conn_epoch
    record.client_seq = named.client_seq
    record.not_after_ns = named.not_after_ns
    if meant is not None and record.kind != COMMAND_NAMED_NEW_ORDER:
        record.side = meant.side
        record.account_id = meant.account_id
        record.instrument_id = meant.instrument_id
        if record.kind == COMMAND_NAMED_REPLACE_ORDER:
            record.capacity = meant.capacity
    return record


cdef OrderNameRecord* pack_echo(OrderNameRecord* record, uint8_t role, bytes text) except NULL:
    record.kind = COMMAND_ORDER_NAME
    record.role = role
    put_text(record.client_order_id, sizeof(record.client_order_id), text)
    return record + 1


cdef object pack_name(OrderNameRecord* record, uint8_t role, owner):
    record.kind = COMMAND_ORDER_NAME
    record.role = role
    record.options = owner.options
    put_text(record.client_order_id, sizeof(record.client_order_id), owner.client_order_id)


cdef object pack_request(OrderRecord* record, request, bint is_named):
    """Pack all fields of an order, a replace or a cancel.

    Reading the fields by position is several times as fast as reading them by name. The positions
    never change, because they are those of the messages between processes.
    """
    cdef tuple fields = astuple(request)
    if type(request) is cancel_order:
        record.kind = COMMAND_NAMED_CANCEL_ORDER if is_named else COMMAND_CANCEL_ORDER
        (
            record.session_id, record.conn_epoch, record.client_seq, record.not_after_ns,
            record.policy, record.user_ref_num, record.order_qty, record.refuse_reason, record.side,
        ) = fields
        return
    if type(request) is replace_order:
        record.kind = COMMAND_NAMED_REPLACE_ORDER if is_named else COMMAND_REPLACE_ORDER
        (
            record.session_id, record.conn_epoch, record.client_seq, record.not_after_ns,
            record.policy, record.orig_user_ref_num, record.user_ref_num, record.time_in_force,
            record.order_qty, record.price, cl_ord_id, record.display, record.iso,
            record.refuse_reason, record.min_qty, record.self_trade, record.post_only,
            record.expire_ns, record.display_qty, record.stop_price, record.trigger, record.trail,
            record.peg_offset, record.ord_type, record.account_id,
        ) = fields
    else:
        record.kind = COMMAND_NAMED_NEW_ORDER if is_named else COMMAND_NEW_ORDER
        (
            record.session_id, record.conn_epoch, record.client_seq, record.not_after_ns,
            record.policy, record.user_ref_num, record.account_id, record.instrument_id,
            record.side, record.ord_type, record.time_in_force, record.order_qty, record.price,
            cl_ord_id, firm, record.display, record.capacity, record.iso, record.cross_type,
            record.refuse_reason, record.min_qty, record.self_trade, record.post_only,
            record.expire_ns, record.display_qty, record.stop_price, record.trigger, record.trail,
            record.peg_offset,
        ) = fields
        put_text(&record.firm, sizeof(record.firm), firm)
    put_text(record.cl_ord_id, sizeof(record.cl_ord_id), cl_ord_id)
