"""Describes a directory tree, so that a test can show that a command has left it unchanged."""

from pathlib import Path


def contents(root: Path) -> dict[Path, bytes | Path | None]:
    """Every entry below `root`: a file's bytes, a link's target, or None for a directory."""
    found: dict[Path, bytes | Path | None] = {}
    for path in root.rglob("*"):
        if path.is_symlink():
            found[path] = path.readlink()
        else:
            found[path] = path.read_bytes() if path.is_file() else None
    return found
