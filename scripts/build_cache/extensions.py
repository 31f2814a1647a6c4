"""Makes a setup.py use the build cache, and caches the C files that Cython generates.

The cache replaces Cython's command and CC from outside, and `cythonize` for the setup.py of an old
release. Compiler flags are not part of a C file's key, so builds for different targets share one
translation. Cython's diagnostics are printed again, because setup.py fails on performance hints.
"""

import contextlib
import gc
import importlib
import io
import os
import shlex
import sys
from collections.abc import Callable, Iterable
from functools import partial
from pathlib import Path
from typing import Protocol

from scripts.build_cache.compiler import configured_compiler, through_cache
from scripts.build_cache.cython_inputs import first_content, inputs_of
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
        launcher = [sys.executable, str(Path(__file__).resolve().parent), "cython"]
        os.environ["_QUORATE_CYTHON"] = shlex.join(launcher)


def run_cython(store: Store | None, arguments: list[str]) -> None:
    """Translate each .pyx file among Cython's arguments. An error terminates the process."""
    gc.disable()  # As in setup.py, garbage collection would only cost time.
    sources = [word for word in arguments if word.endswith(".pyx")]
    options = [word for word in arguments if word not in sources]
    for source in sources:
        _translate(store, Path(source), options, partial(_call_cython, [*options, source]))
    gc.freeze()


def _call_cython(arguments: list[str]) -> None:
    sys.argv = ["cython", *arguments]
    importlib.import_module("Cython.Compiler.Main").main(command_line=1)


def _cythonize(store: Store, extensions: Iterable[Extension], **options: object) -> list[Extension]:
    """Return extensions that have only a name and a C source, which is all that setup.py reads."""
    options["force"] = True  # A C file in the tree may have been generated with other options.
    cythonize = importlib.import_module("Cython.Build.Dependencies").cythonize
    translated = []
    for extension in extensions:
        (source,) = extension.sources
        bare: Extension = importlib.import_module("setuptools").Extension(extension.name, [source])
        settings = [extension.name, repr(sorted(options.items()))]
        _translate(store, Path(source), settings, partial(cythonize, [bare], **options))
        bare.sources = [str(Path(source).with_suffix(".c"))]
        translated.append(bare)
    return translated


def _translate(
    store: Store | None, source: Path, settings: list[str], generate: Callable[[], object]
) -> None:
    """Write a module's C file from the cache, or call `generate` and store the result."""
    target = source.with_suffix(".c")
    inputs = [Path("setup.py"), *inputs_of(source)]
    key = key_of(
        "c",
        importlib.import_module("Cython").__version__,
        sys.implementation.cache_tag,
        str(source),
        *settings,
        *(os.fsencode(path) + b"\0" + first_content(path) for path in inputs),
    )
    if store is not None and (entry := store.read(key)):
        target.write_bytes(entry.content)
        sys.stderr.write(entry.diagnostics.decode())
        return
    diagnostics = io.StringIO()
    try:
        with contextlib.redirect_stderr(diagnostics):
            generate()
    finally:
        sys.stderr.write(diagnostics.getvalue())
    # Cython remembers files between modules, so an edit at any time of the build matters.
    if store is not None and all(path.read_bytes() == first_content(path) for path in inputs):
        store.write(key, Entry(target.read_bytes(), diagnostics.getvalue().encode()))
