"""The waiting faults of a test venue, with one file for each in its data directory.

`oms/local/provoke.py` writes a file before it sends the fault to the gateways. A gateway deletes
the file to let the fault happen, so the fault happens once even if it waits at several gateways.
The files outlast a gateway's restart, and those that remain are the faults that never happened.
"""

import contextlib
import os
import time
from pathlib import Path

import msgspec

from oms.faults.kinds import Wish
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

    def waiting(self) -> list[Filed]:
        """All waiting faults, oldest first."""
        found = []
        for path in sorted(self._folder.glob("*.json")):
            with contextlib.suppress(FileNotFoundError):  # The fault has just happened.
                found.append(msgspec.json.decode(path.read_bytes(), type=Filed))
        return found

    def has(self, wish: Wish) -> bool:
        return not wish.ticket or self._path(wish).exists()

    def remove(self, wish: Wish) -> bool:
        try:
            if wish.ticket:  # A program of an older release sends none.
                self._path(wish).unlink()
        except FileNotFoundError:
            return False
        return True

    def rule_mark(self, order_id: int) -> Path:
        """The file that exists once a standing rule has injected its fault for an open order."""
        return self._folder / f"order-{order_id}.rule"

    def _path(self, wish: Wish) -> Path:
        return self._folder / f"{Path(wish.ticket).name}.json"
