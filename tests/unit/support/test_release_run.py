"""A release run passes only when every file has passed completely, for this commit's code."""

import os
import re
import subprocess
import sys

import pytest

from tests.release.affected import Sources, WholeRunNeeded
from tests.release.record import PASSED, Record, Result, current_commit
from tests.support.lists import ROOT
from tests.support.seeds import FIXED_SEED

LOGS_ITS_RUN = """
import os
def test_it():
    with open("build/runs", "a") as runs:
        print(__name__, os.environ["QUORATE_SEED"], file=runs)
"""
KILLS_THE_FIRST_RUN = """
def test_kill():
    if not os.path.exists("build/killed"):
        open("build/killed", "w").close()
        os.killpg(0, 9)
"""
DECLARES_STRICT_SKIPS = """
def pytest_addoption(parser):
    parser.addoption("--strict-skips", action="store_true")
"""
PASSES = "import pytest\ndef test_it(): pass\n"


class Clone:
    def __init__(self, path, **tests):
        self.path = path
        (path / "tests").mkdir()
        (path / ".gitignore").write_text("build\n__pycache__\n")
        (path / "pytest.ini").write_text("[pytest]\naddopts = -p xdist")
        for name, text in tests.items():
            (path / f"tests/test_{name}.py").write_text(text)
        self.git("init")
        self.commit_version("1.0.0")

    def commit_version(self, version):
        (self.path / "pyproject.toml").write_text(f'[project]\nversion = "{version}"\n')
        self.commit()

    def git(self, *words):
        options = "-c", "user.name=Test", "-c", "user.email=t@example.com", "-c", "commit.gpgsign=0"
        subprocess.run(["git", *options, *words], cwd=self.path, check=True, capture_output=True)

    def commit(self):
        self.git("add", ".")
        self.git("commit", "--allow-empty", "-m", "A commit")

    def release(self, *words):
        environment = {
            "PATH": os.environ["PATH"], "PYTHONPATH": str(ROOT), "CI": "true",
            "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
        }  # fmt: skip
        return subprocess.run(
            [sys.executable, "-m", "tests.release", *words], cwd=self.path, env=environment,
            capture_output=True, text=True, check=False, start_new_session=True,
        )  # fmt: skip


def test_a_killed_run_resumes_with_its_new_seed(tmp_path):
    clone = Clone(tmp_path, a=LOGS_ITS_RUN, b=LOGS_ITS_RUN + KILLS_THE_FIRST_RUN)
    first = clone.release("tests/test_a.py")
    assert (first.returncode, "not run: tests/test_b.py" in first.stdout) == (1, True)
    assert clone.release().returncode == -9
    assert "unfinished: tests/test_b.py" in clone.release("--status").stdout
    assert clone.release().returncode == 0
    names, seeds = zip(
        *map(str.split, (tmp_path / "build/runs").read_text().splitlines()), strict=True
    )
    assert names == ("test_a", "test_b", "test_b")
    [seed] = set(seeds)
    assert seed != FIXED_SEED


def test_a_fix_faces_the_same_seed_and_the_next_version_another(tmp_path):
    clone = Clone(tmp_path, a=LOGS_ITS_RUN + "    assert False\n")
    assert clone.release().returncode == 1
    (tmp_path / "tests/test_a.py").write_text(LOGS_ITS_RUN)
    clone.commit()
    assert clone.release().returncode == 0
    clone.commit_version("1.0.1")
    assert clone.release().returncode == 0
    failed, fixed, following = (tmp_path / "build/runs").read_text().splitlines()
    assert failed == fixed != following


def test_a_worker_begins_with_the_new_seeds(tmp_path):
    logs_its_worker = LOGS_ITS_RUN.replace("QUORATE_SEED", "PYTEST_XDIST_WORKER")
    clone = Clone(tmp_path, **dict.fromkeys([*"abcdef", "new_seeds"], logs_its_worker))
    assert clone.release().returncode == 0
    runs = map(str.split, reversed((tmp_path / "build/runs").read_text().splitlines()))
    first_files = {worker: name for name, worker in runs}
    assert "test_new_seeds" in first_files.values()


def test_the_number_of_workers_can_be_chosen(tmp_path):
    logs_its_worker = LOGS_ITS_RUN.replace("QUORATE_SEED", "PYTEST_XDIST_WORKER_COUNT")
    clone = Clone(tmp_path, **dict.fromkeys("abc", logs_its_worker))
    assert "at least 1" in clone.release("--workers=0").stderr
    assert clone.release("--workers=1").returncode == 0
    assert (tmp_path / "build/runs").read_text().split()[1::2] == ["1"] * 3


def test_a_file_with_a_failed_skipped_or_deselected_test_has_not_passed(tmp_path):
    (tmp_path / "conftest.py").write_text(
        "def pytest_collection_modifyitems(items):\n"
        "    items[:] = [one for one in items if one.name != 'test_left_out']\n"
    )
    clone = Clone(
        tmp_path,
        a=PASSES + "def test_ipv6(): pytest.skip('no IPv6 here')",
        b="def test_bug(): assert False\n" + PASSES,
        c=PASSES + "def test_tool(): pytest.skip('no browser')",
        d=PASSES + "pytest.importorskip('no_library')",
        e=PASSES + "def test_left_out(): pass",
    )
    done = clone.release()
    assert done.returncode == 1
    *lines, summary = done.stdout.splitlines()[-5:]
    assert [line.partition(" (")[0] for line in lines] == [
        "failed: tests/test_b.py", "skipped: tests/test_c.py", "skipped: tests/test_d.py",
        "unfinished: tests/test_e.py",
    ]  # fmt: skip
    assert summary.endswith("1 failed, 1 passed, 2 skipped, 1 unfinished")


def test_a_crash_of_a_worker_is_a_failure_even_if_it_does_not_recur(tmp_path):
    clone = Clone(tmp_path, a="import os" + KILLS_THE_FIRST_RUN.replace("killpg(0, 9)", "_exit(1)"))
    assert clone.release().returncode == 1
    assert "failed: tests/test_a.py (a crash in" in clone.release("--status").stdout
    assert "passed after a failure: tests/test_a.py" in clone.release().stdout


def test_a_change_during_the_run_prevents_a_pass(tmp_path):
    clone = Clone(tmp_path, a="def test_edit():\n    with open(__file__, 'w'): pass")
    assert clone.release().returncode == 1
    clone.git("checkout", ".")
    assert "unfinished: tests/test_a.py" in clone.release("--status").stdout


@pytest.mark.parametrize("changed", ["tests/test_a.py", "new.py"])
def test_results_apply_to_neither_a_changed_tree_nor_another_commit(tmp_path, changed):
    clone = Clone(tmp_path, a=PASSES)
    record = Record(tmp_path, current_commit(tmp_path))
    record.directory.mkdir(parents=True)
    (record.directory / "results.jsonl").write_text('{"file": "an interrupted wri')
    record.append(Result("tests/test_a.py", PASSED))
    assert clone.release("--status").returncode == 0
    (tmp_path / changed).write_text("")
    done = clone.release("--status")
    assert (done.returncode, changed in done.stdout) == (1, True)
    clone.commit()
    done = clone.release("--status")
    assert (done.returncode, "not run: tests/test_a.py" in done.stdout) == (1, True)


def passed_clone(path):
    """A clone with a complete record. Each test file but the quick one uses one package."""
    files = {
        "gateways/alpaca/entry/orders.py": "",
        "gateways/api/names.py": "",
        "gateways/fix/session.py": "from oms.gateways.api import names",
        "oms/_core/book.pxd": "",
        "docs/bots.md": "",
        "unused.txt": "",
        "conftest.py": DECLARES_STRICT_SKIPS,
    }
    for name, text in files.items():
        (path / name).parent.mkdir(parents=True, exist_ok=True)
        (path / name).write_text(text)
    clone = Clone(
        path,
        quick=LOGS_ITS_RUN,
        bots=f"# Alpaca, as in docs/bots.md{LOGS_ITS_RUN}",
        engines=f"# FIX{LOGS_ITS_RUN}    assert not os.path.exists('build/broken')\n",
    )
    (path / "tests/quick.txt").write_text("# A comment\ntests/test_quick.py\n")
    clone.commit()
    assert clone.release().returncode == 0
    (path / "build/runs").unlink()
    return clone


def change(clone, name):
    with (clone.path / name).open("a") as file:
        file.write("\n")
    clone.commit()


def test_only_the_quick_list_and_the_affected_files_run_after_a_fix(tmp_path):
    clone = passed_clone(tmp_path)
    first = current_commit(tmp_path)[:12]
    for name, expected in (
        ("gateways/alpaca/entry/orders.py", {"bots"}),
        ("gateways/api/names.py", {"engines"}),
        ("docs/bots.md", {"bots"}),
    ):
        change(clone, name)
        status = clone.release("--status")
        assert (status.returncode, "not run: tests/quick.txt" in status.stdout) == (1, True)
        assert clone.release().returncode == 0
        ran = (tmp_path / "build/runs").read_text().split()[::2]
        assert sorted(ran) == sorted(f"test_{one}" for one in {"quick", *expected})
        (tmp_path / "build/runs").unlink()
    status = clone.release("--status").stdout
    assert f"carried over from {first}: 1 files" in status
    assert f"  {current_commit(tmp_path)[:12]} A commit" in status
    for name in ("unused.txt", "oms/_core/book.pxd"):
        change(clone, name)
        status = clone.release("--status").stdout
        assert re.search(f"nothing carries over .*{name}", status)
        assert status.endswith(": 3 not run\n")


def test_a_failure_is_not_hidden_by_an_earlier_pass(tmp_path):
    clone = passed_clone(tmp_path)
    (tmp_path / "build/broken").touch()
    change(clone, "gateways/fix/session.py")
    assert clone.release().returncode == 1
    clone.git("revert", "--no-edit", "HEAD")
    assert "not run: tests/test_engines.py" in clone.release("--status").stdout
    (tmp_path / "build/broken").unlink()
    assert "passed after a failure: tests/test_engines.py" in clone.release().stdout


@pytest.mark.parametrize(
    ("changed", "text"),
    [
        ("gateways/http/web/admin/admin.js", "def test_the_http_page(): pass"),
        ("docs/reference/health.md", 'PAGE = DOCS / "reference" / "health.md"'),
        ("docs/reference/health.md", 'PAGES = [f"{name}.md" for name in ["reference/health"]]'),
        ("docs/reference/health.md", 'PAGE = Path("health").with_suffix(".md")'),
        ("docs/reference/health.md", 'from tests.pages import read\nread("health")'),
        ("docs/reference/health.md", 'PAGES = DOCS.rglob("*.md")'),
    ],
)
def test_a_file_without_importers_affects_the_tests_that_use_it(tmp_path, changed, text):
    tests = {"tests/test_user.py": text, "tests/test_other.py": 'oms("cluster", "health")'}
    files = {"tests/pages.py": 'def read(name): return open(name + ".md").read()', **tests}
    (tmp_path / "tests").mkdir()
    for name, content in files.items():
        (tmp_path / name).write_text(content)
    affected = Sources(tmp_path, [changed, *files], tests).affected_by([changed])
    assert affected & tests.keys() == {"tests/test_user.py"}


@pytest.mark.parametrize(
    "changed",
    [
        "oms/wire/fix_reports.pyx",
        "oms/wire/transport/sockets.py",
        "scripts/requirements.py",
        "scripts/test",
    ],
)
def test_compiled_code_the_transport_and_the_build_need_a_whole_run(tmp_path, changed):
    with pytest.raises(WholeRunNeeded, match="belongs to the engine, the log or the build"):
        Sources(tmp_path, [changed], []).affected_by([changed])
