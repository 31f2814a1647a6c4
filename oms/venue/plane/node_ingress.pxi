# The bases of Ingress and Leases: the leader reads the gateways' commands into its queue.

from oms.venue.plane.zmq_socket cimport ZmqSocket

from oms.bounds import GATEWAYS_MAX, PULL_FRAMES_PER_TURN, PUSH_COMMANDS_MAX, SEQUENCER_QUEUE_MAX

cdef int64_t gateways_max = GATEWAYS_MAX
cdef int64_t push_commands_max = PUSH_COMMANDS_MAX
cdef int64_t sequencer_queue_max = SEQUENCER_QUEUE_MAX
cdef int64_t pull_frames_per_turn = PULL_FRAMES_PER_TURN


cdef class LeasesBase:
    cdef public dict _heard

    cpdef bint heard(self, gateway_id, now_ns) except -1:
        if len(self._heard) >= gateways_max and gateway_id not in self._heard:
            return False
        self._heard[gateway_id] = now_ns
        return True


cdef class IngressBase:
    cdef public ZmqSocket _pull
    cdef public SequencerBase _sequencer
    cdef public LeasesBase _leases
    cdef public object _decode

    cdef bint has_room(self) except -1:
        """Return whether the queue has room for the most commands that one frame can have."""
        cdef Py_ssize_t queued = len(self._sequencer._queue)
        return queued + push_commands_max <= sequencer_queue_max

    cpdef bint drain(self, now_ns) except -1:
        cdef list commands
        for _ in range(pull_frames_per_turn):
            if not self.has_room():
                break
            frame = self._pull.receive_and_keep()
            if frame is None:
                return True
            try:
                push = self._decode(frame)
            except (ValueError, RecursionError):
                push = self._decode_with_acts(frame, now_ns)
                if push is None:
                    continue
            commands = push.commands
            if len(commands) > push_commands_max:
                self._refuse(f"{len(commands)} commands in one push", len(frame), now_ns)
            elif not self._leases.heard(push.gateway_id, now_ns):
                self._refuse("too many gateways", len(frame), now_ns)
            else:
                self._sequencer._queue.extend(commands)
        return False
