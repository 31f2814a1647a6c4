"""Makes a fresh copy of the program's directory for each scenario.

The directory is listed once, before the venue starts. A symbolic link to a file inside the
directory points into the copy, so that the program cannot change the original through it.
"""

import os
import shutil
from collections.abc import Collection
from pathlib import Path
from typing import Final

from oms.drill.options import READ
from oms.errors import InvalidArgument

BYTES_MAX: Final = 100_000_000
_ENTRY_BYTES_MIN: Final = 1_000  # This bounds the number of empty files too.
_LINKED: Final = frozenset((".venv", "venv", "site-packages", "node_modules"))


class Workspace:
    """The directories, files and links of which each copy consists."""

    def __init__(self, directory: Path, left_out: Collection[Path]) -> None:
        """List a directory. Raises: InvalidArgument."""
        self._root = directory.resolve()
        self._left_out = {path.resolve() for path in left_out}
        self._directories = [Path()]
        self._files: list[Path] = []
        self._links: dict[Path, Path] = {}  # A relative target is inside the copy.
        self._bytes = 0
        try:
            for relative in self._directories:  # The list grows by the subdirectories.
                for path in (self._root / relative).iterdir():
                    self._add(path)
        except OSError as error:
            raise self._unusable(f"{error.filename}: {error.strerror}") from error

    def copy_to(self, copy: Path) -> None:
        """Raises: InvalidArgument."""
        try:
            for relative in self._directories:
                (copy / relative).mkdir(parents=True)
            for relative in self._files:
                if (self._root / relative).exists():  # An editor may have removed a temporary file.
                    shutil.copy2(self._root / relative, copy / relative)
            for relative, target in self._links.items():
                (copy / relative).symlink_to(copy / target)
        except OSError as error:
            raise self._unusable(f"{error.filename}: {error.strerror}") from error

    def _add(self, path: Path) -> None:
        if path.name == ".git" or path in self._left_out:
            return
        relative = path.relative_to(self._root)
        size = 0
        if path.name in _LINKED:
            self._links[relative] = path
        elif path.is_symlink():
            target = Path(os.path.realpath(path))
            is_inside = target.is_relative_to(self._root)
            self._links[relative] = target.relative_to(self._root) if is_inside else target
        elif path.is_dir():
            self._directories.append(relative)
        elif path.is_file():
            self._files.append(relative)
            size = path.stat().st_size
        self._bytes += max(size, _ENTRY_BYTES_MIN)
        if self._bytes > BYTES_MAX:
            raise self._unusable(f"it exceeds {BYTES_MAX // 1_000_000} MB, at {relative}")

    def _unusable(self, why: str) -> InvalidArgument:
        return InvalidArgument(
            what=f"the directory {self._root} cannot be copied for each scenario",
            why=why,
            do="use --dir with a directory that contains only the program and its state",
            read=READ,
        )
