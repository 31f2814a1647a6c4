"""The clock watch: a node whose clock differs from the majority's does not lead until it agrees."""

import pytest

from oms.bounds import CLOCK_SKEW_MAX_NS, STATUS_PERIOD_NS
from oms.venue.node.clocks.clock_watch import DOUBT_NS, PATIENCE_NS, ClockWatch
from oms.venue.node.clocks.peer_clock import FRAME_AGE_MAX_NS, FRAMES_KEPT, FRAMES_MIN

MS = 1_000_000
WALL = 1_790_000_000_000_000_000
DELAY = MS // 2
IN_DOUBT = 1 + FRAMES_MIN  # periods until a step is seen, and judged if the others did not make it


class Room:
    """One node's watch in a cluster whose clocks can be set, with time that is moved by hand."""

    def __init__(self, **skews_ms: int) -> None:
        self.watch = ClockWatch(len(skews_ms) + 1)
        self.skews = {peer: skew * MS for peer, skew in skews_ms.items()}
        self.own = 0
        self.elapsed = 0

    @property
    def now(self) -> int:
        """The time on this node's own clock."""
        return WALL + self.elapsed + self.own

    def period(self, *silent: str, delay: int = DELAY, count: int = 1) -> bool:
        """Let periods pass, with a frame from each peer that is not silent. Returns: `may_lead`."""
        for _ in range(count):
            self.elapsed += STATUS_PERIOD_NS
            for peer, skew in self.skews.items():
                if peer not in silent:
                    sent = self.elapsed - delay
                    self.watch.heard(
                        peer, WALL + sent + skew, self.elapsed, sent_ns=sent, echo_ns=sent - DELAY
                    )
            self.watch.look(self.now, self.elapsed)
        return self.watch.may_lead


def test_clocks_that_agree_may_lead_as_soon_as_all_are_heard() -> None:
    room = Room(n2=3, n3=-4)
    assert not room.period()
    assert room.period()
    assert abs(room.watch.skew_ns) < 5 * MS


@pytest.mark.parametrize("skew_ms", [-200, 200])
def test_a_clock_that_differs_from_both_others_does_not_lead(skew_ms: int) -> None:
    """A leader that is ahead would expire orders for good."""
    room = Room(n2=0, n3=2)
    room.own = skew_ms * MS
    assert not room.period(count=3 * PATIENCE_NS // STATUS_PERIOD_NS)
    assert abs(room.watch.skew_ns - skew_ms * MS) < 5 * MS


def test_the_one_that_is_right_leads_although_a_peer_is_wrong() -> None:
    room = Room(n2=200, n3=0)
    assert room.period(count=2)
    assert abs(room.watch.skew_ns) < MS


@pytest.mark.parametrize("silent", [(), ("n3",), ("n2", "n3")])
def test_who_cannot_know_leads_after_a_while(silent: tuple[str, ...]) -> None:
    """If no majority agrees on the time, a node may lead after a while all the same."""
    room = Room(n2=200, n3=400)
    assert not room.period(*silent, count=1)
    assert room.period(*silent, count=PATIENCE_NS // STATUS_PERIOD_NS + 1)


@pytest.mark.parametrize("step_ms", [-200, 200])
def test_a_step_of_the_own_clock_shows_at_once_and_so_does_its_end(step_ms: int) -> None:
    """Before another entry is stamped; leadership goes when the others did not make the step."""
    room = Room(n2=0, n3=0)
    assert room.period(count=FRAMES_KEPT)
    assert not room.watch.has_stepped(room.now, room.elapsed)
    room.own = step_ms * MS
    assert room.watch.has_stepped(room.now, room.elapsed)
    room.watch.look(room.now, room.elapsed)
    assert not room.watch.may_stamp
    assert room.period(), "one frame each may have been on its way"
    assert not room.watch.may_stamp
    assert not room.period()
    room.own = 0
    assert room.watch.look(room.now, room.elapsed)
    assert room.watch.may_stamp


@pytest.mark.parametrize("silent", [(), ("n3",)])
@pytest.mark.parametrize(
    "steps_ms", [[-60], [-200], [-3_600_000], [200], [-20] * 9, [-70, 70, -70]]
)
def test_a_step_of_the_machines_clock_stops_nobody(
    steps_ms: list[int], silent: tuple[str, ...]
) -> None:
    """Its nodes have one clock: each hears from the next frame on that the others made the step."""
    room = Room(n2=1, n3=-1)
    assert room.period(count=FRAMES_KEPT)
    for step_ms in steps_ms:
        room.own += step_ms * MS
        room.skews = {peer: skew + step_ms * MS for peer, skew in room.skews.items()}
        room.watch.look(room.now, room.elapsed)
        assert room.watch.may_lead
        for _ in range(3):
            assert room.period(*silent)
            assert room.watch.may_stamp
    assert room.period(count=FRAMES_KEPT)


def test_a_step_is_judged_without_those_who_are_silent() -> None:
    """Their frames from before the step count."""
    room = Room(n2=0, n3=0)
    assert room.period(count=FRAMES_KEPT)
    room.own = 200 * MS
    room.watch.look(room.now, room.elapsed)
    assert room.period("n2", "n3", count=DOUBT_NS // STATUS_PERIOD_NS - 1)
    assert not room.watch.may_stamp
    assert not room.period("n2", "n3")


def test_frames_from_before_the_step_may_come_behind_it() -> None:
    """They were on their way, or this node was busy."""
    room = Room(n2=0, n3=0)
    assert room.period(count=FRAMES_KEPT)
    room.own = -200 * MS
    room.watch.look(room.now, room.elapsed)
    assert room.period()  # still with the old time
    assert not room.watch.may_stamp
    room.skews = dict.fromkeys(room.skews, -200 * MS)
    assert room.period()
    assert room.watch.may_stamp


def test_late_frames_are_no_skew() -> None:
    """A busy peer or wire delays most frames; the fastest of them counts."""
    room = Room(n2=0, n3=0)
    assert room.period(count=2)
    assert room.period(delay=300 * MS, count=FRAMES_KEPT - 2)
    assert abs(room.watch.skew_ns) < MS


def test_at_the_bound_nobody_goes_to_and_fro() -> None:
    room = Room(n2=0, n3=0)
    assert room.period(count=2)
    room.own = CLOCK_SKEW_MAX_NS + MS
    assert not room.period(count=IN_DOUBT)
    room.own = CLOCK_SKEW_MAX_NS - MS
    assert not room.period()
    room.own = CLOCK_SKEW_MAX_NS // 2
    assert room.period()


def test_what_dead_peers_said_is_forgotten() -> None:
    """With one other node left nobody knows who is right, and the venue must go on."""
    room = Room(n2=0, n3=0)
    room.own = 200 * MS
    assert not room.period(count=10)
    assert room.period("n3", count=FRAME_AGE_MAX_NS // STATUS_PERIOD_NS + 1)


def test_of_five_the_three_that_agree_are_right() -> None:
    room = Room(n2=0, n3=5, n4=-5, n5=900)
    assert room.period(count=2)
    room.own = 850 * MS
    assert not room.period(count=IN_DOUBT)
    assert Room(n2=0).watch.may_lead is False
    two = Room(n2=500)
    assert two.period(count=20)


def test_two_of_five_clocks_that_share_an_error_report_it() -> None:
    watch, hour_ns = ClockWatch(5), 3_600_000_000_000
    for monotonic_ns in (0, 100_000_000, 200_000_000):
        for peer, error_ns in {"n2": -hour_ns, "n3": 0, "n4": 0, "n5": 0}.items():
            watch.heard(
                peer,
                monotonic_ns + error_ns,
                monotonic_ns,
                sent_ns=monotonic_ns,
                echo_ns=monotonic_ns,
            )
    watch.look(200_000_000 - hour_ns, 200_000_000)
    assert (watch.may_lead, watch.skew_ns) == (False, -hour_ns)
