"""Detects that a test file has changed the shared venue's processes or settings.

This plugin fails the file's last test and undoes the change, so that no later file fails in its
place. The reset before each test restores the replicated state.
"""

import pytest

from oms.local.folder import open_unchecked
from pytest_quorate.venue import _RUNNING

_ORIGINAL = pytest.StashKey()


@pytest.hookimpl(wrapper=True)
def pytest_fixture_setup(request):
    value = yield
    stash = request.config.stash
    if _ORIGINAL not in stash and stash.get(_RUNNING, None) is not None:
        stash[_ORIGINAL] = OriginalVenue(stash[_RUNNING])
    return value


@pytest.fixture(scope="module", autouse=True)
def _shared_venue_is_unchanged(request):
    yield
    if request.config.stash.get(_RUNNING, None) is not None:
        original = request.config.stash[_ORIGINAL]
        if changes := original.changes():
            original.restore()
            pytest.fail(
                f"{request.path.name} changed the shared venue: {', '.join(changes)}", pytrace=False
            )


class OriginalVenue:
    """The settings files of a venue, which also determine its processes."""

    def __init__(self, venue):
        self.venue = venue
        self._settings = self._read_settings()

    def _read_settings(self):
        folder = open_unchecked(self.venue.folder.path)
        paths = [
            *folder.path.glob("*.toml"),
            *(folder.node_settings(node.node_id) for node in folder.venue.nodes),
            *(folder.gateway_settings(gateway.name) for gateway in folder.venue.gateways),
        ]
        return {path: path.read_text("utf-8") for path in paths if path.exists()}

    def changes(self):
        """Return the settings that differ, and the processes that are not running."""
        now, before = self._read_settings(), self._settings
        paths = [path for path in now | before if now.get(path) != before.get(path)]
        found = [f"{path.relative_to(self.venue.folder.path)} differs" for path in sorted(paths)]
        stopped = [name for name, pid in self.venue.pids().items() if pid is None]
        return found + [f"{name} is not running" for name in stopped]

    def restore(self):
        self.venue.reopen()
        self.venue.stop()
        for path in self._read_settings().keys() - self._settings.keys():
            path.unlink()
        for path, text in self._settings.items():
            path.write_text(text, "utf-8")
        self.venue.reopen()
        self.venue.start()
