"""The read-only part of `LocalVenue`: its paths, addresses, and processes."""

from pathlib import Path

from oms.config import NodeAddress
from oms.datadir import listening
from oms.datadir.folder import DataFolder
from oms.datadir.last_words import Ending
from oms.datadir.processes import COMPANIONS, TIMETABLE, Processes, Release


class VenueLayout:
    """Looks up where a venue's files and gateways are, and which of its processes are running."""

    def __init__(self, folder: DataFolder) -> None:
        self.folder = folder
        self._processes = Processes(folder.run, folder.logs)

    @property
    def nodes(self) -> list[NodeAddress]:
        """The addresses of the nodes, as `oms.client.FeedReader` requires them."""
        return self.folder.venue.nodes

    @property
    def keys(self) -> Path:
        """The directory with the venue's keys, which can read every account's feed."""
        return self.folder.keys

    @property
    def gateway_addresses(self) -> list[tuple[str, int]]:
        """The host and port of each OUCH gateway, for a client on this host."""
        return self.addresses_of("binary")

    def addresses_of(self, protocol: str) -> list[tuple[str, int]]:
        """List the addresses of one protocol's gateways, for a client on this host.

        Args:
            protocol: "binary" (OUCH), "fix", "fix-md", "http", "grpc" or "itch".

        Returns:
            The host and port of each gateway. The list is empty if the venue has no such gateway.
        """
        split = [
            listening.split(gateway.listen)
            for gateway in self.folder.venue.gateways
            if gateway.protocol == protocol
        ]
        return [(listening.reached_at(host), port) for host, port in split]

    @property
    def timetable(self) -> Path:
        """The path of the trading schedule. The file exists only if the venue has a schedule."""
        return self.settings_of(TIMETABLE)

    def settings_of(self, name: str) -> Path:
        """The settings file of a companion process, which runs only if the file exists.

        :meta private:
        """
        return self.folder.path / f"{name}.toml"

    @property
    def names(self) -> list[str]:
        """The names of all processes, such as "g1" and "n1", in shutdown order (nodes last)."""
        others = [name for name in COMPANIONS if self.settings_of(name).exists()]
        if TIMETABLE in others and not self.folder.may_ask:  # It is a copy for the gateways.
            others.remove(TIMETABLE)
        others += [gateway.name for gateway in self.folder.venue.gateways]
        return [*others, *(node.node_id for node in self.nodes)]

    def pids(self) -> dict[str, int | None]:
        """Look up the process IDs.

        Returns:
            The process ID for each name in `names`, or None for a process that is not running.
        """
        return {name: self._processes.pid(name) for name in self.names}

    def recorded_release(self, name: str) -> Release | None:
        """The release that started a process of this host, or None if it was not recorded.

        :meta private:
        """
        return self._processes.recorded_release(name)

    def asked(self) -> list[str]:
        """The nodes that can respond: those that run here, or all if they run elsewhere.

        :meta private:
        """
        names, pids = [node.node_id for node in self.nodes], self.pids()
        return [name for name in names if self.folder.is_operators or pids[name] is not None]

    def silence(self, name: str) -> str:
        """Why a node does not respond, in a few words.

        :meta private:
        """
        if self.folder.is_lost(name):
            return "folder gone"
        if name in self.asked():
            return "no answer"
        return "settings unusable" if name in self.folder.unusable else "not running"

    def endings(self) -> dict[str, Ending]:
        """Why processes exited, by name, if their logs contain a reason.

        :meta private:
        """
        found = {name: self._processes.ending(name) for name in self.names}
        return {name: ending for name, ending in found.items() if ending is not None}

    @property
    def is_running(self) -> bool:
        """Whether at least one process of the venue is running."""
        return any(pid is not None for pid in self.pids().values())

    def log_file(self, name: str) -> Path:
        """Locate the log file of a process.

        Args:
            name: The name of the process, such as "n1".

        Returns:
            The path of the file.
        """
        return self._processes.log_file(name)
