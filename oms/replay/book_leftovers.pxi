"""Finds the orders that left the levels of a LOBSTER file without a message.

Included by book.pyx. leftovers.py has the rules.
"""


@cython.final
cdef class Mentions:
    """The place of the last message about each order that an execution has passed."""

    cdef Index last  # by order ID, counted from 1
    cdef size_t place

    def __cinit__(self):
        self.last = Index()

    def __len__(self):
        return self.last.count

    def play(self, messages):
        """Search the next block of messages."""
        cdef Rows rows = messages_of(messages)
        cdef Py_ssize_t row
        cdef int64_t order_id
        for row in range(rows.count):
            self.place += 1
            order_id = (<Message*>rows.at(row)).order_id
            if self.last.get(order_id):
                self.last.put(order_id, self.place)


@cython.final
cdef class LeftoverBook(MessageBook):
    """Adds passed orders to `mentions`, and keeps those that have a later message there.

    With `kept_levels`, it instead keeps those that have always been within so many best levels.
    """

    cdef Index by_id  # The scope is the level.
    cdef Mentions mentions
    cdef Rows places  # of the message that follows each deletion
    cdef size_t place
    cdef bint has_one_level
    cdef Py_ssize_t kept_levels
    cdef Index unseen  # The orders that have been beyond `kept_levels`. The scope is the level.

    def __cinit__(self, Mentions mentions not None, *, bint has_one_level, kept_levels=0):
        self.kept_levels, self.unseen = kept_levels, Index()
        self.by_id, self.places = Index(), Rows(sizeof(int64_t))
        self.mentions, self.has_one_level = mentions, has_one_level

    def play(self, messages):
        """Follow the next block of messages."""
        cdef Rows rows = messages_of(messages)
        cdef Py_ssize_t row
        cdef Message* message
        for row in range(rows.count):
            message = <Message*>rows.at(row)
            if message.kind <= EXECUTE:
                self.apply(message)
            self.place += 1

    def finish(self):
        """Return the places at which deletions are missing, and those deletions."""
        return self.places.take(self.places.count, np.int64), self.take_messages()

    cdef int apply(self, Message* message) except -1:
        cdef int64_t key = key_of(message.price, message.direction)
        cdef Side own = self.side(message.direction), other = self.side(-message.direction)
        self.now_ns = message.time_ns
        while other.best_key() >= -key:
            self.drop(other.best().first)
        while (message.kind == EXECUTE or self.has_one_level) and own.best_key() > key:
            self.drop(own.best().first)
        cdef Level* level = own.level(key) if message.kind == NEW else own.find(key)
        cdef Order* order = <Order*>self.by_id.get(message.order_id, <size_t>level)
        cdef int64_t size = message.size
        if message.kind == NEW and order:
            level.size += size - order.left
            order.left = size
        elif message.kind == NEW:
            order = self.enqueue(level, message.order_id, size)
            self.by_id.put(message.order_id, <size_t>order, <size_t>level)
            if 0 < self.kept_levels < own.count():
                self.mark_unseen(own.at(own.count() - 1 - self.kept_levels))
        elif order:
            if message.kind == EXECUTE:
                self.drop_passed(order)
            self.reduce(order, order.left if message.kind == DELETE else min(size, order.left))
        return 0

    cdef int mark_unseen(self, Level* level) except -1:
        cdef Order* order = level.last
        while order and not self.unseen.get(order.order_id, <size_t>level):
            self.unseen.put(order.order_id, 1, <size_t>level)
            order = order.before
        return 0

    cdef int drop_passed(self, Order* executed) except -1:
        cdef Order* following = executed.level.first
        cdef Order* order
        while following != executed:
            order, following = following, following.after
            if self.kept_levels:
                if self.unseen.get(order.order_id, <size_t>order.level):
                    self.drop(order)
            elif self.mentions.last.get(order.order_id) <= self.place + 1:
                self.mentions.last.put(order.order_id, self.place + 1)
                self.drop(order)
        return 0

    cdef int drop(self, Order* order) except -1:
        (<int64_t*>self.places.append())[0] = self.place
        self.write(DELETE, order.level.direction, order.left, order.order_id, order.level.price)
        return self.reduce(order, order.left)

    cdef int reduce(self, Order* order, int64_t size) except -1:
        cdef Level* level = order.level
        if size == order.left:
            self.by_id.pop(order.order_id, <size_t>level)
            if self.kept_levels:
                self.unseen.pop(order.order_id, <size_t>level)
        self.shrink(order, size)
        return self.forget_if_empty(level)
