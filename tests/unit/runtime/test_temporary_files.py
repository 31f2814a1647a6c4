"""A server's temporary files are in its data directory, including those of SQLite."""

import subprocess
import sys
from pathlib import Path

import pytest

PROGRAM = """
import pathlib, sys, tempfile
from oms.runtime import system, temporary_files
temporary_files.keep_in(pathlib.Path(sys.argv[1]))
import sqlite3
db = sqlite3.connect("")  # This database moves to a temporary file when it outgrows its cache.
db.execute("CREATE TABLE large AS SELECT zeroblob(10000000)")
file = tempfile.TemporaryFile()
for fd in range(3, file.fileno() + 1):
    print(system.path_of(fd))
"""


@pytest.mark.parametrize("before", ["", "import sqlite3"])
def test_python_and_sqlite_use_the_data_directory(tmp_path, before):
    data = tmp_path / "venue's data"
    data.mkdir()
    output = subprocess.check_output([sys.executable, "-c", before + PROGRAM, data], text=True)
    assert [Path(line).parent for line in output.splitlines()] == [data, data]
