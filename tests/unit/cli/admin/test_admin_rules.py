"""The rule version is raised only if every process supports it, on one host or on several."""

from collections.abc import Sequence
from pathlib import Path

import msgspec
import pytest

from oms.cli.admin import rules as work
from oms.config import NodeAddress, SettingsError
from oms.datadir.folder import DataFolder, GatewayAddress, VenueFile
from oms.datadir.processes import Release
from oms.messages import link
from oms.messages.rule_versions import RULES_KNOWN, RULES_SERVED
from oms.venue.node import rule_floor
from tests.support.older_rules import begin_with_rules
from tests.unit.admin import test_session
from tests.unit.admin.test_session import FakeVenue
from tests.unit.local.health.test_health import status

NEW = Release("1.0.0", 99)
ONLY_SERVED = f"only supports versions up to {RULES_SERVED}"


class Venue(FakeVenue):
    """Three nodes, a gateway and a reporting process; also serves as its own `NodeRequests`."""

    def __init__(self) -> None:
        super().__init__()
        self.nodes = [NodeAddress(name, *["h:1"] * 5) for name in self.node_ids]
        file = VenueFile(1, "1", self.nodes, [GatewayAddress("g1", "h:1")])
        self.folder = DataFolder(Path("/venue"), file)
        self.known: dict[str, int | None] = dict.fromkeys(self.node_ids, RULES_KNOWN)
        self.running: dict[str, Release | None] = {"history": NEW, "g1": NEW}
        self.silent: list[str] = []
        # The nodes' successive responses to GetGateways. The last one is repeated.
        self.lists: list[link.Gateways | None] = [link.Gateways([])]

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
            name: msgspec.structs.replace(status(name), rules_known=number, release="1.0.0")
            if number
            else None
            for name, number in self.known.items()
        }

    def ask_all(
        self, _request: object, _answer: object, _timeout_s: float, asked: Sequence[str]
    ) -> dict[str, link.Gateways | None]:
        return dict.fromkeys(asked, self.lists.pop(0) if len(self.lists) > 1 else self.lists[0])


@pytest.fixture
def venue(monkeypatch: pytest.MonkeyPatch) -> Venue:
    """A venue with rule version 12."""
    begin_with_rules(monkeypatch, 12)
    monkeypatch.setattr(test_session, "genesis", test_session.genesis.__wrapped__)
    made = Venue()
    monkeypatch.setattr(work, "check_majority", lambda _: None)
    monkeypatch.setattr(work, "silent_gateways", lambda _: made.silent)
    monkeypatch.setattr(work.LocalVenue, "open", lambda _: made)
    return made


def check_rejected(venue: Venue, reason: str, version: int = RULES_KNOWN) -> None:
    with pytest.raises(SettingsError, match=reason):
        work.rules(Path(), version)
    assert venue.submitted == []


def check_raised(venue: Venue) -> None:
    work.rules(Path(), RULES_KNOWN)
    assert venue.engine.directory().rule_version == RULES_KNOWN


def announced(*rules_known: int) -> link.Gateways:
    return link.Gateways([link.AnnounceGateway(1, "g1", "1.0.0", one) for one in rules_known])


def test_one_command_takes_every_step(venue: Venue, capsys: pytest.CaptureFixture[str]) -> None:
    """Without a number the command only prints, and a repeat changes nothing."""
    work.rules(Path(), None)
    printed = capsys.readouterr().out
    assert "has rule version 12" in printed
    assert "g1: supports versions up to 99" in printed
    assert venue.submitted == []
    check_raised(venue)
    assert "a halt lasts until you end it" in capsys.readouterr().err
    venue.submitted.clear()
    check_raised(venue)
    assert "already has" in capsys.readouterr().out
    check_rejected(venue, "cannot be lowered", RULES_SERVED)


@pytest.mark.parametrize(
    ("known", "said"), [(RULES_SERVED, f"n3 {ONLY_SERVED}"), (None, "n3 does not")]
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
    [
        (None, ": an older release cannot run"),
        (Release("0.38.0", 13), ": release 0.38.0 cannot run"),
        (Release("0.39.0", RULES_SERVED), f" {ONLY_SERVED}"),
    ],
)
def test_an_old_process_on_this_host_is_enough(
    venue: Venue, name: str, release: Release | None, reason: str
) -> None:
    venue.running[name] = release
    check_rejected(venue, name + reason)


def test_a_stopped_gateway_on_this_host_counts_as_this_release(venue: Venue) -> None:
    del venue.running["g1"]
    check_raised(venue)


@pytest.mark.parametrize(
    ("gateways", "silent", "reason"),
    [
        (announced(), [], "g1 does not report"),
        (None, [], "g1 does not report"),
        (announced(RULES_KNOWN, RULES_SERVED), [], f"g1 {ONLY_SERVED}"),
        (announced(RULES_KNOWN), ["g1"], "g1 does not respond"),
    ],
)
def test_a_gateway_on_another_host_must_announce_the_version(
    venue: Venue, gateways: link.Gateways | None, silent: list[str], reason: str
) -> None:
    venue.folder.is_operators = True
    venue.lists, venue.silent = [gateways], silent
    check_rejected(venue, reason)
    venue.lists, venue.silent = [announced(RULES_SERVED, RULES_KNOWN)], []
    check_raised(venue)


def test_a_leader_raises_no_venue_with_an_older_process(venue: Venue) -> None:
    directory = venue.engine.directory_part(rule_floor.OWNER_SESSION)
    venue.known = {"n2": RULES_SERVED, "n3": RULES_SERVED - 1}
    current, older = venue.statuses(0).values()
    assert rule_floor.obstacle(directory, [current], announced(RULES_SERVED).announced) == ""
    reason = rule_floor.obstacle(directory, [current, older], announced(13).announced)
    assert "the release of n3, g1 does not support" in reason
