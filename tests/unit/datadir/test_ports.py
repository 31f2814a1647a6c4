"""Ports: free ones can be bound, and a port's listener is known by its process."""

import os
import socket

import pytest

from oms.datadir import ports
from oms.errors import InvalidConfiguration
from oms.runtime import system


def test_free_ports_are_distinct_and_can_be_bound() -> None:
    """Every process of a new venue gets its own."""
    chosen = ports.free_ports(20)
    assert len(set(chosen)) == 20
    for port in chosen:
        with socket.create_server(("127.0.0.1", port)):
            pass


def test_port_in_use_is_not_free() -> None:
    """Another program on this machine keeps its port."""
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        assert not ports.is_free(port)
    assert ports.is_free(port)


def test_only_the_process_that_listens_counts() -> None:
    """A venue must not take a stranger's answer for its own gateway's."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        port = server.getsockname()[1]
        assert system.is_listening(os.getpid(), port)
        assert not system.is_listening(os.getppid(), port)
    assert not system.is_listening(os.getpid(), port)
    assert not system.is_listening(0, port)


def test_connected_socket_is_no_listener() -> None:
    """Only a listening socket accepts."""
    with (
        socket.create_server(("127.0.0.1", 0)) as server,
        socket.create_connection(server.getsockname()) as client,
    ):
        assert not system.is_listening(os.getpid(), client.getsockname()[1])


def test_the_environment_limits_the_ports(monkeypatch):
    """With a range of one port, that port is the only possible choice."""
    (port,) = ports.free_ports(1)
    monkeypatch.setenv("OMS_PORTS", f" {port} - {port}")
    assert ports.free_ports(1) == [port]
    for wanted in ({"besides": [port]}, {"in_a_row": 2}):
        with pytest.raises(InvalidConfiguration, match="set OMS_PORTS to a wider range"):
            ports.free_ports(1, **wanted)


@pytest.mark.parametrize("text", ["20000", "3-2", "0-10", "1-65536", "a-b", "1-2-3"])
def test_an_invalid_range_is_rejected(monkeypatch, text):
    """It is not replaced by the default."""
    monkeypatch.setenv("OMS_PORTS", text)
    with pytest.raises(InvalidConfiguration, match="is not a range of ports"):
        ports.free_ports(1)
