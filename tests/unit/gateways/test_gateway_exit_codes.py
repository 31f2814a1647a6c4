"""What a gateway that cannot start tells an init system, whatever its protocol."""

import errno
import io
import os
import socket
import subprocess
import sys
from pathlib import Path
from unittest.mock import Mock

import pytest
import uvloop

from oms.config import GatewaySettings, NodeAddress, SettingsError
from oms.datadir.gateway_kinds import KINDS
from oms.datadir.programs import PROGRAMS
from oms.gateways import process
from oms.gateways.binary.main import Gateway
from oms.messages.rule_versions import RULES_SERVED
from oms.messages.views import Directory
from oms.runtime.process_log import Log
from oms.service.exit_codes import exit_code
from oms.venue.link.directory import DirectoryIndex
from tests.support.key_files import make_keys


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize(("text", "code"), [(None, os.EX_TEMPFAIL), ("= =", os.EX_CONFIG)])
def test_settings_that_may_come_and_settings_that_are_wrong(
    tmp_path: Path, kind: str, text: str | None, code: int
) -> None:
    settings = tmp_path / "gateway.toml"
    if text is not None:
        settings.write_text(text)
    done = subprocess.run(
        [sys.executable, "-m", PROGRAMS[kind], "--settings", str(settings)],
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == code
    labels = [line[:8] for line in done.stderr.splitlines()]
    assert labels == ["error:  ", "detail: ", "hint:   ", "see:    "]


def test_a_port_that_is_taken_may_become_free(tmp_path: Path) -> None:
    """Clients would look for a gateway that seems to run: it ends, and comes again."""
    make_keys(tmp_path, [])

    async def live(address: str) -> None:
        gateway = Gateway(GatewaySettings("g1", "1", address, [], str(tmp_path)), Log("g1", said))
        gateway.directory_changed(
            DirectoryIndex(
                Directory(1, 1, 20261221, 0, True, [], [], [], [], rule_version=RULES_SERVED)
            )
        )
        await gateway.run()

    said = io.StringIO()
    with socket.create_server(("127.0.0.1", 0)) as taken, pytest.raises(SettingsError) as found:
        uvloop.run(live(f"127.0.0.1:{taken.getsockname()[1]}"))
    assert exit_code(found.value) == os.EX_TEMPFAIL
    assert "cannot_listen" in said.getvalue()


@pytest.fixture
def absent_node():
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield reserved


@pytest.mark.parametrize(
    "case",
    [
        (errno.EACCES, "CAP_NET_BIND_SERVICE", os.EX_CONFIG),
        (errno.EADDRINUSE, "free the port", os.EX_TEMPFAIL),
        (errno.EADDRNOTAVAIL, "correct `listen`", os.EX_TEMPFAIL),
    ],
)
def test_a_gateway_without_its_address_is_never_ready(tmp_path, monkeypatch, absent_node, case):
    number, hint, code = case
    make_keys(tmp_path, ["n1"])
    node = NodeAddress("n1", *[f"127.0.0.1:{absent_node.getsockname()[1]}"] * 5)
    turned = Mock(side_effect=AssertionError("the gateway reported to systemd"))
    monkeypatch.setattr("oms.service.supervisor.Supervisor.turned", turned)

    async def live() -> None:
        settings = GatewaySettings("g1", "1", "127.0.0.1:443", [node], str(tmp_path))
        with monkeypatch.context() as patch:
            patch.setattr(socket.socket, "bind", Mock(side_effect=OSError(number, "refused")))
            await process._serve(Gateway, settings, Log("g1", io.StringIO()))

    with pytest.raises(SettingsError, match=hint) as found:
        uvloop.run(live())
    assert exit_code(found.value) == code
