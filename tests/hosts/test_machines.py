"""Four machines and the operator's, set up word for word by docs/machines.md, then broken.

Each has a real systemd and a network of its own. Clients trade by OUCH and FIX while a process is
killed, a machine is parted from the others, another one loses its power and the name server falls
silent; what they received is compared with the log afterwards.
"""

import compileall
import contextlib
import json
import os
import re
import shutil
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Final

import msgspec
import pytest

from oms.check.chaos import networks
from oms.check.chaos.clients import chaos_config
from oms.check.judge import check
from oms.check.log_source import choose
from oms.config import VenueConfig
from tests.hosts import ssh
from tests.hosts.machines import PATIENCE_S, HostMachine, NameServer, Wiretap
from tests.support.booted_machine import PYTHON, SOURCE
from tests.support.procedures import ROOT, console_blocks, is_as_shown

pytestmark = [pytest.mark.integration, pytest.mark.timeout(600)]
ORDERS: Final = 100  # that have to be accepted while something is broken
NAME_MIN: Final = 5  # characters; shorter ones stand in any megabyte of ciphertext
_LINE: Final = re.compile(r"^(host\d[$#]|operator[$#]|nodes#) (.+)$", re.MULTILINE)


class Machines:
    """All five, and what an operator types there."""

    def __init__(self, machines: list[HostMachine]) -> None:
        *self.nodes, self.gateways, self.operator = machines
        self.by_name = {machine.name: machine for machine in machines[:-1]}
        self.by_name["operator"] = self.operator
        self.traded = self.operator.root / "srv/traded"

    def follow(self, title: str, page: str = "machines.md", options: str = "") -> None:
        """Type the lines under a heading of the page, each on the machines that it names."""
        chapter = re.split(
            r"\n##+ ", (ROOT / "docs" / page).read_text("utf-8").partition(f"# {title}\n")[2]
        )[0]
        chapter = chapter.replace(" --out site", f" {options} --out site")
        chapter = chapter.replace("$ oms admin reopen", "$ oms admin reopen --manual-days")
        for block in console_blocks(chapter):
            _, *pieces = _LINE.split(block)
            lines = list(zip(pieces[::3], pieces[1::3], pieces[2::3], strict=True))
            if lines[0][0] == "nodes#":
                with ThreadPoolExecutor(len(self.nodes)) as threads:
                    list(threads.map(lambda one, lines=lines: type_lines(one, lines), self.nodes))
                continue
            for prompt, command, printed in lines:
                type_lines(self.by_name[prompt[:-1]], [(prompt, command, printed)])
        for host in (*self.nodes, self.gateways):
            assert not [*host.root.rglob("admin.secret")], f"{host.name} has the owner's key"

    def status(self) -> dict[str, object]:
        """As the operator's folder has it."""
        found = json.loads(self.operator.call_as_user(f"oms status --json {OPERATOR}"))
        assert isinstance(found, dict)
        return found

    def until(self, is_so: Callable[[], bool], what: str) -> None:
        """Wait for something."""
        end_s = time.monotonic() + PATIENCE_S
        while not is_so():
            assert time.monotonic() < end_s, f"{self.words()}\n{what}: not in time"
            time.sleep(0.2)

    def words(self) -> str:
        """What processes and clients wrote last, for the reader of a failure; the essence last."""
        clients = [self.operator.root / "srv" / name for name in ("traders.log", "traded/now.json")]
        return "\n".join([
            *(machine.words() for machine in self.by_name.values()),
            *(file.read_text() for file in clients if file.exists()),
            self.operator.call_as_user(f"oms status {OPERATOR}; oms cluster health {OPERATOR}"),
        ])  # fmt: skip

    def leader(self) -> HostMachine:
        """The machine whose node accepts commands."""
        found: list[HostMachine] = []

        def look() -> bool:
            nodes = self.status()["nodes"]
            assert isinstance(nodes, list)
            found[:] = [
                machine for machine, node in zip(self.nodes, nodes, strict=True)
                if node.get("accepting")
            ]  # fmt: skip
            return bool(found)

        self.until(look, "a leader")
        return found[0]

    def seen(self, what: str) -> int:
        """What clients wrote down last."""
        return int(json.loads((self.traded / "now.json").read_text())[what])

    def until_traded(self, what: str) -> None:
        """Wait until orders are accepted though something is broken, and none of those before still
        waits. Print the longest wait.
        """
        until, now_ns = self.seen("accepted") + ORDERS, time.perf_counter_ns()
        self.until(
            lambda: self.seen("accepted") >= until and self.seen("waits_since_ns") > now_ns,
            f"trading with {what}",
        )
        print(f"{what}: an order waited for {self.seen('wait_ms')} ms at the most")

    @contextlib.contextmanager
    def broken(self, what: str) -> Iterator[None]:
        """Something is broken in the block, and whole again after it."""
        (self.traded / "begin").touch()
        yield
        healthy = f"oms cluster health --exit-when-healthy --timeout 20 {OPERATOR}"
        self.until(
            lambda: self.operator.call_as_user(healthy) == "healthy\n", f"health after {what}"
        )


OPERATOR: Final = "--cluster site/operator"


def type_lines(machine: HostMachine, lines: list[tuple[str, str, str]]) -> None:
    """One after the other; what is printed is compared where the page shows it."""
    for prompt, command, printed in lines:
        said = machine.type(command, prompt[-1])
        for beginning, addition in machine.typed_after.items():
            if command.startswith(beginning):
                machine.type(addition)
        if printed.strip():
            assert is_as_shown(printed, said), (machine.name, command, said)


def write_config(path: Path, config: VenueConfig, *, is_released: bool = False) -> None:
    """As an operator has it. Release 0.39.0 has manual days, and no key for them."""
    lines = [f"participants = {json.dumps(config.participants)}"]
    lines += [] if is_released else ["timetable = 'manual'"]
    lines.append("[capacity]")
    lines += _fields(config.capacity)
    for kind in ("instruments", "accounts", "users"):
        for item in getattr(config, kind):
            lines += [f"[[{kind}]]", *_fields(item)]
    path.write_text("\n".join(lines) + "\n")


def _fields(item: msgspec.Struct) -> list[str]:
    return [
        f"{name} = {json.dumps(value)}"
        for name, value in msgspec.structs.asdict(item).items()
        if value not in (None, "") and not isinstance(value, dict)
    ]


@pytest.fixture
def machines(tmp_path: Path) -> Iterator[tuple[Machines, NameServer]]:
    """All five, up and bare. Skips where there can be none."""
    with booted_machines(tmp_path) as booted:
        yield booted


@contextlib.contextmanager
def booted_machines(
    tmp_path: Path, prepare: Callable[[HostMachine], None] = lambda _: None
) -> Iterator[tuple[Machines, NameServer]]:
    """`prepare` is called with each machine before its boot."""
    if os.getuid() != 0:
        pytest.skip("only root can boot containers: three machines are not tried")
    if shutil.which("systemd-nspawn") is None:
        pytest.skip("no systemd-nspawn here (apt-get install systemd-container)")
    if missing := [name for name in ssh.PROGRAMS if shutil.which(name) is None]:
        pytest.skip(f"missing programs: {', '.join(missing)}")
    if why_not := networks.why_not():
        pytest.skip(f"no networks of their own here: {why_not}")
    for room in ("oms", "gateways"):  # as an installed program is; machines cannot write
        compileall.compile_dir(SOURCE / room, quiet=2)
    with contextlib.ExitStack() as ends:
        router = ends.enter_context(contextlib.closing(networks.Router()))
        made = [HostMachine(tmp_path, router, n, is_operator=n == 5) for n in (1, 2, 3, 4, 5)]
        ssh.install_ssh(made[-1], made[:-1])
        names = NameServer(made)
        ends.callback(names.close)
        for machine in made:
            prepare(machine)
            ends.callback(machine.close)
        with ThreadPoolExecutor(len(made)) as threads:
            list(threads.map(HostMachine.boot, made))
        yield Machines(made), names


def test_three_machines_trade_whatever_breaks(
    machines: tuple[Machines, NameServer], tmp_path: Path
) -> None:
    """One at a time; nothing that a client has received is lost or comes twice."""
    venue, names = machines
    begun_s = time.monotonic()
    config = chaos_config(1)
    write_config(venue.operator.root / "srv/venue.toml", config)
    with contextlib.closing(Wiretap()) as wire:
        venue.follow("Set up three hosts")
        print(f"set up and healthy after {time.monotonic() - begun_s:.0f} s")
        venue.traded.mkdir()
        venue.operator.call(
            f"cd /srv; setsid {PYTHON} -m tests.hosts.traders venue.toml traded host1 host4"
            " >traders.log 2>&1 </dev/null &"
        )
        venue.until((venue.traded / "now.json").exists, "traders")
        venue.until_traded("everything whole")
    assert b"host1" in wire.seen, "not even questions to the name server were heard"
    names_said = [one.name for one in config.users] + [one.symbol for one in config.instruments]
    names_said += [one.password for one in config.users]
    assert not [one for one in names_said if len(one) >= NAME_MIN and one.encode() in wire.seen]

    with venue.broken("a process killed"):
        leader = venue.leader()
        leader.call("systemctl kill --signal=KILL 'quorate-node@*'")
        venue.until_traded("the leader's process killed")
    with venue.broken("a network cut"):
        leader = venue.leader()
        leader.part()
        venue.until_traded("the leader's machine off the network")
        leader.join()
    with venue.broken("gateways killed"):
        venue.gateways.call("systemctl kill --signal=KILL 'quorate-gateway@*'")
        venue.until_traded("the processes of two gateways killed")
    with venue.broken("a machine off"):
        first = venue.nodes[0]  # everybody's gateways are there now
        venue.operator.call_as_user(f"oms cluster transfer n1 {OPERATOR}")
        first.lose_power()
        venue.until_traded("the machine of the leader and two gateways without power")
        first.has_power()
    with venue.broken("no name server"):
        leader = venue.leader()
        names.is_silent = True
        leader.call("systemctl kill --signal=KILL 'quorate-node@*'")
        venue.until_traded("no name server, and the leader's process killed")
        names.is_silent = False

    with venue.broken("a disk lost"):
        lost = venue.nodes[2]
        lost.type("systemctl stop quorate.target 'quorate-*'")
        lost.replace_disk()
        venue.follow("Replace a lost host", "changing-nodes.md")
        venue.until_traded("another node in the place of a lost one")
        venue.operator.call_as_user(f"oms cluster transfer n4 {OPERATOR}")
        assert venue.leader() is lost
        venue.until_traded("the new node as the leader")

    (venue.traded / "stop").touch()
    venue.until((venue.traded / "seen.json").exists, "the traders' end")
    seen = json.loads((venue.traded / "seen.json").read_text())
    assert seen["unsettled"] == 0, seen
    assert min(seen["acknowledged"], seen["by_fix"]) > 0, seen
    for machine in venue.nodes:
        machine.call("systemctl stop quorate.target")
    logs = tmp_path / "logs"
    logs.mkdir()
    for name, machine in zip(("n1", "n2", "n4"), venue.nodes, strict=True):
        (logs / name).symlink_to(machine.root / "var/lib/quorate" / name)
    verdict = check([venue.traded], choose(logs))
    assert verdict.is_clean, verdict
