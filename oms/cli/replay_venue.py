"""Makes the venue of `oms replay --data`, which stays after the replay, also an interrupted one."""

import contextlib
import shlex
from collections.abc import Iterator
from pathlib import Path
from typing import Final

import msgspec

from oms.admin.samples import GUEST
from oms.cli.texts import say
from oms.config import VenueConfig
from oms.datadir import listening
from oms.datadir.gateway_kinds import new_venues_others
from oms.lab.new_past import make_past
from oms.local.venue import LocalVenue
from oms.replay.recording import Recording
from oms.replay.sending.flow import Flow
from oms.replay.sending.report import NodeState, ReplayResult

EQUAL_S: Final = 60.0


def replay_past(data: Path, config: VenueConfig, recorded: Recording, flow: Flow) -> ReplayResult:
    """Start a venue in a new folder, with the recorded day as its past. Raises: SettingsError."""
    folder, result = make_past(data, config, recorded, flow, new_venues_others())
    with kept_venue(LocalVenue(folder), config) as venue:
        report = msgspec.structs.replace(result.report, nodes=final_nodes(venue))
    return msgspec.structs.replace(result, report=report)


def final_nodes(venue: LocalVenue) -> list[NodeState]:
    """The state of each node, as soon as they agree."""
    return [
        NodeState(status.node_id, status.applied_index, status.digest)
        for status in venue.wait_equal(EQUAL_S)
    ]


@contextlib.contextmanager
def kept_venue(venue: LocalVenue, config: VenueConfig) -> Iterator[LocalVenue]:
    """Start the venue, and print how to use it. Raises: SettingsError."""
    data = venue.folder.path
    with contextlib.closing(venue):
        try:
            venue.start()
            _print_how_to_trade(venue, config)
            yield venue
        finally:
            place = shlex.quote(str(data))
            say(f"the venue keeps running; stop it with: oms down --data {place}")


def _print_how_to_trade(venue: LocalVenue, config: VenueConfig) -> None:
    (password,) = [user.password for user in config.users if user.name == GUEST]
    address = listening.shown(*venue.gateway_addresses[0])
    http = listening.shown(*venue.addresses_of("http")[0])
    say(f"to trade, log in as user {GUEST}, password {password}, over OUCH at {address}")
    say(f"web console: http://{http}/")
