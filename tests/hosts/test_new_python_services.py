"""Services move from 0.39.0 on Python 3.11 to this environment, and back, while clients trade.

The steps are those of docs/upgrades.md, Move to a new Python environment. Each machine has both
environments, and a real systemd. What the OUCH and FIX clients received is compared with the log.
"""

import json
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest

from oms.check.chaos.clients import chaos_config
from oms.check.judge import check
from oms.check.log_source import choose
from oms.runtime.release import installed_version
from tests.hosts.machines import DATA
from tests.hosts.test_machines import ORDERS, booted_machines, write_config
from tests.hosts.traders import FIX_PORT, OUCH_PORT
from tests.support import released
from tests.support.booted_machine import PYTHON, Machine, booted_machine

pytestmark = [pytest.mark.integration, pytest.mark.timeout(1_800)]
RELEASE = "0.39.0"
OLD, NEW = "/opt/earlier", "/opt/quorate"
EXPORT = "--export-to postgresql://quorate@127.0.0.1/trading"  # The exporter waits for a server.


@pytest.fixture(scope="module")
def install_old() -> Callable[[Machine], None]:
    tree = released.tree_of(RELEASE)
    python = released.python_of(tree)
    # The machines cannot write bytecode, and each process would compile every module.
    libraries = tree.parent / "venv/lib"
    compiling = [python, "-m", "compileall", "-q", "-x", "/(tests|pip|Cython|setuptools)/"]
    subprocess.run([*compiling, tree / "oms", tree / "gateways", libraries], check=True)
    return lambda machine: machine.install(OLD, python, tree)


class Traders:
    """The clients of tests/hosts/traders.py on a machine whose root directory is `root`."""

    def __init__(self, machine: Machine, root: Path, hosts: str) -> None:
        self._machine, self._folder = machine, root / "srv/traded"
        self._folder.mkdir()
        machine.call(
            f"cd /srv; setsid {PYTHON} -m tests.hosts.traders venue.toml traded {hosts}"
            " >traders.log 2>&1 </dev/null &"
        )
        machine.until((self._folder / "now.json").exists, "the traders")
        self.wait_for_orders()

    def wait_for_orders(self) -> None:
        wanted = self._read("now.json")["accepted"] + ORDERS
        self._machine.until(lambda: self._read("now.json")["accepted"] >= wanted, "further orders")

    def stop(self) -> None:
        (self._folder / "stop").touch()
        self._machine.until((self._folder / "seen.json").exists, "the traders' end")
        seen = self._read("seen.json")
        assert seen["unsettled"] == 0, seen
        assert min(seen["acknowledged"], seen["by_fix"]) > 0, seen

    def compare_with(self, logs: Path) -> None:
        verdict = check([self._folder], choose(logs))
        assert verdict.is_clean, verdict

    def _read(self, name: str) -> dict[str, int]:
        return json.loads((self._folder / name).read_text())


def environments(machine: Machine) -> list[str]:
    """Return the environment of the main process of each of Quorate's running services."""
    units = "systemctl list-units --plain --no-legend --state=running 'quorate-*' | cut -d' ' -f1"
    pids = machine.call(f"{units} | xargs -r systemctl show -P MainPID").split()
    return [machine.call(f"cat /proc/{pid}/cmdline").partition("/bin/python")[0] for pid in pids]


def test_the_services_of_one_host_move_and_return(
    install_old: Callable[[Machine], None], tmp_path: Path
) -> None:
    root = tmp_path / "machine"
    with booted_machine(tmp_path, install_old) as machine:

        def run(prefix: str, command: str) -> str:
            variables = f"export PATH={prefix}/bin:$PATH OMS_DATA={DATA}"
            output = machine.call(f"cd /srv; {variables}; {command}; echo exit code $?", 600)
            assert output.endswith("exit code 0\n"), f"{command}\n{output}{machine.words()}"
            return output

        write_config(root / "srv/venue.toml", chaos_config(1), is_released=True)
        listen = f"--listen 127.0.0.1:{OUCH_PORT} --fix-listen 127.0.0.1:{FIX_PORT}"
        run(OLD, f"oms up --config venue.toml {listen} && oms install-systemd --now")
        run(OLD, f"oms install-systemd {EXPORT} --now && oms cluster health --exit-when-healthy")
        traders = Traders(machine, root, "127.0.0.1")
        count = len(environments(machine))
        assert count >= 8

        error = run(NEW, "! oms cluster restart")
        assert f"{OLD}/bin/python" in error
        assert environments(machine) == [OLD] * count

        for prefix, version in (NEW, installed_version()), (OLD, RELEASE):
            output = run(prefix, "oms install-systemd")
            assert ("quorate-export.service still runs" in output) == (prefix == NEW)
            run(prefix, f"oms install-systemd {EXPORT} && systemctl daemon-reload")
            output = run(prefix, "oms cluster restart")
            assert output.count(f"release {version}\n") == count - 1, output
            assert ("the legs of a bracket stay open overnight" in output) == (prefix == NEW)
            run(prefix, "systemctl restart quorate-export.service")
            assert environments(machine) == [prefix] * count
            traders.wait_for_orders()
            run(prefix, "oms report check")
        traders.stop()
        run(OLD, "oms down")
    traders.compare_with(root / DATA.lstrip("/"))


def test_the_services_of_several_hosts_move_and_return(
    install_old: Callable[[Machine], None], tmp_path: Path
) -> None:
    with booted_machines(tmp_path, install_old) as (venue, _):
        operator, hosts = venue.operator, [*venue.nodes, venue.gateways]

        def select(prefix: str) -> None:
            for machine in (operator, *hosts):
                for prompt in "$#":
                    machine.type(f"export PATH={prefix}/bin:$PATH", prompt)

        def running() -> list[str]:
            return [one for machine in (operator, *hosts) for one in environments(machine)]

        select(OLD)
        write_config(operator.root / "srv/venue.toml", chaos_config(1), is_released=True)
        # The election timeout is long, because five machines share the cores of one.
        change = f"sed -i '1i election_timeout_ms = 2000' {DATA}/n?/node.toml"
        operator.typed_after["sh site/deploy.sh"] = " && ".join(
            f"ssh -n root@{node.name} \"{change} && systemctl restart 'quorate-node@*'\""
            for node in venue.nodes
        )
        venue.follow("Set up three hosts")
        venue.follow("Run the trading schedule and the reporting process")
        traders = Traders(operator, operator.root, "host1 host4")
        assert running() == [OLD] * 9

        # The changelog's step for clients without TLS. The rollback leaves the files in place.
        operator.type("touch site/operator/private-network")
        for host in hosts[1:]:
            host.type(f"touch {DATA}/private-network")

        for prefix, version in (NEW, installed_version()), (OLD, RELEASE):
            select(prefix)
            renew = "oms install-systemd --data {} && systemctl daemon-reload"
            operator.type(renew.format("site/operator"), "#")
            for host in hosts[1:]:
                host.type(renew.format(DATA))
            if prefix == NEW:  # One host that has been left out stops the script at its start.
                error = operator.type("oms cluster restart --steps > restart.sh && ! sh restart.sh")
                assert f"{DATA}/private-network" in error
                hosts[0].type(f"touch {DATA}/private-network")
                assert f"{OLD}/bin/python" in operator.type("! sh restart.sh")
                assert running() == [OLD] * 9
            hosts[0].type(renew.format(DATA))
            venue.follow("Upgrade on several hosts", "upgrades.md")
            assert running() == [prefix] * 9
            assert operator.type("oms status").count("\nrelease ") == 1
            assert f"\nrelease {version}: " in operator.type("oms status")
            traders.wait_for_orders()
            operator.type("oms report check")

        traders.stop()
        logs = tmp_path / "logs"
        logs.mkdir()
        for name, machine in zip(("n1", "n2", "n3"), venue.nodes, strict=True):
            machine.type("systemctl stop quorate.target system-quorate.slice")
            (logs / name).symlink_to(machine.volume / name)
        traders.compare_with(logs)
