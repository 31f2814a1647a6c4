"""What an init system hears of a process, by a real socket."""

import contextlib
import os
import socket
from collections.abc import Iterator
from pathlib import Path

import pytest

from oms.service.supervisor import Supervisor

SECOND_NS = 1_000_000_000


class Ear:
    """The other end of NOTIFY_SOCKET."""

    def __init__(self, address: str) -> None:
        self.door = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.door.bind(address)
        self.door.setblocking(False)

    def heard(self) -> list[str]:
        """The next message's lines; none if there is none."""
        try:
            return self.door.recv(4_096).decode().splitlines()
        except BlockingIOError:
            return []


@pytest.fixture(params=["path", "abstract"])
def address(request: pytest.FixtureRequest, tmp_path: Path) -> str:
    return str(tmp_path / "s") if request.param == "path" else f"@quorate-test-{os.getpid()}"


@pytest.fixture
def ear(address: str) -> Iterator[Ear]:
    made = Ear(address.replace("@", "\0"))
    yield made
    made.door.close()


def test_a_start_its_end_and_the_watchdog(address: str, ear: Ear) -> None:
    """Patient while something long is done; afterwards fed by turns alone, four times a period."""
    supervisor = Supervisor(
        {"NOTIFY_SOCKET": address, "WATCHDOG_USEC": "8000000", "WATCHDOG_PID": str(os.getpid())}
    )
    supervisor.busy("reads", 600)
    assert ear.heard() == [
        "STATUS=reads",
        "EXTEND_TIMEOUT_USEC=600000000",
        "WATCHDOG_USEC=600000000",
    ]
    supervisor.turned(0, "replays", is_ready=False)
    assert ear.heard() == [
        "STATUS=replays", "WATCHDOG_USEC=8000000", "WATCHDOG=1", "EXTEND_TIMEOUT_USEC=90000000"
    ]  # fmt: skip
    supervisor.turned(SECOND_NS, "replays", is_ready=False)
    assert ear.heard() == []
    supervisor.turned(SECOND_NS, "follows")
    assert ear.heard() == ["STATUS=follows", "READY=1"]
    supervisor.turned(2 * SECOND_NS - 1, "follows")
    assert ear.heard() == []
    supervisor.turned(2 * SECOND_NS, "follows")
    assert ear.heard() == ["WATCHDOG=1"]


@pytest.mark.parametrize("watched", [{}, {"WATCHDOG_USEC": "1000", "WATCHDOG_PID": "1"}])
def test_a_watchdog_that_is_not_ours_is_not_fed(
    address: str, ear: Ear, watched: dict[str, str]
) -> None:
    supervisor = Supervisor({"NOTIFY_SOCKET": address, **watched})
    supervisor.busy("reads", 1)
    supervisor.turned(0, "serves")
    supervisor.turned(SECOND_NS, "serves")
    assert ear.heard() == ["STATUS=reads", "EXTEND_TIMEOUT_USEC=1000000"]
    assert ear.heard() == ["STATUS=serves", "READY=1"]
    assert ear.heard() == []


def test_who_listens_no_more_stops_nobody(address: str, ear: Ear) -> None:
    """Neither an end that is closed nor one that reads nothing."""
    supervisor = Supervisor({"NOTIFY_SOCKET": address})
    for number in range(2_000):
        supervisor.turned(0, f"status {number}")
    ear.door.close()
    supervisor.turned(0, "still here")
    Supervisor({}).turned(0, "nobody ever listened")


def test_a_word_that_finds_no_room_is_said_again(address: str, ear: Ear) -> None:
    """A start that nobody heard the end of would be ended by its time-out."""
    supervisor = Supervisor({"NOTIFY_SOCKET": address})
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK) as other:
        with contextlib.suppress(BlockingIOError):
            while True:
                other.sendto(b"STATUS=talks a lot", address.replace("@", "\0"))
        supervisor.turned(0, "serves")
        while ear.heard() == ["STATUS=talks a lot"]:
            pass
        supervisor.turned(1, "serves")
        assert ear.heard() == ["STATUS=serves", "READY=1"]
        supervisor.turned(2, "serves")
        assert ear.heard() == []
