"""Keeps the first and the last lines of a program's output in bounded memory."""

from collections import deque
from typing import Final

from oms.drill.verdict.record import Note

LINES_AT_EACH_END: Final = 500
LINE_BYTES_MAX: Final = 2_000


class Output:
    """The output of one start of the program."""

    def __init__(self) -> None:
        self._first: list[tuple[float, bytes]] = []
        self._last: deque[tuple[float, bytes]] = deque(maxlen=LINES_AT_EACH_END)
        self._count = 0
        self._unfinished = (0.0, b"")

    def add(self, t: float, data: bytes) -> None:
        *lines, unfinished = (self._unfinished[1] + data).split(b"\n")
        self._unfinished = (t, unfinished[:LINE_BYTES_MAX])
        self._count += len(lines)
        room = LINES_AT_EACH_END - len(self._first)
        self._first += [(t, line[:LINE_BYTES_MAX]) for line in lines[:room]]
        self._last += [(t, line[:LINE_BYTES_MAX]) for line in lines[room:][-LINES_AT_EACH_END:]]

    def lines(self) -> list[Note]:
        kept = list(self._first)
        if omitted := self._count - len(self._first) - len(self._last):
            kept.append((self._last[0][0], f"[{omitted:,} lines are left out]".encode()))
        kept += [*self._last, self._unfinished]
        return [Note(t, line.decode(errors="replace").rstrip()) for t, line in kept if line.strip()]
