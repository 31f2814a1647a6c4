"""Any number of mutated FIX messages against the gateway's codec and session.

    python -m tests.properties.fix_fuzz --inputs 1000000 [--seed S]

CI takes 100,000 (`test_fix_fuzz.py`). A conversation is that of a client who uses every message;
each of its messages may be mangled, and is cut in two at a place that moves on by one each time.
Held for every input: nothing raises, the leader can read every command, no order has another price
or quantity than its message, no password is in what goes out or into a log, and somebody else who
is logged on at the same gateway trades as if nothing happened.
"""

import argparse
import random
import time
from decimal import Decimal

from oms.bounds import COMMAND_TTL_NS
from oms.gateways.fix.logon import Shared
from oms.gateways.fix.session import Session, State
from oms.gateways.tcp.actions import Action, CheckPassword, Close, StartLogin
from oms.messages.commands import Named, NewOrder, OrderCommand, ReplaceOrder
from oms.venue.link.window import LoggedIn
from oms.wire.fix import encode, parse
from oms.wire.fix_values import is_decimal
from tests.support.link_venue import NOW_NS, LinkVenue
from tests.support.seeds import seed_of_this_run
from tests.unit.gateways.fix.test_fix_mangled import (
    BODIES,
    LONG_SECRET,
    TIME,
    check_push,
    logon,
    mangle,
)
from tests.unit.gateways.fix_line import VENUE

CONVERSATION = 60  # messages at most, then another client begins
SCALE = 4  # of prices in the test's venue; quantities are whole
EXACT = {b"44": ("price", SCALE), b"38": ("order_qty", 0), b"99": ("stop_price", SCALE)}
VERSIONS = (b"FIX.4.4", b"FIX.4.2", b"FIXT.1.1")


class Client:
    """One session, and what it caused since the last look."""

    def __init__(self, venue: LinkVenue, shared: Shared, user: bytes, begin: bytes) -> None:
        directory = venue.link.events.directory
        assert directory is not None
        self.begin, self.user = begin, user
        self.commands: list[OrderCommand] = []
        self.said: list[bytes] = []
        self.session = Session(directory, 0, comp_id=VENUE, shared=shared)
        self._login = LoggedIn(1, 1, NOW_NS, directory.trading_date, NOW_NS)
        self.first = [(tag, user if tag == b"49" else value) for tag, value in logon(begin)]

    def log_on(self) -> None:
        """With what is in `first`."""
        self.take(encode(self.begin, self.first))

    def take(self, data: bytes) -> None:
        """Bytes from the client."""
        self._follow(self.session.receive(data, 0, NOW_NS + COMMAND_TTL_NS))

    def _follow(self, actions: list[Action]) -> None:
        for action in actions:
            if isinstance(action, bytes):
                self.said.append(action)
            elif isinstance(action, OrderCommand):
                self.commands.append(action)
            elif isinstance(action, Close):
                self.said.append(action.reason.encode())
            elif isinstance(action, CheckPassword):
                self._follow(self.session.password_checked(is_right=True, now_ns=0))
            elif isinstance(action, StartLogin):
                logged_in = self.session.logged_in(self._login, 0, NOW_NS + COMMAND_TTL_NS)
                self._follow(logged_in)

    @property
    def expected(self) -> int:
        """The number of its next message."""
        conversation = self.session.conversation
        assert conversation is not None, self.said
        return conversation.inbound.expected


def message(
    dice: random.Random, begin: bytes, user: bytes, number: int, *, is_garbled: bool
) -> bytes:
    """One of a conversation, as it should be or mangled; `is_garbled`: or no message at all."""
    kind = dice.choice(_KINDS)
    head = [(b"35", kind), (b"34", b"%d" % number), (b"49", user), (b"52", TIME), (b"56", VENUE)]
    body = list(BODIES[kind])
    if kind in {b"D", b"G"}:
        body = [(tag, _decimal(dice, tag) if tag in EXACT else value) for tag, value in body]
    for _ in range(dice.choice((0, 0, 1, 1, 2))):
        if body and dice.random() < 0.9:
            mangle(dice, body)
        else:  # this is the end of most sessions
            mangle(dice, head)
    fields = head + body
    data = encode(begin, fields)
    if is_garbled and dice.random() < 0.05:
        at = dice.randrange(len(data))
        data = data[:at] + dice.randbytes(dice.randrange(4)) + data[at + dice.randrange(4) :]
    return data


_KINDS = [*BODIES, *[b"D", b"G"] * 4]


def _decimal(dice: random.Random, tag: bytes) -> bytes:
    """Most of them fit the venue's units; some are finer."""
    whole = dice.randrange(10 ** dice.randrange(1, 7))
    places = EXACT[tag][1] + dice.choice((-2, -1, 0, 0, 0, 1))
    return b"%d.%0*d" % (whole, places, dice.randrange(10**places)) if places > 0 else b"%d" % whole


def check_exact(commands: list[OrderCommand], sent: list[bytes]) -> int:
    """Compare each order with the message of its number; how many orders there were."""
    orders = [
        command
        for command in commands
        if isinstance(command, Named)
        and isinstance(command.request, NewOrder | ReplaceOrder)
        and not command.request.refuse_reason
    ]
    messages = [dict(parse(data) or []) for data in sent] if orders else []
    for order in orders:
        number = b"%d" % order.msg_seq
        said = [one for one in messages if one.get(b"34", b"").lstrip(b"0") == number]
        assert any(_is_exact(order.request, one) for one in said), (order, said)
    return len(orders)


def _is_exact(request: NewOrder | ReplaceOrder, fields: dict[bytes, bytes]) -> bool:
    return all(
        is_decimal(fields[tag])
        and Decimal(fields[tag].decode("ascii")).scaleb(scale) == getattr(request, name)
        for tag, (name, scale) in EXACT.items()
        if tag in fields
    )


def fuzz(inputs: int, seed: str) -> int:
    """Returns how many orders were compared with their messages."""
    dice = random.Random(seed)
    venue = LinkVenue()
    venue.start()
    shared = Shared()
    bystander = Client(venue, shared, b"u2", VERSIONS[0])
    bystander.log_on()
    place = compared = done = 0
    while done < inputs:
        client = Client(venue, shared, b"u1", dice.choice(VERSIONS))
        if dice.random() < 0.3:
            mangle(dice, client.first)
            done += 1
        client.log_on()
        sent: list[bytes] = []
        while client.session.state is State.LIVE and done < inputs and len(sent) < CONVERSATION:
            data = message(dice, client.begin, client.user, client.expected, is_garbled=True)
            sent.append(data)
            place += 1
            cut = place % len(data)
            client.take(data[:cut])
            client.take(data[cut:])
            done += 1
        client.session.voided("the next one begins")
        check_push(client.commands)
        compared += check_exact(client.commands, sent)
        assert LONG_SECRET not in b"".join(client.said), client.said
        check_bystander(bystander, done)
    return compared


def check_bystander(bystander: Client, number: int) -> None:
    """Its order becomes the command that it always was."""
    fields = [
        (b"35", b"D"), (b"34", b"%d" % bystander.expected), (b"49", b"u2"), (b"52", TIME),
        (b"56", VENUE), (b"11", b"b-%d" % number), *BODIES[b"D"][1:],
    ]  # fmt: skip
    bystander.take(encode(bystander.begin, fields))
    [command] = bystander.commands
    assert isinstance(command, Named)
    assert isinstance(command.request, NewOrder)
    assert (command.client_order_id, command.request.price) == (b"b-%d" % number, 990_000)
    bystander.commands.clear()


def main() -> None:
    """As many as asked for."""
    parser = argparse.ArgumentParser(description=main.__doc__)
    parser.add_argument("--inputs", type=int, default=1_000_000)
    parser.add_argument("--seed", default=seed_of_this_run())
    asked = parser.parse_args()
    print(f"seed {asked.seed}", flush=True)
    began_s = time.process_time()
    compared = fuzz(asked.inputs, asked.seed)
    took_s = time.process_time() - began_s
    print(f"{asked.inputs:,} inputs, {compared:,} orders compared, {took_s:.1f} s of a core")


if __name__ == "__main__":
    main()
