# Counts the requests that a gateway translates in compiled code, and those that need Python.

cimport cython
from libc.stdint cimport uint64_t

from oms.messages.commands import CancelOrder, Named, NewLink, NewOrder, ReplaceOrder

cdef object new_order = NewOrder, replace_order = ReplaceOrder, cancel_order = CancelOrder
cdef object named_request = Named, new_link = NewLink


@cython.final
cdef class PathCounts:
    # The index is 1 for the compiled path, and 0 for the general path.
    cdef uint64_t order_counts[2]
    cdef uint64_t change_counts[2]

    @property
    def orders(self):
        return {"compiled": self.order_counts[1], "general": self.order_counts[0]}

    @property
    def changes(self):
        return {"compiled": self.change_counts[1], "general": self.change_counts[0]}

    def add(self, list commands not None, *, bint is_compiled):
        for command in commands:
            self.count(command, is_compiled)

    cdef int count(self, command, bint is_compiled) except -1:
        cdef size_t path = 1 if is_compiled else 0
        kind = type(command.request if type(command) is named_request else command)
        if kind is new_order:
            self.order_counts[path] += 1
        elif kind is cancel_order or kind is replace_order:
            self.change_counts[path] += 1
        elif kind is new_link:
            self.order_counts[path] += len(command.orders)
        return 0
