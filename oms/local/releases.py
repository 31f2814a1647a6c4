"""Finds out which release each running process of a venue has, and which rules it supports.

Called by `oms status`, `oms admin rules` and the health check. A node reports its release in its
status. For any other process on this host, the release was recorded when the process started
(`processes.py`). A gateway on another host announces its release to the nodes.
"""

from collections.abc import Iterable, Mapping
from typing import Final

from oms.datadir.processes import Release
from oms.local.venue import LocalVenue
from oms.messages import link

ANSWER_S: Final = 1.0
UNREPORTED: Final = Release(version="older", rules_known=0)  # The process predates the reports.
UNKNOWN: Final = Release(version="unknown", rules_known=0)  # No node can report the gateway.

type Releases = dict[str, Release | None]  # A process that does not run or respond has None.


def of_this_host(venue: LocalVenue, statuses: Mapping[str, link.Status | None]) -> Releases:
    """Return the releases that need no further request: all but those of remote gateways."""
    found: Releases = {}
    for name, pid in venue.pids().items():
        if name in statuses:
            found[name] = _of_node(statuses[name])
        else:
            found[name] = None if pid is None else venue.recorded_release(name) or UNREPORTED
    return found


def of_all_hosts(
    venue: LocalVenue, statuses: Mapping[str, link.Status | None], silent: Iterable[str] = ()
) -> Releases:
    """Return all releases. `silent`: the gateways on other hosts that accept no connection."""
    found = of_this_host(venue, statuses)
    if not venue.folder.is_operators:
        return found
    responding = [name for name, status in statuses.items() if status is not None]
    responses = venue.requests().ask_all(link.GetGateways(), link.Gateways, ANSWER_S, responding)
    lists = [one for one in responses.values() if one is not None]
    found |= {one.name: _announced(one.name, lists) for one in venue.folder.venue.gateways}
    return found | dict.fromkeys(silent)


def _of_node(status: link.Status | None) -> Release | None:
    if status is None:
        return None
    return Release(status.release, status.rules_known) if status.release else UNREPORTED


def _announced(name: str, lists: list[link.Gateways]) -> Release:
    """Return the release of a gateway that accepts connections, from the nodes' lists."""
    for gateways in lists:
        # For a few seconds after a restart, a list also contains the previous process.
        for one in reversed(gateways.announced):
            if one.name == name:
                return Release(one.release, one.rules_known)
    return UNKNOWN
