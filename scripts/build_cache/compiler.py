"""Runs a C compiler, and caches the object files that it produces.

The key contains the preprocessor's output, and so covers every header, including those that define
Python's ABI. Warnings are stored with the object file and printed again. Linking and failed
compilations are never cached.
"""

import contextlib
import os
import re
import shlex
import shutil
import subprocess
import sys
import sysconfig
import time
from itertools import pairwise
from pathlib import Path
from typing import Final, NamedTuple

from scripts.build_cache.store import Entry, Store, key_of

# These options depend on the processor, or use files that the preprocessor's output does not show.
_UNCACHEABLE: Final = re.compile(
    r"@|-B.|-M|-P$|-Wp,-M|-m\w+=native|--?(coverage|specs|config|save-temps)|-gsplit-dwarf"
    r"|-f(auto-profile|profile|test-coverage|plugin|dump|stack-usage|sanitize-\w+list)"
)
_ENVIRONMENT: Final = (
    "CCC_OVERRIDE_OPTIONS", "COMPILER_PATH", "GCC_EXEC_PREFIX", "MACOSX_DEPLOYMENT_TARGET",
    "SDKROOT",
)  # fmt: skip
# The absolute paths in line markers differ between clones, and do not affect the machine code.
_MARKED_PATH: Final = re.compile(rb'(\n# \d+) "(?:/|\.\./)[^\n]*"')
_ENTERED_FILE: Final = re.compile(rb'\n# \d+ "([^<\n][^\n]*)" 1')
_TIMESTAMP_PRECISION_S: Final = 2  # The coarsest file systems round to this.


class _Inputs(NamedTuple):
    """The key of a compilation, and the files from which it was computed."""

    key: str
    files: set[str]


def configured_compiler() -> str:
    """Return the compiler command that setuptools would use."""
    return os.environ.get("CC") or str(sysconfig.get_config_var("CC"))


def through_cache(compiler: str) -> str:
    """Return a value for CC that runs the given compiler command through the cache."""
    launcher = [sys.executable, "-I", "-S", str(Path(__file__).resolve().parent), "cc"]
    return f"{shlex.join(launcher)} {compiler}"


def run_compiler(store: Store | None, command: list[str]) -> int:
    """Run a compiler command, or reproduce its result. Return the exit status."""
    started = time.time()
    if store is None or (inputs := _inputs(command)) is None:
        return subprocess.call(command)  # noqa: S603
    output = Path(command[command.index("-o") + 1])
    if entry := store.read(inputs.key):
        output.write_bytes(entry.content)
        sys.stderr.buffer.write(entry.diagnostics)
        return 0
    done = subprocess.run(command, stderr=subprocess.PIPE, check=False)  # noqa: S603
    sys.stderr.buffer.write(done.stderr)
    if done.returncode == 0 and _is_unchanged(inputs, command, since=started):
        store.write(inputs.key, Entry(output.read_bytes(), done.stderr))
    return done.returncode


def _is_unchanged(inputs: _Inputs, command: list[str], *, since: float) -> bool:
    """Detect an edit during the compilation. Only a recent file requires preprocessing again."""
    with contextlib.suppress(OSError):
        changed = max(Path(file).stat().st_ctime for file in inputs.files)
        if changed < since - _TIMESTAMP_PRECISION_S:
            return True
    return _inputs(command) == inputs


def _inputs(command: list[str]) -> _Inputs | None:
    """Return None unless the command has the form `CC ... -c SOURCE -o OBJECT ...`."""
    program = shutil.which(command[0])
    if program is None or "-c" not in command[:-3] or any(map(_UNCACHEABLE.match, command)):
        return None
    if any(word == "-B" and not _has_only_a_linker(Path(path)) for word, path in pairwise(command)):
        return None
    at = command.index("-c")
    source, option, _, *last_options = command[at + 1 :]
    if option != "-o" or Path(source).is_absolute():  # Only temporary probes have absolute paths.
        return None
    version = _output([*command[:at], "--version"])
    preprocessed = _output([*command[:at], "-E", source, *last_options])
    if not version or not preprocessed:
        return None
    key = key_of(
        "object",
        Path(program).read_bytes(),  # A wrapper script may add options.
        re.sub(rb"InstalledDir: .*", b"", version),
        _MARKED_PATH.sub(rb"\1", preprocessed),
        *(os.environ.get(name, "") for name in _ENVIRONMENT),
        *(word for word in (*command[1:at], source, *last_options) if not word.startswith("-I")),
    )
    headers = map(os.fsdecode, _ENTERED_FILE.findall(preprocessed))
    return _Inputs(key, {program, source, *headers})


def _has_only_a_linker(directory: Path) -> bool:
    """conda-forge's Python passes such a directory with -B. It cannot affect an object file."""
    return {one.name for one in directory.glob("*")} <= {"ld", "README"}


def _output(command: list[str]) -> bytes:
    done = subprocess.run(command, capture_output=True, check=False)  # noqa: S603
    return b"" if done.returncode else done.stdout
