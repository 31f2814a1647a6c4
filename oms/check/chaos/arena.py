"""The venue that `oms chaos` breaks: nodes on forgetful disks, gateways, and breakable networks.

Called by `run.py` and by tests. Where forgetful disks cannot be mounted, the nodes use ordinary
ones, and `why_no_power` has the reason; power cuts and faults of disks are left out then. Without
network namespaces a relay is put on every link (`why_no_networks`). Used by one thread, except
`kill`. It ends every process that it started; the files stay in the caller's folder.
"""

import itertools
import shutil
import subprocess
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from typing import Final

import msgspec

from oms.check.chaos import networks
from oms.check.chaos.disk.fuse import why_not
from oms.check.chaos.forgetful_disk import ForgetfulDisk
from oms.check.chaos.http_identity import use_tls
from oms.check.chaos.kinds import NODE_COUNTS
from oms.check.chaos.networks import Links, Networks
from oms.check.chaos.relay import Relays
from oms.check.chaos.switch import FOLDER, Switch, path_of
from oms.config import VenueConfig
from oms.datadir.gateway_kinds import new_venues_others
from oms.datadir.guardian import marked
from oms.local.venue import LocalVenue, VenueError, never
from oms.runtime.children import module_command

GONE_S: Final = 10.0
GATEWAYS: Final = 2
OTHER_GATEWAYS: Final = [protocol for protocol in new_venues_others() for _ in range(GATEWAYS)]
NODE_MODULE: Final = "oms.check.chaos.fault_node"
READ: Final = "docs/proof.md, Chaos testing"


class Arena:
    """A running venue, made by `arena`."""

    def __init__(
        self, venue: LocalVenue, links: Links | Networks, why_no_power: str, why_no_networks: str
    ) -> None:
        self.venue = venue
        self.links = links
        self.why_no_power = why_no_power  # empty: power can be cut
        self.why_no_networks = why_no_networks  # empty: packets are lost; else relays hold them
        self.disks: dict[str, ForgetfulDisk] = {}
        self.switches = {node_id: self._open_switch(node_id) for node_id in self.node_ids}
        self._numbers = itertools.count(len(self.switches) + 1)  # for the names of new nodes

    @property
    def networks(self) -> str:
        """How networks are broken, for the report."""
        if self.why_no_networks:
            return f"a relay on each link holds back traffic ({self.why_no_networks})"
        return "a network namespace for each process, and a router that drops packets"

    @property
    def node_ids(self) -> list[str]:
        return [node.node_id for node in self.venue.nodes]

    @property
    def gateway_names(self) -> list[str]:
        return [gateway.name for gateway in self.venue.folder.venue.gateways]

    def wait_gone(self, names: Sequence[str], timeout_s: float = GONE_S) -> None:
        for name in names:
            if not self.venue.wait_gone(name, timeout_s):
                raise VenueError(
                    what=f"{name} did not exit",
                    why=f"the process was killed, or should have exited, {timeout_s:.0f} s ago",
                    do="check the host; a process that survives SIGKILL is usually blocked "
                    "on disk I/O",
                    read=READ,
                )

    def kill(self, names: Sequence[str]) -> None:
        self.venue.stop(names=names, is_killed=True)

    def cut_power(self, names: Sequence[str], seed: int) -> None:
        for number, name in enumerate(names):
            self.disks[name].cut(seed + number)
        self.kill(names)

    def restart(self, names: Sequence[str]) -> None:
        for name in names:
            self.venue.start_node(name)

    def restore_power(self, names: Sequence[str]) -> None:
        for name in names:
            self.disks[name].restore()
            self.switches[name].sync_delay_ms = 0
        self.restart(names)

    def replace(self, lost: Sequence[str]) -> list[str]:
        """Wipe these nodes and replace each in turn, while nothing runs. Returns the new names."""
        venue = self.venue.folder.path
        for name in lost:
            if name in self.disks:
                self.disks.pop(name).give_back()
            shutil.rmtree(venue / name)
            self.switches.pop(name).close()
        new = [f"n{next(self._numbers)}" for _ in lost]
        for old, name in zip(lost, new, strict=True):
            self.oms("cluster", "replace", old, name)
        self.venue.reopen()
        self.links.lay()
        for name in new:
            self.switches[name] = self._open_switch(name)
            if not self.why_no_power:
                self.disks[name] = ForgetfulDisk.over(venue / name)
        return new

    def oms(self, *words: str) -> str:
        """Give a command for the venue. Returns what it printed. Raises: VenueError."""
        venue = self.venue.folder.path
        done = subprocess.run(  # noqa: S603  # our own program
            [*module_command("oms.cli.main"), *words, "--data", str(venue)],
            capture_output=True,
            text=True,
            check=False,
            env=marked(venue),
        )
        if done.returncode:
            raise VenueError(
                what=f"`oms {' '.join(words)}` failed",
                why=done.stderr.strip(),
                do="keep the venue's directory and report a bug in Quorate",
                read=READ,
            )
        return done.stdout

    def close(self) -> None:
        """End every process. The nodes' folders become ordinary ones, to be read by the checker."""
        self.venue.stop()
        while self.disks:
            _, disk = self.disks.popitem()
            disk.give_back()
        while self.switches:
            _, switch = self.switches.popitem()
            switch.close()

    def _open_switch(self, node_id: str) -> Switch:
        return Switch(path_of(self.venue.folder.path, node_id))


@contextmanager
def arena(
    folder: Path,
    config: VenueConfig,
    *,
    node_count: int = NODE_COUNTS[0],
    is_canceled: Callable[[], bool] = never,
    node_module: str = NODE_MODULE,
) -> Iterator[Arena]:
    """A running venue in `folder`. Raises: VenueError, StartCanceled."""
    why_no_power, why_no_networks = why_not(folder.parent) or "", networks.why_not()
    with ExitStack() as stack:
        router = None if why_no_networks else stack.enter_context(closing(networks.Router()))
        relays = stack.enter_context(closing(Relays()))
        config = msgspec.structs.replace(config, timetable="manual")  # The faults change the days.
        venue = LocalVenue.format(
            folder, config, node_count=node_count, gateway_count=GATEWAYS, others=OTHER_GATEWAYS
        )
        venue.node_module = node_module
        (folder / FOLDER).mkdir()
        links = Networks(venue, relays, router) if router else Links(venue, relays)
        use_tls(venue)
        made = Arena(venue, links, why_no_power, why_no_networks)
        stack.callback(made.close)
        for node_id in [] if why_no_power else made.node_ids:
            made.disks[node_id] = ForgetfulDisk.over(folder / node_id)
        venue.start(is_canceled=is_canceled)
        yield made
