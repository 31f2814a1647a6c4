"""What each folder may import, and what code that decides must not touch: see scripts/tidy.toml.

Called by scripts/tidy.py. ARCHITECTURE.md has the table in words.
"""

import ast
import re
import sys
import tomllib
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field
from pathlib import Path, PurePosixPath

from scripts.house_rules.findings import Finding, finding
from scripts.house_rules.sources import Source, imports, nodes_of

PICKLERS = {"pickle", "cPickle", "_pickle", "dill", "marshal", "shelve", "cloudpickle"}


@dataclass(frozen=True)
class Folder:
    """A row of the import table."""

    name: str
    ours: tuple[str, ...]
    libraries: tuple[str, ...]
    never: frozenset[str] = frozenset()


@dataclass(frozen=True)
class Table:
    """scripts/tidy.toml, decoded."""

    folders: tuple[Folder, ...]
    entry_points: frozenset[str]
    allowed: dict[tuple[str, str], str] = field(default_factory=dict)
    layers: dict[str, int] = field(default_factory=dict)  # The lowest layer has the number 0.
    upward_imports: dict[str, str] = field(default_factory=dict)
    separations: dict[str, list[str]] = field(default_factory=dict)
    sql_package: str = ""

    def folder_of(self, module: str) -> Folder | None:
        """The folder with the longest matching name."""
        fitting = [folder for folder in self.folders if is_within(module, folder.name)]
        return max(fitting, key=lambda folder: len(folder.name), default=None)


def load_table(path: Path) -> Table:
    """Read the tables. Raises: KeyError, when a row lacks a key."""
    document = tomllib.loads(path.read_text())
    pure = frozenset(document["pure"]["modules"])
    folders = tuple(
        Folder(
            name=row["name"], ours=tuple(row["ours"]), libraries=tuple(row["libraries"]), never=pure
        )
        for row in document["pure"]["folder"]
    )
    folders += tuple(Folder(name, (), tuple(row)) for name, row in document["libraries"].items())
    allowed = {(row["rule"], row["path"]): row["why"] for row in document["allowed"]}
    allowed |= {
        ("own-venue", f"tests/integration/{name}.py"): why
        for name, why in document["own_venues"].items()
    }
    rules = document["imports"]
    return Table(
        folders,
        frozenset(document["entry_points"]["modules"]),
        allowed,
        layers={name: number for number, row in enumerate(rules["layers"]) for name in row},
        upward_imports=rules["upward"],
        separations=rules["separations"],
        sql_package=document["sql"]["package"],
    )


def is_within(module: str, folder: str) -> bool:
    """Is `module` the folder itself or inside it?"""
    return module == folder or module.startswith(folder + ".")


def check_imports(source: Source, table: Table) -> Iterator[Finding]:
    """Check libraries and the imports of pure code, in .py, .pyi, .pyx, .pxd and .pxi alike."""
    folder = table.folder_of(source.module)
    if folder is None:
        return
    words = {
        "folder": folder.name,
        "ours": ", ".join(folder.ours) or "nothing of ours",
        "libraries": ", ".join(folder.libraries) or "no library",
    }
    for line, name in imports(source):
        first = name.split(".")[0]
        if first in {"oms", "pytest_quorate"}:
            if folder.never and name != "oms" and not _is_pure_import(name, folder, table):
                yield finding(source.path, line, "imports", name=name, **words)
        elif first in folder.never:
            yield finding(source.path, line, "pure", name=first, **words)
        elif first not in sys.stdlib_module_names and first not in folder.libraries:
            yield finding(source.path, line, "libraries", name=first, **words)


def _is_pure_import(name: str, importer: Folder, table: Table) -> bool:
    """Return whether pure code may import `name`.

    Permission for a package does not extend to a part of it that has its own row under
    [libraries], such as the sockets of `oms.wire.transport`.
    """
    owner = table.folder_of(name)
    return any(
        is_within(name, home) and (owner is None or owner.never or is_within(home, owner.name))
        for home in (importer.name, *importer.ours)
    )


def check_pysyncobj(source: Source) -> Iterator[Finding]:
    """The Raft library is named in a few files only."""
    for line, name in imports(source):
        if is_within(name, "pysyncobj") and not source.path.startswith(("tests/", "perf/")):
            yield finding(source.path, line, "pysyncobj")


def check_pickle(source: Source) -> Iterator[Finding]:
    """No pickle anywhere: one packet of it runs code."""
    for line, name in imports(source):
        if PICKLERS & set(name.split(".")):
            yield finding(source.path, line, "pickle")


def check_pure_floats(source: Source, table: Table) -> Iterator[Finding]:
    """No floating point in files that decide (gateway sessions, codecs, the oracle)."""
    folder = table.folder_of(source.module)
    if folder is None or not folder.never:
        return
    for node in nodes_of(source):
        is_name = isinstance(node, ast.Name) and node.id == "float"
        is_value = isinstance(node, ast.Constant) and isinstance(node.value, float)
        if is_name or is_value:
            yield finding(source.path, getattr(node, "lineno", 1), "floats")


def check_unused(sources: list[Source], entry_points: Collection[str]) -> Iterator[Finding]:
    """A module that is imported nowhere is dead, or an entry point that must be listed."""
    imported = {
        name[:end]
        for name in {name for source in sources for _, name in imports(source)}
        for end in (*(dot.start() for dot in re.finditer(r"\.", name)), len(name))
    }
    for source in sources:
        is_ours = source.path.startswith(("oms/", "gateways/"))
        is_started = source.module in entry_points or PurePosixPath(source.path).stem in {
            "__init__",
            "__main__",
        }
        if source.suffix not in {".py", ".pyx"} or is_started or not is_ours:
            continue
        if source.module not in imported:
            yield finding(source.path, 1, "unused")


def check_allowed(sources: list[Source], table: Table) -> Iterator[Finding]:
    """An exception for a file that is gone would let the next one of that name pass."""
    paths = {source.path for source in sources}
    for rule, path in table.allowed:
        if path not in paths:
            yield finding("scripts/tidy.toml", 1, "stale", name=path, word=rule)
