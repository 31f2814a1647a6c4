"""A data folder that the released program made opens, whole and unchanged, and is looked after."""

import contextlib
import re
import tarfile
from pathlib import Path

import pytest

from oms.client.blocking import Client
from oms.config import SettingsError
from oms.datadir.ports import free_ports
from oms.local.venue import LocalVenue
from oms.messages.rule_versions import RULES_SERVED
from tests.hosts.test_folders import oms

pytestmark = [pytest.mark.integration, pytest.mark.timeout(240)]
# Made in FOLDER by `oms up --config config/dev.toml` of that commit. 4937f72: three orders of NORA.
# a06be31: two days with TRADES of NORA and SVEN each and a third one begun, in small segments.
PACKED = "venue_of_{}.tar.xz"
TRADES = 20
FOLDER = "/srv/venue"
_ADDRESS = re.compile(r"127\.0\.0\.1:\d+")


def unpack(commit: str, data: Path) -> None:
    """As if it had been made here: its settings have paths, and ports that others may have now."""
    with tarfile.open(Path(__file__).with_name(PACKED.format(commit))) as packed:
        packed.extractall(data)
    texts = {path: path.read_text() for path in data.rglob("*.toml")}
    known = sorted(set(_ADDRESS.findall("".join(texts.values()))))
    places = dict(zip(known, free_ports(len(known)), strict=True))
    for path, text in texts.items():
        moved = text.replace(FOLDER, str(data))
        path.write_text(_ADDRESS.sub(lambda found: f"127.0.0.1:{places[found[0]]}", moved))


def check_unreadable_settings(data: Path) -> None:
    """One node's unreadable settings do not keep the other nodes from being used."""
    path = data / "n3/node.toml"
    text = path.read_text()
    path.write_text("= =")
    assert "stopped n3" in oms("down", "n3", "--data", data)
    said = oms("status", "--data", data)
    assert "settings unusable" in said
    assert f"n3 cannot be started:\nerror:  cannot read the settings in {path}" in said
    with pytest.raises(SettingsError, match="n3 is not running; the venue accepts") as refusal:
        oms("up", "--data", data)
    assert str(path) in str(refusal.value)
    assert "g1, n1, n4\n" in oms("down", "--data", data)
    path.write_text(text)


def test_a_released_folder_trades_and_is_looked_after(tmp_path: Path) -> None:
    """Orders of then are there, its keys stay where they are, and a node can be replaced."""
    data = tmp_path / "venue"
    unpack("4937f72", data)
    kept = [data / "genesis.bin", *(data / "keys").iterdir()]
    before = {path: path.read_bytes() for path in kept}
    with contextlib.closing(LocalVenue.open(data)) as venue:
        try:
            assert f"raised from rule version 4 to {RULES_SERVED}" in oms("up", "--data", data)
            with Client.connect(venue.gateway_addresses, "NORA", "NORTHWIND") as client:
                client.enter("ALDER", "BUY", 10, "24.50").outcome(timeout=60)
                assert len(client.session.orders.open_orders()) == 4
            assert {path: path.read_bytes() for path in kept} == before
            assert "version 15" in oms("admin", "rules", "15", "--data", data)
            oms("down", "--data", data)
            said = oms("cluster", "replace", "n2", "n4", "--data", data)
            assert "n4 replaces n2" in said
            oms("up", "--data", data)
            wait = ("--exit-when-healthy", "--timeout", "150")
            state, warning = oms("cluster", "health", *wait, "--data", data).splitlines()
            assert state == "healthy"
            assert "warning: trading day 2026-12-21: it has not ended" in warning
            check_unreadable_settings(data)
        finally:
            LocalVenue.open(data).stop()
    assert oms("log", "verify", "--data", data).count(": intact;") == 3
    assert not (data / "cluster.toml").exists()


def test_reports_go_on_though_old_days_were_moved_away_before_an_upgrade(tmp_path: Path) -> None:
    """The tables were of another layout, and the log that they were made of is gone."""
    data = tmp_path / "venue"
    unpack("a06be31", data)
    for archive in data.glob("n?/archive"):
        assert [*archive.glob("*/segment-*")]
        archive.rename(tmp_path / archive.parent.name)

    def lines(*words: str) -> int:
        return oms("report", *words, "--data", data).count(",ALDER,")

    assert lines("fills", "--date", "2026-12-22") == 2 * TRADES
    assert lines("fills") == 0  # of the day that has begun
    with contextlib.closing(LocalVenue.open(data)) as venue:
        try:
            oms("up", "--data", data)
            oms("admin", "phase", "all", "CONTINUOUS", "--data", data)
            buyer, seller = (
                Client.connect(venue.gateway_addresses, user, password)
                for user, password in (("NORA", "NORTHWIND"), ("SVEN", "SOUTHWIND"))
            )
            with buyer, seller:
                buyer.enter("ALDER", "BUY", 10, "25.50").outcome(timeout=60)
                seller.enter("ALDER", "SELL", 10, "25.50").outcome(timeout=60)
            assert lines("fills") == 2
            assert lines("fills", "--from", "2026-12-22") == 2 * (2 * TRADES + 1)
            assert "no " not in oms("report", "check", "--data", data)
        finally:
            LocalVenue.open(data).stop()
