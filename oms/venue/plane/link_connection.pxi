# The base of a client's TCP Connection, for any protocol: reading, submitting and writing.
#
# Logins, replays, flow control and closing remain in gateways/tcp/connection.py. An exception ends
# only the connection that caused it.

from cpython.bytearray cimport PyByteArray_AS_STRING
from cpython.object cimport PyObject_TypeCheck, PyTypeObject

from oms import bounds
from oms.messages.signed import Signed

cdef object signed_command = Signed


cdef class ConnectionBase(RunListener):
    cdef public VenueLinkBase _link
    cdef public bytearray _read_buffer
    cdef public object _edit_commands, _transport, _window, session
    cdef public list _out

    def get_buffer(self, sizehint):
        return self._read_buffer

    def buffer_updated(self, Py_ssize_t nbytes):
        if not 0 <= nbytes <= len(self._read_buffer):
            raise ValueError(f"{nbytes} bytes cannot be in the read buffer")
        cdef bytes data = PyByteArray_AS_STRING(self._read_buffer)[:nbytes]
        try:
            now_ns = self._link._clocks.monotonic_ns()
            actions = self.session.receive(data, now_ns, VenueLinkBase.not_after_ns(self._link))
            ConnectionBase._carry_out(self, actions)
        except Exception as error:
            self._fault(error)

    def deliver_run(self, data, start, end):
        try:
            packets, start = self.session.deliver_run(data, start, end)
        except Exception as error:
            self._fault(error)
            return end
        for packet in packets:
            ConnectionBase._send(self, packet)
        return start

    cpdef object _carry_out(self, actions):
        cdef list commands = []
        for action in actions:
            if PyObject_TypeCheck(action, <PyTypeObject*> signed_command):
                commands.append(action)
            elif isinstance(action, bytes):
                self._send(action)
            else:
                self._carry_out_other(action, commands)
        ConnectionBase._submit(self, commands)

    cpdef object _submit(self, list commands):
        if commands and self._window is not None:
            if self._edit_commands is not None:
                self._edit_commands(self.session.session_id, commands)
            VenueLinkBase.submit(self._link, self._window, commands)
        del commands[:]

    cpdef object _send(self, packet):
        if not self._out:
            self._link.output.add(self)
        self._out.append(packet)

    def write(self, now_ns):
        transport = self._transport
        out, self._out = self._out, []
        if transport is None or not out:
            return
        try:
            transport.write(out[0] if len(out) == 1 else b"".join(out))
            self.session.sent(now_ns)
            if transport.get_write_buffer_size() > bounds.SEND_BUFFER_BYTES_MAX:
                self._carry_out(self.session.voided("the client does not read"))
                transport.abort()
        except Exception as error:
            # uvloop raises if the client has reset the connection; `connection_lost` follows.
            if not transport.is_closing():
                self._fault(error)
