"""A gateway's address is given once and kept; an impossible one is refused before."""

import os
import socket
from pathlib import Path

import pytest

from oms.config import GatewaySettings, SettingsError, load, venue_config
from oms.datadir import listening
from oms.datadir.folder import DataFolder, open_folder
from oms.datadir.ports import free_ports
from oms.local.new_venue import format_folder
from oms.local.venue import LocalVenue
from oms.runtime.addresses import split_address
from oms.runtime.system import is_listening

EMPTY = {"participants": [], "accounts": [], "users": [], "instruments": []}


@pytest.fixture
def folder(tmp_path: Path) -> DataFolder:
    """A venue that does not run."""
    return format_folder(tmp_path / "venue", venue_config(EMPTY), node_count=1, gateway_count=1)


def has_ipv6() -> bool:
    """Whether this machine has the loopback address of IPv6."""
    return listening.bind_error("::1", free_ports(1)[0]) is None


@pytest.mark.parametrize(
    ("said", "reached", "text", "is_open"),
    [
        ("127.0.0.1:{}", "127.0.0.1", "127.0.0.1:{}", False),
        ("localhost:{}", "localhost", "localhost:{}", False),
        ("0.0.0.0:{}", "127.0.0.1", "0.0.0.0:{}", True),
        ("[::1]:{}", "::1", "[::1]:{}", False),
        ("[::]:{}", "::1", "[::]:{}", True),
    ],
)
def test_address_is_kept_and_told_to_whom_it_concerns(
    folder: DataFolder, said: str, reached: str, text: str, *, is_open: bool
) -> None:
    """It is in the gateway's file and the venue's, and is shown to programs and people."""
    if "[" in said and not has_ipv6():
        pytest.skip("this machine has no IPv6")
    (port,) = free_ports(1)
    assert listening.move(folder, {"binary": said.format(port)}) == ["g1"]
    assert listening.move(folder, {"binary": said.format(port)}) == []
    again = open_folder(folder.path)
    assert again.venue == folder.venue
    assert LocalVenue(again).gateway_addresses == [(reached, port)]
    host, its_port = listening.split(again.venue.gateways[0].listen)
    assert listening.shown(host, its_port) == text.format(port)
    assert listening.is_for_others(host) == is_open
    kept = load(folder.gateway_settings("g1"), GatewaySettings).listen
    assert kept.rpartition(":")[::2] == (host, str(port)), "as the gateway reads it"


@pytest.mark.parametrize(
    ("listen", "why"),
    [
        ("9000", "no host"),
        ("0.0.0.0:", "no port"),
        ("0.0.0.0:0", "no port between 1 and 65535"),
        ("0.0.0.0:65536", "no port between 1 and 65535"),
        ("0.0.0.0:http", "no port"),
        ("[::]", "no port"),
        ("2001:db8::1", "no host"),
    ],
)
def test_what_is_no_address_is_refused(folder: DataFolder, listen: str, why: str) -> None:
    """The gateway's file and the venue's stay as they are."""
    before = open_folder(folder.path).venue
    with pytest.raises(SettingsError, match=why):
        listening.move(folder, {"binary": listen})
    assert open_folder(folder.path).venue == before


def test_port_that_somebody_has_is_refused(folder: DataFolder) -> None:
    """The gateway would end as soon as it is started."""
    with socket.create_server(("127.0.0.1", 0)) as other:
        port = other.getsockname()[1]
        with pytest.raises(SettingsError, match="Address already in use"):
            listening.move(folder, {"binary": f"127.0.0.1:{port}"})


def test_two_gateways_never_share_a_port(tmp_path: Path) -> None:
    """While neither runs the system would give it to both; on two addresses both may have it."""
    one, other = free_ports(2)
    wanted = {"binary": f"127.0.0.1:{one}", "fix": f"0.0.0.0:{one}"}
    with pytest.raises(SettingsError, match=f"another gateway of this venue uses 127.0.0.1:{one}"):
        listening.places(wanted)
    assert listening.places(wanted | {"fix": f"127.0.0.2:{one}"})["fix"] == f"127.0.0.2:{one}"
    made = format_folder(
        tmp_path / "both", venue_config(EMPTY), node_count=1, gateway_count=1, others=("fix",),
        listen=listening.places(wanted | {"fix": f"127.0.0.1:{other}"}),
    )  # fmt: skip
    with pytest.raises(SettingsError, match=f"another gateway of this venue uses 127.0.0.1:{one}"):
        listening.move(made, {"fix": f"127.0.0.1:{one}"})
    assert listening.move(made, {"fix": f"127.0.0.2:{one}"}) == ["f1"]
    assert LocalVenue.open(made.path).addresses_of("fix") == [("127.0.0.2", one)]
    assert LocalVenue.open(made.path).gateway_addresses == [("127.0.0.1", one)]


def test_a_protocol_without_a_gateway_is_named(folder: DataFolder) -> None:
    """The refusal has the command that adds one."""
    with pytest.raises(SettingsError, match="`oms gateway add --protocol fix`"):
        listening.move(folder, {"fix": "127.0.0.1:9000"})


def test_of_two_addresses_one_is_wrong(tmp_path: Path) -> None:
    """Then neither gateway moves, and none has to be started again."""
    made = format_folder(
        tmp_path / "both", venue_config(EMPTY), node_count=1, gateway_count=1, others=("fix",)
    )
    before, (port,) = open_folder(made.path).venue, free_ports(1)
    with pytest.raises(SettingsError, match="no port"):
        listening.move(made, {"binary": f"127.0.0.1:{port}", "fix": "127.0.0.1"})
    assert open_folder(made.path).venue == made.venue == before


def test_edited_gateway_file_is_believed(folder: DataFolder) -> None:
    """It is what the gateway goes by, whatever the venue's own file repeats."""
    path = folder.gateway_settings("g1")
    old = folder.venue.gateways[0].listen
    path.write_text(path.read_text("utf-8").replace(old, "0.0.0.0:9000"), "utf-8")
    assert LocalVenue.open(folder.path).gateway_addresses == [("127.0.0.1", 9000)]


def test_listener_on_ipv6_is_seen() -> None:
    """`oms up` waits for its own gateway, on whichever address."""
    if not has_ipv6():
        pytest.skip("this machine has no IPv6")
    with socket.create_server(("::1", 0), family=socket.AF_INET6) as server:
        assert is_listening(os.getpid(), server.getsockname()[1])


@pytest.mark.parametrize(
    ("address", "parts"),
    [
        ("venue.example:9001", ("venue.example", "9001")), ("[::1]:9001", ("::1", "9001")),
        ("::1:9001", ("::1", "9001")), ("*:*", ("*", "*")), ("9001", ("", "9001")),
    ],
)  # fmt: skip
def test_an_address_is_split_into_a_bare_host_and_a_port(address, parts):
    assert split_address(address) == parts
