"""The compiled code for FIX has the same results as its Python twins, byte for byte."""

import copy
import itertools
import struct

from hypothesis import example, given
from hypothesis import strategies as st

from oms.bounds import EVENT_BYTES
from oms.gateways.fix.conversation import Conversation, Now
from oms.gateways.fix.executions import NO_SECURITY_IDS
from oms.gateways.fix.inbound import Inbound
from oms.gateways.fix.listing import SecurityIds
from oms.gateways.fix.logon import Shared, Terms
from oms.gateways.fix.outbound import Outbound
from oms.gateways.fix.translate import Translator
from oms.gateways.tcp.actions import Action
from oms.messages import kept_terms
from oms.messages.commands import Named
from oms.messages.enums import EventFlag, EventKind, NameRole, OrdStatus, OrdType, TimeInForce
from oms.messages.event_records import EVENT, ORDER_NAME_EVENT, OrderTerms, pick, place_of
from oms.messages.reasons import CancelReason, RejectReason
from oms.venue.link.directory import DirectoryIndex
from oms.venue.link.window import LoggedIn
from oms.wire.fix import Field, Framer, encode, parse
from oms.wire.fix_values import write_time
from tests.support.link_venue import NOW_NS, LinkVenue
from tests.unit.gateways.test_kept_terms import entry

SHARED = Shared()
SESSION, ACCOUNT = 4, 1
LATER_NS = NOW_NS + 3600 * 10**9
VENUE, CLIENT = b"QUORATE", b"u1"
LOGIN = LoggedIn(3, 1, NOW_NS, 20260921, NOW_NS)


def directory() -> DirectoryIndex:
    """Of two instruments with four decimals in prices."""
    venue = LinkVenue()
    venue.start()
    assert venue.link.events.directory is not None
    return venue.link.events.directory


NAMES = directory()


def scaled(scales: tuple[int, int]) -> DirectoryIndex:
    """The same with other decimals in the first instrument's prices and quantities."""
    names = copy.copy(NAMES)
    names.scales = NAMES.scales | {1: scales}
    return names


def outbound(
    begin_string: bytes,
    names: DirectoryIndex = NAMES,
    *,
    time_digits: int = 0,
    security_ids: SecurityIds = NO_SECURITY_IDS,
    session_id: int = SESSION,
) -> Outbound:
    """The messages of a login whose next number is 2."""
    head = begin_string, VENUE, CLIENT
    return Outbound(
        LOGIN,
        names,
        session_id=session_id,
        head=head,
        time_digits=time_digits,
        security_ids=security_ids,
    )


# ---- out


U32, U64 = st.integers(0, (1 << 32) - 1), st.integers(0, (1 << 64) - 1)
IDS = st.sampled_from([b"A-1", b"A-2", b"A-3", b"x" * 64])
ODD_IDS = st.sampled_from([b"", b"\x01Q"])
SCALES = st.sampled_from([(4, 0), (0, 0), (2, 3), (8, 4)])
# Of orders that ask for more, each term alone; FIX does not say the first two.
TERMS = st.sampled_from([
    {}, {}, {}, {"self_trade": 1}, {"trigger": 1}, {"stop_price": 50_100}, {"min_qty": 10},
    {"display_qty": 20}, {"trail": 7}, {"post_only": 1}, {"expire_ns": NOW_NS}, {"peg_offset": -9},
    {"display_qty": 20, "expire_ns": NOW_NS, "post_only": 2, "min_qty": 10, "stop_price": 1},
])  # fmt: skip
DISPLAYS = st.sampled_from([ord("Y"), ord("Y"), ord("N")])
REJECT_REASONS = st.sampled_from([0, 0, 0, int(RejectReason.ENTRY_OFF)])
# What makes a report one for the twin, each on its own.
ODD_EVENTS: dict[str, list[int]] = {
    "kind": [EventKind.ORDER_RESTATED], "side": [0], "link": [0x71, 0x76],
    "flags": [EventFlag.DISCONNECTED, EventFlag.DORMANT],
    "session_id": [5], "account_id": [99], "instrument_id": [99], "order_id": [0],
    "leaves_qty": [1, 7], "name": [1], "parties": [1],
}  # fmt: skip


@st.composite
def names(draw: st.DrawFn, role: int, ids: st.SearchStrategy[bytes]) -> bytes:
    """A record that leads an event."""
    traded = draw(st.one_of(st.just(0), st.integers(1, 1 << 31)))
    value = traded * draw(st.integers(0, 1 << 31)) + draw(st.integers(0, max(traded - 1, 0)))
    return ORDER_NAME_EVENT.pack(
        EventKind.ORDER_NAME, role, draw(st.sampled_from(OrdStatus)), 0, SESSION, 0, 0, 0, 0,
        draw(ids), value, traded, draw(U32), draw(U32), draw(st.sampled_from([0, *OrdType])),
        draw(st.sampled_from([0, *TimeInForce])),
    )  # fmt: skip


def terms_record(record: bytes, terms: OrderTerms) -> bytes:
    """An ORDER_TERMS record with these terms."""
    out = bytearray(record)
    pick(*OrderTerms._fields).pack_into(out, 0, *terms)
    return bytes(out)


def linked(record: bytes, bits: int) -> bytes:
    """The ORDER_TERMS record of an order of the link 7."""
    out = bytearray(record)
    out[place_of("flags")], out[place_of("link_bits")] = EventFlag.HAS_TERMS, bits
    out[place_of("link_id")] = 7
    return bytes(out)


@st.composite
def events(draw: st.DrawFn) -> bytes:
    """An event behind what leads it, without its number; in one of four something is odd."""
    odd = draw(st.sampled_from([""] * 3 * len(ODD_EVENTS) + list(ODD_EVENTS)))
    say = {odd: draw(st.sampled_from(ODD_EVENTS[odd]))} if odd else {}
    kinds = [
        EventKind.ORDER_ACCEPTED, EventKind.ORDER_EXECUTED, EventKind.ORDER_CANCELED,
        EventKind.ORDER_REPLACED,
    ]  # fmt: skip
    lead = draw(names(NameRole.OWN, ODD_IDS if "name" in say else IDS))
    if draw(st.booleans()):
        lead += draw(names(NameRole.MEANT, IDS))
    if "parties" in say or draw(st.booleans()):
        name = draw(IDS).decode()
        text = kept_terms.text_of(entry(**draw(TERMS)), name)
        text = b"453=1\x01448=ANN" if "parties" in say else text
        for role, part in ((NameRole.ECHO, text[:64]), (NameRole.ECHO_MORE, text[64:])):
            lead += draw(names(role, st.just(part))) if part else b""
    terms = {} if "link" in say else draw(st.one_of(st.none(), TERMS))
    kind = say.get("kind") or draw(st.sampled_from(kinds))
    if terms is not None:
        said = OrderTerms(**dict.fromkeys(OrderTerms._fields, 0) | terms)
        lead += EVENT.pack(EventKind.ORDER_TERMS, *[0] * 22, b"", b"", 0, 0, 0)
        lead = lead[:-EVENT_BYTES] + terms_record(lead[-EVENT_BYTES:], said)
        if "link" in say:
            lead = lead[:-EVENT_BYTES] + linked(lead[-EVENT_BYTES:], say["link"])
        say["flags"] = say.get("flags", 0) | EventFlag.HAS_TERMS
    record = bytearray(
        EVENT.pack(
            kind,
            say.get("side", draw(st.sampled_from([1, 2, 5, 6]))),
            draw(st.sampled_from(CancelReason)), say.get("flags", 0) | EventFlag.HAS_NAME,
            say.get("session_id", SESSION), draw(U64), 0, 0, NOW_NS + draw(st.integers(0, 1 << 40)),
            say.get("account_id", ACCOUNT), say.get("instrument_id", draw(st.sampled_from([1, 2]))),
            1, 3, 1, say.get("order_id", draw(U64)), draw(st.integers(0, 1 << 40)), draw(U32),
            say.get("leaves_qty", 0), 0, OrdType.LIMIT, TimeInForce.DAY, draw(DISPLAYS), 0,
            struct.pack("<Q", draw(U64)), b"", 0, 0, draw(REJECT_REASONS),
        )
    )  # fmt: skip
    record[place_of("lead_count")] = len(lead) // EVENT_BYTES
    return lead + bytes(record)


class NothingIsPlain:
    """In the place of what is compiled."""

    def write(self, data: bytes, offset: int, sent_ns: int, *, is_again: bool = False) -> None:
        del data, offset, sent_ns, is_again


@given(
    made=st.lists(events(), max_size=4),
    begin_string=st.sampled_from(list(SHARED.dictionaries)),
    time_digits=st.sampled_from([0, 6, 9]),
    scales=SCALES,
    security_ids=st.sampled_from([{}, {b"OAK": (b"US0000000001", b"4")}]),
)
def test_reports_are_those_of_the_twin(
    made: list[bytes],
    begin_string: bytes,
    time_digits: int,
    scales: tuple[int, int],
    security_ids: SecurityIds,
) -> None:
    data, numbered = bytearray(), []
    for event in made:
        data += event
        if data[-EVENT_BYTES + place_of("session_id")] == SESSION:
            numbered.append((len(data) - EVENT_BYTES, len(numbered) + 2))
            struct.pack_into(
                "<Q", data, len(data) - EVENT_BYTES + place_of("out_seq"), numbered[-1][1]
            )
    whole = bytes(data)
    plain, twin = (
        outbound(begin_string, scaled(scales), time_digits=time_digits, security_ids=security_ids)
        for _ in range(2)
    )
    twin._plain._current = twin._plain._earlier = NothingIsPlain()
    expected = [
        message for at, number in numbered for message in twin.deliver(whole, at, number, LATER_NS)
    ]
    told, taken = plain.deliver_run(whole, 0, len(whole), LATER_NS)
    for at, number in numbered:
        if at >= taken:
            told += plain.deliver(whole, at, number, LATER_NS)
    assert told == expected
    for at, _ in numbered:
        assert plain._repeat(whole, at, LATER_NS) == twin._repeat(whole, at, LATER_NS)
    assert plain.answer(b"A", [], LATER_NS) == twin.answer(
        b"A", [], LATER_NS
    )  # at the time of the last one


def test_records_are_read_within_their_length() -> None:
    """A lead that would begin before the data, and an event behind its end."""
    writer = outbound(b"FIX.4.4")._plain.at(NOW_NS)
    record = bytearray(EVENT.pack(
        EventKind.ORDER_ACCEPTED, 1, 0, EventFlag.HAS_NAME, SESSION, 1, 2, 0, NOW_NS, ACCOUNT, 1, 1,
        3, 1, 1, 1, 1, 1, 0, OrdType.LIMIT, TimeInForce.DAY, 0, 0, b"", b"", 0, 0, 0,
    ))  # fmt: skip
    record[place_of("lead_count")] = 255
    assert writer.write(bytes(record), 0, 0) is None
    assert writer.write(bytes(record), EVENT_BYTES, 0) is None
    assert writer.write(bytes(record), -EVENT_BYTES, 0) is None
    assert writer.write_run(bytes(record[:-1]), 0, 1 << 40, 2, [], 0) == (2, 0)


# ---- in


def conversation(begin_string: bytes, names: DirectoryIndex, terms: Terms) -> Conversation:
    """The conversation of a session whose client sends number 2 next."""
    return Conversation(
        {b"8": begin_string, b"49": CLIENT, b"56": VENUE},
        dictionary=SHARED.dictionaries[begin_string],
        translator=Translator(session_id=SESSION, conn_epoch=3, default_account_id=1, names=names),
        inbound=Inbound(2),
        outbound=outbound(begin_string),
        terms=terms,
        asked_for=2,
        now=Now(5, NOW_NS, NOW_NS + 9),
    )


TIMES = st.sampled_from([
    *[write_time(NOW_NS, digits) for digits in (0, 3, 3, 3, 6, 9)],
    write_time(NOW_NS, 9) + b"999", write_time(NOW_NS, 0) + b".", write_time(NOW_NS + 121 * 10**9),
    write_time(NOW_NS - 120 * 10**9), b"20260921-14:13:60", b"20260231-14:13:20",
    b"20260921 14:13:20", b"20260921-1a:13:20", b"20260921",
])  # fmt: skip
NUMBERS = [
    b"100", b"99.50", b"99.5", b"0", b"7.2500", b"007", b".5", b"5.", b"-1", b"1e3", b"1.2.3",
    b"2147483648", b"0.00001", b"9" * 18, b"9" * 19, b"9" * 41, b"1" + b"0" * 15,
]  # fmt: skip
VALUES: dict[bytes, st.SearchStrategy[bytes]] = {
    b"11": st.sampled_from([b"A-1", b"A-1", b"A-2", b"x" * 64, b"x" * 65, b"a b"]),
    b"1": st.sampled_from([b"A1", b"A2", b"ZZ"]),
    b"55": st.sampled_from([b"OAK", b"OAK", b"ELM", b"ASH"]),
    b"54": st.sampled_from([b"1", b"1", b"2", b"5", b"6", b"3", b"X", b"12"]),
    b"60": TIMES,
    b"38": st.sampled_from(NUMBERS),
    b"40": st.sampled_from([b"2", b"2", b"2", b"1", b"3", b"K", b"Z"]),
    b"44": st.sampled_from(NUMBERS),
    b"59": st.sampled_from([b"0", b"0", b"1", b"3", b"4", b"7", b"Z"]),
    b"21": st.sampled_from([b"1", b"3", b"4"]),
    b"41": st.sampled_from([b"A-0", b"A-0", b"x" * 64, b"x" * 65]),
}
USUAL = {b"11": b"A-1", b"55": b"OAK", b"54": b"1", b"60": write_time(NOW_NS), b"38": b"100",
         b"40": b"2", b"44": b"99", b"21": b"1", b"41": b"A-0"}  # fmt: skip
NOT_OF = {b"D": [b"41"], b"F": [b"21", b"38", b"40", b"44"], b"G": []}
ODD = st.sampled_from([
    (b"18", b"6"), (b"43", b"Y"), (b"97", b"Y"), (b"44", b""), (b"5001", b"x"), (b"111", b"10"),
    (b"15", b"USD"), (b"011", b"A"), (b"34", b"2"), (b"453", b"0"), (b"x", b"1"), (b"58", b"hello"),
    (b"9999999999999999999999", b"1"), (b"10", b"000"), (b"96", b"data"),
])  # fmt: skip
NEXT = (b"34", b"")  # it has the number that is next
ODD_HEADS: dict[bytes, st.SearchStrategy[bytes]] = {
    b"35": st.sampled_from([b"F", b"0", b"DD"]),
    b"34": st.sampled_from([b"1", b"2", b"4", b"x", b"002"]),
    b"49": st.just(b"u2"), b"52": TIMES, b"56": st.just(b"QUORAT"),
}  # fmt: skip


@st.composite
def orders(draw: st.DrawFn) -> list[Field]:
    """The fields behind BodyLength: in every other message one thing or two are odd."""
    kind = draw(st.sampled_from([b"D", b"D", b"F", b"G"]))
    head = {b"35": kind, b"34": b"", b"49": CLIENT, b"52": write_time(NOW_NS), b"56": VENUE}
    body = {tag: value for tag, value in USUAL.items() if tag not in NOT_OF[kind]}
    for tag in draw(st.lists(st.sampled_from(list(VALUES)), max_size=1)):
        body[tag] = draw(VALUES[tag])
    fields = [*head.items(), *body.items()]
    odd = draw(st.sampled_from([""] * 12 + ["head", "without", "field", "order"]))
    if odd == "head":
        tag = draw(st.sampled_from(list(ODD_HEADS)))
        fields = [*(head | {tag: draw(ODD_HEADS[tag])}).items(), *body.items()]
    elif odd == "without":
        fields.remove(draw(st.sampled_from(fields[1:])))
    elif odd == "field":
        fields.insert(draw(st.integers(1, len(fields))), draw(ODD))
    elif odd == "order":
        fields = [fields[0], *draw(st.permutations(fields[1:]))]
    return fields


def heard(made: Conversation, chunks: list[bytes], *, looks_closely: bool) -> list[Action]:
    """What comes of these bytes."""
    framer = Framer(8192)
    actions: list[Action] = []

    def take(data: bytes, at: int) -> int:
        return at if looks_closely else made.take_plain(data, at, actions)

    for chunk in chunks:
        for whole in framer.receive(chunk, take):
            fields = parse(whole)
            if fields is not None and made.listens:
                made.receive(fields, actions)
    return actions


@given(
    messages=st.lists(orders(), min_size=1, max_size=5),
    begin_string=st.sampled_from(list(SHARED.dictionaries)),
    scales=SCALES,
    terms=st.sampled_from([Terms()] * 7 + [Terms(options=8)]),  # it reads copies
    cuts=st.lists(st.integers(0, 1000), max_size=2),
    spoiled=st.integers(0, 4000),
)
def test_orders_become_the_commands_of_the_twin(
    messages: list[list[Field]],
    begin_string: bytes,
    scales: tuple[int, int],
    terms: Terms,
    cuts: list[int],
    spoiled: int,
) -> None:
    """However the bytes are cut into pieces, and with one that is wrong."""
    data = bytearray(
        b"".join(
            encode(
                begin_string,
                [(tag, b"%d" % number if (tag, value) == NEXT else value) for tag, value in fields],
            )
            for number, fields in enumerate(messages, 2)
        )
    )
    if spoiled < len(data):
        data[spoiled] ^= 1
    ends = [*sorted(cuts), len(data)]
    chunks = [bytes(data[begin:end]) for begin, end in itertools.pairwise([0, *ends])]
    plain, twin = (conversation(begin_string, scaled(scales), terms) for _ in range(2))
    for made in (plain, twin):  # Otherwise few of these messages would have a known shape.
        for kind, absent in NOT_OF.items():
            head = {b"35": kind, b"34": b"2", b"49": CLIENT, b"52": USUAL[b"60"], b"56": VENUE}
            usual = [field for field in (head | USUAL).items() if field[0] not in absent]
            heard(made, [encode(begin_string, usual)], looks_closely=True)
            made.inbound.expected = 2
    assert heard(plain, chunks, looks_closely=False) == heard(twin, chunks, looks_closely=True)
    assert plain.inbound.expected == twin.inbound.expected
    assert plain.translator.client_seq == twin.translator.client_seq


PLAIN = encode(b"FIX.4.4", [
    (b"35", b"D"), (b"34", b"2"), (b"49", CLIENT), (b"52", write_time(NOW_NS)), (b"56", VENUE),
    *[field for field in USUAL.items() if field[0] not in NOT_OF[b"D"]],
])  # fmt: skip


def with_known_shape(made: Conversation) -> Conversation:
    """The conversation has learned the shape of PLAIN, and still expects its number."""
    heard(made, [PLAIN], looks_closely=True)
    made.inbound.expected = 2
    return made


@given(st.integers(0, len(PLAIN)), st.binary(max_size=9))
@example(len(PLAIN), b"")
def test_bytes_of_any_length_are_read_within_it(size: int, more: bytes) -> None:
    """Most orders are plain, else the comparison above would prove nothing."""
    actions: list[Action] = []
    made = with_known_shape(conversation(b"FIX.4.4", NAMES, Terms()))
    taken = made.take_plain(PLAIN[:size] + more, 0, actions)
    assert taken == (size if size == len(PLAIN) else 0)
    assert [type(action) for action in actions] == ([Named] if taken else [])


def test_names_follow_the_directory() -> None:
    made, actions = with_known_shape(conversation(b"FIX.4.4", NAMES, Terms())), []
    other = directory()
    other.instruments[b"OAK"] = 2
    made.take_plain(PLAIN, 0, actions)
    made.inbound.expected = 2
    made.use_names(other)
    made.take_plain(PLAIN, 0, actions)
    assert [order.request.instrument_id for order in actions] == [1, 2]
