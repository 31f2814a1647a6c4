"""A phase for more instruments than one entry may move, and a day that begins or ends with them."""

import functools
from random import Random

import pytest

from oms.bounds import WORK_STEPS_MAX
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import OUCH_POLICY, EventKind, Phase
from oms.messages.event_records import Event
from oms.messages.reasons import RejectReason
from tests.properties.signing_venue import SigningVenue, assert_same_state
from tests.properties.test_bounds import ADMIN, ALICE, MODULES
from tests.scenarios import world

COUNT = 2 * WORK_STEPS_MAX + 300
SEEDS = range(6)


class WideVenue(SigningVenue):
    """More instruments than one entry may move."""

    def __init__(self, module: str) -> None:
        super().__init__(module, instruments_max=COUNT + 40)
        self.count = COUNT
        self.seq[ADMIN], self.index, self.now_ns, snapshot = _widened(module)
        self.engine.restore(snapshot)

    def instrument(self) -> ac.AddInstrument:
        """One more."""
        self.count += 1
        return _instrument(self, self.count)

    def order(self, instrument_id: int) -> c.NewOrder:
        """Alice buys a share."""
        sign = self.sign(ALICE)
        return c.NewOrder(
            *sign, OUCH_POLICY, sign[2], 1, instrument_id, 1, 2, 2, 1, 99_000, b"", b"",
            ord("Y"), ord("A"), ord("N"), ord("N"),
        )  # fmt: skip

    def go_on(self) -> list[list[Event]]:
        """Entries without a command until no work is left; the events of each."""
        entries = []
        while self.engine.is_work_pending:
            entries.append(self.do())
        return entries

    def phases(self) -> list[int]:
        """Every instrument's."""
        return [item.phase for item in self.engine.directory().instruments]


def _instrument(venue: SigningVenue, number: int) -> ac.AddInstrument:
    """One in which trading is open."""
    name = b"I%d" % number
    return ac.AddInstrument(*venue.sign(), number, name, 1, 100, 100_000, 0, 500, Phase.CONTINUOUS)


@functools.cache
def _widened(module: str) -> tuple[int, int, int, bytes]:
    """All instruments, added once for all tests. Shape: the administrator's last number, entries so
    far, the time of the last one, the engine's state.
    """
    venue = SigningVenue(module, instruments_max=COUNT + 40)
    first = len(venue.engine.directory().instruments) + 1
    for start in range(first, COUNT + 1, 1000):
        numbers = range(start, min(start + 1000, COUNT + 1))
        venue.do(*(_instrument(venue, number) for number in numbers))
    return venue.seq[ADMIN], venue.index, venue.now_ns, venue.engine.snapshot()


def _moved(events: list[Event]) -> list[int]:
    """Instruments that get a new phase."""
    return [event.instrument_id for event in events if event.kind == EventKind.PHASE_CHANGED]


def _refused(events: list[Event]) -> list[int]:
    """The reason why each command was refused; 0 if it was not."""
    answers = (EventKind.ADMIN_APPLIED, EventKind.ADMIN_REJECTED)
    return [event.reason for event in events if event.kind in answers]


@pytest.mark.property
@pytest.mark.parametrize("module", MODULES)
def test_a_phase_for_all_takes_bounded_steps(module: str) -> None:
    """No entry moves more than WORK_STEPS_MAX instruments, and each is moved once, in order."""
    venue = WideVenue(module)
    first = venue.do(ac.SetPhase(*venue.sign(), 0, Phase.HALTED))
    assert _refused(first) == [0]
    said = _moved(first)
    assert len(said) == WORK_STEPS_MAX
    for events in venue.go_on():
        moved = _moved(events)
        assert 0 < len(moved) <= WORK_STEPS_MAX
        said += moved
    assert said == list(range(1, COUNT + 1))
    assert set(venue.phases()) == {Phase.HALTED}


@pytest.mark.property
@pytest.mark.parametrize("module", MODULES)
def test_a_later_phase_is_not_overtaken(module: str) -> None:
    """An instrument that waits for its turn takes no other phase; a new one needs no turn."""
    venue = WideVenue(module)
    events = venue.do(
        ac.SetPhase(*venue.sign(), 0, Phase.CANCEL_ONLY),
        ac.SetPhase(*venue.sign(), WORK_STEPS_MAX, Phase.HALTED),
        ac.SetPhase(*venue.sign(), WORK_STEPS_MAX + 1, Phase.HALTED),
        ac.SetPhase(*venue.sign(), 0, Phase.HALTED),
        ac.EndDay(*venue.sign()),
        venue.instrument(),
        ac.SetPhase(*venue.sign(), COUNT + 1, Phase.CLOSED),
    )
    busy = RejectReason.CAPACITY
    assert _refused(events) == [0, 0, busy, busy, busy, 0, 0]
    venue.go_on()
    phases = venue.phases()
    assert (phases.pop(), phases.pop(WORK_STEPS_MAX - 1)) == (Phase.CLOSED, Phase.HALTED)
    assert set(phases) == {Phase.CANCEL_ONLY}


@pytest.mark.property
@pytest.mark.parametrize("module", MODULES)
def test_a_day_ends_and_begins_in_bounded_steps(module: str) -> None:
    """Trading is over at once; the day is, when the last instrument is closed. The next one opens
    at once, and each instrument with its turn.
    """
    venue = WideVenue(module)
    venue.do(venue.order(COUNT))
    ended = venue.do(ac.EndDay(*venue.sign()), venue.order(COUNT))
    assert len(_moved(ended)) == WORK_STEPS_MAX
    assert ended[-1].reason == RejectReason.MARKET_CLOSED
    too_early = venue.do(ac.StartDay(*venue.sign(), world.TRADING_DATE + 1, world.MIDNIGHT_NS))
    assert _refused(too_early) == [RejectReason.WRONG_DAY]
    assert venue.go_on()[-1][-1].kind == EventKind.DAY_ENDED
    assert set(venue.phases()) == {Phase.CLOSED}
    assert venue.engine.open_orders == 1  # good till canceled
    started = venue.do(
        ac.StartDay(*venue.sign(), world.TRADING_DATE + 1, world.MIDNIGHT_NS),
        venue.order(WORK_STEPS_MAX), venue.order(WORK_STEPS_MAX + 1),
    )  # fmt: skip
    assert len(_moved(started)) == WORK_STEPS_MAX
    assert [event.reason for event in started[-2:]] == [0, RejectReason.MARKET_CLOSED]
    assert max(len(_moved(events)) for events in venue.go_on()) == WORK_STEPS_MAX
    assert set(venue.phases()) == {Phase.PRE_OPEN}


def _command(rng: Random, venue: WideVenue) -> c.Command:
    """A random command about phases, often for an instrument whose turn is near."""
    roll = rng.random()
    one = rng.choice((1, rng.randint(1, venue.count), WORK_STEPS_MAX, WORK_STEPS_MAX + 1))
    phase = rng.choice(list(Phase))
    call_ns = rng.choice((0, 1, 3, 1000)) if phase.name.endswith("AUCTION") else 0
    if roll < 0.35:
        return venue.order(one)
    if roll < 0.55:
        return ac.SetPhase(*venue.sign(), one, phase, call_ns)
    if roll < 0.75:
        return ac.SetPhase(*venue.sign(), 0, phase, call_ns)
    if roll < 0.8 and venue.count < COUNT + 40:
        return venue.instrument()
    if roll < 0.9:
        return ac.EndDay(*venue.sign())
    date = venue.engine.directory().trading_date + 1
    return ac.StartDay(*venue.sign(), date, world.MIDNIGHT_NS)


@pytest.mark.property
@pytest.mark.parametrize("seed", SEEDS)
def test_engines_agree_while_instruments_take_turns(seed: int) -> None:
    """Through both, event by event, the core restored from a snapshot between any two entries."""
    rng = Random(seed)
    oracle, core = (WideVenue(module) for module in MODULES)
    for number in range(25):
        commands = [_command(rng, oracle) for _ in range(rng.choice((0, 0, 1, 1, 2, 5)))]
        assert oracle.do(*commands) == core.do(*commands)
        core.engine.restore(core.engine.snapshot())
        if number % 6 == 0:  # the oracle's digest of so many instruments takes long
            assert_same_state(oracle, core, step=seed)
