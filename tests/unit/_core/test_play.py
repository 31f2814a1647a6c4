"""The compiled loop `play` has the same results as `apply`, and its log can be read like any
other.
"""

import random
from collections import Counter

import pytest

from oms._core.engine import Engine, Tape
from oms.admin.samples import demo_config
from oms.bounds import BATCH_HEADER_BYTES
from oms.lab import Market
from oms.lab.tape import play_alone
from oms.messages.commands import CancelOrder, Login, Logout, Meant, Named, NewOrder, ReplaceOrder
from oms.messages.enums import OUCH_POLICY
from oms.messages.packing import pack_batch
from oms.messages.records import BATCH_HEADER, BATCH_MARKER
from oms.reference.engine import Engine as Oracle
from oms.venue.history.log_files import numbered
from tests.properties.generator import Generator
from tests.properties.steps import pack
from tests.support.seeds import seed_of_this_run

FOREVER = 1 << 62
EACH = 4
ENTRIES = 1_500
CONFIG = demo_config(1)


def is_batch(entry):
    return (
        len(entry) >= BATCH_HEADER_BYTES
        and entry[:2] == bytes((BATCH_MARKER, 1))
        and len(entry) == BATCH_HEADER_BYTES + 128 * BATCH_HEADER.unpack_from(entry)[2]
        and BATCH_HEADER.unpack_from(entry)[4] < FOREVER
    )


def live(venue):
    """The open quantity of each order, by its text that never changes."""
    return {order.firm: order for order in venue.live.values()}


def random_log(seed):
    """Random entries with commands of all kinds."""
    generator, oracle, entries = Generator(random.Random(seed)), Oracle(), []
    while len(entries) < ENTRIES:
        entry = pack(generator.next_step(oracle._venue), oracle._venue)
        if not is_batch(entry):
            continue
        oracle.apply(len(entries) + 1, entry)
        entries.append(numbered(len(entries) + 1, entry))
    return entries, oracle


@pytest.mark.parametrize("seed", ["1", "2", seed_of_this_run()])
def test_it_does_what_apply_does(seed):
    print(f"seed {seed}")
    entries, oracle = random_log(seed)
    data = b"".join(entries)
    middle_ns = BATCH_HEADER.unpack_from(entries[ENTRIES // 2])[4]
    said = []
    for engine in (Engine(), Oracle()):
        tape, log, events = Tape(data), bytearray(), bytearray()
        assert engine.play(tape, FOREVER, EACH, log, events) == EACH
        assert (tape.at, log) == (len(entries[0]), entries[0])
        engine.play(tape, middle_ns, 0, log, events)
        said.append((tape.at, engine.digest()))
        engine.play(tape, FOREVER, 0, log, events)
        assert (tape.is_over, log, engine.digest()) == (True, data, oracle.digest())
        said.append(events)
    assert said[:2] == said[2:]


PLAIN, BY_NAME, LEAVING, OWN = 2, 3, 4, 10  # MAKE1 to MAKE3, GUEST


class Others:
    """Three other traders: one by numbers, like OUCH clients; one by client order ids, like FIX
    clients, with some numbers; and one who has logged out before his orders trade.
    """

    def __init__(self, seed):
        self.draw, self.sent, self.names = random.Random(seed), Counter(), []
        self.entered, self.numbers = 0, Counter()

    def command(self):
        session_id, draw = self.draw.choice((PLAIN, BY_NAME, BY_NAME, LEAVING)), self.draw
        self.sent[session_id] += 1
        signed = (session_id, 1, self.sent[session_id], FOREVER)
        if session_id != BY_NAME or draw.random() < 0.1:
            if session_id == PLAIN and self.numbers[PLAIN] and draw.random() < 0.3:
                number = draw.randint(1, self.numbers[PLAIN])
                return CancelOrder(*signed, OUCH_POLICY, number, draw.choice((0, 50)))
            self.numbers[session_id] += 1
            return self.order(signed, self.numbers[session_id], session_id - 1)
        # A named request can take a number. An order with that number would be a duplicate only if
        # the request succeeds, and no gateway sends both kinds in one session.
        self.numbers[session_id] += 1
        name, roll = b"N%d" % self.sent[session_id], draw.random()
        self.names.append(name)
        meant = Meant(draw.choice(self.names)) if roll < 0.4 else None
        unsigned = (0, 0, 0, 0)
        if roll < 0.2:
            asked = CancelOrder(*unsigned, 0, 0, 0)
        elif roll < 0.4:
            price = 1_000_000 + 100 * draw.randint(-5, 5)
            asked = ReplaceOrder(*unsigned, 0, 0, 0, 1, 300, price, b"", ord("Y"), ord("N"))
        else:
            asked = self.order(unsigned, 0, session_id - 1)
        return Named(*signed, asked, name, meant=meant)

    def order(self, signed, number, account):
        price = 1_000_000 + 100 * self.draw.randint(-5, 5)
        self.entered += 1
        return NewOrder(
            *signed, OUCH_POLICY, number, account, 1, self.draw.choice((1, 2)), 2,
            self.draw.choice((1, 2)), self.draw.choice((10, 100, 400)), price, b"",
            b"%04X" % self.entered,
            ord("Y"), ord("P"), ord("N"), ord("N"),
        )  # fmt: skip


def own_log(seed):
    """A venue's own day: its entries, and the open quantity of each order after each."""
    market, others = Market(CONFIG), Others(seed)
    venue = market._venue
    for session_id in (PLAIN, BY_NAME, LEAVING):
        venue.submit([Login(session_id, 1, 7)])
    market.admin("set-risk", "--user", "MAKE1", "--order-rate", 20, "--rate-window-ms", 50)
    for number in range(400):
        if number in {200, 300}:  # numbers of orders that go on are given again
            market.admin("day", "end")
            market.admin("day", "start")
            others.numbers.clear()
        venue.now_ns += 1_000_000
        venue.submit([others.command() for _ in range(others.draw.randint(1, 3))])
        if others.sent[LEAVING] > 60:
            venue.submit([Logout(LEAVING, 1)])
    oracle, left = Oracle(), []
    for log_index, entry in venue.entries():
        oracle.apply(log_index, entry)
        left.append({name: one.leaves for name, one in live(oracle._venue).items()})
    return bytes(venue.log), left, oracle


@pytest.mark.parametrize("seed", ["1", "2", "4234063", seed_of_this_run()])
def test_nobody_has_more_left_than_in_a_venues_own_log(seed):
    """Others trade between any two entries: no order may then have more left than without them."""
    print(f"seed {seed}")
    data, left, oracle = own_log(seed)
    engine, again, draw = Engine(), Oracle(), random.Random(seed)
    alone = play_alone(Engine().snapshot(), Tape(data))
    tape, log, events = Tape(data, alone.marks.view("u1")), bytearray(), bytearray()
    engine.play(tape, FOREVER, 0, log, events)
    assert (engine.digest(), tape.gave_way) == (oracle.digest(), 0)  # with nobody there

    engine, others = Engine(), Others(seed + "own")
    tape, log = Tape(data, alone.marks.view("u1")), bytearray()
    seq = played = 0
    for had in left:
        engine.play(tape, FOREVER, EACH, log, events)
        if engine.open_orders and draw.random() < 0.3:
            tape.take_over(OWN)
            seq += 1
            bought = others.order((OWN, 1, seq, FOREVER), seq, OWN - 1)
            commands = [*([Login(OWN, 9, 9)] if seq == 1 else []), bought]
            entry = pack_batch(engine.last_timestamp_ns + 1, commands)
            log += numbered(engine.applied_index + 1, entry)
            engine.apply(engine.applied_index + 1, entry)
        while played < len(log):
            header = BATCH_HEADER.unpack_from(log, played)
            end = played + BATCH_HEADER_BYTES + 128 * header[2]
            again.apply(header[5], bytes(log[played:end]))
            played = end
        assert engine.digest() == again.digest()
        for name, one in live(again._venue).items():
            assert one.session_id == OWN or one.leaves <= had.get(name, 0), name
    assert tape.gave_way > 100
