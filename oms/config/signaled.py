"""Records which processes of a venue were deliberately killed or suspended.

`LocalVenue.kill` creates a file for each such process in `<data>/run/signaled`. A node with a long
election timeout reads the directory, and applies production's timeouts to these processes only.
A record never removes a process that responds, so an outdated record is harmless.
"""

from pathlib import Path


class SignaledProcesses:
    """The records of the venue whose pid files are in `run_directory`."""

    def __init__(self, run_directory: Path) -> None:
        self._directory = run_directory / "signaled"

    def add(self, name: str) -> None:
        self._directory.mkdir(mode=0o700, exist_ok=True)
        (self._directory / name).touch(mode=0o600)

    def discard(self, name: str) -> None:
        if name in self.names():
            (self._directory / name).unlink(missing_ok=True)

    def names(self) -> frozenset[str]:
        try:
            return frozenset(path.name for path in self._directory.iterdir())
        except OSError:  # Without records, the configured timeouts apply.
            return frozenset()
