"""Cross-compiles a wheel for Linux on arm64, on a Debian system with an x86-64 processor.

Called by scripts/release and by tests/portability/test_arm64.py. Debian's cross compiler, arm64
Python and qemu are unpacked into build/arm64. Nothing is installed, apt's own state is not changed,
and root is not required. Delete build/arm64 to get newer versions of these packages.
"""

import argparse
import os
import platform
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Final

ROOT: Final = Path(__file__).resolve().parents[1]
CACHE: Final = ROOT / "build" / "arm64"
COMPILER: Final = CACHE / "compiler"
EMULATOR: Final = CACHE / "emulator"
TARGET: Final = CACHE / "target"  # The root directory of the arm64 system.
TRIPLET: Final = "aarch64-linux-gnu"
# The architecture and the packages of each directory. Their dependencies are unpacked with them.
PACKAGES: Final = {
    COMPILER: ("amd64", (f"gcc-{TRIPLET}", "libc6-dev-arm64-cross")),
    EMULATOR: ("amd64", ("qemu-user",)),
    TARGET: ("arm64", ("python3", "libpython3-dev", "libstdc++6")),
}
# The compiler and the emulator must use the C library that belongs to the host's dynamic loader.
HOST_PACKAGES: Final = frozenset({"libc6"})
# The system's sources and proxies apply. Its hooks do not, because they change system directories.
APT_SETTINGS: Final = """
Dir::State "{state}";
Dir::State::Lists "{state}/lists";
Dir::State::status "{state}/status";
Dir::Cache "{state}";
Dir::Log "{state}";
#clear APT::Architectures;
APT::Architecture "{architecture}";
APT::Architectures {{ "{architecture}"; }};
APT::Install-Recommends "false";
Acquire::Languages "none";
#clear APT::Update::Pre-Invoke;
#clear APT::Update::Post-Invoke;
#clear APT::Update::Post-Invoke-Success;
"""
# CPython builds extensions with these flags. setup.py adds the optimization level and the rest.
PYTHON_FLAGS: Final = ("-DNDEBUG", "-fwrapv")


def run(*command: str | Path, cwd: Path = ROOT, env: dict[str, str] | None = None) -> str:
    """Return the command's output, or exit with that output if the command fails."""
    done = subprocess.run(  # noqa: S603
        command, cwd=cwd, env=env, capture_output=True, text=True, check=False
    )
    if done.returncode != 0:
        sys.exit(f"{done.stdout}{done.stderr}error: {shlex.join(map(str, command))} failed.")
    return done.stdout


def unpack(directory: Path) -> None:
    """Download and unpack the packages of `directory`, unless an earlier run has done so."""
    if directory.exists():
        return
    if platform.machine() != "x86_64" or not shutil.which("apt-get"):
        sys.exit("error: Cross-compiling for arm64 requires Debian on an x86-64 processor.")
    architecture, wanted = PACKAGES[directory]
    CACHE.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=CACHE) as name:
        state = Path(name)
        (state / "lists" / "partial").mkdir(parents=True)
        (state / "status").touch()  # No package counts as installed.
        settings = state / "apt.conf"
        settings.write_text(APT_SETTINGS.format(state=state, architecture=architecture))
        apt = ("apt-get", "--config-file", str(settings))
        run(*apt, "update")
        plan = run(*apt, "--simulate", "install", *wanted)
        packages = {line.split()[1] for line in plan.splitlines() if line.startswith("Inst ")}
        if directory != TARGET:
            packages -= HOST_PACKAGES
        run(*apt, "download", *sorted(packages), cwd=state)
        for package in sorted(state.glob("*.deb")):
            run("dpkg-deb", "-x", package, state / "files")
        if not (state / "files" / "lib").exists():  # Since Debian 13, packages use only /usr/lib.
            (state / "files" / "lib").symlink_to("usr/lib")
        (state / "files").rename(directory)  # An interrupted run leaves no incomplete directory.


def python_version() -> str:
    """Return the version of Debian's arm64 Python, such as "3.11"."""
    unpack(TARGET)
    return (TARGET / "usr/bin/python3").readlink().name.removeprefix("python")


def write_launcher(path: Path, directory: Path, command: str) -> None:
    """Write a shell script that runs `command` with the shared libraries of `directory`."""
    libraries = f"{directory}/usr/lib/x86_64-linux-gnu:{directory}/lib/x86_64-linux-gnu"
    path.write_text(f'#!/bin/sh\nLD_LIBRARY_PATH={shlex.quote(libraries)} exec {command} "$@"\n')
    path.chmod(0o755)


def build_wheel(interpreter: str, sdist: Path, into: Path) -> None:
    """Build a wheel with the tag linux_aarch64. `interpreter` runs setuptools and Cython."""
    version = python_version()
    found = run(interpreter, "-c", "import sysconfig; print(sysconfig.get_python_version())")
    if found.strip() != version:
        sys.exit(
            f"error: Debian's arm64 Python is version {version}, but {interpreter} is version "
            f"{found.strip()}. The build requires an interpreter of the same version."
        )
    unpack(COMPILER)
    # The target's headers come before those of `interpreter`, which setuptools adds.
    gcc = [
        f"{COMPILER}/usr/bin/{TRIPLET}-gcc", f"--sysroot={COMPILER}",
        f"-I{TARGET}/usr/include/python{version}", "-idirafter", f"{TARGET}/usr/include",
    ]  # fmt: skip
    with tempfile.TemporaryDirectory() as name:
        compiler = Path(name, "cc")
        write_launcher(compiler, COMPILER, shlex.join(gcc))
        environment = os.environ | {
            "CC": shlex.quote(str(compiler)),
            "LDSHARED": shlex.join([str(compiler), "-shared"]),
            "CFLAGS": shlex.join(PYTHON_FLAGS),
            "CPPFLAGS": "",
            "LDFLAGS": "",
            "SETUPTOOLS_EXT_SUFFIX": f".cpython-{version.replace('.', '')}-{TRIPLET}.so",
            "PIP_CONSTRAINT": "requirements.lock",  # The path must not contain a space.
            "PIP_BUILD_CONSTRAINT": "requirements.lock",  # pip 26.2 ignores the former in a build.
        }
        run(
            sys.executable, "-m", "pip", "--python", interpreter, "wheel", "--no-deps",
            "--config-settings=--build-option=--plat-name=linux_aarch64", "--wheel-dir", into,
            sdist, env=environment,
        )  # fmt: skip


def create_environment(prefix: Path) -> Path:
    """Create a virtual environment whose bin/python runs under qemu. Return its site-packages."""
    version = python_version()
    unpack(EMULATOR)
    packages = prefix / f"lib/python{version}/site-packages"
    packages.mkdir(parents=True)
    (prefix / "bin").mkdir()
    (prefix / "pyvenv.cfg").write_text(
        f"home = {TARGET}/usr/bin\ninclude-system-site-packages = false\n"
    )
    # The option -0 makes the launcher `sys.executable`, so that child processes are emulated too.
    qemu = [
        f"{EMULATOR}/usr/bin/qemu-aarch64", "-L", str(TARGET), "-U", "LD_LIBRARY_PATH",
        "-0", f"{prefix}/bin/python", f"{TARGET}/usr/bin/python{version}",
    ]  # fmt: skip
    write_launcher(prefix / "bin/python", EMULATOR, shlex.join(qemu))
    return packages


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("version", help="Print the version of Debian's arm64 Python.")
    wheel = commands.add_parser("wheel", help="Build a wheel from a source distribution.")
    wheel.add_argument("interpreter", help="A CPython of this host with that version.")
    wheel.add_argument("sdist", type=Path, help="The source distribution.")
    wheel.add_argument("into", type=Path, help="The directory for the wheel.")
    venv = commands.add_parser(
        "venv", help="Create an emulated virtual environment and print its site-packages."
    )
    venv.add_argument("prefix", type=Path, help="The directory to create.")
    arguments = parser.parse_args()
    if arguments.command == "version":
        print(python_version())
    elif arguments.command == "wheel":
        build_wheel(arguments.interpreter, arguments.sdist.resolve(), arguments.into.resolve())
    else:
        print(create_environment(arguments.prefix.resolve()))


if __name__ == "__main__":
    main()
