"""The form in which `reasons.py` declares a reject reason, with its text and its protocol codes.

The build imports this module to generate the engine's constants, so it uses only the standard
library.
"""

from enum import Enum, IntEnum
from typing import Final, NamedTuple, Self

FIX_OTHER: Final = (0, 99)  # FIX 4.2 has no value for "other", so 0 (broker option) is sent.


class Unit(Enum):
    """The unit of a reason's figures."""

    COUNT = 0
    MONEY = 1  # Money is in the instrument's currency, and an exposure in the venue's first one.
    QUANTITY = 2
    PRICE = 3


class Meaning(NamedTuple):
    """The text of a reject reason, and the codes that the protocols send for it.

    Attributes:
        words: The text. A reason that only administrative commands get has none.
        figures: The format of what the check has measured, which follows the words. It may use the
            fields `needed`, `had` and `limit`.
        unit: The unit of those figures.
        old: The text for a rejection without figures, if the reason also covers other causes there.
        ouch: The reject code of OUCH 5.0.
        fix: OrdRejReason (103) in FIX 4.2, and in later versions of FIX.
        sent_as: The name of an older reason that released programs know. OUCH and FIX send the
            codes of that reason, and the APIs and the feed use its name as the general code.
    """

    words: str = ""
    figures: str = ""
    unit: Unit = Unit.COUNT
    old: str = ""
    ouch: int = 0
    fix: tuple[int, int] = FIX_OTHER
    sent_as: str = ""


class DeclaredReason(IntEnum):
    """An enumeration whose members are written as `NAME = number, Meaning(...)`."""

    _value_: int
    meaning: Meaning

    def __new__(cls, number: int, meaning: Meaning | None = None) -> Self:
        member = int.__new__(cls, number)
        member._value_, member.meaning = number, meaning or Meaning()
        if member.meaning.sent_as:
            older = cls._member_map_.get(member.meaning.sent_as)
            if not isinstance(older, cls) or not older.meaning.ouch:
                raise ValueError(f"reason {number}: sent_as must name a reason with an OUCH code")
            if not member.meaning.words or member.meaning.ouch or member.meaning.fix != FIX_OTHER:
                raise ValueError(f"reason {number}: sent_as requires words, and excludes codes")
        return member
