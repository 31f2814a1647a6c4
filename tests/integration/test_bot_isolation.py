"""A bot changes no original file in a drill, and reaches no daemon that could start it."""

import os
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest

from oms.drill.workspace import Workspace
from oms.errors import InvalidArgument
from oms.testvenue.bots import launch, launchers
from tests.integration.test_run_bot import needs_namespaces

pytestmark = [pytest.mark.integration, needs_namespaces]

NO_GATEWAY = [("127.0.0.1", 0)], ("", "")
FILES = ("state", ".venv/bin/tool", "lib/node_modules/one")
TWO_STARTS = """
import sys
from pathlib import Path
from oms.drill.workspace import Workspace
from oms.testvenue.bots import launch
own, folder = map(Path, sys.argv[1:3])
workspace = Workspace(own, [], can_mount=True)
workspace.copy_to(folder / "program")
access = launch.Access(temporary=folder, cover=workspace.cover(folder / "program"))
for script in sys.argv[3:]:
    launch.start(["sh", "-ec", script], [("127.0.0.1", 0)], ("", ""), access).forward()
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


def output_of(script, access=launch.HTTP_ONLY):
    bot = launch.start(["sh", "-c", script], *NO_GATEWAY, access, is_captured=True)
    bot.forward()
    return bot.process.communicate()[0].decode()


def test_an_ordinary_users_program_reaches_only_the_copy_by_any_path(own, tmp_path):
    before, link, bound = contents(own), tmp_path / "link", tmp_path / "bound"
    link.symlink_to(own)
    bound.mkdir()
    writes = f"for at in . '{own}' {link} {bound}; do echo new >> \"$at/state\"; done"
    writes += "; touch added; echo new > .venv/bin/tool; rm -r lib/node_modules/one"
    reads = "cat state .venv/bin/tool"
    with_bind_mount = ["unshare", "-rm", "sh", "-ec", f"mount --bind '{own}' {bound}; \"$@\"", "sh"]
    as_user = ["unshare", "--map-user=1000", "--map-group=1000"]
    program = [sys.executable, "-c", TWO_STARTS, own, tmp_path / "scenario", writes, reads]
    printed = subprocess.check_output([*with_bind_mount, *as_user, *program], text=True)
    assert printed.split() == ["old", *["new"] * 5]
    assert contents(own) == before


def test_packages_are_read_only_without_overlays(own, tmp_path, monkeypatch):
    text = (launch._HERE / "inside.py").read_text()
    (tmp_path / "inside.py").write_text(text.replace(',userxattr"', ',unknown"'))
    monkeypatch.setattr(launch, "_HERE", tmp_path)
    workspace, copy = Workspace(own, [], can_mount=True), tmp_path / "scenario" / "program"
    workspace.copy_to(copy)
    access = launch.Access(cover=workspace.cover(copy))
    assert output_of("cat .venv/bin/tool; rm .venv/bin/tool", access).startswith("old\nrm:")
    assert (own / ".venv/bin/tool").read_text() == "old\n"


def test_the_temporary_files_can_be_inside_the_directory(own):
    script = 'echo new > state; grep -c BEGIN "$QUORATE_CA_FILE"'
    program = [sys.executable, "-c", TWO_STARTS, own, own / "tmp" / "scenario", script]
    assert int(subprocess.check_output(program)) > 0
    assert (own / "state").read_text() == "old\n"


def test_files_that_cannot_be_protected_are_announced_and_then_listed(own, tmp_path):
    assert not Workspace(own, [], can_mount=True).limitation
    (tmp_path / "hard").hardlink_to(own / "state")
    linked, unmounted = Workspace(own, [], can_mount=True), Workspace(own, [own / "report"])
    assert "hard links" in linked.limitation
    assert "absolute paths" in unmounted.limitation
    assert linked.changed_files() == unmounted.changed_files() == []
    for path in tmp_path / "hard", own / "added", own / "report":
        path.write_text("changed")
    (own / ".venv/bin/tool").unlink()
    assert linked.changed_files() == [own / "state"]
    assert unmounted.changed_files() == [own / ".venv/bin/tool", own / "added", own / "state"]


@pytest.mark.parametrize(
    ("variable", "value", "name"),
    [
        ("TMUX_TMPDIR", "{}", f"tmux-{os.getuid()}/default"),
        ("TMUX", "{}/own,123,0", "own"),
        ("SCREENDIR", "{}", "123.bot"),
        ("HOME", "{}", ".pm2/rpc.sock"),
        ("DOCKER_HOST", "unix://{}/engine", "engine"),
        ("XDG_RUNTIME_DIR", "{}", "systemd/private"),
    ],
)
def test_a_daemons_socket_is_hidden_and_other_sockets_are_not(variable, value, name, monkeypatch):
    with (
        tempfile.TemporaryDirectory() as directory,
        socket.socket(socket.AF_UNIX) as daemon,
        socket.socket(socket.AF_UNIX) as database,
    ):
        paths = Path(directory, name), Path(directory, "database", "socket")
        for server, path in zip((daemon, database), paths, strict=True):
            path.parent.mkdir(exist_ok=True)
            server.bind(str(path))
            server.listen()
        monkeypatch.setenv(variable, value.format(directory))
        code = "import socket, sys; print(not socket.socket(1).connect_ex(sys.argv[1]))"
        script = "; ".join(f"{sys.executable} -IS -c '{code}' {path}" for path in paths)
        assert output_of(script).split() == ["False", "True"]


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
