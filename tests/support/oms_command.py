"""The command `oms`, typed by tests.

`oms_here` runs it in this process: to import it anew for each command would take most of the time.
As a process, `python -m tests.support.oms_command`, it is what a test's shell finds as `oms`. Both
start the nodes of the module that OMS_TEST_NODE_MODULE names, which the product's own cannot.
"""

import io
import os
import subprocess
import sys
from collections.abc import Mapping

import pytest

from oms.cli import main as command_line
from oms.datadir.programs import PROGRAMS

NODE_MODULE = "OMS_TEST_NODE_MODULE"


def oms_here(
    *words: str, environment: Mapping[str, str], is_merged: bool = False
) -> "subprocess.CompletedProcess[str]":
    """Like `subprocess.run`; `is_merged`: all of its output is in `stdout`."""
    said, complained = (
        io.TextIOWrapper(io.BytesIO(), encoding="utf-8", write_through=True) for _ in range(2)
    )
    with pytest.MonkeyPatch.context() as patch:
        for name, value in environment.items():
            patch.setenv(name, value)
        patch.setattr(sys, "argv", ["oms", *words])
        patch.setattr(sys, "stdout", said)
        patch.setattr(sys, "stderr", said if is_merged else complained)
        patch.setitem(PROGRAMS, "node", environment.get(NODE_MODULE, PROGRAMS["node"]))
        try:
            command_line.main()
        except SystemExit as end:
            code = end.code or 0
        else:
            code = 0
    assert isinstance(code, int), code
    for text in (said, complained):
        text.seek(0)
    return subprocess.CompletedProcess(words, code, said.read(), complained.read())


if __name__ == "__main__":
    PROGRAMS["node"] = os.environ[NODE_MODULE]
    command_line.main()
