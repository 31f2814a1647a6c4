"""OUCH orders with optional fields have the same commands and responses on both paths."""

import itertools
import random

import pytest

from oms.bounds import EVENT_BYTES, SHAPES_MAX
from oms.gateways.binary.translate import Translator
from oms.messages.enums import EventFlag, EventKind, OrdType, TimeInForce
from oms.messages.event_records import EVENT, OrderTerms, pick, place_of
from oms.venue.plane.link import PathCounts
from oms.wire import ouch
from oms.wire import ouch_messages as m
from oms.wire.appendage import Option, Tag, build_appendage, parse_appendage
from oms.wire.ouch_path import encode_run
from oms.wire.outbound import TIFS, encode_packet
from tests.support.seeds import seed_of_this_run
from tests.unit.wire.test_ouch_path import MIDNIGHT_NS, SESSION, SYMBOLS, outcome

NAMES = [({b"A1": 1, b"A2": 2}, {b"OAK": 1, b"ELM": 2}), ({b"A2": 7}, {b"ELM": 1, b"ASH": 3})]
PRICES = [5, 1_000_000, 0, m.PRICE_MARKET, m.PRICE_MARKET_ROUND, m.PRICE_MARKET_U64, 1 << 63]
POST_ONLY = build_appendage([Option(Tag.POST_ONLY, ord("P"))])


def translator(paths=None):
    accounts, instruments = NAMES[0]
    return Translator(
        session_id=SESSION, conn_epoch=3, default_account_id=1, accounts=accounts,
        instruments=instruments, paths=paths,
    )  # fmt: skip


def fields_for(tag):
    """Well-formed fields with this tag. The first two values are the most frequent."""
    size = next(size for size in (1, 2, 4, 8) if is_size_of(tag, size))
    values = [number.to_bytes(size) for number in (100, 7, 0, 256**size - 1)]
    if size == 1:
        values = [bytes([letter]) for letter in b"PLNYRMBTWC\1\2"]
    if tag == Tag.FIRM:
        values = [b"A1  ", b"A2  ", b"    ", b"ZZ  "]
    return [bytes([size + 1, tag]) + value for value in values]


def is_size_of(tag, size):
    return not isinstance(outcome(parse_appendage, bytes([size + 1, tag]) + bytes(size)), str)


def usually(dice, values):
    return dice.choice(values[: None if dice.random() < 0.2 else 2])


def test_every_optional_field_has_the_same_effect_on_both_paths():
    dice, paths = random.Random(seed_of_this_run()), PathCounts()
    frequent = [Tag.FIRM, Tag.MIN_QTY, Tag.MAX_FLOOR, Tag.POST_ONLY, Tag.STOP_PRICE]
    for tag, is_new in itertools.product([*Tag, 99, *frequent * 6], (True, False)):
        fast, general = translator(paths), translator()
        fields = [fields_for(one) for one in (tag, *dice.sample(frequent, dice.randrange(2)))]
        for number in range(1, 40):
            if dice.random() < 0.05:
                names, rule_version = dice.choice(NAMES), dice.randrange(7, 13)
                for one in (fast, general):
                    one.use_names(*names)
                    one.use_rules(rule_version)
            appendage = b"".join(usually(dice, values) for values in fields)
            common = {
                "qty": usually(dice, [100, 7, 0]), "price": usually(dice, PRICES),
                "time_in_force": usually(dice, b"036E"), "display": usually(dice, b"YYNZ"),
                "iso": usually(dice, b"NNNY"), "cl_ord_id": b"%d" % number,
                "appendage": appendage[: usually(dice, [None, None, None, -1])],
            }  # fmt: skip
            message = m.ReplaceRequest(number, number + 1, **common)
            if is_new:
                message = m.EnterOrder(
                    number, usually(dice, b"BSTx"), symbol=usually(dice, [b"OAK", b"ELM", b"ASH"]),
                    capacity=usually(dice, b"AAP?"), cross_type=usually(dice, b"NNOCH"), **common,
                )  # fmt: skip
            packet = b"U" + ouch.encode(message)
            expected = outcome(general.translate, packet, 1, number, 9 + number)
            assert outcome(fast.command, packet, number, 9 + number) == expected, message
    assert min(paths.orders["compiled"], paths.changes["compiled"]) > 200


@pytest.mark.parametrize(
    ("options_of", "fixed"),
    [
        (lambda _: [Option(Tag.POST_ONLY, ord("P")), Option(Tag.FIRM, b"A2")], {}),
        (lambda _: [Option(Tag.MAX_FLOOR, 10)], {}),
        (lambda qty: [Option(Tag.STOP_PRICE, qty)], {}),
        (lambda qty: [Option(Tag.MIN_QTY, qty)], {"time_in_force": m.TIF_IOC}),
        (lambda _: [], {"display": ord("N")}),
        (lambda _: [], {"price": m.PRICE_MARKET}),
    ],
)
def test_only_the_first_order_of_a_kind_takes_the_general_path(options_of, fixed):
    paths = PathCounts()
    made = translator(paths)
    for number in range(1, 10):
        fields = {"price": number, "appendage": build_appendage(options_of(number))} | fixed
        order = m.EnterOrder(number, b"BS"[number % 2], number, b"OAK", **fields)
        made.command(b"U" + ouch.encode(order), number, 9)
    made.command(b"U" + ouch.encode(m.CancelRequest(1)), 10, 9)
    assert paths.orders == {"compiled": 8, "general": 1}
    assert paths.changes == {"compiled": 1, "general": 0}


def test_the_number_of_shapes_is_limited():
    made, counts = translator(), []
    for number in range(1, SHAPES_MAX + 2):
        appendage = build_appendage([Option(Tag.MAX_FLOOR, number)])
        order = m.EnterOrder(number, m.SIDE_BUY, 1000, b"OAK", 5, appendage=appendage)
        made.command(b"U" + ouch.encode(order), number, 9)
        counts.append(made._plain.shape_count)
    assert counts == [*range(1, SHAPES_MAX + 1), 1]


def test_a_packet_of_a_known_shape_is_read_within_its_length():
    packet = b"U" + ouch.encode(m.EnterOrder(1, m.SIDE_BUY, 100, b"OAK", 5, appendage=POST_ONLY))
    fast, general = translator(), translator()
    for size, more in itertools.product(range(len(packet), 0, -1), (b"", b"\0", b"\xff" * 200)):
        cut = packet[:size] + more
        assert outcome(fast.command, cut, 1, 9) == outcome(general.translate, cut, 1, 1, 9)


TERM_VALUES = {
    "stop_price": [1, (1 << 63) - 1], "min_qty": [10], "display_qty": [20], "trail": [7],
    "self_trade": [1, 2, 3, 4, 9], "post_only": [1, 2, 9], "trigger": [1, 2, 9],
    "expire_ns": [1, 5 * 10**9, (1 << 63) - 1], "peg_offset": [-9],
}  # fmt: skip


def random_opening(dice):
    """An acceptance or a replace, after a record of terms if it has one."""
    terms = dict.fromkeys(OrderTerms._fields, 0)
    for name in dice.sample(list(TERM_VALUES), dice.choice([0, 1, 1, 2, 3, 7])):
        terms[name] = dice.choice(TERM_VALUES[name])
    record = bytearray([EventKind.ORDER_TERMS]).ljust(EVENT_BYTES, b"\0")
    pick(*OrderTerms._fields).pack_into(record, 0, *OrderTerms(**terms))
    record[0], record[place_of("link_bits")] = EventKind.ORDER_TERMS, usually(dice, [0, 0, 0x71])
    flags = usually(dice, [EventFlag.HAS_TERMS, EventFlag.HAS_TERMS, 0, 0, EventFlag.DORMANT])
    return bytes(record) + EVENT.pack(
        dice.choice([EventKind.ORDER_ACCEPTED, EventKind.ORDER_REPLACED]), 1, 0,
        flags | EventFlag.LIVE, SESSION, 1, 1, 0, MIDNIGHT_NS, 1, 1, 1, 1, 1, 1, 5, 100, 0, 2,
        dice.choice(list(OrdType)), dice.choice([TimeInForce.GTT, *TIFS]), 89, 80, b"id",
        dice.choice([b"", b"A1"]), 78, 78, 0,
    )  # fmt: skip


def test_acceptances_with_terms_have_the_same_bytes_on_both_paths():
    dice, general = random.Random(seed_of_this_run()), []

    def encode_other(*arguments):
        general.append(arguments)
        return encode_packet(*arguments)

    for _ in range(3000):
        data, packets = random_opening(dice), []
        encode_run(data, 0, len(data), SESSION, 1, SYMBOLS, MIDNIGHT_NS, packets, encode_other)
        assert packets == [encode_packet(data, EVENT_BYTES, SYMBOLS, MIDNIGHT_NS)]
    assert len(general) < 2600
