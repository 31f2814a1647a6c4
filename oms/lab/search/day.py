"""A short market day as a list of entries: drawn by seed, shortened, kept in a file.

Called by the search and its command. Times are milliseconds from the day's start. Faults are tied
to the number of the program's request, so that they stay in place when the day is changed.
"""

import math
import os
import random
from enum import Enum, unique
from pathlib import Path
from typing import Final

import msgspec

from oms.config import SettingsError
from oms.errors import InvalidArgument, StorageError
from oms.runtime.datafiles.limits import decode_json, read_document
from oms.runtime.output_files import check_replaceable, replaced_file

VERSION: Final = 1  # of the entries' meaning; files of another version are refused
SECONDS: Final = 20
OTHERS: Final = 200  # commands of other traders
CALM_MS: Final = 8_000  # without orders at the end: time to compare
QUIET_MS: Final = 6_000  # without faults before the end
REQUEST_MAX: Final = 60  # the last request that a fault may hit
BEGIN_PRICE: Final = 1_000_000
_QTYS: Final = (1, 3, 5, 10, 20, 50)


@unique
class Round(Enum):
    """The kinds of faults of a day. A restart alone would hide other mistakes."""

    CONNECTION = "delays and disconnects"
    NEW_DAY = "a new trading day"
    RESTART = "program restarts"
    ALL = "all kinds of faults"


class Enter(msgspec.Struct, frozen=True, tag="enter"):
    """Another trader's order."""

    ms: int
    number: int
    side: str
    qty: int
    price: int
    tif: str


class Cancel(msgspec.Struct, frozen=True, tag="cancel"):
    """Another trader's cancel."""

    ms: int
    number: int


class Calm(msgspec.Struct, frozen=True, tag="calm"):
    """All other traders cancel their orders."""

    ms: int


class NewDay(msgspec.Struct, frozen=True, tag="new day"):
    """The trading day ends, and the next one begins."""

    ms: int


class Late(msgspec.Struct, frozen=True, tag="late"):
    """From this request on bytes are delayed, to the venue or back."""

    request: int
    late_ms: int
    is_back: bool


class Lost(msgspec.Struct, frozen=True, tag="lost"):
    """The connection is lost at this request, before it arrives or before its answer does."""

    request: int
    has_arrived: bool


class Restart(msgspec.Struct, frozen=True, tag="restart"):
    """The program is killed before or after this request, and started again."""

    request: int
    is_sent: bool


Timed = Enter | Cancel | Calm | NewDay
Fault = Late | Lost | Restart
Entry = Timed | Fault


class Day(msgspec.Struct, frozen=True):
    """The entries of a day, and its length."""

    entries: list[Entry]
    seconds: int = SECONDS
    version: int = VERSION


def draw_day(seed: int, what: Round) -> Day:
    draw = random.Random(f"{seed} {what.name}")  # noqa: S311 - repeatable, not a secret
    calm_ms = SECONDS * 1_000 - CALM_MS
    entries: list[Entry] = [*_orders_of_others(draw, calm_ms), Calm(calm_ms)]
    if what in {Round.NEW_DAY, Round.ALL}:
        entries.append(NewDay(draw.randrange(1_000, calm_ms)))
    if what in {Round.CONNECTION, Round.ALL}:
        for _ in range(draw.randint(2, 8)):
            request = _small_or_large(draw, 1, REQUEST_MAX)
            if draw.random() < 0.5:
                entries.append(Late(request, _small_or_large(draw, 50, 3_000), draw.random() < 0.5))
            else:
                entries.append(Lost(request, draw.random() < 0.5))
    if what in {Round.RESTART, Round.ALL}:
        entries.append(Restart(_small_or_large(draw, 1, REQUEST_MAX), draw.random() < 0.5))
    return Day(sorted(entries, key=lambda entry: getattr(entry, "ms", calm_ms + 1)))


def _small_or_large(draw: random.Random, least: int, most: int) -> int:
    """A random number; small ones are as frequent as large ones."""
    return round(math.exp(draw.uniform(math.log(least), math.log(most))))


def _orders_of_others(draw: random.Random, until_ms: int) -> list[Entry]:
    """Orders around a random price, and some that trade with standing orders."""
    entries: list[Entry] = []
    standing: list[int] = []
    price = BEGIN_PRICE
    for ms in sorted(draw.randrange(100, until_ms) for _ in range(OTHERS)):
        price += draw.choice((-100, 0, 0, 100))
        roll, side = draw.random(), draw.choice(("BUY", "SELL"))
        toward = 100 if side == "BUY" else -100
        number, qty = len(entries) + 1, draw.choice(_QTYS)
        if roll < 0.2 and standing:
            entries.append(Cancel(ms, standing.pop(draw.randrange(len(standing)))))
        elif roll < 0.65:
            away = toward * draw.randint(1, 5)
            entries.append(Enter(ms, number, side, qty, price - away, "DAY"))
            standing.append(number)
        else:
            reach = toward * draw.randint(0, 8)
            entries.append(Enter(ms, number, side, qty, price + reach, "IOC"))
    return entries


def check_day_path(path: Path) -> None:
    """Raises: SettingsError if `write_day` would refuse to replace the file."""
    try:
        check_replaceable(Path(os.path.realpath(path)), _is_day_file)
    except OSError as error:
        raise _unwritable(path, error) from error


def write_day(path: Path, day: Day) -> None:
    """Write a new file, or replace an earlier day. Raises: SettingsError."""
    lines = ",\n".join("  " + msgspec.json.encode(entry).decode() for entry in day.entries)
    head = f'{{"version": {day.version}, "seconds": {day.seconds}, "entries": [\n'
    try:
        with replaced_file(Path(os.path.realpath(path)), _is_day_file) as file:
            file.write(f"{head}{lines}\n]}}\n".encode())
    except OSError as error:
        raise _unwritable(path, error) from error


def _is_day_file(path: Path) -> bool:
    """Whether the file contains a day of any version."""
    try:
        content = decode_json(read_document(path), dict[str, msgspec.Raw])
    except ValueError:
        return False
    return content.keys() == set(Day.__struct_fields__)


def _unwritable(path: Path, error: OSError) -> SettingsError:
    return StorageError(
        what=f"cannot save the failing day as {path}",
        why=error.strerror or str(error),
        do="move that file away, or copy the program to a writable directory",
        read="docs/position-errors.md, Search a program",
    )


def read_day(path: Path) -> Day:
    try:
        day = decode_json(read_document(path), Day)
    except (OSError, ValueError) as error:
        raise _unplayable(path, str(error)) from error
    if day.version != VERSION:
        why = (
            f"the file has format version {day.version}, but this release requires version "
            f"{VERSION}"
        )
        raise _unplayable(path, why)
    return day


def _unplayable(path: Path, why: str) -> SettingsError:
    return InvalidArgument(
        what=f"{path} is not a valid day file",
        why=why,
        do="pass a file that `oms lab search` wrote, or run the search again",
        read="docs/position-errors.md, Search a program",
    )
