"""An output never takes the place of another file, and a failure leaves nothing behind."""

import errno
import os
from collections.abc import Callable
from contextlib import AbstractContextManager
from functools import partial
from pathlib import Path
from typing import BinaryIO

import pytest

from oms.runtime.output_files import new_file, replaced_file
from tests.support.file_trees import contents

Writer = Callable[[Path], AbstractContextManager[BinaryIO]]

replacing = partial(replaced_file, is_own=lambda path: path.read_bytes().startswith(b"output"))
each_writer = pytest.mark.parametrize("writer", [new_file, replacing], ids=["new", "replaced"])
OBSTACLES: dict[str, Callable[[Path], object]] = {
    "file": lambda path: path.write_text("notes"),
    "empty file": Path.touch,
    "directory": Path.mkdir,
    "pipe": os.mkfifo,
    "link to an output": lambda path: path.symlink_to("earlier"),
    "dangling link": lambda path: path.symlink_to("nowhere"),
}


@pytest.fixture(params=["hard links", "no hard links"])
def directory(
    request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> Path:
    def refuse(*_: object) -> None:
        raise OSError(errno.EPERM, "no hard links")

    if request.param == "no hard links":
        monkeypatch.setattr(os, "link", refuse)
    (tmp_path / "earlier").write_text("output 1")
    return tmp_path


@each_writer
@pytest.mark.parametrize("obstacle", OBSTACLES)
def test_a_name_in_use_is_refused_before_and_after_writing(
    directory: Path, writer: Writer, obstacle: str
) -> None:
    path, expected = directory / "out", contents(directory)

    def write_while_the_name_is_taken() -> None:
        with writer(path) as file:
            file.write(b"output 2")
            OBSTACLES[obstacle](path)
            expected[path] = contents(directory)[path]

    with pytest.raises(FileExistsError):
        write_while_the_name_is_taken()
    with pytest.raises(FileExistsError), writer(path):
        pytest.fail("The work must not begin.")
    assert contents(directory) == expected


@each_writer
def test_the_name_appears_when_the_file_is_complete(directory: Path, writer: Writer) -> None:
    path, before = directory / ("x" * 255), contents(directory)
    with writer(path) as file:
        file.write(b"output 2")
        assert not path.exists()
    assert contents(directory) == before | {path: b"output 2"}


@pytest.mark.parametrize(("writer", "name"), [(new_file, "out"), (replacing, "earlier")])
def test_a_failure_changes_nothing(directory: Path, writer: Writer, name: str) -> None:
    def write_half() -> None:
        with writer(directory / name) as file:
            file.write(b"half")
            raise KeyboardInterrupt

    before = contents(directory)
    with pytest.raises(KeyboardInterrupt):
        write_half()
    assert contents(directory) == before


def test_an_earlier_output_is_replaced_and_keeps_its_permissions(directory: Path) -> None:
    path = directory / "earlier"
    path.chmod(0o640)
    with replacing(path) as file:
        file.write(b"output 2")
    assert contents(directory) == {path: b"output 2"}
    assert path.stat().st_mode & 0o777 == 0o640
