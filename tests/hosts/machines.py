"""Machines with a network of their own each, a router between them, and a name server.

Used by test_machines.py. Each has its own files, a real systemd as its first process and an address
that the others know by its name alone. The router can part a machine from all others; the name
server can fall silent. Nothing of this machine's own network is touched
(oms/check/chaos/networks.py).

As on a real Debian host, a machine resolves its own name to 127.0.1.1, and has an ordinary user who
may use sudo. The data directory is a mount point, except on the operator's machine.
"""

import contextlib
import os
import shlex
import shutil
import signal
import socket
import ssl
import subprocess
import threading
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

from oms.check.chaos.networks import Router
from tests.support.booted_machine import PATH, Machine

PATIENCE_S: Final = 120.0
USER: Final = "olga"
USER_ID: Final = 1000
DATA: Final = "/var/lib/quorate"
_PARTED: Final = "200"  # the preference of the router's rules that lose packets
_MASKED: Final = (  # what a machine that nobody sits at has no use for
    "getty.target", "systemd-ask-password-wall.path", "systemd-logind.service",
    "systemd-update-utmp-runlevel.service", "systemd-user-sessions.service",
)  # fmt: skip
_ANSWER: Final = bytes.fromhex("c00c 0001 0001 00000001 0004")  # of the name asked for: A, IN, 1 s
_ANY: Final = 3  # ETH_P_ALL: packets of every protocol
_ADDRESS: Final = b"\0\1\0\1"  # of a question: A, IN
_HOSTS: Final = """\
127.0.0.1 localhost
127.0.1.1 {name}
::1 localhost ip6-localhost ip6-loopback
ff02::1 ip6-allnodes
ff02::2 ip6-allrouters
"""
_SUDOERS: Final = f"""\
Defaults env_reset
Defaults secure_path="/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
root ALL=(ALL:ALL) ALL
{USER} ALL=(ALL:ALL) NOPASSWD: ALL
"""


class HostMachine(Machine):
    """One of several."""

    def __init__(self, folder: Path, router: Router, number: int, *, is_operator: bool) -> None:
        """`number`: from 1; its address has it, and its name."""
        self.is_operator = is_operator
        self.name = f"host{number}"
        self.root = folder / self.name
        self.address = f"10.77.{number}.2"
        self._side = f"router{number}"
        self._network = router.make(number)[1].partition("=")[2]
        self._exports = {"$": "", "#": ""}
        self.typed_after: dict[str, str] = {}  # A test's additions to the commands of the manual.
        self._is_on = False
        super().__init__(self.root)
        system = self.root / "etc/systemd/system"
        (system / "default.target").unlink()
        (system / "default.target").symlink_to("/usr/lib/systemd/system/multi-user.target")
        for unit in _MASKED:
            (system / unit).symlink_to("/dev/null")
        (self.root / "var/lib").mkdir()
        (self.root / "etc/machine-id").write_text(f"{os.getpid() * 10 + number:032x}\n")
        asks = f"nameserver 10.77.{number}.1\noptions timeout:1 attempts:2\n"
        (self.root / "etc/resolv.conf").write_text(asks)
        (self.root / "etc/hosts").write_text(_HOSTS.format(name=self.name))
        (self.root / "etc/nsswitch.conf").write_text("hosts: files dns\n")
        self.home = self.root / "home" / USER
        self._add_user()
        self.volume = self.root / DATA.lstrip("/")
        if not is_operator:
            self.replace_disk()

    def _add_user(self) -> None:
        etc = self.root / "etc"
        with (etc / "passwd").open("a") as users, (etc / "group").open("a") as groups:
            users.write(f"{USER}:x:{USER_ID}:{USER_ID}::/home/{USER}:/bin/bash\n")
            groups.write(f"{USER}:x:{USER_ID}:\n")
        (etc / "sudoers").write_text(_SUDOERS)
        (etc / "sudoers").chmod(0o440)
        (etc / "pam.d").mkdir()
        (etc / "pam.d/sudo").write_text(
            "".join(f"{kind} required pam_permit.so\n" for kind in ("auth", "account", "session"))
        )
        self.home.mkdir(parents=True)
        give_to_user(self.home)
        give_to_user(self.root / "srv")

    def replace_disk(self) -> None:
        """Leave the data volume as mkfs does. The machine may be on or off."""
        self.volume.mkdir(exist_ok=True)
        for path in self.volume.iterdir():
            if path.is_dir():
                shutil.rmtree(path)
            else:
                path.unlink()
        (self.volume / "lost+found").mkdir(mode=0o700)
        os.chown(self.volume, 0, 0)
        self.volume.chmod(0o755)

    def _nspawn(self, *arguments: str) -> list[str]:
        said = {
            "--private-network": f"--network-namespace-path={self._network}",
            f"--machine=quorate-{os.getpid()}": f"--machine={self.name}-{os.getpid()}",
        }
        words = [said.get(word, word) for word in super()._nspawn()]
        if not self.is_operator:
            words.append(f"--bind={self.volume}:{DATA}")
        return [*words, f"--hostname={self.name}", "--resolv-conf=off", *arguments]

    def call_as_user(self, command: str, patience_s: float = PATIENCE_S) -> str:
        """Return what a command of the ordinary user prints in /srv, even if the command fails."""
        return self.call(
            f"cd /srv; setpriv --reuid={USER_ID} --regid={USER_ID} --clear-groups"
            f" env -i HOME=/home/{USER} USER={USER} LANG=C.UTF-8 PATH={PATH}"
            f" bash -c {shlex.quote(command)}",
            patience_s,
        )

    def type(self, command: str, prompt: str = "") -> str:
        """What one line of its terminal prints; variables stay. Raises: AssertionError.

        The prompt `$` is the ordinary user's, and `#` is root's. The default is `$` on the
        operator's machine, and `#` on the others.
        """
        prompt = prompt or ("$" if self.is_operator else "#")
        if command.startswith("export "):
            self._exports[prompt] += f"{command}; "
            return ""
        call = self.call if prompt == "#" else self.call_as_user
        line = f"cd /srv; {self._exports[prompt]}{command}\necho exit code $?"
        said = call(line, 5 * PATIENCE_S)
        said, _, code = said.rpartition("exit code ")
        assert code == "0\n", f"{self.name}: {command}\n{said}exit code {code}{self.words()}"
        return said

    def part(self) -> None:
        """Nothing reaches it, nothing leaves it; connections stand."""
        _ip("rule", "add", "pref", _PARTED, "iif", self._side, "blackhole")
        _ip("rule", "add", "pref", _PARTED, "to", self.address, "blackhole")

    def join(self) -> None:
        """The network is whole again."""
        _ip("rule", "del", "pref", _PARTED, "iif", self._side)
        _ip("rule", "del", "pref", _PARTED, "to", self.address)

    @contextlib.contextmanager
    def cut_from(self, other: "HostMachine") -> Iterator[None]:
        """Lose all packets between two machines for the duration of the block."""
        ways = [("iif", self._side, "to", other.address), ("iif", other._side, "to", self.address)]
        for way in ways:
            _ip("rule", "add", "pref", _PARTED, *way, "blackhole")
        yield
        for way in ways:
            _ip("rule", "del", "pref", _PARTED, *way)

    def boot(self) -> None:
        """Switch it on."""
        self._is_on = True
        super().boot()

    def lose_power(self) -> None:
        """All of it ends at once, and no connection is closed."""
        self.part()
        self.close()

    def close(self) -> None:
        """Pull its plug."""
        if not self._is_on:
            return
        self._is_on = False
        if not hasattr(self, "_process"):  # The boot was skipped.
            return
        if self._init:
            os.kill(int(self._init), signal.SIGKILL)
        else:
            self._process.terminate()
        self._process.wait(PATIENCE_S)
        self._said.close()

    def has_power(self) -> None:
        """It starts again, with what was on its disk."""
        self.join()
        self.boot()


class NameServer:
    """Knows the machines; on every address of the router."""

    def __init__(self, machines: Sequence[HostMachine]) -> None:
        self.is_silent = False
        self.silent_names: set[bytes] = set()
        self._known = {machine.name.encode(): machine.address for machine in machines}
        self._door = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self._door.bind(("0.0.0.0", 53))  # in the router's own network
        self._thread = threading.Thread(target=self._serve)
        self._thread.start()

    def _serve(self) -> None:
        while True:
            question, sender = self._door.recvfrom(512)
            if not question:
                return
            if not self.is_silent and question[13 : 13 + question[12]] not in self.silent_names:
                with contextlib.suppress(OSError):  # the asker is off the network by now
                    self._door.sendto(self._answer(question), sender)

    def _answer(self, question: bytes) -> bytes:
        """RFC 1035: the question again, and the address if it is asked for and known."""
        end = question.index(b"\0", 12) + 5
        address = self._known.get(question[13 : 13 + question[12]])
        has_answer = address is not None and question[end - 4 : end] == _ADDRESS
        code = 0x8180 if address is not None else 0x8183
        head = question[:2] + code.to_bytes(2, "big") + bytes((0, 1, 0, has_answer, 0, 0, 0, 0))
        answer = _ANSWER + socket.inet_aton(address) if address and has_answer else b""
        return head + question[12:end] + answer

    def close(self) -> None:
        """End its thread."""
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as last:
            last.sendto(b"", ("127.0.0.1", 53))
        self._thread.join()
        self._door.close()


class Wiretap:
    """All that goes from one machine to another, as the router sees it."""

    def __init__(self) -> None:
        self.seen = bytearray()
        self._packets = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(_ANY))
        self._packets.settimeout(0.1)
        self._is_over = False
        self._thread = threading.Thread(target=self._listen)
        self._thread.start()

    def _listen(self) -> None:
        while not self._is_over:
            with contextlib.suppress(TimeoutError):
                self.seen += self._packets.recv(1 << 16)

    def close(self) -> None:
        """Listen no longer."""
        self._is_over = True
        self._thread.join()
        self._packets.close()


def trusting(*hosts: HostMachine) -> ssl.SSLContext:
    """Trust the issuers of these hosts' certificates. The test's process cannot resolve names."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    for host in hosts:
        for file in host.volume.glob("keys/tls-*.pem"):
            context.load_verify_locations(file)
    return context


def give_to_user(path: Path) -> None:
    """Make the ordinary user the owner of a file, or of a directory with its contents."""
    for one in (path, *path.rglob("*")):
        os.chown(one, USER_ID, USER_ID)


def _ip(*words: str) -> None:
    subprocess.run(["ip", *words], check=True)
