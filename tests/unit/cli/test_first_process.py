"""As PID 1, a node stops at SIGTERM in each of the three programs of its start."""

import os
import shutil
import subprocess
import sys

import pytest

from tests.unit.local.site.folders import make

# The process sends the signal to PID 1 of its own namespace, at its first import of msgspec.
HOOK = """
import os, signal, sys

def on_event(event, arguments):
    if event == "import" and arguments[0] == "msgspec" and {module!r} in sys.orig_argv:
        assert 1 in (os.getpid(), os.getppid())
        os.kill(1, signal.SIGTERM)

sys.addaudithook(on_event)
"""
UNSHARE = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child"]


@pytest.mark.parametrize("module", ["oms.cli.main", "oms.service.main", "oms.venue.node.main"])
def test_a_signal_during_the_start_is_not_lost(tmp_path, module):
    if not shutil.which("unshare") or subprocess.run([*UNSHARE, "true"], check=False).returncode:
        pytest.skip("this user cannot create namespaces")
    make(tmp_path / "site")
    (tmp_path / "sitecustomize.py").write_text(HOOK.format(module=module))
    options = ["--from", tmp_path / "site/n1", "--data", tmp_path / "data", "--listen", "0.0.0.0"]
    subprocess.run(
        [*UNSHARE, sys.executable, "-m", "oms.cli.main", "node", "run", *options, "--metrics=9100"],
        env=os.environ | {"PYTHONPATH": str(tmp_path)},
        timeout=55,
        check=True,
    )
