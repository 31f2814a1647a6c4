"""The digest's rounds of AES are the same by processor instruction, by tables and in the second
engine.
"""

import ctypes
import random
import shutil
import subprocess
from pathlib import Path

import pytest

from oms.bounds import EVENT_BYTES
from oms.reference.rounds import fold

CORE = Path(__file__).resolve().parents[3] / "oms" / "_core"
SOURCE = """
#include "rounds.h"
int has_rounds(void) { return quorate_has_rounds; }
void plainly(uint8_t *to, const uint8_t *from, size_t n) { quorate_fold_plainly(to, from, n); }
void by_rounds(uint8_t *to, const uint8_t *from, size_t n) { quorate_fold_by_rounds(to, from, n); }
"""


@pytest.fixture(scope="module")
def rounds(tmp_path_factory: pytest.TempPathFactory) -> ctypes.CDLL:
    """Both implementations in rounds.h, compiled alone: the engine uses only one on each
    machine.
    """
    compiler = shutil.which("cc") or shutil.which("gcc")
    if compiler is None:
        pytest.skip("no compiler")
    folder = tmp_path_factory.mktemp("rounds")
    (folder / "rounds.c").write_text(SOURCE)
    library = folder / "rounds.so"
    options = ["-std=gnu23", "-O2", "-shared", "-fPIC", f"-I{CORE}", "-o", str(library)]
    subprocess.run([compiler, *options, str(folder / "rounds.c")], check=True)
    return ctypes.CDLL(str(library))


def test_a_round_is_that_of_the_standard() -> None:
    """FIPS 197, appendix B: the first round of its example, in each of the eight lanes."""
    before = bytes.fromhex("193de3bea0f4e22b9ac68d2ae9f84808")
    key = bytes.fromhex("a0fafe1788542cb123a339392a6c7605")
    after = bytes.fromhex("a49c7ff2689f352b6b5bea43026a5049")
    assert fold(before * 8 + key * 8) == after * 8


@pytest.mark.parametrize("way", ["plainly", "by_rounds"])
def test_the_engine_folds_as_the_oracle_does(rounds: ctypes.CDLL, way: str) -> None:
    """With or without the processor's instruction."""
    if way == "by_rounds" and not rounds.has_rounds():
        pytest.skip("this processor has no rounds of AES")
    dice = random.Random(197)
    for count in (1, 2, 3, 40):
        records = dice.randbytes(count * EVENT_BYTES)
        target = ctypes.create_string_buffer(EVENT_BYTES)
        rounds[way](target, records, ctypes.c_size_t(count))
        assert target.raw == fold(records)
