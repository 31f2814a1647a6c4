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

from oms.runtime.atomic_files import Sync, write_whole
from oms.testvenue.faults.kinds import FaultRequest, Target
from oms.testvenue.faults.ledger import Ledger

_HAPPENED: Final = "happened.log"


class Filed(msgspec.Struct, frozen=True):
    """A waiting fault, the gateways at which it waits, and the description of its effect.

    The fault also waits at each gateway of `protocols` that starts later.
    """

    request: FaultRequest = msgspec.field(name="wish")
    gateways: list[str]
    effect: str
    protocols: tuple[str, ...] = ()


class FaultFiles(Ledger):
    """The files of the venue whose directory for running processes is `run`."""

    def __init__(self, run: Path) -> None:
        super().__init__()
        self._folder = run / "faults"

    def add(
        self,
        request: FaultRequest,
        gateways: list[str],
        effect: str,
        protocols: tuple[str, ...] = (),
    ) -> FaultRequest:
        """Record a fault, and return it with its ticket."""
        request = msgspec.structs.replace(request, ticket=f"{time.time_ns()}-{os.getpid()}")
        self._folder.mkdir(exist_ok=True)
        content = msgspec.json.encode(Filed(request, gateways, effect, protocols))
        write_whole(self._path(request), content, sync=Sync.NOTHING)
        return request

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

    def has(self, request: FaultRequest) -> bool:
        return not request.ticket or self._path(request).exists()

    def remove(self, request: FaultRequest) -> bool:
        try:
            if request.ticket:  # A fault that happens at once has no file.
                self._path(request).unlink()
        except FileNotFoundError:
            return False
        if request.order is not None:
            self._names_path(request).unlink(missing_ok=True)
        return True

    def order_of(self, request: FaultRequest) -> Target | None:
        if request.order is None:
            return None
        try:
            *lines, _incomplete = self._names_path(request).read_bytes().split(b"\n")
        except FileNotFoundError:
            return request.order
        noted = (msgspec.json.decode(line, type=Target) for line in lines)
        return max((request.order, *noted), key=lambda order: order.event_seq)

    def note_order(self, request: FaultRequest, order: Target) -> None:
        if request.ticket and self.has(request):
            with self._names_path(request).open("ab") as file:
                file.write(msgspec.json.encode(order) + b"\n")

    def cancel(self, request: FaultRequest) -> None:
        if request.rate and not self.has_happened(request):
            with contextlib.suppress(FileNotFoundError):  # Another process has canceled it.
                self._path(request).rename(self._path(request).with_suffix(".unused"))
        self.remove(request)

    def count_chance(self, request: FaultRequest) -> int:
        with self._path(request).with_suffix(".chances").open("ab") as file:
            file.write(b".")
            return file.tell()

    def record(self, request: FaultRequest) -> None:
        self._folder.mkdir(exist_ok=True)
        with (self._folder / _HAPPENED).open("ab") as file:
            file.write(msgspec.json.encode((request.ticket, request.user, request.fault)) + b"\n")

    def has_happened(self, request: FaultRequest) -> bool:
        return any(ticket == request.ticket for ticket, _, _ in self._happened_lines())

    def counts(self) -> Counter[tuple[str, str]]:
        return Counter((name, fault) for _, name, fault in self._happened_lines())

    def unused(self) -> list[Filed]:
        """The faults that have not happened, oldest first, including rates that were ended."""
        found = [
            one
            for one in self.waiting()
            if not (one.request.rate and self.has_happened(one.request))
        ]
        for path in self._folder.glob("*.unused"):
            with contextlib.suppress(FileNotFoundError):  # A reset has just removed it.
                found.append(msgspec.json.decode(path.read_bytes(), type=Filed))
        return sorted(found, key=lambda filed: filed.request.ticket)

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

    def _names_path(self, request: FaultRequest) -> Path:
        return self._path(request).with_suffix(".names")

    def _path(self, request: FaultRequest) -> Path:
        return self._folder / f"{Path(request.ticket).name}.json"
