"""Detects that a test file has changed the shared venue's processes or settings.

This plugin fails the file's last test and undoes the change, so that no later file fails in its
place. The reset before each test restores the replicated state.
"""

import pytest

from oms.datadir.folder import open_unchecked
from oms.runtime.atomic_files import write_whole
from pytest_quorate.venue import _RUNNING

_ORIGINAL = pytest.StashKey()


@pytest.hookimpl(wrapper=True)
def pytest_fixture_setup(request):
    value = yield
    stash = request.config.stash
    running = stash.get(_RUNNING, None)
    if running is not None and (_ORIGINAL not in stash or stash[_ORIGINAL].venue is not running):
        stash[_ORIGINAL] = OriginalVenue(running)
    return value


@pytest.fixture(scope="module", autouse=True)
def _shared_venue_is_unchanged(request):
    yield
    if request.config.stash.get(_RUNNING, None) is not None:
        original = request.config.stash[_ORIGINAL]
        if changes := original.changes():
            original.restore()
        # The venue itself starts this process when a query needs a past trading day.
        if changes and changes != ["history.toml differs"]:
            pytest.fail(
                f"{request.path.name} changed the shared venue: {', '.join(changes)}", pytrace=False
            )


@pytest.fixture(scope="module")
def venue_restored(request):
    """Let a file change the shared venue on purpose, and undo its changes afterwards."""
    yield
    if request.config.stash.get(_RUNNING, None) is not None:
        request.config.stash[_ORIGINAL].restore()


class OriginalVenue:
    """The settings files of a venue, which also determine its processes."""

    def __init__(self, venue):
        self.venue = venue
        self._settings = self._read_settings()

    def _read_settings(self):
        folder = open_unchecked(self.venue.folder.path)
        paths = [
            *folder.path.glob("*.toml"),
            *folder.keys.glob("*.secret"),
            *(folder.node_settings(node.node_id) for node in folder.venue.nodes),
            *(folder.gateway_settings(gateway.name) for gateway in folder.venue.gateways),
        ]
        return {path: path.read_text("utf-8") for path in paths if path.exists()}

    def _changed_files(self):
        now, before = self._read_settings(), self._settings
        return sorted(path for path in now | before if now.get(path) != before.get(path))

    def changes(self):
        """Return the settings that differ, and the processes that are not running."""
        root = self.venue.folder.path
        found = [f"{path.relative_to(root)} differs" for path in self._changed_files()]
        stopped = [name for name, pid in self.venue.pids().items() if pid is None]
        return found + [f"{name} is not running" for name in stopped]

    def restore(self):
        """Write the original settings, and restart or remove the processes that they concern."""
        changed = self._changed_files()
        # The files have names such as g1/gateway.toml, history.toml and gateway-admin-h1.secret.
        owners = {name for path in changed for name in (path.parent.name, *path.stem.split("-"))}
        self.venue.reopen()
        if names := [name for name in self.venue.names if name in owners]:
            self.venue.stop(names=names)
        for path in changed:
            if path in self._settings:
                write_whole(path, self._settings[path])
            else:
                path.unlink()
        self.venue.reopen()
        self.venue.start()
