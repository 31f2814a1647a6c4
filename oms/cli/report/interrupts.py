"""Ends a report cleanly at Ctrl-C or SIGTERM, and prints what the next run will do."""

import contextlib
import os
import signal
import threading
from collections.abc import Callable, Iterator
from typing import Final

import typer

from oms.cli.texts import say

NOTHING_WRITTEN: Final = "no report was written"
_SIGNALS: Final = (signal.SIGINT, signal.SIGTERM)
_EXIT_BY_SIGNAL: Final = 128  # A shell adds the signal's number to this code.


@contextlib.contextmanager
def interruptible(outcome: str) -> Iterator[None]:
    """At either signal, unwind the block, print `outcome` and exit. Raises: typer.Exit."""
    received: list[int] = []

    def interrupt(number: int, _frame: object) -> None:
        received.append(number)
        raise KeyboardInterrupt

    try:
        with _handled_by(interrupt):
            yield
    except BaseException:  # SQLite turns an interrupt in a Python function into its own error.
        if not received:
            raise
    if received:
        say(f"interrupted; {outcome}")
        raise typer.Exit(_EXIT_BY_SIGNAL + received[0])


@contextlib.contextmanager
def exiting_at_signal(announce: Callable[[], None], *, is_success: bool = False) -> Iterator[None]:
    """At either signal, exit without unwinding the block, which might wait for a hanging peer."""

    def leave(number: int, _frame: object) -> None:
        try:
            announce()
        finally:
            os._exit(0 if is_success else _EXIT_BY_SIGNAL + number)

    with _handled_by(leave):
        yield


@contextlib.contextmanager
def _handled_by(handler: Callable[[int, object], None]) -> Iterator[None]:
    is_main = threading.current_thread() is threading.main_thread()
    handled = [one for one in _SIGNALS if is_main and signal.getsignal(one) != signal.SIG_IGN]
    previous = {one: signal.signal(one, handler) for one in handled}
    try:
        yield
    finally:
        for number, former in previous.items():
            signal.signal(number, former)
