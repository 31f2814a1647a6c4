"""Builds the engine with the risk check of docs/extending.md, and with a misplaced one."""

import os
import shutil
import subprocess
import sys

import pytest

from tests.integration.test_extending import ROOT, blocks, follow, run

pytestmark = [pytest.mark.integration, pytest.mark.slow, pytest.mark.timeout(900)]

WALK = "Add a risk check"
PLAY_COMPILED = """
import sys
from oms._core.engine import Engine
from tests.scenarios.play import Player
sys.stdout.write(Player(Engine()).play(sys.argv[1]))
"""
# The fast path does not call the function that ends with these lines.
GENERAL_PATH_ONLY = {
    "risk.pxd": "    return reason or check_order_value(\n        state, account, rec",
    "risk_replace.pxd": "    return reason or check_order_value(\n        state, account, orig",
}
MISPLACED_CHECK = "    if record.order_qty == 777:\n        return REJECT_BAD_QUANTITY\n"


@pytest.fixture(scope="module")
def built(tmp_path_factory):
    """A debug build of a copy of the source."""
    tree = tmp_path_factory.mktemp("source")
    listed = subprocess.check_output(["git", "ls-files", "-z"], cwd=ROOT, text=True)
    for name in filter(None, listed.split("\0")):
        (tree / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, tree / name, follow_symlinks=False)
    follow(tree, WALK)
    for name, lines in GENERAL_PATH_ONLY.items():
        file = tree / "oms/_core/checks" / name
        assert file.read_text().count(lines) == 1
        file.write_text(file.read_text().replace(lines, MISPLACED_CHECK + lines))
    subprocess.run(
        [sys.executable, "setup.py", "-q", "build_ext", "--inplace"],
        cwd=tree,
        env=os.environ | {"QUORATE_DEBUG": "1", "_QUORATE_SETUP": "1"},
        check=True,
    )
    run(tree, "-m", "scripts.reference.limit_fields")
    run(tree, "-m", "scripts.reference")
    return tree


def test_the_compiled_engine_has_the_check_for_new_orders_and_replaces(built):
    [scenario], [shown] = blocks(WALK, "text"), blocks(WALK, "console")
    assert run(built, "-c", PLAY_COMPILED, scenario) == shown.partition("\n")[2]
    earlier = run(built, "-c", PLAY_COMPILED, f"venue rule_version=14\n{scenario}")
    assert "VALUE_BELOW_MIN" not in earlier


def test_the_limit_is_configured_set_shown_stored_and_reset(built):
    test = "tests/unit/testvenue/test_every_limit.py"
    assert "2 passed" in run(built, "-m", "pytest", test, "-k", "min_order_value or not_configured")


def test_the_row_for_the_reject_reasons_has_a_working_example(built):
    page, [row] = built / "docs/rules/reject-reasons.md", blocks(WALK, "markdown")
    page.write_text(page.read_text() + row)
    test = "tests/unit/lab/test_client_page.py"
    assert "1 passed" in run(built, "-m", "pytest", test, "-k", "VALUE_BELOW_MIN")


@pytest.mark.parametrize("request_line", ["buy 777 AAPL @ 9.00 #3", "replace #2 by #3 777 @ 9.00"])
def test_the_debug_build_names_the_fast_path_that_skips_a_check(built, request_line):
    scenario = f"alice buy 1 AAPL @ 9.00 #1\nalice buy 1 AAPL @ 9.00 #2\nalice {request_line}"
    with pytest.raises(AssertionError, match=r"fast path in oms/_core/trading/plain\.pxd accepts"):
        run(built, "-c", PLAY_COMPILED, scenario)
