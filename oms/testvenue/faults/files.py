"""The waiting faults of a test venue, with one file for each in its data directory.

`oms/testvenue/faults/client.py` writes a file before it sends the fault to the gateways. A gateway
deletes the file to let the fault happen, so the fault happens once even if it waits at several
gateways. The files outlast a gateway's restart, and those that remain are the faults that never
happened.

A fault for one order has a second file, to which the gateways append the order's new names. A
fault with a rate stays until it is canceled, and its second file grows by a byte with each chance.
One more file has a line for each fault that has happened.
"""

import contextlib
import os
import time
from collections import Counter
from pathlib import Path
from typing import Final

import msgspec

from oms.testvenue.faults.kinds import Target, Wish
from oms.testvenue.faults.ledger import Ledger

_HAPPENED: Final = "happened.log"


class Filed(msgspec.Struct, frozen=True):
    """A waiting fault, the gateways at which it waits, and the description of its effect.

    The fault also waits at each gateway of `protocols` that starts later.
    """

    wish: Wish
    gateways: list[str]
    effect: str
    protocols: tuple[str, ...] = ()


class FaultFiles(Ledger):
    """The files of the venue whose directory for running processes is `run`."""

    def __init__(self, run: Path) -> None:
        super().__init__()
        self._folder = run / "faults"

    def add(
        self, wish: Wish, gateways: list[str], effect: str, protocols: tuple[str, ...] = ()
    ) -> Wish:
        """Record a fault, and return it with its ticket."""
        wish = msgspec.structs.replace(wish, ticket=f"{time.time_ns()}-{os.getpid()}")
        self._folder.mkdir(exist_ok=True)
        draft = self._folder / f"{wish.ticket}.new"
        draft.write_bytes(msgspec.json.encode(Filed(wish, gateways, effect, protocols)))
        draft.rename(self._path(wish))
        return wish

    def tickets(self) -> set[str]:
        """The tickets of all waiting faults."""
        try:
            names = os.listdir(self._folder)  # noqa: PTH208 - this runs for each cancel
        except FileNotFoundError:
            return set()
        return {name.removesuffix(".json") for name in names if name.endswith(".json")}

    def waiting(self, tickets: set[str] | None = None) -> list[Filed]:
        """The waiting faults with these tickets, or all of them, oldest first."""
        found = []
        for ticket in sorted(self.tickets() if tickets is None else tickets):
            with contextlib.suppress(FileNotFoundError):  # The fault has just happened.
                text = (self._folder / f"{ticket}.json").read_bytes()
                found.append(msgspec.json.decode(text, type=Filed))
        return found

    def has(self, wish: Wish) -> bool:
        return not wish.ticket or self._path(wish).exists()

    def remove(self, wish: Wish) -> bool:
        try:
            if wish.ticket:  # A program of an older release sends none.
                self._path(wish).unlink()
        except FileNotFoundError:
            return False
        if wish.order is not None:
            self._names_path(wish).unlink(missing_ok=True)
        return True

    def order_of(self, wish: Wish) -> Target | None:
        if wish.order is None:
            return None
        try:
            *lines, _incomplete = self._names_path(wish).read_bytes().split(b"\n")
        except FileNotFoundError:
            return wish.order
        noted = (msgspec.json.decode(line, type=Target) for line in lines)
        return max((wish.order, *noted), key=lambda order: order.event_seq)

    def note_order(self, wish: Wish, order: Target) -> None:
        if wish.ticket and self.has(wish):
            with self._names_path(wish).open("ab") as file:
                file.write(msgspec.json.encode(order) + b"\n")

    def cancel(self, wish: Wish) -> None:
        if wish.rate and not self.has_happened(wish):
            with contextlib.suppress(FileNotFoundError):  # Another process has canceled it.
                self._path(wish).rename(self._path(wish).with_suffix(".unused"))
        self.remove(wish)

    def count_chance(self, wish: Wish) -> int:
        with self._path(wish).with_suffix(".chances").open("ab") as file:
            file.write(b".")
            return file.tell()

    def record(self, wish: Wish) -> None:
        self._folder.mkdir(exist_ok=True)
        with (self._folder / _HAPPENED).open("ab") as file:
            file.write(msgspec.json.encode((wish.ticket, wish.user, wish.fault)) + b"\n")

    def has_happened(self, wish: Wish) -> bool:
        return any(ticket == wish.ticket for ticket, _, _ in self._happened_lines())

    def counts(self) -> Counter[tuple[str, str]]:
        return Counter((name, fault) for _, name, fault in self._happened_lines())

    def unused(self) -> list[Filed]:
        """The faults that have not happened, oldest first, including rates that were ended."""
        found = [
            one for one in self.waiting() if not (one.wish.rate and self.has_happened(one.wish))
        ]
        for path in self._folder.glob("*.unused"):
            with contextlib.suppress(FileNotFoundError):  # A reset has just removed it.
                found.append(msgspec.json.decode(path.read_bytes(), type=Filed))
        return sorted(found, key=lambda filed: filed.wish.ticket)

    def forget_past(self) -> None:
        """Remove the counts, and what remains of the faults that have ended."""
        for pattern in (_HAPPENED, "*.unused", "*.chances"):
            for path in self._folder.glob(pattern):
                path.unlink(missing_ok=True)

    def _happened_lines(self) -> list[tuple[str, str, str]]:
        """The ticket, the name and the kind of each fault that has happened."""
        try:
            *lines, _incomplete = (self._folder / _HAPPENED).read_bytes().split(b"\n")
        except FileNotFoundError:
            return []
        return [msgspec.json.decode(line, type=tuple[str, str, str]) for line in lines]

    def rule_mark(self, order_id: int) -> Path:
        """The file that exists once a standing rule has injected its fault for an open order."""
        return self._folder / f"order-{order_id}.rule"

    def _names_path(self, wish: Wish) -> Path:
        return self._path(wish).with_suffix(".names")

    def _path(self, wish: Wish) -> Path:
        return self._folder / f"{Path(wish.ticket).name}.json"
