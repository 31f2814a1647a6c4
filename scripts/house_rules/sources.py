"""The tree's code files, and what each imports: .py, .pyi, .pyx, .pxd and .pxi alike.

Called by the rules. An ordinary import linter does not see Cython's files: this one does.
"""

import ast
import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache, lru_cache
from pathlib import Path, PurePosixPath

TOP_FOLDERS = ("oms", "gateways", "pytest_quorate", "scripts", "tests", "perf")
SKIPPED_FOLDERS = {"__pycache__", "build", "results", "node_modules"}
CYTHON_SUFFIXES = {".pyx", ".pxd", ".pxi"}
CODE_SUFFIXES = CYTHON_SUFFIXES | {".py", ".pyi", ".h", ".c", ".sh", ""}
CYTHON_IMPORT = re.compile(
    r"^\s*(?:from\s+(?P<source>[\w.]+)\s+c?import\s+(?P<names>.+)|c?import\s+(?P<modules>.+))$"
)


@dataclass(frozen=True)
class Source:
    """One file: where it is, its text, and its Python syntax tree if it is Python."""

    path: str
    text: str

    @property
    def lines(self) -> list[str]:
        """Its text by line, without line ends."""
        return self.text.splitlines()

    @property
    def suffix(self) -> str:
        """The name's ending with its dot."""
        return PurePosixPath(self.path).suffix

    @property
    def module(self) -> str:
        """The dotted name (`oms.wire.ouch`); a package's is its folder's."""
        parts = list(PurePosixPath(self.path).with_suffix("").parts)
        if parts[0] == "gateways":
            parts.insert(0, "oms")
        return ".".join(parts[:-1] if parts[-1] == "__init__" else parts)

    @property
    def package(self) -> str:
        """What a relative import starts from."""
        is_package = PurePosixPath(self.path).stem == "__init__"
        return self.module if is_package else self.module.rpartition(".")[0]

    @property
    def is_python(self) -> bool:
        """Whether it has a syntax tree."""
        return self.suffix in {".py", ".pyi"}


@lru_cache(maxsize=1)
def nodes_of(source: Source) -> tuple[ast.AST, ...]:
    """Its syntax tree, the module first; walked once for all rules about one file.

    Raises: SyntaxError.
    """
    return tuple(ast.walk(ast.parse(source.text, source.path))) if source.is_python else ()


@cache
def imports(source: Source) -> tuple[tuple[int, str], ...]:
    """Every imported dotted name with its line; `from a import b` gives `a.b`."""
    if source.is_python:
        return tuple(_python_imports(source))
    return tuple(_cython_imports(source)) if source.suffix in CYTHON_SUFFIXES else ()


def _python_imports(source: Source) -> Iterator[tuple[int, str]]:
    for node in nodes_of(source):
        if isinstance(node, ast.Import):
            yield from ((node.lineno, alias.name) for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            start = _absolute("." * node.level + (node.module or ""), source.package)
            yield from ((node.lineno, f"{start}.{alias.name}") for alias in node.names)


def _cython_imports(source: Source) -> Iterator[tuple[int, str]]:
    for number, line in cython_statements(source.text):
        match = CYTHON_IMPORT.match(line)
        if match is None:
            continue
        listed = match["names"] or match["modules"]
        names = [part.split(" as ")[0].strip() for part in listed.strip("() ").split(",")]
        if match["source"]:
            start = _absolute(match["source"], source.package)
            names = [f"{start}.{name}" for name in names]
        yield from ((number, name) for name in names if name)


def _absolute(name: str, package: str) -> str:
    if not name.startswith("."):
        return name
    level = len(name) - len(name.lstrip("."))
    parts = package.split(".")
    kept = parts[: len(parts) - (level - 1)]
    return ".".join([*kept, *filter(None, [name.lstrip(".")])])


def cython_statements(text: str) -> Iterator[tuple[int, str]]:
    """Logical lines without comments and strings; a parenthesis joins lines."""
    blank = re.sub(
        r'("""|\'\'\')[\s\S]*?\1', lambda match: '""' + "\n" * match[0].count("\n"), text
    )
    start, depth, parts = 0, 0, list[str]()
    for number, raw in enumerate(blank.splitlines(), 1):
        line = re.sub(r'"(\\.|[^"\\])*"|\'(\\.|[^\'\\])*\'', '""', raw).split("#")[0].rstrip()
        if not parts:
            start = number
        parts.append(line if not parts else line.strip())
        depth += sum(map(line.count, "([{")) - sum(map(line.count, ")]}"))
        if depth <= 0 and not line.endswith("\\"):
            yield start, " ".join(parts)
            depth, parts = 0, []


def read_sources(root: Path) -> list[Source]:
    """Every code file of the tree, in order of path."""
    found = []
    for top in TOP_FOLDERS:
        for path in sorted((root / top).rglob("*")):
            relative = path.relative_to(root)
            is_skipped = SKIPPED_FOLDERS & set(relative.parts) or path.name.startswith(".")
            if path.is_file() and path.suffix in CODE_SUFFIXES and not is_skipped:
                if path.suffix == ".c" and path.with_suffix(".pyx").exists():
                    continue  # Cython wrote it
                if path.name.endswith("_pb2.pyi"):
                    continue  # scripts/setup made it
                found.append(Source(relative.as_posix(), path.read_text()))
    return found
