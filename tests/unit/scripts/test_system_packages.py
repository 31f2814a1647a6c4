"""No script calls sudo unless the user has agreed, even if sudo would not ask for a password."""

import os
import pty
import shutil
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[3]
INSTALL = "apt-get -q -o DPkg::Lock::Timeout=120 install -y --no-install-recommends faketime"
REAL_PROGRAMS = ("bash", "dirname", "env", "sed", "sleep", "tail", "true")
PRESENT = (
    "curl", "openssl", "ip", "chromedriver", "promtool", "systemd-nspawn", "tshark", "initdb",
    "docker-compose", "ssh", "dropbear", "nginx", "haproxy",
)  # fmt: skip


class Clone:
    """scripts/test on a host that lacks faketime. Every other program only logs its call."""

    def __init__(self, path):
        self.path = path
        self.log = path / "calls"
        self.log.touch()
        (path / "scripts").mkdir()
        for name in ("test", "system_packages.sh", "selection.py"):
            shutil.copy(ROOT / "scripts" / name, path / "scripts")
        logs_its_call = f'echo "${{0##*/}} $*" >>{self.log}'
        for name in ("scripts/setup", "bin/apt-get"):
            self.add(name, logs_its_call)
        selects = f'[ "$1" != scripts/selection.py ] || exec "{sys.executable}" -S "$@"'
        self.add(".venv/bin/python", f"{selects}\n{logs_its_call}")
        self.add("tests/quick.txt", "")
        self.add("tests/integration/test_clocks.py", 'which("faketime")')
        self.add("bin/sudo", f'echo sudo >>{self.log}; shift; exec "$@"')
        self.add("bin/id", "echo 1000")
        for name in PRESENT:
            self.add(f"bin/{name}", "")
        for name in REAL_PROGRAMS:
            (path / "bin" / name).symlink_to(shutil.which(name))

    def add(self, name, body):
        program = self.path / name
        program.parent.mkdir(parents=True, exist_ok=True)
        program.write_text(f"#!/bin/sh\n{body}\n")
        program.chmod(0o755)

    def run(self, *options, typed=None, selection=("tests/integration",)):
        terminal, other_end = pty.openpty()
        try:
            os.write(terminal, typed or b"")
            return subprocess.run(
                [self.path / "scripts/test", *options, *selection],
                env={"PATH": str(self.path / "bin")},
                stdin=other_end if typed else subprocess.DEVNULL,
                stderr=other_end if typed else subprocess.STDOUT,
                stdout=subprocess.PIPE,
                text=True,
                check=False,
            )
        finally:
            os.close(terminal)
            os.close(other_end)

    @property
    def calls(self):
        return self.log.read_text().splitlines()

    @property
    def has_run_pytest(self):
        return any(call.startswith("python -m pytest") for call in self.calls)


@pytest.fixture
def clone(tmp_path):
    return Clone(tmp_path)


@pytest.mark.parametrize(
    ("options", "typed"), [((), None), ((), b"n\n"), ((), b"\n"), (("--no-system",), b"y\n")]
)
def test_without_agreement_the_command_is_only_printed(clone, options, typed):
    done = clone.run(*options, typed=typed)
    assert "apt-get install -y --no-install-recommends faketime" in done.stdout
    assert not [call for call in clone.calls if call.startswith(("sudo", "apt-get"))]
    assert clone.has_run_pytest
    assert done.returncode == 0


@pytest.mark.parametrize(
    ("options", "typed"), [((), b"y\n"), (("--install-system-packages",), None)]
)
def test_with_agreement_the_package_is_installed_and_named(clone, options, typed):
    done = clone.run(*options, typed=typed)
    assert "installing the system packages faketime" in done.stdout
    assert "sudo" in clone.calls
    assert INSTALL in clone.calls


def test_root_installs_without_sudo(clone):
    clone.add("bin/id", "echo 0")
    assert "installing the system packages faketime" in clone.run().stdout
    assert INSTALL in clone.calls
    assert "sudo" not in clone.calls


def test_a_strict_run_fails_if_a_package_cannot_be_installed(clone):
    clone.add("bin/apt-get", "echo 'E: no network'; exit 100")
    done = clone.run("--strict", "--install-system-packages")
    assert done.returncode == 1
    assert "E: no network" in done.stdout
    assert not clone.has_run_pytest


@pytest.mark.parametrize("is_strict", [False, True])
def test_a_fix_engine_that_does_not_build_fails_only_a_strict_run(clone, is_strict):
    for name in ("faketime", "mvn"):
        clone.add(f"bin/{name}", "")
    clone.add("bin/go", "echo 'main.go:1: syntax error'; exit 1")
    (clone.path / "tests/fix_peers/quickfixgo").mkdir(parents=True)
    (clone.path / "tests/bot_peers").mkdir()
    done = clone.run("--all", *["--strict"] * is_strict)
    assert "main.go:1: syntax error" in done.stdout
    assert done.returncode == is_strict
    assert clone.has_run_pytest != is_strict


@pytest.fixture
def without_servers(clone):
    for name in ("promtool", "initdb", "nginx", "haproxy"):
        (clone.path / "bin" / name).unlink()
    for name in ("mkdir", "rm"):
        (clone.path / "bin" / name).symlink_to(shutil.which(name))
    clone.add("tests/unit/test_plain.py", "")
    clone.add("tests/unit/test_alerts.py", "from tests.support.prometheus import program")
    return clone


def test_a_selection_gets_only_the_tools_that_it_uses(without_servers):
    clone = without_servers
    clone.run("--strict", "--install-system-packages", selection=["tests/unit/test_plain.py"])
    assert [call.split()[:2] for call in clone.calls] == [["setup", "--quick"], ["python", "-m"]]
    clone.run("--install-system-packages", selection=["tests/unit"])
    downloads = [call for call in clone.calls if call.startswith("apt-get")]
    assert downloads == ["apt-get -qq download prometheus"]


@pytest.mark.parametrize("options", [[], ["--all"], ["--release"], ["--strict"]])
def test_no_system_downloads_no_server(without_servers, options):
    done = without_servers.run("--no-system", *options, selection=["tests/unit"])
    assert "does not download Prometheus" in done.stdout
    assert not [call for call in without_servers.calls if call.startswith("apt-get")]
    assert done.returncode == (options == ["--strict"])


def test_the_quick_list_runs_only_its_entries_and_needs_no_package(clone):
    (clone.path / "tests/quick.txt").write_text("# A comment.\ntests/a.py\n\ntests/b.py::test[1]\n")
    assert clone.run("--strict", "--install-system-packages", selection=()).returncode == 0
    assert [call.split()[0] for call in clone.calls] == ["setup", "python"]
    assert clone.calls[-1].endswith("--strict-skips tests/a.py tests/b.py::test[1]")
    assert clone.calls[0].startswith("setup --quick")


def test_the_ci_list_continues_after_a_failure_in_the_quick_environment(clone):
    for name in ("faketime", "go", "mvn", "rm"):
        clone.add(f"bin/{name}", "")
    clone.add("tests/fix_peers/quickfixgo/main.go", "")
    clone.add("tests/bot_peers/main.go", "")
    (clone.path / "tests/quick.txt").write_text("tests/a.py\n")
    clone.add("build/quick-venv/bin/python", f'echo "quick $*" >>{clone.log}; exit 1')
    assert clone.run("--all", selection=()).returncode == 1
    setup, environment, quick, rest, budget = clone.calls
    assert setup == "setup --test --keep-debug"
    assert environment.endswith("quick_environment build/quick-venv")
    assert quick.endswith("--strict-skips --write-costs=build/costs/quick.json tests/a.py")
    assert rest.endswith("--without-quick --without-release --write-costs=build/costs/rest.json")
    assert budget.endswith("budget check")


@pytest.mark.parametrize(
    "options", [("--all", "--release"), ("--release", "--new-seeds"), ("--release-status", "tests")]
)
def test_options_that_would_have_no_effect_are_rejected(clone, options):
    assert clone.run(*options, selection=()).returncode == 2
    assert not clone.calls


def test_the_release_run_installs_the_compiler_for_macos(clone):
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
    extras = project["optional-dependencies"]
    [extra] = [name for name, packages in extras.items() if "ziglang" in " ".join(packages)]
    clone.run("--release", "--no-system", selection=())
    assert f"setup --{extra} --no-system" in clone.calls
