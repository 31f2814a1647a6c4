"""The rule version is raised only if every process supports it, on one host or on several."""

from collections.abc import Sequence
from pathlib import Path

import msgspec
import pytest

from oms.admin import genesis
from oms.cli.admin import rules as work
from oms.config import NodeAddress, SettingsError
from oms.datadir.folder import DataFolder, GatewayAddress, VenueFile
from oms.datadir.processes import Release
from oms.messages import link
from oms.messages.records import RULES_KNOWN
from tests.unit.admin import test_session
from tests.unit.admin.test_session import FakeVenue
from tests.unit.local.test_health import status

NEW = Release("1.0.0", 99)


class Venue(FakeVenue):
    """Three nodes, a gateway and a reporting process; also serves as its own `NodeRequests`."""

    def __init__(self) -> None:
        super().__init__()
        self.nodes = [NodeAddress(name, *["h:1"] * 5) for name in self.node_ids]
        file = VenueFile(1, "1", self.nodes, [GatewayAddress("g1", "h:1")])
        self.folder = DataFolder(Path("/venue"), file)
        self.known: dict[str, int | None] = dict.fromkeys(self.node_ids, 5)
        self.running: dict[str, Release | None] = {"history": NEW, "g1": NEW}
        self.silent: list[str] = []
        # The nodes' successive responses to GetGateways. The last one is repeated.
        self.lists: list[link.Gateways | None] = [link.Gateways([], 0)]

    def requests(self) -> "Venue":
        return self

    def close(self) -> None:
        """There are no connections."""

    def pids(self) -> dict[str, int | None]:
        return {
            name: 1 if name in self.running else None for name in ("history", "g1", *self.known)
        }

    def recorded_release(self, name: str) -> Release | None:
        return self.running[name]

    def statuses(self, _timeout_s: float) -> dict[str, link.Status | None]:
        return {
            name: msgspec.structs.replace(status(name), rules_known=number) if number else None
            for name, number in self.known.items()
        }

    def ask_all(
        self, _request: object, _answer: object, _timeout_s: float, asked: Sequence[str]
    ) -> dict[str, link.Gateways | None]:
        return dict.fromkeys(asked, self.lists.pop(0) if len(self.lists) > 1 else self.lists[0])


@pytest.fixture
def venue(monkeypatch: pytest.MonkeyPatch) -> Venue:
    """A venue with rule version 4."""
    monkeypatch.setattr(genesis, "RULE_VERSION", 4)
    monkeypatch.setattr(test_session, "genesis", test_session.genesis.__wrapped__)
    made = Venue()
    monkeypatch.setattr(work, "check_majority", lambda _: None)
    monkeypatch.setattr(work, "silent_gateways", lambda _: made.silent)
    monkeypatch.setattr(work.LocalVenue, "open", lambda _: made)
    return made


def check_rejected(venue: Venue, reason: str, version: int = 5) -> None:
    with pytest.raises(SettingsError, match=reason):
        work.rules(Path(), version)
    assert venue.submitted == []


def check_raised(venue: Venue) -> None:
    work.rules(Path(), 5)
    assert venue.engine.directory().rule_version == 5


def announced(*rules_known: int) -> link.Gateways:
    return link.Gateways([link.AnnounceGateway(1, "g1", "1.0.0", one) for one in rules_known], 0)


def test_the_next_version_follows(venue: Venue, capsys: pytest.CaptureFixture[str]) -> None:
    """No version can be left out, and without a number the command only prints."""
    work.rules(Path(), None)
    printed = capsys.readouterr().out
    assert "has rule version 4" in printed
    assert "g1: supports versions up to 99" in printed
    assert venue.submitted == []
    check_raised(venue)
    venue.known = dict.fromkeys(venue.node_ids, 7)
    with pytest.raises(SettingsError, match="version 5, which can only be raised to 6"):
        work.rules(Path(), 7)


@pytest.mark.parametrize(
    ("known", "said"), [(4, "n3 only supports versions up to 4"), (None, "n3 does not")]
)
def test_one_node_that_does_not_know_it_is_enough(
    venue: Venue, known: int | None, said: str
) -> None:
    """That node could not apply the next entries."""
    venue.known["n3"] = known
    check_rejected(venue, said)


@pytest.mark.parametrize("name", ["g1", "history"])
@pytest.mark.parametrize(
    ("release", "reason"),
    [(None, "does not report"), (Release("0.1.0", 4), "only supports versions up to 4")],
)
def test_an_old_process_on_this_host_is_enough(
    venue: Venue, name: str, release: Release | None, reason: str
) -> None:
    venue.running[name] = release
    check_rejected(venue, f"{name} {reason}")


def test_a_process_that_lacks_the_version_in_force_is_shown_as_such(venue, capsys):
    check_raised(venue)
    venue.running["history"] = Release("0.1.0", 4)
    work.rules(Path(), None)
    assert "history: supports versions up to 4" in capsys.readouterr().out


def test_a_stopped_gateway_on_this_host_counts_as_this_release(venue: Venue) -> None:
    del venue.running["g1"]
    venue.known = dict.fromkeys(venue.node_ids, RULES_KNOWN + 1)
    check_rejected(venue, "g1 would start with a release that lacks", RULES_KNOWN + 1)
    check_raised(venue)


@pytest.mark.parametrize(
    ("gateways", "silent", "reason"),
    [
        (announced(), [], "g1 does not report"),
        (None, [], "g1 does not report"),
        (announced(5, 4), [], "g1 only supports versions up to 4"),
        (announced(5), ["g1"], "g1 does not respond"),
    ],
)
def test_a_gateway_on_another_host_must_announce_the_version(
    venue: Venue, gateways: link.Gateways | None, silent: list[str], reason: str
) -> None:
    venue.folder.is_operators = True
    venue.lists, venue.silent = [gateways], silent
    check_rejected(venue, reason)
    venue.lists, venue.silent = [announced(4, 5)], []
    check_raised(venue)


def test_an_old_gateway_that_is_not_listed_is_enough(
    venue: Venue, monkeypatch: pytest.MonkeyPatch
) -> None:
    venue.lists = [link.Gateways([], 1)]
    monkeypatch.setattr(work, "gateway_lease_ns", lambda _timeout_ms: 0)
    check_rejected(venue, "connected to gateways of an older release")


def test_the_lease_of_a_stopped_old_gateway_is_waited_for(venue: Venue) -> None:
    venue.lists = [link.Gateways([], 1), link.Gateways([], 0)]
    check_raised(venue)
