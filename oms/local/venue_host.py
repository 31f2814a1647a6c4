"""Connects `oms.admin.Administrator` to a venue that has a data directory."""

import functools
import time
from pathlib import Path
from typing import Final

from oms.admin.operation import ApiSecrets
from oms.admin.session import AdminSession, AdminUnavailable
from oms.datadir import listening
from oms.datadir.ports import answered
from oms.wire.transport import keys
lazy from oms.local.venue import LocalVenue
lazy from oms.venue.timetable.timetable_file import has_groups

NEW_NAMES_S: Final = 0.05  # Within this time, the gateways fetch a changed directory.


class VenueHost:
    """The `oms.admin.performer.Host` of a `LocalVenue`."""

    def __init__(self, venue: LocalVenue) -> None:
        self._venue = venue

    def session(self) -> AdminSession:
        """Return a new session, because any other administrator's login ends the previous one."""
        check_majority(self._venue)
        return AdminSession(self._venue.requests())

    def time_zone(self) -> str:
        return self._venue.folder.venue.time_zone

    def has_groups(self) -> bool:
        return has_groups(self._venue.timetable, self.time_zone())

    def api_secrets(self) -> ApiSecrets:
        return api_secrets_in(self._venue.keys)

    def await_new_names(self) -> None:
        time.sleep(NEW_NAMES_S)

    def reset(self) -> None:
        check_majority(self._venue)
        self._venue.reset()


def api_secrets_in(folder: Path) -> ApiSecrets:
    """Return the newest secret for API keys in a directory of keys."""
    number = keys.newest_api_keys(folder)
    return ApiSecrets(number, functools.partial(keys.api_secret, folder, number))


def check_majority(venue: LocalVenue) -> None:
    """Raises: AdminUnavailable at once when less than a majority runs or can be reached."""
    majority = len(venue.nodes) // 2 + 1
    if venue.folder.is_operators:
        places = {node.node_id: listening.split(node.router) for node in venue.nodes}
        running = answered(places, majority)
        does, do = "responding", "run `oms cluster health` to find the host to check first"
    else:
        running = venue.asked()
        does, do = "running", "start the venue with `oms up`, and repeat the command"
    if len(running) < majority:
        who = (
            f"only {', '.join(running)} {'is' if len(running) == 1 else 'are'}"
            if running
            else "no node is"
        )
        raise AdminUnavailable(
            what=f"the venue in {venue.folder.path} is unavailable",
            why=f"{who} {does}, but a majority requires {majority}",
            do=f"{do}; nothing was changed",
            read="docs/trouble.md, No node accepts orders",
        )
