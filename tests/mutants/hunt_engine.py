"""Play scenarios and random venues on this tree's engine until one fails; the last line names it.

Called in a process of its own by the group `engine`, whose tree has the fault. Exit status: 0 when
all passed, and otherwise not 0. Only a failure recorded through progress.py catches a mutant.
"""

import importlib
import sys
import traceback
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Final

from tests.mutants import progress
from tests.properties.compare import compare_one_venue, engine_factory
from tests.properties.comparison import EngineDisagreement
from tests.properties.copying import CopyGenerator
from tests.properties.generator import Generator, LinkGenerator
from tests.properties.plain_ids import PlainIdGenerator
from tests.scenarios.core_lacks import CORE_LACKS
from tests.scenarios.play import SCENARIOS, difference

ROOT: Final = Path(__file__).parents[2]
GENERATORS: Final = (
    *[Generator] * 16,
    *[LinkGenerator] * 8,
    *[PlainIdGenerator] * 12,
    *[CopyGenerator] * 8,
)
COMMANDS: Final = 1_000
Step = tuple[str, Callable[[], bool]]  # what it is, and whether it passes


def steps() -> Iterator[Step]:
    """Quick ones first: one scenario after the other, then random venues."""
    make_engine = engine_factory()

    def play(path: Path) -> bool:
        return not difference(path, make_engine)

    def compare(number: int) -> bool:
        try:
            compare_one_venue(
                f"fault.{number}", COMMANDS, make_engine, is_shortened=False,
                make_generator=GENERATORS[number],
            )  # fmt: skip
        except EngineDisagreement:
            return False
        return True

    for path in SCENARIOS:
        if not CORE_LACKS & {path.stem, path.stem.partition("_")[0]}:
            yield f"scenario {path.stem}", partial(play, path)
    for number in range(len(GENERATORS)):
        yield f"random venue {number + 1}", partial(compare, number)


def main() -> int:
    """The exit status."""
    engine = importlib.import_module("oms._core.engine")
    if Path(str(engine.__file__)).parents[2] != ROOT:
        print(f"the engine of another tree: {engine.__file__}", file=sys.stderr)
        return 2
    for what, passes in steps():
        print(what, flush=True)
        progress.start(what)
        try:
            is_passed = passes()
        except Exception:  # noqa: BLE001  # A mutant may return data that cannot be decoded.
            traceback.print_exc()
            is_passed = False
        progress.record("passed" if is_passed else "failed", what)
        progress.finish(what)
        if not is_passed:
            return 1
        if progress.is_last(what):
            break
    return 0


if __name__ == "__main__":
    sys.exit(main())
