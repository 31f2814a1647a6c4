# Reads the orders, replaces and cancels of an OUCH client.
#
# A displayed limit order without optional fields is plain, and is read directly. For any other
# order or replace, the Python code translates the first message of each shape, and its command
# becomes the model for later ones. A shape is a message without its numbers, side, quantity,
# symbol, client order ID, limit price and stop price.

cdef enum:
    APPENDAGE_BYTES_MAX = 128  # A message with a longer appendage is left to the Python code.
    # Before its appendage, a shape has at most this many bytes: the message type, two flags, a
    # price and five one-letter fields.
    FIXED_BYTES_MAX = 16

cdef struct Shape:
    size_t size
    uint8_t text[FIXED_BYTES_MAX + APPENDAGE_BYTES_MAX]
    int64_t stop_price  # The stop price is 0 if the message has none.
    # If this is false, the price field has a code, such as the one for a market order, and is part
    # of the shape.
    bint has_limit


@cython.final
cdef class OrderReader:
    cdef object session_id, conn_epoch, default_account_id, policy, day, ioc, limit
    cdef dict sides, accounts, instruments
    # This maps a message's shape (its bytes without the variable values) to a command to copy.
    cdef dict models
    # This caches the last order's symbol, and `instrument_id` caches its instrument.
    cdef uint64_t symbol
    cdef object instrument_id
    cdef readonly dict firms

    def __init__(
        self, *, session_id, conn_epoch, default_account_id, policy, dict sides not None, day, ioc,
        limit,
    ):
        self.session_id, self.conn_epoch = session_id, conn_epoch
        self.default_account_id = default_account_id
        self.policy, self.sides = policy, sides
        self.day, self.ioc, self.limit = day, ioc, limit
        self.firms = {}
        self.use_names({}, {})

    def use_names(self, dict accounts not None, dict instruments not None):
        self.accounts, self.instruments = accounts, instruments
        self.instrument_id = None
        self.forget_shapes()

    def forget_shapes(self):
        self.models = {}

    @property
    def shape_count(self):
        return len(self.models)

    def learn(self, bytes packet not None, command):
        cdef Shape shape
        if type(command) not in (NewOrder, ReplaceOrder) or command.refuse_reason:
            return
        if not find_shape(&shape, packet):
            return
        copy = self.from_model(command, packet, &shape, command.client_seq, command.not_after_ns)
        if copy == command:
            if len(self.models) >= SHAPES_MAX:
                self.models.clear()
            self.models[shape.text[: shape.size]] = command

    def read(self, bytes packet not None, client_seq, not_after_ns):
        cdef char message_type = PyBytes_AS_STRING(packet)[1] if len(packet) > 1 else 0
        if message_type == c'X':
            return self.read_cancel(packet, client_seq, not_after_ns)
        if message_type == c'U':
            command = self.read_replace(packet, client_seq, not_after_ns)
        else:
            command = self.read_order(packet, client_seq, not_after_ns)
        return self.read_learned(packet, client_seq, not_after_ns) if command is None else command

    cdef object read_learned(self, bytes packet, client_seq, not_after_ns):
        cdef Shape shape
        if not find_shape(&shape, packet):
            return None
        model = self.models.get(shape.text[: shape.size])
        if model is None:
            return None
        return self.from_model(model, packet, &shape, client_seq, not_after_ns)

    cdef object from_model(self, model, bytes packet, const Shape* shape, client_seq, not_after_ns):
        """Return a copy of the command `model`, with the variable values of `packet`."""
        cdef const EnterOrder* order = <const EnterOrder*> PyBytes_AS_STRING(packet)
        cdef const ReplaceRequest* request = <const ReplaceRequest*> order
        if request.message_type == c'U':
            return replace(
                model, client_seq=client_seq, not_after_ns=not_after_ns,
                orig_user_ref_num=be32toh(request.orig_user_ref_num),
                user_ref_num=be32toh(request.user_ref_num), order_qty=be32toh(request.qty),
                price=be64toh(request.price) if shape.has_limit else model.price,
                cl_ord_id=without_spaces(request.cl_ord_id, 14), stop_price=shape.stop_price,
            )
        return replace(
            model, client_seq=client_seq, not_after_ns=not_after_ns,
            user_ref_num=be32toh(order.user_ref_num), instrument_id=self.instrument_of(order),
            side=self.sides.get(order.side, 0), order_qty=be32toh(order.qty),
            price=be64toh(order.price) if shape.has_limit else model.price,
            cl_ord_id=without_spaces(order.cl_ord_id, 14), stop_price=shape.stop_price,
        )

    cdef object read_cancel(self, bytes packet, client_seq, not_after_ns):
        cdef const CancelRequest* request = <const CancelRequest*> PyBytes_AS_STRING(packet)
        # The appendage is optional, and so is its length.
        if <size_t> len(packet) < sizeof(CancelRequest):
            return None
        if packet[sizeof(CancelRequest):] not in (b"", b"\0\0"):
            return None
        return CancelOrder(
            self.session_id, self.conn_epoch, client_seq, not_after_ns, self.policy,
            be32toh(request.user_ref_num), be32toh(request.qty),
        )

    cdef object read_replace(self, bytes packet, client_seq, not_after_ns):
        cdef const ReplaceRequest* request = <const ReplaceRequest*> PyBytes_AS_STRING(packet)
        if <size_t> len(packet) != sizeof(ReplaceRequest) or request.appendage_bytes:
            return None
        if not is_plain_limit(request.price, request.time_in_force, request.display, request.iso):
            return None
        return ReplaceOrder(
            self.session_id, self.conn_epoch, client_seq, not_after_ns, self.policy,
            be32toh(request.orig_user_ref_num), be32toh(request.user_ref_num),
            self.ioc if request.time_in_force == c'3' else self.day, be32toh(request.qty),
            be64toh(request.price), without_spaces(request.cl_ord_id, 14), request.display,
            request.iso,
        )

    cdef object read_order(self, bytes packet, client_seq, not_after_ns):
        cdef const EnterOrder* order = <const EnterOrder*> PyBytes_AS_STRING(packet)
        cdef Py_ssize_t left = PyBytes_GET_SIZE(packet) - <Py_ssize_t> sizeof(EnterOrder)
        cdef uint64_t price
        cdef object account_id = self.default_account_id
        cdef object firm = b""
        if left < 0 or left != be16toh(order.appendage_bytes) or not is_plain_order(order):
            return None
        if left:
            firm = self.firms.get(packet[sizeof(EnterOrder):])
            if firm is None:
                return None
            if firm:
                account_id = self.accounts.get(firm, 0)
        price = be64toh(order.price)
        return NewOrder(
            self.session_id, self.conn_epoch, client_seq, not_after_ns, self.policy,
            be32toh(order.user_ref_num), account_id, self.instrument_of(order),
            self.sides.get(order.side, 0), self.limit,
            self.ioc if order.time_in_force == c'3' else self.day, be32toh(order.qty), price,
            without_spaces(order.cl_ord_id, 14), firm, order.display, order.capacity, order.iso,
            order.cross_type,
        )

    cdef object instrument_of(self, const EnterOrder* order):
        """Return the ID of the order's instrument, or 0. The last symbol's result is cached."""
        cdef uint64_t symbol
        memcpy(&symbol, order.symbol, 8)
        if self.instrument_id is None or symbol != self.symbol:
            self.instrument_id = self.instruments.get(without_spaces(order.symbol, 8), 0)
            self.symbol = symbol
        return self.instrument_id


cdef inline bint is_plain_order(const EnterOrder* order) noexcept nogil:
    """Return whether the message enters a displayed limit order for continuous trading."""
    return (
        order.message_type == c'O' and order.cross_type == c'N'
        and order.capacity in (c'P', c'A', c'R', c'O')
        and is_plain_limit(order.price, order.time_in_force, order.display, order.iso)
    )


cdef inline bint is_plain_limit(
    uint64_t wire_price, uint8_t time_in_force, uint8_t display, uint8_t iso
) noexcept nogil:
    return (
        time_in_force in (c'0', c'3') and display == c'Y' and iso == c'N' and is_limit(wire_price)
    )


cdef inline bint is_limit(uint64_t wire_price) noexcept nogil:
    cdef uint64_t price = be64toh(wire_price)
    return price <= <uint64_t> INT64_MAX and price != PRICE_MARKET and price != PRICE_MARKET_ROUND


cdef bint find_shape(Shape* shape, bytes packet) noexcept:
    """Fill `shape` with the packet's contents other than its variable values.

    Return False if the packet is not a complete order or replace, or if its appendage is unusual.
    """
    cdef const EnterOrder* order = <const EnterOrder*> PyBytes_AS_STRING(packet)
    cdef const ReplaceRequest* request
    cdef size_t size = PyBytes_GET_SIZE(packet), appendage_bytes
    cdef uint32_t all_or_none_qty = 0
    if size >= sizeof(EnterOrder) and order.message_type == c'O':
        begin_shape(shape, c'O', order.price, &order.time_in_force, 5)
        appendage_bytes = size - sizeof(EnterOrder)
        if appendage_bytes != be16toh(order.appendage_bytes):
            return False
        all_or_none_qty = order.qty if order.time_in_force == c'3' else 0
    elif size >= sizeof(ReplaceRequest) and PyBytes_AS_STRING(packet)[1] == c'U':
        request = <const ReplaceRequest*> order
        begin_shape(shape, c'U', request.price, &request.time_in_force, 3)
        appendage_bytes = size - sizeof(ReplaceRequest)
        if appendage_bytes != be16toh(request.appendage_bytes):
            return False
    else:
        return False
    if appendage_bytes > APPENDAGE_BYTES_MAX:
        return False
    memcpy(shape.text + shape.size, <const char*> order + size - appendage_bytes, appendage_bytes)
    shape.size += appendage_bytes
    return erase_values(shape, shape.size - appendage_bytes, all_or_none_qty)


cdef inline void begin_shape(
    Shape* shape, uint8_t message_type, uint64_t wire_price, const uint8_t* letters, size_t count
) noexcept nogil:
    shape.has_limit, shape.stop_price = is_limit(wire_price), 0
    shape.text[0], shape.text[1], shape.text[2] = message_type, shape.has_limit, False
    shape.size = 3
    if not shape.has_limit:
        memcpy(shape.text + shape.size, &wire_price, sizeof(wire_price))
        shape.size += sizeof(wire_price)
    memcpy(shape.text + shape.size, letters, count)
    shape.size += count


cdef bint erase_values(Shape* shape, size_t at, uint32_t all_or_none_qty) noexcept nogil:
    """Erase the stop price in the shape's appendage, and a MinQty that makes the order FOK."""
    cdef uint8_t* value
    cdef size_t length
    cdef uint64_t wire_price
    while at < shape.size:
        length, value = shape.text[at], shape.text + at + 2
        if not length or at + 1 + length > shape.size:
            return False
        if shape.text[at + 1] == TAG_STOP_PRICE and length == 1 + sizeof(wire_price):
            memcpy(&wire_price, value, sizeof(wire_price))
            if be64toh(wire_price) > <uint64_t> INT64_MAX:
                return False
            shape.stop_price = be64toh(wire_price)
            memset(value, 0, sizeof(wire_price))
        elif shape.text[at + 1] == TAG_MIN_QTY and length == 1 + sizeof(all_or_none_qty):
            if all_or_none_qty and not memcmp(value, &all_or_none_qty, sizeof(all_or_none_qty)):
                shape.text[2] = True
                memset(value, 0, sizeof(all_or_none_qty))
        at += 1 + length
    return True


cdef inline bytes without_spaces(const char* text, Py_ssize_t size):
    while size and text[size - 1] == c' ':
        size -= 1
    return PyBytes_FromStringAndSize(text, size)
