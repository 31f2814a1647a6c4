"""All but Enter Order as commands: replaces, cancels, mass cancels, switches, malformed ones."""

import pytest

from oms.gateways.binary.translate import EXTRAS_KEPT_MAX, Translator
from oms.messages.commands import (
    AccountQuery,
    CancelOrder,
    DisableEntry,
    EnableEntry,
    MassCancel,
    ReplaceOrder,
)
from oms.messages.enums import OUCH_POLICY, OrdType, Policy, TimeInForce
from oms.messages.reasons import RejectReason
from oms.wire import ouch
from oms.wire import ouch_messages as m
from oms.wire.appendage import Option, Tag, build_appendage
from oms.wire.errors import ProtocolError
from tests.unit.gateways.binary.translated import BAD_TYPE, NONE, NOT_OFFERED, translate


def test_replace_becomes_a_replace_order() -> None:
    """The chain's names and the total quantity go to the log as sent."""
    command = translate(m.ReplaceRequest(7, 8, 50, 991_000, cl_ord_id=b"new"))
    assert command == ReplaceOrder(
        2, 3, 4, 5, OUCH_POLICY, 7, 8, TimeInForce.DAY, 50, 991_000, b"new", ord("Y"), ord("N"), 0
    )


@pytest.mark.parametrize(
    ("message", "reason"),
    [
        (m.ReplaceRequest(7, 8, 50, 1, time_in_force=m.TIF_IOC), NONE),
        (m.ReplaceRequest(7, 8, 50, 1, time_in_force=ord("5")), NOT_OFFERED),
        (m.ReplaceRequest(7, 8, 50, 1, time_in_force=ord("x")), BAD_TYPE),
        (m.ReplaceRequest(7, 8, 50, 1, appendage=b"\x02\xd9x"), NOT_OFFERED),
        (m.ReplaceRequest(7, 8, 50, (1 << 64) - 2), NONE),
        (m.ReplaceRequest(7, 8, 50, 1, display=ord("A")), NOT_OFFERED),
        (m.ReplaceRequest(7, 8, 50, 1, iso=ord("Y")), NOT_OFFERED),
        (m.ReplaceRequest(7, 8, 50, 1, appendage=b"\x05\x02A2  "), NONE),
    ],
)
def test_replaces_that_are_refused(message: m.ReplaceRequest, reason: RejectReason) -> None:
    """A replace is no way round what Enter refuses."""
    command = translate(message)
    assert isinstance(command, ReplaceOrder)
    assert command.refuse_reason == reason


@pytest.mark.parametrize(
    ("price", "options", "ord_type", "policy"),
    [
        (m.PRICE_MARKET, [], OrdType.MARKET, OUCH_POLICY),
        ((1 << 64) - 1, [], OrdType.MARKET, OUCH_POLICY),
        (m.PRICE_MARKET, [Option(Tag.STOP_PRICE, 0)], OrdType.STOP, OUCH_POLICY),
        (990_000, [Option(Tag.STOP_PRICE, 0)], 0, OUCH_POLICY),
        (990_000, [Option(Tag.KEEP_STOP, ord("Y"))], OrdType.STOP_LIMIT, Policy.UNKNOWN_IS_IGNORED),
    ],
)
def test_the_type_that_a_replace_states(price, options, ord_type, policy) -> None:
    command = translate(m.ReplaceRequest(7, 8, 50, price, appendage=build_appendage(options)))
    assert (command.ord_type, command.policy, command.refuse_reason) == (ord_type, policy, NONE)


def test_a_market_price_is_rejected_where_the_rules_ignore_the_type() -> None:
    translator = Translator(
        session_id=2, conn_epoch=3, default_account_id=1, accounts={}, instruments={},
        rule_version=8,
    )  # fmt: skip
    message = ouch.encode(m.ReplaceRequest(7, 8, 50, m.PRICE_MARKET))
    assert translator.translate(message, 0, 4, 5).refuse_reason == BAD_TYPE


def test_cancel_and_query() -> None:
    """The two smallest messages."""
    assert translate(m.CancelRequest(7, 50)) == CancelOrder(2, 3, 4, 5, OUCH_POLICY, 7, 50)
    assert translate(m.AccountQueryRequest()) == AccountQuery(2, 3, 4, 5)


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({}, (0, 0, 0, NONE)),
        ({"firm": b"A2"}, (2, 0, 0, NONE)),
        ({"symbol": b"ELM"}, (0, 2, 0, NONE)),
        ({"firm": b"A1", "symbol": b"OAK", "appendage": b"\x02\x1bT"}, (1, 1, 5, NONE)),
        ({"appendage": b"\x02\x1bS"}, (0, 0, 2, NONE)),
        ({"appendage": b"\x02\x1bx"}, (0, 0, 0, RejectReason.BAD_SIDE)),
        ({"appendage": b"\x02\x1c\x01"}, (0, 0, 0, NOT_OFFERED)),
        ({"firm": b"A9"}, (0, 0, 0, RejectReason.NOT_ENTITLED)),
        ({"symbol": b"FIG"}, (0, 0, 0, RejectReason.UNKNOWN_INSTRUMENT)),
    ],
)
def test_mass_cancel_of_an_unknown_name_is_no_mass_cancel_of_everything(
    changes: dict[str, bytes], expected: tuple[int, int, int, int]
) -> None:
    """0 fits all orders in the command; a misspelt symbol must not."""
    command = translate(m.MassCancelRequest(8, **changes))
    assert isinstance(command, MassCancel)
    assert (command.user_ref_num, command.firm) == (8, changes.get("firm", b""))
    found = (command.account_id, command.instrument_id, command.side, command.refuse_reason)
    assert found == expected


@pytest.mark.parametrize(
    ("firm", "appendage", "account_id", "reason"),
    [
        (b"", b"", 0, NONE),
        (b"A2", b"", 2, NONE),
        (b"A9", b"", 0, RejectReason.NOT_ENTITLED),
        (b"", b"\x02\x1c\x01", 0, NOT_OFFERED),
    ],
)
def test_entry_is_not_stopped_for_all_because_a_firm_is_unknown(
    firm: bytes, appendage: bytes, account_id: int, reason: RejectReason
) -> None:
    """0 is every account in the command; a misspelt firm must not be."""
    expected = (2, 3, 4, 5, 9, account_id, firm, reason)
    assert translate(m.DisableRequest(9, firm, appendage)) == DisableEntry(*expected)
    assert translate(m.EnableRequest(9, firm, appendage)) == EnableEntry(*expected)


@pytest.mark.parametrize(
    "message",
    [m.ModifyRequest(7, ord("S"), 10, b"\x02\x1c\x01"), m.CancelRequest(7, 0, b"\x02\x1c\x01")],
)
def test_what_is_not_offered_is_a_logged_refusal(message: m.Inbound) -> None:
    """The client hears no, with a number and a time, like for any order."""
    assert translate(message) == CancelOrder(2, 3, 4, 5, OUCH_POLICY, 7, 0, NOT_OFFERED)


@pytest.mark.parametrize(
    "message",
    [
        m.EnterOrder(1, 66, 1, b"OAK", 1, appendage=b"\x09\x02"),
        m.ReplaceRequest(1, 2, 1, 1, appendage=b"\x00"),
        m.CancelRequest(1, 0, b"\x01"),
        m.ModifyRequest(1, 83, 1, b"\x01"),
        m.AccountQueryRequest(b"\x01"),
        m.MassCancelRequest(1, appendage=b"\x01"),
    ],
)
def test_malformed_appendage_is_a_protocol_error(message: m.Inbound) -> None:
    """Bytes that are no message close the connection."""
    with pytest.raises(ProtocolError):
        translate(message)


def test_remembered_appendages_are_bounded() -> None:
    """A client that sends a new appendage each time takes no memory for it."""
    translator = Translator(
        session_id=2, conn_epoch=3, default_account_id=1, accounts={}, instruments={},
    )  # fmt: skip
    for number in range(EXTRAS_KEPT_MAX + 2):
        appendage = build_appendage([Option(Tag.MIN_QTY, number)])
        message = m.EnterOrder(1, 66, 1, b"OAK", 1, appendage=appendage)
        translator.translate(ouch.encode(message), 0, 1, 1)
        assert len(translator._extras) <= EXTRAS_KEPT_MAX
