"""A bot changes none of the user's files, and reaches none of the user's sockets or daemons."""

import contextlib
import os
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest

from oms.errors import InvalidArgument, InvalidConfiguration
from oms.testvenue.bots import file_plan, launch, launchers
from oms.testvenue.bots.private_copy import kept_copy, temporary_copy
from tests.integration.test_run_bot import needs_namespaces
from tests.support.restricted import restricted

pytestmark = [pytest.mark.integration, needs_namespaces]
needs_root = pytest.mark.skipif(os.getuid() != 0, reason="only root can give files away")

NO_GATEWAY = [("127.0.0.1", 0)], ("", "")
FILES = ("state", ".venv/bin/tool", "lib/node_modules/one", "data/trades")
STARTS = """
import sys
from pathlib import Path
from oms.testvenue.bots import launch
from oms.testvenue.bots.private_copy import kept_copy
own, kept = map(Path, sys.argv[1:3])
for script in sys.argv[3:]:
    with kept_copy(kept) as copy:
        command, access = ["sh", "-ec", script], launch.Access(copy=copy)
        bot = launch.start(command, [("127.0.0.1", 0)], ("", ""), access, directory=own)
        assert bot.forward() == 0
"""


@pytest.fixture
def own(tmp_path):
    root = tmp_path / "my bot, 1:2"
    for name in FILES:
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text("old\n")
    return root


def contents(root):
    return {one: one.read_text() for one in root.rglob("*") if one.is_file()}


def output_of(script, access=launch.HTTP_ONLY, directory=None):
    command = ["sh", "-c", script]
    bot = launch.start(command, *NO_GATEWAY, access, directory=directory, is_captured=True)
    bot.forward()
    return bot.process.communicate()[0].decode()


@pytest.mark.parametrize("mounted", ["../bound", "data"])  # A mount in `own` splits the directory.
def test_an_ordinary_users_bot_continues_its_copy_and_changes_no_original(own, tmp_path, mounted):
    (tmp_path / "bound").mkdir()
    (tmp_path / "link").symlink_to(own)
    (tmp_path / "hard").hardlink_to(own / "state")
    before, name = contents(tmp_path), f"quorate-test-{os.getpid()}"
    added = [f"{place}/{name}" for place in (own, "/tmp", "/var/tmp", "/dev/shm", Path.home())]
    writes = [f"echo added > '{path}'" for path in added]
    writes += [f"echo new >> '{path}/state'" for path in (".", own, "../link")]
    writes += ["echo new > ../hard", f"echo new > {mounted}/trades", "rm lib/node_modules/one"]
    writes += ["echo new > .venv/bin/new; mv .venv/bin/new .venv/bin/tool"]
    reads = ["ls lib/node_modules", f"cat state {mounted}/trades .venv/bin/tool"]
    reads += [f"cat '{path}'" for path in added]
    mount = f"cd '{own}'; mount --bind data {mounted}; cd -; \"$@\""
    with tempfile.TemporaryDirectory() as kept:
        program = [sys.executable, "-c", STARTS, own, kept, ";".join(writes), ";".join(reads)]
        command = [
            "unshare",
            "-rm",
            "sh",
            "-ec",
            mount,
            "sh",
            *restricted("ordinary-user", *program),
        ]
        printed = subprocess.check_output(command, text=True).partition("\n")[2]
        assert Path(f"{kept}/files{own}/state").read_text() == "old\nnew\nnew\nnew\n"
    assert printed.split() == ["old", *["new"] * 5, *["added"] * 5]
    assert contents(tmp_path) == before
    assert not any(map(os.path.lexists, added))


@needs_root
@pytest.mark.parametrize("is_root", [True, False])
def test_a_bot_writes_among_the_files_of_other_users_and_groups(own, tmp_path, is_root):
    with tempfile.TemporaryDirectory(dir="/var/tmp") as other:
        database = Path(other, "bot", "database")
        database.parent.mkdir()
        database.write_text("old\n")
        Path(other).chmod(0o755)
        os.chown(other, 1234, 1234)  # The user's directory is in another's, as in /var/lib.
        os.chown(own / "data", 1234, 1234)
        os.chown(own / "state", 0, 1234)
        before = contents(own) | contents(Path(other))
        paths = f"{database} state data/added"
        script = f"for path in {paths}; do echo new >> $path; done; cat {paths}"
        program = [sys.executable, "-c", STARTS, own, tmp_path / "kept", script]
        command = program if is_root else restricted("ordinary-user", *program)
        printed = subprocess.check_output(command, text=True)
        assert printed.split() == ["old", "new", "old", "new", "new"]
        assert contents(own) | contents(Path(other)) == before


def test_a_file_without_a_replica_is_read_only(own, monkeypatch):
    mounts = file_plan.read_mounts() | {own / "data": "ext4"}
    monkeypatch.setattr(file_plan, "read_mounts", lambda: mounts)
    monkeypatch.setattr(file_plan, "REPLICA_BYTES_MAX", len("old\n"))
    script = "echo new >> state; cat state"
    assert output_of(script, directory=own) == "old\nnew\n"
    monkeypatch.setattr(file_plan, "REPLICA_BYTES_MAX", len("old\n") - 1)
    assert output_of(script, directory=own).endswith("Read-only file system\nold\n")


def test_a_directory_without_an_overlay_is_never_the_original(own, tmp_path, monkeypatch):
    mounts = file_plan.read_mounts() | {own / "data": "vfat"}
    monkeypatch.setattr(file_plan, "read_mounts", lambda: mounts)
    text = (launch._HERE / "inside.py").read_text()
    refusal = "    work.mkdir()\n    if upper.endswith('/data'): raise OSError(22, '')\n"
    (tmp_path / "inside.py").write_text(text.replace("    work.mkdir()\n", refusal))
    monkeypatch.setattr(launch, "_HERE", tmp_path)
    printed = output_of("ls data; echo new > data/trades", directory=own)
    assert printed.endswith("data/trades: Read-only file system\n")
    assert len(printed.splitlines()) == 1
    with pytest.raises(InvalidConfiguration, match=r"cannot mount an overlay for .*/data"):
        output_of("", directory=own / "data")
    for shared in own / "data", own / "data/trades":
        access = launch.Access(shared=[shared])
        assert output_of("cat data/trades", access, directory=own) == "old\n"


def test_only_the_shared_paths_change(own, tmp_path):
    (tmp_path / "link").symlink_to(own / "data")
    before, access = contents(own), launch.Access(shared=[own / "state", tmp_path / "link"])
    script = "for path in state data/added .venv/bin/tool; do echo new > $path; done"
    assert output_of(script, access, own) == ""
    assert contents(own) == before | {own / "state": "new\n", own / "data/added": "new\n"}
    with pytest.raises(InvalidArgument, match=r"cannot share .*missing: No such file"):
        output_of("", launch.Access(shared=[own / "missing"]))


CONNECTS = """
import socket, sys
own = socket.socket(socket.AF_UNIX)
own.bind("own")
own.listen()
for address in ["own", *sys.argv[1:]]:
    print(not socket.socket(socket.AF_UNIX).connect_ex(address.replace("@", "\\0")))
"""


@pytest.mark.parametrize("is_split", [False, True])
def test_a_bot_reaches_only_its_own_and_the_shared_sockets(monkeypatch, is_split):
    with contextlib.ExitStack() as stack:
        folders = [
            stack.enter_context(tempfile.TemporaryDirectory(dir=parent))
            for parent in ("/tmp", "/var/tmp", "/dev/shm")
        ]
        if is_split:
            mounts = file_plan.read_mounts() | {Path(one, "mount"): "ext4" for one in folders}
            monkeypatch.setattr(file_plan, "read_mounts", lambda: mounts)
        shared = f"{folders[0]}/shared"
        addresses = [shared, f"@{shared}", *(f"{one}/database" for one in folders)]
        for address in addresses:
            server = stack.enter_context(socket.socket(socket.AF_UNIX))
            server.bind(address.replace("@", "\0"))
            server.listen()
        script = f"{sys.executable} -IS -c '{CONNECTS}' {' '.join(addresses)}"
        printed = output_of(script, launch.Access(shared=[Path(shared)]), Path(folders[0]))
        assert printed.split() == ["True", "True", *["False"] * 4]


def test_a_kept_copy_has_one_bot_and_no_other_files(own, tmp_path):
    with kept_copy(tmp_path / "kept"), pytest.raises(InvalidArgument, match="another running bot"):
        kept_copy(tmp_path / "kept").__enter__()
    with pytest.raises(InvalidArgument, match="contains other files"):
        kept_copy(own).__enter__()


def test_a_copy_is_not_stored_on_a_containers_overlay(tmp_path, monkeypatch):
    mounts = file_plan.read_mounts() | {tmp_path: "overlay"}
    monkeypatch.setattr(file_plan, "read_mounts", lambda: mounts)
    with temporary_copy(tmp_path) as copy:
        assert copy.directory.parent == Path("/dev/shm").resolve()
        script = "echo new > state; cat state"
        assert output_of(script, launch.Access(copy=copy), tmp_path) == "new\n"
    with pytest.raises(InvalidArgument, match="--copy"):
        kept_copy(tmp_path / "kept").__enter__()


@pytest.mark.parametrize(
    "line",
    ["tmux -S own new", "env A=1 nohup screen -dm", "timeout 9s docker run", "npx pm2 start"],
)
def test_a_known_launcher_is_rejected(line):
    with pytest.raises(InvalidArgument, match="outside the isolation"):
        launchers.check_command(line.split())


def test_a_script_cannot_use_a_launcher_but_a_program_may_have_its_name(tmp_path, monkeypatch):
    (tmp_path / "bin").mkdir()
    for path in tmp_path / "bin" / "pm2", tmp_path / "screen":
        path.write_text("#!/bin/sh\nexit 7\n")
        path.chmod(0o700)
    monkeypatch.setenv("PATH", str(tmp_path / "bin"), prepend=os.pathsep)
    printed = output_of(f"pm2 start; {tmp_path}/bin/pm2 start")
    assert printed.count("error: pm2 has a daemon") == 2
    assert launch.start([str(tmp_path / "screen")], *NO_GATEWAY).forward() == 7


def test_a_command_that_never_connects_gets_a_warning():
    program = f"from oms.testvenue.bots import launch; launch.run(['true'], *{NO_GATEWAY})"
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, check=True)
    assert b"warning: the command exited without connecting" in done.stderr
