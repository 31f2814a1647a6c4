"""A copy of the tree whose engine is watched by the compiler's sanitizers (address, undefined
behavior).

Called by `scripts/sanitize`, which plays the engine's tests in one, and by the planted faults
(tests/mutants/engine.py), which stand in one: a build serves both. Promises: what is built in the
tree stays as it is; whatever a sanitizer sees, aborts the process.
"""

import contextlib
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from tests.support.building import BUILD_IN_PLACE

ROOT: Final = Path(__file__).parents[2]
COPIED: Final = (
    "oms", "gateways", "pytest_quorate", "tests", "config", "docs", "setup.py", "pyproject.toml",
    "README.md", "LICENSE", "scripts",
)  # fmt: skip
BUILT: Final = ("*.so", "*.c", "__pycache__")
BUILD_SECONDS: Final = 1_500
# These options change no check. They avoid page faults, and shorten the traces of allocations.
FASTER: Final = "clear_shadow_mmap_threshold=2000000000:malloc_context_size=4"
NOT_HERE: Final = 77  # exit status where the compiler has no sanitizers
PYTEST: Final = ("-m", "pytest", "-q", "-p", "no:cacheprovider", "-p", "no:faulthandler")
PLANE_TESTS: Final = (
    "tests/unit/venue/replication/test_steady_state.py",
    "tests/unit/venue/replication/test_steady_equivalence.py",
    "tests/unit/venue/replication/test_compiled_links.py",
    "tests/unit/venue/replication/test_compiled_records.py",
    "tests/unit/venue/replication/test_journal.py",
    "tests/unit/venue/replication/test_sync_thread.py",
    "tests/unit/venue/replication/test_raft_transport.py",
    "tests/unit/venue/node/test_compiled_packing.py",
    "tests/unit/venue/node/topics/test_compiled_frames.py",
    "tests/unit/venue/node/test_egress.py",
    "tests/unit/venue/node/events/test_event_index.py",
    "tests/unit/venue/node/test_poller.py",
    "tests/unit/venue/node/serving/test_standby_gateways.py",
    "tests/unit/venue/node/loop",
    "tests/unit/venue/link",
    "tests/unit/gateways/binary/test_compiled_session.py",
    "tests/unit/gateways/fix/test_fix_compiled_copies.py",
    "tests/unit/gateways/fix/test_fix_compiled_flow.py",
    "tests/unit/gateways/fix/test_fix_plain.py",
    "tests/unit/gateways/fix/test_fix_shapes.py",
    "tests/unit/gateways/api/storage/test_order_storage.py",
    "tests/unit/wire/test_sorted_tables.py",
    "tests/unit/wire/test_followed_events.py",
    "tests/unit/wire/test_order_events.py",
    "tests/unit/wire/test_ouch_path.py",
    "tests/unit/wire/test_ouch_shapes.py",
    "tests/unit/wire/test_protobuf_writer.py",
    "tests/unit/venue/history/writing/test_keeping_tables.py",
    "tests/model/test_streams.py",
    "tests/unit/replay/test_book.py",
    "tests/unit/replay/test_spellings.py",
)
TESTS: Final = (
    *PLANE_TESTS,
    "tests/scenarios", "tests/unit/_core", "tests/properties/test_random_logs.py",
    "tests/properties/test_shrinking.py", "tests/properties/test_extremes.py",
    "tests/properties/test_history_fast_path.py", "tests/properties/test_plain_ids.py",
    *sorted(str(path.relative_to(ROOT)) for path in ROOT.glob("tests/properties/test_*bounds.py")),
)  # fmt: skip


class NoSanitizers(Exception):
    """The compiler has none."""


def libraries() -> list[str]:
    """What has to be loaded before the interpreter. Raises: NoSanitizers."""
    compiler = os.environ.get("CC", "gcc")
    found = []
    for name in ("libasan.so", "libubsan.so"):
        command = [compiler, f"-print-file-name={name}"]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        path = Path(done.stdout.strip())
        if not path.is_absolute():
            raise NoSanitizers(f"{compiler} has no {name}: nothing was tested")
        found.append(str(path.resolve()))
    return found


@contextlib.contextmanager
def copied() -> Iterator[Path]:
    """The tree's sources, to be changed and built."""
    with tempfile.TemporaryDirectory(prefix="quorate-sanitized-") as name:
        tree = Path(name)
        for part in COPIED:
            source = ROOT / part
            if source.is_dir():
                built = shutil.ignore_patterns(*BUILT)
                shutil.copytree(source, tree / part, symlinks=True, ignore=built)
            else:
                shutil.copy(source, tree / part)
        yield tree


def build(tree: Path) -> None:
    """Raises: RuntimeError with the compiler's words."""
    done = subprocess.run(
        BUILD_IN_PLACE,
        cwd=tree, env=os.environ | {"QUORATE_SANITIZE": "1"}, capture_output=True, text=True,
        check=False, timeout=BUILD_SECONDS,
    )  # fmt: skip
    if done.returncode:
        raise RuntimeError(f"the engine does not build:\n{done.stderr[-4000:]}")


def environment(tree: Path) -> dict[str, str]:
    """For an interpreter that runs there. Leaks are not looked for: the interpreter keeps what it
    has until it ends. Its own allocator would hide the ends of its objects. Raises: NoSanitizers.
    """
    return os.environ | {
        "PYTHONPATH": str(tree),
        "PYTHONMALLOC": "malloc",
        "LD_PRELOAD": " ".join(libraries()),
        "ASAN_OPTIONS": f"detect_leaks=0:abort_on_error=1:handle_abort=0:{FASTER}",
        "UBSAN_OPTIONS": "print_stacktrace=1:halt_on_error=1:abort_on_error=1",
    }


def without_heap_checks(variables: dict[str, str]) -> dict[str, str]:
    """Return an environment that is several times faster, but misses errors in heap memory."""
    options = f"{variables['ASAN_OPTIONS']}:poison_heap=0"
    return variables | {"ASAN_OPTIONS": options, "PYTHONMALLOC": "pymalloc"}


def main() -> int:
    """The exit status: pytest's, or 128 and the signal that a sanitizer ended it with."""
    try:
        libraries()
    except NoSanitizers as error:
        print(f"scripts/sanitize: {error}", file=sys.stderr)
        return NOT_HERE
    with copied() as tree:
        build(tree)
        command = [sys.executable, *PYTEST, "--timeout=900", *(sys.argv[1:] or TESTS)]
        status = subprocess.run(command, cwd=tree, env=environment(tree), check=False).returncode
    return status if status >= 0 else 128 - status


if __name__ == "__main__":
    sys.exit(main())
