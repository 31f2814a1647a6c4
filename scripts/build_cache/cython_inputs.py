"""Finds the project's files that Cython reads for a module.

The key of a cached C file contains these files, so the scan may find too many, but never too few.
Cython's own scanner is slow, because it searches for a .pxd file for each cimported name. It also
misses modules in a cimport of several lines.
"""

import os
import re
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Final

_INCLUDE: Final = re.compile(r"""\binclude\s*["']([^"'\n]+)["']""")
_CIMPORT: Final = re.compile(r"\bfrom\s+([\w.]+)\s+cimport\b|\bcimport\s+([\w., \t]+)")


def inputs_of(source: Path) -> list[Path]:
    """Return a .pyx file and all that it includes or cimports, relative to the tree's root."""
    found: set[Path] = set()
    pending = {source, source.with_suffix(".pxd"), *_package_files(source)}
    while pending:
        path = pending.pop()
        found.add(path)
        if path.is_file():
            pending |= _candidates(path, package=source.parent) - found
    return sorted(filter(Path.is_file, found))


@cache
def first_content(path: Path) -> bytes:
    """Return what a file contained when this process first read it."""
    return path.read_bytes()


@cache
def _candidates(path: Path, *, package: Path) -> set[Path]:
    """Return the files to which the statements of one file can refer, whether they exist or not."""
    text = first_content(path).decode(errors="replace").replace("\\\n", " ")
    modules = {
        module
        for parent, listed in _CIMPORT.findall(text)
        for module in re.findall(r"[\w.]+", parent or listed)
    }
    found: set[Path] = set()
    for directory in {Path(), package, path.parent}:  # They are often the same.
        found.update(Path(os.path.normpath(directory / name)) for name in _INCLUDE.findall(text))
        for module in modules:
            found.update(_module_files(directory, module))
    return found


@cache
def _module_files(directory: Path, module: str) -> list[Path]:
    """If the module is a package, a cimported name can be any of its modules."""
    name = module.lstrip(".")
    upward = [".."] * (len(module) - len(name) - 1)
    path = Path(os.path.normpath(directory.joinpath(*upward, *name.split("."))))
    return [Path(f"{path}.pxd"), *path.glob("*.pxd"), *_package_files(path)]


def _package_files(path: Path) -> Iterator[Path]:
    return (parent / "__init__.pxd" for parent in path.parents)
