"""Finds the test files that a change affects (tests/README.md, A fix after the release run).

Most tests reach the product through processes, which no import shows. A test therefore counts as
affected if its text, or that of a test module which it imports, mentions the changed code. This
module uses only the standard library, because the status must be available before `.venv` exists.
"""

import re
from collections.abc import Collection, Iterable
from functools import cached_property
from pathlib import Path, PurePosixPath
from typing import Final

# A change to the engine, the log or the build can affect every test. The build includes
# scripts/test, which provides the tools and the environment of all tests.
NEED_A_WHOLE_RUN: Final = (
    "oms/_core/", "oms/reference/", "oms/messages/", "oms/bounds.py",
    "oms/venue/replication/", "oms/venue/plane/", "oms/venue/node/", "oms/wire/transport/",
    "oms/runtime/paced_writer.py",
    "setup.py", "pyproject.toml", "requirements.lock", "MANIFEST.in", "scripts/setup",
    "scripts/build_cache/", "scripts/release", "scripts/requirements.py",
    "scripts/system_packages.sh", "scripts/test",
)  # fmt: skip
_COMPILED: Final = (".pyx", ".pxd", ".pxi", ".h")
_PRODUCT: Final = ("oms", "gateways", "pytest_quorate")
_CHECKS_EVERY_FILE: Final = "tests/test_tidy.py"
_RELEASE_LIST: Final = "tests/release.txt"
_IMPORT: Final = re.compile(r"(?m)^\s*(?:from|import) ([\w.]+)(?: c?import (\([^)]*\)|.*))?")
_PLUGIN: Final = re.compile(r'"(tests\.[\w.]+)"')
_ADDED_SUFFIX: Final = r"""(\w*}|["']|%s)\.md"""


def _quoted_path(name: str) -> str:
    """The pattern of a string literal that ends with this name, after any directories."""
    return rf'"([\w.-]+/)*{re.escape(name.lower())}"'


def _subjects(file: PurePosixPath) -> set[str]:
    """The names of a product file's directories. Nearly every test mentions the venue."""
    return set(file.parts[1:-1] or file.parts[:1]) - {"venue"}


class WholeRunNeeded(Exception):
    """No earlier result carries over. The message is the reason."""


class Sources:
    """The files of a working tree, whose paths are relative to `root`."""

    def __init__(self, root: Path, files: Collection[str], test_files: Collection[str]) -> None:
        self._root, self._files, self._test_files = root, set(files), test_files

    def affected_by(self, changed: Iterable[str]) -> set[str]:
        """Return the test files that must pass again. Raises: WholeRunNeeded."""
        found = {_CHECKS_EVERY_FILE}
        for path in changed:
            is_document = path.endswith(".md")
            if (path.startswith(NEED_A_WHOLE_RUN) or path.endswith(_COMPILED)) and not is_document:
                raise WholeRunNeeded(f"{path} belongs to the engine, the log or the build")
            tests = self._tests_of(path)
            is_removed_test = path.startswith("tests/") and path not in self._files
            if not (tests or is_document or is_removed_test):
                raise WholeRunNeeded(f"no test mentions {path}, so its effects are unknown")
            found |= tests
        return found

    def _tests_of(self, path: str) -> set[str]:
        found = {test for test, used in self._used_by_tests.items() if path in used}
        found |= self._listed_for(path) | self._mentioning(self._words(path))
        if path.endswith(".md"):
            # A name without its suffix, such as "fix", means a page only to a test that adds one.
            named = self._mentioning([_quoted_path(PurePosixPath(path).stem)])
            found |= named & self._mentioning([_ADDED_SUFFIX])
        return found

    def _mentioning(self, patterns: Iterable[str]) -> set[str]:
        """The test files that contain one of the patterns, or import a test module that does."""
        mention = re.compile(rf"(?<![a-z0-9])({'|'.join(patterns)})(?![a-z0-9])")
        modules = {name for name, text in self._test_texts.items() if mention.search(text)}
        return {test for test, used in self._imported_by_tests.items() if modules & used}

    def _words(self, path: str) -> list[str]:
        """The patterns by which a test can mention a file: its name, or its package's name."""
        file = PurePosixPath(path)
        if file.parts[0] in _PRODUCT and file.suffix != ".md":
            importers = [name for name, imported in self._imports.items() if path in imported]
            users = [name for name in importers if name.partition("/")[0] in _PRODUCT]
            words = {word for name in (path, *users) for word in _subjects(PurePosixPath(name))}
        elif file.parts[0] == "tests" and file.suffix == ".py":
            words = {".".join(file.with_suffix("").parts), file.name}
        elif file.suffix == ".md":
            return [f"(?<!/){re.escape(path.lower())}", _quoted_path(file.name), re.escape("*.md")]
        else:
            words = {file.name, file.parent.name} - {"", "tests"}
        return [re.escape(word.lower()) for word in sorted(words)]

    def _listed_for(self, path: str) -> set[str]:
        """The files of the release list whose comment names this path or one of its directories."""
        found = set()
        for line in self._text(_RELEASE_LIST).splitlines():
            pattern, _, comment = line.partition("#")
            if pattern and any(
                f"{path}/".startswith(f"{one}/") for one in re.split(", | ", comment)
            ):
                found.add(pattern.partition("::")[0])
        return found

    @cached_property
    def _imported_by_tests(self) -> dict[str, set[str]]:
        return {test: self._with_test_imports({test}) for test in self._test_files}

    @cached_property
    def _used_by_tests(self) -> dict[str, set[str]]:
        """Each test file with its imports, including those of its conftest.py files."""
        used = {}
        for test in self._test_files:
            conftests = {str(one / "conftest.py") for one in PurePosixPath(test).parents}
            modules = self._with_test_imports({test, *(conftests & self._files)})
            used[test] = modules.union(
                *(self._imports[one] for one in self._imported_by_tests[test])
            )
        return used

    @cached_property
    def _test_texts(self) -> dict[str, str]:
        names = (name for name in self._imports if name.startswith("tests/"))
        return {name: f"{name}\n{self._text(name)}".lower() for name in names}

    def _with_test_imports(self, pending: set[str]) -> set[str]:
        found: set[str] = set()
        while pending:
            found |= pending
            imported = {one for name in pending for one in self._imports[name]}
            pending = {one for one in imported if one.startswith("tests/")} - found
        return found

    @cached_property
    def _imports(self) -> dict[str, set[str]]:
        """The files that each Python file imports, or loads as plugins of pytest."""
        imports = {}
        for name in (one for one in self._files if one.endswith(".py")):
            text = self._text(name)
            modules = _PLUGIN.findall(text)
            for parent, names in _IMPORT.findall(text):
                modules += [parent, *(f"{parent}.{one}" for one in re.findall(r"\w+", names))]
            paths = (one.replace("oms.gateways", "gateways").replace(".", "/") for one in modules)
            imports[name] = {f"{one}.py" for one in paths} & self._files
        return imports

    def _text(self, name: str) -> str:
        path = self._root / name
        return path.read_text("utf-8", "replace") if path.is_file() else ""
