"""Makes a fresh copy of the program's directory for each scenario.

The directory is listed once, before the venue starts. A symbolic link to a file inside the
directory points into the copy, so that the program cannot change the original through it. Where the
system allows mounts, the copy also covers the original's path, and overlays protect the large
directories that are not copied.
"""

import os
import shutil
from collections.abc import Collection
from pathlib import Path
from typing import Final

from oms.drill import originals
from oms.drill.options import READ
from oms.errors import InvalidArgument
from oms.testvenue.bots.launch import Cover

BYTES_MAX: Final = 100_000_000
_ENTRY_BYTES_MIN: Final = 1_000  # This bounds the number of empty files too.
_LINKED: Final = frozenset((".venv", "venv", "site-packages", "node_modules", ".git"))


class Workspace:
    """The directories, files and links of which each copy consists."""

    def __init__(
        self, directory: Path, left_out: Collection[Path], *, can_mount: bool = False
    ) -> None:
        """List a directory. Raises: InvalidArgument."""
        self._root = directory.resolve()
        self._left_out = {path.resolve() for path in left_out}
        self._directories = [Path()]
        self._files: list[Path] = []
        self._links: dict[Path, Path] = {}  # A relative target is inside the copy.
        self._layers: list[Path] = []
        self._can_mount = can_mount
        self._unprotected: list[Path] = [] if can_mount else [self._root]
        self._bytes = 0
        try:
            for relative in self._directories:  # The list grows by the subdirectories.
                for path in (self._root / relative).iterdir():
                    self._add(path)
        except OSError as error:
            raise self._unusable(f"{error.filename}: {error.strerror}") from error
        self._versions = originals.versions(self._unprotected, self._left_out)

    @property
    def limitation(self) -> str:
        """Why the program could change the original, or an empty string."""
        if not self._unprotected:
            return ""
        way = f"the files in {self._root} by their absolute paths, or through a link such as .venv"
        if self._can_mount:
            way = f"files such as {self._unprotected[0]} through their hard links elsewhere"
        return f"the program can change {way}. The drill lists any changed files at its end."

    def changed_files(self) -> list[Path]:
        after = originals.versions(self._unprotected, self._left_out)
        return originals.changed(self._versions, after)

    def cover(self, copy: Path) -> Cover | None:
        """Prepare the mounts for a copy, whose parent has the scenario's other files."""
        if not self._can_mount:
            return None
        folder, layers, mounts = copy.resolve().parent, [], []
        for number, relative in enumerate(self._layers):
            changes = folder / "changes" / str(number)
            changes.mkdir(parents=True)
            (copy / relative).mkdir()
            layers.append((str(self._root / relative), str(changes), str(copy / relative)))
        if folder.is_relative_to(self._root):  # The program needs the launcher's files there.
            place = copy / folder.relative_to(self._root)
            place.mkdir(parents=True)
            mounts.append((str(folder), str(place)))
        for path, part in (*originals.other_paths(self._root).items(), (self._root, Path())):
            if (copy / part).exists() or any(map(part.is_relative_to, self._layers)):
                mounts.append((str(copy / part), str(path)))
        return Cover(layers, mounts, str(self._root))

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
        if (path.name == ".git" and not self._can_mount) or path in self._left_out:
            return
        relative = path.relative_to(self._root)
        size = 0
        is_large = path.name in _LINKED and path.is_dir() and not path.is_symlink()
        if is_large and self._can_mount:
            self._layers.append(relative)
        elif is_large:
            self._links[relative] = path
        elif path.is_symlink():
            target = Path(os.path.realpath(path))
            is_inside = target.is_relative_to(self._root)
            self._links[relative] = target.relative_to(self._root) if is_inside else target
        elif path.is_dir():
            self._directories.append(relative)
        elif path.is_file():
            self._files.append(relative)
            status = path.stat()
            size = status.st_size
            if status.st_nlink > 1 and self._can_mount:
                self._unprotected.append(path)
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
