"""Long jobs share one short step in each turn of a gateway's loop."""

from functools import partial

from oms.venue.link.steps import BUSY_STEP_NS_MAX, BUSY_TURNS, STEP_NS, Steps

PART_NS = STEP_NS // 5


class Loop:
    def __init__(self):
        self.now_ns, self.soon, self.done, self.written = 0, [], [], []
        self.steps = Steps(
            call_soon=self.soon.append, monotonic_ns=lambda: self.now_ns, flush=self.flush
        )

    def flush(self):
        self.written, self.done = self.done, []

    def add(self, name, parts):
        def work():
            for _ in range(parts):
                self.now_ns += PART_NS
                self.done.append(name)
                yield

        job = work()
        self.steps.add(job)
        return job

    def turn(self, other_work_ns=0):
        self.now_ns += other_work_ns
        assert len(self.soon) == 1
        self.soon.pop()()
        return "".join(self.written)


def test_jobs_take_turns_within_one_limit_and_leave_the_loop_idle():
    loop = Loop()
    for name, parts in ("a", 7), ("b", 1), ("c", 3):
        loop.add(name, parts)
    assert [loop.turn() for _ in range(3)] == ["abcac", "acaaa", "a"]
    assert not loop.soon


def test_a_removed_job_continues_where_it_was():
    loop = Loop()
    job = loop.add("a", 7)
    assert loop.turn() == "aaaaa"
    loop.steps.remove(job)
    assert loop.turn() == ""
    loop.steps.add(job)
    assert loop.turn() == "aa"


def test_a_burst_of_calls_is_spread_over_steps_in_order():
    loop, called = Loop(), []

    def call(number):
        loop.now_ns += PART_NS
        called.append(number)

    for number in range(12):
        loop.steps.call(partial(call, number))
    assert len(called) == 5
    loop.turn()
    loop.steps.call(partial(call, 12))
    assert len(called) == 10
    loop.turn()
    loop.steps.call(partial(call, 13))
    assert called == list(range(14))


def test_only_a_continuously_busy_loop_has_longer_steps():
    loop = Loop()
    loop.add("a", 10_000)
    assert [len(loop.turn(10 * PART_NS)) for _ in range(BUSY_TURNS)] == [5, 5, 20]
    longest = max(len(loop.turn(10**9)) for _ in range(BUSY_TURNS))
    assert (longest - 1) * PART_NS < BUSY_STEP_NS_MAX <= longest * PART_NS
    assert len(loop.turn()) == 5
