"""The fixture `venue_bot`, which runs a Binance or Alpaca bot against the `venue` fixture.

A bot runs as under `oms run-bot`: it has an API key, and can reach only the venue. It is killed
when its test ends, together with the processes that it has started. `pytest_quorate.venue`
registers this plugin, which imports `oms` only when a test uses the fixture.
"""

import contextlib
import os
import platform
import shlex
import signal
import subprocess
import threading
import warnings
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Final, Protocol

import pytest

if TYPE_CHECKING:
    from oms.local.venue import LocalVenue
    from oms.testvenue.bots.launch import Launched
    from oms.testvenue.bots.private_copy import PrivateCopy

TIMEOUT_S: Final = 60.0
_LINES_SHOWN: Final = 20
_LAST_OUTPUT_S: Final = 5.0  # A process that the bot has started can keep the pipe open.


class BotFailed(Exception):
    """A bot did not print a text or did not exit in time. The message has its last lines."""


class Bot:
    """A bot that the fixture `venue_bot` has started.

    Attributes:
        lines: The lines that the bot has written so far to its output and its error output.
        key_id: The ID of the bot's API key.
    """

    def __init__(self, launched: "Launched") -> None:
        self.lines: list[str] = []
        self.key_id = launched.key_id
        self._process = launched.process
        self._changed = threading.Condition()
        self._lines_searched = 0
        self._has_output_ended = False
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._forwarder = threading.Thread(target=launched.forward, daemon=True)
        self._reader.start()
        self._forwarder.start()

    def wait_for(self, text: str, timeout: float = TIMEOUT_S) -> str:
        """Wait until the bot prints a line that contains a text.

        Each call continues after the line that the previous call returned.

        Args:
            text: The text to search for.
            timeout: The maximum time to wait, in seconds.

        Returns:
            The line, without its line break.

        Raises:
            BotFailed: The bot exited or the timeout expired before it printed the text.
        """

        def matches() -> list[int]:
            unread = range(self._lines_searched, len(self.lines))
            return [number for number in unread if text in self.lines[number]]

        with self._changed:
            self._changed.wait_for(lambda: matches() or self._has_output_ended, timeout)
            if found := matches():
                self._lines_searched = found[0] + 1
                return self.lines[found[0]]
            if self._has_output_ended:
                raise self._failure(f"the bot exited without printing {text!r}")
            raise self._failure(f"the bot did not print {text!r} within {timeout:g} s")

    def wait(self, timeout: float = TIMEOUT_S) -> int:
        """Wait until the bot exits. `lines` is then complete.

        Args:
            timeout: The maximum time to wait, in seconds.

        Returns:
            The exit code, or the negative number of the signal that ended the bot.

        Raises:
            BotFailed: The timeout expired.
        """
        try:
            exit_code = self._process.wait(timeout)
        except subprocess.TimeoutExpired:
            raise self._failure(f"the bot did not exit within {timeout:g} s") from None
        self._reader.join(_LAST_OUTPUT_S)
        return exit_code

    def stop(self, timeout: float = TIMEOUT_S) -> int:
        """Send SIGTERM to the bot, and wait until it exits.

        Args:
            timeout: The maximum time to wait, in seconds.

        Returns:
            The exit code, or the negative number of the signal that ended the bot.

        Raises:
            BotFailed: The timeout expired.
        """
        self._process.terminate()
        return self.wait(timeout)

    def kill(self) -> None:
        """Kill the bot and the processes that it has started, as in a crash of the bot's host."""
        # Once the bot and its children are gone, another process can get the group's number.
        if self._process.returncode is None or not self._has_output_ended:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self._process.pid, signal.SIGKILL)
        self._process.kill()
        self._forwarder.join()
        self._reader.join(_LAST_OUTPUT_S)

    def _read(self) -> None:
        assert self._process.stdout is not None
        with self._process.stdout as output:
            for line in output:
                with self._changed:
                    self.lines.append(line.decode(errors="replace").rstrip("\r\n"))
                    self._changed.notify_all()
        with self._changed:
            self._has_output_ended = True
            self._changed.notify_all()

    def _failure(self, what: str) -> BotFailed:
        if not self.lines:
            return BotFailed(f"{what}; it has printed nothing")
        return BotFailed("\n".join([f"{what}; its last lines are:", *self.lines[-_LINES_SHOWN:]]))


class BotStarter(Protocol):
    """The type of the fixture `venue_bot`."""

    def __call__(
        self,
        *command: str | Path,
        user: str = ...,
        cwd: str | Path | None = ...,
        share: Sequence[str | Path] = ...,
    ) -> Bot:
        """Start a bot, without waiting for it.

        Args:
            *command: The program and its arguments.
            user: The user that the bot trades as. The default is GUEST.
            cwd: The bot's working directory. The default is that of the test.
            share: The real files, directories and sockets that the bot may use, such as a file
                that the test reads. The bot's other changes go to a private copy.

        Returns:
            The running `Bot`.

        Raises:
            oms.errors.QuorateError: The user cannot have an API key, the program cannot be run, a
                shared path does not exist, or the system cannot isolate the bot.
        """


@pytest.fixture
def venue_bot(
    venue: "LocalVenue",
    venue_logins: dict[str, str],
    tmp_path_factory: pytest.TempPathFactory,
    request: pytest.FixtureRequest,
) -> Iterator[BotStarter]:
    """A function that starts a bot, as in ``venue_bot(sys.executable, "bot.py", user="BOT")``.

    The bot runs as under ``oms run-bot``, which requires Linux. The bots of one user share an API
    key. When the test ends, the bots are killed and their keys are revoked, but their orders stay
    open until `venue.reset()`. If the test fails, its report shows the output of the bots.

    A bot writes to a private copy of the files, which lasts for the test. A bot that starts after
    another bot of its user has exited continues that bot's copy. Running bots share no copy.

    Yields:
        A `BotStarter`, which returns a `Bot`.
    """
    if platform.system() != "Linux":
        pytest.fail("venue_bot requires Linux, because it uses a network namespace", pytrace=False)
    from oms.admin.samples import GUEST
    from oms.errors import QuorateError
    from oms.local.testvenue.bot_access import fix_access
    from oms.testvenue.bots import launch, launchers
    from oms.testvenue.bots.private_copy import temporary_copy

    keys: dict[str, tuple[str, str]] = {}
    bots: list[tuple[str, Bot, Launched]] = []
    latest: dict[PrivateCopy, tuple[str, list[str], Launched]] = {}  # A user, command and bot.
    temporary = contextlib.ExitStack()

    def free_copy(user: str, words: list[str]) -> "PrivateCopy":
        """Prefer the copy of an exited bot with the same command, because this is its restart."""
        is_other_command = {
            copy: command != words
            for copy, (owner, command, launched) in latest.items()
            if owner == user and launched.process.poll() is not None
        }
        if is_other_command:
            return min(is_other_command, key=is_other_command.__getitem__)
        return temporary.enter_context(temporary_copy())

    def start(
        *command: str | Path,
        user: str = GUEST,
        cwd: str | Path | None = None,
        share: Sequence[str | Path] = (),
    ) -> Bot:
        if isinstance(share, str | Path):
            raise TypeError("share requires a list of paths")
        words = [str(word) for word in command]
        if not words:
            raise TypeError("venue_bot requires the bot's command line")
        if user.upper() not in keys:
            added = venue.administrator.add_api_key(user)
            keys[user.upper()] = (added.key_id, added.secret)
        password = venue_logins.get(user.upper(), "")
        access = fix_access(venue, user, password, tmp_path_factory.mktemp("fix"))
        copy = free_copy(user.upper(), words)
        launched = launch.start(
            words,
            venue.addresses_of("http"),
            keys[user.upper()],
            access._replace(copy=copy, shared=[*access.shared, *map(Path, share)]),
            directory=None if cwd is None else Path(cwd),
            is_captured=True,
        )
        bot = Bot(launched)
        bots.append((shlex.join(words), bot, launched))
        latest[copy] = user.upper(), words, launched
        return bot

    yield start
    for command_line, bot, launched in bots:
        bot.kill()
        if launched.process.returncode >= 0 and not launched.has_connected:
            _show_warning(request, f"{command_line}: {launchers.NO_CONNECTION}")
        output = "\n".join([f"$ {command_line}", *bot.lines])
        request.node.add_report_section("teardown", "bot output", output)
    temporary.close()
    for key_id, _ in keys.values():
        with contextlib.suppress(QuorateError):  # The test may have revoked the key.
            venue.administrator.revoke_api_key(key_id)


def _show_warning(request: pytest.FixtureRequest, text: str) -> None:
    """Add a warning to pytest's summary. No filter can turn it into an error."""
    message = warnings.WarningMessage(UserWarning(text), UserWarning, str(request.path), 0)
    place = {"when": "runtest", "nodeid": request.node.nodeid, "location": None}
    request.config.hook.pytest_warning_recorded.call_historic(
        kwargs={"warning_message": message, **place}
    )
