"""The sequencer: order, time, bounds, and what it hands back."""

import msgspec
import pytest

from oms import bounds
from oms.bounds import BATCH_COMMANDS_MAX, COMMAND_BYTES, PIPELINE_ENTRIES_MAX, PUSH_COMMANDS_MAX
from oms.messages.admin_commands import EndDay, StartDay
from oms.messages.commands import (
    Act,
    CancelOrder,
    Command,
    Logout,
    Meant,
    Named,
    ReplaceOrder,
    SessionMessage,
)
from oms.messages.enums import CommandKind, EventKind
from oms.messages.event_records import unpack_events
from oms.messages.packing import pack_batch
from oms.messages.reasons import RejectReason
from oms.messages.records import BATCH_HEADER
from oms.reference.engine import Engine
from oms.venue.node.sequencer import Sequencer
from tests.support.node_parts import (
    ADMIN_SESSION,
    NOW_NS,
    SESSION,
    MemoryLog,
    genesis,
    login,
    order,
    started_engine,
)

FAR_NS = 1 << 62
MS = 1_000_000


def ignore(log_index: int, term: int, entry: bytes) -> None:
    """Entries are not applied."""


def held_log() -> MemoryLog:
    """A log that commits nothing."""
    log = MemoryLog(ignore, lambda _index: None)
    log.holds = True
    return log


def count_of(entry: bytes) -> int:
    """Commands in an entry."""
    return int(BATCH_HEADER.unpack_from(entry)[2])


def time_of(entry: bytes) -> int:
    """Timestamp of an entry."""
    return int(BATCH_HEADER.unpack_from(entry)[4])


def run_out(sequencer: Sequencer, log: MemoryLog, now_ns: int) -> None:
    """Turns of a log that commits each entry before the next turn, until nothing is proposed."""
    log.committed = len(log.entries)
    while sequencer.run(log, now_ns):
        log.committed = len(log.entries)


def test_one_command_goes_at_once() -> None:
    log, sequencer = held_log(), Sequencer(started_engine(), [])
    sequencer.offer([order(1)])
    assert sequencer.run(log, NOW_NS + 5) == 1
    assert log.entries == [pack_batch(NOW_NS + 5, [order(1)])]
    assert sequencer.queued == 0


def test_a_batch_closes_at_its_bound() -> None:
    log, sequencer = held_log(), Sequencer(started_engine(), [])
    sequencer.offer([order(number) for number in range(1, BATCH_COMMANDS_MAX + 2)])
    run_out(sequencer, log, NOW_NS)
    assert [count_of(entry) for entry in log.entries] == [BATCH_COMMANDS_MAX, 1]


def test_a_batch_never_ends_between_a_request_and_its_names() -> None:
    """Alone in its entry, the request would have no effect, and its client would wait for ever."""
    named = Named(SESSION, 1, 1, NOW_NS, order(0), b"x-1")
    replaced = Named(SESSION, 1, 1, NOW_NS, order(0), b"x-2", meant=Meant(b"x-1"), echo=b"e" * 128)
    for before in range(8):
        log, sequencer = held_log(), Sequencer(started_engine(), [])
        commands = [order(1)] * before + [named, replaced] * 300
        sequencer.offer(commands)
        run_out(sequencer, log, NOW_NS)
        bodies = [entry[BATCH_HEADER.size :] for entry in log.entries]
        assert all(body[-COMMAND_BYTES] != CommandKind.ORDER_NAME for body in bodies)
        whole = b"".join(pack_batch(0, [one])[BATCH_HEADER.size :] for one in commands)
        assert b"".join(bodies) == whole
        counts = [count_of(entry) for entry in log.entries]
        assert all(BATCH_COMMANDS_MAX - count < 5 for count in counts[:-1]), "each is full"
        assert len(counts) == 3


def test_nothing_is_proposed_while_the_pipeline_is_full() -> None:
    """What waits is joined into the next entry: that is how a busy venue makes large ones."""
    log, sequencer = held_log(), Sequencer(started_engine(), [])
    for number in range(1, PIPELINE_ENTRIES_MAX + 3):
        sequencer.offer([order(number)])
        sequencer.run(log, NOW_NS + number * MS)
    assert len(log.entries) == PIPELINE_ENTRIES_MAX
    log.committed += 1
    sequencer.run(log, NOW_NS + 100 * MS)
    assert [count_of(entry) for entry in log.entries[-2:]] == [1, 2]


def test_an_entry_waits_a_millisecond_for_the_previous_one() -> None:
    log, sequencer = held_log(), Sequencer(started_engine(), [])
    for number, after_ns in enumerate((0, 1, MS - 1), start=1):
        sequencer.offer([order(number)])
        sequencer.run(log, NOW_NS + after_ns)
    assert sequencer.wait_ns(log, NOW_NS + MS - 1) == 1
    sequencer.run(log, NOW_NS + MS)
    assert [count_of(entry) for entry in log.entries] == [1, 2]


def test_an_entry_waits_longer_while_fast_commits_are_recent() -> None:
    log, sequencer = held_log(), Sequencer(started_engine(), [])
    sequencer.offer([order(1)])
    sequencer.run(log, NOW_NS)
    sequencer.offer([order(2)])
    sequencer._note_commit(MS // 2)
    for _ in range(1_000):
        assert sequencer.wait_ns(log, NOW_NS) == 10 * MS
        sequencer._note_commit(2 * MS)
    assert sequencer.wait_ns(log, NOW_NS) == MS


def test_the_start_of_a_day_waits_for_all_entries_in_flight() -> None:
    log, sequencer = held_log(), Sequencer(started_engine(), [])
    sequencer.offer([order(1)])
    sequencer.run(log, NOW_NS)
    commands = [order(2), StartDay(ADMIN_SESSION, 1, 1, FAR_NS, 20270104, NOW_NS), order(3)]
    sequencer.offer(commands)
    for after_ms in (1, 2, 500):
        assert not sequencer.run(log, NOW_NS + after_ms * MS)
        assert sequencer.wait_ns(log, NOW_NS + after_ms * MS) != 0
    log.committed = 1
    assert sequencer.wait_ns(log, NOW_NS + 500 * MS) == 0
    run_out(sequencer, log, NOW_NS + 501 * MS)
    assert log.entries[1:] == [pack_batch(NOW_NS + 501 * MS, commands)]


def test_time_only_grows() -> None:
    """Also when the clock goes back, and above what another leader stamped."""
    engine = started_engine()
    log, sequencer = held_log(), Sequencer(engine, [])
    stamped = []
    for now_ns in (engine.last_timestamp_ns - 1_000, engine.last_timestamp_ns + 500, 0):
        sequencer.offer([order(1)])
        run_out(sequencer, log, now_ns)
        stamped.append(time_of(log.entries[-1]) - engine.last_timestamp_ns)
    assert stamped == [1, 500, 501]


def test_there_is_room_up_to_the_bound_and_not_beyond() -> None:
    """At the bound the PULL socket is not read; a frame that was read always fits."""
    sequencer = Sequencer(started_engine(), [])
    for _ in range(bounds.SEQUENCER_QUEUE_MAX // PUSH_COMMANDS_MAX):
        assert sequencer.has_room
        sequencer.offer([order(1)] * PUSH_COMMANDS_MAX)
    assert not sequencer.has_room
    assert sequencer.queued == bounds.SEQUENCER_QUEUE_MAX


def test_a_refused_proposal_leaves_the_queue_as_it_was() -> None:
    log, sequencer = held_log(), Sequencer(started_engine(), [])
    sequencer.offer([order(1), order(2)])
    log.refuses = True
    assert sequencer.run(log, NOW_NS) == 0
    log.refuses = False
    sequencer.run(log, NOW_NS + 9)
    assert log.entries == [pack_batch(NOW_NS + 9, [order(1), order(2)])]


def test_the_genesis_goes_before_any_command() -> None:
    entries = [*genesis(), *genesis()]
    log, sequencer = held_log(), Sequencer(Engine(), entries)
    sequencer.offer([order(1)])
    run_out(sequencer, log, NOW_NS)
    assert log.entries[:2] == entries
    assert count_of(log.entries[2]) == 1


def test_a_new_leader_goes_on_where_the_genesis_stopped() -> None:
    """The leader may die between two genesis entries: none may be left out or repeated."""
    entries = [b"one", b"two", b"three"]
    log, sequencer = held_log(), Sequencer(Engine(), entries)
    sequencer.start_leading(entries_applied=1)
    run_out(sequencer, log, NOW_NS)
    assert log.entries == [b"two", b"three"]
    assert sequencer.is_genesis_done


def test_an_unfinished_sweep_gets_empty_entries_one_at_a_time(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Timers are due whether orders come or not; a heap of empty entries would be useless."""
    engine = started_engine()
    log, sequencer = held_log(), Sequencer(engine, [])
    monkeypatch.setattr(Engine, "is_work_pending", property(lambda _self: True))
    assert sequencer.wait_ns(log, NOW_NS) == 0, "the loop must not sleep over it"
    assert sequencer.run(log, NOW_NS) == 1
    assert sequencer.run(log, NOW_NS) == 0
    assert count_of(log.entries[0]) == 0
    log.committed = 1
    assert sequencer.run(log, NOW_NS) == 1


def test_an_order_that_expires_gets_an_empty_entry_when_its_time_has_come(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Orders expire only when an entry is applied, so one without commands is made."""
    log, sequencer = held_log(), Sequencer(started_engine(), [])
    monkeypatch.setattr(Engine, "next_due_ns", property(lambda _self: NOW_NS + 5))
    assert sequencer.next_due_ns == NOW_NS + 5
    assert sequencer.run(log, NOW_NS + 4) == 0
    assert sequencer.wait_ns(log, NOW_NS + 4) is None
    assert sequencer.wait_ns(log, NOW_NS + 5) == 0
    assert sequencer.run(log, NOW_NS + 5) == 1
    assert sequencer.run(log, NOW_NS + 6) == 0, "one on its way is enough"
    assert time_of(log.entries[0]) == NOW_NS + 5
    assert count_of(log.entries[0]) == 0


def test_an_applied_entry_names_its_submits() -> None:
    log, sequencer = held_log(), Sequencer(started_engine(), [])
    sequencer.offer([order(1)])
    sequencer.offer_submit(login(), token=5)
    run_out(sequencer, log, NOW_NS)
    sequencer.offer([order(2)])
    run_out(sequencer, log, NOW_NS)
    sequencer.offer_submit(login(), token=6)
    run_out(sequencer, log, NOW_NS)
    assert [sequencer.on_applied(entry) for entry in log.entries] == [[5], [], [6]]
    assert [sequencer.on_applied(entry) for entry in log.entries] == [[], [], []]


def test_clear_forgets_everything_and_numbers_go_on() -> None:
    """After a lost term tokens of the old one must not be taken for those of the new."""
    log, sequencer = held_log(), Sequencer(started_engine(), [])
    sequencer.offer_submit(login(), token=5)
    sequencer.clear()
    sequencer.offer([order(1)])
    sequencer.offer_submit(login(), token=6)
    sequencer.run(log, NOW_NS)
    assert sequencer.on_applied(log.entries[0]) == [6]


def test_on_the_reserve_new_orders_are_refused_and_the_rest_passes() -> None:
    """Cancels make room in the books, and clients must be able to withdraw their orders."""
    log, sequencer = held_log(), Sequencer(started_engine(), [])
    replace = ReplaceOrder(SESSION, 1, 2, NOW_NS, 0, 1, 2, 1, 100, 1_000_000, b"C2", 89, 78)
    cancel = CancelOrder(SESSION, 1, 3, NOW_NS, 0, 1, 0)
    bad = msgspec.structs.replace(order(4), refuse_reason=int(RejectReason.BAD_SIDE))
    commands: list[Command] = [order(1), replace, cancel, bad, login()]
    sequencer.is_squeezed = True
    sequencer.offer(commands)
    sequencer.run(log, NOW_NS + 5)
    full = int(RejectReason.STORAGE_FULL)
    refused = [msgspec.structs.replace(item, refuse_reason=full) for item in (order(1), replace)]
    assert log.entries == [pack_batch(NOW_NS + 5, [*refused, cancel, bad, login()])]


def test_on_the_reserve_names_go_with_what_they_name() -> None:
    log, sequencer = held_log(), Sequencer(started_engine(), [])
    sign = SESSION, 1, 1, NOW_NS
    cancel = Named(*sign, CancelOrder(0, 0, 0, 0, 0, 0, 0), b"x-3", meant=Meant(b"x-1"))
    sequencer.is_squeezed = True
    sequencer.offer([Named(*sign, order(0), b"x-1"), cancel])
    sequencer.run(log, NOW_NS + 5)
    refused = msgspec.structs.replace(order(0), refuse_reason=int(RejectReason.STORAGE_FULL))
    assert log.entries == [pack_batch(NOW_NS + 5, [Named(*sign, refused, b"x-1"), cancel])]


def test_on_the_reserve_a_session_message_is_not_said_and_holds_nobody_up() -> None:
    """It has its place among the session's commands: without it the cancel behind it is a GAP."""
    engine = started_engine()
    log, sequencer = held_log(), Sequencer(engine, [])
    sequencer.is_squeezed = True
    until = NOW_NS * 2
    message = SessionMessage(SESSION, 1, 1, until, ord("0"), text=b"still here")
    sequencer.offer([login(), message, CancelOrder(SESSION, 1, 2, until, 0, 7, 0)])
    sequencer.offer([Logout(SESSION, 1)])
    sequencer.run(log, NOW_NS + 5)
    engine.apply(engine.applied_index + 1, log.entries[0])
    said = [(event.kind, event.client_seq) for event in unpack_events(engine.events())]
    assert said == [
        (EventKind.SESSION_LOGGED_IN, 9),
        (EventKind.COMMAND_IGNORED, 1),
        (EventKind.CANCEL_REJECTED, 2),
        (EventKind.SESSION_LOGGED_OUT, 0),
    ]


def test_what_was_not_even_taken_is_judged_again() -> None:
    """The reserve had ended; when room is back the orders are welcome."""
    log, sequencer = held_log(), Sequencer(started_engine(), [])
    log.refuses = sequencer.is_squeezed = True
    sequencer.offer([order(1)])
    sequencer.run(log, NOW_NS + 5)
    log.refuses = sequencer.is_squeezed = False
    sequencer.run(log, NOW_NS + 10)
    assert log.entries == [pack_batch(NOW_NS + 10, [order(1)])]


@pytest.mark.parametrize("is_act", [False, True])
@pytest.mark.parametrize("sweep_entries", [1, 2, 5])
def test_a_day_starts_in_an_entry_after_the_end_of_the_previous_day(sweep_entries, is_act):
    """The command is not rejected, and the old day's last events are not in the new day's entry."""
    engine = started_engine()
    engine._venue.numbers.highest_slot = sweep_entries * bounds.WORK_STEPS_MAX
    tomorrow = engine.directory().trading_date + 1
    kinds = []

    def apply(_log_index, _term, entry):
        engine.apply(engine.applied_index + 1, entry)
        kinds.append({event.kind for event in unpack_events(engine.events())})

    log, sequencer = MemoryLog(apply, lambda _index: None), Sequencer(engine, [])
    sequencer.offer([login(ADMIN_SESSION), EndDay(ADMIN_SESSION, 1, 1, FAR_NS)])
    sequencer.run(log, NOW_NS)
    log.tick()
    start = StartDay(ADMIN_SESSION, 1, 2, FAR_NS, tomorrow, NOW_NS)
    act = Act(ADMIN_SESSION, 1, 2, FAR_NS, (start,), SESSION, 0, 0, FAR_NS)
    sequencer.offer_submit(act if is_act else start, token=7)
    while sequencer.run(log, NOW_NS):
        log.tick()
    assert [bool(count_of(entry)) for entry in log.entries[1:]] == [False] * sweep_entries + [True]
    assert EventKind.DAY_ENDED in kinds[-2]
    assert sequencer.on_applied(log.entries[-1]) == [7]
    if not is_act:  # This session may not send acts.
        assert EventKind.DAY_STARTED in kinds[-1]


def test_a_day_that_waits_for_expiries_holds_up_only_its_own_session():
    engine = started_engine()
    engine._venue.numbers.highest_slot = 5 * bounds.WORK_STEPS_MAX
    tomorrow, kinds = engine.directory().trading_date + 1, []

    def apply(_log_index, _term, entry):
        engine.apply(engine.applied_index + 1, entry)
        kinds.extend(event.kind for event in unpack_events(engine.events()))

    log, sequencer = MemoryLog(apply, lambda _index: None), Sequencer(engine, [])
    sequencer.offer([login(SESSION), login(ADMIN_SESSION), EndDay(ADMIN_SESSION, 1, 1, FAR_NS)])
    sequencer.run(log, NOW_NS)
    log.tick()
    sequencer.offer_submit(StartDay(ADMIN_SESSION, 1, 2, FAR_NS, tomorrow, NOW_NS), token=7)
    sequencer.offer_submit(EndDay(ADMIN_SESSION, 1, 3, FAR_NS), token=8)
    sequencer.offer([order(1)])
    while sequencer.run(log, NOW_NS):
        log.tick()
    wanted = EventKind.ORDER_REJECTED, EventKind.DAY_ENDED, EventKind.DAY_STARTED
    assert [kind for kind in kinds if kind in wanted] == [*wanted, EventKind.DAY_ENDED]
