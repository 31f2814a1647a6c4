"""The form in which `table.py` declares a limit or setting of an account.

The build imports this module to generate the engine's declarations, so it uses only the standard
library. Pure.
"""

from collections.abc import Iterable
from enum import Enum
from typing import Final, NamedTuple

from oms.bounds import LIMIT_WINDOW_MAX_NS
from oms.messages.rule_versions import RULES_OLDEST

I64_MAX: Final = (1 << 63) - 1
U32_MAX: Final = (1 << 32) - 1
# In a risk officer's mask, the bits of the daily limits are shifted left by this number.
DAY_SHIFT: Final = 9


class Unit(Enum):
    """The unit in which the engines store a value."""

    COUNT = 0
    QUANTITY = 1  # Each instrument's smallest unit, as it was before all splits.
    MONEY = 2  # Units of 0.0001. Users write a decimal string.
    DURATION = 3  # Nanoseconds. Users write milliseconds.
    SWITCH = 4  # 0 or 1. Users write false or true.
    BAN = 5  # The value 1 forbids something. Users write whether it is allowed.


class Tighter(Enum):
    """Which of two values is the tighter one. A risk officer can only tighten a limit."""

    LOWER = 0  # The value 0 is the tightest limit.
    LOWER_UNLESS_0 = 1  # The value 0 means no limit.
    HIGHER = 2  # The value 0 means no limit.
    NEITHER = 3  # Only an administrator can change the setting.

    def of(self, one: int, other: int) -> int:
        """Return the tighter of two valid values."""
        if self is Tighter.HIGHER:
            return max(one, other)
        return min(one, other) if self is Tighter.LOWER else min(one, other) or max(one, other)

    def loosens(self, *, new: int, present: int) -> bool:
        match self:
            case Tighter.LOWER:
                return new > present
            case Tighter.LOWER_UNLESS_0:
                return present != 0 and (new == 0 or new > present)
            case Tighter.HIGHER:
                return new < present
            case Tighter.NEITHER:
                return True


class Measure(Enum):
    """What an appended limit is compared with, so that a gateway can check an order in advance."""

    ORDER_QTY = 0
    ORDER_VALUE = 1
    OTHER = 2  # Only the engines check the limit, for example because it depends on other orders.


class Home(Enum):
    """Where a value is stored, and which command sets it."""

    ACCOUNT = 0  # SET_LIMITS and SET_RISK set the value, and `AccountView` shows it.
    LIMITS = 1  # SET_RISK sets the value, and `LimitsView` shows it.
    DAY = 2  # SET_DAY_LIMITS sets the value, and `DayLimitsView` shows it.


_MOST: Final = {
    Unit.COUNT: U32_MAX, Unit.QUANTITY: I64_MAX, Unit.MONEY: I64_MAX,
    Unit.DURATION: LIMIT_WINDOW_MAX_NS, Unit.SWITCH: 1, Unit.BAN: 1,
}  # fmt: skip
_OFF: Final[dict[Unit, int | str]] = {Unit.MONEY: "0", Unit.SWITCH: False, Unit.BAN: True}
_DIGITS: Final = {Unit.MONEY: 4, Unit.DURATION: 6}


class Limit(NamedTuple):
    """A limit or setting of an account.

    Attributes:
        name: The name in commands, views and both engines. A duration's name ends in `_ns`.
        bit: The bit in the masks of its command. Values that are only set together share a bit.
        unit: The unit of the stored value.
        tighter: Which of two values is tighter.
        description: The text for the help, the REST API and the reference pages.
        since: The first rule version that has the limit.
        default: The default of the configuration key, as a user would write it. Without one, the
            limit is off.
        reason: The name of the `RejectReason` whose figure `limit` is this value, if the compiled
            engine should fill in that figure.
        measure: What the value is compared with. An appended row must state it.
        home: Where the value is stored.
        flag: The name of the bit in `RiskField`, if it is not the name in capital letters.
        most: The highest stored value, if it is not the highest of the unit.
        least: The lowest value that users can configure.
        is_of_sessions: Whether a session has the limit too.
        is_account_key: Whether the configuration of a single account has the key.
    """

    name: str
    bit: int
    unit: Unit
    tighter: Tighter
    description: str
    since: int = RULES_OLDEST
    default: int | str | None = None
    reason: str = ""
    measure: Measure | None = None
    home: Home = Home.LIMITS
    flag: str = ""
    most: int = 0
    least: int = 0
    is_of_sessions: bool = False
    is_account_key: bool = True

    @property
    def key(self) -> str:
        """The name in the configuration, in operations and in the REST API."""
        return self.name.removesuffix("_ns") + "_ms" if self.unit is Unit.DURATION else self.name

    @property
    def flag_name(self) -> str:
        return self.flag or self.name.upper()

    @property
    def configured_default(self) -> int | str:
        return _OFF.get(self.unit, 0) if self.default is None else self.default

    @property
    def highest(self) -> int:
        return self.most or _MOST[self.unit]

    @property
    def digits(self) -> int:
        """The decimal places between the stored value and the number that users write."""
        return _DIGITS.get(self.unit, 0)

    @property
    def is_boolean(self) -> bool:
        return self.unit in (Unit.SWITCH, Unit.BAN)

    @property
    def officer_bit(self) -> int:
        return self.bit << DAY_SHIFT if self.home is Home.DAY else self.bit

    @property
    def record_code(self) -> str:
        """The format of the value in a command record, as a code of `struct`."""
        return "B" if self.is_boolean else "I" if self.highest <= U32_MAX else "q"


def mask_of(rows: Iterable[Limit]) -> int:
    return sum({row.bit for row in rows})
