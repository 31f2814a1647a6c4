"""Client order ids while leader and gateways die: one order for each, and streams without holes."""

import itertools
import random
import threading
import time
from collections import Counter

import pytest

from oms.messages.enums import EventKind, Protocol
from oms.messages.event_records import lead_of, unpack_event, unpack_order_name
from oms.messages.link import Records, ReplayEvents
from tests.support.crash_evidence import directory_of
from tests.support.fix_client import FixClient, Message
from tests.support.seeds import seed_of_this_run
from tests.support.shared_venue import with_two_gateways

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(150),
    pytest.mark.usefixtures("venue_restored"),
]

KILLS = 6
EVENT_BYTES = 128


class Trader(threading.Thread):
    """Enters orders by name, replaces and cancels some. What has no outcome when the line is lost
    is sent again at the other gateway, in the same words.
    """

    def __init__(self, venue, user, password, seed):
        super().__init__(name=user)
        self.clients = [FixClient(at, user, password) for at in venue.addresses_of("fix")]
        self.dice = random.Random(f"{seed}:{user}")
        self.outcomes: dict[bytes, Message] = {}
        self.error: BaseException | None = None
        self.is_over = False
        self.entered = 0
        self.repeated = 0

    def run(self):
        try:
            while not self.is_over:
                self.entered = number = self.entered + 1
                name = b"order-%d" % number
                self.ask(b"D", name, (b"38", b"10"), (b"40", b"2"), (b"44", b"90.00"))
                if number % 4 == 1:
                    self.ask(b"F", b"no-" + name, (b"41", name))
                elif number % 4 == 2:
                    more = ((b"41", name), (b"38", b"7"), (b"40", b"2"), (b"44", b"89.00"))
                    self.ask(b"G", b"new-" + name, *more)
        except BaseException as error:  # noqa: BLE001 - kept for the test's own thread
            self.error = error
        for client in self.clients:
            client.close()

    def ask(self, msg_type, name, *fields):
        """Until there is an outcome; each time the same words."""
        head: list[tuple[bytes, bytes]] = []
        while True:
            client = self.clients[0]
            try:
                client.send(
                    msg_type, *head, (b"11", name), (b"55", b"ALDER"), (b"54", b"1"), *fields,
                    (b"60", b"20261221-04:08:03"),
                )  # fmt: skip
                while True:
                    message = client.next()
                    if message.get(b"11") == name and message.get(b"43") != b"Y":
                        self.outcomes[name] = message
                        return
            except OSError:
                self.clients.reverse()
                self.clients[0].number = 1
                self.clients[0].log_on((b"141", b"Y"), within_s=30)
                head = [(b"97", b"Y")]
                self.repeated += 1


def test_one_order_for_each_name_whoever_dies(venue, new_user):
    with_two_gateways(venue, "fix")
    seed = f"names:{seed_of_this_run()}"
    print(f"seed {seed}")
    dice = random.Random(seed)
    traders = [Trader(venue, *new_user()[:2], seed) for _ in range(4)]
    for trader in traders:
        trader.start()
    for kind in dice.sample(["f1", "f2", "leader"] * (KILLS // 3), KILLS):
        time.sleep(0.5 + dice.random())
        victim = venue.leader() if kind == "leader" else kind
        venue.kill(victim)
        venue.start()
    for trader in traders:
        trader.is_over = True
    for trader in traders:
        trader.join(60)
        assert trader.error is None, trader.error
    assert sum(trader.repeated for trader in traders) >= len(traders)

    venue.wait_equal()  # the node that was killed last is asked, too
    entered, numbers = read_log(venue)
    directory = directory_of(venue, venue.nodes[0].node_id)
    for trader in traders:
        session_id = directory.credentials(trader.name, Protocol.FIX).session_id
        for name, outcome in trader.outcomes.items():
            assert outcome[b"35"] == b"8", outcome
            if name.startswith(b"order-"):
                count = entered[session_id, name]
                assert count == 1, f"{trader.name}, {name!r}: {count} orders; told {outcome}"
        in_log = sum(count for (one, _), count in entered.items() if one == session_id)
        assert in_log == trader.entered, f"{trader.name}: {in_log} orders of {trader.entered}"
        seen = itertools.pairwise(numbers[session_id])
        assert all(later in {before + 1, 1} for before, later in seen)


def read_log(venue):
    """How often each name was accepted, by session; and each session's numbers, in order."""
    entered: Counter[tuple[int, bytes]] = Counter()
    numbers: dict[int, list[int]] = {}
    data, is_end = b"", False  # in one piece: an event's name may be in the answer before
    while not is_end:
        request = ReplayEvents(len(data) // EVENT_BYTES + 1)
        records = venue.requests().ask(venue.nodes[0].node_id, request, Records, 20)
        data += records.data
        is_end = records.is_end or not records.data
    for offset in range(0, len(data), EVENT_BYTES):
        event = unpack_event(data, offset)
        if event.out_seq:
            numbers.setdefault(event.session_id, []).append(event.out_seq)
        if event.kind == EventKind.ORDER_ACCEPTED:
            at = offset - lead_of(data, offset) * EVENT_BYTES
            name = unpack_order_name(data, at).client_order_id
            entered[event.session_id, name] += 1
    return entered, numbers
