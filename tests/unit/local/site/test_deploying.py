"""The deployment script can fail at any step, and never loses a key or overwrites a venue.

The programs ssh, scp and oms are stand-ins, with a directory for each host. tests/hosts runs the
script with the real ones.
"""

import itertools
import os
import shutil
import subprocess

import pytest

from oms.cli.cluster.deploy_script import deploy_script, directories_by_host
from oms.datadir.cluster_file import read_cluster
from tests.unit.local.site.folders import make

HOSTS = {"10.0.1.11": "n1", "fd00::14": "g1"}
_COUNTED = """#!/bin/sh
read -r left < "$ROOT/left"; echo $((left - 1)) > "$ROOT/left"
[ "$left" -ne 0 ] || exit 255
"""
PROGRAMS = {
    "ssh": _COUNTED + '[ "$1" = -n ] && shift\n'
    'cd "$ROOT/${1#root@}" && exec bash -c "${2//\\/var\\/lib\\/quorate/data}"\n',
    "scp": _COUNTED + 'to=${*: -1}; to=${to#root@[}; cp -r "${@:2:$#-2}" "$ROOT/${to%%]*}/data"\n',
    "oms": '#!/bin/sh\n[ "$1" = --version ] || [ "$1" = admin ] ||'
    ' { echo "$*" >> ran; touch data/venue.toml; }\n',
    "systemctl": "exit 3",
    "sync": "",
}


class Deployment:
    def __init__(self, root):
        self.root, self.site = root, root / "my site"
        (root / "bin").mkdir()
        for name, text in PROGRAMS.items():
            (root / "bin" / name).write_text(text.replace("/bin/sh", "/bin/bash"))
            (root / "bin" / name).chmod(0o700)
        self._made = root / "made"
        make(self._made, nodes=("n1=10.0.1.11",), gateways=("g1=[fd00::14]", "f1=10.0.1.11"))
        cluster = read_cluster(self._made / "n1")
        text = deploy_script(cluster, directories_by_host(cluster), str(root / "bin/oms"))
        (self._made / "deploy.sh").write_text(text)
        self.begin()

    def begin(self):
        for name in "my site", *HOSTS:
            shutil.rmtree(self.root / name, ignore_errors=True)
            (self.root / name).mkdir()
        shutil.copytree(self._made, self.site, dirs_exist_ok=True)

    def run(self, *, fails_after=-1):
        (self.root / "left").write_text(f"{fails_after}\n")
        environment = {"ROOT": str(self.root), "PATH": f"{self.root}/bin:{os.environ['PATH']}"}
        command = ["sh", str(self.site / "deploy.sh")]
        return subprocess.run(command, env=environment, capture_output=True, text=True, check=False)

    def has_all_keys(self, place, name):
        keys = (self._made / name / "keys").iterdir()
        return all((place / "keys" / key.name).exists() for key in keys)


@pytest.fixture
def deployment(tmp_path):
    return Deployment(tmp_path)


def test_a_second_run_completes_a_script_that_has_failed_at_any_step(deployment):
    for count in itertools.count():
        deployment.begin()
        has_failed = deployment.run(fails_after=count).returncode != 0
        for host, name in HOSTS.items():
            places = deployment.site / name, deployment.root / host / "data"
            assert any(deployment.has_all_keys(place, name) for place in places), count
        done = deployment.run()
        assert (done.returncode, done.stderr) == (0, ""), count
        assert sorted(path.name for path in deployment.site.iterdir()) == ["deploy.sh", "operator"]
        assert (deployment.root / "10.0.1.11/ran").read_text().splitlines()[-3:] == [
            "node format n1 --data data",
            "gateway format f1 --data data",
            "install-systemd --now --data data",
        ]
        if not has_failed:
            break
    assert count > len(HOSTS)


def test_no_host_is_changed_while_one_has_another_venue(deployment):
    (deployment.root / "fd00::14/data").mkdir()
    (deployment.root / "fd00::14/data/venue.toml").touch()
    done = deployment.run()
    assert (done.returncode, "fd00::14 contains or runs a venue" in done.stderr) == (1, True)
    assert not list((deployment.root / "10.0.1.11").iterdir())


def test_a_script_without_the_directories_starts_no_other_venue(deployment):
    for host, name in HOSTS.items():
        shutil.move(deployment.site / name, deployment.root / host / "data")
    with (deployment.root / "fd00::14/data/cluster.toml").open("a") as file:
        file.write("# A restore has other keys.")
    done = deployment.run()
    assert (done.returncode, "fd00::14 does not have this cluster's" in done.stderr) == (1, True)
    assert not list(deployment.root.glob("*/ran"))


def test_two_nodes_on_one_host_get_no_script(tmp_path):
    make(tmp_path / "site", nodes=("n1=10.0.1.11", "n2=10.0.1.11:8001", "n3=10.0.1.13"))
    assert directories_by_host(read_cluster(tmp_path / "site/n1")) is None
