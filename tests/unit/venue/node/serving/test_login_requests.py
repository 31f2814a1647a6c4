"""A login's key hears what the login may read at that moment, and nothing else."""

from unittest.mock import Mock

import msgspec
import pytest
import zmq

from oms.messages import link
from oms.messages.admin_commands import Grant, SetCapacity, SetCredential
from oms.messages.commands import Login
from oms.messages.enums import CredentialKind, Entitlement
from oms.venue.node.serving import login_requests, queries
from oms.venue.node.serving.login_requests import FOLLOW_WAIT_NS, FRAMES_PER_TURN
from oms.venue.node.serving.waiting_topics import NEWS_PERIOD_NS, PROMPT_BURST
from oms.wire import frames
from oms.wire.transport.topics import FOLLOWED_TOPICS_MAX
from tests.support.node_parts import ADMIN_SESSION, NOW_NS, login, order
from tests.support.node_replica import OneReplica

encode = msgspec.msgpack.Encoder().encode
KEY, OTHER_KEY = b"k" * 32, b"o" * 32
ME = b"sixteen bytes 01"
USER = 2
ACCOUNT = 1


class KeyedFrame:
    """A received frame of a login's connection."""

    def __init__(self, data: bytes, key: bytes) -> None:
        self.bytes, self.buffer, self._key = data, memoryview(data), key

    def get(self, name: str) -> str:
        return {"User-Id": f"login-{USER}", "X-Key": self._key.hex()}[name]


class KeyedReader:
    """A reader that is connected to one replica with a login's key."""

    def __init__(self, one: OneReplica, key: bytes = KEY) -> None:
        self.one, self.key, self.now_ns = one, key, 10 * NOW_NS

    def ask(
        self, request: link.Request, identity: bytes = ME, request_id: bytes = b"12345678"
    ) -> None:
        parts = [KeyedFrame(part, self.key) for part in (identity, request_id, encode(request))]
        incoming = iter([parts])

        def recv_multipart(_flags: int, *, copy: bool) -> list[KeyedFrame]:
            assert not copy
            try:
                return next(incoming)
            except StopIteration:
                raise zmq.Again from None

        self.one.router.recv_multipart = recv_multipart
        self.one.requests.on_readable(self.now_ns)

    def turn(self, later_ns: int = NEWS_PERIOD_NS) -> None:
        """A turn of the loop, so much later."""
        self.now_ns += later_ns
        self.one.requests.logins.run(self.now_ns)

    def answers(self) -> list[tuple[bytes, link.Frames | link.Refusal]]:
        """Codes and bodies of what went out."""
        types = {link.ANSWER: link.Frames}
        return [
            (code, msgspec.msgpack.decode(body, type=types.get(code, link.Refusal)))
            for *_, code, body in self.one.router.take()
        ]

    def numbers(self) -> list[int]:
        """The numbers of the frames in the one answer."""
        [(code, answer)] = self.answers()
        assert code == link.ANSWER
        return [frames.unpack(frame)[0].number for frame in answer.frames]

    def refusal(self) -> tuple[bytes, str]:
        [(code, answer)] = self.answers()
        assert code in {link.FORBIDDEN, link.REFUSAL}
        return code, answer.reason


@pytest.fixture
def reader(leader: OneReplica) -> KeyedReader:
    leader.apply(Login(ADMIN_SESSION, 5, 1), login())
    set_key(leader, 1, KEY)
    return KeyedReader(leader)


def set_key(one: OneReplica, client_seq: int, key: bytes) -> None:
    command = SetCredential(
        ADMIN_SESSION, 1, client_seq, NOW_NS * 2, USER, 1, CredentialKind.FEED_KEY, b"", key
    )
    one.apply(command)


def grant(one: OneReplica, client_seq: int, rights: int, account_id: int = ACCOUNT) -> None:
    one.apply(Grant(ADMIN_SESSION, 1, client_seq, NOW_NS * 2, USER, account_id, rights))


def test_a_reader_hears_its_account_as_soon_as_there_is_news(reader: KeyedReader) -> None:
    one = reader.one
    reader.ask(link.FollowTopic("exec.1|", 1))
    reader.turn()
    assert reader.answers() == []
    one.apply(order(1))
    reader.turn()
    assert reader.numbers() == [1]
    assert reader.one.router.take() == []
    reader.ask(link.FollowTopic("exec.1|", 2))
    one.apply(order(2))
    reader.turn()
    assert reader.numbers() == [2]


@pytest.mark.parametrize(
    ("plain", "option"),
    [
        ([14, "exec.1|", 1], [True]),
        ([14, "exec.1|", 0], [True]),
        ([5, "exec.1|", 1], [False, True]),
    ],
)
def test_only_a_request_with_the_option_receives_the_history(reader, plain, option):
    reader.one.apply(order(1))
    reader.ask(plain)
    reader.ask(plain + option, identity=b"sixteen bytes 02")
    reader.turn()
    short, long = (msgspec.msgpack.decode(body) for *_, body in reader.one.router.take())
    assert short[1:] == [1, True]
    assert long == [*short, 0, f"{reader.one.queries.engine.directory().cluster_id:016x}"]


def test_a_reader_hears_no_account_that_it_has_no_right_for(reader: KeyedReader) -> None:
    """Neither live nor by replay; the refusal does not show whether there is such an account."""
    reader.one.apply(order(1), order(2, account_id=2))
    grant(reader.one, 2, 0)
    grant(reader.one, 3, 0, account_id=2)
    for topic in ("exec.1|", "exec.2|", "exec.77|"):
        for request in (link.FollowTopic(topic, 1), link.FollowTopic(topic, 0)):
            reader.ask(request)
            reader.turn()
            code, reason = reader.refusal()
            assert code == link.FORBIDDEN
            assert f"does not have permission to read {topic}" in reason
        reader.ask(link.ReplayTopic(topic, 1))
        reader.turn()
        assert reader.refusal()[0] == link.FORBIDDEN


@pytest.mark.parametrize(
    ("rights", "hears"),
    [
        (Entitlement.READ, True),
        (Entitlement.DROP_COPY, True),
        (Entitlement.ENTER | Entitlement.CANCEL, True),
        (Entitlement.ENTER, False),
        (Entitlement.CANCEL, False),
        (Entitlement.ADMIN, False),
    ],
)
def test_each_right_says_who_hears(reader: KeyedReader, rights: int, *, hears: bool) -> None:
    reader.one.apply(order(1))
    grant(reader.one, 2, rights)
    reader.ask(link.ReplayTopic("exec.1|", 1))
    reader.turn()
    [(code, _)] = reader.answers()
    assert (code == link.ANSWER) == hears


def test_a_right_taken_away_ends_before_the_next_event(reader: KeyedReader) -> None:
    """The order is in the same look at the log as the end of the right."""
    reader.ask(link.FollowTopic("exec.1|", 1))
    grant(reader.one, 2, 0)
    reader.one.apply(order(1))
    reader.turn()
    assert reader.refusal()[0] == link.FORBIDDEN


def test_a_key_that_was_replaced_hears_nothing_more(reader: KeyedReader) -> None:
    """Its connection is still there; and the new key has what the old one had."""
    reader.ask(link.FollowTopic("exec.1|", 1))
    set_key(reader.one, 2, OTHER_KEY)
    reader.one.apply(order(1))
    reader.turn()
    assert "no longer belongs to a user" in reader.refusal()[1]
    for request in (link.GetStatus(), link.FollowTopic("md.OAK|", 1)):
        reader.ask(request)
        reader.turn()
        assert "no longer belongs to a user" in reader.refusal()[1]
    new = KeyedReader(reader.one, OTHER_KEY)
    new.now_ns = reader.now_ns
    new.ask(link.ReplayTopic("exec.1|", 1))
    new.turn()
    assert new.numbers() == [1]


def test_market_data_is_for_every_login(reader: KeyedReader) -> None:
    reader.one.apply(order(1))
    grant(reader.one, 2, 0)
    reader.ask(link.FollowTopic("md.OAK|", 1))
    reader.turn()
    assert reader.numbers()


@pytest.mark.parametrize(
    "request_",
    [
        link.GetDirectory(),
        link.GetDirectory(linearizable=True),
        link.GetDirectory(min_index=1 << 40),
        link.ReplayEvents(1),
        link.ReplaySession(2, 1),
        link.GetAccount(1),
        link.GetOpenOrders(2),
        link.GetBook(1, 1),
        link.GetTotals(),
        link.GetDigest(1),
        link.Submit(Login(ADMIN_SESSION, 6, 1)),
        link.SubmitOrder(order(1), 0),
        link.CreateSnapshot(),
        link.TransferLeadership(),
        link.ReplaceNode(link.Replaced("n1", "n4", *[""] * 6)),
        link.ReplayLog(1),
        link.AnnounceGateway(1, "g1", "0.31.0", 9),
        link.GetGateways(),
        link.AcceptClock(),
        link.MeasureSync(),
        link.GetResources(),
        link.GetUsage(),
        link.RehearseCapacity(SetCapacity(0, 0, 0, 0), 1),
        link.HoldEvents(1, link.Interests()),
        link.ReleaseEvents(1),
        link.ListStored("archive"),
        link.ReadStored("events.log"),
    ],
)
def test_nothing_but_topics_and_status_is_answered(
    reader: KeyedReader, request_: link.Request
) -> None:
    """These are all other requests; the next test finds one that is missing here."""
    reader.ask(request_)
    code, reason = reader.refusal()
    assert (code, reason) == (
        link.FORBIDDEN, f"a user's feed key does not permit the request {type(request_).__name__}"
    )  # fmt: skip


def test_every_request_was_tried() -> None:
    """The list above, and the four that are answered."""
    [mark] = test_nothing_but_topics_and_status_is_answered.pytestmark
    tried = {type(one) for one in mark.args[1]}
    answered = {link.GetStatus, link.ReplayTopic, link.FollowTopic, link.FollowAccount}
    assert tried | answered == set(link.Request.__args__)


def test_the_status_is_answered(reader: KeyedReader) -> None:
    reader.ask(link.GetStatus())
    [[*_, code, body]] = reader.one.router.take()
    assert code == link.ANSWER
    assert msgspec.msgpack.decode(body, type=link.Status).node_id == "n1"


@pytest.mark.parametrize(
    ("topic", "number", "why"),
    [
        ("exec.1", 1, "not a numbered topic"),
        ("exec.|", 1, "not a numbered topic"),
        ("status|", 1, "not a numbered topic"),
        ("", 1, "not a numbered topic"),
        ("md.YEW|", 1, "there is no instrument"),
        ("exec.1|", -1, "starts at 1"),
    ],
)
def test_odd_topics_and_numbers_are_refused_in_words(
    reader: KeyedReader, topic: str, number: int, why: str
) -> None:
    reader.ask(link.FollowTopic(topic, number))
    reader.turn()
    assert why in reader.refusal()[1]


def test_a_reader_without_an_identity_of_its_own_is_refused(reader: KeyedReader) -> None:
    """An answer may come later, and another reader could have the identity by then."""
    reader.ask(link.FollowTopic("exec.1|", 1), identity=b"\0\1\2\3\4")
    assert "ZMQ_ROUTING_ID" in reader.refusal()[1]


def test_from_now_on_is_answered_at_once_with_the_topics_last_number(reader: KeyedReader) -> None:
    reader.one.apply(order(1))
    reader.ask(link.FollowTopic("exec.1|", 0))
    reader.turn()
    assert reader.answers() == [(link.ANSWER, link.Frames([], 1, is_end=True))]


def test_without_news_the_answer_comes_in_the_end(reader: KeyedReader) -> None:
    """So the reader knows that the node is there, and asks another one."""
    reader.ask(link.FollowTopic("exec.1|", 1))
    reader.turn()
    reader.turn(FOLLOW_WAIT_NS - 2 * NEWS_PERIOD_NS)
    assert reader.answers() == []
    reader.turn(FOLLOW_WAIT_NS)
    assert reader.answers() == [(link.ANSWER, link.Frames([], 0, is_end=True))]


def test_a_turn_makes_a_bounded_number_of_frames_and_the_next_ones_the_rest(
    reader: KeyedReader, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(login_requests, "FRAMES_PER_TURN", 3)
    assert FRAMES_PER_TURN > 3
    for number in range(1, 6):
        reader.one.apply(order(number))
    for identity in (ME, ME[::-1]):
        reader.ask(link.FollowTopic("exec.1|", 1), identity)
    reader.turn()
    assert reader.numbers() == [1, 2, 3]
    assert reader.one.requests.logins.wait_ns(reader.now_ns) == 0
    reader.turn(0)
    assert reader.numbers() == [1, 2, 3]


def test_all_topics_have_their_turn(reader: KeyedReader, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(login_requests, "TOPICS_PER_TURN", 2)
    followers = [b"%016d" % number for number in range(5)]
    for identity in followers:
        reader.ask(link.FollowTopic("exec.1|", 1), identity)
    for _ in range(3):
        reader.turn()
    reader.one.apply(order(1))
    reader.turn()
    reader.turn(0)
    reader.turn(0)
    assert sorted(identity for identity, *_ in reader.one.router.take()) == followers


def test_more_readers_and_topics_than_there_is_room_for_are_refused(
    reader: KeyedReader, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(login_requests, "FOLLOWERS_MAX", 2)
    for identity in (ME, ME[::-1]):
        reader.ask(link.FollowTopic("exec.1|", 1), identity)
    reader.turn()
    reader.ask(link.FollowTopic("exec.1|", 1), b"x" * 16)
    assert "limit of 2 subscribers" in reader.refusal()[1]
    for number in range(2, FOLLOWED_TOPICS_MAX + 1):
        reader.ask(link.FollowTopic(f"exec.{number}|", 1))
    reader.ask(link.FollowTopic("md.OAK|", 1))
    assert f"{FOLLOWED_TOPICS_MAX} followed topics" in reader.refusal()[1]


def test_a_topic_that_is_asked_for_again_takes_one_place(reader: KeyedReader) -> None:
    """The former request has its answer, too."""
    for number in (b"00000001", b"00000002"):
        reader.ask(link.FollowTopic("exec.1|", 1), request_id=number)
    reader.turn()
    assert "a newer request for" in reader.refusal()[1]
    reader.one.apply(order(1))
    reader.turn()
    [[_, request_id, code, _]] = reader.one.router.take()
    assert (request_id, code) == (b"00000002", link.ANSWER)


def test_who_is_gone_costs_one_answer(reader: KeyedReader) -> None:
    reader.ask(link.FollowTopic("exec.1|", 1))
    reader.one.router.error = zmq.ZMQError(zmq.EHOSTUNREACH)
    reader.one.apply(order(1))
    reader.turn()
    assert reader.one.requests._replies.lost_count == 1
    reader.one.apply(order(2))
    reader.turn()
    assert reader.one.requests._replies.lost_count == 1


def test_a_quiet_topic_is_served_at_once_and_a_busy_one_in_rounds(reader: KeyedReader) -> None:
    def follow_and_trade(number: int) -> None:
        reader.ask(link.FollowTopic("exec.1|", number))
        reader.one.apply(order(number))
        reader.turn(0)

    reader.ask(link.FollowTopic("exec.1|", 0))
    reader.turn()  # A round has just begun.
    assert reader.numbers() == []
    for number in range(1, PROMPT_BURST + 1):
        follow_and_trade(number)
        assert reader.numbers() == [number]
    follow_and_trade(PROMPT_BURST + 1)
    reader.one.apply(order(PROMPT_BURST + 2))
    reader.turn(NEWS_PERIOD_NS - 1)
    assert reader.answers() == []
    reader.turn(1)
    assert reader.numbers() == [PROMPT_BURST + 1, PROMPT_BURST + 2]
    follow_and_trade(PROMPT_BURST + 3)
    assert reader.numbers() == [PROMPT_BURST + 3]


def test_only_an_awaited_topic_needs_a_general_turn(reader: KeyedReader) -> None:
    logins = reader.one.requests.logins
    reader.ask(link.FollowTopic("exec.2|", 1))
    reader.one.apply(order(1))  # Its account and its instrument both have the ID 1.
    assert logins.wait_ns(reader.now_ns) > NEWS_PERIOD_NS
    reader.one.apply(order(2, account_id=2))
    assert logins.wait_ns(reader.now_ns) == 0


@pytest.mark.parametrize("is_short", [False, True])
def test_a_backup_key_gets_a_short_page_on_request(
    reader: KeyedReader, monkeypatch: pytest.MonkeyPatch, *, is_short: bool
) -> None:
    monkeypatch.setattr(queries, "ENTRIES_AT_ONCE", 1)
    batch = bytes(queries.SHORT_REPLAY_BYTES)
    reader.one.queries.log = Mock(first_index=1, read=lambda at, _: [(at, 1, batch)])
    monkeypatch.setattr(reader.one.queries.logins, "may_read_log", lambda key: key == KEY)
    reader.ask(link.ReplayLog(1, is_short=is_short))
    [(*_, code, body)] = reader.one.router.take()
    assert code == link.ANSWER
    assert msgspec.msgpack.decode(body, type=link.Entries).is_end is not is_short
