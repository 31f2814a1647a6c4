"""Stores build results outside the clone (CONTRIBUTING.md, Build cache).

Each entry is one file, which has a checksum and is renamed into place, so that concurrent builds
need no lock. An entry that is damaged or unreadable counts as missing. A failure to write an entry
never fails the build.
"""

import contextlib
import hashlib
import os
import sys
import tempfile
import zlib
from pathlib import Path
from typing import Final, NamedTuple

VARIABLE: Final = "QUORATE_CACHE"
BYTES_MAX: Final = 512 * 2**20
SUFFIX: Final = ".quorate-build"  # Files with other names are never evicted.
_CHECKSUM_BYTES: Final = 32
_LENGTH_BYTES: Final = 8


class Entry(NamedTuple):
    """The file that a tool produced, and the text that the tool wrote to standard error."""

    content: bytes
    diagnostics: bytes = b""


class Store(NamedTuple):
    """A directory of entries. The least recently used entries are evicted above `bytes_max`."""

    directory: Path
    bytes_max: int = BYTES_MAX

    def read(self, key: str) -> Entry | None:
        path = self.directory / f"{key}{SUFFIX}"
        try:
            stored = path.read_bytes()
        except OSError:
            return None
        compressed = stored[_CHECKSUM_BYTES:]
        if stored[:_CHECKSUM_BYTES] != _checksum(key, compressed):
            return None
        with contextlib.suppress(OSError):  # A read-only cache is still useful.
            os.utime(path)
        body = zlib.decompress(compressed)
        end = _LENGTH_BYTES + int.from_bytes(body[:_LENGTH_BYTES])
        return Entry(body[_LENGTH_BYTES:end], body[end:])

    def write(self, key: str, entry: Entry) -> None:
        length = len(entry.content).to_bytes(_LENGTH_BYTES)
        compressed = zlib.compress(length + entry.content + entry.diagnostics, level=1)
        try:
            self.directory.mkdir(mode=0o700, parents=True, exist_ok=True)
            # The suffix lets eviction remove the partial file of a killed build.
            descriptor, partial = tempfile.mkstemp(SUFFIX, "partial-", self.directory)
            try:
                with os.fdopen(descriptor, "wb") as file:
                    file.write(_checksum(key, compressed) + compressed)
                Path(partial).replace(self.directory / f"{key}{SUFFIX}")
            finally:
                Path(partial).unlink(missing_ok=True)
            self._evict()
        except OSError as error:
            print(f"warning: The build cache was not updated: {error}", file=sys.stderr)

    def _evict(self) -> None:
        files = []
        for path in self.directory.glob(f"*{SUFFIX}"):
            with contextlib.suppress(FileNotFoundError):  # Another build may have removed it.
                status = path.stat()
                files.append((status.st_mtime_ns, status.st_size, path))
        total = 0
        for _, size, path in sorted(files, reverse=True):
            total += size
            if total > self.bytes_max:
                path.unlink(missing_ok=True)


def configured_store() -> Store | None:
    """Return the store that the environment selects, or None if caching is disabled."""
    setting = os.environ.get(VARIABLE, "")
    if setting == "off":
        return None
    if setting:
        if not Path(setting).is_absolute():  # Builds run in many working directories.
            sys.exit(f"error: {VARIABLE} must be an absolute path or 'off', not {setting!r}.")
        return Store(Path(setting))
    caches = Path(os.environ.get("XDG_CACHE_HOME", ""))
    try:
        return Store((caches if caches.is_absolute() else Path.home() / ".cache") / "quorate")
    except RuntimeError:  # The user has no home directory.
        return None


def key_of(kind: str, *inputs: str | bytes) -> str:
    """Return a key that changes with any input, and with the source of this package."""
    own_source = [path.read_bytes() for path in sorted(Path(__file__).parent.glob("*.py"))]
    digest = hashlib.sha256()
    for part in (*own_source, *inputs):
        digest.update(hashlib.sha256(os.fsencode(part)).digest())
    return f"{kind}-{digest.hexdigest()}"


def _checksum(key: str, compressed: bytes) -> bytes:
    return hashlib.sha256(key.encode() + compressed).digest()
