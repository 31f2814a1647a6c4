"""`PricePaths` and `PathRun`, with which a program starts, follows and cancels price paths.

A `Host` connects them to the simulated traders of a real venue
(`oms/testvenue/price_paths/client.py`) or of an in-process market (`oms/lab/paths.py`). Nothing
here depends on the kind of venue.
"""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Protocol

from oms.testvenue.price_paths.candles import FILE_BYTES_MAX
from oms.testvenue.price_paths.messages import Start
from oms.testvenue.price_paths.results import PathStatus, failed, invalid, unknown_path
from oms.testvenue.price_paths.steps import Step, parse_path


class Host(Protocol):
    """The simulated traders of one venue. Each method can raise a `QuorateError`."""

    def start(self, request: Start) -> PathStatus:
        """Start a path, and return when it has to wait for the first time, or has ended."""

    def statuses(self) -> list[PathStatus]:
        """Return the running and recent paths, oldest first."""

    def cancel(self, path_id: int) -> PathStatus:
        """End a path if it is running, and return when it has ended."""

    def wait(self, path_id: int, timeout_s: float | None) -> PathStatus:
        """Return when a path has ended or the time is up."""


class PricePaths:
    """The price paths of a test venue or an in-process market.

    While a path runs in an instrument, the simulated traders trade and quote only the path's
    prices there. Afterwards they continue around the price at which it has ended.
    """

    def __init__(self, host: Host) -> None:
        self._host = host

    def start(self, symbol: str, path: str, *, files: Mapping[str, str] | None = None) -> PathRun:
        """Start a path at the instrument's last price, without waiting for its end.

        Args:
            symbol: The instrument. Each instrument can follow one path at a time.
            path: The steps, separated by commas, such as "down 15% in 10s, hold for 5s". The other
                kinds are "gap down 15%", "dry bids for 5s" and "candles FILE at 60x".
            files: The content of each candle file, by name. By default, files are read from disk.

        Returns:
            The path. A gap at its beginning has already happened.

        Raises:
            oms.errors.InvalidArgument: The path, a candle file or the symbol is invalid.
            PathRejected: The path cannot run. Its `cause` names the obstacle.
            PathFailed: The venue did not accept the path's first orders.
        """
        steps = parse_path(path, read_from_disk) if files is None else _parse_with(path, files)
        status = self._host.start(Start(symbol, path, steps))
        if status.cause is not None:
            raise failed(status)
        return PathRun(self._host, status.path_id)

    def get(self, path_id: int) -> PathRun:
        """Find a path, which another program may have started.

        Args:
            path_id: The number of the path.

        Returns:
            The path.

        Raises:
            oms.errors.InvalidArgument: There is no such path.
        """
        return PathRun(self._host, find_status(self.statuses(), path_id).path_id)

    def statuses(self) -> list[PathStatus]:
        """List the running paths, and the last 100 that have ended.

        Returns:
            The status of each path, oldest first.
        """
        return self._host.statuses()

    def cancel_all(self) -> list[PathStatus]:
        """Cancel every running path. Each price stays where it is.

        Returns:
            The last status of each path that was running.
        """
        running = [status for status in self.statuses() if status.state == "running"]
        return [self._host.cancel(status.path_id) for status in running]


class PathRun:
    """A path that was started.

    Attributes:
        path_id: The number of the path.
    """

    def __init__(self, host: Host, path_id: int) -> None:
        self._host = host
        self.path_id = path_id

    def status(self) -> PathStatus:
        """Return the path's progress, without waiting.

        Returns:
            The current status.
        """
        return find_status(self._host.statuses(), self.path_id)

    def wait(self, timeout: float | None = None) -> PathStatus:
        """Wait until the path has finished. In an in-process market, simulated time passes.

        Args:
            timeout: The maximum time to wait, in seconds. None waits until the path ends.

        Returns:
            The last status, whose `price` is the end price.

        Raises:
            PathFailed: The path has failed or was canceled. Its `cause` names the reason.
            TimeoutError: The path is still running.
        """
        status = self._host.wait(self.path_id, timeout)
        if status.state == "running":
            raise TimeoutError(f"price path {self.path_id} is still running after {timeout} s")
        if status.cause is not None:
            raise failed(status)
        return status

    def cancel(self) -> PathStatus:
        """Stop the path at its current price. A path that has ended is not changed.

        Returns:
            The last status.
        """
        return self._host.cancel(self.path_id)


def find_status(statuses: Sequence[PathStatus], path_id: int) -> PathStatus:
    """Raises: InvalidArgument."""
    for status in statuses:
        if status.path_id == path_id:
            return status
    raise unknown_path(path_id)


def read_from_disk(name: str) -> bytes:
    """Raises: InvalidArgument."""
    try:
        with Path(name).expanduser().open("rb") as file:
            return file.read(FILE_BYTES_MAX + 1)
    except (OSError, ValueError, RuntimeError) as error:
        why = f"cannot read {name}: {getattr(error, 'strerror', None) or error}"
        raise invalid(why, "check the name, and put it in double quotes if it has spaces") from None


def _parse_with(path: str, files: Mapping[str, str]) -> list[Step]:
    """Parse a path that must use exactly these files. Raises: InvalidArgument."""
    unused = set(files)

    def read(name: str) -> bytes:
        if name not in files:
            why = f"`files` has no entry {name!r}"
            raise invalid(why, "add the content of that file to `files`")
        unused.discard(name)
        return files[name].encode()

    steps = parse_path(path, read)
    if unused:
        why = f"no step uses the entry {min(unused)!r} of `files`"
        raise invalid(why, "remove the entry, or name it in a `candles` step")
    return steps
