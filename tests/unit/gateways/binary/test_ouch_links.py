"""The OUCH gateway enters a link only as a whole, and keeps an order for its auction."""

import pytest
from msgspec.structs import replace

from oms.gateways.binary.links import NEXT_PART_BEFORE_NS
from oms.messages.commands import AccountQuery, NewLink
from oms.messages.enums import OUCH_POLICY, Policy, TimeInForce
from oms.messages.links import link_policy
from oms.messages.reasons import RejectReason
from oms.messages.signed import Signed
from oms.venue.link.directory import DirectoryIndex
from oms.wire import ouch, soupbin
from oms.wire import ouch_messages as m
from oms.wire.appendage import Option, Tag, build_appendage
from oms.wire.link_fields import LinkFields
from tests.unit.gateways.binary.ouch_session import NOT_AFTER_NS, S, directory, live

BAD = RejectReason.BAD_LINK


def session_with(rule_version=9):
    session = live()
    session.use_directory(DirectoryIndex(replace(directory().views, rule_version=rule_version)))
    return session


def packet(message):
    return soupbin.unsequenced(ouch.encode(message))


def order(urn, *options, **fields):
    appendage = build_appendage(list(options))
    return packet(m.EnterOrder(urn, ord("B"), 10, b"OAK", 990_000, appendage=appendage, **fields))


def part(urn, place, size=3, options=7):
    return order(urn, Option(Tag.FIRM, b"A1"), *LinkFields(place, size, options).as_options())


def commands(session, *packets):
    return session.receive(b"".join(packets), S, NOT_AFTER_NS)


def outline(found):
    """A link as its numbers, and an order as its number and reject reason."""
    assert [one.client_seq for one in found] == list(range(1, len(found) + 1))
    return [
        [order.user_ref_num for order in one.orders]
        if isinstance(one, NewLink)
        else (one.user_ref_num, one.refuse_reason)
        for one in found
    ]


def test_a_link_is_one_command_however_its_bytes_arrive():
    """The second link repeats the appendages, which the compiled path must not take as plain."""
    session = session_with()
    data = part(1, 1) + soupbin.CLIENT_HEARTBEAT_PACKET + part(2, 2) + part(3, 3)
    data += order(4) + part(5, 1) + part(6, 2) + part(7, 3)
    found = [one for byte in data for one in commands(session, bytes((byte,)))]
    assert outline(found) == [[1, 2, 3], (4, 0), [5, 6, 7]]


@pytest.mark.parametrize("options", range(8))
def test_the_options_become_the_policy(options):
    (link,) = commands(session_with(), part(1, 1, 2, options), part(2, 2, 2, options))
    shape = link_policy(
        has_entry=bool(options & 1), reduces=bool(options & 2), protects=bool(options & 4)
    )
    assert link.policy == OUCH_POLICY | shape


@pytest.mark.parametrize(
    ("packets", "expected"),
    [
        ([part(1, 1), part(2, 2), order(3), part(4, 3)], [(1, BAD), (2, BAD), (3, 0), (4, BAD)]),
        ([part(2, 2), part(3, 3)], [(2, BAD), (3, BAD)]),
        ([part(1, 1), part(3, 3)], [(1, BAD), (3, BAD)]),
        ([part(1, 1), part(2, 1, 2), part(3, 2, 2)], [(1, BAD), [2, 3]]),
        ([part(1, 1), part(2, 2, 2)], [(1, BAD), (2, BAD)]),
        ([part(1, 1, 2), part(2, 2, 2, 3)], [(1, BAD), (2, BAD)]),
        ([part(2, 1, 2), part(2, 2, 2)], [(2, BAD), (2, BAD)]),
        ([part(1, 1, 1), part(2, 1, 4)], [(1, BAD), (2, BAD)]),
        ([part(1, 0), part(2, 1, 3, 8)], [(1, BAD), (2, BAD)]),
        ([order(1, Option(Tag.LINK_PLACE, 1), Option(Tag.LINK_SIZE, 2))], [(1, BAD)]),
    ],
)  # fmt: skip
def test_the_orders_of_an_incomplete_link_are_rejected(packets, expected):
    assert outline(commands(session_with(), *packets)) == expected


def test_a_query_is_answered_after_the_rejection_of_an_incomplete_link():
    first, query = commands(session_with(), part(1, 1), packet(m.AccountQueryRequest()))
    assert (first.refuse_reason, type(query), query.client_seq) == (BAD, AccountQuery, 2)


def test_a_closed_connection_leaves_nothing_of_an_incomplete_link():
    session = session_with()
    actions = commands(session, part(1, 1), part(2, 2), soupbin.LOGOUT_PACKET)
    actions += session.tick(S + NEXT_PART_BEFORE_NS)
    assert session.is_closed
    assert not any(isinstance(one, Signed) for one in actions)


def test_a_link_times_out_only_while_the_gateway_reads():
    def due(now_ns):
        return [one for one in session.tick(now_ns) if isinstance(one, Signed)]

    session = session_with()
    commands(session, part(1, 1))
    session.reading_paused(is_paused=True, now_ns=S)
    assert due(9 * S) == []
    session.reading_paused(is_paused=False, now_ns=9 * S)
    assert due(9 * S + NEXT_PART_BEFORE_NS - 1) == []
    found = due(9 * S + NEXT_PART_BEFORE_NS)
    assert outline(found) == [(1, BAD)]
    assert found[0].not_after_ns == NOT_AFTER_NS + 8 * S + NEXT_PART_BEFORE_NS


def test_a_venue_with_older_rules_never_receives_a_link():
    found = commands(session_with(8), part(1, 1, 2), part(2, 2, 2))
    assert outline(found) == [(1, RejectReason.NOT_OFFERED), (2, RejectReason.NOT_OFFERED)]


def replacing(old, new, cross_type=None):
    options = [] if cross_type is None else [Option(Tag.CROSS_TYPE, ord(cross_type))]
    return packet(m.ReplaceRequest(old, new, 10, 990_000, appendage=build_appendage(options)))


def test_the_cross_type_of_a_replace_reaches_the_engine():
    plain, continuous, opening, unknown = commands(
        session_with(), replacing(1, 2), replacing(2, 3, "N"), replacing(3, 4, "O"),
        replacing(4, 5, "X"),
    )  # fmt: skip
    assert (plain.time_in_force, plain.policy) == (TimeInForce.DAY, OUCH_POLICY)
    assert continuous.time_in_force == TimeInForce.DAY
    assert continuous.policy == OUCH_POLICY | Policy.LEAVES_AUCTION
    assert opening.time_in_force == TimeInForce.AT_THE_OPEN
    assert unknown.refuse_reason == RejectReason.NOT_OFFERED
