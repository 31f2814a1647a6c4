"""Is it worth trying again? What a process that cannot start tells an init system."""

import errno
import os
import socket
from pathlib import Path

import pytest

from oms.config import GatewaySettings, NodeSettings, SettingsError, load
from oms.service.exit_codes import exit_code
from oms.venue.replication import raft_sockets


def refusal(cause: Exception | None = None) -> SettingsError:
    error = SettingsError(what="w", why="w", do="d", read="r")
    error.__cause__ = cause
    return error


def test_a_file_that_is_not_there_yet_may_come(tmp_path: Path) -> None:
    """Its disk is not mounted."""
    with pytest.raises(SettingsError) as found:
        load(tmp_path / "node.toml", NodeSettings)
    assert exit_code(found.value) == os.EX_TEMPFAIL == 75


@pytest.mark.parametrize("text", ["", "node_id = 3", "= =", "\x00"])
def test_a_wrong_file_stays_wrong(tmp_path: Path, text: str) -> None:
    file = tmp_path / "gateway.toml"
    file.write_text(text)
    with pytest.raises(SettingsError) as found:
        load(file, GatewaySettings)
    assert exit_code(found.value) == os.EX_CONFIG == 78


def test_a_taken_address_may_become_free() -> None:
    with socket.create_server(("127.0.0.1", 0)) as taken, pytest.raises(SettingsError) as found:
        raft_sockets.listen(taken.getsockname())
    assert exit_code(found.value) == os.EX_TEMPFAIL


@pytest.mark.parametrize(
    ("cause", "code"),
    [
        (None, os.EX_CONFIG),
        (ValueError("x"), os.EX_CONFIG),
        (PermissionError(errno.EACCES, "x"), os.EX_CONFIG),
        (OSError(errno.EADDRNOTAVAIL, "x"), os.EX_TEMPFAIL),
        (BlockingIOError(errno.EAGAIN, "x"), os.EX_TEMPFAIL),
        (socket.gaierror(socket.EAI_AGAIN, "x"), os.EX_TEMPFAIL),
    ],
)
def test_what_the_machine_refuses(cause: Exception | None, code: int) -> None:
    assert exit_code(refusal(cause)) == code
