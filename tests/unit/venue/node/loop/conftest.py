"""A node's loop that turns only when a test calls it."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from oms.venue.node import polling
from tests.support.node_bench import Bench, FakePoller
from tests.support.node_parts import FakeSocket, login


class StrictPoller(FakePoller):
    """Fails if a socket was sent on and `sent` was not called: a real poller could then overlook
    what has come by that socket.
    """

    def __init__(self) -> None:
        super().__init__()
        self._is_told = True
        self._sent: dict[FakeSocket, int] = {}

    def sent(self) -> None:
        """Something was sent on a socket that is also read."""
        self._is_told = True

    def poll(self, timeout_ms: int) -> list[tuple[FakeSocket | int, int]]:
        """What has something to read."""
        before = self._sent
        self._sent = {
            source: len(source.sent) for source in self.sources if isinstance(source, FakeSocket)
        }
        more = [source for source, count in self._sent.items() if count > before.get(source, 0)]
        assert self._is_told or not more
        self._is_told = False
        return super().poll(timeout_ms)


@pytest.fixture(autouse=True)
def fake_poller(monkeypatch: pytest.MonkeyPatch) -> None:
    """Poll lists instead of descriptors."""
    monkeypatch.setattr(polling, "Poller", StrictPoller)


@pytest.fixture
def bench(tmp_path: Path) -> Iterator[Bench]:
    made = Bench(tmp_path)
    yield made
    made.close()


@pytest.fixture
def follower(bench: Bench) -> Bench:
    bench.log.role = "follower"
    bench.turn()
    return bench


@pytest.fixture
def leading(bench: Bench) -> Bench:
    bench.turn(2)
    bench.push(login())
    bench.turn()
    bench.one.pub.take()
    return bench
