"""The waiting faults of a test venue, with one file for each in its data directory.

`oms/local/provoke.py` writes a file before it sends the fault to the gateways. A gateway deletes
the file to let the fault happen, so the fault happens once even if it waits at several gateways.
The files outlast a gateway's restart, and those that remain are the faults that never happened.

A fault for one order has a second file, to which the gateways append the order's new names.
"""

import contextlib
import os
import time
from pathlib import Path

import msgspec

from oms.faults.kinds import Target, Wish
from oms.faults.wishes import Ledger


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

    def rule_mark(self, order_id: int) -> Path:
        """The file that exists once a standing rule has injected its fault for an open order."""
        return self._folder / f"order-{order_id}.rule"

    def _names_path(self, wish: Wish) -> Path:
        return self._path(wish).with_suffix(".names")

    def _path(self, wish: Wish) -> Path:
        return self._folder / f"{Path(wish.ticket).name}.json"
