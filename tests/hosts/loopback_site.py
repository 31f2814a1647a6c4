"""A venue in the layout of docs/machines.md, with one directory for each host.

The hosts are different spellings of 127.0.0.1. Files get from one directory to another only by the
manual's steps and by the commands that `oms` prints. Processes run as their systemd units run them.
"""

import os
import re
import shlex
import shutil
import subprocess
import time

from oms.cli.cluster import script
from oms.datadir.cluster_file import PORTS_OF_NODE
from oms.datadir.ports import free_ports
from tests.support import released
from tests.support.oms_command import oms_here

NODE_HOSTS = ("127.0.0.01", "127.0.0.001", "127.0.0.0001", "127.0.00.1", "127.0.000.1")
GATEWAY_HOST = "127.0.0.1"
PATIENCE_S = 90
_FOLDER = "/var/lib/quorate"
_EXITS_WITH_TEST = ["setpriv", "--pdeathsig=KILL"] if shutil.which("setpriv") else []


def oms(*words):
    """Run a command that must succeed, and return its standard output."""
    done = oms_here(*map(str, words), environment={})
    assert done.returncode == 0, f"oms {shlex.join(done.args)}\n{done.stdout}{done.stderr}"
    return done.stdout


def until(condition, what):
    deadline = time.monotonic() + PATIENCE_S
    while not (found := condition()):
        assert time.monotonic() < deadline, f"timed out while waiting for {what}"
        time.sleep(0.1)
    return found


class Site:
    def __init__(self, root, gateways, environment=None, node_count=3):
        self.root = root
        self.operator = root / "site/operator"
        self.hosts = {f"n{at + 1}": NODE_HOSTS[at] for at in range(node_count)}
        self.hosts |= dict.fromkeys(gateways, GATEWAY_HOST)
        ports = free_ports(len(self.hosts), in_a_row=PORTS_OF_NODE)
        self.ports = dict(zip(self.hosts, ports, strict=True))
        self.environment = environment or {}
        self._tree = released.ROOT
        self.processes = {}

    def install(self, tree):
        """Run this release's tree in the processes and the operator's commands from now on."""
        self._tree = tree
        self.environment = {"PYTHONPATH": str(tree)}

    @property
    def nodes(self):
        return [name for name in self.hosts if name.startswith("n")]

    @property
    def gateways(self):
        return [name for name in self.hosts if name not in self.nodes]

    def directory(self, name):
        """Return the data directory of a process's host."""
        return self.root / self.hosts[name]

    def address(self, name):
        return "127.0.0.1", self.ports[name]

    @property
    def python(self):
        return released.python_of(self._tree)

    def operate(self, *words):
        if self._tree != released.ROOT:
            words = *words, "--data", self.operator
            return released.oms(self._tree, self.root, *map(str, words))
        return oms(*words, "--cluster", self.operator)

    def on_host(self, name, *words):
        return oms(*words, "--data", self.directory(name))

    def create(self, *options, run=oms):
        """Create, distribute and format the directories. `run` can be another release's `oms`."""
        places = [
            f"--{'node' if name in self.nodes else 'gateway'}={name}={host}:{self.ports[name]}"
            for name, host in self.hosts.items()
        ]
        run("cluster", "init", *options, *places, "--out", self.operator.parent)
        first = self.gateways[0]
        for name in (*self.nodes, first):
            (self.operator.parent / name).rename(self.directory(name))
        for name in self.nodes:
            run("node", "format", "--data", self.directory(name))
        run("gateway", "format", *self.gateways, "--data", self.directory(first))

    def replace(self, old, new):
        """Lose a node's disk, and format another node on its host."""
        self.stop(old, is_killed=True)
        shutil.rmtree(self.directory(old))
        self.hosts[new], self.ports[new] = self.hosts.pop(old), self.ports.pop(old)
        self.run_printed(self.operate("cluster", "replace", old, new))
        self.on_host(new, "node", "format")

    def configure(self, name, **settings):
        """Set top-level keys in a node.toml or gateway.toml."""
        path = self.directory(name) / name / ("node.toml" if name in self.nodes else "gateway.toml")
        lines = [one for one in path.read_text().splitlines() if one.split(" ")[0] not in settings]
        added = [f"{key} = {value!r}" for key, value in settings.items()]
        path.write_text("\n".join([*added, *lines, ""]))

    def start(self, *names):
        for name in names:
            data = self.directory(name) if name in self.hosts else self.operator
            command = [self.python, "-P", "-m", "oms.service.main", "--data", data, name]
            with (self.root / f"{name}.log").open("ab") as log:
                self.processes[name] = subprocess.Popen(
                    [*_EXITS_WITH_TEST, *command], stderr=log, env=os.environ | self.environment
                )

    def stop(self, *names, is_killed=False):
        for name in names:
            if is_killed:
                self.processes[name].kill()
            else:
                self.processes[name].terminate()
        for name in names:
            self.processes.pop(name).wait(PATIENCE_S)

    def restart(self, *names):
        self.stop(*names)
        self.start(*names)
        self.wait_until_healthy()

    def wait_until_healthy(self):
        self.operate("cluster", "health", "--exit-when-healthy", "--timeout", PATIENCE_S)

    def run_printed(self, output):
        """Run the shell commands in the output of `oms`, with local paths for those of hosts."""
        for line in map(str.strip, output.replace(script.oms(""), "oms ").splitlines()):
            if found := re.fullmatch(r"ssh .* systemctl restart \S+@(\w+)\.service", line):
                self.stop(found[1])
                self.start(found[1])
            elif line.startswith("oms cluster "):
                oms(*shlex.split(line)[1:])
            elif found := re.fullmatch(rf"ssh -n root@(\S+) oms (.*) --data {_FOLDER}", line):
                oms(*found[2].split(), "--data", self.root / found[1])
            elif found := re.fullmatch(r"ssh -n root@(\S+) (.*)", line):
                _shell(found[2].replace(_FOLDER, str(self.root / found[1])))
            elif line.startswith(("scp ", "rm ")):
                local = re.sub(rf"root@(\S+):{_FOLDER}", rf"{self.root}/\1", line)
                _shell(re.sub(r"^scp( -3)?", "cp", local))

    def close(self):
        self.stop(*self.processes, is_killed=True)
        oms_here("down", "--data", str(self.operator), environment={})


def _shell(command):
    subprocess.run(["sh", "-c", command], check=True)
