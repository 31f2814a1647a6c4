"""The election timeout reaches every node's settings, and the other limits follow it."""

import msgspec
import pytest

from oms.config import timeouts
from oms.datadir.folder import load_node
from oms.errors import QuorateError
from oms.local import LocalVenue, venue_config
from oms.local.process_folders import make_node
from oms.local.site import Placed, make_site

SMALL = {
    "participants": ["P"],
    "instruments": [{"symbol": "ACME", "reference_price": "10"}],
    "accounts": [{"firm": "A", "participant": "P"}],
    "users": [],
}
KEY = "election_timeout_ms"


@pytest.mark.parametrize(
    ("configured", "options", "expected"),
    [
        ({}, {}, 2_000),
        ({KEY: 900}, {}, 900),
        ({KEY: 900}, {KEY: 30_000}, 30_000),
        ({KEY: 300}, {}, None),
    ],
)
def test_the_option_overrides_the_configuration_and_the_default(
    monkeypatch, configured, options, expected
):
    monkeypatch.setattr(LocalVenue, "start", lambda *_, **__: None)
    with LocalVenue.temporary(venue_config(SMALL | configured), **options) as venue:
        settings = [load_node(venue.folder, node.node_id) for node in venue.nodes]
    assert [one.election_timeout_ms for one in settings] == [expected] * 3


def test_a_permanent_venue_has_no_key_that_an_older_release_would_reject(tmp_path):
    venue = LocalVenue.format(tmp_path, venue_config(SMALL))
    assert KEY not in venue.folder.node_settings("n1").read_text()
    assert venue.folder.election_timeout_ms == 300


def test_the_replacement_of_a_lost_node_gets_the_timeout_of_the_others(tmp_path):
    venue = LocalVenue.format(tmp_path, venue_config(SMALL), election_timeout_ms=1_500)
    nodes = [*venue.nodes[:2], msgspec.structs.replace(venue.nodes[2], node_id="n4")]
    make_node(venue.folder, "n4", nodes, is_joining=True)
    assert load_node(venue.folder, "n4").election_timeout_ms == 1_500


@pytest.mark.parametrize("value", [0, 299, 30_001, 2.5, "2000", True])
def test_an_invalid_timeout_is_rejected(tmp_path, value):
    with pytest.raises(QuorateError, match=KEY):
        venue_config(SMALL | {KEY: value})
    with pytest.raises(QuorateError, match="from 300 to 30000"):
        LocalVenue.format(tmp_path, venue_config(SMALL), election_timeout_ms=value)
    assert not list(tmp_path.iterdir())


def test_a_venue_on_several_hosts_rejects_the_key_instead_of_ignoring_it(tmp_path):
    nodes = [Placed(f"n{number}", "127.0.0.1", 7_000 + 10 * number) for number in (1, 2, 3)]
    gateways = [Placed("g1", "127.0.0.1", 9_000)]
    with pytest.raises(QuorateError, match=r"each node\.toml"):
        make_site(tmp_path / "site", venue_config(SMALL | {KEY: 900}), nodes, gateways)


@pytest.mark.parametrize(
    ("timeout_ms", "lease_s", "start_s", "leader_s"),
    [(300, 3, 30, 10), (2_000, 10, 100, 10), (4_000, 20, 200, 20)],
)
def test_the_limits_are_those_of_the_manual(timeout_ms, lease_s, start_s, leader_s):
    assert timeouts.gateway_lease_ns(timeout_ms) == lease_s * 10**9
    assert timeouts.start_timeout_s(timeout_ms) == start_s
    assert timeouts.leader_timeout_s(timeout_ms) == leader_s


def test_a_key_that_was_appended_to_the_file_is_explained(tmp_path):
    venue = LocalVenue.format(tmp_path, venue_config(SMALL))
    with venue.folder.node_settings("n1").open("a") as file:
        file.write(f"{KEY} = 1000\n")
    with pytest.raises(QuorateError, match="move the key above the first line"):
        load_node(venue.folder, "n1")
