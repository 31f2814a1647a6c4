"""Runs mypy, and gives a fresh clone the incremental state of an earlier clone.

Called by `make types`. The result of the check is never cached: mypy always runs, compares each
file with its state, and checks what has changed. Each clone works on its own copy of the state.
"""

import io
import subprocess
import sys
import tempfile
import zipfile
from importlib.metadata import version
from pathlib import Path

from scripts.build_cache.store import Entry, Store, key_of


def run_mypy(store: Store | None, state: Path, arguments: list[str]) -> int:
    """Run mypy with `state` as its cache directory, and return its exit status."""
    command = [sys.executable, "-m", "mypy", "--cache-dir", str(state), *arguments]
    if store is None or state.exists():
        return subprocess.call(command)  # noqa: S603
    key = key_of("mypy", version("mypy"), sys.version, *arguments)
    if entry := store.read(key):
        _unpack(entry.content, state)
    status = subprocess.call(command)  # noqa: S603
    if status == 0:
        store.write(key, Entry(_pack(state)))
    return status


def _unpack(content: bytes, state: Path) -> None:
    """An interruption must not leave an incomplete state behind."""
    state.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=state.parent) as temporary:
        partial = Path(temporary, "state")
        partial.mkdir()
        with zipfile.ZipFile(io.BytesIO(content)) as archive:
            archive.extractall(partial)
        partial.rename(state)


def _pack(state: Path) -> bytes:
    content = io.BytesIO()
    with zipfile.ZipFile(content, "w") as archive:
        for path in sorted(state.rglob("*")):
            archive.write(path, path.relative_to(state))
    return content.getvalue()
