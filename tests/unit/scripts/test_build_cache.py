"""The build cache returns what a build would produce, and releases never use it.

Each test has its own empty cache. The compiler and Cython are real, and the sources are tiny.
"""

import os
import shutil
import subprocess
import sys
import tarfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from scripts.build_cache.compiler import run_compiler
from scripts.build_cache.cython_inputs import inputs_of
from scripts.build_cache.store import Entry, Store, configured_store
from tests.support.building import CACHED, ROOT

ENTRY = Entry(bytes(range(256)), b"a warning")
COMPILER = """#!/bin/sh
case " $* " in
  *" --version "*) exec cat version ;;
  *" -c "*) touch compiled; [ ! -f edited.h ] || mv edited.h value.h ;;
esac
exec cc "$@"
"""
TRANSLATE = """
import sys
from Cython.Build import cythonize
from setuptools import Extension

modules = [Extension(f"{name}.main", [f"{name}/main.pyx"]) for name in ("one", "two")]
cythonize(modules, compiler_directives={"language_level": 3, "cdivision": len(sys.argv) > 1})
"""
IS_CACHE_LOADED = """
import runpy, setuptools, sys
setuptools.setup = lambda **_: print("scripts.build_cache.store" in sys.modules)
runpy.run_path("setup.py")
"""


@pytest.fixture(autouse=True)
def store(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Store:
    monkeypatch.setenv("QUORATE_CACHE", str(tmp_path / "cache"))
    return Store(tmp_path / "cache")


@pytest.fixture
def c_project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    source = "#include <value.h>\n#warning remember\nint value = VALUE;\n"
    files = {"a.c": source, "value.h": "#define VALUE 1\n", "wrapper": COMPILER, "version": "1"}
    project = write(tmp_path / "project", files)
    (project / "wrapper").chmod(0o755)
    monkeypatch.chdir(project)
    return project


def write(directory: Path, files: dict[str, str]) -> Path:
    for name, text in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text)
    return directory


def run(directory: Path, *command: str | Path, status: int = 0) -> str:
    done = subprocess.run(command, cwd=directory, capture_output=True, text=True, check=False)
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout + done.stderr


def is_compiled(store: Store | None, *flags: str, status: int = 0) -> bool:
    """Build a.o in the working directory, and return whether the compiler had to produce it."""
    here = Path.cwd()
    Path("compiled").unlink(missing_ok=True)
    command = [str(here / "wrapper"), "-g", f"-I{here}", "-c", "a.c", "-o", "a.o", *flags]
    assert run_compiler(store, command) == status
    return Path("compiled").exists()


def test_the_environment_moves_or_disables_the_cache(
    store: Store, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert configured_store() == store
    monkeypatch.setenv("QUORATE_CACHE", "off")
    assert configured_store() is None
    monkeypatch.setenv("QUORATE_CACHE", "relative")
    with pytest.raises(SystemExit, match="absolute path"):
        configured_store()
    monkeypatch.delenv("QUORATE_CACHE")
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    assert configured_store() == Store(tmp_path / "quorate")
    monkeypatch.delenv("XDG_CACHE_HOME")
    monkeypatch.setenv("HOME", str(tmp_path))
    assert configured_store() == Store(tmp_path / ".cache/quorate")


def test_a_damaged_entry_is_missing_until_it_is_replaced(store: Store) -> None:
    store.write("key", ENTRY)
    [path] = store.directory.iterdir()
    intact = path.read_bytes()
    for damaged in (b"", intact[:32], intact[:-1], intact[:-1] + bytes([intact[-1] ^ 1])):
        path.write_bytes(damaged)
        assert store.read("key") is None
    store.write("key", ENTRY)
    assert store.read("key") == ENTRY


def test_only_the_least_recently_used_entries_are_evicted(store: Store) -> None:
    write(store.directory, {"notes": "This file is not an entry. " * 100})
    for seconds, key in enumerate("ab"):
        store.write(key, ENTRY)
        [path] = store.directory.glob(f"{key}.*")
        os.utime(path, (seconds, seconds))
    store.read("a")
    Store(store.directory, bytes_max=2 * path.stat().st_size).write("c", ENTRY)
    assert {path.stem for path in store.directory.iterdir()} == {"a", "c", "notes"}


def test_concurrent_writers_never_expose_a_partial_entry(store: Store) -> None:
    entries = [Entry(os.urandom(50_000)) for _ in range(4)]

    def write_and_read(entry: Entry) -> Entry | None:
        store.write("key", entry)
        return store.read("key")

    with ThreadPoolExecutor(4) as pool:
        assert set(pool.map(write_and_read, entries * 20)) <= set(entries)
    assert len(list(store.directory.iterdir())) == 1


def test_another_clone_receives_the_object_file_and_the_warnings(
    store: Store,
    c_project: Path,
    monkeypatch: pytest.MonkeyPatch,
    capfd: pytest.CaptureFixture[str],
) -> None:
    clone = shutil.copytree(c_project, c_project.with_name("another clone"))
    assert is_compiled(store)
    warnings = capfd.readouterr().err
    assert "remember" in warnings
    monkeypatch.chdir(clone)
    assert not is_compiled(store)
    assert capfd.readouterr().err == warnings
    assert (clone / "a.o").read_bytes() == (c_project / "a.o").read_bytes()


def test_each_input_of_the_compiler_is_in_the_key(store: Store, c_project: Path) -> None:
    assert is_compiled(store)
    assert is_compiled(store, "-fwrapv")
    for name in ("a.c", "value.h", "wrapper", "version"):
        write(c_project, {name: Path(name).read_text() + "int other;\n"})
        assert is_compiled(store), name
        assert not is_compiled(store), name


def test_unreliable_results_are_not_stored(store: Store, c_project: Path) -> None:
    assert is_compiled(store, "--coverage")
    write(c_project, {"edited.h": "#define VALUE 2\n"})  # The wrapper applies this edit.
    assert is_compiled(store)
    write(c_project, {"value.h": "#define VALUE undeclared\n"})
    assert is_compiled(store, status=1)
    assert not store.directory.exists()


def test_a_build_succeeds_if_the_cache_is_disabled_or_unwritable(c_project: Path) -> None:
    assert is_compiled(None)
    assert is_compiled(Store(c_project / "a.c" / "cache"))  # Even root cannot create this path.


def test_only_modules_whose_inputs_changed_are_translated(tmp_path: Path) -> None:
    files = {
        "setup.py": TRANSLATE,
        "one/main.pyx": 'include "part.pxi"\n',
        "one/part.pxi": "from shared cimport (\n    first,\n    second,\n)\n",
        "two/main.pyx": "cdef void f() nogil:\n    pass\nwith nogil:\n    f()\n",
        "shared/__init__.py": "",
        "shared/first.pxd": "ctypedef int number\n",
        "shared/second.pxd": "ctypedef int number\n",
    }

    def translated(clone: str, changes: dict[str, str], *arguments: str) -> list[str]:
        output = run(write(tmp_path / clone, files | changes), *CACHED, "setup.py", *arguments)
        assert "performance hint" in output
        return [name for name in ("one", "two") if f"Cythonizing {name}/" in output]

    assert translated("cold", {}) == ["one", "two"]
    assert translated("cimport", {"shared/second.pxd": "ctypedef long number\n"}) == ["one"]
    assert translated("include", {"one/part.pxi": files["one/part.pxi"] + "x = 1\n"}) == ["one"]
    assert translated("directive", {}, "cdivision") == ["one", "two"]
    assert len({path.read_text() for path in tmp_path.glob("c*/two/main.c")}) == 1


@pytest.mark.parametrize("is_edited", [False, True])
def test_old_files_are_preprocessed_again_only_after_an_edit(
    store: Store, c_project: Path, monkeypatch: pytest.MonkeyPatch, *, is_edited: bool
) -> None:
    monkeypatch.setattr("scripts.build_cache.compiler._TIMESTAMP_PRECISION_S", 0)
    edit = "sleep 0.1; echo '#define VALUE 2' >value.h" if is_edited else ":"
    wrapper = f'#!/bin/sh\necho "$2" >>calls\n[ "$2" != -c ] || {{ {edit}; }}\nexec cc "$@"\n'
    write(c_project, {"wrapper": wrapper})
    assert run_compiler(store, ["./wrapper", "-I.", "-c", "a.c", "-o", "a.o"]) == 0
    assert (c_project / "calls").read_text().split().count("-E") == (2 if is_edited else 1)
    assert len(list(store.directory.glob("*"))) == (0 if is_edited else 1)


def test_cythons_command_caches_each_module_with_its_own_diagnostics(
    store: Store, tmp_path: Path
) -> None:
    hinted = "cdef void f() nogil:\n    pass\nwith nogil:\n    f()\n"
    files = {"setup.py": "", "plain.pyx": "", "hinted.pyx": hinted}
    first, second = write(tmp_path / "first", files), write(tmp_path / "second", files)
    cython = (*CACHED, "cython", "-3")
    assert "performance hint" in run(first, *cython, "hinted.pyx", "plain.pyx")
    entries = {path: path.stat().st_ino for path in store.directory.iterdir()}
    assert run(second, *cython, "plain.pyx") == ""
    assert "performance hint" in run(second, *cython, "hinted.pyx")
    assert (second / "plain.c").read_text() == (first / "plain.c").read_text()
    run(write(second, {"plain.pyx": "cdef ("}), *cython, "plain.pyx", status=1)
    assert {path: path.stat().st_ino for path in store.directory.iterdir()} == entries


def test_every_form_of_cimport_and_include_is_an_input(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    read = {
        "a/b/main.pyx": "cimport c.one as x, c.two\ninclude 'parts/first.pxi'\n",
        "a/b/main.pxd": "from ..upper cimport x\n",
        "a/b/parts/first.pxi": 'include "second.pxi"\n',
        "a/b/parts/second.pxi": "from .near \\\n    cimport y\n",
        "c/one.pxd": "from d cimport (\n    module,\n)\n",
    }
    leaves = ("a/upper.pxd", "a/b/near.pxd", "c/__init__.pxd", "c/two.pxd", "d/module.pxd")
    read |= dict.fromkeys(leaves, "")
    monkeypatch.chdir(write(tmp_path, read | {"c/unused.pxd": ""}))
    assert inputs_of(Path("a/b/main.pyx")) == sorted(map(Path, read))


def test_mypy_finds_a_new_error_with_the_state_of_another_clone(tmp_path: Path) -> None:
    pytest.importorskip("mypy")
    command = (*CACHED, "mypy", "state", "--verbose", "a.py")
    run(write(tmp_path / "first", {"a.py": "x: int = 1\n"}), *command)
    output = run(write(tmp_path / "second", {"a.py": "x: int = 'text'\n"}), *command, status=1)
    assert "Metadata fresh for builtins" in output
    assert "[assignment]" in output


def test_neither_pip_nor_a_release_uses_the_cache(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """pip runs setup.py, and scripts/release runs pip on the source distribution."""
    probe = (sys.executable, "-c", IS_CACHE_LOADED)
    clone = tmp_path / "clone"
    for name in ("oms", "gateways", "pytest_quorate", "scripts"):
        built = shutil.ignore_patterns("*.so", "*.c", "__pycache__")
        shutil.copytree(ROOT / name, clone / name, symlinks=True, ignore=built)
    for name in ("setup.py", "pyproject.toml", "MANIFEST.in", "README.md", "LICENSE"):
        shutil.copy(ROOT / name, clone)
    assert run(clone, *probe) == "False\n"
    monkeypatch.setenv("_QUORATE_SETUP", "1")
    assert run(clone, *probe) == "True\n"

    run(clone, sys.executable, "setup.py", "-q", "sdist", "--formats=tar", "--dist-dir", tmp_path)
    [archive] = tmp_path.glob("*.tar")
    with tarfile.open(archive) as opened:
        assert not [name for name in opened.getnames() if "build_cache" in name]
    run(tmp_path, "tar", "-xf", archive)
    assert run(archive.with_suffix(""), *probe) == "False\n"
