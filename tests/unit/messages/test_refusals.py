"""Refusals in words: the figures of each reason, in the instrument's decimals and those of
money.
"""

import pytest

from oms.bounds import EVENT_BYTES
from oms.messages.declared_reason import DeclaredReason, Meaning
from oms.messages.enums import EventFlag, EventKind
from oms.messages.event_records import Figures, pick
from oms.messages.reasons import EARLIER, NameReject, RejectReason
from oms.messages.refusals import Refusal, refusal_at, refusal_of

WHOLE = (4, 0)  # decimals of prices, of quantities
CENTS = (2, 2)
R = RejectReason


@pytest.mark.parametrize(
    ("code", "figures", "scales", "text"),
    [
        (
            R.INSUFFICIENT_CASH,
            (900_000_000, 1_000_000, 0),
            WHOLE,
            "90,000.00 required, 100.00 available",
        ),
        (
            R.INSUFFICIENT_CASH,
            (900_000_001, -5_000, 0),
            CENTS,
            "90,000.0001 required, -0.50 available",
        ),
        (R.INSUFFICIENT_SHARES, (1_500, 0, 0), WHOLE, "1,500 required, 0 available"),
        (R.INSUFFICIENT_SHARES, (1_500, 20, 0), CENTS, "15 required, 0.2 available"),
        (R.POSITION_LIMIT, (1_200, 0, 1_000), WHOLE, "position 1,200, limit 1,000"),
        (
            R.PRICE_COLLAR,
            (110_000, 100_000, 105_000),
            WHOLE,
            "11.00, reference price 10.00, collar 10.50",
        ),
        (R.PRICE_OFF_TICK, (100_050, 0, 100), WHOLE, "10.005, tick size 0.01"),
        (R.PRICE_OFF_TICK, (1005, 0, 10), CENTS, "10.05, tick size 0.10"),
        (R.BAD_QUANTITY, (0, 0, 2_147_483_647), WHOLE, "quantity 0, maximum 2,147,483,647"),
        (R.OPEN_ORDERS_LIMIT, (0, 5, 5), CENTS, "5 open, limit 5"),
    ],
)
def test_figures_are_said_in_their_unit(
    code: int, figures: tuple[int, int, int], scales: tuple[int, int], text: str
) -> None:
    """Quantities have the instrument's decimals, money its own, counts none."""
    assert text in refusal_of(code, Figures(*figures), scales).text


def test_programs_get_plain_decimals_and_the_name_that_they_know() -> None:
    """Without thousands separators; a figure that the reason does not have is None."""
    refusal = refusal_of(R.STOP_REACHED, Figures(100_000, 101_000, 0), WHOLE)
    assert refusal == Refusal(
        "STOP_REACHED", "BAD_STOP",
        "the market has already reached the stop price: stop price 10.00, market price 10.10",
        needed="10", had="10.1",
    )  # fmt: skip


def test_without_figures_an_old_reason_says_all_that_it_stands_for() -> None:
    """Before rule version 6, one reason stood for several causes."""
    for earlier in {older for reason, older in EARLIER.items() if reason < R.BAD_LINK}:
        vague, exact = (
            refusal_of(earlier, None, WHOLE),
            refusal_of(earlier, Figures(0, 0, 0), WHOLE),
        )
        assert vague.text != exact.text, earlier
        assert vague.code == exact.code == earlier.name


def test_every_refusal_of_an_order_has_words() -> None:
    """A name alone explains nothing."""
    of_administrators = {
        *range(R.NOT_ADMIN, R.ALREADY_BUSTED + 1), R.NOT_TIGHTER, R.DIRECTORY_CHANGED, R.DELISTED,
        R.KEYS_FULL,
    }  # fmt: skip
    for reason in (*RejectReason, *NameReject):
        if reason and (reason not in of_administrators or reason == R.UNKNOWN_ID):
            refusal = refusal_of(reason, None, WHOLE)
            assert refusal.text != refusal.reason == reason.name
    assert refusal_of(R.NOT_ADMIN, None, WHOLE).text == "NOT_ADMIN"
    assert refusal_of(250, None, WHOLE) == Refusal("250", "250", "250")


@pytest.mark.parametrize(
    ("kind", "field"),
    [
        (EventKind.ORDER_REJECTED, "reason"), (EventKind.CANCEL_REJECTED, "reason"),
        (EventKind.ORDER_CANCELED, "reject_reason"),
    ],
)  # fmt: skip
def test_it_is_read_from_an_event_and_what_leads_it(kind: EventKind, field: str) -> None:
    """If a refused replace has canceled its order, the reason is in another field."""
    data = bytearray(2 * EVENT_BYTES)
    pick("kind", "needed", "had").pack_into(data, 0, EventKind.ORDER_TERMS, 7_000_000, 10_000)
    pick(field).pack_into(data, EVENT_BYTES, R.INSUFFICIENT_CASH)
    data[EVENT_BYTES] = kind
    assert refusal_at(data, EVENT_BYTES, WHOLE).text == "insufficient cash"
    data[EVENT_BYTES + 3] = EventFlag.HAS_TERMS
    assert refusal_at(data, EVENT_BYTES, WHOLE).text.endswith("700.00 required, 1.00 available")


@pytest.mark.parametrize(
    "meaning",
    [
        Meaning("text", sent_as="UNKNOWN"),
        Meaning("text", sent_as="PART"),
        Meaning("text", sent_as="GENERAL", ouch=2),
        Meaning(sent_as="GENERAL"),
    ],
)
def test_a_declaration_whose_codes_would_be_wrong_is_rejected(meaning) -> None:
    members = {
        "GENERAL": (1, Meaning("text", ouch=1)),
        "PART": (2, Meaning("text", sent_as="GENERAL")),
    }
    assert DeclaredReason("Valid", members)(2).meaning.sent_as == "GENERAL"
    with pytest.raises(ValueError, match="reason 3: sent_as"):
        DeclaredReason("Invalid", members | {"NEW": (3, meaning)})
