"""The wheel, installed into another Python and used from somebody else's project.

An editable installation would hide every clash between the project's names and Quorate's.
"""

import json
import re
import shutil
import sys
import tomllib
import zipfile
from pathlib import Path

import pytest

from scripts.house_rules.documents import check_links
from tests.portability.installing import ROOT, attempt, build_wheel, conda_python, install, run
from tests.unit.replay.recordings import LINES, written

pytestmark = [pytest.mark.integration, pytest.mark.timeout(600)]

LOCKED = ("--constraint", ROOT / "requirements.lock")


@pytest.fixture(scope="module")
def wheel(tmp_path_factory):
    return build_wheel(tmp_path_factory.mktemp("wheel"))


@pytest.fixture(scope="module")
def prefix(tmp_path_factory, wheel):
    """An environment that has only the wheel, its dependencies and pytest."""
    venv = tmp_path_factory.mktemp("a stranger's place") / "venv"
    run(venv.parent, sys.executable, "-m", "venv", "--without-pip", venv)
    install(venv / "bin/python", *LOCKED, wheel, "pytest")
    return venv


@pytest.fixture
def project(tmp_path):
    """examples/bot, with modules whose names Quorate or the standard library also have."""
    path = shutil.copytree(ROOT / "examples/bot", tmp_path / "bot")
    (path / "gateways").mkdir()
    for name in ("gateways/__init__.py", "secrets.py", "signal.py"):
        (path / name).write_text("IS_THE_PROJECTS = True\n")
    return path


def test_an_installed_venue_trades(prefix, project):
    day = written(project, "day.csv", LINES)
    report = json.loads(run(project, prefix / "bin/oms", "replay", day, "--json"))
    assert report["trades"] == 4
    assert len(report["nodes"]) == 3
    assert len({node["digest"] for node in report["nodes"]}) == 1


def test_the_wheel_requires_the_documented_glibc_and_no_directory_of_this_host(wheel, tmp_path):
    manual = (ROOT / "docs/installation.md").read_text()
    documented = int(re.search(r"requires glibc 2\.(\d+) or later", manual)[1])
    tags = re.fullmatch(r"quorate_venue-[\d.]+-cp315-cp315-(.+)\.whl", wheel.name)[1]
    assert min(map(int, re.findall(r"manylinux_2_(\d+)_", tags))) <= documented
    with zipfile.ZipFile(wheel) as archive:
        names = [name for name in archive.namelist() if name.endswith(".so")]
        modules = [archive.extract(name, tmp_path) for name in names]
    assert len(modules) == len(list(ROOT.glob("oms/**/*.pyx")))
    patchelf = Path(sys.executable).with_name("patchelf")
    assert run(tmp_path, patchelf, "--print-rpath", *modules).split() == []


def test_it_prints_the_version_of_the_project(prefix, tmp_path):
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
    assert run(tmp_path, prefix / "bin/oms", "version") == f"quorate {project['version']}\n"


def test_it_contains_types_samples_and_only_two_packages(prefix):
    [record] = prefix.glob("lib/*/site-packages/quorate_venue-*/RECORD")
    tops = {line.partition("/")[0] for line in record.read_text().splitlines()}
    assert tops - {"..", record.parent.name} == {"oms", "pytest_quorate"}
    for name in ("py.typed", "grpc/quorate_pb2.pyi", "gateways/http/web/admin/admin.js"):
        assert (record.parent.parent / "oms" / name).exists()
    for sample in ROOT.glob("config/*.toml"):
        assert (prefix / "share/quorate/config" / sample.name).read_bytes() == sample.read_bytes()


def test_the_help_and_an_error_name_pages_that_are_installed(prefix, tmp_path):
    [manual] = prefix.glob("lib/*/site-packages/oms/_manual")
    assert f"\n  {manual}/docs/index.md\n" in run(tmp_path, prefix / "bin/oms", "-h")
    failing = '! "$0" status --data absent 2>&1'
    assert f"see:    {manual}/docs/" in run(tmp_path, "sh", "-c", failing, prefix / "bin/oms")
    for page in [*ROOT.glob("docs/**/*.md"), *ROOT.glob("docs/*.svg"), ROOT / "CHANGELOG.md"]:
        assert (manual / page.relative_to(ROOT)).read_bytes() == page.read_bytes()
    for page in manual.glob("docs/**/*.md"):
        assert not list(check_links(str(page.relative_to(manual)), page.read_text(), manual))


def test_the_fixtures_work_beside_the_projects_own_modules(prefix, project):
    (project / "test_own.py").write_text(
        "def test_own(venue, market):\n"
        "    import gateways, secrets\n"
        "    assert gateways.IS_THE_PROJECTS and secrets.IS_THE_PROJECTS\n"
    )
    assert "4 passed" in run(project, prefix / "bin/pytest", "-q")


def test_oms_up_ignores_every_module_in_the_working_directory(prefix, project):
    for name in (*sys.stdlib_module_names, "oms", "msgspec", "zmq", "sitecustomize"):
        (project / f"{name}.py").write_text("raise SystemExit('a module of the project')\n")
    oms = prefix / "bin/oms"
    try:
        run(project, oms, "up", "--data", "venue")
        status = json.loads(run(project, oms, "status", "--json", "--data", "venue"))
    finally:
        run(project, oms, "down", "--data", "venue")
    assert [one["id"] for one in status["gateways"] if one["pid"]] == ["g1", "f1", "h1"]


@pytest.mark.parametrize("command", [["bin/pytest"], ["bin/python", "-m", "pytest"]])
def test_a_project_with_its_own_oms_runs_its_other_tests(prefix, tmp_path, command):
    (tmp_path / "oms").mkdir()
    (tmp_path / "oms/__init__.py").touch()
    (tmp_path / "oms/book.py").write_text("DEPTH = 5\n")
    (tmp_path / "test_book.py").write_text(
        "from oms.book import DEPTH\n"
        "def test_own(): assert DEPTH == 5\n"
        "def test_lab(market): pass\n"
        "def test_venue(venue_client): pass\n"
    )
    printed = attempt(tmp_path, prefix / command[0], *command[1:], "-q").stdout
    assert "1 passed, 2 errors" in printed
    assert f"`import oms` finds {tmp_path / 'oms/__init__.py'}" in printed
    assert "ModuleNotFoundError" not in printed


def test_a_venue_runs_on_the_python_of_conda_forge(wheel, tmp_path):
    python = conda_python(tmp_path / "conda", f"3.{sys.version_info.minor}")
    install(python, *LOCKED, wheel)
    venue = run(tmp_path, python, Path(__file__).with_name("exercise.py"))
    assert not Path(venue.strip()).parent.exists()
