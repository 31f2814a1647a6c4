"""The table of gateway kinds, and the gateways that a new venue has by it."""

import tomllib
from importlib.metadata import PackageNotFoundError
from pathlib import Path

import pytest

from oms.admin.samples import demo_config
from oms.cli.gateway_add import open_sessions
from oms.config import GatewaySettings, SettingsError, load
from oms.datadir.folder import VENUE_FILE as FILE
from oms.datadir.folder import GatewayAddress, VenueFile, open_folder
from oms.datadir.gateway_kinds import KINDS, Gateway, is_installed, new_venues_others
from oms.datadir.listening import places
from oms.datadir.ports import free_ports
from oms.datadir.programs import PROGRAMS
from oms.local.new_venue import format_folder
from oms.local.process_folders import add_gateway, next_gateway
from oms.local.site import GATEWAY_PORTS


def test_the_default_ports_leave_the_second_port_of_an_itch_gateway_free():
    assert GATEWAY_PORTS == {
        "binary": 9000, "fix": 9001, "http": 9002, "grpc": 9003, "itch": 9004, "fix-md": 9006,
    }  # fmt: skip


def test_every_kind_has_a_program_and_names_of_its_own() -> None:
    """Two kinds with one letter would have one folder."""
    assert KINDS.keys() <= PROGRAMS.keys()
    assert len({kind.letter for kind in KINDS.values()}) == len(KINDS)


def test_a_new_venue_has_a_gateway_of_each_kind_where_it_is_to_be(tmp_path: Path) -> None:
    """The port that is named, and no other process of the venue has it."""
    (port,) = free_ports(1)
    folder = format_folder(
        tmp_path / "venue", demo_config(1), node_count=1, gateway_count=1,
        others=new_venues_others(), listen=places({"fix": f"0.0.0.0:{port}"}),
    )  # fmt: skip
    ouch, fix, http, *others = open_folder(folder.path).venue.gateways
    assert (ouch.name, ouch.protocol) == ("g1", "binary")
    assert (http.name, http.protocol) == ("h1", "http")
    expected = [("r1", "grpc")] if is_installed(KINDS["grpc"]) else []
    assert [(one.name, one.protocol) for one in others] == expected
    assert fix == GatewayAddress("f1", f"0.0.0.0:{port}", "fix")
    kept = load(folder.gateway_settings("f1"), GatewaySettings)
    assert (kept.listen, kept.comp_id) == (fix.listen, "QUORATE")


def test_a_venue_from_before_has_its_gateway_and_can_have_more(tmp_path: Path) -> None:
    """A file of an older version names no protocol: the gateway is a binary one."""
    folder = format_folder(tmp_path / "venue", demo_config(1), node_count=1, gateway_count=1)
    path = folder.path / FILE
    text = path.read_text("utf-8")
    assert 'protocol = "binary"\n' in text
    path.write_text(text.replace('protocol = "binary"\n', ""), "utf-8")
    again = open_folder(folder.path)
    assert [(one.name, one.protocol) for one in again.venue.gateways] == [("g1", "binary")]
    more = next_gateway(again, "fix")
    assert more.name == "f1"
    add_gateway(again, more, again.venue.nodes)
    assert load(path, VenueFile) == again.venue == open_folder(folder.path).venue


def test_without_its_library_a_gateway_is_not_added(monkeypatch: pytest.MonkeyPatch) -> None:
    """The refusal comes before any question to the venue; a new venue is made without it."""
    for installed in ({}, {"grpcio": "1.90.0"}, dict.fromkeys(KINDS["grpc"].needs, "1.65.4")):

        def version(name: str) -> str:
            if name not in installed:  # noqa: B023
                raise PackageNotFoundError(name)
            return installed[name]  # noqa: B023

        monkeypatch.setattr("importlib.metadata.version", version)
        assert new_venues_others() == ["fix", "http"]
    with pytest.raises(SettingsError, match=r"pip install 'quorate-venue\[grpc\]'"):
        open_sessions(None, Gateway("grpc", "r1"))


def test_what_a_gateway_needs_is_what_its_extra_installs() -> None:
    """pip installs the versions of the extra; `needs` has those that are checked before a start."""
    project = tomllib.loads((Path(__file__).parents[3] / "pyproject.toml").read_text())["project"]
    for kind in KINDS.values():
        if kind.extra:
            wanted = {f"{name}>={'.'.join(map(str, low))}" for name, low in kind.needs.items()}
            assert wanted == set(project["optional-dependencies"][kind.extra])
