"""Snapshots: a restored engine continues as if it had never stopped, and damaged snapshots are
refused.
"""

import importlib
import random
import struct
from pathlib import Path

import pytest

from oms._core import Engine
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import OUCH_POLICY, EventKind
from oms.messages.event_records import unpack_events
from oms.messages.packing import pack_batch
from oms.messages.records import RULES_KNOWN
from oms.reference.engine import Engine as Oracle
from tests.scenarios.play import Player
from tests.unit._core.venue import BUYER, NEVER, SELLER, TICK, Venue

M64 = (1 << 64) - 1
MIX = 0x9E3779B97F4A7C15
HEADER_WORDS = 4
RULES_WORD = HEADER_WORDS + 13  # the rule version, beside what is left of the genesis
GOLDEN = Path(__file__).parents[2] / "golden"


def _traffic(venue: Venue, rng: random.Random, count: int) -> list[c.Command]:
    commands: list[c.Command] = []
    for _ in range(count):
        session = rng.choice((BUYER, SELLER))
        price = rng.randint(90, 110) * TICK
        what = rng.random()
        if what < 0.5 or venue.urn[session] == 0:
            commands.append(venue.new(session, rng.randint(1, 50), price))
        elif what < 0.75:
            name = rng.randint(1, venue.urn[session])
            commands.append(venue.replace(session, name, rng.randint(1, 50), price))
        else:
            commands.append(venue.cancel(session, rng.randint(1, venue.urn[session])))
    return commands


def _same(left: Engine, right: Engine) -> bool:
    return (left.digest(), left.state_digest(), left.events()) == (
        right.digest(), right.state_digest(), right.events(),
    )  # fmt: skip


def test_an_engine_goes_on_from_any_point() -> None:
    """A node started from a snapshot must have the same state as one that was never stopped."""
    rng = random.Random(3)
    venue = Venue()
    copy = Engine()
    for _ in range(60):
        copy.restore(venue.engine.snapshot())
        copy.verify()
        assert copy.snapshot() == venue.engine.snapshot()
        assert copy.state_digest() == venue.engine.state_digest()
        venue.apply(*_traffic(venue, rng, 25))
        entry = pack_batch(venue.now_ns + 1, _traffic(venue, rng, 5))
        copy.restore(venue.engine.snapshot())
        venue.index += 1
        venue.now_ns += 1
        for engine in (venue.engine, copy):
            engine.apply(venue.index, entry)
        assert _same(venue.engine, copy)
    assert venue.engine.totals() == copy.totals()
    assert venue.engine.directory() == copy.directory()


def test_an_empty_engine_has_a_snapshot() -> None:
    """A node may need one before the first entry."""
    engine = Engine()
    engine.apply(4, b"no entry")
    copy = Engine()
    copy.restore(engine.snapshot())
    assert (copy.applied_index, copy.has_genesis) == (4, False)
    assert copy.digest() == engine.digest()


def test_events_are_no_part_of_the_state() -> None:
    """They have been published: a restored engine has none."""
    venue = Venue()
    venue.apply(venue.new(BUYER, 1, TICK))
    copy = Engine()
    copy.restore(venue.engine.snapshot())
    assert copy.events() == b""


def test_every_changed_byte_is_noticed() -> None:
    """Disks flip bits: a changed snapshot must be refused."""
    venue = Venue()
    venue.apply(*_traffic(venue, random.Random(1), 40))
    good = venue.engine.snapshot()
    before = (venue.engine.digest(), venue.engine.state_digest())
    for place in range(len(good)):
        wrong = bytearray(good)
        wrong[place] ^= 1 << (place % 8)
        with pytest.raises(ValueError, match="not a snapshot"):
            venue.engine.restore(bytes(wrong))
    for wrong_length in (b"", good[:-8], good[:-1], good + b"\0", good + bytes(8), good[:31]):
        with pytest.raises(ValueError, match="not a snapshot"):
            venue.engine.restore(wrong_length)
    assert (venue.engine.digest(), venue.engine.state_digest()) == before


def _sealed(words: list[int]) -> bytes:
    """Make a snapshot of any content, with the right length and checksum."""
    lanes = [len(words) + i + (words[1] << 40) for i in range(4)]
    body = words[HEADER_WORDS:]
    whole = len(body) // 4 * 4
    body += [0] * (whole + 4 - len(body))
    for i, word in enumerate(body):
        lane = ((lanes[i % 4] ^ word) * MIX) & M64
        lanes[i % 4] = lane ^ (lane >> 32)
    h = 0
    for lane in lanes:
        h = ((h ^ lane) * MIX) & M64
        h ^= h >> 29
    words[2:4] = [len(words), h]
    return struct.pack(f"<{len(words)}Q", *words)


def test_nothing_is_believed_for_its_checksum_alone() -> None:
    """A snapshot with wrong content and a right checksum is refused, or gives a consistent
    engine.
    """
    rng = random.Random(11)
    venue = Venue(instruments=3, orders_max=500)
    venue.apply(*_traffic(venue, rng, 60))
    good = venue.engine.snapshot()
    words = list(struct.unpack(f"<{len(good) // 8}Q", good))
    assert _sealed(list(words)) == good
    refused = 0
    for _ in range(600):
        changed = list(words)
        for _ in range(rng.randint(1, 3)):
            place = rng.randrange(HEADER_WORDS, len(changed))
            changed[place] = rng.choice(
                (0, 1, rng.getrandbits(8), rng.getrandbits(32), rng.getrandbits(64),
                 changed[place] ^ (1 << rng.randrange(64)), changed[rng.randrange(len(changed))])
            )  # fmt: skip
        if rng.random() < 0.1:
            del changed[rng.randrange(HEADER_WORDS, len(changed))]
        engine = Engine()
        try:
            engine.restore(_sealed(changed))
        except ValueError:
            refused += 1
        else:
            engine.verify()
            engine.apply(engine.applied_index + 1, pack_batch(venue.now_ns + 5, []))
    assert refused > 100


def test_a_venue_of_version_6_goes_on_by_newer_rules() -> None:
    """Its orders stay live, and on the next day their numbers can be used again."""
    old = (GOLDEN / "snapshot_v6.bin").read_bytes()
    assert int.from_bytes(old[8:16], "little") == 6
    engine = Engine()
    engine.restore(old)
    engine.verify()
    assert (engine.digest(), engine.event_seq, engine.applied_index) == (0x178AF8B0BBA9F9EB, 67, 12)
    assert engine.state_digest() == 0x84AAC5A9FCE702C9
    copy = Engine()
    copy.restore(engine.snapshot())
    assert copy.state_digest() == engine.state_digest()

    def sign(session_id: int) -> tuple[int, int, int, int]:
        session = engine.directory().sessions[session_id - 1]
        return session_id, session.conn_epoch, session.client_seq + 1, NEVER

    def apply(*commands: c.Command) -> list[int]:
        engine.apply(engine.applied_index + 1, pack_batch(0, list(commands)))
        engine.verify()
        return [event.kind for event in unpack_events(engine.events())]

    def numbers() -> list[tuple[int, int]]:
        return [(o.user_ref_num, o.leaves_qty) for o in engine.session_orders(2)]

    assert EventKind.ADMIN_APPLIED in apply(ac.SetRules(*sign(1), 5))
    apply(ac.EndDay(*sign(1)))
    apply()
    apply(ac.StartDay(*sign(1), 20260107, 0))
    assert numbers() == [(1, 10), (3, 5)]
    apply(c.MassCancel(*sign(2), OUCH_POLICY, 1, 0, 0, 99, b"    "))
    assert numbers() == [(0, 10), (3, 5)], "refused, and its number is used"
    copy = Engine()
    copy.restore(engine.snapshot())
    assert copy.state_digest() == engine.state_digest()
    assert copy.snapshot() == engine.snapshot()
    assert apply(c.CancelOrder(*sign(2), OUCH_POLICY, 1, 0)) == [EventKind.COMMAND_IGNORED]
    assert apply(c.CancelOrder(*sign(2), OUCH_POLICY, 3, 0))[0] == EventKind.ORDER_CANCELED
    assert numbers() == [(0, 10)]


@pytest.mark.parametrize(
    ("instrument", "side"),
    [("reference=0.05 tick=0.10", "buy"), ("reference=200000 tick=150000", "sell")],
)
def test_a_market_order_without_a_valid_price_in_its_collar_comes_back(
    instrument: str, side: str
) -> None:
    """It rests at 0, or beyond all valid prices; a snapshot with it must be readable."""
    player = Player(importlib.import_module("oms._core.engine").Engine())
    player.play(
        f"instrument AAPL {instrument}\nadmin phase AAPL OPENING_AUCTION\n"
        f"alice {side} 1 AAPL @ market #1\n"
    )
    copy = Engine()
    copy.restore(player.engine.snapshot())
    assert copy.state_digest() == player.engine.state_digest()


@pytest.mark.parametrize("version", [5, 8])
def test_an_unknown_version_is_refused(version: int) -> None:
    """From before the first release, or from a newer program."""
    good = Venue().engine.snapshot()
    words = list(struct.unpack(f"<{len(good) // 8}Q", good))
    words[1] = version
    with pytest.raises(
        ValueError, match=f"it is of version {version}, not 6 to 7; use the program"
    ):
        Engine().restore(_sealed(words))


def test_a_snapshot_by_unknown_rules_is_refused() -> None:
    """No release had these rules, so the state may have another meaning."""
    good = Venue().engine.snapshot()
    words = list(struct.unpack(f"<{len(good) // 8}Q", good))
    assert words[RULES_WORD] == RULES_KNOWN
    words[RULES_WORD] = 3
    with pytest.raises(ValueError, match="has rule version 3, but this release supports 4 to 15"):
        Engine().restore(_sealed(words))


NAMED = """
venue trades_max=100
session alice protocol=FIX numbers_logins=1
session bob protocol=HTTP
session carol protocol=FIX reads_copies=1
admin gives alice credential 3 ED25519 verifier=public-key
admin sets session alice account=alice options=2 version=44 settings=1 name=DESK-1
admin has bob use the names of alice
alice logs in msg=7 anew=1
alice buy 100 AAPL @ 10.00 named x-1 echo=desk-7 repeat=1
alice replace x-1 120 @ 10.01 named x-2 repeat=1
bob sell 30 AAPL @ 10.00 ioc named y-1 echo=desk-1
alice sell 1 AAPL @ 0.00 named x-3 repeat=1
alice cancel x-9 named x-4
alice says 0 msg=9
"""
NAMED_AGAIN = """
alice replace x-1 120 @ 10.01 named x-2 repeat=1
> alice as x-2: partially filled, 30 of 120 @ 10.01 for 300.30
> alice echoes desk-7
> alice status of order 1: buy 120 AAPL @ 10.01, 90 left, #2 REPEATED
alice cancel x-2 named x-5
> alice as x-5: canceled, 30 of 120 @ 10.01 for 300.30
> alice was x-2: canceled, 30 of 120 @ 10.01 for 300.30
> alice echoes desk-7
> alice canceled #2 90, 0 left: USER, public as 2
> top AAPL none / none
bob sell 30 AAPL @ 10.00 ioc named x-5
> bob as x-5: rejected
> bob rejected #0: CLIENT_ORDER_ID_USED
admin busts 1
> alice as x-2: canceled, 0 of 120 @ 10.01
> alice echoes desk-7
> alice busted #2 match 1: buy 30 AAPL @ 10.01
> bob as y-1: filled, 0 of 30 @ 10.00
> bob echoes desk-1
> bob busted #1 match 1: sell 30 AAPL @ 10.01
> bust AAPL 30 @ 10.01, match 1, last price 0.00
> admin applied BUST_TRADE 1
"""


def test_the_directory_is_the_oracle_s() -> None:
    """It has all credentials of a user: a new one does not hide the first password."""
    player, oracle = Player(Engine()), Player(Oracle())
    player.play(NAMED)
    oracle.play(NAMED)
    assert player.engine.directory() == oracle.engine.directory()


def test_who_repeats_a_request_is_answered_by_a_restored_engine() -> None:
    """Client order ids, credentials and both sides' message numbers are restored."""
    player, engine = Player(Engine()), Engine()
    player.play(NAMED)
    engine.restore(player.engine.snapshot())
    engine.verify()
    assert engine.state_digest() == player.engine.state_digest()
    assert engine.directory() == player.engine.directory()
    player.engine = engine
    assert player.play(NAMED_AGAIN).endswith(NAMED_AGAIN)


def test_a_snapshot_of_version_7_is_read_and_written_the_same() -> None:
    """With client order ids, clients' message numbers and credentials."""
    old = (GOLDEN / "snapshot_v7.bin").read_bytes()
    assert int.from_bytes(old[8:16], "little") == 7
    engine = Engine()
    engine.restore(old)
    engine.verify()
    assert engine.snapshot() == old
    assert any(view.credentials for view in engine.directory().users)
