"""A process's lines: whole, or dropped and counted."""

import errno
import io
import json
import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from oms.runtime import process_log
from oms.runtime.process_log import OLD_LOGS_KEPT, Log


def lines(path: Path) -> list[dict[str, str | int]]:
    """Every line of the file that is one."""
    found = []
    for line in path.read_text().splitlines():
        try:
            found.append(json.loads(line))
        except json.JSONDecodeError:
            found.append({"event": "torn"})
    return found


def test_a_line_that_cannot_be_written_stops_nobody(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A node must go on when the disk of its log is full; the next line counts what is missing."""
    path = tmp_path / "node.log"

    def full(_fd: int, _data: bytes) -> int:
        raise OSError(errno.ENOSPC, "No space left on device")

    with path.open("w") as stream:
        log = Log("n1", stream)
        with monkeypatch.context() as patch:
            patch.setattr(os, "write", full)
            log.info("first")
            log.error("second")
        assert log.dropped_count == 2
        log.info("third")
        log.info("fourth")
    told = lines(path)
    assert [line["event"] for line in told] == ["third", "fourth"]
    assert (told[0]["lines_dropped"], "lines_dropped" in told[1]) == (2, False)


def test_a_pipe_that_nobody_reads_stops_nobody() -> None:
    """`oms.venue.node.main 2>&1 | less`, or a journal that hangs: the node must go on."""
    reader, writer = os.pipe()
    os.set_blocking(reader, False)
    with os.fdopen(writer, "w") as stream, os.fdopen(reader, "rb", 0) as source:
        log = Log("n1", stream)
        while not log.dropped_count:
            log.info("said", text="x" * 1_000)
        while source.read(1 << 16):
            pass
        log.info("again")
        told = json.loads(source.read(1 << 16) or b"")
    assert (told["event"], told["lines_dropped"]) == ("again", 1)


def test_a_torn_line_does_not_spoil_the_next(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = tmp_path / "node.log"
    write = os.write

    def nearly_full(fd: int, data: bytes) -> int:
        return write(fd, data[:10])

    with path.open("w") as stream:
        log = Log("n1", stream)
        with monkeypatch.context() as patch:
            patch.setattr(os, "write", nearly_full)
            log.info("first")
        log.info("second")
    assert [line["event"] for line in lines(path)] == ["torn", "second"]
    assert log.dropped_count == 1


def test_a_stream_without_a_file_will_do() -> None:
    stream = io.StringIO()
    Log("b1", stream, role="gateway").warning("slow", client=3)
    line = json.loads(stream.getvalue())
    assert (line["gateway"], line["level"], line["client"]) == ("b1", "warning", 3)


TALKS = """
import os, sys
from oms.runtime import process_log
process_log.LOG_BYTES_MAX = 2_000
log = process_log.Log(sys.argv[1], sys.stderr)
for number in range(int(sys.argv[2])):
    log.info("said", number=number)
print("a word past the log", flush=True)
os.write(2, b"the last words\\n")
os.abort()
"""


def talk(path: Path, name: str, count: int) -> None:
    """Run a process as `oms up` does: it logs `count` lines, prints its last words and aborts."""
    with path.open("ab") as file:
        done = subprocess.run(
            [sys.executable, "-c", TALKS, name, str(count)], stdout=file, stderr=file, check=False
        )
    assert done.returncode == -signal.SIGABRT


def numbers(path: Path) -> list[int]:
    return [int(line["number"]) for line in lines(path) if "number" in line]


def test_the_own_file_is_bounded_and_ends_with_the_last_words(tmp_path: Path) -> None:
    """The reason of a death stands at the end of the file that has the process's name."""
    logs = tmp_path / "logs"
    logs.mkdir()
    path = logs / "n1.log"
    talk(path, "n1", 200)
    names = ["n1.log", *(f"n1.log.{number}" for number in range(1, OLD_LOGS_KEPT + 1))]
    assert sorted(file.name for file in logs.iterdir()) == names
    assert all(file.stat().st_size < 3_000 for file in logs.iterdir())
    assert path.read_text().splitlines()[-2:] == ["a word past the log", "the last words"]
    said = [number for name in reversed(names) for number in numbers(logs / name)]
    assert said == list(range(said[0], 200)), "a line is lost or out of order"


@pytest.mark.parametrize(("folder", "name"), [("logs", "other.log"), ("elsewhere", "n1.log")])
def test_a_file_that_somebody_chose_is_his(tmp_path: Path, folder: str, name: str) -> None:
    path = tmp_path / folder / name
    path.parent.mkdir()
    talk(path, "n1", 100)
    assert list(path.parent.iterdir()) == [path]
    assert numbers(path) == list(range(100))


def test_without_room_for_another_file_the_old_one_goes_on(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(process_log, "LOG_BYTES_MAX", 500)
    path = tmp_path / "logs" / "n1.log"
    path.parent.mkdir()

    def full(*_: object) -> int:
        raise OSError(errno.ENOSPC, "No space left on device")

    with path.open("a") as stream:
        log = Log("n1", stream)
        with monkeypatch.context() as patch:
            patch.setattr(os, "open", full)
            for number in range(20):
                log.info("said", number=number)
        assert (log.dropped_count, numbers(path)) == (0, list(range(20)))
        log.info("said", number=20)
        log.info("said", number=21)
    assert numbers(path) == [21]


@pytest.mark.parametrize("is_journal", [True, False])
def test_the_journal_learns_the_level_and_a_file_does_not(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, *, is_journal: bool
) -> None:
    """A child of a service inherits JOURNAL_STREAM, but may write elsewhere."""
    path = tmp_path / "said"
    with path.open("w") as stream:
        found = os.fstat(stream.fileno())
        monkeypatch.setenv("JOURNAL_STREAM", f"{found.st_dev}:{found.st_ino + (not is_journal)}")
        log = Log("n1", stream)
        log.info("one")
        log.warning("two")
        log.error("three")
    begins = [line.partition("{")[0] for line in path.read_text().splitlines()]
    assert begins == (["<6>", "<4>", "<3>"] if is_journal else ["", "", ""])
