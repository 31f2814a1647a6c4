"""Mangled FIX, most of it with a good length and checksum: only the sender suffers.

What a session makes of it goes to the leader in one frame with everybody's commands, so each
command must be one that the leader can read. A password is in none of it, and in no line of a log.
"""

import random
from collections.abc import Sequence

import msgspec

from oms.bounds import COMMAND_TTL_NS
from oms.gateways.fix.logon import Shared
from oms.gateways.fix.session import Session, State
from oms.gateways.fix.versions import VERSIONS, version_fields
from oms.gateways.tcp.actions import Action, CheckPassword, Close, Replay, StartLogin
from oms.messages.commands import Command, Login, OrderCommand
from oms.messages.enums import SessionSetting
from oms.messages.link import Push
from oms.messages.packing import pack_batch
from oms.venue.link.window import LoggedIn
from oms.wire.fix import Field, encode
from oms.wire.fix_values import write_time
from tests.support.link_venue import NOW_NS, LinkVenue
from tests.support.seeds import seed_of_this_run
from tests.unit.gateways.fix.test_fix_orders import answer, check, logged_on
from tests.unit.gateways.fix_agreement import agree
from tests.unit.gateways.fix_line import FIX, VENUE
from tests.unit.gateways.served_venue import ServedVenue, play

MESSAGES = 3_000
LONG_SECRET = b"kX8SECRETkX8"
TIME = write_time(NOW_NS)
ORDER = [
    (b"11", b"a-1"), (b"41", b"a-0"), (b"55", b"OAK"), (b"54", b"1"), (b"38", b"10"),
    (b"40", b"2"), (b"44", b"99.00"), (b"59", b"0"), (b"60", TIME), (b"1", b"A1"),
]  # fmt: skip
BODIES: dict[bytes, list[Field]] = {
    b"D": [field for field in ORDER if field[0] != b"41"],
    b"G": ORDER,
    b"F": [field for field in ORDER if field[0] in {b"11", b"41", b"55", b"54", b"60"}],
    b"H": [(b"11", b"a-1"), (b"55", b"OAK"), (b"54", b"1")],
    b"q": [(b"11", b"a-1"), (b"530", b"7"), (b"60", TIME), (b"1", b"A1")],
    b"AF": [(b"584", b"a-1"), (b"585", b"1"), (b"55", b"OAK"), (b"1", b"A1")],
    b"0": [],
    b"1": [(b"112", b"HELLO")],
    b"2": [(b"7", b"1"), (b"16", b"0")],
    b"3": [(b"45", b"1")],
    b"4": [(b"36", b"9"), (b"123", b"Y")],
    b"A": [(b"98", b"0"), (b"108", b"30"), (b"141", b"Y"), (b"554", LONG_SECRET)],
    b"R": [(b"131", b"x")],
}
VALUES = [
    b"", b"0", b"-1", b"-0", b".", b"-.5", b"1.", b"+1", b"1e9", b" 1", b"9" * 18, b"9" * 19,
    b"9" * 5000, b"4294967295", b"4294967296", b"2147483648", b"18446744073709551616", b"0.0001",
    b"0" * 39 + b"1", b"\xff\x00\xfe", "é".encode(), b"Y", b"N", b"P", b"R a", b"6", b"=",
    b"x" * 65, b"22611231-23:59:60.999999999999", b"20260229-00:00:00", TIME,
]  # fmt: skip
TAGS = [
    b"8", b"9", b"10", b"34", b"35", b"36", b"43", b"49", b"52", b"56", b"97", b"122", b"115",
    b"129", b"99", b"110", b"111", b"126", b"152", b"18", b"211", b"386", b"336", b"453", b"448",
    b"354", b"355", b"0", b"-1", b"", b"x", b"9999999999", b"5001", b"9" * 5000,
    b"47", b"528", b"532", b"530",
]  # fmt: skip


def mangle(dice: random.Random, fields: list[Field]) -> None:
    """One thing goes wrong."""
    at = dice.randrange(len(fields))
    what = dice.randrange(6)
    if what == 0:
        fields[at] = (fields[at][0], dice.choice(VALUES))
    elif what == 1:
        fields.pop(at)
    elif what == 2:
        fields.insert(at, (dice.choice(TAGS), dice.choice(VALUES)))
    elif what == 3:
        fields.insert(at, dice.choice(fields))
    elif what == 4:
        other = dice.randrange(len(fields))
        fields[at], fields[other] = fields[other], fields[at]
    else:
        fields[at] = (dice.choice(TAGS), fields[at][1])
    if not fields:
        fields.append((b"35", b"0"))


def logon(begin: bytes) -> list[Field]:
    """A good one."""
    password = [(b"554", LONG_SECRET)]
    if begin == b"FIX.4.2":
        password = [(b"95", b"%d" % len(LONG_SECRET)), (b"96", LONG_SECRET)]
    version = version_fields(VERSIONS[begin])
    return [
        (b"35", b"A"), (b"34", b"1"), (b"49", b"u1"), (b"52", TIME), (b"56", VENUE),
        (b"98", b"0"), (b"108", b"30"), *password, *version,
    ]  # fmt: skip


def mangled(dice: random.Random, number: int, begin: bytes) -> bytes:
    """A message that may be good, or nearly so."""
    kind = dice.choice(list(BODIES))
    fields = [
        (b"35", kind), (b"34", b"%d" % number), (b"49", b"u1"), (b"52", TIME), (b"56", VENUE),
        *BODIES[kind],
    ]  # fmt: skip
    for _ in range(dice.choice((0, 1, 1, 1, 2, 3))):
        mangle(dice, fields)
    data = encode(begin, fields)
    if dice.random() < 0.1:
        cut = dice.randrange(len(data))
        data = data[:cut] + dice.randbytes(dice.randrange(4)) + data[cut + dice.randrange(4) :]
    return data


class Client:
    """A session with a venue that lets everybody in, and passes over fields of theirs."""

    venue = LinkVenue()
    venue.start()
    agree(venue, settings=int(SessionSetting.KEEPS_USER_TAGS))
    shared = Shared()

    def __init__(self, begin: bytes, first: list[Field]) -> None:
        directory = self.venue.link.events.directory
        assert directory is not None
        self.begin = begin
        self.commands: list[OrderCommand] = []
        self.texts: list[str] = []
        self.session = Session(directory, 0, comp_id=VENUE, shared=self.shared)
        self.take(encode(begin, first))

    def take(self, data: bytes) -> None:
        """Bytes from the client."""
        self.run(self.session.receive(data, 0, NOW_NS + COMMAND_TTL_NS))

    def run(self, actions: list[Action]) -> None:
        """What the TCP side would do; texts are what a client or a log would read."""
        for action in actions:
            if isinstance(action, CheckPassword):
                self.run(self.session.password_checked(is_right=True, now_ns=0))
            elif isinstance(action, StartLogin):
                check_push([Login(action.session_id, 1, 1, 0, action.msg_seq, action.options)])
                login = LoggedIn(1, 1, NOW_NS, 1, NOW_NS)
                self.run(self.session.logged_in(login, 0, NOW_NS + COMMAND_TTL_NS))
            elif isinstance(action, bytes):
                self.texts.append(action.decode("latin-1"))
            elif isinstance(action, Close):
                self.texts.append(action.reason)
            elif isinstance(action, Replay):
                assert action.from_out_seq >= 1
            elif isinstance(action, OrderCommand):
                self.commands.append(action)

    def check(self) -> int:
        """Of all since the last check; returns how many commands that were."""
        check_push(self.commands)
        assert not any(LONG_SECRET.decode() in text for text in self.texts)
        count = len(self.commands)
        self.commands.clear()
        self.texts.clear()
        return count


def check_push(commands: Sequence[Command]) -> None:
    """The leader reads the frame, and the log has room for what is in it."""
    push = Push(1, list(commands))
    assert msgspec.msgpack.decode(msgspec.msgpack.encode(push), type=Push) == push
    pack_batch(NOW_NS, list(commands))


def test_no_logon_raises_or_spoils_a_frame() -> None:
    seed = f"fix-logon:{seed_of_this_run()}"
    print(f"seed {seed}")
    dice = random.Random(seed)
    live = 0
    for _ in range(MESSAGES):
        begin = dice.choice(list(VERSIONS))
        fields = logon(begin)
        fields.insert(dice.randrange(1, len(fields)), (b"141", b"Y"))
        for _ in range(dice.choice((1, 1, 2))):
            mangle(dice, fields)
        client = Client(begin, fields)
        live += client.session.state is State.LIVE
        client.check()
        client.session.voided("the test goes on with another")
    assert MESSAGES // 100 < live < MESSAGES


def test_nothing_raises_and_the_leader_can_read_all_of_it() -> None:
    seed = f"fix-session:{seed_of_this_run()}"
    print(f"seed {seed}")
    dice = random.Random(seed)
    client = Client(b"FIX.4.4", logon(b"FIX.4.4"))
    entered = 0
    for turn in range(MESSAGES):
        if client.session.is_closed or turn % 50 == 0:
            client.session.voided("the test goes on with another")
            begin = dice.choice(list(VERSIONS))
            client = Client(begin, logon(begin))
            assert client.session.state is State.LIVE, client.texts
        conversation = client.session.conversation
        assert conversation is not None
        client.take(mangled(dice, conversation.inbound.expected, client.begin))
        client.run(client.session.tick(dice.randrange(20) * 10**9))
        entered += client.check()
    assert entered > MESSAGES // 4


def test_only_who_sends_it_suffers() -> None:
    """Somebody else trades on through the same gateway, and its log has no password."""

    async def scenario(served: ServedVenue) -> None:
        seed = f"fix-served:{seed_of_this_run()}"
        print(f"seed {seed}")
        dice = random.Random(seed)
        other = await logged_on(served, "u2")
        for number in range(1, 21):
            line = await served.connect()
            line.login(more=((b"141", b"Y"),))
            for _ in range(10):
                line.writer.write(mangled(dice, line.next_number, b"FIX.4.4"))
                line.next_number += 1
            other.enter(number)
            check(await answer(served, other), f"35=8 150=0 11=order-{number}")
            line.drop()
        text = served.log.getvalue()
        assert '"error"' not in text
        assert LONG_SECRET.decode() not in text

    play(scenario, FIX)
