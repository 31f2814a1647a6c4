"""The compiled modules build for macOS, and the replacement for mremap works.

The package `ziglang` provides clang, a linker, and the headers and symbol lists of macOS. Python's
headers are those of this machine, and the resulting modules are not run.
"""

import os
import shlex
import shutil
import struct
import subprocess
import sys
import sysconfig
from pathlib import Path

import pytest

from tests.support.building import BUILD_IN_PLACE

ROOT = Path(__file__).resolve().parents[2]
MACH_O_MAGIC = 0xFEEDFACF
CPU_TYPES = {"aarch64": 0x0100000C, "x86_64": 0x01000007}
LC_SYMTAB = 2
UNDEFINED_EXTERNAL = 1
NO_LIBRARY = (0, 0xFE)  # The library numbers of symbols that are looked up at load time.
# The last -O applies. Without optimization, zig would add its sanitizer. The script's text is part
# of the build cache's key, so it must not contain the path of the clone.
COMPILER = """#!/bin/sh
exec "$ZIG_PYTHON" -m ziglang cc -target {processor}-macos "$@" -O0 -fno-sanitize=undefined \\
  -Werror=implicit-function-declaration -Werror=incompatible-pointer-types -Werror=int-conversion
"""


def run(*command, **options):
    done = subprocess.run(command, capture_output=True, text=True, check=False, **options)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout + done.stderr


def unresolved_symbols(module: bytes) -> set[str]:
    """Return the symbols of a Mach-O file that the linker did not find in a system library."""
    (commands,) = struct.unpack_from("<I", module, 16)
    offset = 32
    for _ in range(commands):
        kind, size = struct.unpack_from("<II", module, offset)
        if kind == LC_SYMTAB:
            table, count, names = struct.unpack_from("<III", module, offset + 8)
            symbols = struct.iter_unpack("<IBBHQ", module[table : table + 16 * count])
            return {
                module[names + name : module.index(0, names + name)].decode()
                for name, flags, _, description, _ in symbols
                if flags == UNDEFINED_EXTERNAL and description >> 8 in NO_LIBRARY
            }
        offset += size
    raise AssertionError("The module has no symbol table.")


def copy_python_headers(directory):
    """Debian's pyconfig.h only selects a file by the target, and has none for macOS."""
    headers = Path(sysconfig.get_path("include"))
    copied = shutil.copytree(headers, directory / "include")
    selected = headers.parent / str(sysconfig.get_config_var("MULTIARCH")) / headers.name
    if selected.is_dir():
        shutil.copy(selected / "pyconfig.h", copied)
    return copied


@pytest.mark.timeout(600)
@pytest.mark.parametrize("processor", ["aarch64", pytest.param("x86_64", marks=pytest.mark.slow)])
def test_every_module_compiles_and_links_for_macos(processor, tmp_path):
    pytest.importorskip("ziglang")
    tree, temporary = tmp_path / "tree", tmp_path / "temporary"
    for name in ("oms", "gateways", "pytest_quorate"):
        ignored = shutil.ignore_patterns("*.so", "__pycache__")
        shutil.copytree(ROOT / name, tree / name, symlinks=True, ignore=ignored)
    for name in ("setup.py", "pyproject.toml", "README.md", "LICENSE"):
        shutil.copy2(ROOT / name, tree)
    temporary.mkdir()
    (temporary / "kind").write_text("release")  # Without the cache, current C files are reused.
    compiler = tmp_path / "cc"
    compiler.write_text(COMPILER.format(processor=processor))
    compiler.chmod(0o755)
    environment = os.environ | {
        "CC": shlex.quote(str(compiler)),
        "LDSHARED": shlex.join([str(compiler), "-shared", "-undefined", "dynamic_lookup"]),
        "CFLAGS": shlex.join(["-fwrapv", f"-I{copy_python_headers(tmp_path)}"]),
        "QUORATE_DEBUG": "0",
        "QUORATE_SANITIZE": "0",
        "ZIG_PYTHON": sys.executable,
        "ZIG_GLOBAL_CACHE_DIR": str(tmp_path.parent / "zig-cache"),
        "ZIG_LOCAL_CACHE_DIR": str(tmp_path.parent / "zig-cache"),
    }

    output = run(*BUILD_IN_PLACE, "--build-temp", temporary, cwd=tree, env=environment)

    assert "argument unused" not in output
    sources = list(tree.glob("oms/**/*.pyx"))
    assert tree / "oms/_core/engine.pyx" in sources
    for source in sources:
        [path] = source.parent.glob(f"{source.stem}.*.so")
        module = path.read_bytes()
        assert struct.unpack_from("<II", module) == (MACH_O_MAGIC, CPU_TYPES[processor])
        unresolved = unresolved_symbols(module)
        of_python = {name for name in unresolved if name.startswith(("_Py", "__Py"))}
        assert of_python, path.name
        assert unresolved == of_python, path.name


@pytest.mark.skipif(sys.platform != "linux", reason="The program uses Linux's mincore.")
def test_an_array_grows_without_mremap(tmp_path):
    source, program = Path(__file__).with_name("without_mremap.c"), tmp_path / "without_mremap"
    options = ["-std=gnu23", "-Wall", "-Wextra", "-Werror", f"-I{ROOT}/oms/_core"]
    run("cc", *options, source, "-o", program)
    assert run(program) == "70 arrays grew.\n"
