"""Makes a setup.py use the build cache, and caches the C files that Cython generates.

The cache replaces `cythonize` and CC from outside, so it also serves the setup.py of an old
release. Compiler flags are not part of a C file's key, so builds for different targets share one
translation. Cython's diagnostics are printed again, because setup.py fails on performance hints.
"""

import contextlib
import importlib
import io
import os
import sys
from collections.abc import Iterable
from functools import cache, partial
from pathlib import Path
from typing import Protocol

from scripts.build_cache.compiler import configured_compiler, through_cache
from scripts.build_cache.store import Entry, Store, configured_store, key_of


class Extension(Protocol):
    """The attributes of setuptools' `Extension` that a translation uses."""

    name: str
    sources: list[str]


def enable() -> None:
    """Use the cache in this process. Call this before `cythonize` is looked up."""
    store = configured_store()
    if store is not None:
        # Cython and setuptools are imported by name, because they have no complete annotations.
        importlib.import_module("setuptools")
        vars(importlib.import_module("Cython.Build"))["cythonize"] = partial(_cythonize, store)
        os.environ["CC"] = through_cache(configured_compiler())


def _cythonize(store: Store, extensions: Iterable[Extension], **options: object) -> list[Extension]:
    """Return extensions that have only a name and a C source, which is all that setup.py reads."""
    options["force"] = True  # A C file in the tree may have been generated with other options.
    return [_translate(store, extension, options) for extension in extensions]


def _translate(store: Store, extension: Extension, options: dict[str, object]) -> Extension:
    (source,) = extension.sources
    target = Path(source).with_suffix(".c")
    bare: Extension = importlib.import_module("setuptools").Extension(extension.name, [source])
    key = _key(bare, options)
    if entry := store.read(key):
        target.write_bytes(entry.content)
        sys.stderr.write(entry.diagnostics.decode())
    else:
        diagnostics = io.StringIO()
        try:
            with contextlib.redirect_stderr(diagnostics):
                importlib.import_module("Cython.Build.Dependencies").cythonize([bare], **options)
        finally:
            sys.stderr.write(diagnostics.getvalue())
        # Cython remembers files between modules, so an edit at any time of the build matters.
        if all(path.read_bytes() == _first_content(path) for path in _inputs(source)):
            store.write(key, Entry(target.read_bytes(), diagnostics.getvalue().encode()))
    bare.sources = [str(target)]
    return bare


def _key(extension: Extension, options: dict[str, object]) -> str:
    files = [Path("setup.py"), *_inputs(extension.sources[0])]
    return key_of(
        "c",
        importlib.import_module("Cython").__version__,
        sys.implementation.cache_tag,
        extension.name,
        repr(sorted(options.items())),
        *(os.fsencode(path) + b"\0" + _first_content(path) for path in files),
    )


@cache
def _first_content(path: Path) -> bytes:
    return path.read_bytes()


def _inputs(source: str) -> list[Path]:
    """Return the files that a module includes or cimports, except those that are part of Cython."""
    scanner = importlib.import_module("Cython.Build.Dependencies").create_dependency_tree()
    cython = Path(importlib.import_module("Cython").__path__[0]).resolve()
    found: set[Path] = set()
    pending = {Path(source)}
    while pending:
        path = pending.pop()
        found.add(path)
        names = [Path(name).resolve() for name in scanner.immediate_dependencies(str(path))]
        pending |= {Path(os.path.relpath(name)) for name in names if cython not in name.parents}
        # Cython's scanner misses modules in a cimport of several lines, so neighbors count too.
        pending |= set(path.parent.glob("*.pxd"))
        pending -= found
    return sorted(found)
