"""The networks of a venue under test, which can be cut around each node and gateway.

Called by `arena.py` before a formatted venue starts, because addresses in its settings change.
Where the kernel permits it (see `why_not`), every node and gateway has a network namespace behind a
router. Cutting a node means that the router loses its packets, so connections stay open and TCP
sends again. The router is a namespace, too; the calling thread, and all that it starts, is in it
until `close`, and its own requests are never cut off. The machine's network is not changed.

Elsewhere every link has a relay, which holds the data until the partition ends.
"""

import ctypes
import os
import shlex
import shutil
import subprocess
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Final

from oms.check.chaos.relay import Doors, Relay, Relays, Way
from oms.config.tls import PRIVATE_NETWORK_FILE
from oms.datadir.folder import HOST, VENUE_FILE
from oms.local.venue import LocalVenue
from oms.runtime.atomic_files import write_whole

_NEW_NETWORK: Final = 0x4000_0000  # CLONE_NEWNET
# The priorities of the rules that drop packets. At one priority, the kernel would reject a rule for
# all of a node's packets as a duplicate of a rule for some of them.
_SILENCE: Final = "100"
_DEAFEN: Final = "101"
_POLL_S: Final = 0.002
_TOOLS: Final = ("ip", "nsenter", "unshare", "cat")
_LIBC: Final = ctypes.CDLL(None, use_errno=True)


class Router:
    """The namespace of the calling thread until `close`, which connects all others."""

    def __init__(self) -> None:
        self._holders: list[subprocess.Popen[bytes]] = []
        self._before = os.open("/proc/self/ns/net", os.O_RDONLY | os.O_CLOEXEC)
        _raise_if_failed(_LIBC.unshare(_NEW_NETWORK))
        _ip("link", "set", "lo", "up")
        forward = ["/bin/sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward"]
        subprocess.run(forward, check=True)  # noqa: S603  # a child: it has this thread's network

    def close(self) -> None:
        for holder in self._holders:
            holder.communicate()
        _raise_if_failed(_LIBC.setns(self._before, _NEW_NETWORK))
        os.close(self._before)

    def make(self, number: int) -> list[str]:
        """Make the next namespace, numbered from 1. Returns the prefix of commands in it."""
        # `cat` ends when its input is closed, also when this process is killed.
        command = [_find_tool("unshare"), "--net", _find_tool("cat")]
        holder = subprocess.Popen(command, stdin=subprocess.PIPE)  # noqa: S603  # the system's own
        self._holders.append(holder)
        path, own = Path(f"/proc/{holder.pid}/ns/net"), Path("/proc/thread-self/ns/net")
        while holder.poll() is None and path.readlink() == own.readlink():
            time.sleep(_POLL_S)
        enter = [_find_tool("nsenter"), f"--net={path}"]
        router, inside = _router_end(number), f"inside{number}"
        _ip("link", "add", router, "type", "veth", "peer", "name", inside)
        _ip("link", "set", inside, "netns", str(holder.pid))
        _ip("addr", "add", f"{_address(number, 1)}/30", "dev", router)
        _ip("link", "set", router, "up")
        _ip("link", "set", "lo", "up", enter=enter)
        _ip("addr", "add", f"{_address(number)}/30", "dev", inside, enter=enter)
        _ip("link", "set", inside, "up", enter=enter)
        _ip("route", "add", "default", "via", _address(number, 1), enter=enter)
        return enter


class Networks(Doors):
    """The namespaces of a formatted venue before its start."""

    def __init__(self, venue: LocalVenue, relays: Relays, router: Router) -> None:
        """The relays must have been started in the router. Raises: OSError."""
        self._venue = venue
        names = [node.node_id for node in venue.nodes]
        names += [gateway.name for gateway in venue.folder.venue.gateways]
        self._slots = {name: number for number, name in enumerate(names, 1)}
        self._enter = {number: router.make(number) for number in self._slots.values()}
        self._move(venue)
        self.lay()
        super().__init__(venue, relays)

    def lay(self) -> None:
        """Assign each process its network, at first and after a node was replaced."""
        for number, node in enumerate(self._venue.nodes, 1):
            self._slots[node.node_id] = number
        for name, number in self._slots.items():
            self._venue.enter[name] = self._enter[number]

    def isolate(self, node_id: str) -> None:
        self.silence(node_id)
        self.deafen(node_id)

    def silence(self, node_id: str) -> None:
        """Lose all packets from a node; it still receives."""
        self._lose_packets(_SILENCE, "iif", _router_end(self._slots[node_id]))

    def deafen(self, node_id: str) -> None:
        """Lose all packets to a node; it can still send."""
        own = self._slots[node_id]
        for number in sorted(set(self._slots.values()) - {own}):
            self._lose_packets(_DEAFEN, "iif", _router_end(number), "to", _address(own))

    def isolate_gateway(self, name: str) -> None:
        """Lose all packets between a gateway and the nodes. Clients still reach the gateway."""
        own = self._slots[name]
        for node in self._venue.nodes:
            other = self._slots[node.node_id]
            self._lose_packets(_DEAFEN, "iif", _router_end(own), "to", _address(other))
            self._lose_packets(_DEAFEN, "iif", _router_end(other), "to", _address(own))

    def mend(self) -> None:
        for priority in (_SILENCE, _DEAFEN):
            while _ip("rule", "del", "pref", priority, is_checked=False):
                pass

    def _lose_packets(self, priority: str, *which: str) -> None:
        _ip("rule", "add", "pref", priority, *which, "blackhole")

    def _move(self, venue: LocalVenue) -> None:
        hosts: dict[str, str] = {}
        for node in venue.nodes:
            for address in (node.raft, node.pull, node.pub, node.feed, node.router):
                hosts[address] = self._moved_address(node.node_id, address)
        for gateway in venue.folder.venue.gateways:
            hosts[gateway.listen] = self._moved_address(gateway.name, gateway.listen)
        folder = venue.folder
        files = [folder.path / VENUE_FILE]
        files += [folder.node_settings(node.node_id) for node in venue.nodes]
        files += [folder.gateway_settings(gateway.name) for gateway in folder.venue.gateways]
        for file in files:
            readdress(file, hosts)
        write_whole(folder.path / PRIVATE_NETWORK_FILE, "")  # No packet leaves these namespaces.
        venue.reopen()

    def _moved_address(self, name: str, address: str) -> str:
        return f"{_address(self._slots[name])}{address.removeprefix(HOST)}"


def why_not() -> str:
    """Why networks cannot be made here; "": they can."""
    missing = [name for name in _TOOLS if shutil.which(name) is None]
    if missing:
        return f"missing programs: {', '.join(missing)}"
    tried = shlex.split("unshare --net ip link add try0 type veth peer name try1")
    done = subprocess.run(tried, capture_output=True, text=True, check=False)  # noqa: S603
    return done.stderr.strip()


def _address(number: int, end: int = 2) -> str:
    return f"10.77.{number}.{end}"


def _router_end(number: int) -> str:
    return f"router{number}"


def _ip(*words: str, enter: list[str] | None = None, is_checked: bool = True) -> bool:
    command = [*(enter or []), _find_tool("ip"), *words]
    done = subprocess.run(command, capture_output=True, text=True, check=False)  # noqa: S603
    if is_checked and done.returncode:
        raise OSError(0, f"{' '.join(command)}: {done.stderr.strip()}")
    return not done.returncode


def _find_tool(name: str) -> str:
    found = shutil.which(name)
    assert found is not None, name
    return found


def _raise_if_failed(result: int) -> None:
    if result:
        number = ctypes.get_errno()
        raise OSError(number, os.strerror(number))


class Links(Doors):
    """The relays on all links of a venue: between nodes, gateways and clients."""

    def __init__(self, venue: LocalVenue, relays: Relays) -> None:
        self._venue = venue
        self._relays = relays
        self._known: dict[tuple[str, str], Relay] = {}  # by connecting process and target
        # The relays of each node, with the direction away from it.
        self._at_node: dict[str, list[tuple[Relay, Way]]] = {}
        super().__init__(venue, relays)
        self.lay()

    def lay(self) -> None:
        """Write the relays' addresses into the settings, at first and after a node was replaced."""
        folder, nodes = self._venue.folder, self._venue.nodes
        self._at_node = {node.node_id: [] for node in nodes}
        for gateway in folder.venue.gateways:
            places = {
                target: self._relay(gateway.name, target, {node.node_id: Way.DOWN})
                for node in nodes
                for target in (node.pull, node.pub, node.router)
            }
            readdress(folder.gateway_settings(gateway.name), places)
        for dialer in [node.node_id for node in nodes]:
            places = {
                node.raft: self._relay(dialer, node.raft, {node.node_id: Way.DOWN, dialer: Way.UP})
                for node in nodes
                if dialer < node.node_id  # the lower id dials the higher one
            }
            readdress(folder.node_settings(dialer), places)

    def isolate(self, node_id: str) -> None:
        for relay, _ in self._at_node[node_id]:
            for way in Way:
                relay.hold(way)

    def silence(self, node_id: str) -> None:
        for relay, away in self._at_node[node_id]:
            relay.hold(away)

    def deafen(self, node_id: str) -> None:
        for relay, away in self._at_node[node_id]:
            relay.hold(Way.DOWN if away is Way.UP else Way.UP)

    def isolate_gateway(self, name: str) -> None:
        for (dialer, _), relay in self._known.items():
            if dialer == name:
                for way in Way:
                    relay.hold(way)

    def mend(self) -> None:
        self._relays.mend()

    def _relay(self, dialer: str, target: str, ends: dict[str, Way]) -> str:
        """The relay's address on a link. `ends`: each node with the direction away from it."""
        relay = self._known.get((dialer, target)) or self._relays.link(target)
        self._known[dialer, target] = relay
        for node_id, away in ends.items():
            self._at_node[node_id].append((relay, away))
        return relay.address


def readdress(file: Path, places: Mapping[str, str]) -> None:
    text = file.read_text()
    for old, new in places.items():
        text = text.replace(f'"{old}"', f'"{new}"')
    write_whole(file, text)
