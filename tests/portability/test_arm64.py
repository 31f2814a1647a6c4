"""The arm64 wheel of scripts/release computes the same results under qemu as this x86-64 checkout.

The tests download Debian's cross compiler and qemu into build/arm64, and the arm64 dependencies
from the package registry. They cannot show speed, or errors that depend on arm64's memory ordering.
"""

import json
import os
import platform
import re
import shutil
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest

from tests.unit.replay.recordings import LINES, written

pytestmark = [
    pytest.mark.slow,
    pytest.mark.timeout(1800),
    pytest.mark.skipif(
        platform.machine() != "x86_64" or not shutil.which("apt-get"),
        reason="Cross-compiling for arm64 requires Debian on an x86-64 processor.",
    ),
]

ROOT = Path(__file__).resolve().parents[2]
ARM64 = (sys.executable, ROOT / "scripts/arm64.py")
ELF_MACHINE_AARCH64 = 183
PLATFORMS = ["manylinux2014_aarch64", *(f"manylinux_2_{minor}_aarch64" for minor in range(17, 37))]
TEST_TOOLS = ("pytest", "pytest-timeout", "pytest-xdist", "hypothesis")
# These compare the compiled data plane and codecs with Python code or with expected messages.
UNIT_TESTS = (
    "tests/unit/replication/test_compiled_records.py",
    "tests/unit/replication/test_compiled_links.py",
    "tests/unit/node/test_compiled_packing.py",
    "tests/unit/link/test_publications.py",
    "tests/unit/gateways/test_compiled_session.py",
    "tests/unit/gateways/test_fix_orders.py",
    "tests/unit/gateways/test_fix_mangled.py",
    "tests/unit/wire/test_ouch_path.py",
    "tests/unit/wire/test_event_runs.py",
    "tests/unit/replay/test_book.py",
    "tests/properties/test_itch_book.py",
    (
        "tests/properties/test_itch_stream.py::"
        "test_every_kind_of_message_and_the_same_bytes_wherever_events_are_cut"
    ),
)


def run(directory, *command, **environment):
    """Return the command's output. Python's variables are removed, so that no path leaks in."""
    kept = {name: text for name, text in os.environ.items() if not name.startswith("PYTHON")}
    done = subprocess.run(
        command, cwd=directory, env=kept | environment, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.fixture(scope="module")
def wheel(tmp_path_factory):
    version = run(ROOT, *ARM64, "version").strip()
    if not platform.python_version().startswith(f"{version}."):
        pytest.skip(f"The build requires Python {version}, the version of Debian's arm64 Python.")
    dist = tmp_path_factory.mktemp("dist")
    run(dist, ROOT / "scripts/release", "--arch", "arm64", "--into", dist, sys.executable)
    [path] = dist.glob("quorate_venue-*.whl")
    return path


@pytest.fixture(scope="module")
def python(wheel, tmp_path_factory):
    """An emulated interpreter with the wheel, its dependencies and pytest."""
    prefix = tmp_path_factory.mktemp("arm64")
    packages = run(prefix, *ARM64, "venv", prefix).strip()
    pip, constraints = (sys.executable, "-m", "pip"), ("-c", ROOT / "requirements.lock")
    # The option --platform requires wheels. PySyncObj is pure Python, but is published as source.
    run(prefix, *pip, "wheel", *constraints, "--no-deps", "--wheel-dir", "wheels", "pysyncobj")
    run(
        prefix, *pip, "install", *constraints, "--target", packages, "--only-binary=:all:",
        *(f"--platform={name}" for name in PLATFORMS), wheel, *prefix.glob("wheels/*"), *TEST_TOOLS,
    )  # fmt: skip
    return prefix / "bin/python"


def test_the_wheel_is_tagged_and_compiled_for_arm64(wheel):
    tag = f"{sys.version_info.major}{sys.version_info.minor}"
    assert re.fullmatch(rf".*-cp{tag}-cp{tag}-(manylinux\w+_aarch64\.)+whl", wheel.name)
    expected = {
        str(source.relative_to(ROOT).with_suffix(f".cpython-{tag}-aarch64-linux-gnu.so"))
        for source in ROOT.glob("oms/*/*.pyx")
    }
    with zipfile.ZipFile(wheel) as archive:
        modules = {name for name in archive.namelist() if name.endswith(".so")}
        assert modules == expected
        machines = {int.from_bytes(archive.read(name)[18:20], "little") for name in modules}
    assert machines == {ELF_MACHINE_AARCH64}


def test_the_wheel_contains_every_python_module(wheel):
    directories = {"oms": "oms", "oms/gateways": "gateways", "pytest_quorate": "pytest_quorate"}
    expected = {
        f"{installed}/{path.relative_to(ROOT / directory)}"
        for installed, directory in directories.items()
        for path in (ROOT / directory).rglob("*.py")
    }
    patterns = ("examples/*.py", "examples/*/[a-zA-Z]*.py", "tests/bot_peers/*/main.py")
    programs = [path for pattern in patterns for path in ROOT.glob(pattern)]
    expected |= {f"oms/_manual/{path.relative_to(ROOT)}" for path in programs}
    with zipfile.ZipFile(wheel) as archive:
        assert {name for name in archive.namelist() if name.endswith(".py")} == expected


def test_libzmq_and_libsodium_are_found(python, tmp_path):
    """Otherwise the other tests would only run the fallbacks."""
    program = (
        "import platform; from oms.plane import log, zmq_socket;"
        "print(platform.machine(), zmq_socket.HAS_LIBZMQ, log.HAS_SODIUM)"
    )
    assert run(tmp_path, python, "-c", program) == "aarch64 True True\n"


def test_digests_snapshots_and_sealed_frames_equal_those_of_x86_64(python, tmp_path):
    program = (Path(__file__).with_name("fingerprints.py"), ROOT / "tests/golden")
    native = json.loads(run(tmp_path, sys.executable, *program, PYTHONPATH=str(ROOT)))
    assert native["released log"]["digests"]
    assert native["lab market"]["order"] == "FILLED"
    assert json.loads(run(tmp_path, python, *program)) == native


def test_the_compiled_data_plane_passes_its_unit_tests(python, tmp_path):
    """The tests are copied, because in the checkout they would import the checkout's `oms`."""
    ignored = shutil.ignore_patterns("__pycache__")
    shutil.copytree(ROOT / "tests", tmp_path / "tests", ignore=ignored)
    shutil.copytree(ROOT / "config", tmp_path / "config")
    shutil.copy(ROOT / "pyproject.toml", tmp_path)
    output = run(tmp_path, python, "-m", "pytest", "-q", "--timeout=900", *UNIT_TESTS)
    print(output)
    assert re.match(r"\d+ passed in ", output.splitlines()[-1])


def test_a_venue_of_three_nodes_trades(python, tmp_path):
    day = written(tmp_path, "day.csv", LINES)
    oms = (python, "-c", "from oms.cli.main import main; main()")
    report = json.loads(run(tmp_path, *oms, "replay", day, "--json"))
    assert report["trades"] == 4
    assert len(report["nodes"]) == 3
    assert len({node["digest"] for node in report["nodes"]}) == 1
