"""One timer ends the wait of each request at that request's own deadline."""

from concurrent.futures import Future
from random import Random
from types import SimpleNamespace

from oms.gateways.api.nodes.deadlines import Deadlines
from tests.support.seeds import seed_of_this_run


class SteppedLoop:
    """The timers of an event loop whose time advances in whole steps."""

    def __init__(self):
        self.now = 0
        self.timers = []

    def time(self):
        return self.now

    def call_at(self, due, call):
        timer = due, call
        self.timers.append(timer)
        return SimpleNamespace(cancel=lambda: self.timers.remove(timer))

    def step(self):
        self.now += 1
        for timer in [one for one in self.timers if one[0] <= self.now]:
            self.timers.remove(timer)
            timer[1]()


def test_each_future_ends_at_its_deadline_unless_it_is_answered_or_removed():
    draw, loop = Random(seed_of_this_run()), SteppedLoop()
    deadlines, waiting, removed = Deadlines(loop), {}, []
    for _ in range(1_000):
        for _ in range(draw.choice((0, 0, 0, 1, 3))):
            future, within = Future(), draw.choice((1, 2, 7, 20))
            deadlines.add(future, within)
            waiting[future] = loop.now + within
        if waiting and draw.random() < 0.3:
            future = draw.choice(list(waiting))
            del waiting[future]
            if draw.random() < 0.5:
                future.set_result("outcome")
            else:
                deadlines.remove(future)
                removed.append(future)
        loop.step()
        assert len(loop.timers) <= 1
        for future, due in list(waiting.items()):
            assert future.done() == (due == loop.now)
            if future.done():
                assert future.result() is None
                del waiting[future]
    assert not any(future.done() for future in removed)
