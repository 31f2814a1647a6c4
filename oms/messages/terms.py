"""What an order may ask for besides side, quantity, price and time: one row a term.

Called by whatever reads or writes terms: OUCH, FIX, the API, the feed, and the text that is echoed
(kept_terms.py). All loop over this table, so a new term is a row here, a field of the commands, a
field of the records (records.py, event_records.py), and one in each protocol's contract. Rows are
only appended: texts in the log have the terms in this order.
"""

from collections.abc import Iterator
from enum import Enum
from operator import attrgetter
from typing import Final, NamedTuple

from oms.bounds import ORDER_QTY_MAX
from oms.messages import trails, words
from oms.messages.commands import NewOrder, ReplaceOrder
from oms.messages.decimals import decimal_text
from oms.messages.enums import PostOnly, SelfTrade, Trigger
from oms.messages.event_records import OrderTerms
from oms.messages.reasons import RejectReason
from oms.messages.words import Words

_I64_MAX: Final = (1 << 63) - 1
_U32_MAX: Final = (1 << 32) - 1
_I32_MAX: Final = (1 << 31) - 1
_NO_WORDS: Final = Words()
_NO_LETTERS: Final[dict[int, int]] = {}


class Unit(Enum):
    """The unit of a term's number."""

    PRICE = 0  # or a distance, in the instrument's price units
    QUANTITY = 1
    TIME = 2  # GTD: nanoseconds since 1970; GTT: since the order's entry
    CODE = 3


class Term(NamedTuple):
    """Shape: the name in commands, records and the API; unit; OUCH's tag and FIX's, which may have
    other uses, too; the largest amount, and the reason to refuse a larger one; for a code its words
    and OUCH's letters.
    """

    name: str
    unit: Unit
    ouch_tag: int
    fix_tag: bytes = b""
    most: int = _I64_MAX
    refusal: RejectReason = RejectReason.BAD_QUANTITY
    words: Words = _NO_WORDS
    letters: dict[int, int] = _NO_LETTERS
    stays: bool = False  # a replace without it leaves it unchanged


def _letters_by_code(text: str, *codes: int) -> dict[int, int]:
    return dict(zip(codes, text.encode(), strict=True))


TERMS: Final = (
    Term(
        "stop_price", Unit.PRICE, 200, b"99", refusal=RejectReason.BAD_STOP, stays=True,
    ),
    Term("min_qty", Unit.QUANTITY, 3, b"110", ORDER_QTY_MAX),
    Term("display_qty", Unit.QUANTITY, 5, b"111", ORDER_QTY_MAX),
    Term("trail", Unit.PRICE, 202, b"211", _U32_MAX, RejectReason.BAD_STOP, stays=True),
    Term(
        "self_trade", Unit.CODE, 29, words=words.SELF_TRADES,
        letters=_letters_by_code(
            "*WOBD", 0, SelfTrade.CANCEL_NEWEST, SelfTrade.CANCEL_OLDEST, SelfTrade.CANCEL_BOTH,
            SelfTrade.DECREMENT,
        ),
    ),
    Term(
        "post_only", Unit.CODE, 12, b"18", words=words.POST_ONLY,
        letters=_letters_by_code("NPP", 0, PostOnly.CANCEL, PostOnly.SLIDE),
    ),
    Term(
        "trigger", Unit.CODE, 201, words=words.TRIGGERS, stays=True,
        letters=_letters_by_code("LBT", *Trigger),
    ),
    Term("expire_ns", Unit.TIME, 15, b"126"),
    Term("peg_offset", Unit.PRICE, 7, b"211", _I32_MAX, RejectReason.BAD_PEG),
)  # fmt: skip
# A `trail` that is a ratio is shown as this term, which no command or record has.
_TRAIL_PERCENT: Final = Term("trail_percent", Unit.CODE, 218)
TERMS_BY_NAME: Final = {term.name: term for term in TERMS}
NO_TERMS: Final = OrderTerms(*(0 for _ in OrderTerms._fields))
STAYING: Final = tuple(term.name for term in TERMS if term.stays)
_asked = attrgetter(*TERMS_BY_NAME)
_staying = attrgetter(*STAYING)


def asked_by(request: NewOrder | ReplaceOrder | OrderTerms) -> dict[str, int]:
    """Every term by name; 0: not asked for."""
    return dict(zip(TERMS_BY_NAME, _asked(request), strict=True))


def keeping(terms: OrderTerms, before: OrderTerms) -> OrderTerms:
    """The terms after a replace: those that it may leave out are kept."""
    if _staying(terms) == _staying(before):
        return terms
    return terms._replace(
        **{name: getattr(terms, name) or getattr(before, name) for name in STAYING}
    )


def in_words(terms: OrderTerms, scales: tuple[int, int] | tuple[int, int, int]) -> str:
    """An order's terms but for its time, as text; `scales`: decimals of prices and quantities.

    The scales of a saved backtest also have its price factor.
    """
    digits = {Unit.PRICE: scales[0], Unit.QUANTITY: scales[1]}
    factors = {Unit.PRICE: scales[2] if len(scales) == 3 else 1, Unit.QUANTITY: 1}
    return ", ".join(
        f"{term.name.replace('_', ' ')} "
        + (
            decimal_text(value * factors[term.unit], digits[term.unit])
            if isinstance(value, int)
            else value
        )
        for term, value in named_terms(terms)
        if term.unit is not Unit.TIME
    )


def named_terms(terms: OrderTerms) -> Iterator[tuple[Term, int | str]]:
    """The terms that an order has, codes and ratios as text; unknown codes are left out."""
    waits = bool(terms.stop_price or terms.trail)
    for term in TERMS:
        value = getattr(terms, term.name)
        if term.name == "trail" and (percent := trails.percent_of(value)):
            yield _TRAIL_PERCENT, percent
        elif term.unit is not Unit.CODE:
            if value:
                yield term, value
        elif value in term.words and (value or waits):
            yield term, term.words[value]
