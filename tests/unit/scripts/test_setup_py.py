"""The real setup.py builds a tree of tiny modules without the build cache, as pip does."""

import os
import subprocess
import sys

from tests.support.building import ROOT, unoptimized_compiler

FILES = {
    "oms/__init__.py": "",
    "oms/messages/c_side.py": "def declarations(): return ''\n",
    "oms/_core/__init__.py": "",
    "oms/_core/layout/vocabulary.pxd": "",
    "oms/_core/engine.pyx": 'include "part.pxi"\n',
    "oms/_core/part.pxi": "value = 1\n",
    "oms/venue/history/writing/deep.pyx": "value = 2\n",
}
SLOW_CALL = "cdef void f() nogil:\n    pass\nwith nogil:\n    f()\n"


def test_only_a_change_is_rebuilt_and_a_performance_hint_fails_every_build(tmp_path):
    for name, text in (FILES | {"setup.py": (ROOT / "setup.py").read_text()}).items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    variables = {"PATH": os.environ["PATH"], "CC": unoptimized_compiler(tmp_path)}

    def run(*words, status=0):
        command = [sys.executable, *words]
        done = subprocess.run(
            command, cwd=tmp_path, env=variables, capture_output=True, text=True, check=False
        )
        assert done.returncode == status, done.stderr
        return done.stdout + done.stderr

    build = ("setup.py", "build_ext", "--inplace")
    assert "building 'oms._core.engine'" in run(*build)
    assert run("-c", "from oms._core.engine import value; print(value)") == "1\n"
    assert run("-c", "from oms.venue.history.writing.deep import value; print(value)") == "2\n"
    assert "building 'oms._core.engine'" not in run(*build)
    (tmp_path / "oms/_core/part.pxi").write_text(SLOW_CALL)
    for _ in range(2):
        assert "Cython reported performance hints" in run(*build, status=1)
