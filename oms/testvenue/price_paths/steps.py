"""Reads the text of a price path, such as "down 15% in 10s, hold for 5s", into steps.

This is the one definition of a path for Python, the command line, REST and `--past`. The steps do
not depend on an instrument; `plan.py` turns them into prices. A file is read only through the
caller's function, so that a REST request cannot name a file of the venue's host.
"""

import re
from collections.abc import Callable, Iterable
from decimal import Decimal
from typing import Final, Literal

import msgspec

from oms.messages.decimals import in_own_context
from oms.testvenue.price_paths.candles import read_candles
from oms.testvenue.price_paths.repairs import Candle
from oms.testvenue.price_paths.results import invalid

STEPS_MAX: Final = 1_000
CANDLE_NS_MIN: Final = 100_000_000
DURATION_NS_MAX: Final = 1_000 * 3_600 * 10**9  # This is the limit for one step.
_UNITS_NS: Final = {"ms": 10**6, "s": 10**9, "m": 60 * 10**9, "h": 3_600 * 10**9}
_FORMS: Final = (
    'write steps such as "down 15% in 10s", "to 95.50 in 1m", "gap up 2", "dry bids for 5s", "hold'
    ' for 5s" or "candles FILE at 60x", and separate them with commas'
)

_NUMBER: Final = r"[0-9]{1,12}(?:\.[0-9]{1,12})?"
_TARGET: Final = rf"(?P<direction>up|down|to)\s+(?P<amount>{_NUMBER})\s*(?P<percent>%)?"
_DURATION: Final = rf"(?P<duration>{_NUMBER})\s*(?P<unit>ms|s|m|h)"
_MOVE: Final = re.compile(rf"{_TARGET}\s+in\s+{_DURATION}", re.IGNORECASE)
_GAP: Final = re.compile(rf"gap\s+{_TARGET}", re.IGNORECASE)
_HOLD: Final = re.compile(rf"hold\s+(?:for\s+)?{_DURATION}", re.IGNORECASE)
_DRY: Final = re.compile(rf"dry\s+(?:(?P<side>bids|asks)\s+)?(?:for\s+)?{_DURATION}", re.IGNORECASE)
_CANDLES: Final = re.compile(
    r'candles\s+(?:"(?P<quoted>[^"]+)"|(?P<file>[^\s"]+))'
    rf"(?:\s+at\s+(?P<speed>{_NUMBER})\s*x|\s+every\s+{_DURATION})?(?P<scaled>\s+scaled)?"
    r"(?P<gaps>\s+with\s+gaps)?",
    re.IGNORECASE,
)
_STEP_TEXT: Final = re.compile(r'(?:"[^"]*"?|[^,;\n"])+')

ReadFile = Callable[[str], bytes]


class Target(msgspec.Struct, frozen=True):
    """A price, or a change of the price by an amount or a percentage."""

    direction: Literal["up", "down", "to"]
    amount: Decimal
    is_percent: bool


class Move(msgspec.Struct, frozen=True, tag="move"):
    """The price moves evenly to a target, with trades and quotes on the way."""

    target: Target
    duration_ns: int


class Gap(msgspec.Struct, frozen=True, tag="gap"):
    """The price jumps to a target."""

    target: Target


class Hold(msgspec.Struct, frozen=True, tag="hold"):
    """The price does not change."""

    duration_ns: int


class Dry(msgspec.Struct, frozen=True, tag="dry"):
    """The simulated traders do not trade, and do not quote one side of the book or both."""

    side: Literal["bids", "asks", "both"]
    duration_ns: int


class Candles(msgspec.Struct, frozen=True, tag="candles"):
    """The price follows candles, each of which takes `period_ns`."""

    candles: list[Candle]
    period_ns: int
    is_scaled: bool  # All prices are multiplied, so that the first one is the current price.
    repaired_count: int = 0


Step = Move | Gap | Hold | Dry | Candles


def parse_path(text: str, read_file: ReadFile) -> list[Step]:
    """Return the steps of a path. Raises: InvalidArgument."""
    parts = [part.strip() for part in _STEP_TEXT.findall(text) if part.strip()]
    if not parts:
        raise invalid("the path has no step", _FORMS)
    if len(parts) > STEPS_MAX:
        raise invalid(f"the path has more than {STEPS_MAX:,} steps", "use a file of candles")
    return [
        _parse_step(part, f"step {number} ({part!r})", read_file)
        for number, part in enumerate(parts, 1)
    ]


def repaired_count(steps: Iterable[Step]) -> int:
    return sum(step.repaired_count for step in steps if isinstance(step, Candles))


def _parse_step(text: str, place: str, read_file: ReadFile) -> Step:
    if match := _MOVE.fullmatch(text):
        return Move(_target(match, place), _duration_ns(match, place))
    if match := _GAP.fullmatch(text):
        return Gap(_target(match, place))
    if match := _HOLD.fullmatch(text):
        return Hold(_duration_ns(match, place))
    if match := _DRY.fullmatch(text):
        fields = {"side": (match["side"] or "both").lower()}
        return msgspec.convert({**fields, "duration_ns": _duration_ns(match, place)}, Dry)
    if match := _CANDLES.fullmatch(text):
        return _candles(match, place, read_file)
    raise invalid(f"{place} is not a known kind of step", _FORMS)


def _target(match: re.Match[str], place: str) -> Target:
    fields = {
        "direction": match["direction"].lower(),
        "amount": match["amount"],
        "is_percent": match["percent"] is not None,
    }
    target = msgspec.convert(fields, Target)
    if target.direction == "to" and target.is_percent:
        raise invalid(f'{place} has a percentage after "to"', 'write "up" or "down" instead')
    return target


@in_own_context
def _duration_ns(match: re.Match[str], place: str) -> int:
    duration_ns = int(Decimal(match["duration"]) * _UNITS_NS[match["unit"].lower()])
    if not _UNITS_NS["ms"] <= duration_ns <= DURATION_NS_MAX:
        raise invalid(
            f"the duration of {place} must be between 1 ms and 1,000 hours",
            'change the duration; for a jump of the price, write "gap"',
        )
    return duration_ns


@in_own_context
def _candles(match: re.Match[str], place: str, read_file: ReadFile) -> Candles:
    name = match["quoted"] or match["file"]
    candles, interval_ns, repaired = read_candles(
        read_file(name), name, has_real_gaps=match["gaps"] is not None
    )
    speed = Decimal(match["speed"] or 1)
    if match["duration"]:
        period_ns = _duration_ns(match, place)
    elif not interval_ns:
        why = f"{name} has only one candle, so its duration is unknown"
        raise invalid(why, f'give the duration, as in "candles {name} every 1m"')
    else:
        period_ns = int(interval_ns / speed) if speed else DURATION_NS_MAX + 1
    if not CANDLE_NS_MIN <= period_ns <= DURATION_NS_MAX:
        why = f"each candle of {place} must take between 100 ms and 1,000 hours"
        raise invalid(why, "change the speed")
    return Candles(
        candles, period_ns, is_scaled=match["scaled"] is not None, repaired_count=repaired
    )
