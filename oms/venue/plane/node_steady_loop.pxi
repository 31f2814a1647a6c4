# The node's fast loop, which runs while nothing happens except orders.
#
# A turn is one iteration of a loop. After a turn of the general loop, oms/venue/node/loop.py checks
# that the node and its log are in their steady state, and begins this loop for the time until the
# next periodic work. A steady turn does what a general turn would, in the same order. The loop ends
# when its time is over, when the log leaves its steady state, when another source is ready, or when
# an entry has a rare effect. A general turn always follows.

cimport cython
from libc.stdint cimport INT64_MAX, int64_t
from libc.stdlib cimport llabs

from oms.venue.plane.clocks cimport Clocks
from oms.venue.plane.steady_port cimport SteadyPort

from oms.bounds import CLOCK_STEP_NS

cdef int64_t clock_step_ns = CLOCK_STEP_NS

cdef enum:
    NS_PER_MS = 1_000_000


@cython.final
cdef class SteadyLoop:
    cdef SteadyPort log
    cdef Clocks clocks
    cdef object poller, pull
    # This is `poller` with its C type, or None if `poller` is a replacement such as a test's.
    cdef Poller system_poller
    cdef IngressBase ingress
    cdef SequencerBase sequencer
    cdef ReplicaBase replica
    cdef EgressBase egress
    cdef dict side_handlers
    cdef readonly bint is_active
    # The following fields are valid only while the loop is active.
    cdef list link_fds
    cdef bint is_leading, is_polling_links, was_polling_links, has_waiting_readers
    cdef int64_t until_ns, clock_offset_ns, event_seq_max, expiry_ns, entries_seen

    def __init__(self, log, IngressBase ingress, ReplicaBase replica, poller):
        self.log = log if isinstance(log, SteadyPort) else SteadyPort()
        self.poller = poller
        self.system_poller = poller if isinstance(poller, Poller) else None
        self.clocks = replica.clocks
        self.pull = ingress._pull.socket
        self.ingress = ingress
        self.sequencer = replica.sequencer
        self.replica = replica
        self.egress = replica.egress
        self.side_handlers = {}

    def handle_aside(self, source, handler):
        self.side_handlers[source] = handler

    def remove_side_handler(self, source):
        del self.side_handlers[source]

    def begin(
        self, *, bint is_leading, int64_t until_ns, int64_t clock_offset_ns, int64_t event_seq_max,
        bint has_waiting_readers,
    ):
        self.is_leading = is_leading
        self.until_ns = until_ns
        self.clock_offset_ns = clock_offset_ns
        self.event_seq_max = event_seq_max
        self.has_waiting_readers = has_waiting_readers
        self.entries_seen = self.replica.entries_applied
        self.expiry_ns = self.replica.engine.next_due_ns
        self.replica.needs_general_turn = False
        self.link_fds = self.log.steady_fds
        # The caller has registered the Raft links with the poller according to `awaits_messages`.
        # That registration is restored when the loop ends.
        self.is_polling_links = self.was_polling_links = self.log.awaits_messages()
        self.is_active = True

    def run(self):
        while True:
            unhandled = self.turn()
            if unhandled is not None:
                return unhandled

    cpdef list turn(self):
        cdef list unhandled = []
        if self.log.is_steady:
            self.serve(self.poll(self.sleep_ms()), unhandled)
        if unhandled or self.must_end():
            self.log.end_steady()
            self.poll_links(self.was_polling_links)
            self.is_active = False
            return unhandled
        self.poll_links(self.log.awaits_messages())
        return None

    cpdef int sleep_ms(self) except -1:
        cdef double due_ns
        cdef int64_t wait_ns = self.proposal_wait_ns()
        if not self.log.is_steady or not wait_ns:
            return 0
        due_ns = min(<double> self.until_ns, self.log.steady_deadline_s() * 1e9)
        wait_ns = min(wait_ns - 1, <int64_t> due_ns - self.clocks.monotonic_ns())
        # The time is rounded up, because waking too early means waking twice.
        return max(0, wait_ns // NS_PER_MS + 1)

    cdef object serve(self, list ready, list unhandled):
        """Read Raft messages, publish the events of committed entries, and propose the next entry.

        Ready sources that this loop cannot handle are added to `unhandled`.
        """
        cdef bint has_pushes = False
        cdef list aside = []
        cdef tuple item
        for item in ready:
            source = item[0]
            if source is self.pull and self.is_leading:
                has_pushes = True
            elif type(source) is int:
                if <int> item[1] != READABLE or not self.log.read_steady(source):
                    unhandled.append(item)
            elif source in self.side_handlers:
                aside.append(source)
            else:
                unhandled.append(item)
        if not self.log.is_steady:
            # The general loop takes over, and the poller will report the unread sockets again.
            return
        self.publish()
        if has_pushes and self.ingress.drain(self.clocks.monotonic_ns()):
            self.note_drained()
        if not self.proposal_wait_ns():
            self.propose()
        self.log.tick_steady()
        self.publish()
        if self.is_leading and self.egress._feed.has_readers:
            if self.egress._feed.go_on():
                self.poller.sent()
            if self.egress._feed.is_behind:
                self.log.end_steady()
        for source in aside:
            self.side_handlers[source](self.clocks.monotonic_ns())

    cdef object publish(self):
        if self.egress._pending:
            self.egress.publish_events(self.clocks.wall_ns())

    cdef int64_t proposal_wait_ns(self) except -1:
        if not self.is_leading or not len(self.sequencer._queue):
            return INT64_MAX
        return self.sequencer._wait_ns(self.log.pending(), self.clocks.wall_ns())

    cdef object propose(self):
        cdef int64_t now_ns = self.clocks.wall_ns()
        cdef int64_t offset_ns = now_ns - self.clocks.monotonic_ns()
        if llabs(offset_ns - self.clock_offset_ns) > clock_step_ns:
            # The clock was set, so the general loop must check the new time before it is used.
            self.log.end_steady()
        elif self.replica.engine.is_work_pending:
            # The engine has pending work, during which the general loop must hold back a day's
            # start.
            self.log.end_steady()
        else:
            self.sequencer._propose_batch(self.log, now_ns)

    cdef bint must_end(self) except -1:
        cdef int64_t expiry_ns
        if not self.log.is_steady or self.clocks.monotonic_ns() >= self.until_ns:
            return True
        if not self.ingress.has_room():
            return True
        if self.entries_seen == self.replica.entries_applied:
            return False
        self.entries_seen = self.replica.entries_applied
        if self.has_waiting_readers or self.replica.needs_general_turn:
            return True
        if self.replica.event_log.watch is not None and self.replica.event_log.watch.has_news():
            return True
        if self.replica.event_log.event_seq >= self.event_seq_max:
            return True
        if not self.is_leading:
            return False
        expiry_ns = self.replica.engine.next_due_ns
        is_expiry_earlier = expiry_ns and (not self.expiry_ns or expiry_ns < self.expiry_ns)
        return is_expiry_earlier or self.replica.engine.is_work_pending

    cdef object poll_links(self, bint is_wanted):
        """Turn the polling of the Raft links on or off.

        It is off on a leader that has applied everything, so that a slower follower's reply does
        not wake it.
        """
        if is_wanted != self.is_polling_links:
            self.is_polling_links = is_wanted
            for fd in self.link_fds:
                if self.system_poller is None:
                    self.poller.register(fd, READABLE if is_wanted else 0)
                else:
                    self.system_poller.register(fd, READABLE if is_wanted else 0)

    cdef object note_drained(self):
        if self.system_poller is None:
            self.poller.drained(self.pull)
        else:
            self.system_poller.drained(self.pull)

    cdef list poll(self, int timeout_ms):
        if self.system_poller is None:
            return self.poller.poll(timeout_ms)
        return self.system_poller.poll(timeout_ms)
