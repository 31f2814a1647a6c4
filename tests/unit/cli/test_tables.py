"""What `oms status` and `oms cluster status` print about a venue fits a terminal of 80 columns."""

import json
from pathlib import Path
from typing import cast

import msgspec
import pytest

from oms.admin.requests import NoAnswer, NodeRequests
from oms.cli import status as status_verb
from oms.cli.cluster import health
from oms.cli.tables import print_tables, table
from oms.config import NodeAddress
from oms.datadir.folder import DataFolder, GatewayAddress, VenueFile
from oms.datadir.last_words import Ending
from oms.datadir.processes import Release
from oms.local.releases import UNREPORTED
from oms.local.venue import LocalVenue
from oms.messages import link
from oms.messages.rule_versions import RULES_KNOWN
from oms.runtime.release import installed_version

WIDTH = 80


def status(node_id: str, role: str) -> link.Status:
    """A node late in a busy day."""
    return link.Status(
        node_id=node_id,
        role=role,
        term=1_234,
        leader_id="n1",
        accepting=role == "leader",
        commit_index=123_456_789,
        applied_index=123_456_789,
        event_seq=1_234_567_890,
        digest="0123456789abcdef",
        timestamp_ns=0,
        trading_date=20260101,
        durability="disk",
        journal_bytes=12_345_678_901,
        pid=4_194_304,
        cluster_id=1,
        clock_skew_ns=-1_234_567_890,
        room="reserve",
        base_index=123_000_000,
        outputs_missing=123_456_789,
        release=installed_version(),
        rules_known=RULES_KNOWN,
    )


class Venue:
    """As much of a venue as the tables need."""

    node_ids = ()  # no node answers for the market

    def __init__(self) -> None:
        nodes = [NodeAddress(f"n{number}", *["h:1"] * 5) for number in (1, 2, 3)]
        venue = VenueFile(1, "0123456789abcdef", nodes, [GatewayAddress("g1", "h:1")])
        self.folder = DataFolder(Path("/venue"), venue)
        self.nodes = nodes
        self.known: dict[str, link.Status | None] = {
            "n1": status("n1", "leader"), "n2": status("n2", "candidate"), "n3": None,
        }  # fmt: skip

    def pids(self) -> dict[str, int | None]:
        """The process ids; n3 does not run."""
        return {"n1": 4_194_304, "n2": 4_194_303, "n3": None, "g1": 4_194_302}

    def recorded_release(self, _name: str) -> Release:
        """Every process runs this release."""
        return Release(installed_version(), RULES_KNOWN)

    def asked(self) -> list[str]:
        """The nodes that run."""
        return [node.node_id for node in self.nodes if self.pids()[node.node_id] is not None]

    def silence(self, _name: str) -> str:
        """Why the node that does not run gives no answer."""
        return "not running"

    def endings(self) -> dict[str, Ending]:
        """No process has left a reason for its end."""
        return {}

    def ask_all(
        self, request: link.Request, _answer: object, _timeout_s: float, asked: list[str]
    ) -> dict[str, msgspec.Struct | None]:
        """The statuses of the nodes, or their digests, of which n1's differs."""
        if isinstance(request, link.GetStatus):
            return {name: self.known[name] for name in asked}
        if isinstance(request, link.GetGateways | link.GetResources):
            return dict.fromkeys(asked)
        return {name: link.DigestAt(1, "a" if name == "n1" else "b") for name in asked}

    def ask(
        self, node_id: str, _request: link.Request, _answer: object, _timeout_s: float
    ) -> msgspec.Struct:
        """No node has events to read."""
        raise NoAnswer(node_id)


@pytest.fixture(autouse=True)
def no_wait_for_the_market(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("oms.cli.cluster.market.READ_S", 0.01)


def check(text: str, *words: str) -> None:
    """Narrow enough, and nothing was cut."""
    assert max(len(line.rstrip()) for line in text.splitlines()) <= WIDTH
    for word in words:
        assert word in text


def test_status_fits_a_terminal(capsys: pytest.CaptureFixture[str]) -> None:
    """With the largest numbers of an ordinary year."""
    venue = Venue()
    release = Release("10.30.0", 1)
    running = {"n1": release, "n2": release, "n3": None, "g1": UNREPORTED}
    status_verb.print_status(cast("LocalVenue", venue), venue.known, running)
    printed = capsys.readouterr().out
    check(printed, "release 10.30.0: n1, n2\n", "older release: g1\n")
    check(printed, "0123456789abcdef", "candidate", "123456789", "not running")


def test_cluster_status_fits_a_terminal(capsys: pytest.CaptureFixture[str]) -> None:
    """Its reasons are sentences, which a terminal may wrap."""
    venue = cast("LocalVenue", Venue())
    found = health.look(venue, cast("NodeRequests", venue), health.Criteria(lag_max=1))
    health._print_health(
        venue, msgspec.structs.replace(found, reasons=[], remarks=[]), as_json=False
    )
    check(capsys.readouterr().out, "-1,234.6 ms", "reserve", "123000001", "12,345.7 MB")


def test_a_probe_without_a_response_is_reported() -> None:
    venue = cast("LocalVenue", Venue())
    found = health.look(venue, cast("NodeRequests", venue), health.Criteria(lag_max=1))
    assert "did not report the state of the market" in found.nodes[0].complaint
    assert "did not report the usage of its tables" in found.nodes[0].complaint


def test_a_leader_that_dies_during_the_probes_is_noticed(monkeypatch: pytest.MonkeyPatch) -> None:
    nodes = Venue()
    monkeypatch.setattr(health, "look_at_market", lambda *_: nodes.known.update(n1=None))
    venue, requests = cast("LocalVenue", nodes), cast("NodeRequests", nodes)
    found = health.look(venue, requests, health.Criteria(lag_max=1))
    assert found.reasons[0] == "no leader accepts orders"


def test_cluster_status_for_programs_has_names(capsys: pytest.CaptureFixture[str]) -> None:
    """The list `status` has no names; `status_by_name` has the same values with theirs."""
    venue = cast("LocalVenue", Venue())
    found = health.look(venue, cast("NodeRequests", venue), health.Criteria(lag_max=1))
    health._print_health(venue, found, as_json=True)
    first = json.loads(capsys.readouterr().out)["nodes"][0]
    named, status = first["status_by_name"], first["status"]
    assert named["commit_index"] == 123_456_789
    assert list(named.values()) == status


def test_names_are_printed_as_they_are(capsys: pytest.CaptureFixture[str]) -> None:
    """Brackets are not read as markup, nor is a word between colons as an emoji."""
    made = table("[i]title[/i]", ("[b]", "x"), caption=":x:")
    made.add_row("[red]A[/]", ":smile:")
    print_tables(made)
    printed = capsys.readouterr().out
    for text in ("[i]title[/i]", "[b]", ":x:", "[red]A[/]", ":smile:"):
        assert text in printed


def test_a_title_stays_in_one_line(capsys: pytest.CaptureFixture[str]) -> None:
    """Also above a table of few and narrow columns."""
    title, caption = "log index 1; new orders of the venue are let in", "* accepts commands"
    made = table(title, ("a", "b"), caption=caption)
    made.add_row("1", "2")
    print_tables(made)
    lines = capsys.readouterr().out.splitlines()
    assert (lines[0], lines[-1]) == (title, caption)
