"""CI checks that every deliberate fault can be planted, and that the sound engine passes under the
compiler's sanitizers in the same build. The release run also checks that a sample is caught.

The sample depends only on the version number; `python -m tests.mutants` hunts them all.
"""

import shutil
import subprocess
import sys
import tomllib
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Final

import pytest

from tests.mutants import engine, plane
from tests.mutants.__main__ import AT_A_TIME, chosen, hunt_group
from tests.mutants.engine_faults import CHANGES
from tests.mutants.groups import GROUPS, load_group
from tests.mutants.planting import Change, StaleFault, plant
from tests.support import sanitized
from tests.support.sanitized import ROOT

SAMPLE: Final = 10
LOG_SAMPLE: Final = 2
FAULTS_MIN: Final = 30


def _version() -> str:
    return str(tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["version"])


def _assert_passes(tree: Path, *arguments: str) -> None:
    """Run pytest in a sanitized tree."""
    done = subprocess.run(
        [sys.executable, *sanitized.PYTEST, *arguments],
        cwd=tree, env=sanitized.environment(tree), capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-3000:]
    assert " passed" in done.stdout


def test_every_fault_can_still_be_planted(tmp_path: Path) -> None:
    """A fault whose text has changed is not there, and what is not there is not caught."""
    core = tmp_path / "core"
    shutil.copytree(ROOT / "oms" / "_core", core)
    plant(core, CHANGES)
    assert len(CHANGES) >= FAULTS_MIN
    plane.plant(shutil.copytree(ROOT / "oms/venue/plane", tmp_path / "plane"))


def test_a_stale_fault_says_so(tmp_path: Path) -> None:
    """Otherwise a fault that was never planted would seem to survive the tests."""
    core = tmp_path / "core"
    shutil.copytree(ROOT / "oms" / "_core", core)
    gone = Change("gone", "what is not there", "matcher.pxd", "no_such_line()", "pass")
    with pytest.raises(StaleFault, match=r"'gone' is stale: in matcher\.pxd"):
        plant(core, [gone])
    twice = Change("twice", "what stands often", "event_records.pxd", "0", "1", "uint32_t")
    with pytest.raises(StaleFault, match="not once"):
        plant(core, [twice])


@pytest.mark.parametrize("group", GROUPS)
def test_faults_have_names_and_words_of_their_own(group: str) -> None:
    """The table is read by people, and --only goes by name."""
    faults = load_group(group).faults()
    assert len({fault.name for fault in faults}) == len(faults)
    assert all(fault.what for fault in faults)


@pytest.fixture(scope="module")
def planted() -> Iterator[Path]:
    """The engine with all faults, none of them on."""
    try:
        sanitized.libraries()
    except sanitized.NoSanitizers as error:
        pytest.skip(str(error))
    with engine.planted() as tree:
        yield tree


@pytest.mark.property
@pytest.mark.timeout(1_800)
def test_scenarios_pass_under_the_sanitizers(planted: Path) -> None:
    """A slot beyond an array's end may hold the right number by chance; here it cannot."""
    _assert_passes(planted, "tests/scenarios", "-k", "core")


@pytest.mark.property
@pytest.mark.timeout(1_800)
def test_a_sample_of_the_engines_faults_is_caught(planted: Path) -> None:
    """A suite that lets a planted fault through proves little about the engine."""
    seed = _version()
    print(f"seed {seed!r}")
    faults = chosen(["engine"], only=[], sample=SAMPLE, seed=seed)["engine"]
    with ThreadPoolExecutor(AT_A_TIME) as pool:
        caught_by = list(pool.map(partial(engine.hunt, planted), [one.name for one in faults]))
    assert all(caught_by), [one.name for one, by in zip(faults, caught_by, strict=True) if not by]


@pytest.mark.property
@pytest.mark.timeout(1_800)
def test_the_data_plane_passes_under_the_sanitizers(planted: Path) -> None:
    _assert_passes(planted, "--timeout=900", *sanitized.PLANE_TESTS)


@pytest.mark.property
@pytest.mark.timeout(1_800)
@pytest.mark.parametrize("name", [fault.name for fault in plane.faults()])
def test_each_fault_of_the_data_plane_is_caught(planted: Path, name: str) -> None:
    assert plane.hunt(planted, name)


@pytest.mark.property
def test_a_sample_of_the_logs_faults_is_caught() -> None:
    """A simulation and a checker that let a planted fault through prove little about the log."""
    seed = _version()
    print(f"seed {seed!r}")
    faults = chosen(["log"], only=[], sample=LOG_SAMPLE, seed=seed)["log"]
    survived = [done.fault.name for done in hunt_group("log", faults) if not done.caught_by]
    assert not survived
